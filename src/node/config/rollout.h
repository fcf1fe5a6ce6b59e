/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a cluster's upgrade, and its compatibility level. Both are in
 * the registry, where earlier releases carry them along unread:
 *
 *     "upgrade/origin"      the release that the cluster came from; the first
 *                           value stays
 *     "upgrade/formats"     the oldest release that must be able to open what
 *                           the nodes write; absent if none ever had to
 *     "upgrade/member/ID"   a member's release, and u8 upgrade.hold
 *     "upgrade/ended/ID"    a release that cannot open that member's data
 *     "upgrade/guess"       the origin 0.9 is a guess; u8 the level that a
 *                           restored backup had set, or AUTO
 *     ".release"            the release that last used this directory, and u8
 *                           its setting `compatibility`; for backups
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

/* The numbers are stored. */
enum release {
    RELEASE_0_9 = 9, /* or earlier */
    RELEASE_0_17 = 17,
    RELEASE_0_18 = 18,
    RELEASE_0_19 = 19,
    RELEASE_CURRENT = RELEASE_0_19,
};

/* Only the setting `compatibility` can be AUTO. The numbers are stored. */
enum compatibility {
    COMPATIBILITY_AUTO,
    COMPATIBILITY_0_9,
    COMPATIBILITY_0_17,
};

enum compatibility rollout_compatibility(struct registry *r,
                                         enum compatibility setting);
const char *rollout_compatibility_name(enum compatibility level);

enum release rollout_formats(struct registry *r);

/* A data directory, as it was found. */
struct rollout_directory {
    uint64_t node;
    bool resumes_had_version;
    bool had_events;
    bool had_members;
    bool log_is_raised; /* to a format that 0.9.0 cannot open */
};

/* Record which release has used the directory. Call it before anything else
 * writes to `r`. */
void rollout_open(struct registry *r,
                  uint64_t wall_ms,
                  const struct rollout_directory *d);

/* These six write only what has changed. */

/* Announce this node's own release. */
void rollout_announce(struct registry *r,
                      uint64_t wall_ms,
                      uint64_t node,
                      bool hold);

/* Record this node's setting. Where the origin is a guess, the setting also
 * chooses the formats until the upgrade is final. */
void rollout_note_setting(struct registry *r,
                          uint64_t wall_ms,
                          enum compatibility setting);

/* Keep the formats of the release that a member has announced. */
void rollout_note_member(struct registry *r, uint64_t wall_ms, uint64_t node);

/* Every member agrees (rollout_agrees()). */
void rollout_finalize(struct registry *r, uint64_t wall_ms);

/* The node has stored a format that `release` cannot open. False: that was
 * known. */
bool rollout_end_rollback(struct registry *r,
                          uint64_t wall_ms,
                          uint64_t node,
                          enum release release);

bool rollout_agrees(struct registry *r, uint64_t node);

/* Delete this copy's keys of a node that is no member any more. */
void rollout_forget(struct registry *r, uint64_t node);

/* Iterate over the nodes that have announced themselves, from `*node` 0. */
bool rollout_next_member(struct registry *r, uint64_t *node);

/* For `weir status`: the member "upgrade" of an object, or lines of text. */
void rollout_write_json(struct registry *r, struct buffer *out);
void rollout_write_text(struct registry *r, struct buffer *out);

#endif
