/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated node's disk: a real log (storage/log/log.h) on a volume in
 * memory, and the checker's view of it.
 *
 * The view is a copy of the stored records. It also knows what each damaged
 * record was, and stays readable while the node is down. Taking it does not
 * make the log notice damage. */
#ifndef TESTS_SIM_CLUSTER_DISK_H
#define TESTS_SIM_CLUSTER_DISK_H

#include "base/buffer.h"
#include "cluster/issuers/issuer_set.h"
#include "cluster/replication/replication.h"
#include "storage/log/log.h"
#include "storage/log/log_break.h"
#include "tests/sim/cluster_volume.h"

#define DISK_CHANNEL_BYTES_MAX 64

/* A damaged record keeps the fields that it had; only `bytes` changes. */
struct disk_record {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    size_t len;
    uint8_t *bytes;
    uint64_t stored_ms;    /* the `turn_ms` at which its place was first seen */
    uint64_t stored_at_ms; /* likewise, its `turn_at_ms` */
    uint64_t mended_after; /* the disk's last place when it was mended; or 0 */
    uint64_t key_digest;   /* 0: it has no key */
    bool damaged;
    bool end;
    bool gone; /* a stand-in */
    enum event_blank blank;
    uint8_t channel_len;
    char channel[DISK_CHANNEL_BYTES_MAX];
};

/* The values that trimming has passed (storage/upkeep/log_latest.h). */
struct disk_base {
    struct disk_record *records; /* the disk's other records follow them */
    size_t count;
    struct vector removed; /* log_loss_forgotten() */
    struct vector evicted; /* the last stand-ins for retained events */
    struct vector members; /* that the node knew when it last settled */
};

/* A record has changed, or has left if `now` is NULL. */
typedef void disk_change(void *context,
                         const struct disk_record *before,
                         const struct disk_record *now);

struct disk {
    uint64_t identity;
    struct volume volume;
    enum disk_fault fault;
    struct log *log;   /* NULL: the node is down */
    size_t window_max; /* the node trims the records beyond so many */

    /* The view, as of the last disk_refresh(). */
    struct disk_record *records; /* by place */
    size_t count;
    size_t capacity; /* with the base */
    struct disk_base base;
    uint64_t wall_ms;     /* the caller sets it */
    uint64_t turn_ms;     /* likewise: `wall_ms` when the last turn began */
    uint64_t turn_at_ms;  /* likewise: the world's time then */
    uint64_t transaction; /* LMDB's last */
    uint64_t last_place;
    uint64_t reserved;
    struct vector have;
    struct vector low;
    struct log_break *breaks;
    size_t break_count;
    struct vector damaged; /* up to there, records have left damaged */
    struct log_visible visible;
    bool any_gone;          /* it has had a stand-in */
    uint64_t evicted_until; /* the flooded namespace's last evicted place */

    /* The node's other files. */
    struct buffer registry; /* its news */
    struct issuer_set issuers;
    bool names_stolen;    /* the configuration that was there last; see */
    bool withdrew_stolen; /* cluster_issuers.c */
};

void disk_init(struct disk *d, uint64_t identity, size_t window_max);
void disk_done(struct disk *d);

/* The copy is what a crash would leave. */
void disk_copy(struct disk *to, const struct disk *from);

/* Open the log, which ends the fault; and close it as a crash does. */
void disk_open(struct disk *d, uint64_t seed);
void disk_close(struct disk *d);

/* Give the open log a budget for about `window_max` records, which is less than
 * a configuration may set. */
void disk_lower_budget(struct disk *d);

/* Update the view from the open log, and then report each change. */
void disk_refresh(struct disk *d, disk_change *changed, void *context);

/* Flip a bit of an intact record. */
void disk_damage(struct disk *d, struct disk_record *r, uint64_t random);

/* The same with a random one behind the base. In half of the cases the log
 * notices it at once. NULL: the chosen one is damaged already. */
const struct disk_record *disk_flip(struct disk *d, uint64_t random);

/* Make the open log read its damaged records, so that it knows of them. */
void disk_reveal(struct disk *d);

/* Whether the log of that node has too few rows to name the channels of all
 * deleted events (storage/log/log_loss.h). */
bool names_overflow(uint64_t identity);

/* Visit the intact records from place `from` on, also those of the base. */
void disk_read(const struct disk *d,
               uint64_t from,
               bool (*visit)(void *visitor, const struct replication_record *r),
               void *visitor);

/* The first record at `place` or behind it, by its index. */
size_t disk_find_place(const struct disk *d, uint64_t place);

/* Whether the disk had the record of that name, readable, when it wrote to
 * `place`. */
bool disk_held_at(const struct disk *d,
                  uint64_t origin,
                  uint64_t sequence,
                  uint64_t place);

/* Where the record of that name is, damaged or not; 0: it is not there. */
uint64_t disk_place(const struct disk *d, uint64_t origin, uint64_t sequence);

/* Whether a whole record of that name is there. */
bool disk_holds(const struct disk *d, uint64_t origin, uint64_t sequence);

/* Whether the low-water mark or a break covers that event. */
bool disk_counts_lost(const struct disk *d, uint64_t origin, uint64_t sequence);

/* Whether a stand-in has taken that event's place. */
bool disk_stands_in(const struct disk *d, uint64_t origin, uint64_t sequence);

/* NULL: the base has no record there. */
const struct disk_record *base_find(const struct disk *d, uint64_t place);

/* The event's intact record, in the base or behind it; or NULL. */
const struct disk_record *base_intact(const struct disk *d,
                                      uint64_t origin,
                                      uint64_t sequence);

/* Whether it has a damaged one. */
bool base_has_damaged(const struct disk *d, uint64_t origin, uint64_t sequence);

#endif
