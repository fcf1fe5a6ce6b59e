/* SPDX-License-Identifier: Apache-2.0 */
/* The hub: a node's part in its cluster, without the world. It keeps
 * membership, a link to every member that lives, and replication over those
 * links.
 *
 * One door, as a shard has: hub_step() takes one thing that happened; then what
 * is to be done about it is pulled, until there is no more:
 *     hub_events_next()       something that the node should know
 *     hub_next_datagram()     a sealed datagram to send
 *     hub_link_next_output()  bytes for a connection
 *     hub_link_next_close()   a connection to close
 *     hub_connect_next()      a member to connect to
 *     hub_copies_next()       a registry change that can be acknowledged
 *     hub_next_order()        what the committer should know, which it must
 *     hub_next_state()        be told in this order and before output leaves
 * Then call with TICK at hub_deadline_ms(), if not earlier. No function here
 * calls the hub's user back but those of `struct hub_options`, which must not
 * step the hub; what a pull leads to (a connection refused at once, say) is
 * stepped when the pulling is over.
 *
 * Of two members the one with the lower identity connects.
 *
 * A node that stops: HAND_ON, and when HANDED_ON comes or time is up, LEAVE;
 * when GONE comes, or time is up, free the hub. */
#ifndef CLUSTER_HUB_HUB_H
#define CLUSTER_HUB_HUB_H

#include "cluster/issuers/issuer_set.h"
#include "cluster/membership/membership.h"
#include "cluster/replication/replication.h"
#include "cluster/resume/resume_store.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "proto/peer/cluster_secret.h"

/* Connections, those of strangers included: when there are as many, the oldest
 * of them that came to us and has not shown that it has the secret is closed.
 */
#define HUB_LINKS_MAX 256

struct hub_settings {
    struct membership_settings membership;
    struct link_settings link;
    uint32_t version;            /* the newest peer protocol that is offered */
    uint32_t version_least;      /* the oldest */
    uint64_t connect_min_ms;     /* between tries: from this, doubling, */
    uint64_t connect_max_ms;     /* to this, less up to a half by chance */
    uint64_t join_timeout_ms;    /* that who starts waits for the others */
    uint64_t clock_apart_ms_max; /* see hub_clock.h; 0: no limit */
    unsigned copies;             /* that a registry change waits for, */
    uint64_t copies_timeout_ms;  /* and for how long */
    uint64_t settle_ms;          /* see hub_values_settled() */
};

struct hub_settings hub_settings_default(void);

/* Whose the data directory is, as far as the node can tell at its start. */
enum hub_directory {
    HUB_DIRECTORY_OWN,
    HUB_DIRECTORY_CLUSTER, /* a cluster's, which may be another one */
    HUB_DIRECTORY_SINGLE, /* a single node's: foreign if it replaces a member */
};

struct hub_options {
    uint64_t identity;             /* of the node */
    uint64_t run;                  /* random, new at each start */
    struct gossip_address address; /* where the others reach us */
    const char *urls;              /* for clients, by spaces; copied */
    const uint8_t *secret;         /* CLUSTER_SECRET_BYTES; not kept */
    struct bytes table; /* what hub_table() gave before; len 0: none */
    bool joins;         /* there will be seeds */
    const struct issuer_set *issuers; /* that we believe; copied */
    /* Shared with the others; borrowed. A step is to follow their changes, and
     * each registry_kept() of `registry`. */
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    enum hub_directory directory;
    uint64_t links_from_ms; /* no link opens before this monotonic time */
    uint64_t random_seed;
    struct hub_settings settings;
    struct replication_options replication; /* identity is filled in */

    void *context; /* of the functions below */
    /* `len` random bytes that nobody can guess: keys and nonces are made of
     * them. */
    void (*entropy)(void *context, void *ret, size_t len);
    /* A SURVEY or PART frame has arrived from `node`. When its link ends, a
     * PART with PEER_OUTCOME_UNLINKED stands for all that are awaited. NULL:
     * peers are told that this node responds to no survey. */
    void (*on_survey)(void *context,
                      uint64_t node,
                      const struct peer_frame *frame);
};

struct hub;
struct hub_link;

struct hub *hub_new(const struct hub_options *options, struct moment now);

/* Closes nothing: the sockets are the world's. Accepts NULL. */
void hub_free(struct hub *h);

enum hub_input_kind {
    HUB_INPUT_TICK,
    HUB_INPUT_DATAGRAM,  /* as it came, sealed; what does not open is counted */
    HUB_INPUT_SEEDS,     /* in place of those before */
    HUB_INPUT_CONNECTED, /* what hub_connect_next() wanted; `link` is set */
    HUB_INPUT_REFUSED,   /* it could not be done */
    HUB_INPUT_ACCEPTED,  /* somebody connected; `link` is set, or NULL: close */
    HUB_INPUT_BYTES,
    HUB_INPUT_CLOSED,    /* by the peer or the system; the link is gone */
    HUB_INPUT_COMMITTED, /* the log has grown, or `request` is another */
    HUB_INPUT_HAND_ON,   /* say when the others have all: HUB_HANDED_ON */
    HUB_INPUT_LEAVE,     /* say goodbye; HUB_GONE follows */
};

