/* SPDX-License-Identifier: Apache-2.0 */
/* Presents the sinks that POST /sinks added as resources, so that an export
 * includes them and a stack can import them. The added definition stays stored,
 * and applies again once the stack no longer has the sink. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_SINKS_H
#define CONFIG_CONTROL_PLANE_PLANE_SINKS_H

#include "src/config/catalog/change.h"

/* Fill `c->added`, before a template is applied. */
void plane_sinks_read(struct change *c);

/* As export_template(), with the added sinks. It omits those that no template
 * could create, and names them in Description. `c` must not be stored. */
void plane_sinks_export(struct change *c,
                        bool with_secrets,
                        struct buffer *out);

#endif
