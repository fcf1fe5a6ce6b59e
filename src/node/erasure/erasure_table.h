/* SPDX-License-Identifier: Apache-2.0 */
/* One thread's copy of the erasures, which follows the registry. A lookup costs
 * a few hashes however many erasures there are, and one comparison for an event
 * that is newer than all of them. Foreign erasures go by an event's time, and
 * so do all where a topic has several histories.
 *
 * The table has no entries for archived erasures (erasure_archive.h), but its
 * lookups read the archive unless they say otherwise. */
#ifndef NODE_ERASURE_ERASURE_TABLE_H
#define NODE_ERASURE_ERASURE_TABLE_H

#include "base/container/list.h"
#include "base/container/map.h"
#include "base/event/event.h"
#include "src/node/config/source_history.h"
#include "src/node/erasure/erasure.h"

/* Of all entries. From the first size on, each user has only a share. From 1.5
 * times that, only admins can erase, up to the second size. */
#define ERASURE_TABLE_BYTES_MAX ((size_t)16 << 20)
#define ERASURE_TABLE_ADMINS_BYTES_MAX ((size_t)48 << 20)
#define ERASURE_TABLE_RECALLED_MAX 262144 /* IDs, which take 16 MB */

struct archive;

/* What the threads that write files tell a node's shards. The first three are
 * editions of the registry, up to which every erasure is applied. */
struct erasure_progress {
    _Atomic uint64_t blanked; /* the log's records are blank */
    _Atomic uint64_t wiped;   /* and its files have no trace of them */
    _Atomic uint64_t swept;   /* nor has the registry's file */

    /* The highest sequence that was acknowledged ahead of its commit. */
    _Atomic uint64_t acknowledged;

    /* While the node is in doubt (base/event/order.h): the highest sequence
     * that only a peer may have. Otherwise 0. */
    _Atomic uint64_t doubted;
};

struct erasure_entry {
    struct map_node node; /* by ID */
    struct list arrival;
    struct erasure erasure;
    struct bytes value; /* in the registry */
    bool fetched;       /* from a peer's archive */
    uint64_t edition;   /* of the registry, when the table got it */
    size_t bytes;
    size_t link_count;
    struct erasure_link *links;
};

struct erasure_table {
    struct map entries;
    struct list arrivals; /* of the entries, newest first */
    struct map rows;      /* by pattern, and by name */
    struct map recalled;  /* IDs, for erasure_table_recall() */
    size_t named_count;   /* entries with names */
    size_t bytes;
    uint64_t
        newest[2]; /* no covered sequence is higher: a node's, an engine's */
    uint64_t horizon_ms; /* of the erasures that go by time; 0: there is none */
    uint64_t edition;    /* of the registry, as far as it was followed */
    uint64_t added_edition;   /* that of the newest entry */
    uint64_t synced_edition;  /* the entries up to it are on this node's disk */
    uint64_t syncing_edition; /* what that becomes next */
    uint64_t ignored_from;    /* in a view: the first edition left out, or 0 */
    struct source_history_list histories;
    size_t fetched_bytes;
    struct archive *archive;   /* NULL while it is empty */
    uint64_t archived_edition; /* the latest of the entries that went there */
    uint64_t archive_version;  /* of ERASURE_ARCHIVE_KEY */
    bool any;                  /* it has an entry or an archive */
};

struct erasure_table *erasure_table_new(uint64_t seed);
void erasure_table_free(struct erasure_table *t); /* accepts NULL */

/* Cheap while the registry has not changed. `r` may be NULL. */
void erasure_table_follow(struct erasure_table *t, struct registry *r);

/* False if no event with that sequence is covered. `t` may be NULL. */
static inline bool erasure_table_may_cover(const struct erasure_table *t,
                                           uint64_t sequence)
{
    return t != NULL && (sequence <= t->newest[event_is_engine(sequence)] ||
                         (t->horizon_ms > 0 && event_is_engine(sequence)));
}

/* A view for lookups of events that were checked when `added_edition` was
 * `checked`. It spares them the archive if nothing newer is there. */
static inline struct erasure_table erasure_table_newer(
    const struct erasure_table *t, uint64_t checked)
{
    struct erasure_table view = *t;

    view.archive = t->archived_edition > checked ? t->archive : NULL;
    return view;
}

/* A view for lookups without the entries that came after `edition`. */
static inline struct erasure_table erasure_table_until(
    const struct erasure_table *t, uint64_t edition)
{
    struct erasure_table view = *t;

    view.ignored_from = edition + 1;
    return view;
}

/* For a record of this node's log, so without the archive. */
bool erasure_table_covers(const struct erasure_table *t,
                          const struct erasure_event *event);

/* The same for an event from anywhere else. */
bool erasure_table_covers_ever(const struct erasure_table *t,
                               const struct erasure_event *event);

/* Whether it covers a record of another history under this channel and origin.
 */
bool erasure_table_covers_again(const struct erasure_table *t,
                                const struct erasure_event *event);

/* Whether a node's event is a retry as ERASURE_RETRY_MS describes it, without
 * the archive. */
bool erasure_table_covers_retry(const struct erasure_table *t,
                                const struct erasure_event *event);

/* As erasure_table_covers_ever(), for an event in memory. */
bool erasure_table_covers_event(const struct erasure_table *t,
                                const struct event *event);

/* The same for one that was checked at its commit, and has just become visible.
 * An engine's new record costs no read of the archive. */
bool erasure_table_covers_live(const struct erasure_table *t,
                               const struct event *event);

/* Whether any erasure's pattern includes the channel. `t` may be NULL. */
bool erasure_table_concerns(const struct erasure_table *t,
                            struct bytes channel);

/* As erasure_archive_search(), but it begins with the entries. */
void erasure_table_search(const struct erasure_table *t,
                          struct bytes row,
                          erasure_match *match,
                          void *context);

/* The erasure with this ID, as erasure_archive_find() returns it. It is valid
 * until the table follows the registry again. */
struct erasure erasure_table_get(const struct erasure_table *t,
                                 uint64_t id,
                                 struct buffer *room);

/* Return an archived erasure to the registry if a log may still have its
 * events. An earlier process may have applied it to another copy of the log, so
 * each process applies it once more. False: this node must try again. */
bool erasure_table_recall(struct erasure_table *t,
                          struct registry *r,
                          uint64_t id,
                          uint64_t wall_ms);

/* NULL: there is none, or it is archived. */
const struct erasure_entry *erasure_table_find(const struct erasure_table *t,
                                               uint64_t id);

/* Whether the disk has an entry that came after `edition`, or has them all. */
bool erasure_table_synced_since(const struct erasure_table *t,
                                uint64_t edition);

/* The time of the oldest entry that came after `edition`, or UINT64_MAX. */
uint64_t erasure_table_oldest_ms(const struct erasure_table *t,
                                 uint64_t edition);

/* Visit the entries that came after `edition`, newest first. */
void erasure_table_since(const struct erasure_table *t,
                         uint64_t edition,
                         void (*visit)(void *context, const struct erasure *e),
                         void *context);

#endif
