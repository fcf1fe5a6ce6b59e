/* SPDX-License-Identifier: Apache-2.0 */
/* The resources of a template that weir does not create, and the values that
 * references to them get. Fails as template.h says.
 *
 * These values are *placeholders*:
 *
 * - The Ref of a function, table or event bus is its declared name, or else its
 *   logical ID.
 * - An ARN, including a Ref that is one at AWS, has the usual shape and ends
 *   with that name. A role or certificate has one only in outputs and
 *   parameters.
 * - A URL is https://placeholder.invalid.
 * - Any other value is ID or ID.ATTRIBUTE.
 *
 * A placeholder that reaches a created resource causes a warning, also through
 * imports and nested stacks. */
#ifndef CONFIG_TEMPLATE_STACK_IGNORED_H
#define CONFIG_TEMPLATE_STACK_IGNORED_H

#include "src/config/template/stack_state.h"

/* Whether --ignore names it. */
bool stack_ignored_by_flag(struct stack_scope *s,
                           const struct template_entry *e);

/* Note that it is ignored, unless that would hide a mistake or delete
 * something. `certain`: it is to be skipped whatever its type. */
bool stack_ignored_skip(struct stack_scope *s,
                        const struct template_entry *e,
                        const char *type,
                        bool certain);

/* Append an attribute ("" for Ref) as plain text. */
bool stack_ignored_print(struct stack_scope *s,
                         const struct template_entry *e,
                         const char *name,
                         struct bytes at,
                         struct buffer *text);

/* Accept the flags that name it, even if nothing refers to it. Call this after
 * all resources have been visited. */
void stack_ignored_accept_flags(struct stack_scope *s,
                                const struct template_entry *e);

/* As `is_unused` of struct template_host. */
bool stack_ignored_property(void *scope, const char *property);

/* If the host name in the spec of an HTTP data source contains a placeholder,
 * warn and redirect it, so that no event goes to an invented address. */
bool stack_ignored_guard_host(struct stack_scope *s,
                              const struct template_entry *e,
                              struct buffer *spec);

/* Report that the placeholder at `path` went into a resource that weir creates.
 */
void stack_ignored_report(struct stack_scope *s,
                          const struct template_entry *e,
                          const char *path);

/* If it is an API with AWS_IAM, report that the node cannot verify IAM roles.
 */
void stack_ignored_report_roles(struct stack_scope *s,
                                const struct template_entry *e);

#endif
