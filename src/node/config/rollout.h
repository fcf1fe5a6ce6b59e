/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a cluster's upgrade. It is in the registry:
 *
 *     "upgrade/formats"     the oldest release that must be able to open what
 *                           the nodes write; absent if none ever had to
 *     "upgrade/member/ID"   a member's release, and u8 upgrade.hold
 *     "upgrade/ended/ID"    a release that cannot open that member's data
 *     ".release"            the release that last used this directory, and a
 *                           u8 that is unused; for backups
 *
 * A release is a u16. An older member or older data lowers `formats`. The
 * upgrade becomes final, which raises it, when every member is linked, runs
 * this release and does not hold the upgrade.
 *
 * Code that writes a new format waits until rollout_formats() has reached its
 * release. If a request cannot wait, it calls rollout_end_rollback(). */
#ifndef NODE_CONFIG_ROLLOUT_H
#define NODE_CONFIG_ROLLOUT_H

#include "cluster/shared/registry.h"

/* A release is known by the one that introduced its formats, so 19 stands for
 * 0.19.0 and all later ones. RELEASE_OLDEST is the first whose formats this
 * release can write. The unit test raises RELEASE_CURRENT. */
#define RELEASE_OLDEST 19
#ifndef RELEASE_CURRENT
#define RELEASE_CURRENT 19
#endif

unsigned rollout_formats(struct registry *r);

/* Whether the release that last used this directory, and any that a pending
 * upgrade waits for, can open what this one writes. */
bool rollout_can_hold(struct registry *r);

/* Record that this release uses the directory, and keep the formats of the one
 * that did before. An upgrade from before RELEASE_OLDEST becomes final. */
void rollout_open(struct registry *r, uint64_t wall_ms);

/* These four write only what has changed. */

/* Announce this node's own release. */
void rollout_announce(struct registry *r,
                      uint64_t wall_ms,
                      uint64_t node,
                      bool hold);

/* Keep the formats of the release that a member has announced. */
void rollout_note_member(struct registry *r, uint64_t wall_ms, uint64_t node);

/* Every member agrees (rollout_agrees()). */
void rollout_finalize(struct registry *r, uint64_t wall_ms);

/* The node has stored a format that `release` cannot open. False: that was
 * known. */
bool rollout_end_rollback(struct registry *r,
                          uint64_t wall_ms,
                          uint64_t node,
                          unsigned release);

bool rollout_is_held_by_another(struct registry *r, uint64_t self);
bool rollout_has_ended(struct registry *r, uint64_t node);
bool rollout_agrees(struct registry *r, uint64_t node);

/* Delete this copy's keys of a node that is no member any more. */
void rollout_forget(struct registry *r, uint64_t node);

/* Iterate over the nodes that have announced themselves, from `*node` 0. */
bool rollout_next_member(struct registry *r, uint64_t *node);

/* For `weir status`: the member "upgrade" of an object, or lines of text. */
void rollout_write_json(struct registry *r, struct buffer *out);
void rollout_write_text(struct registry *r, struct buffer *out);

#endif
