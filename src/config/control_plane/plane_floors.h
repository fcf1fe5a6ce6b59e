/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the floors (src/node/erasure/floor.h) that a change of the catalog
 * needs, so that no expired event returns with it. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_FLOORS_H
#define CONFIG_CONTROL_PLANE_PLANE_FLOORS_H

#include "src/config/catalog/catalog.h"
#include "src/node/config/config_snapshot.h"

/* Call it just before the registry gets the changes of `draft`. `before` is the
 * snapshot without them, and `after` the one with them, or NULL. */
void plane_floors_put(struct registry *registry,
                      const struct catalog *draft,
                      const struct config_snapshot *before,
                      const struct config_snapshot *after,
                      uint64_t log_age_max_ms);

/* floor_note_latest() for each namespace that keeps values. */
void plane_floors_note(struct registry *registry,
                       const struct config_snapshot *config);

#endif
