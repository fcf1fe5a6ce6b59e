/* SPDX-License-Identifier: Apache-2.0 */
/* What one entry of a template's Resources asks for, and what it is worth to
 * those that refer to it. Fails as template.h says. */
#ifndef CONFIG_TEMPLATE_STACK_WISH_H
#define CONFIG_TEMPLATE_STACK_WISH_H

#include "src/config/template/stack_state.h"

/* Index the stack's present members, and make each the `previous` of the
 * template's entry with its logical ID. */
void stack_wish_match(struct stack *s);

/* Set its `made`, or note that it is ignored. */
bool stack_wish_read(struct stack *s, struct template_entry *e);

/* For struct template_host. */
bool stack_wish_attribute(void *stack,
                          const struct template_entry *e,
                          const char *name,
                          struct bytes at,
                          struct buffer *out);

/* Note what weir keeps of it and does not do; once all resources are there. */
void stack_wish_remark(struct stack *s, const struct template_entry *e);

#endif
