/* SPDX-License-Identifier: Apache-2.0 */
/* Regression tests as scripts, on the same world and checker as random runs.
 *
 *     SCENARIO(example, .nodes = 3)
 *     {
 *         const struct check_event *e;
 *
 *         scenario_fault(sim, "crash", 2);
 *         e = scenario_commit(sim, scenario_client(sim, 0, 0), ON_QUORUM);
 *         EXPECT(!scenario_holds(sim, 2, e));
 *         scenario_fault(sim, "start", 2);
 *         AWAIT(scenario_holds(sim, 2, e));
 *     }
 *
 * A script begins with ready, linked nodes and no clients. Nothing fails or
 * publishes unless the script says so; the seed only varies the small delays.
 * It waits for conditions, so that a change of timing needs no edit, and states
 * with AWAIT or EXPECT that it has reached the situation that it is for. The
 * first failed check ends it. Afterwards the cluster must settle as in any run.
 */
#ifndef TESTS_SIM_SCENARIO_H
#define TESTS_SIM_SCENARIO_H

#include "tests/sim/cluster_run.h"

/* Indexes of world_channels. Every client subscribes to the first three, with
 * cursors. */
enum {
    ON_QUORUM = 0,                 /* two copies */
    ON_QUORUM_NESTED = 1,          /* the same, one level deeper */
    ON_DISK = 2,                   /* one */
    ON_SHORT = 5,                  /* three */
    ON_LIVE = 6,                   /* one, and no history */
    ON_STATE = WORLD_CHANNELS + 1, /* one, with keep = latest */
};

struct scenario {
    const char *name;
    void (*script)(struct sim *sim);
    size_t nodes;
    uint64_t with;   /* kinds of cluster_faults.h; it has no others */
    uint64_t far_ms; /* with `near_ms`, as for distance_set(); 0: all near */
    uint64_t near_ms;
    struct scenario *next;
};

#define SCENARIO(title, ...)                                        \
    static void title(struct sim *sim);                             \
    __attribute__((constructor)) static void register_##title(void) \
    {                                                               \
        static struct scenario s = {                                \
            .name = #title, .script = (title), __VA_ARGS__};        \
                                                                    \
        scenario_register(&s);                                      \
    }                                                               \
    static void title(struct sim *sim)

/* Step until the condition holds, for at most a simulated minute. */
#define AWAIT(condition)                                       \
    for (uint64_t since_ms = sim->world.now_ms; !(condition);) \
    scenario_wait(sim, since_ms, #condition)

#define EXPECT(condition) \
    ((condition) ? (void)0 : scenario_fail(sim, "not true", #condition))

void scenario_register(struct scenario *s);
const struct scenario *scenario_first(void);

/* Start the nodes, and follow the script of the run's options. */
void scenario_play(struct sim *sim);

/* For the macros. */
void scenario_wait(struct sim *sim, uint64_t since_ms, const char *condition);
_Noreturn void scenario_fail(struct sim *sim,
                             const char *verdict,
                             const char *condition);

/* Let time pass. It is for giving the nodes a chance to do something wrong,
 * never for waiting until they have done something right. */
void scenario_idle(struct sim *sim, uint64_t ms);

/* Inject a fault by its name in `weir_sim --kinds`. */
void scenario_fault(struct sim *sim, const char *name, size_t node);

/* Damage the node's record of the event. */
void scenario_damage(struct sim *sim, size_t node, const struct check_event *e);

/* Move client `index` to `node`, and wait until it is subscribed there. It
 * keeps its cursors, repeats its unanswered publishes, and returns to that node
 * whenever it loses its connection. */
struct sim_client *scenario_client(struct sim *sim, size_t index, size_t node);

/* The client's connection breaks silently, and the client stays away. */
void scenario_drop(struct sim_client *c);

/* Publish an event with an idempotency key, and return its number. */
uint64_t scenario_publish(struct sim *sim,
                          struct sim_client *c,
                          size_t channel);

/* Wait until that number is stored, or acknowledged. */
const struct check_event *scenario_stored(struct sim *sim, uint64_t number);
const struct check_event *scenario_acknowledged(struct sim *sim,
                                                uint64_t number);

/* Publish an event, and wait for its acknowledgement. */
const struct check_event *scenario_commit(struct sim *sim,
                                          struct sim_client *c,
                                          size_t channel);

/* Partition a cluster of two, and have client 0 publish on ON_DISK at `node`,
 * miss the response, and retry at the other node. Returns the first copy, and
 * puts the retry into `ret`. The partition stays. */
const struct check_event *scenario_store_twice(struct sim *sim,
                                               size_t node,
                                               const struct check_event **ret);

/* Shrink the node's log, and publish on `channel` until it has trimmed `e`. */
void scenario_trim(struct sim *sim,
                   struct sim_client *c,
                   size_t channel,
                   size_t node,
                   const struct check_event *e);

/* Whether the node's log has the event, undamaged. */
bool scenario_holds(const struct sim *sim,
                    size_t node,
                    const struct check_event *e);

/* Whether the client got the event, or a gap that covers it. */
bool scenario_got(const struct sim_client *c, const struct check_event *e);
bool scenario_got_gap(const struct sim_client *c, const struct check_event *e);

#endif
