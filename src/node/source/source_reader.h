/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of one source on one node. It takes the frames of an engine
 * program (proto/engine/engine_frame.h) and the time, and yields frames for
 * that program and batches for the log.
 *
 * The log is the position: no offset is stored anywhere else. Every node
 * asks the engine twice a second where its partitions end. The first node by
 * source_rank() reads a partition, and the node of rank r steps in after its
 * log has been behind without progress for r seconds, at most three.
 *
 * All calls come from one thread, and none from within a host function. */
#ifndef NODE_SOURCE_SOURCE_READER_H
#define NODE_SOURCE_SOURCE_READER_H

#include "base/moment.h"
#include "proto/engine/engine_frame.h"
#include "src/node/commit/batch.h"
#include "src/node/config/namespace.h"
#include "src/node/config/source_rules.h"
#include "src/node/source/source_rank.h"

#define SOURCE_READER_TICK_MS 100

struct registry;
struct source_reader;

enum source_news_kind {
    SOURCE_NEWS_FAILED,    /* the source cannot be read, or not all of it */
    SOURCE_NEWS_RECOVERED, /* that is over */
    SOURCE_NEWS_BAD,       /* record `number` is no event */
    SOURCE_NEWS_GAP,       /* `count` records from `number` on were trimmed */
    SOURCE_NEWS_STOPPED,   /* the engine has lost or replaced record `number` */
    SOURCE_NEWS_RESUMED,   /* it has that record again */
    SOURCE_NEWS_DIVERGED,  /* `count` from `number` on are lost; it continues */
};

struct source_news {
    enum source_news_kind kind;
    uint32_t partition; /* or ENGINE_FRAME_NO_PARTITION */
    uint64_t number;
    uint64_t count;
    struct bytes reason; /* without payloads */
};

struct source_host {
    void *context;

    /* As log_seek_last(); and a reference to the origin's last event in the
     * log, or NULL. */
    uint64_t (*last)(void *context, uint64_t origin);
    struct event *(*last_event)(void *context, uint64_t origin);

    /* Takes over the batch. The log may drop it without notice. */
    void (*store)(void *context, struct batch *batch);

    void (*send)(void *context, const struct engine_frame *frame);
    void (*tell)(void *context, const struct source_news *news);

    /* As shard_lookup.record. */
    struct event *(*record)(void *context, struct vector_entry name);

    /* Whether the log may have that record, but cannot read it. */
    bool (*is_damaged)(void *context, struct vector_entry name);
};

/* What is pointed to must outlive the reader. */
struct source_reader_options {
    struct source_host host;
    const struct namespace_rules *rules; /* until source_reader_follow() */
    const struct source_members *members;
    struct registry *registry; /* after source_due_open() */
    struct intake *intake;
    uint32_t shard_count;
    size_t *taken; /* counts the partitions of all the node's readers */
};

struct source_stat {
    uint64_t records; /* that this node has read, including bad ones */
    uint64_t bad;
    uint64_t skipped;
    uint64_t lag_records;
    uint64_t lag_ms;
    uint64_t partitions; /* that the node takes */
    uint64_t reading;    /* of those */
    uint64_t stopped;
    uint64_t up;   /* 1 if the engine responds and nothing fails, otherwise 0 */
    uint64_t slow; /* 1 if its responses keep coming late */
    uint64_t publish_failing; /* left 0; only the writers know it */
};

/* Where a partition ends in the engine. */
struct source_end {
    uint64_t origin;
    uint64_t last;     /* a record's number */
    uint64_t asked_ms; /* on the monotonic clock; 0: `last` is not known */
    bool stopped;      /* it takes no publishes: a loss is known or possible */
};

struct source_reader *source_reader_new(
    const struct source_reader_options *options, struct moment now);
void source_reader_free(struct source_reader *r);

/* Takes the namespace's next rules. False, without a change: they describe
 * another source, which needs another reader. */
bool source_reader_follow(struct source_reader *r,
                          const struct namespace_rules *rules);

/* The source was removed from the configuration; source_reader_free() follows.
 */
void source_reader_retire(struct source_reader *r, struct moment now);

/* A program has started; or there is none, for a reason that may be NULL. */
void source_reader_linked(struct source_reader *r);
void source_reader_unlinked(struct source_reader *r, const char *reason);

/* Read no records, and count as failed for `reason`, until that is NULL. Call
 * it before every tick. */
void source_reader_pause(struct source_reader *r, const char *reason);

/* A frame of the program. Events gather until source_reader_flush(). The caller
 * stops giving frames while the intake is full. */
void source_reader_frame(struct source_reader *r,
                         const struct engine_frame *frame);
void source_reader_flush(struct source_reader *r);

/* Call it every SOURCE_READER_TICK_MS. No timeout runs while the program is
 * `held`, since it cannot be heard then. */
void source_reader_tick(struct source_reader *r, struct moment now, bool held);

/* Whether the program has been silent for so long that it should be replaced.
 */
bool source_reader_hung(const struct source_reader *r);

/* Whether the log has all that the engine had at the start, or neither the
 * engine nor a peer has brought it closer for five seconds. */
bool source_reader_ready(const struct source_reader *r);

/* Whether compaction of the topic would lose events or values. For values that
 * clients publish, this shows only with a record whose key is not its channel.
 */
bool source_reader_needs_all(const struct source_reader *r);

void source_reader_stat(const struct source_reader *r, struct source_stat *ret);

/* Writes one for each partition; the stat has their count. */
void source_reader_ends(const struct source_reader *r, struct source_end *ret);

#endif