struct hub_input {
    enum hub_input_kind kind;
    struct hub_link *link; /* BYTES, CLOSED; CONNECTED and ACCEPTED set it. Not
                              one that hub_link_next_close() has freed */
    void *socket;          /* CONNECTED, ACCEPTED: given back by the pulls */
    uint64_t node;         /* CONNECTED, REFUSED */
    struct bytes bytes;    /* DATAGRAM, BYTES: borrowed */
    struct gossip_address source;           /* DATAGRAM */
    const struct gossip_address *addresses; /* SEEDS: borrowed */
    size_t address_count;
};

void hub_step(struct hub *h, struct moment now, struct hub_input *in);

/* When a TICK is due, in mono_ms. */
uint64_t hub_deadline_ms(const struct hub *h);

/* Put a sealed datagram into `out`, which is given empty and has room for
 * GOSSIP_DATAGRAM_BYTES_MAX. */
bool hub_next_datagram(struct hub *h,
                       struct gossip_address *ret_to,
                       struct buffer *out);

/* One of CONNECTED and REFUSED must follow, with this node. */
bool hub_connect_next(struct hub *h,
                      uint64_t *ret_node,
                      struct gossip_address *ret_address);

/* Bytes for a connection, valid until hub_link_sent(), which must follow and
 * says how many it took; with fewer than all, the link is passed over until
 * hub_link_writable(). */
bool hub_link_next_output(struct hub *h,
                          struct hub_link **ret_link,
                          void **ret_socket,
                          struct bytes *ret);
void hub_link_sent(struct hub_link *link, size_t taken);
void hub_link_writable(struct hub_link *link);

/* A connection to close; its link is freed by the call. */
bool hub_link_next_close(struct hub *h, void **ret_socket);

enum hub_event_kind {
    HUB_MEMBER,       /* what `member` says has happened */
    HUB_LINKED,       /* a link is open */
    HUB_UNLINKED,     /* it has ended */
    HUB_STRANGER,     /* a connection ended before it was one */
    HUB_DUPLICATE,    /* another node has our identity and is older: stop */
    HUB_FOREIGN,      /* our data is not of the cluster of `node`: stop */
    HUB_NO_LINK,      /* not ready: members respond, but none links; once */
    HUB_READY,        /* clients may be served, see hub_ready(); once */
    HUB_HANDED_ON,    /* see hub_handed_on(); once for each HAND_ON */
    HUB_GONE,         /* our goodbye is told */
    HUB_SEEDS_WANTED, /* look their names up, and give SEEDS */
};

struct hub_event {
    enum hub_event_kind kind;
    uint64_t node; /* MEMBER, LINKED, UNLINKED; STRANGER: 0 when not known */
    enum membership_event_kind member; /* MEMBER */
    enum link_end end; /* UNLINKED, STRANGER; LINK_OPEN: it broke */
};

/* In the order in which they happened. Of those that nobody pulls, 4,096 are
 * kept. */
bool hub_events_next(struct hub *h, struct hub_event *ret);

/* What the committer needs to know (commit_cluster()). */
struct hub_state {
    struct vector safe;  /* replication_releasable() */
    size_t reach;        /* nodes that can have our next event, we included; 0:
                            see replication_shut_out() */
    bool clock_is_wrong; /* ours: no events are to be named by it */
};

/* True when it differs from what was asked before. */
bool hub_next_state(struct hub *h, struct hub_state *ret);

/* The same for commit_order(). */
bool hub_next_order(struct hub *h, struct order_state *ret);

/* As of that call, the members without a link that are all that keeps a ready
 * node in doubt (base/event/order.h); 0 after the last. */
uint64_t hub_awaited(const struct hub *h, size_t index);

/* Wait until `settings.copies` nodes have on disk what the registry holds now,
 * which includes `change`. The caller has saved it on this node, and a step
 * must follow. */
void hub_copies_await(struct hub *h, struct moment now, void *change);

/* The oldest such change if its wait is over, or NULL. `ret_copies` counts this
 * node, and is too low if the time is up or no other linked peer can confirm.
 */
void *hub_copies_next(struct hub *h, struct moment now, unsigned *ret_copies);

/* The node is stopping: shorten every wait. A step must follow. */
void hub_copies_hurry(struct hub *h);

struct hub_asked {
    uint64_t node;
    enum peer_outcome outcome; /* AWAITED, or why the node was not asked */
};

/* Send a SURVEY to all peers. Returns how many other members there are, without
 * forgotten ones. The hub keeps no state for it. A step must follow. */
size_t hub_survey_ask(struct hub *h,
                      const struct peer_survey *survey,
                      struct hub_asked ret[MEMBERSHIP_TABLE_MAX]);

