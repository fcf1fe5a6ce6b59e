/* SPDX-License-Identifier: Apache-2.0 */
/* A world around one real shard: sockets that take as many bytes as the test
 * says, a real log with the node's page reader, and a clock that the test
 * moves. What the loop does with libuv, a turn of this world does with nothing:
 * the same inputs give the same bytes.
 *
 * The world also watches the contract: no bytes for a socket that is full or
 * closed, each close once. */
#ifndef TESTS_LIB_SHARD_WORLD_H
#define TESTS_LIB_SHARD_WORLD_H

#include "base/texts.h"
#include "cluster/resume/resume_store.h"
#include "proto/proxy/ip.h"
#include "src/io/log/log_page_read.h"
#include "src/node/commit/sequencer.h"
#include "src/node/config/auth_rules.h"
#include "src/node/shard/shard.h"
#include "tests/lib/shard_peer.h"
#include "tests/lib/tap.h"

#define SHARD_WORLD_NAMESPACES_MAX 16
#define SHARD_WORLD_PEERS_MAX 256
#define SHARD_WORLD_FAILURES_MAX 200 /* in a minute */
#define SHARD_WORLD_WALL_MS UINT64_C(1700000000000)

/* A case with a world `w`, made for it and freed behind it:
 *
 *     SHARD_CASE(a_shard_without_clients_waits_for_nothing)
 *     {
 *         tap_check(shard_deadline_ms(w->shard) == MOMENT_NEVER);
 *     }
 */
#define SHARD_CASE(name) SHARD_CASE_IN(shard_world_new(NULL), name)
#define SHARD_CASE_IN(world, name)                \
    static void name##_in(struct shard_world *w); \
    TAP_CASE(name)                                \
    {                                             \
        struct shard_world *w = world;            \
                                                  \
        name##_in(w);                             \
        shard_world_free(w);                      \
    }                                             \
    static void name##_in(struct shard_world *w)

struct shard_world_options {
    struct shard_limits limits; /* what a message or request may measure is
                                   read once, the others whenever they count */
    size_t intake_bytes_max;
    size_t unfinished_bytes_max;
    bool compression;
    const struct auth_rules *auth;
    struct texts origins;
    bool development;
    bool clustered;
    struct log *log; /* borrowed, and only read; NULL: the world makes one */
};

struct shard_world {
    struct shard_world_options options;
    struct moment now;
    struct shard *shard;
    struct authority *authority;
    struct registry *registry;
    struct resume_store *resumes;
    struct config_sink *catalog_sink; /* owned; may be NULL */
    struct config_snapshot config;
    struct shard_rules rules; /* of its only API */
    struct namespace_rules namespace_rules[SHARD_WORLD_NAMESPACES_MAX];
    size_t namespace_count;
    uint64_t sinks_edition;
    struct roster *roster;
    struct limiter *limiter;
    struct key_store *key_store;
    struct namespace_table namespaces;
    struct intake intake;
    struct intake unfinished;
    struct intake responses;
    struct share_period erasure_shares;
    struct metrics metrics;
    struct metrics *all_metrics[1];
    uint8_t secret[64];
    struct ip address; /* of whoever connects next */
    const char *key;   /* may do everything but administer */
    char *keys[64];
    size_t key_count;
    struct shard_peer *peers[SHARD_WORLD_PEERS_MAX];
    size_t peer_count;

    struct sequencer sequencer;
    struct list waiting; /* publishes on their way to the log */
    char dir[600];
    struct log *disk; /* the real log */
    struct log_window windows[SHARD_WORLD_NAMESPACES_MAX];
    size_t window_count;
    struct event **log; /* all that the world has stored, by place - 1 */
    size_t log_count;
    size_t log_capacity;
    uint64_t first_place; /* that is not trimmed */
    bool log_refuses;     /* appends fail */
    bool log_unreadable;  /* pages fail */
    struct log_page_limits page_limits;
    size_t pages_per_turn;
    size_t read_bytes_max; /* of one socket in one turn */
    size_t pages;          /* read so far */
    struct log_page page;  /* the last */
    struct ws_deflate *inflate;
    uint64_t forgotten; /* the member that was asked to be */
    enum shard_readiness readiness;
};

/* The one member of its cluster that may be forgotten. */
#define SHARD_WORLD_DEAD_MEMBER UINT64_C(0xdead)

