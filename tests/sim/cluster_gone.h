/* SPDX-License-Identifier: Apache-2.0 */
/* What is gone stays gone, and nothing else goes.
 *
 * An erasure must cover the events of its pattern that were acknowledged before
 * it was sent, with the retries that were stored by then. It may cover those
 * that existed when the nodes responded to its survey. Of a node that did not
 * respond, it covers exactly what that node named up to the erasure's time.
 * Any copy of a covered event may go, and must once a disk has both, or an
 * erasure by identifier has met the event. An event that is named may go as
 * soon as the request is sent.
 *
 * No reader gets a covered event from a node that knows the erasure, and at the
 * end no disk has its content. A node learns what its peers know before it is
 * ready. No page has an event that has left the node's window, or that had left
 * a former one by the time of its change. A record is blank only if an erasure
 * may cover it, or if it has left one of those windows.
 *
 * In a seed that does not erase, `gone` of the check is NULL. */
#ifndef TESTS_SIM_CLUSTER_GONE_H
#define TESTS_SIM_CLUSTER_GONE_H

#include "tests/sim/cluster_check.h"

#define GONE_NAMED_MAX 4
#define GONE_RECORDS_MAX 512 /* of erasures, and of changes */

struct gone_request {
    size_t node;
    const char *pattern;
    uint64_t named[GONE_NAMED_MAX]; /* numbers of events */
    size_t named_count;             /* 0: all events */
};

/* Of the window of SCRUB_NAMESPACE or of the source, in events. */
struct gone_change {
    size_t node;
    bool of_source;
    uint64_t version; /* of the window that it replaces */
    uint64_t before;
    uint64_t after;
};

/* A key of the registry, and since when each process has it; 0: it has not. */
struct gone_key {
    char key[REGISTRY_KEY_BYTES_MAX];
    uint64_t ms[WORLD_NODES_MAX];
    unsigned ever; /* nodes that have had it, a bit each */
};

struct gone_erasure {
    struct gone_request request;
    struct gone_key known;
    bool matches[WORLD_ALL_CHANNELS];
    bool had_key[GONE_NAMED_MAX];   /* the node that was asked had the event */
    uint64_t runs[WORLD_NODES_MAX]; /* when it was sent */
    uint64_t sent_at;               /* by the check's clock, as is the next */
    uint64_t surveyed_at;
    uint64_t sent_ms;
    uint64_t surveyed_ms;
    uint64_t time_ms;
    uint64_t responded[WORLD_NODES_MAX + WORLD_LOST_MAX];
    size_t responded_count;

    /* When each node last had both a named event and the erasure; or 0. */
    uint64_t met_ms[GONE_NAMED_MAX][WORLD_NODES_MAX];

    /* These events existed at the survey, but the check meets them later. */
    struct vector_entry writing[WORLD_NODES_MAX];
};

struct gone_window {
    struct gone_change change;
    struct gone_key known;
    uint64_t at_ms;
    uint64_t wall_ms;
    struct vector have; /* of its node */
    unsigned misdated;  /* nodes that gave an earlier event a later time */
    bool behind;        /* another node had more of the source */
};

/* An event that a request has named, the node that was asked, and when. */
struct gone_named {
    uint64_t number;
    size_t node;
    uint64_t ms;
};

struct gone {
    struct gone_erasure erasures[GONE_RECORDS_MAX];
    size_t erasure_count;
    struct gone_erasure
        *open; /* of the last request, which may not be stored yet */
    struct gone_named named[GONE_RECORDS_MAX * GONE_NAMED_MAX];
    size_t named_count;
    struct gone_window changes[GONE_RECORDS_MAX];
    size_t change_count;
    uint64_t runs[WORLD_NODES_MAX];
    uint64_t editions[WORLD_NODES_MAX];
    bool ready[WORLD_NODES_MAX];
};

/* Since when the node's present process has the key; 0: it has not. */
static inline uint64_t gone_known_ms(const struct check *c,
                                     const struct gone_key *k,
                                     size_t i)
{
    return c->gone->runs[i] == c->world->nodes[i].run ? k->ms[i] : 0;
}

void gone_init(struct check *c);
void gone_done(struct check *c);

/* What the operator does. The last two concern the last request. */
void gone_changed(struct check *c, const struct gone_change *change);
void gone_sent(struct check *c, const struct gone_request *request);
void gone_surveyed(struct check *c, size_t node, const struct survey_tally *t);
void gone_answered(struct check *c, struct bytes body);

/* Note what each node knows by now. */
void gone_step(struct check *c);

/* Whether an erasure may cover the event, or any name of that number. */
bool gone_may_be_erased(const struct check *c, const struct check_event *e);
bool gone_may_lack(const struct check *c, uint64_t number);

/* An excuse: an erasure that may have covered the event was on lost disks. */
bool gone_may_be_lost(const struct check *c, const struct check_event *e);

/* A reader gets the event from `node`, which it asked at `asked_ms`. Without
 * `e`, it is not known under which name. */
void gone_delivered(struct check *c,
                    size_t node,
                    uint64_t number,
                    const struct check_event *e,
                    uint64_t asked_ms);

/* A node has read this page; has the event blank; has scrubbed this record. */
void gone_page(struct check *c,
               size_t node,
               const struct log_page_request *request,
               const struct log_page *page);
void gone_blank(struct check *c,
                size_t node,
                const struct check_event *e,
                enum event_blank blank);
void gone_scrubbed(struct check *c, size_t node, const struct disk_record *r);

/* For gone_scrubbed(): the node has erased its record of the event. */
void gone_erased(struct check *c, size_t node, const struct check_event *e);

/* cluster_expiry.c, for gone_page(). */
void gone_check_window(struct check *c,
                       size_t node,
                       const struct log_page_request *request,
                       const struct log_page *page);

/* The shortest window, in events, that the node's process may have had for a
 * channel. This one also works in a seed that does not erase. */
uint64_t gone_least_window(const struct check *c,
                           size_t node,
                           const char *channel);

/* As check_settled(). */
bool gone_settled(struct check *c, char ret[CHECK_TEXT_BYTES]);

/* How many erasures were stored. */
size_t gone_erasure_count(const struct check *c);

#endif
