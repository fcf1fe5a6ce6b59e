/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the log as one value: what a subscription may have of the log from
 * a place on, and what it can no longer have. Whoever has the log reads it,
 * through a few functions (struct log_page_source), and then hands it to the
 * shard whole. The node, the simulator and the tests read with this code.
 *
 * One channel is read by the index, several by a scan. A scan jumps over the
 * stretches in which the index knows of no event for it. The page then has one
 * EVENT_OTHER record for each origin that went on there, so cursors and gaps
 * are the same as if every record had been read.
 *
 * The page owns its bytes: once it is read, the log may change. */
#ifndef NODE_FANOUT_LOG_PAGE_H
#define NODE_FANOUT_LOG_PAGE_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/loss_report.h"
#include "base/event/vector.h"
#include "base/event/window.h"
#include "src/node/erasure/eligibility.h"
#include "src/node/fanout/replay_position.h"

struct erasure_table;
struct subscription;

/* What a page is to hold. All that it points to is borrowed. */
struct log_page_request {
    const struct subscription *subscription;
    bool cursors; /* as in its format */

    /* Its place is the first to read. Backwards it is the last, and only places
     * are looked for: those of the last `count_max` events. */
    struct replay_position position;
    uint64_t until;                /* what is behind it comes live */
    const struct vector *until_at; /* what all up to there comes to */
    const struct vector *at;       /* what it covers need not be told */

    /* The source gives what this does not cover as EVENT_PENDING. May be NULL.
     */
    const struct vector *before;

    /* A page of values has the winners as of the horizon (replay_latest.h),
     * but no removal that this covers. */
    const struct vector *known;

    /* NULL: the records of all erased events are blank. */
    const struct erasure_table *erasures;

    uint64_t count_max; /* of events */
    size_t bytes_max;   /* the event that exceeds it is the last */
    size_t event_bytes; /* so much is added to each event's content, at least */
};

struct log_page_record {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t time_ms; /* see event_time_ms() */
    enum event_state state;
    uint8_t blank;        /* enum event_blank; from the source */
    bool end;             /* as in struct event */
    uint64_t key_digest;  /* event_key_digest() */
    bool after_corrupt;   /* between it and the one before it */
    struct bytes channel; /* of what is retained */
    struct bytes content; /* and, unless it was read back */
};

/* What left the window of the one channel that is read, or a run of erased
 * events. It comes before the page's records. */
struct log_page_missed {
    uint64_t count;   /* 0: nothing */
    bool exact;       /* otherwise there may be fewer */
    bool earlier;     /* all of them lie before the request's `from` */
    bool erased;      /* they are in the window, but erased */
    uint64_t place;   /* the last of them */
    struct vector to; /* covers them */
};

/* Events of one origin that the log lacks between others that it holds
 * (storage/log/log_break.h). The page ends before them. */
struct log_page_break {
    struct vector_entry to; /* covers them; sequence 0: there are none */
    uint64_t place;         /* they follow it */
    bool is_gap;            /* otherwise none of them is due to the reader */
};

struct log_page {
    bool failed; /* the log cannot be read; nothing else is said */
    struct log_page_missed missed;
    struct log_page_break next_break;
    struct log_page_record *records;
    size_t count;
    size_t capacity;
    uint64_t covered_place; /* all that was asked for up to there (down to it,
                               when read back) is in the page or not there */
    bool corrupt;           /* something was, behind the last record */
    bool damaged;  /* with `before`: a record up to `until` may be corrupt */
    size_t bytes;  /* what its events come to, as `bytes_max` counts them */
    bool unsynced; /* an erasure that is not on disk has hidden a value */
    bool stale;    /* notBefore hides a change to a value that may be held */
    struct latest_marks marks; /* of values, from after the read */
    uint64_t complete_place; /* it may lack a value that was superseded there */
    size_t read_count;       /* of the log's records that were looked at */
    uint64_t run_place;      /* a scan leaves the run there to the next page */
    struct buffer text;      /* what the records' bytes point into */
};

void log_page_init(struct log_page *page); /* allocates nothing yet */

/* Free what it holds; log_page_init() would be needed before another read. */
void log_page_done(struct log_page *page);

/* Empty a page before a read, and point its records to their text after it. */
void log_page_memory_clear(struct log_page *page);
void log_page_memory_point(struct log_page *page);

/* Where events of one channel are. */
#define LOG_PAGE_PLACES_MAX 256
struct log_page_places {
    uint64_t list[LOG_PAGE_PLACES_MAX];
    size_t count;
    bool more; /* there may be others behind them */
};

/* The log for one page. What can fail returns 0 or an RC_, and is logged there.
 */
