/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the log, and the request for one. A shard cannot read the log
 * itself. When a replay needs events, the shard fills in a request, the I/O
 * layer reads the page (src/io/log/log_page_read.h), and the shard gets it back
 * whole.
 *
 * A page has the events that a subscription gets from a given place on, and
 * says which it can no longer get. It owns its bytes, so the log may change
 * once the page is read. */
#ifndef NODE_REPLAY_LOG_PAGE_H
#define NODE_REPLAY_LOG_PAGE_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/event/window.h"
#include "src/node/replay/replay_position.h"

struct erasure_table;
struct subscription;

/* A page of history ends after so many filtered_bytes. An event counts as its
 * content and LOG_PAGE_FILTERED_OVERHEAD. */
#define LOG_PAGE_FILTERED_BYTES_MAX ((size_t)16 << 20)
#define LOG_PAGE_FILTERED_OVERHEAD 256

/* What a page is to hold. Everything that it points to is borrowed. */
struct log_page_request {
    const struct subscription *subscription;
    bool shared;  /* see replay_share.h */
    bool filters; /* its events will be parsed for a filter */
    bool cursors; /* the subscription's format has cursors, and so gaps */

    /* Reading begins at its place. In a mode that reads backwards, the page
     * gets only the places of the last `count_max` events up to there. */
    struct replay_position position;
    uint64_t until; /* the last place to read; later events come live */
    const struct vector *until_at; /* the log's vector at `until` */
    const struct vector *at;       /* the events that the reader already has */

    /* Events that this does not cover count as pending. May be NULL. */
    const struct vector *before;

    /* A page of values has the winners as of the horizon (replay_latest.h),
     * but no removal that this covers. */
    const struct vector *known;

    /* NULL: the records of all erased events are blank. */
    const struct erasure_table *erasures;

    uint64_t count_max; /* of the events that the reader gets */
    size_t bytes_max;   /* the event that exceeds it is the page's last */
    size_t event_bytes; /* each event counts as its content and this much */
};

/* One record of the log. The numbers are those of struct event. */
struct log_page_record {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t time_ms;       /* see event_time_ms() */
    enum event_state state; /* for this reader; it gets only EVENT_RETAINED */
    enum event_blank blank; /* set only during the read */
    bool end;               /* the last event of its channel's stream */
    uint64_t key_digest;    /* event_key_digest() */
    bool after_corrupt;     /* a corrupt record lies just before this one */

    /* Both are empty unless the reader gets the event from this page. */
    struct bytes channel;
    struct bytes content;
};

/* Events that the reader misses before the page's first record: those that have
 * left the window of its only channel, or a run of erased ones. */
struct log_page_missed {
    uint64_t count;   /* 0: there are none */
    bool exact;       /* otherwise there may be fewer than `count` */
    bool earlier;     /* all of them lie before the request's place */
    bool erased;      /* they are in the window, but erased */
    uint64_t place;   /* of the last of them */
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
    bool failed; /* the log cannot be read; ignore the other members */
    struct log_page_missed missed;
    struct log_page_break next_break;
    struct log_page_record *records; /* in the order of reading */
    size_t count;
    size_t capacity;

    /* The page is complete up to this place, or down to it if it was read
     * backwards. The next page begins beyond it. */
    uint64_t covered_place;
    bool corrupt; /* a corrupt record lies after the last of `records` */
    bool damaged; /* with `before`: a record up to `until` may be corrupt */
    size_t bytes; /* of its events, as the request's `bytes_max` counts them */
    size_t read_count; /* of the log's records that were looked at */
    size_t
        filtered_bytes; /* of the events that the reader's filter has hidden */

    /* Only in a page of values. */
    bool unsynced; /* an erasure that is not on disk has hidden a value */
    bool stale;    /* notBefore hides a change to a value that may be held */
    struct latest_marks marks; /* of its namespaces, as of the read's end */

    /* Unless 0, the page may lack a value that was superseded or evicted during
     * the read. The reader may lack values until it has passed this place. */
    uint64_t complete_place;

    /* Where the next long run of erased events begins. A scan ends before it,
     * so that the next page can skip the run as a whole. */
    uint64_t run_place;
    struct buffer text; /* the channels and contents of the records */
};

/* A page keeps its memory from one read to the next. It has none at first. */
void log_page_init(struct log_page *page);
void log_page_done(struct log_page *page);

/* Whether a reader at `position` gets a gap for the visible event at `place`,
 * which is in that state. `cursors` is as in the request. */
bool log_page_is_gap(bool cursors,
                     const struct replay_position *position,
                     enum event_state state,
                     uint64_t place);

/* To fill a page, clear it, add its records, and finish it. */
void log_page_clear(struct log_page *page);

/* Append a copy of `record` in that state, and return it. It is valid until the
 * next call. With `with_text`, its channel and content are copied too. */
struct log_page_record *log_page_add(struct log_page *page,
                                     const struct log_page_record *record,
                                     enum event_state state,
                                     bool with_text);

/* Point the records to their channels and contents, which no longer move. */
void log_page_finish(struct log_page *page);

#endif