/* Send a PART, if the node's link is open and has room; otherwise the node
 * reports a timeout. A step must follow. */
void hub_survey_respond(struct hub *h,
                        uint64_t node,
                        const struct peer_survey *part);

/* Whether clients may be served: the node has the events and state that its
 * peers had when their links opened, the cluster has room for it, and all live
 * members are linked or join_timeout_ms have passed. That time starts again
 * when a link ends, and with each member's datagram while there is no link.
 * Once true, it stays; HUB_READY says so as well. */
bool hub_ready(struct hub *h, struct moment now);

/* Whether the data directory has yet to prove that it is this cluster's. */
bool hub_quarantine_holds(const struct hub *h);

/* Whether another node has ever been a member beside us, also before a start
 * from which we have its table. */
bool hub_met(const struct hub *h);

/* The removals of namespaces with `keep = latest` that may be forgotten. Every
 * member had announced the events in `ret` at least `settle_ms` ago, and this
 * node has all that they had then. Members that are dead, have left or are
 * joining count until they are forgotten. It is empty at first, and shrinks
 * when a node joins. */
void hub_values_settled(const struct hub *h, struct vector *ret);

/* Whether the node is linked to all live members and has caught up with them.
 * Until then it may lack old values, also of origins that it has not met. So it
 * must neither raise its floor nor give up a damaged value. */
bool hub_values_complete(const struct hub *h);

/* Whether a member that is not forgotten has no link. */
bool hub_values_member_absent(const struct hub *h);

/* Whether the node may have values that were removed, and is checking them. */
bool hub_values_stale(const struct hub *h);

/* Whether a live member shares no protocol version with this node, and the
 * other members leave it without a link or with fewer than `copies` nodes. */
bool hub_version_isolates(const struct hub *h, size_t copies);

/* Whether every member in reach has all that we have. */
bool hub_handed_on(const struct hub *h);

/* What is known of the members, to be saved when its digest has changed; see
 * membership_table_write(). */
void hub_table(const struct hub *h, struct buffer *out);
uint64_t hub_table_digest(const struct hub *h);

/* Whose API keys the cluster believes, as far as we have heard: those of all
 * who are linked before HUB_READY. To be saved, and obeyed, when its edition is
 * another. */
const struct issuer_set *hub_issuers(const struct hub *h);
struct issuer_set *hub_issuers_mutable(struct hub *h); /* a TICK must follow */

uint64_t hub_identity(const struct hub *h);
void hub_have(const struct hub *h, struct vector *ret); /* on our disk */

/* For `weir status`, and to forget a member (a TICK must follow). */
const struct membership *hub_membership(const struct hub *h);
struct membership *hub_membership_mutable(struct hub *h);
const struct seal_counters *hub_seal_counters(const struct hub *h);

struct hub_link_stat {
    bool disk_failed; /* its last ping said so, and it has not started again */
    bool open;        /* else the rest is zero */
    bool late;        /* see link_is_late() */
    bool unfit;       /* see link_peer_fitness() */
    bool disk_slow;   /* its disk is the cause */
    uint64_t lag_ms;  /* the round trip of the last ping */
    size_t inflight_bytes;
    struct vector have; /* on the member's disk, as it said */
};
void hub_link_stat(const struct hub *h,
                   uint64_t node,
                   struct hub_link_stat *ret);

/* See replication_parted_have(). Valid until the next step. */
const struct vector *hub_link_parted_have(const struct hub *h, uint64_t node);

/* By how much a node's clock, or our own, is ahead of the cluster's; below 0:
 * behind. It is at least that: what a round trip may explain is taken off.
 * False: it is not known. */
bool hub_clock(const struct hub *h,
               struct moment now,
               uint64_t node,
               int64_t *ret_ahead_ms);

/* Put how far each linked peer's clock is ahead of ours into `ret_ms`, in
 * ascending order, and return their number. Readings from before the monotonic
 * time `since_ms` do not count. */
size_t hub_clock_readings(const struct hub *h,
                          struct moment now,
                          uint64_t since_ms,
                          int64_t ret_ms[HUB_LINKS_MAX]);

/* Whether ours is so far from it that it is wrong, see hub_clock.h. */
bool hub_clock_is_wrong(const struct hub *h);

/* How many connections ended how since the start, and how many are open. */
uint64_t hub_link_ends(const struct hub *h, enum link_end end);
size_t hub_links_open_count(const struct hub *h);

/* Let the next pings carry this node's fitness, and count the linked peers.
 * Call it a few times a second. */
struct hub_fitness {
    enum peer_fitness own;
    uint64_t lag_ms; /* with `behind`, for replication_lags() */
    bool behind;
};
struct hub_peers {
    size_t linked;
    size_t ahead; /* this node lags behind them */
    size_t heard; /* their links are not stalled */
    size_t fit;   /* of those that are heard */
};
struct hub_peers hub_links_exchange_fitness(struct hub *h,
                                            uint64_t now_ms,
                                            struct hub_fitness f);

#endif
