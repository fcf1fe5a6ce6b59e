/* SPDX-License-Identifier: Apache-2.0 */
/* Clients without cursors that resume by their subscription id, by weir-resume
 * or by their user. They respond to pings, read slowly at times, lose traffic,
 * unsubscribe (with resume_after_unsubscribe), and reconnect to any node.
 *
 * Under faults, such a client must get every event published after its first
 * subscribe_success. It may miss an event that its node no longer had when the
 * client came to it, and the events before a subscribe at a node that may not
 * have reached its record. Only the events of its last five seconds may come
 * twice. Time in which it does not read, or nodes lack contact, does not count.
 *
 * The node of a client's last subscribe has its record. So has another, once
 * all nodes but one have been in contact for a while. A node that reaches all
 * others but one must then find it. Of up to three nodes, each has its own
 * copy. All this follows from the simulated network and disks, so these checks
 * do not depend on which nodes are the homes.
 *
 * In some seeds the last two clients are tabs of one user on one channel. Each
 * event must then reach at least one of them. */
#ifndef TESTS_SIM_CLUSTER_RESUME_H
#define TESTS_SIM_CLUSTER_RESUME_H

#include "base/text.h"
#include "tests/sim/cluster_client.h"

#define SIM_RESUME_CLIENTS 4

enum sim_resume_by {
    SIM_RESUME_BY_ID,
    SIM_RESUME_BY_VALUE,
    SIM_RESUME_BY_USER,
};

enum sim_resume_phase {
    SIM_RESUME_FAULTS,
    SIM_RESUME_FRESH, /* it has a new id, after the faults */
    SIM_RESUME_EXACT, /* it has reconnected, and must get nothing twice */
};

/* Why a client may lack an event. */
enum sim_resume_loss {
    SIM_RESUME_OWED,
    SIM_RESUME_GONE,    /* from its node */
    SIM_RESUME_UNKNOWN, /* it subscribed where it may have been unknown */
    SIM_RESUME_COUNTED, /* the excuse has been used */
};

/* Where a client's record must be. Times count steps, because the nodes neither
 * save nor share their resume state between those. */
struct sim_resume_news {
    size_t node;       /* of its last subscribe */
    uint64_t identity; /* 0: it has had none */
    uint64_t run;
    uint64_t ms;
    unsigned saving;  /* on that node, with a working disk */
    size_t copies;    /* on disks, at least */
    unsigned sharing; /* while the record can spread */
};

struct sim_resume_client {
    struct sim_client client; /* first: the world's callbacks get this */
    struct sim_resume *all;
    enum sim_resume_phase phase;
    enum sim_resume_by by;
    char id[TEXT_UUID_LEN + 1];    /* or its value or user, as `by` says */
    struct sim_resume_client *tab; /* the other one; NULL: it is alone */
    char sent_id[TEXT_UUID_LEN + 1];
    const char *pattern;
    struct sim_filter filter;
    size_t shard;
    uint64_t run;    /* of its node when it connected */
    bool known;      /* that node had to know it when it subscribed */
    uint64_t new_ms; /* its last subscribe at a node that did not have to */
    size_t new_node;
    unsigned unreached; /* by its node during the subscribe, a bit each */
    struct excuse_fault
        hidden_by;     /* the last that kept its record from a node */
    bool asked;        /* and has not responded yet */
    bool subscribed;   /* on this connection */
    bool swallows;     /* its proxy drops all traffic */
    bool unsubscribed; /* it discards events, but responds to pings */
    uint64_t asked_ms;
    uint64_t due_after; /* the number of the last event that it need not get */
    uint64_t event_ms;  /* when it was last subscribed or sent an event */
    uint64_t steady_ms; /* since when its pongs can reach all nodes */
    uint64_t confirmed_ms; /* it must not get earlier events again */
    uint64_t *seen;        /* by event number: when it last came; 0: not yet */
    uint8_t *losses;       /* by event number: enum sim_resume_loss */
    struct vector at;      /* the last event that it got from each origin */
    unsigned visited;      /* nodes that it has asked, a bit each */
    unsigned abandoned;    /* of those, left before they responded */
    struct sim_resume_news news;
};

struct sim_resume {
    struct sim_clients *clients; /* NULL: this seed has no such clients */
    uint64_t random;
    uint64_t stepped_ms;
    unsigned contact; /* a bit for each node, of all or all but one; or 0 */
    uint64_t identities[WORLD_NODES_MAX];
    unsigned congested[WORLD_NODES_MAX][WORLD_NODES_MAX]; /* steps */
    bool replaced;                                        /* a node has been */
    size_t resumed;
    size_t repeated;
    struct sim_resume_client list[SIM_RESUME_CLIENTS];
};

void sim_resume_init(struct sim_resume *r,
                     struct sim_clients *clients,
                     uint64_t seed,
                     bool used);
void sim_resume_done(struct sim_resume *r);
void sim_resume_step(struct sim_resume *r);

/* Whether all have what they are due; otherwise `ret` says who has not. */
bool sim_resume_settled(struct sim_resume *r, char ret[CHECK_TEXT_BYTES]);

#endif
