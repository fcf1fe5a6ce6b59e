/* SPDX-License-Identifier: Apache-2.0 */
/* A whole cluster in one process and in simulated time: real hubs, logs
 * and shards on disks of cluster_disk, over a network of cluster_net. All of it
 * follows from one seed.
 *
 * Clients are somebody else's (cluster_client): the world gives them
 * connections with shards, and tells them what comes.
 *
 * The world does what is asked of it and tells a watcher what came out; what is
 * right about that, others judge (cluster_check). */
#ifndef TESTS_SIM_CLUSTER_WORLD_H
#define TESTS_SIM_CLUSTER_WORLD_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "cluster/hub/hub.h"
#include "src/config/compile/config_compile.h"
#include "src/node/erasure/erasure_copies.h"
#include "src/node/erasure/floor.h"
#include "src/node/shard/shard.h"
#include "tests/sim/cluster_disk.h"
#include "tests/sim/cluster_net.h"

#define WORLD_NODES_MAX 7
#define WORLD_WALL_MS UINT64_C(1700000000000) /* at the beginning */
#define WORLD_ADDRESSES_MAX 4096
#define WORLD_LOST_MAX 256 /* nodes that were replaced */
#define WORLD_INTAKE_BYTES_MAX (64 * 1024)
#define WORLD_INFLIGHT_BYTES_MAX (4 * 1024)
#define WORLD_QUORUM_TIMEOUT_MS 1000
#define WORLD_SHARDS 2
#define WORLD_KEEPALIVE_MS 2000
#define WORLD_DRAIN_MS 2000
#define WORLD_LOG_AGE_MS 20000
#define WORLD_VALUE_AGE_MS 8000

/* What exists, and what it promises unless a node is told otherwise. A window
 * without a bound never gets one. */
struct world_namespace {
    const char *name;
    enum namespace_durability durability;
    unsigned copies;     /* as many as there are nodes, if those are fewer */
    uint64_t window_max; /* events a channel; 0: no history */
};

/* Those with `keep = latest` follow the others, as do their channels. They
 * exist only in a world that `keeps_values`. */
#define WORLD_NAMESPACES 5
#define WORLD_VALUE_NAMESPACES 2
#define WORLD_ALL_NAMESPACES (WORLD_NAMESPACES + WORLD_VALUE_NAMESPACES)
extern const struct world_namespace world_namespaces[WORLD_ALL_NAMESPACES];

#define WORLD_CHANNELS 7
#define WORLD_VALUE_CHANNELS 40
#define WORLD_ALL_CHANNELS (WORLD_CHANNELS + WORLD_VALUE_CHANNELS)
extern const char *const world_channels[WORLD_ALL_CHANNELS];
const struct world_namespace *world_rules_of(const char *channel);

struct world;

/* Whether the namespace's values expire after WORLD_VALUE_AGE_MS. */
bool world_rules_expire(const struct world *w, const struct world_namespace *n);

/* The namespace's update_interval in milliseconds, or 0. */
uint64_t world_rules_interval(const struct world *w,
                              const struct world_namespace *n);

struct world_faults {
    unsigned loss_permille; /* of datagrams */
    unsigned double_permille;
    uint64_t delay_max_ms;
    uint64_t sync_max_ms; /* how long a disk takes */
    size_t socket_bytes_max;
};

/* How far apart the nodes are. Unlike a fault, it excuses no wrong order. */
struct world_distance {
    uint64_t one_way_ms[WORLD_NODES_MAX][WORLD_NODES_MAX];
    unsigned stall_permille; /* of writes to a link, as if a packet were lost */
    bool whole_writes; /* a short one blocks its link for a one-way trip */
};

/* In a world that `erases`, the windows of this namespace and of the source are
 * the cluster's. The registry has each under its key, as a u64, in place of a
 * catalog. */
#define SCRUB_NAMESPACE 3
#define SCRUB_WINDOW_KEY(of_source) ((of_source) ? "source-window" : "window")

