/* SPDX-License-Identifier: Apache-2.0 */
/* What left the middle of the log, of each namespace and origin: up to there
 * all of the namespace's events are gone, though others' are not. Only
 * storage/log*.c include this. */
#ifndef STORAGE_LOG_LOG_THIN_H
#define STORAGE_LOG_LOG_THIN_H

#include "base/bytes.h"
#include "base/event/vector.h"

struct log;
struct record;

struct log_thin_unread {
    uint64_t place;
    uint64_t sequence;
};

struct log_thin {
    struct bytes name_space; /* owned; of len 0: any */
    uint64_t origin;
    uint64_t sequence; /* up to here all of its events are gone */
    uint64_t nameless; /* up to here it is not known of which channels */

    /* The same where only its expired events were dropped. */
    uint64_t dropped;
    uint64_t dropped_nameless;
    uint64_t dropped_place; /* no stand-in for them has a later place */
    uint64_t dropped_since; /* all had expired when the log ended there */

    uint64_t removed; /* the last removal of a value that was forgotten */

    /* Its blank stand-ins for events that never came, by place; owned. */
    struct log_thin_unread *unread;
    size_t unread_count;
    size_t unread_capacity;
};

void log_thin_done(struct log *log);

/* A record that stands for events that are gone has come, or was found: they
 * were of the namespaces that its channel lists (base/event/event.h), of which
 * channels is not known. */
void log_thin_note(struct log *log, uint64_t place, const struct record *gone);

/* An expired event is about to leave, in a stand-in no later than `place`. It
 * had expired when `since` was the last place. */
void log_thin_drop(struct log *log,
                   const struct record *record,
                   uint64_t place,
                   uint64_t since);

/* A blank stand-in for the namespaces `names` is about to be written at
 * `place`. It may take over earlier stand-ins, which then move there. */
void log_thin_join(struct log *log,
                   uint64_t origin,
                   struct bytes names,
                   uint64_t place);

/* A removal is about to be forgotten (storage/upkeep/log_latest.h). */
void log_thin_removed(struct log *log, const struct record *record);

/* The oldest events of a namespace are about to leave, up to `last`: said
 * before the commit and all at once, as by log_origin_leave(). */
void log_thin_evicted(struct log *log,
                      struct bytes name_space,
                      const struct vector *last);

/* Drop what is noted of an origin. Under known_lock. */
void log_thin_forget(struct log *log, uint64_t origin);

/* What is noted of an origin for the namespace of `channel`; zeros for a
 * channel of len 0. Under known_lock. */
struct log_thin log_thin_of(const struct log *log,
                            struct bytes channel,
                            uint64_t origin);

#endif
