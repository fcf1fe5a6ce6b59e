/* SPDX-License-Identifier: Apache-2.0 */
/* One node's use of the control topic. It takes the frames of a reader and a
 * writer (proto/engine/engine_frame.h) and the time, and yields frames for
 * them and changes of the registry.
 *
 * Partition 0 has the shared entries. It is read from its beginning at the
 * start and after every interruption, so no position is stored and none can be
 * wrong. Partition 1 has the announcements, of which only the last are read.
 *
 * Every node reads, and there is no leader. Nodes and cells wait by their rank
 * before they write, and usually find that another has done it.
 *
 * All calls come from one thread, and none from within a host function. */
#ifndef NODE_CELL_CELL_TOPIC_H
#define NODE_CELL_CELL_TOPIC_H

#include "base/moment.h"
#include "proto/engine/engine_frame.h"
#include "src/node/cell/cell_record.h"
#include "src/node/source/source_rank.h"

#define CELL_TOPIC_PARTITIONS 2
#define CELL_TOPIC_RETENTION_MS (UINT64_C(7) * 86400000)

struct cell_topic;

enum cell_topic_news {
    CELL_TOPIC_REJECTED,  /* a record was not applied */
    CELL_TOPIC_DUPLICATE, /* another cluster announces this cell's name */
};

struct cell_topic_host {
    void *context;

    /* A WRITE is for the writer, and any other frame for the reader. */
    void (*send)(void *context, const struct engine_frame *frame);
    void (*tell)(void *context, enum cell_topic_news news, const char *reason);
    void (*random)(void *out, size_t len);
};

/* All that is pointed to is borrowed. */
struct cell_topic_options {
    struct cell_topic_host host;
    const char *name; /* of the cell */
    const char *topic;
    const uint8_t *key; /* SEAL_KEY_BYTES */
    bool catalog;
    uint64_t timeout_ms; /* of the engine */
    struct registry *registry;
    const struct source_members *members;
};

struct cell_topic *cell_topic_new(const struct cell_topic_options *options,
                                  struct moment now);
void cell_topic_free(struct cell_topic *t);

/* What to announce from now on: see cell_announce_describe(). */
void cell_topic_describe(struct cell_topic *t, struct bytes description);

/* Both programs have started, or have ended. `reason` may be NULL. */
void cell_topic_linked(struct cell_topic *t, struct moment now);
void cell_topic_unlinked(struct cell_topic *t, const char *reason);

/* A frame of either program. A tick should follow the frames of one read. */
void cell_topic_frame(struct cell_topic *t,
                      const struct engine_frame *frame,
                      struct moment now);
void cell_topic_tick(struct cell_topic *t, struct moment now);

/* For how long a program has owed a response; 0: none does. */
uint64_t cell_topic_silence_ms(const struct cell_topic *t, struct moment now);

/* Whether it has applied what the topic had at the start, or has made no
 * progress for five seconds. */
bool cell_topic_ready(const struct cell_topic *t);

/* Why the topic cannot be read or written; "": nothing is known to fail. */
const char *cell_topic_failure(const struct cell_topic *t);

/* Whether nothing fails, and the node has read the whole topic. */
bool cell_topic_up(const struct cell_topic *t);

#endif
