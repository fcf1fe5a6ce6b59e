/* SPDX-License-Identifier: Apache-2.0 */
/* An erasure is a rule that says which events are erased. It is an entry of the
 * registry that no later request changes, so erasures merge without a leader:
 *
 *     "erased/" and its ID, in hex     u64 time_ms, and the blobs
 *                                      pattern, names, nodes and bounds;
 *                                      then u8 foreign and the blob dates,
 *                                      as far as they are not 0 and empty
 *
 * It covers the events of its pattern that existed when it was made. For the
 * nodes that responded, `bounds` says exactly which those are. For any other
 * node, it also covers what that node accepted before `time_ms` by its own
 * clock. With names, it covers only the named ones among those events.
 *
 * An erasure by identifier is first stored with one node's bounds and no
 * `nodes`, and replaced when the survey has ended.
 *
 * A source's other history (source_history.h) names the same record with
 * another origin, and a recreated topic uses its number for another record. The
 * engine's time tells the two apart: a covered record is dated up to `time_ms`,
 * or up to its partition's entry in `dates`.
 *
 * A *foreign* erasure was made by another cell. That cell may not take a
 * partition, or may have a record in another epoch. So it covers an engine's
 * events by their time, like those of a node that did not respond. Its bounds
 * add the events that are dated a little later, and its names have no epochs.
 *
 * A node whose clock is behind an erasure's time dates its next events of that
 * channel just after that time.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - A node that did not respond applies the erasure by its own clock. It erases
 *   the events that it accepted up to the erasure's time, but none that it
 *   accepted after it received the erasure. If the clocks differ, it erases too
 *   many or too few.
 * - A source that reads its topic again recognizes erased records by offset and
 *   timestamp. So a record of a recreated topic is taken for an erased one if
 *   it has the same channel and offset, and a timestamp no later than the
 *   erasure or the former records. */
#ifndef NODE_ERASURE_ERASURE_H
#define NODE_ERASURE_ERASURE_H

#include "base/buffer.h"
#include "base/event/vector.h"
#include "cluster/shared/registry_key.h"

#define ERASURE_PREFIX "erased/"
#define ERASURE_FETCHED_PREFIX "." ERASURE_PREFIX /* erasure_archive.h */
#define ERASURE_IDENTIFIERS_MAX 100

/* What an erasure counts in memory beside its value. */
#define ERASURE_ENTRY_BYTES 128

/* The origin of a name that is an event_key_digest(). It names the duplicates
 * that other nodes have stored of an event. */
#define ERASURE_NAME_KEY 0

/* The views are borrowed. Integers in them are little-endian u64. */
struct erasure {
    uint64_t id;
    uint64_t time_ms;     /* Unix time */
    struct bytes pattern; /* canonical, and scoped to its API */
    struct bytes names;   /* pairs of origin and sequence; empty: all */
    struct bytes nodes;   /* that responded */
    struct bytes bounds;  /* pairs of origin and highest sequence */
    bool foreign;
    struct bytes dates; /* pairs of origin and Unix time */
};

/* What an erasure needs to know of an event. */
struct erasure_event {
    struct bytes channel;
    uint64_t origin;
    uint64_t sequence;
    uint64_t key_digest;
    uint64_t time_ms; /* counts for an engine's event only */
};

/* For searches, which end when it returns true. */
typedef bool erasure_match(void *context, const struct erasure *e);

typedef bool erasure_test(const struct erasure *e,
                          const struct erasure_event *event);

/* The second number of the origin's pair, or `otherwise`. */
uint64_t erasure_find_pair(struct bytes pairs,
                           uint64_t origin,
                           uint64_t otherwise);

/* Its pattern, without the star of a wildcard. */
struct bytes erasure_prefix(const struct erasure *e);

/* The next longer prefix that a pattern of `channel` can have: "/a/", "/a/b/",
 * and last the channel itself. `key` begins empty. */
bool erasure_next_prefix(struct bytes channel, struct bytes *key);

/* Whether `old` is absent, or only `e` is from after its survey. */
bool erasure_replaces(const struct erasure *e, const struct erasure *old);

/* For how long an erasure is needed, by whether it may cover values. */
uint64_t erasure_kept_ms(uint64_t log_age_max_ms, bool values);

/* Whether it is still needed when those from before a time are forgotten.
 * `lasting` is the result of source_history_of_values(). */
bool erasure_outlasts(const struct erasure *e,
                      uint64_t before_ms,
                      struct bytes lasting);

/* Whether the event existed, for an erasure that is not foreign. */
bool erasure_existed(const struct erasure *e,
                     uint64_t origin,
                     uint64_t sequence);

/* Leave out the bounds that its time implies, so that it does not grow with
 * each node that was replaced. With names, also leave out those of other
 * partitions, unless it has a key and `retries_move` to other partitions. The
 * rest goes to `room`. */
void erasure_shorten(struct erasure *e, bool retries_move, struct buffer *room);

/* Whether the event is of the pattern and existed; its name is not checked. */
bool erasure_reaches(const struct erasure *e,
                     const struct erasure_event *event);

/* For how long after an erasure a silent node's event with a named key counts
 * as a retry, although no log has the first event any more. */
#define ERASURE_RETRY_MS UINT64_C(3600000)

/* Whether the event is of the pattern and of a node that did not respond, and
 * was accepted up to the erasure's time. */
bool erasure_reaches_silent(const struct erasure *e,
                            const struct erasure_event *event);

/* As erasure_reaches(), for a record of another history. `event` has the origin
 * that the erasure would know it by. */
bool erasure_reaches_again(const struct erasure *e,
                           const struct erasure_event *event);

/* The latest time of an engine's event that a foreign erasure can cover. */
uint64_t erasure_horizon_ms(const struct erasure *e);

/* After a failover, two records can have one number. So an erasure that names
 * an engine's record has two of these among its keys: with that record's time,
 * and with 0. They are stored, so they never change. */
uint64_t erasure_record_digest(struct vector_entry name, uint64_t time_ms);

/* Whether its names include that key. */
bool erasure_has_digest(const struct erasure *e, uint64_t digest);

/* A sequence as the names of foreign erasures have it. */
uint64_t erasure_without_epoch(uint64_t sequence);

/* Put the foreign form of an entry's value in place of what `out` holds. False:
 * the entry is removed, unreadable or foreign. */
bool erasure_make_foreign(struct bytes key,
                          struct bytes value,
                          struct buffer *out);

void erasure_put(struct registry *r, uint64_t wall_ms, const struct erasure *e);

/* Decode an entry. A removed or unreadable one has only its ID, and an empty
 * pattern. */
struct erasure erasure_decode(struct bytes key, struct bytes value);
struct erasure erasure_decode_value(uint64_t id, struct bytes value);

#endif
