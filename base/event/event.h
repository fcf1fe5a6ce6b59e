/* SPDX-License-Identifier: Apache-2.0 */
/* One event: immutable once it has its name, shared by count between
 * threads, in one allocation. The fields are what the log stores.
 *
 * (origin, sequence) names the event for ever: `origin` is the node that
 * accepted it, `sequence` that node's hybrid logical clock (milliseconds << 16
 * | counter), strictly growing. `predecessor` is the origin's sequence before
 * it (0: none). `place` is where this node's own log holds it: each node
 * counts its own, so it never leaves the node. `key` is its publisher's: two
 * events of one channel with the same key are one event, sent twice. */
#ifndef BASE_EVENT_EVENT_H
#define BASE_EVENT_EVENT_H

#include "base/bytes.h"

#include <stdatomic.h>

/* 58 bits, so that (origin, sequence) fits a UUID; never 0. A node's identity
 * is a multiple of 8, and the node is as many origins: one for each number of
 * copies that its events need before they are acknowledged and seen, counted in
 * nodes that have them on disk. So all nodes judge alike by an event's name,
 * and what waits for copies never stands in the way of what need not: each
 * origin's events are seen in their order, and the origins go on apart. */
#define EVENT_ORIGIN_MAX ((UINT64_C(1) << 58) - 1)
#define EVENT_COPIES_MAX 8

/* The origin of `node` for events that need so many copies, 1 to
 * EVENT_COPIES_MAX; and back. */
uint64_t event_origin_of(uint64_t node, unsigned copies);
uint64_t event_origin_node(uint64_t origin);
unsigned event_origin_copies(uint64_t origin);

/* A node has a second origin for two copies, its *spare* (base/event/order.h).
 * For that one, event_origin_node() differs from the identity in this bit. */
#define EVENT_SPARE_BIT (UINT64_C(1) << 56)

static inline uint64_t event_origin_spare(uint64_t node)
{
    return event_origin_of(node ^ EVENT_SPARE_BIT, 2);
}

/* Whether two origins or identities are of the same node. */
static inline bool event_same_node(uint64_t a, uint64_t b)
{
    return ((a ^ b) & ~EVENT_SPARE_BIT) < EVENT_COPIES_MAX;
}

/* The identity of a new node, from a random number. */
uint64_t event_origin_new(uint64_t random);

/* "KEY/N": an Idempotency-Key of 64 characters for several events. */
#define EVENT_KEY_BYTES_MAX 66

/* A blank event has lost its content and its key. It keeps its identifier,
 * channel and time, so chains, cursors and windows stay as they were. */
enum event_blank : uint8_t {
    EVENT_NOT_BLANK,
    EVENT_BLANK_EXPIRED,
    EVENT_BLANK_ERASED,
};

struct event {
    atomic_uint refs;       /* event_ref() and event_unref() only */
    uint32_t removed_bytes; /* that its record lost when it became blank */
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t place;
    union {
        uint64_t time_ms; /* of an engine's event, in Unix time */
        uint64_t version; /* of a node's; 0: none. See event_version() */
    };
    struct bytes channel; /* canonical: "/namespace/a/b" */
    struct bytes content; /* JSON text, as it was published */
    struct bytes key;     /* idempotency key; len 0: none */
    uint64_t key_digest;  /* in place of `key`: blank, or in a sink */
    enum event_blank blank;
    bool gone;      /* see event_gone_of() */
    bool duplicate; /* not delivered: see commit_take() */
    bool end;       /* the last event of its channel's stream */
    uint8_t data[]; /* what the three views point into */
};

/* A new event with one reference, which is the caller's. What it is given is
 * copied. Its numbers are zero: who makes it fills them in before others see
 * it. */
struct event *event_new(struct bytes channel, struct bytes content);

/* The same of a publisher who gave it a key; len 0: none. */
struct event *event_new_keyed(struct bytes channel,
                              struct bytes content,
                              struct bytes key);

/* One more who holds it, on any thread; returns `event`. */
struct event *event_ref(struct event *event);

/* One less. The last one frees it, whichever thread that is. Accepts NULL. */
void event_unref(struct event *event);

/* Identifies a channel and an idempotency key without revealing the key. It is
 * stored, so it never changes. 0: the key is empty. */
uint64_t event_key_digest(struct bytes channel, struct bytes key);

/* Make an event blank, unless it is blank or a stand-in. No other thread may
 * hold it. */
void event_make_blank(struct event *event, enum event_blank blank);

/* What became of an event of the log, for one who reads there. */
enum event_state {
    EVENT_RETAINED,
    EVENT_EXPIRED,        /* it left its channel's window */
    EVENT_EXPIRED_BEFORE, /* the same, and had when the reader began */
    EVENT_UNRETAINED,     /* its namespace has no window */
    EVENT_OUTDATED,       /* another event is its channel's value */
    EVENT_ERASED,
    EVENT_GONE,        /* its record stands for what left the log */
    EVENT_GONE_BEFORE, /* for events that had expired when the reader began */
    EVENT_PENDING,     /* not visible yet: in no page */
    EVENT_OTHER, /* nothing for the reader, but its origin has come that far */
};

