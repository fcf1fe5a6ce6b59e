/* SPDX-License-Identifier: Apache-2.0 */
/* What stacks have of each other: outputs that one exports and others import.
 * A stack's spec is {"exports":{NAME:VALUE},"imports":[NAME]}, and may have:
 *
 *     caveats     of its exports (template.h)
 *     outputs     for Fn::GetStackOutput, with outputCaveats
 *     origin      project.h
 *     dependency  true: it was only ever applied for another stack
 *     idIsArn     false or absent: AWS::StackId is its name, as up to 0.8.0,
 *                 because resources may be named after that
 *     keyIds      true: a key's Ref, Arn and ApiKeyId hold no secret, as up to
 *                 0.8.0, because pipelines may print them
 *     logicalIds  true: an ignored resource stands for its logical ID, as up to
 *                 0.8.0, because a namespace may be named after that
 *
 * The functions fail as template.h says. */
#ifndef CONFIG_TEMPLATE_STACK_EXPORT_H
#define CONFIG_TEMPLATE_STACK_EXPORT_H

#include "src/config/template/stack_state.h"

/* For struct template_host. */
bool stack_export_import(void *scope,
                         const char *name,
                         struct bytes at,
                         struct buffer *out);
bool stack_export_output(void *scope,
                         struct bytes which,
                         struct bytes at,
                         struct buffer *out);
bool stack_export_exists(void *scope, const char *name);

/* Whether any stack imports from this stored one. */
bool stack_export_is_used(const struct catalog *c,
                          const struct resource *stack);

/* Warn of other stacks' resources in an API that is about to be deleted. Only
 * an import protects them, and Fn::GetStackOutput is not one. */
void stack_export_warn_of_loss(struct stack_scope *s,
                               const struct resource *api);

/* Store the stack of a root scope, if it still exports what others import. */
bool stack_export_record(struct stack_scope *s);

#endif
