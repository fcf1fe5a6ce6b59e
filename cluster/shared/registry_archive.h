/* SPDX-License-Identifier: Apache-2.0 */
/* A node can move entries that never change from its registry to an archive
 * (base/archive.h). It decides that alone, and leaves no removal behind. Feeds
 * no longer carry those entries, so each link also has an *exchange*:
 *
 *     OFFER     u8 0                       this archive may have news
 *     SUMMARY   u8 1, a summary            sent when its sender has room
 *     PAGE      u8 2, u64 time_ms, u64 checksum, items
 *
 * SUMMARY and PAGE alternate until the page's position is the end. A node
 * offers when a link opens, when entries have left before the link's feed
 * passed them, and when it has archived items from a peer's archive. */
#ifndef CLUSTER_SHARED_REGISTRY_ARCHIVE_H
#define CLUSTER_SHARED_REGISTRY_ARCHIVE_H

#include "base/archive.h"
#include "cluster/shared/registry_feed.h"

/* No SUMMARY is sent while so many bytes of fetched items wait. */
#define REGISTRY_ARCHIVE_FETCHED_BYTES_MAX ((size_t)4 << 20)

struct registry_archive {
    struct archive *items;
    uint64_t inherited_ms;      /* no item of an earlier process is later */
    _Atomic uint64_t bytes_max; /* for those who add entries */

    /* Whether the archive has this entry, which the registry then refuses. It
     * runs under the registry's lock. */
    bool (*has)(struct archive *items, struct bytes key, struct bytes value);

    /* The time before which this node needs no item of a peer. */
    uint64_t (*needed_from_ms)(struct registry *r);

    /* Take a peer's item. One that has to wait counts in `fetched_bytes`. */
    void (*take)(struct registry *r, struct bytes item);

    /* The thread that moves entries resets the first and raises the second. */
    _Atomic size_t fetched_bytes;
    _Atomic uint64_t fetched_count; /* of fetched items that were archived */

    /* Of all entries that have yet to move; it is reset like `fetched_bytes`.
     */
    _Atomic size_t waiting_bytes;
};

/* Call it before the registry is used. `a` is borrowed. */
void registry_archive_attach(struct registry *r, struct registry_archive *a);

/* NULL: it has none. */
struct registry_archive *registry_archive_of(const struct registry *r);

/* Delete an archived key, unless it has changed after `edition`. Followers are
 * not told, so the caller must change another key afterwards. */
void registry_archive_drop(struct registry *r,
                           const char *key,
                           uint64_t edition);

/* The highest edition of a key that was dropped; 0: none was. */
uint64_t registry_archive_edition(struct registry *r);

/* One link's state, which begins zeroed. */
struct registry_exchange {
    unsigned ticks; /* the caller counts them, so that offers are apart */
    bool began;
    bool offered;                 /* the peer has yet to get the last page */
    uint64_t fetched_count;       /* at the last offer */
    bool wants;                   /* a SUMMARY is due, */
    struct archive_position from; /* from here */
    size_t summary_len; /* the peer's, which awaits its PAGE; 0: none */
    uint8_t summary[ARCHIVE_SUMMARY_BYTES_MAX];
};

/* Replace `out` with the next message. False: none is due. */
bool registry_archive_next(struct registry_exchange *x,
                           struct registry_feed *feed,
                           bool may_offer,
                           struct buffer *out);

/* Whether the peer may still lack items of the first or the current offer. */
static inline bool registry_archive_owes(const struct registry_exchange *x)
{
    return !x->began || x->offered;
}

/* Take a peer's message. RC_MALFORMED. */
int registry_archive_hear(struct registry_exchange *x,
                          struct registry *r,
                          struct bytes message);

#endif