/* The namespace of a channel: "a" in "/a/b/c". A view into `channel`, which is
 * canonical. */
struct bytes event_namespace(struct bytes channel);

/* A stand-in is an event too, with `gone` set: it is in the place of those that
 * left a log from its middle. Its sequence is that of the last of them, its
 * predecessor that of the first, so its origin's chain is whole. It has no
 * content, and for a channel the namespaces that they may be of: "/a/b" is a
 * and b, EVENT_GONE_ANY any. A blank stand-in replaces only expired events, so
 * earlier events of those namespaces may still be there. */
#define EVENT_GONE_ANY "/"

/* The stand-in that begins an epoch (see below) names no valid namespace, so
 * the events before it stay readable. */
#define EVENT_GONE_EPOCH "/_epoch"

/* Among the names of a blank stand-in: it is for records that an engine deleted
 * unread, or that exceed the limits of an event. They can lie between the
 * retained events of a channel. */
#define EVENT_GONE_UNREAD "/_unread"

/* Whether one of the events that a stand-in is for may have been on `channel`,
 * where `gone` is the stand-in's. An empty `channel` is any. */
bool event_gone_of(struct bytes gone, struct bytes channel);

/* The wall-clock millisecond inside a sequence, in Unix time. It is ahead of
 * the clock where the clock was set back. */
uint64_t event_sequence_ms(uint64_t sequence);

/* An event that was read from an engine has no clock in its sequence: it is
 * this bit plus the record's number in its partition, which is the origin. The
 * bit keeps a vector's floor from covering such events. */
#define EVENT_ENGINE_BIT (UINT64_C(1) << 63)

static inline bool event_is_engine(uint64_t sequence)
{
    return sequence >= EVENT_ENGINE_BIT;
}

/* An engine that has lost records uses their numbers again. The cluster then
 * begins a new *epoch* of the partition, which is in the bits above the number
 * (src/node/source/source_epoch.h). Other clusters may count differently. */
#define EVENT_NUMBER_BITS 52
#define EVENT_NUMBER_MAX ((UINT64_C(1) << EVENT_NUMBER_BITS) - 1)
#define EVENT_EPOCH_MAX 2000

static inline uint64_t event_engine_sequence(uint64_t epoch, uint64_t number)
{
    return EVENT_ENGINE_BIT | epoch << EVENT_NUMBER_BITS | number;
}

/* Both are 0 for the sequence of a node. */
static inline uint64_t event_epoch(uint64_t sequence)
{
    return event_is_engine(sequence)
               ? (sequence & ~EVENT_ENGINE_BIT) >> EVENT_NUMBER_BITS
               : 0;
}

static inline uint64_t event_number(uint64_t sequence)
{
    return event_is_engine(sequence) ? sequence & EVENT_NUMBER_MAX : 0;
}

/* When an event happened, in Unix time: by its origin's clock, or by the
 * engine's, which is `time_ms`. This is for display and for `since`. Age limits
 * do not use an engine's time, because producers can set it. */
static inline uint64_t event_time_ms(uint64_t sequence, uint64_t time_ms)
{
    return event_is_engine(sequence) ? time_ms : event_sequence_ms(sequence);
}

/* Where a namespace keeps the latest value of each channel, the event with the
 * highest version wins. It is in the units of a sequence, and usually is the
 * sequence. A node gives a higher one if its clock is behind an earlier event.
 */
static inline uint64_t event_version(const struct event *event)
{
    if (event_is_engine(event->sequence)) {
        return event->time_ms < UINT64_MAX >> 16 ? event->time_ms << 16
                                                 : UINT64_MAX;
    }
    return event->version != 0 ? event->version : event->sequence;
}

/* Whether such an event leaves its channel without a value. */
bool event_removes(struct bytes content, bool end);

/* The next sequence after `last` at wall time `wall_ms`: the clock's when it is
 * ahead, else one more than the last. So it grows even when the clock is set
 * back, and when more than 65536 events come in one millisecond. */
uint64_t event_sequence_next(uint64_t last, uint64_t wall_ms);

/* The 16 bytes of a version 7 UUID (RFC 9562, 5.7) that hold exactly
 * (origin, sequence), so an identifier can be looked up in the log. */
void event_uuid(uint64_t origin, uint64_t sequence, uint8_t ret[16]);

/* The way back. False: it is no version 7 UUID. One that others made names no
 * event. */
bool event_from_uuid(const uint8_t id[16],
                     uint64_t *ret_origin,
                     uint64_t *ret_sequence);

#endif