/* Limits as a node has them by default, compression off. */
struct shard_world_options shard_world_defaults(void);

struct shard_world *shard_world_new(const struct shard_world_options *options);
struct shard_world *shard_world_over(struct log *log); /* with defaults */
void shard_world_free(struct shard_world *w);

/* What it was made with, to be changed and given to it again. */
struct shard_rules shard_world_rules(const struct shard_world *w);

/* Give the shard these rules. What they point to stays the caller's. */
void shard_world_change(struct shard_world *w, struct shard_rules rules);

/* Add a namespace to `table`. `name` is borrowed, and `rules` is copied; NULL
 * gives it a history and nothing else. The log takes only `history` and
 * `window.channel.latest` from the rules: see shard_world_retain(). */
void shard_world_namespace(struct shard_world *w,
                           struct namespace_table *table,
                           const char *name,
                           const struct namespace_rules *rules);

/* Give the shard `catalog_sink` and the added sinks. A turn does this when an
 * added sink has changed. */
void shard_world_compile_sinks(struct shard_world *w);

/* A key of the issuer that the shard trusts; NULL grants nothing. The text is
 * the world's. */
const char *shard_world_key(struct shard_world *w,
                            const char *publish,
                            const char *subscribe,
                            bool admin,
                            uint64_t expires_s);

/* One turn: what the sockets have goes in; bytes, pages, closes and publishes
 * come out. True when anything happened. */
bool shard_world_turn(struct shard_world *w);

/* Only what comes out, as at the end of a turn. */
bool shard_world_outputs(struct shard_world *w);

/* One thing that happened, without a turn. */
void shard_world_step(struct shard_world *w, struct shard_input *in);

/* Make one batch of all publishes that wait, and give it to the shard. */
void shard_world_commit(struct shard_world *w);

/* The same in two steps: between them the log, and so another shard, has what
 * this one has not heard of. */
struct batch *shard_world_store(struct shard_world *w);
void shard_world_give(struct shard_world *w, struct batch *batch);

/* Turns and commits until nothing moves any more. */
void shard_world_settle(struct shard_world *w);

/* Let time pass, from deadline to deadline, with a turn at each. */
void shard_world_wait(struct shard_world *w, uint64_t ms);

/* End a page after `count` events of one channel, or about as many of a scan
 * if they are short. */
void shard_world_page_events(struct shard_world *w, size_t count);

/* Fill `w->page` for shard_page_read(). */
void shard_world_read(struct shard_world *w,
                      const struct log_page_request *request);

/* Queue an event that came by another shard. */
void shard_world_publish(struct shard_world *w,
                         const char *channel,
                         const char *content);

/* Store an event that has its origin and sequence, and return its batch for
 * shard_world_give(). The batch takes over the reference. */
struct batch *shard_world_append(struct shard_world *w, struct event *event);

/* The same for record `number` of a partition. */
struct batch *shard_world_record(struct shard_world *w,
                                 uint64_t origin,
                                 uint64_t number,
                                 const char *channel,
                                 const char *content);

/* The same for a skip of an origin's events up to `sequence`. */
struct batch *shard_world_skip(struct shard_world *w,
                               uint64_t origin,
                               uint64_t sequence);

/* The log lets go of all before `first_place`. */
void shard_world_trim(struct shard_world *w, uint64_t first_place);

/* Each channel of the namespace retains so many events from now on. */
void shard_world_retain(struct shard_world *w,
                        const char *name,
                        uint64_t events_max);

/* The namespace's events before `place` become too old. */
void shard_world_expire(struct shard_world *w,
                        const char *name,
                        uint64_t place);

/* Flip a bit of a record on disk, and let the log find the damage. No other
 * event may have that record's content. */
void shard_world_damage(struct shard_world *w, uint64_t place);

/* Make a record blank, as the scrubber does for an erasure. */
void shard_world_erase(struct shard_world *w, uint64_t place);

uint64_t shard_world_last_place(const struct shard_world *w);

/* A new connection. It is the world's, also after it was closed. */
struct shard_peer *shard_world_connect(struct shard_world *w);

/* A connection that is a WebSocket now, its 101 taken. */
struct shard_peer *shard_world_websocket(struct shard_world *w);

#endif
