/* SPDX-License-Identifier: Apache-2.0 */
/* A real log and the simulator's disk (tests/sim/cluster_disk.h) get the same
 * random operations. After each one, both must have the same records, and give
 * readers and peers the same vectors, low-water marks, pages and values. So
 * what the simulator finds out about its disk also holds for the log.
 *
 *     storm_pair.c     appends, moves, skips, restarts and crashes
 *     storm_upkeep.c   the other mechanisms that remove or change a record
 *     storm_files.c    damage and wipes, in the log's files
 *     storm_compare.c  the comparison
 *
 * The model runs its own trim, sweep, move, scrub and repair. The log only
 * chooses how far a trim goes. Where the model lacks a mechanism, the test
 * checks the log against a rule, and then copies the result to the model:
 *
 *     eviction    takes no value and no pending event, and leaves a stand-in
 *                 that names the namespace; a blank one only for expired events
 *     retirement  takes only records of retired partitions, and forgets a
 *                 partition only after its last record
 *     give-up     takes only damaged records of the base, and before their time
 *                 only superseded ones
 *     repair      in the base or at an origin's end, restores the same event
 *     pack        changes no record
 *     wipe        leaves no text of a removed record in the files, and no
 * second copy of any other
 *
 * The two may also differ in these ways:
 *
 *   - The log may forget a removal later, because it updates its index only
 *     after a transaction.
 *   - After a restart, the log may show more, because it saves what is visible
 *     more often.
 *   - The model knows the name of every damaged record. The log may not, so it
 *     may count one as gone earlier or later. The test damages no event that a
 *     restart would forget.
 *   - The model tracks evicted events and forgotten removals for all namespaces
 *     together. There the test checks that the log reports each loss.
 *
 * Both use the same index. The test therefore also elects values by itself.
 * Age limits, floors, pruned origins and full disks have their own tests. */
#ifndef TESTS_FAULT_STORM_PAIR_H
#define TESTS_FAULT_STORM_PAIR_H

#include "storage/upkeep/log_wipe.h"
#include "tests/sim/cluster_disk.h"

#define PAIR_EVENTS_MAX 8192
#define PAIR_PLACES_MAX (4 * PAIR_EVENTS_MAX)
#define PAIR_CHANNELS_MAX 512 /* of a namespace */

/* An event's content has its number twice, so that one flipped bit cannot turn
 * it into another's. */
#define PAIR_TEXT_FORMAT "\"#%04zx%04zx"
#define PAIR_TEXT_BYTES 10

enum pair_origin {
    PAIR_OWN,       /* its events are visible at once */
    PAIR_PARTITION, /* the same; a retirement replaces it */
    PAIR_FAST,      /* these two wait for copies, and have wrong clocks */
    PAIR_SLOW,
    PAIR_ORIGINS,
};

enum pair_mechanism {
    PAIR_TRIM,
    PAIR_EVICT,
    PAIR_DROP, /* the eviction of expired events */
    PAIR_SWEEP,
    PAIR_GIVE_UP,
    PAIR_RETIRE,
    PAIR_REPAIR,
    PAIR_SCRUB,
    PAIR_PACK,
    PAIR_MOVE,
    PAIR_MECHANISMS,
};

/* An event as it was appended. Its index is its number. */
struct pair_event {
    struct event *event;
    unsigned channel;   /* its number in the namespace */
    unsigned held_step; /* the last after which a record had its content */
    bool stored;        /* a record has its name, damaged or not */
    bool pending;
    bool erased;
    bool was_damaged;
};

/* Each seed has its own mix, so that rare states are reached. */
struct pair_mix {
    unsigned channels; /* of a namespace */
    unsigned content_bytes_max;
    unsigned batch_max;
    unsigned values_percent;
    bool damages;
    bool evicts;
    bool wipes_often;
};

struct pair {
    const char *dir;
    struct log *log;
    struct disk disk;
    uint64_t random;
    struct pair_mix mix;
    unsigned step;
    const char *step_name;

    struct pair_event events[PAIR_EVENTS_MAX];
    size_t event_count;
    uint64_t origins[PAIR_ORIGINS];
    struct vector visible;
    struct vector durable;   /* what must be visible after a crash */
    struct vector forgotten; /* the last removals of nodes that have left */
    uint64_t version;        /* that the log's must not be below */
    struct log_owed owed;
    size_t packed_count; /* of the base, at the last pack */
    bool evicted;        /* ever */
    bool damaged;        /* ever */

    struct log_wipe wipe;
    unsigned wipe_step; /* in which it began */
    bool rewritten;     /* a mechanism has run since then */

    /* The log's records by place, as of the last pair_read(). */
    struct bytes records[PAIR_PLACES_MAX];
    struct buffer record_bytes;
};

/* Run one seed; with `tells`, print its steps. */
void pair_storm(uint64_t seed, bool tells);

/* Print how often each mechanism has run. False: one never has. */
bool pair_report(void);

/* storm_pair.c */

uint64_t pair_below(struct pair *p, uint64_t bound);

/* Unless `holds`, end the case with the step's name and `fault`. */
void pair_expect(const struct pair *p, bool holds, const char *fault);

/* The mechanism has removed or rewritten records. */
void pair_ran(struct pair *p, enum pair_mechanism mechanism);

struct pair_event *pair_event(struct pair *p, uint64_t sequence);
void pair_configure(struct pair *p); /* tell the log the current partition */
void pair_show(struct pair *p,
               enum pair_origin origin); /* its pending events */

/* The model's records in the order of their places, with the base. */
size_t pair_model_count(const struct pair *p);
struct disk_record *pair_model_at(struct pair *p, size_t index);

static inline struct bytes pair_channel(const struct disk_record *r)
{
    return bytes_of(r->channel, r->channel_len);
}

/* storm_upkeep.c */

void pair_owe(struct pair *p);
void pair_trim(struct pair *p);
void pair_evict(struct pair *p);
void pair_sweep(struct pair *p);
void pair_pack(struct pair *p);
void pair_give_up(struct pair *p);
void pair_retire(struct pair *p);
void pair_scrub(struct pair *p);
void pair_repair(struct pair *p);

/* storm_files.c */

void pair_damage(struct pair *p);
void pair_wipe(struct pair *p);

/* storm_compare.c */

void pair_read(struct pair *p);
void pair_compare(struct pair *p);

#endif
