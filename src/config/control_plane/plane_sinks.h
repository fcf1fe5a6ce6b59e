/* SPDX-License-Identifier: Apache-2.0 */
/* Presents the sinks that POST /sinks added as resources, so that an export
 * includes them and an import moves them into the catalog. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_SINKS_H
#define CONFIG_CONTROL_PLANE_PLANE_SINKS_H

#include "src/config/catalog/change.h"

/* Fill `c->added`, before a template is applied. */
void plane_sinks_read(struct change *c);

/* After `c` is stored: delete the added definitions that it has imported, so
 * that they do not return when their stack is deleted. Cursors stay. */
void plane_sinks_release(const struct change *c,
                         struct registry *registry,
                         uint64_t now_ms);

/* As export_template(), with the added sinks. It omits those that no template
 * could create, and names them in Description. `c` must not be stored. */
void plane_sinks_export(struct change *c,
                        bool with_secrets,
                        struct buffer *out);

#endif
