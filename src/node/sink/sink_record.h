/* SPDX-License-Identifier: Apache-2.0 */
/* What the cluster keeps of a sink, in the registry:
 *
 *     sink/NAME/        its definition, unless the catalog has it
 *     begin/NAME/       a cursor: where an operator has told it to begin
 *     cursor/NAME/      how far it has come from there
 *     ledger/NAME/      what that cursor has passed without delivering it
 *     paused/NAME/      why it is
 *     rewound/NAME/     a cursor: the log at the last rewind (sink_call.h)
 *     sent/NAME/        identifiers that it keeps using (sink_call.h)
 *     parked/NAME/ID    an event that its backend would not take
 *     retry/NAME/ID     that is to be tried again
 *     dropped/NAME/     the parked events that operators discarded last
 *     reset/NAME/       the reason of a gap that it owes (sink_values.h)
 *     limit/NAME/ID     a cursor: how far a sink of values is known to be, by
 *                       the node ID, or after an operator's "rewind"
 *     ~totals/NAME/     the number of its requests by result, and of confirmed
 *                       events
 *     ~lease/NAME/      who works it, and how that goes
 *     ~resume/NAME/     an operator has ended its waits
 *     ~skip/NAME/ID     an operator wants that event parked, or "all" that
 * block
 *
 * What operators say and what workers say has keys apart, so that neither
 * undoes the other. Of two workers' cursors either may win: both are true.
 *
 * Stored values. A cursor is its text, in a blob where other fields follow or
 * precede it. Numbers have 8 bytes unless noted. Fields in brackets may be
 * absent, and delivery never depends on them.
 *
 *     sink     JSON
 *     cursor   the version of `begin` that it continues, the numbers of
 *              delivered events and of gaps, a cursor, [the time of the last
 *              success, the version of the ledger that is true for it], and
 *              sink_record_channels() if they keep values, else 0 or nothing,
 *              [a hash of their sources, with unconfirmed_after also
 *              sink_record_channels(), a cursor and a blob: sink_passed]
 *     parked   status (2 bytes), origin, sequence, the blobs channel and
 *              content, an engine's time, [the time of parking, whether it was
 *              skipped (1 byte), a blob with the reason, the hash of its
 *              idempotency key or 0, whether it ends its stream (1 byte),
 *              its version, an engine's time or 0]
 *     sent     origin and sequence of the last 1,024
 *     ledger   [a hash of the channels, cursors for the start and for what is
 *              no longer known, the gaps, the parked events]; at most 48 KB
 *     dropped  [identifier (36 bytes) and time of the last 256]
 *
 * After an erasure, each node removes the parked events that it covers and
 * rewrites the file. A cursor without its optional fields voids the ledger, so
 * `weir explain` says `unknown` for earlier events. A node that does not write
 * them can leave a removed sink's ledger, dropped, sent, reset and limit
 * behind. */
#ifndef NODE_SINK_SINK_RECORD_H
#define NODE_SINK_SINK_RECORD_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "src/node/common/call.h"
#include "src/node/config/config_sink.h"
#include "src/node/sink/sink_attempts.h"
#include "src/node/sink/sink_ledger.h"
#include "src/node/sink/sink_parked.h"

struct shard;

#define SINK_RECORD_DEFINITION "sink"
#define SINK_RECORD_BEGIN "begin"
#define SINK_RECORD_CURSOR "cursor"
#define SINK_RECORD_LEDGER "ledger"
#define SINK_RECORD_DROPPED "dropped"
#define SINK_RECORD_TOTALS "~totals"
#define SINK_RECORD_PAUSED "paused"
#define SINK_RECORD_PARKED SINK_PARKED_KIND
#define SINK_RECORD_RETRY "retry"
#define SINK_RECORD_REWOUND "rewound"
#define SINK_RECORD_SENT "sent"
#define SINK_RECORD_RESET "reset"
#define SINK_RECORD_LIMIT "limit"
#define SINK_RECORD_LEASE "~lease"
#define SINK_RECORD_RESUME "~resume"
#define SINK_RECORD_SKIP "~skip"
#define SINK_RECORD_SKIP_ALL "all"

/* The memory for the parked events of all sinks. */
#define SINK_RECORD_BYTES_MAX ((size_t)32 << 20)

/* One sink's records. */
struct sink_record {
    struct shard *shard;
    char name[SINK_NAME_BYTES_MAX + 1];
    struct registry *registry; /* instead of a shard, only for reading */
};

/* As the registry's functions; `id` is "" where there is one of a kind. */
uint64_t sink_record_get(const struct sink_record *r,
                         const char *kind,
                         const char *id,
                         struct buffer *out);
bool sink_record_has(const struct sink_record *r,
                     const char *kind,
                     const char *id);
void sink_record_put(const struct sink_record *r,
                     const char *kind,
                     const char *id,
                     struct bytes value);
void sink_record_remove(const struct sink_record *r,
                        const char *kind,
                        const char *id);
/* Every record of the kind, whatever its id. */
void sink_record_remove_all(const struct sink_record *r, const char *kind);
bool sink_record_next(const struct sink_record *r,
                      const char *kind,
                      char id[REGISTRY_KEY_BYTES_MAX]);
size_t sink_record_count(const struct sink_record *r, const char *kind);
bool sink_record_any(const struct sink_record *r, const char *kind);

/* The shard's erasures, brought up to date. */
const struct erasure_table *sink_record_erasures(const struct sink_record *r);

/* The compiled sink of that name, or NULL. The rules follow the registry with
 * a short delay, so an added one may be missing or out of date. */