#define WORLD_PATTERN_SLOTS 256

/* What a process's log has applied. */
struct scrub {
    struct erasure_progress progress;
    uint64_t floors_edition; /* of the registry */
    uint64_t window_max;     /* of SCRUB_NAMESPACE */
    uint64_t source_window_max;
};

/* A node's wall clock had that offset until it was set. */
struct world_clock {
    size_t node;
    int64_t offset_ms;
    uint64_t until_ms;
};

struct survey_tally;

/* A shard of a process, and its mail. */
struct world_shard {
    struct shard *shard;
    struct metrics metrics;
    struct batch **mail;
    size_t mail_count;
    size_t mail_capacity;
    uint64_t turn_ms; /* that is planned */
    uint64_t tick_ms;
};

struct world_node {
    struct world *world;
    size_t index;
    uint64_t identity;
    struct gossip_address address;
    bool has_disk; /* it has run before */
    bool left;
    bool distrusts;        /* its configuration is without the stolen issuer */
    uint64_t distrusts_ms; /* since when */
    struct disk disk;
    struct buffer table; /* of members, as it is saved */
    struct buffer resumes_file;
    uint64_t resumes_identity; /* of the machine that has that file */
    uint64_t table_digest;
    int64_t wall_offset_ms;
    uint64_t lost_ms; /* when its disk was last replaced or set back; or 0 */
    int64_t drift_permille; /* of its monotonic clock */

    /* Of a process. */
    uint64_t run; /* 0: does not run */
    uint64_t started_ms;
    uint64_t linked_ms[WORLD_NODES_MAX]; /* when it last linked with each */
    uint64_t paused_until_ms;
    struct world_namespace namespaces[WORLD_ALL_NAMESPACES]; /* as configured */
    struct config_snapshot *compiled; /* from those; outlives the process */
    struct config_snapshot config;    /* borrows that, and adds the sink */
    struct hub *hub;
    struct store *store;          /* cluster_store.h */
    struct source_reader *reader; /* cluster_source.c's; or NULL */
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    bool registry_stalls;  /* a scenario keeps it from being synced */
    uint64_t kept_edition; /* of the registry, on its disk */
    bool has_news;         /* in either, for the hub */
    bool works_sinks;
    struct list calls; /* of sinks; `deadline_ms` says when each was made */
    struct list handler_calls; /* likewise, of onSubscribe */
    struct list jobs;          /* cluster_survey.c */
    struct scrub scrub;
    struct intake intake;
    struct intake unfinished;
    struct metrics metrics;
    struct world_shard shards[WORLD_SHARDS];
    unsigned resumes_lost[WORLD_PATTERN_SLOTS]; /* by world_pattern_slot() */
    size_t links_ended; /* since its intake was last within its bound */
    bool drains;
    uint64_t tick_ms; /* that is planned */
    uint64_t turn_ms;
    bool write_stalls; /* a scenario keeps the turn from completing */
    bool storing;      /* a turn is not on the disk yet */
    struct hub_state state;
    struct order_state order;
    struct hub_state told; /* to the committer */
    struct vector walked;  /* what the shards have been given */
    uint64_t walked_place;
    bool ready;
    uint64_t ready_ms; /* since when its hub is */
    bool gone;         /* it has said goodbye */
};

