/* SPDX-License-Identifier: Apache-2.0 */
/* What a change of the catalog does to stored events. Floors
 * (src/node/erasure/floor.h) keep expired events from returning. A namespace
 * that goes without an explicit deletion keeps its window
 * (src/node/config/undeclared.h), unless its API goes too. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_FLOORS_H
#define CONFIG_CONTROL_PLANE_PLANE_FLOORS_H

#include "src/config/catalog/change.h"
#include "src/node/config/config_snapshot.h"

struct log;

struct plane_floors {
    struct log *log;           /* only plane_floors_put() needs it */
    struct registry *registry; /* does not have the change yet */
    const struct catalog *draft;
    const struct config_snapshot *before;
    const struct config_snapshot *after; /* may be NULL */
    bool deletes; /* the request is an explicit deletion */
};

/* Store the floors, and append the records of undeclared namespaces to the
 * `changes` that the registry gets next. */
void plane_floors_put(const struct plane_floors *f, struct buffer *changes);

/* Add a sentence for each namespace that loses events or becomes undeclared. */
void plane_floors_warn(const struct plane_floors *f, struct texts *ret);

/* Refuse the change if it deletes a namespace whose readers can get its past
 * events. A template does that by omitting or replacing the API, which a new
 * logical ID or a forgotten parameter can cause. Other APIs go as at AWS. */
bool plane_floors_spare(const struct plane_floors *f, struct change *c);

/* floor_note_latest() for each namespace that keeps values. */
void plane_floors_note(struct registry *registry,
                       const struct config_snapshot *config);

#endif