struct config_sink *sink_record_config(const struct sink_record *r);

/* Iterate over the node's sinks, from `*index` 0. Returns NULL at the end. */
struct config_sink *sink_record_each(struct shard *shard,
                                     size_t *index,
                                     struct sink_record *ret);

/* How far a sink has come while failing events hold its cursor back. It has
 * finished each event up to `at`, unless `except` has the low 4 bytes of the
 * hash_checksum() of its channel, or those of its sink_queue_digest(). */
struct sink_passed {
    uint64_t channels; /* sink_record_channels() */
    struct vector at;
    struct buffer except; /* in any order */
};

struct sink_cursor {
    uint64_t begin; /* which "begin" it has come from; 0: none */
    uint64_t delivered;
    uint64_t gaps;
    struct vector at; /* all up to here is delivered, parked, or told lost */

    /* Older nodes leave these zero, which voids the ledger. */
    uint64_t success_ms; /* Unix time of the last delivery */
    uint64_t ledger;     /* the version of the ledger that is true for it */

    /* sink_record_channels() if `at` has passed their values; else 0. */
    uint64_t values;
    uint64_t sources; /* a hash of where those came from; 0: not known */

    const struct sink_passed *passed; /* only for writing; may be NULL */
};

/* A hash of the sink's channels. */
uint64_t sink_record_channels(const struct sink_options *o);

/* Whether it has a begin/ or cursor/ key. Only a removal deletes those. */
bool sink_record_placed(const struct sink_record *r);

/* What the stored cursor has for these channels. It stays empty after a rewind,
 * or if an older node wrote the cursor. The caller frees `ret->except`. */
void sink_record_passed(const struct sink_record *r,
                        const struct sink_options *options,
                        struct sink_passed *ret);

/* Where the sink is to go on. False: it has no place yet. */
bool sink_record_cursor(const struct sink_record *r, struct sink_cursor *ret);
void sink_record_put_cursor(const struct sink_record *r,
                            const struct sink_cursor *cursor);
void sink_record_put_begin(const struct sink_record *r,
                           const struct vector *at);

/* The ledger that is true for `cursor`, from sink_record_cursor(), and for the
 * channels of `options`. `ret` begins zeroed. */
void sink_record_ledger(const struct sink_record *r,
                        const struct sink_options *options,
                        const struct sink_cursor *cursor,
                        struct sink_ledger *ret);

/* Store it, unless it is unchanged since this returned `version` and is still
 * there. Returns its version. */
uint64_t sink_record_put_ledger(const struct sink_record *r,
                                struct sink_ledger *ledger,
                                uint64_t version);

/* The totals have their own key: if failures rewrote the cursor, that of a node
 * without a network could win over one that has come further. Raising updates
 * both the record and `totals` to the larger of each number. */
void sink_record_totals(const struct sink_record *r, uint64_t ret[SINK_TOTALS]);
void sink_record_raise_totals(const struct sink_record *r,
                              uint64_t totals[SINK_TOTALS]);

#define SINK_RECORD_BLOCKERS_MAX 10

/* An event that fails alone, and so blocks its channel. */
struct sink_blocker {
    char id[TEXT_UUID_LEN + 1];
    char channel[CHANNEL_NAME_BYTES_MAX + 1]; /* "": it is a gap */
    uint16_t status;                          /* 0: no response */
    uint64_t failures;
};

struct sink_lease {
    uint64_t node; /* 0: nobody has it */
    uint64_t lag_ms;
    char failure[CALL_FAILURE_BYTES_MAX]; /* "": it is well */

    /* Older nodes leave the rest zero. */
    uint64_t retry_after_ms; /* left of a wait for Retry-After */
    uint64_t next_try_ms;    /* until the next retry */
    uint64_t blocked_count;  /* of all blocking events */
    size_t blocker_count;
    struct sink_blocker blockers[SINK_RECORD_BLOCKERS_MAX]; /* the oldest */
    uint64_t next_try_at_ms; /* Unix time; 0: no retry waits */
};

/* Returns what registry_get() does. */
uint64_t sink_record_lease(const struct sink_record *r, struct sink_lease *ret);
void sink_record_put_lease(const struct sink_record *r,
                           const struct sink_lease *lease);

/* The id under which an event is parked: its identifier, with a NUL. */
void sink_record_id(const struct event *event, char ret[TEXT_UUID_LEN + 1]);

/* sink_event_parse(). An erased event gives NULL, or sink_event_null() if its
 * channel keeps the `latest` value. */
struct event *sink_record_read(const struct sink_record *r,
                               struct bytes text,
                               bool latest);

/* The event is the caller's; NULL: none is parked with that id, or it is
 * erased. */
struct event *sink_record_parked(const struct sink_record *r,
                                 const char *id,
                                 struct sink_parking *ret);
void sink_record_put_parked(const struct sink_record *r,
                            const struct event *event,
                            const struct sink_parking *parking);

/* Whether there is room to park that event, beside at most `count_max`. */
bool sink_record_can_park(const struct sink_record *r,
                          const char *id,
                          size_t count_max);

#define SINK_RECORD_DROPPED_MAX 256

/* Note that an operator discards these parked events now: `ids` are their
 * identifiers, without separators. Only the latest are remembered. */
void sink_record_put_dropped(const struct sink_record *r, struct bytes ids);

/* When that event was discarded, in Unix time; 0: it is not known to be. */
uint64_t sink_record_dropped(const struct sink_record *r, const char *id);

/* The event is delivered: it is not parked or to be retried any more. */
void sink_record_unpark(const struct sink_record *r, const struct event *event);

#endif
