/* SPDX-License-Identifier: Apache-2.0 */
/* What must be true of a cluster, judged by what its publishers were told, what
 * its subscribers saw and what lies on its disks; nothing of it is asked of the
 * code that is judged.
 *
 * A publisher's event is a number, and the number is its content. It gets a
 * name when it is stored; sent again at another node, it may get another there,
 * if that node did not have the first yet. */
#ifndef TESTS_SIM_CLUSTER_CHECK_H
#define TESTS_SIM_CLUSTER_CHECK_H

#include "proto/appsync/client_msg.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_world.h"

#define CHECK_TEXT_BYTES 200
#define CHECK_NAMES_MAX 32
#define CHECK_NULL_BASE 64
#define CHECK_OBJECT "{\"n\":" /* begins an event of cluster_filter.h */
#define CHECK_OBJECT_ESCAPED "{\\\"n\\\":" /* the same within a string */
#define CHECK_VIEWS 18
#define CHECK_PARTITIONS_MAX 4
#define CHECK_CONNECTIONS_MAX 1024
#define CHECK_ORIGINS_MAX VECTOR_ORIGINS_MAX

enum check_fate {
    CHECK_PENDING,
    CHECK_SAFE,    /* its publisher was told so */
    CHECK_REFUSED, /* and was told that it did not happen */
    CHECK_UNKNOWN,
};

/* What was published. */
struct check_fact {
    size_t channel;
    uint64_t connection; /* that sent it first */
    unsigned attempts;
    unsigned doubts; /* attempts that may have stored it */
    bool given_up;   /* with its connection */
    bool cut_off;    /* a node named it without an earlier acknowledged one */
    bool end;        /* it ends its stream */
    bool received;   /* by a WebSocket subscriber of exactly its channel */
    unsigned prompt; /* those, a bit each, that got it at once and stayed */
    enum check_fate fate;
    uint64_t sent_ms;
    uint64_t sent_at;         /* by `clock` of the check, as is the next */
    uint64_t acknowledged_at; /* 0: it was not */
    uint32_t acknowledged_as; /* of events */
    size_t name_count;
    uint32_t names[CHECK_NAMES_MAX]; /* of events */
};

/* What was stored. */
struct check_event {
    uint64_t number;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t met_at;                    /* by `clock` of the check */
    uint64_t shown_ms[WORLD_NODES_MAX]; /* when each node showed it */
    uint64_t offered_after;             /* its node's last place, if offered */
    bool offered; /* its node sent it eagerly, so a peer may store it first */
    bool stored;  /* it has been on a disk */
    size_t scan;  /* that found it there first */
    bool safe;    /* its publisher's answer was under way */
    bool deleted; /* a disk that had it counts it as lost */
    unsigned had; /* of disks, a bit each: have had it, or have it */
    unsigned holders; /* had it when it was safe, and have not lost it since */

    unsigned home;   /* the bit of the node that named it */
    unsigned broken; /* disks that have lost it, but not by their windows */
    unsigned
        abandoned; /* holders that were forgotten while its home lacked it */
    uint64_t failed_ms; /* when its home first could not store it; or 0 */

    /* The nodes, a bit each, on whose disks it has ever been: */
    unsigned damaged;
    unsigned left;    /* below the low-water mark, or in a break */
    unsigned absent;  /* that, and without an intact record */
    unsigned skipped; /* that, without having been stored there */

    /* For cluster_latest.h. */
    uint64_t version; /* 0: its namespace keeps no values */
    unsigned known;   /* as `had`, without disks that have damaged it */
    bool blank;       /* on some disk */
    bool forgotten;   /* by some node */

    /* The check's event_count when a node had a blank stand-in for it, or 0. */
    uint32_t replaced_at[WORLD_NODES_MAX];
};

/* The events of an origin, by their sequences. */
struct check_origin {
    uint64_t origin;
    uint32_t *events;
    size_t count;
    size_t capacity;
};

/* A struct publish has no events any more when it is answered. */
struct check_request {
    uintptr_t address;
    uint64_t number;                             /* of its first */
    struct event *events[CLIENT_MSG_EVENTS_MAX]; /* kept if the seed erases */
};

/* A channel's writes up to `version` are excused, because of that fault. */
struct check_version {
    uint64_t version;
    struct excuse_fault fault;
    size_t node; /* that lacks a write, or brings one */
};

/* What a partition of the source has lost in all its failovers. */
struct check_failover {
    uint64_t origin;     /* 0: it has had none */
    uint64_t first_lost; /* the lowest number */
};

