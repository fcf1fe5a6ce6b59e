/* SPDX-License-Identifier: Apache-2.0 */
/* A node's disk in simulated time: what storage/log keeps, with the same
 * answers, in memory. It can be full, fail a sync, flip bits, and be set back
 * to a copy of it. What was appended is on it; what is visible is kept with the
 * next append only, and the low-water marks are found anew when it is opened,
 * as by the real one. tests/fault/storm_pair.h compares the two, and lists
 * where they differ. */
#ifndef TESTS_SIM_CLUSTER_DISK_H
#define TESTS_SIM_CLUSTER_DISK_H

#include "base/buffer.h"
#include "cluster/issuers/issuer_set.h"
#include "cluster/replication/replication.h"
#include "src/node/commit/commit.h"
#include "storage/index/duplicates.h"
#include "storage/index/log_taken.h"
#include "storage/log/log.h"
#include "storage/log/log_placeholder.h"
#include "tests/sim/cluster_names.h"

#define DISK_CHANNEL_BYTES_MAX 64

struct disk_record {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    size_t len;
    size_t weight;  /* record_weight(), which the index counts */
    uint8_t *bytes; /* as storage/log/record has it */
    bool damaged;
    bool nameless;         /* and was when the disk was opened */
    bool named;            /* what it says of its name is true */
    uint64_t mended_after; /* the disk's last place when it was mended; or 0 */
    bool end;
    bool gone; /* a stand-in */
    uint8_t channel_len;
    char channel[DISK_CHANNEL_BYTES_MAX]; /* of what it was, if damaged */
    uint8_t blank;                        /* enum event_blank */
    uint64_t key_digest;                  /* 0: it has no key */
};

/* See cluster_base.h. */
struct disk_base {
    struct disk_record *records; /* by place */
    size_t count;
    uint64_t version;      /* index_latest_version(), as saved */
    bool any_gone;         /* the disk has had a stand-in */
    struct vector removed; /* as log_removed_forgotten() */
    struct vector lost;    /* as log_removed_lost() */

    /* Of who has it open. */
    void (*forgets)(void *context, const struct disk_record *removal);
    void *context;
    struct vector forgotten; /* up to there, a removal may be missing */
    struct vector evicted;   /* and any event, as stand-ins of peers say */
    uint64_t removals_from;  /* those before this place may be forgotten */
    struct vector members;   /* the disk's `expected` when that place was set */
};

enum disk_fault {
    DISK_GOOD,
    DISK_FULL,
    DISK_FAILS_BEFORE, /* a sync fails and nothing of it is there */
    DISK_FAILS_AFTER,  /* it fails and all of it is */
};

struct disk {
    uint64_t identity;
    struct disk_record *room;
    struct disk_record *records; /* in it, by place */
    size_t count;
    size_t capacity;
    struct disk_base base;
    uint64_t last_place;
    struct vector have;
    bool visible_saved;
    struct vector kept; /* what was visible */
    struct log_taken taken;
    uint64_t reserved;     /* names that may have been given away */
    struct vector damaged; /* up to there, events left damaged or skipped */
    struct vector skipped; /* the last skip of each origin */
    struct disk_names gone;
    struct buffer registry; /* its news */
    struct issuer_set issuers;
    bool names_stolen;    /* the configuration that was there last; see */
    bool withdrew_stolen; /* cluster_issuers.c */

    /* Of who has it open. */
    struct index *index;
    struct duplicates duplicates;
    struct vector low;
    struct vector nameless; /* up to there, whose events have gone is unknown */
    struct vector expected; /* origins of which events may come */
    struct log_visible visible;
    struct log_placeholder_names awaited;
    uint64_t reserve; /* with the next append */
    enum disk_fault fault;
    size_t window_max;                /* events */
    const struct log_window *windows; /* of channels */
    size_t window_count;
    uint64_t random;
};

/* `windows` stay the caller's. */
void disk_init(struct disk *d,
               uint64_t identity,
               size_t window_max,
               const struct log_window *windows,
               size_t window_count);
void disk_done(struct disk *d);
void disk_copy(struct disk *to, const struct disk *from);

/* Read it as after a start. */
void disk_open(struct disk *d);

/* `d` behind the functions that the committer, and replication, want. */
struct commit_log disk_commit_log(struct disk *d);
uint64_t disk_seek(struct disk *d, const struct vector *after);

/* Visit whole records from place `from` on, also of the base; `visit` as for
 * replication. */
void disk_read(struct disk *d,
               uint64_t from,
               size_t bytes_max,
               bool (*visit)(void *visitor, const struct replication_record *r),
               void *visitor);

void disk_show_now(const struct disk *d, struct log_visible *ret);

/* As log_find_is_duplicate(). */
bool disk_is_duplicate(const struct disk *d,
                       uint64_t place,
                       const struct vector *after);

/* Know an origin of which no event has come yet. */
void disk_expect(struct disk *d, uint64_t origin);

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

/* Whether a stand-in has taken that event's place. */
bool disk_stands_in(const struct disk *d, uint64_t origin, uint64_t sequence);

/* Drop the oldest beyond the window, or move them to the base. */
void disk_trim(struct disk *d);

/* The same with the oldest `count` records, and without a sweep. */
void disk_trim_head(struct disk *d, size_t count);

/* Delete a record, or replace it with a stand-in. They let a test follow the
 * real log where the simulator has no such mechanism. */
void disk_delete(struct disk *d, struct disk_record *r);
void disk_replace(struct disk *d,
                  struct disk_record *r,
                  const struct record *stand_in);

/* `r`, which is damaged, is that record from now on. */
void disk_mend(struct disk *d,
               struct disk_record *r,
               const struct record *record);

/* Take the content and the key from a whole record. */
void disk_blank(struct disk_record *r, enum event_blank blank);

/* Of a whole record, whose checksum cluster_check has looked at once. */
struct bytes disk_content(const struct disk_record *r);

/* Flip a bit of an intact record. */
void disk_damage(struct disk_record *r, uint64_t random);

/* The same with a random one behind the base; NULL when there is none. */
const struct disk_record *disk_flip(struct disk *d, uint64_t random);

#endif