/* Who watches; none may be NULL. */
struct world_watcher {
    void *context;
    void (*started)(void *context, size_t node);
    void (*stopped)(void *context, size_t node);
    void (*state)(void *context, size_t node);
    void (*taken)(void *context, const struct list *publishes);
    void (*offered)(void *context,
                    size_t node,
                    const struct order_eager *eager);
    void (*stored)(void *context, size_t node);
    void (*trimmed)(void *context, size_t node);
    void (*batch)(void *context, size_t node, struct batch *batch);
    void (*skipped)(void *context,
                    size_t node,
                    uint64_t origin,
                    uint64_t from,
                    uint64_t to);
    void (*page)(void *context,
                 size_t node,
                 const struct log_page_request *request,
                 const struct log_page *page);
    void (*scrubbed)(void *context, size_t node, const struct disk_record *r);
    void (*forgot)(void *context, size_t node, const struct disk_record *r);
    void (*surveyed)(void *context, size_t node, const struct survey_tally *t);
    void (*told)(void *context, size_t node, const char *text);
    void (*forked)(void *context, size_t node, const char *text);
    void (*wrong)(void *context, size_t node, const char *text);
};

/* What happens to a client's end of its connection. */
struct world_clients {
    bool (*reads)(void *owner);
    void (*received)(void *owner, struct bytes bytes);
    void (*closed)(void *owner);
};

struct world {
    uint64_t now_ms;
    uint64_t random;
    bool traced;
    uint64_t trace; /* then a hash of all that happened */
    size_t count;
    struct world_node nodes[WORLD_NODES_MAX];
    struct world_faults faults;
    struct world_distance distance;
    bool cut[WORLD_NODES_MAX][WORLD_NODES_MAX]; /* from, to */
    size_t address_count;
    uint8_t address_owner[WORLD_ADDRESSES_MAX]; /* node + 1 */
    struct net_queue queue;
    struct list sockets;
    struct log_page page; /* that a shard reads */
    struct world_watcher watcher;
    struct world_clients clients;
    bool erases;         /* and changes a window: cluster_erase.h */
    bool rechecks;       /* cluster_access.h */
    bool surveys;        /* a feature needs cluster_survey.h */
    bool fails_over;     /* the engine of cluster_source.h */
    bool keeps_values;   /* cluster_latest.h */
    bool evicts;         /* a budget limits each log, instead of a count */
    bool ages;           /* WORLD_LOG_AGE_MS and WORLD_VALUE_AGE_MS apply */
    bool source_is_read; /* each of its clients has once caught up */
    bool rules_change;   /* when a node starts */
    uint64_t rules_random;
    uint64_t update_interval_ms; /* of one namespace of values; 0: none */
    struct config_sink
        *sink; /* of all nodes, or NULL; presence comes with it */
    struct config_node config_node;
    struct authority *authority;
    char key[API_KEY_TEXT_BYTES_MAX + 1]; /* that may publish and read */
    char erase_key[API_KEY_TEXT_BYTES_MAX + 1];
    char recheck_key[API_KEY_TEXT_BYTES_MAX + 1];
    uint8_t secret[CLUSTER_SECRET_BYTES];
    struct hub_settings settings;
    uint64_t lost[WORLD_LOST_MAX]; /* identities that never come back */
    size_t lost_count;
    struct world_clock *clocks; /* oldest first */
    size_t clock_count;
    size_t connections;
    size_t blocked; /* times that a socket had no room */
    size_t mended;  /* records */
};

void world_init(struct world *w,
                uint64_t seed,
                size_t count,
                const struct world_watcher *watcher);
void world_done(struct world *w);

uint64_t world_below(struct world *w, uint64_t bound);
bool world_runs(const struct world *w, size_t node);

/* How many others `node` has a connection with, as far as it knows. */
size_t world_links(const struct world *w, size_t node);

/* `joins`: it is given the others as seeds. `move`: at another address. */
void world_start(struct world *w, size_t node, bool joins, bool move);
void world_crash(struct world *w, size_t node, bool power);
void world_leave(struct world *w, size_t node);

/* One that does not run is a new machine from now on: another identity, and an
 * empty disk. */
void world_replace(struct world *w, size_t node);

/* As an operator does: all are told to forget those that never come back. */
void world_forget_lost(struct world *w);
bool world_forget(struct world *w, size_t node, uint64_t member);
void world_pause(struct world *w, size_t node, uint64_t ms);
void world_reset_sockets(struct world *w, size_t node);
void world_heal(struct world *w);

