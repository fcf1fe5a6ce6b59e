/* SPDX-License-Identifier: Apache-2.0 */
/* Private state of cell_topic and cell_archive. */
#ifndef NODE_CELL_CELL_STATE_H
#define NODE_CELL_CELL_STATE_H

#include "base/larger.h"
#include "src/node/cell/cell_archive.h"
#include "src/node/cell/cell_mirror.h"
#include "src/node/cell/cell_topic.h"
#include "src/node/common/engine_call.h"

#define CELL_RANK_MS 250
#define CELL_RANK_MAX 4

/* That clients wait at most, from the start or the last unknown erasure. */
#define CELL_START_MS 30000

enum { CELL_ENTRIES, CELL_ANNOUNCEMENTS }; /* the partitions */

struct cell_part {
    uint32_t serial; /* of the READ; 0: there is none */
    bool caught_up;  /* since the READ began */
    bool asked;      /* its BOUNDS are awaited */
    uint64_t next;
    uint64_t next_asked; /* `next` at the last ASK */
    uint64_t first;      /* as the last BOUNDS said */
    uint64_t last;
    uint64_t progress_ms;
};

struct cell_topic {
    struct cell_topic_options options;
    char key[REGISTRY_KEY_BYTES_MAX]; /* of the cell's announcement */
    struct moment now;
    bool linked;
    bool ready;
    bool failed;       /* the programs ended, and the next have not responded */
    uint64_t ready_ms; /* at the latest */
    uint32_t serial;

    struct cell_part parts[CELL_TOPIC_PARTITIONS];
    struct cell_mirror mirror;
    uint64_t horizon; /* the mirror's, at the last tick */
    struct cell_archive archive;
    uint64_t archive_version; /* of ERASURE_ARCHIVE_KEY, for the mirror */
    uint64_t repair_delay_ms; /* by the ranks of this cell and this node */
    uint32_t ask_serial;
    uint64_t ask_ms;   /* when the next ASK is due */
    uint64_t heard_ms; /* when the reader last owed no BOUNDS */
    char read_failure[CALL_FAILURE_BYTES_MAX];

    uint64_t edition;    /* of the registry, as far as it was compared */
    uint64_t changes_ms; /* when to compare what follows `edition` */
    uint64_t compare_ms; /* when to compare everything */
    struct buffer queue; /* the entries of the group that is being written */
    size_t queue_sent;
    struct cell_record group;
    uint32_t write_serial; /* 0: no WRITE is under way */
    uint64_t write_ms;     /* when it began, or when the next may */

    /* The partitions can have different leaders, so one can fail alone. */
    char write_failures[CELL_TOPIC_PARTITIONS][CALL_FAILURE_BYTES_MAX];

    struct buffer description;
    uint64_t announce_ms;
    uint64_t stamp; /* of the cell's latest announcement */
};

static inline void cell_state_compare_in(struct cell_topic *t, uint64_t ms)
{
    t->compare_ms = smaller(t->compare_ms, t->now.mono_ms + ms);
}

static inline uint64_t cell_state_node_delay_ms(const struct cell_topic *t)
{
    return smaller(source_rank(t->options.members, 0), CELL_RANK_MAX) *
           CELL_RANK_MS;
}

static inline uint32_t cell_state_send(struct cell_topic *t,
                                       struct engine_frame frame)
{
    t->serial = t->serial == UINT32_MAX ? 1 : t->serial + 1;
    frame.serial = t->serial;
    t->options.host.send(t->options.host.context, &frame);
    return frame.serial;
}

static inline void cell_state_fail(char failure[CALL_FAILURE_BYTES_MAX],
                                   struct bytes reason)
{
    engine_call_clean(reason.len > 0 ? reason
                                     : bytes_text("the engine gave no reason"),
                      failure);
}

static inline bool cell_state_is_current(const struct cell_part *p)
{
    return p->serial != 0 && p->next > p->last;
}

#endif
