/* SPDX-License-Identifier: Apache-2.0 */
/* What stacks have of each other: outputs that one exports and others import.
 * A stack's spec is {"exports":{NAME:VALUE},"imports":[NAME]}. */
#ifndef CONFIG_TEMPLATE_STACK_EXPORT_H
#define CONFIG_TEMPLATE_STACK_EXPORT_H

#include "src/config/template/stack_state.h"

/* As `exported` of a template's host; what is found counts as imported. */
struct bytes stack_export_find(void *stack, const char *name);

/* Whether `exports` still has all that others import of the stack `before`,
 * which may be NULL. Fails as template.h says. */
bool stack_export_check(struct stack *s,
                        const struct resource *before,
                        struct bytes exports);

#endif