struct log_page_reading;
struct log_page_source {
    void *context;
    uint64_t visible_place; /* nothing behind it is visible */

    /* Give the whole records from `from` on, or from there back, to
     * log_page_take(), as many as are read at once, while it returns true. */
    int (*read)(void *context,
                uint64_t from,
                bool back,
                struct log_page_reading *reading);

    /* The same with all that are there of `places`. */
    int (*read_places)(void *context,
                       const struct log_page_places *places,
                       struct log_page_reading *reading);

    /* Where the next events of the channel are that are retained, and what is
     * missed before them. */
    int (*find_places)(void *context,
                       struct bytes channel,
                       const struct log_page_request *request,
                       struct log_page_places *ret,
                       struct log_page_missed *ret_missed);

    /* Raise `marks` to those of the namespaces, for a page of values. */
    void (*marks)(void *context,
                  const struct subscription *subscription,
                  struct latest_marks *marks);

    /* Of an event that is visible. */
    enum event_state (*state)(void *context,
                              struct bytes channel,
                              uint64_t place,
                              uint64_t since);

    /* The first place >= `from` whose record is corrupt, UINT64_MAX: none;
     * `nameless`: and of a channel that is not known. */
    uint64_t (*next_corrupt)(void *context, uint64_t from, bool nameless);

    /* As log_loss_report() (storage/log/log_loss.h). */
    struct loss_report (*lost)(void *context,
                               struct bytes name,
                               const struct vector *after);

    /* A scan jumps over no fewer places; 0: it never does, and the functions
     * below are not needed. */
    uint64_t jump_min;

    /* As index_prefix_nearest() (storage/index/index.h). On the way back, it
     * may pass over erased events. */
    uint64_t (*nearest)(void *context,
                        struct bytes pattern,
                        uint64_t from,
                        bool back);

    /* The place of the first corrupt record that may hold an event which `at`
     * does not cover; UINT64_MAX: none. */
    uint64_t (*first_corrupt)(void *context, const struct vector *at);

    /* If a scan begins with a long run of erased events, put that into the
     * page's `missed`. Lower its `run_place`. */
    int (*erased)(void *context,
                  const struct log_page_request *request,
                  struct log_page *page);

    /* Of each origin, the highest sequence at or before `place`. */
    int (*vector_at)(void *context, uint64_t place, struct vector *ret);
};

/* A record that is whole. Its state is PENDING, GONE, OTHER or RETAINED, its
 * bytes are copied when they are needed. False: it is the last to be given. */
bool log_page_take(struct log_page_reading *reading,
                   const struct log_page_record *record);

/* subscription_hides() for the reader and a record. */
enum eligibility_hidden log_page_state_hides(
    const struct log_page_request *request,
    const struct log_page_record *record);

/* The state of a stand-in: EVENT_OTHER if the reader lacks none of its events.
 */
enum event_state log_page_state_stand_in(
    const struct log_page_source *source,
    const struct log_page_request *request,
    const struct log_page_record *stand_in);

/* Whether the reader may lack evicted events, or dropped ones whose stand-ins
 * lie between the two places. */
bool log_page_state_lost(const struct log_page_source *source,
                         const struct log_page_request *request,
                         uint64_t from,
                         uint64_t to);

/* Whether the cursor or the page has the origin's events up to `sequence`. */
bool log_page_state_passed(const struct log_page_request *request,
                           const struct log_page *page,
                           uint64_t origin,
                           uint64_t sequence);

/* Make the page of a scan from the run of erased events at its place, if there
 * is one that has no other gap. Fails like the source. */
int log_page_state_skip(const struct log_page_source *source,
                        const struct log_page_request *request,
                        struct log_page *page);

/* Whether the reader gets a gap for a visible event in this state. */
bool log_page_state_is_gap(bool cursors,
                           const struct replay_position *position,
                           enum event_state state,
                           uint64_t place);

/* The state of a record in a page of values: EVENT_RETAINED or
 * EVENT_OTHER. A winner that is erased or expired becomes the event `null`. */
enum event_state log_page_state_latest(const struct log_page_source *source,
                                       const struct log_page_request *request,
                                       struct log_page *page,
                                       struct log_page_record *record);

/* Fill a page that was initialised or read before, whose memory is used again.
 * What went wrong with the log is in `page->failed`; a record that is damaged
 * is no failure, and told by `after_corrupt` and `corrupt`. In the thread of
 * the shard that asks, whose subscription is looked at. */
void log_page_read(const struct log_page_source *source,
                   const struct log_page_request *request,
                   struct log_page *page);

#endif
