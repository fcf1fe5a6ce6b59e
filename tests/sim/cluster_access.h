/* SPDX-License-Identifier: Apache-2.0 */
/* An application with an onSubscribe handler in every namespace. The handler
 * decides when it is called, and its response may be late or fail. The
 * application bans a user from a channel, repeats POST /event/recheck until it
 * gets a 200, and later admits the user again. It also sends rechecks that
 * change nothing.
 *
 * The clients of cluster_client.h and cluster_resume.h are users. Other readers
 * have an API key, which the handler always admits.
 *
 *  - A banned user gets no event that was published after the 200 from a node
 *    that responded. The same holds for another node once it has been in
 *    contact for a while with the node that took the request.
 *  - A user with a notBefore gets neither an earlier event nor a gap for one,
 *    and misses no later event (cluster_view.c).
 *  - A reader is refused only if the handler denied its user, or failed for it.
 *    Each reader's own checker finds the events that it misses.
 *  - A user who was denied does not resume into the ban, if all nodes were in
 *    contact for a while between the denial and the end of the ban. */
#ifndef TESTS_SIM_CLUSTER_ACCESS_H
#define TESTS_SIM_CLUSTER_ACCESS_H

#include "tests/sim/cluster_resume.h"

#define SIM_BANS_MAX 64

/* Something that one process knows, and must pass on to its peers. */
struct sim_news {
    size_t node;
    uint64_t run;   /* 0: there is none */
    unsigned steps; /* for which the same nodes have been in contact with it */
};

struct sim_ban {
    char user[TEXT_UUID_LEN + 1];
    size_t channel;
    bool active;
    uint64_t end_ms;

    /* The number of the last event before each node had to enforce it, and
     * UINT64_MAX until then. */
    uint64_t after[WORLD_NODES_MAX];
    struct sim_news recheck;
    struct sim_news denial;

    /* What all nodes showed during the ban, once all had to know of the denial.
     * Other events can still be new to a node after the ban. */
    struct vector barred;
};

struct sim_access {
    struct sim_client client; /* first: the world's callbacks get this */
    struct sim_resume *resume;
    uint64_t random;
    uint64_t every;        /* steps between two requests, on average */
    uint64_t delay_max_ms; /* of the handler */
    uint64_t down_ms;      /* until then the handler fails for users */
    bool scripted;         /* only a scenario ends a ban */
    bool holds;            /* a scenario keeps the handler's responses back */
    uint64_t run;          /* of the process that has the request */
    unsigned contact;      /* that of `resume`, in the previous step */
    struct sim_ban *open;  /* it has had no 200; or NULL */
    struct sim_ban bans[SIM_BANS_MAX];
    size_t ban_count;
    size_t rechecks;
    size_t denials;
};

/* Before a node starts. It does nothing unless the world `rechecks`. */
void sim_access_init(struct sim_access *a,
                     struct sim_clients *clients,
                     struct sim_resume *resume,
                     uint64_t seed);
void sim_access_done(struct sim_access *a);
void sim_access_step(struct sim_access *a);

/* Give the user a notBefore, while it has no subscription. */
void sim_access_join(struct sim_client *c, uint64_t wall_ms);

/* Ban the client's user, and send the recheck to `node` first. */
struct sim_ban *sim_access_ban(struct sim_access *a,
                               const struct sim_client *c,
                               size_t channel,
                               size_t node);
void sim_access_admit(struct sim_access *a, struct sim_ban *ban);

/* The client's subscription to `pattern` gets an event. */
void sim_access_delivered(const struct sim_client *c,
                          const char *pattern,
                          uint64_t number);

/* Whether the text of an error or a close frame reports a denial, or a failure,
 * that the handler has given this user since the client connected. */
bool sim_access_is_denial(const struct sim_client *c, struct bytes text);
bool sim_access_is_outage(const struct sim_client *c, struct bytes text);

/* As check_settled(). */
bool sim_access_settled(const struct sim_access *a, char ret[CHECK_TEXT_BYTES]);

#endif
