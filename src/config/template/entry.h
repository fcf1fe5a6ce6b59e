/* SPDX-License-Identifier: Apache-2.0 */
/* What a template says of a resource beside its properties, and its outputs.
 * Fails as template.h says. */
#ifndef CONFIG_TEMPLATE_ENTRY_H
#define CONFIG_TEMPLATE_ENTRY_H

#include "src/config/template/template.h"

/* Whether its condition holds; if so, visit what it says it depends on. */
bool entry_prepare(struct template *t,
                   const struct template_entry *resource,
                   bool *ret_applies);

/* Append an object of all outputs, and one of those that are exported. */
bool entry_outputs(struct template *t,
                   struct buffer *outputs,
                   struct buffer *exports);

#endif
