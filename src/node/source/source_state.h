/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of this folder share. Positions are record numbers,
 * where 0 is before the first. Times are on the reader's `clock_ms` unless a
 * comment says otherwise. */
#ifndef NODE_SOURCE_SOURCE_STATE_H
#define NODE_SOURCE_SOURCE_STATE_H

#include "src/node/erasure/erasure_table.h"
#include "src/node/source/source_reader.h"

/* READs that may end before that is a failure. */
#define SOURCE_STATE_FAILURES_MAX 3

struct source_lag {
    uint64_t number;   /* the engine's last record, when it was first ahead */
    uint64_t since_ms; /* that moment, on the monotonic clock */
    uint64_t took_ms;  /* how long the previous such record took */
};

/* A comparison of the engine's records with the log (source_epoch.h). */
struct source_search {
    uint64_t top;      /* the last record to compare; 0: none is due */
    uint64_t since_ms; /* it became due */
    bool diverged;     /* the histories are known to differ */
    uint64_t suspect;  /* the first record that may be a lost one; 0: `top` */
    uint64_t span;     /* how far before that its READ starts */
    uint64_t from;     /* where that is; 0: the current READ is not for this */
    uint64_t common;   /* the last record of that READ that the log has */
    uint64_t digest;   /* of that record */
    uint64_t digest_ms;
    uint64_t start;  /* the sequence of the stand-in that it has led to; or 0 */
    uint64_t copies; /* where it compares what peers appended; 0: not yet */
    uint64_t next;   /* the event after a hole with a newer record; or 0 */

    /* For shared records (source_digest.h). */
    uint64_t to_share; /* the last one when the engine failed; or 0 */
    uint64_t lost;     /* a peer has another record with this number; or 0 */
    uint64_t lost_ms;  /* that record's time */
};

/* One partition that the node takes. */
struct source_part {
    uint32_t index;
    uint64_t origin;

    /* The engine's side. */
    uint64_t first;
    uint64_t last;
    uint64_t target;  /* `last` of the first BOUNDS, for readiness */
    uint64_t last_ms; /* `last` was asked for, on the monotonic clock */
    uint64_t asked;   /* `stored` at the current ASK */
    bool known;       /* a BOUNDS has come */
    bool fresh;       /* and a recent one, since any failure or end of a READ */
    bool answered;    /* the current ASK */

    /* The log's side. */
    uint64_t epoch;   /* of `stored` */
    uint64_t stored;  /* the log's last event or skip */
    uint64_t sent;    /* the same, with the batches that are on their way */
    uint64_t passed;  /* after `sent`, there are only holes up to here */
    uint64_t counted; /* records up to here are in the stat */
    uint64_t begin;   /* for an empty log; 0: not yet decided */
    uint64_t digest;  /* of record `digest_of`, kept when the log trims it */
    uint64_t digest_of;
    uint64_t digest_ms;    /* that record's time; 0: not known */
    uint64_t start;        /* the epoch continues from it; 0: not known */
    uint64_t start_ms;     /* that record's time; 0: it was trimmed */
    uint64_t digest_tried; /* `stored` when the log was last asked for one */
    uint64_t saved;        /* the last `digest_of` that the registry got */
    uint64_t saved_passed; /* and the last `passed` */
    struct batch *batch;   /* that is being filled; or NULL */

    /* The current READ. */
    uint32_t serial;   /* 0: there is none */
    uint64_t check;    /* the record to compare first; 0: none */
    bool supplied;     /* it has yielded an event */
    unsigned failures; /* READs in a row that ended without a new record */
    uint64_t missed;   /* `first` at the last skip, if nothing came since */
    uint64_t replaced; /* the end of the last superseded records; or 0 */
    bool stopped;

    struct source_search search;
    uint64_t announced; /* the highest epoch of any node or cell */
    bool followed;      /* that was looked up after the node had joined */
    bool due_saved;     /* source_due.h has a position */
    uint64_t agreed;    /* the version of the last shared record that fitted */
    uint64_t absent;    /* a `check` that the engine lacks, and was searched */
    uint64_t epoch_ms;  /* until then, a new epoch is on its way to the log */

    /* The log's last record when the engine reported an earlier end, until it
     * compares equal or counts as lost; otherwise 0. */
    uint64_t unconfirmed;
    uint64_t stale_until_ms; /* before then, that end is no loss */