struct check {
    struct world *world;
    struct check_fact *facts; /* by number, from 1 on */
    uint64_t fact_count;
    uint64_t fact_max;
    struct check_event *events;
    size_t event_count;
    size_t event_max;
    struct check_request *requests;
    size_t request_count;
    size_t request_capacity;
    struct check_origin origins[CHECK_ORIGINS_MAX];
    size_t origin_count;
    struct vector ever[WORLD_NODES_MAX]; /* had, by each disk */
    struct vector *lost_ever;            /* and by those that were lost since */
    size_t lost_count;
    struct vector left[WORLD_NODES_MAX]; /* up to where events ever had */
    struct vector safe[WORLD_NODES_MAX]; /* as the committer knows it */
    struct vector left_ever; /* the same of any disk, lost ones included */
    uint64_t clock;          /* counts publishes and acknowledgements */
    uint64_t cut_until_ms[WORLD_NODES_MAX][WORLD_NODES_MAX]; /* node, peer */
    bool linked[WORLD_NODES_MAX][WORLD_NODES_MAX];
    uint64_t replaced_ms[WORLD_NODES_MAX]; /* last; 0: never */
    uint64_t scanned_place[WORLD_NODES_MAX];
    size_t scan_count;            /* of disks, so far */
    struct check_view *views;     /* CHECK_VIEWS of them */
    struct gone *gone;            /* cluster_gone.c */
    struct registry *tables;      /* cluster_fold.c */
    bool trace;                   /* tell what the subscribers see */
    char wrong[CHECK_TEXT_BYTES]; /* empty: nothing */
    struct check_failover failovers[CHECK_PARTITIONS_MAX];
    size_t damages; /* calls of check_damaged() */
    size_t acknowledged;
    size_t repeated; /* retries that were one event */
    size_t doubled;  /* and that were not, as they may */
    size_t seen;
    size_t gaps;

    /* For cluster_latest.h. */
    const struct check_event *winners[WORLD_ALL_CHANNELS]; /* on any disk */
    struct check_version lost[WORLD_ALL_CHANNELS];         /* on every disk */
    size_t versions_given; /* that are no sequences */
    size_t forgotten;      /* removals */
    struct check_version
        late[WORLD_ALL_CHANNELS]; /* forgotten before a write */
    struct check_version missed[WORLD_ALL_CHANNELS]; /* removals, by a node */
    size_t folded;                                   /* events, into maps */

    /* For cluster_filter.h. */
    bool filters; /* the run has them */
    uint64_t filter_random;
    size_t matched; /* events that readers with a filter got */

    /* For cluster_pace.h: updates of a channel after its first. */
    size_t paced;   /* those that had to keep the interval */
    size_t unpaced; /* those that were allowed to come sooner */
};

void check_init(struct check *c, struct world *w, uint64_t fact_max);
void check_done(struct check *c);

void check_wrong(struct check *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* With `trace`, for the story. */
void check_tell(struct check *c, size_t node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The number of the first of so many new events of a connection; 0: no more may
 * be. */
uint64_t check_publish(struct check *c,
                       uint64_t connection,
                       size_t channel,
                       size_t count);

/* Its publisher sends it again; does not know what became of it, and gives up;
 * is told that it is stored under that name; or that it is not, unless an
 * attempt before stored it. */
void check_again(struct check *c, uint64_t number);
void check_doubt(struct check *c, uint64_t number);
void check_give_up(struct check *c, uint64_t number);
void check_stored_as(struct check *c,
                     uint64_t number,
                     uint64_t origin,
                     uint64_t sequence);
void check_refused(struct check *c, uint64_t number);

/* The number that a content is, or that it has as its first member. That of
 * `null` is the count of spaces before it times CHECK_NULL_BASE, plus the count
 * of those behind it. */
uint64_t check_number(struct bytes content);

/* The events of `origin` behind `after`, up to `until`: where in its list. */
const struct check_origin *check_between(const struct check *c,
                                         uint64_t origin,
                                         uint64_t after,
                                         uint64_t until,
                                         size_t *ret_first,
                                         size_t *ret_end);

/* NULL: no event has that name. */
struct check_event *check_find(struct check *c,
                               uint64_t origin,
                               uint64_t sequence);

/* Whether the node has ever counted the event as lost. */
bool check_has_left(const struct check *c,
                    size_t node,
                    const struct check_event *e);

/* A fault of those kinds at one of the nodes since the event was first sent. */
struct excuse_fault check_fault(const struct check *c,
                                const struct check_event *e,
                                unsigned kinds,
                                unsigned nodes);

/* Excuses: every disk that had the event was replaced or set back; the event
 * was never safe, and a node with it was forgotten. The latter takes NULL. */
bool check_is_on_lost_disks(const struct check *c, const struct check_event *e);
bool check_is_abandoned(const struct check *c, const struct check_event *e);

/* What the world's watcher hears. */
void check_started(struct check *c, size_t node);
void check_stopped(struct check *c, size_t node);
void check_state(struct check *c, size_t node);
void check_requests(struct check *c, const struct list *publishes);
void check_offered(struct check *c,
                   size_t node,
                   const struct order_eager *eager);
void check_stored(struct check *c, size_t node);
void check_trimmed(struct check *c, size_t node);
void check_batch(struct check *c, size_t node, struct batch *batch);

/* It gives up events that nobody in its reach has, as it says. */
void check_skipped(
    struct check *c, size_t node, uint64_t origin, uint64_t from, uint64_t to);

/* Whether the world has age limits, and a node may count the event as that old.
 */
bool check_has_aged(const struct check *c,
                    const struct check_event *e,
                    uint64_t age_ms);

/* The node has stopped, or its disk is full. */
void check_cannot_store(struct check *c, size_t node);

/* The disk of `node` was set back, or damaged. */
void check_damaged(struct check *c, size_t node);

/* It is another node, with an empty disk. */
void check_replaced(struct check *c, size_t node);

/* Whether all is as it should be some time after the last fault; else says in
 * `ret` what is not. */
bool check_settled(struct check *c, char ret[CHECK_TEXT_BYTES]);

/* At the end. */
void check_nothing_lost(struct check *c);

#endif
