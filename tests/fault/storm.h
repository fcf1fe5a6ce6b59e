/* SPDX-License-Identifier: Apache-2.0 */
/* One log gets random operations. The simulator's view of a disk
 * (tests/sim/cluster_disk.h) reports each record that changes or leaves, and
 * the mechanism that ran must have been allowed to do that.
 *
 *     storm.c         appends, moves, skips, restarts and crashes
 *     storm_upkeep.c  the other mechanisms, and the rules for each
 *     storm_files.c   damage and wipes, in the log's files
 *     storm_check.c   what readers and peers get after each step
 *
 * Age limits, floors, pruned origins and full disks have their own tests. */
#ifndef TESTS_FAULT_STORM_H
#define TESTS_FAULT_STORM_H

#include "storage/index/index_latest.h"
#include "storage/upkeep/log_wipe.h"
#include "tests/sim/cluster_disk.h"

#define STORM_EVENTS_MAX 8192
#define STORM_CHANNELS_MAX 512 /* of a namespace */

/* An event's content has its number twice, so that one flipped bit cannot turn
 * it into another's. */
#define STORM_TEXT_FORMAT "\"#%04zx%04zx"
#define STORM_TEXT_BYTES 10

enum storm_origin {
    STORM_OWN,       /* its events are visible at once */
    STORM_PARTITION, /* the same; a retirement replaces it */
    STORM_FAST,      /* these two wait for copies, and have wrong clocks */
    STORM_SLOW,
    STORM_ORIGINS,
};

enum storm_mechanism {
    STORM_TRIM,
    STORM_EVICT,
    STORM_DROP, /* the eviction of expired events */
    STORM_SWEEP,
    STORM_GIVE_UP,
    STORM_RETIRE,
    STORM_REPAIR,
    STORM_SCRUB,
    STORM_PACK,
    STORM_MOVE,
    STORM_MECHANISMS,
    STORM_NONE,
};

/* An event as it was appended. Its index is its number. */
struct storm_event {
    struct event *event;
    unsigned channel;   /* its number in the namespace */
    unsigned held_step; /* the last after which a record had its content */
    bool stored;        /* a record has its name, damaged or not */
    bool pending;
    bool erased;
    bool was_damaged;

    /* As the index had it at the last storm_read(). */
    enum index_role role;
    bool retained;
};

/* Each seed has its own mix, so that rare states are reached. */
struct storm_mix {
    unsigned channels; /* of a namespace */
    unsigned content_bytes_max;
    unsigned batch_max;
    unsigned values_percent;
    bool damages;
    bool evicts;
    bool wipes_often;
};

struct storm {
    struct log *log;
    struct disk disk;
    uint64_t random;
    struct storm_mix mix;
    unsigned step;
    const char *step_name;
    enum storm_mechanism running;

    struct storm_event events[STORM_EVENTS_MAX];
    size_t event_count;
    uint64_t origins[STORM_ORIGINS];
    struct vector visible;
    struct vector durable;   /* what must be visible after a crash */
    struct vector forgotten; /* the last removals of nodes that have left */
    uint64_t version;        /* that the log's must not be below */
    struct vector skipped;   /* also by a stand-in from a peer */
    struct log_owed owed;
    size_t packed_count; /* of the base, at the last pack */
    bool evicted;        /* ever */
    bool damaged;        /* ever */

    struct log_wipe wipe;
    unsigned wipe_step; /* in which it began */
    bool rewritten;     /* a mechanism has run since then */
};

/* Run one seed; with `tells`, print its steps. */
void storm_run(uint64_t seed, bool tells);

/* Print how often each mechanism has run. False: one never has. */
bool storm_report(void);

/* storm.c */

uint64_t storm_below(struct storm *p, uint64_t bound);

/* Unless `holds`, end the case with the step's name and `fault`. */
void storm_expect(const struct storm *p, bool holds, const char *fault);

/* The mechanism has removed or rewritten records. */
void storm_ran(struct storm *p, enum storm_mechanism mechanism);

struct storm_event *storm_event(struct storm *p, uint64_t sequence);
void storm_configure(struct storm *p); /* tell the log the current partition */
void storm_show(struct storm *p,
                enum storm_origin origin); /* its pending events */

/* The records in the order of their places, with the base. */
size_t storm_record_count(const struct storm *p);
struct disk_record *storm_record_at(struct storm *p, size_t index);

static inline struct bytes storm_channel(const struct disk_record *r)
{
    return bytes_of(r->channel, r->channel_len);
}

/* storm_upkeep.c */

/* Refresh the view, and check what that mechanism has done to the records. */
void storm_read(struct storm *p, enum storm_mechanism mechanism);

void storm_owe(struct storm *p);
void storm_trim(struct storm *p);
void storm_evict(struct storm *p);
void storm_sweep(struct storm *p);
void storm_pack(struct storm *p);
void storm_give_up(struct storm *p);
void storm_retire(struct storm *p);
void storm_scrub(struct storm *p);
void storm_repair(struct storm *p);

/* storm_files.c */

void storm_damage(struct storm *p);
void storm_wipe(struct storm *p);

/* storm_check.c */

void storm_check(struct storm *p);

#endif