/* A new connection with a shard; NULL: it is refused. */
struct net_socket *world_connect(struct world *w,
                                 size_t node,
                                 size_t shard,
                                 void *owner);

/* It is no longer the client's. In silence, the shard learns of it when it
 * writes. */
void world_disconnect(struct world *w, struct net_socket *s, bool silent);

void world_run(struct world *w, uint64_t until_ms);

struct moment world_moment(const struct world *w, size_t node);

/* cluster_clock.c: set a node's wall clock. */
void world_set_clock(struct world *w, size_t node, int64_t offset_ms);

/* The earliest time, by its own clock at any moment since, at which the node
 * may believe that it stored what it got after `since_ms`. */
uint64_t world_earliest_date(const struct world *w,
                             size_t node,
                             uint64_t since_ms);

/* Whether the node's clock may have made an event `age_ms`
 * old. The node got it after `since_ms`, and it has the time `date_ms`. */
bool world_seems_aged(const struct world *w,
                      size_t node,
                      uint64_t since_ms,
                      uint64_t date_ms,
                      uint64_t age_ms);

/* cluster_node.c: one node's hub. `in` is stepped, and all that
 * the hub then wants is done. */
void world_node_step(struct world *w, size_t node, struct hub_input *in);
void world_node_settle(struct world *w, size_t node);
void world_node_begin(struct world *w, size_t node, bool joins);
void world_node_end(struct world *w, size_t node);
void world_node_keep(struct world_node *n); /* its registry */

/* cluster_shard.c */
void world_shards_begin(struct world *w, struct world_node *n);
void world_shards_end(struct world_node *n);
size_t world_pattern_slot(const char *pattern); /* a hash */
void world_shards_save(struct world_node *n);   /* their resume state */
void world_shards_drain(struct world *w, struct world_node *n);
void world_shard_mail(struct world *w,
                      struct world_node *n,
                      size_t shard,
                      struct batch *batch); /* takes the reference */
void world_shard_step(struct world *w,
                      struct world_node *n,
                      size_t shard,
                      struct shard_input *in);
void world_shard_turn(struct world *w, struct world_node *n, size_t shard);
void world_shard_tick(struct world *w, struct world_node *n, size_t shard);
void world_accept(struct world *w, struct world_node *n, struct net_socket *s);

/* cluster_issuers.c: when a node starts, after each step of its hub, and
 * whether all believe whom they should, or whom they do not. */
void world_issuers_begin(struct world_node *n);
void world_issuers_save(struct world *w, struct world_node *n);
bool world_issuers_agree(const struct world *w, char *ret, size_t ret_bytes);

/* cluster_rules.c: whom all nodes believe, and what they have. */
void world_rules_init(struct world *w);
void world_rules_done(struct world *w);

/* Before a node starts: all have the namespace "engine", with a source. */
void world_rules_add_source(struct world *w);

/* Likewise: all have the namespaces with `keep = latest`. */
void world_rules_add_values(struct world *w);

/* The namespaces of a process that starts, and what it was configured to
 * promise for a channel. That does not come from the compiler, so it can check
 * it. */
void world_rules_begin(struct world *w, struct world_node *n);
const struct world_namespace *world_rules_at(const struct world_node *n,
                                             const char *channel);

/* The window that a registry has for SCRUB_NAMESPACE, or for the source. */
struct log_window scrub_window(struct registry *r, bool of_source);

/* A reference to the node's rules with those windows, which count as applied.
 */
struct config_snapshot *world_rules_for_log(struct world_node *n);

/* cluster_world.c */
void world_post(struct world *w,
                size_t node,
                const struct gossip_address *to,
                struct bytes bytes);
void world_write(struct world *w, struct net_socket *s, struct bytes bytes);
uint64_t world_due(const struct world *w, size_t node, uint64_t mono_ms);

#endif