    uint64_t stored_ms; /* the log last advanced, or had nothing to store */
    uint64_t moved_ms;  /* the position last advanced, or was not behind */
    uint64_t heard_ms;  /* the READ last advanced, or was not behind */
    uint64_t read_ms;   /* the READ began */
    uint64_t own_ms;    /* the READ began, or this node last had rank 0 */
    uint64_t retry_ms;  /* no FIND or recheck before this */
    uint64_t save_ms;   /* no digest goes to the registry before this */
    struct source_lag lag;
};

struct source_reader {
    struct source_reader_options options;
    const struct source_rules *source;
    struct source_stat stat;
    struct moment now;
    uint64_t clock_ms; /* stands still while the program is held */
    uint64_t started_wall_ms;
    uint32_t serial; /* the last one that was used */

    bool linked;
    uint64_t heard_ms;       /* any frame */
    uint64_t progress_ms;    /* towards readiness */
    struct vector peers_had; /* at the start, and the log still lacks */
    uint64_t uncopied;       /* how many records that is */
    bool begun;              /* the cluster has applied `begin = now` */

    /* The table is made when the topic has had another `channel` pattern. */
    struct source_history_list histories;
    struct erasure_table *erasures;

    uint32_t ask_serial;
    bool asking;
    uint64_t asked_ms;
    uint64_t asked_mono_ms;
    bool counted; /* PARTITIONS has come for it */

    bool shares_keys; /* the key of a value was only a part of its channel */

    bool paused;  /* no READ starts */
    bool retired; /* its registry entries were removed */
    bool failing;
    bool ever_failed;
    uint64_t failed_ms; /* the last failure */
    uint64_t told_ms;   /* the last one that was reported, and its reason */
    uint64_t told_hash;
    uint64_t late_since_ms; /* a series of late responses began */
    uint64_t late_until_ms; /* it ends then, unless another one is late */

    size_t count;
    struct source_part parts[SOURCE_RULES_TAKEN_MAX]; /* by index */
    uint16_t slots[SOURCE_RULES_PARTITIONS_MAX]; /* in `parts`, from 1; or 0 */
};

/* Up to where the log has every event of the partition. */
static inline uint64_t source_state_position(const struct source_part *p)
{
    return p->stored >= p->sent ? p->passed : p->stored;
}

static inline uint64_t source_state_sequence(const struct source_part *p,
                                             uint64_t number)
{
    return number > 0 || p->epoch > 0 ? event_engine_sequence(p->epoch, number)
                                      : 0;
}

/* The Unix time of the oldest record that a new source would read. */
static inline uint64_t source_state_window_ms(const struct source_reader *r)
{
    uint64_t age_ms = r->options.rules->source_age_ms;

    return age_ms < r->now.wall_ms ? r->now.wall_ms - age_ms : 0;
}

static inline bool source_state_stops(const struct source_reader *r)
{
    return r->source->options.on_divergence == SOURCE_DIVERGENCE_STOP;
}

/* Has the records up to `top` compared, unless a comparison is due already. */
static inline void source_state_suspect(const struct source_reader *r,
                                        struct source_part *p,
                                        uint64_t top)
{
    if (p->search.top == 0 && !source_state_stops(r)) {
        p->search = (struct source_search){.top = top, .since_ms = r->clock_ms};
    }
}

/* The first record whose comparison is due; 0: none is. */
static inline uint64_t source_state_unverified(const struct source_part *p)
{
    const struct source_search *s = &p->search;

    if (s->top == 0) {
        return 0;
    }
    return s->suspect != 0 ? s->suspect : s->copies != 0 ? s->copies : s->top;
}

static inline void source_state_send(const struct source_reader *r,
                                     struct engine_frame frame)
{
    r->options.host.send(r->options.host.context, &frame);
}

static inline void source_state_tell(const struct source_reader *r,
                                     struct source_news news)
{
    r->options.host.tell(r->options.host.context, &news);
}

/* Never 0, also after it wraps. */
static inline uint32_t source_state_serial(struct source_reader *r)
{
    r->serial += r->serial == UINT32_MAX ? 2 : 1;
    return r->serial;
}

/* The log's first record from `sequence` on, or NULL. Unreference it. */
static inline struct event *source_state_record(const struct source_reader *r,
                                                const struct source_part *p,
                                                uint64_t sequence)
{
    return r->options.host.record(r->options.host.context,
                                  (struct vector_entry){p->origin, sequence});
}

#endif
