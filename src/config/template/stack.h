/* SPDX-License-Identifier: Apache-2.0 */
/* A stack is what one template has made. Applying it anew does what
 * CloudFormation does: a resource is known by its logical id, changed where the
 * template has changed, replaced where its name has, and deleted when it is no
 * longer there; what others have done to it meanwhile is drift, which is told
 * and left alone. doc/openapi.yaml has the request and its response.
 *
 * A resource that keeps its name but gets a new logical ID is reported as
 * created and deleted, but keeps working. */
#ifndef CONFIG_TEMPLATE_STACK_H
#define CONFIG_TEMPLATE_STACK_H

#include "src/config/catalog/change.h"

/* Do what the request, which may be anything, asks for to the change's catalog,
 * finish that, and append the answer. `ret_keep`: it is not only a plan. */
bool stack_run(struct change *c,
               struct bytes request,
               bool *ret_keep,
               struct buffer *out);

/* 1 to 128 ASCII characters, without spaces. Accepts NULL. */
bool stack_name_valid(const char *name);

#endif
