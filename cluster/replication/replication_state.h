/* SPDX-License-Identifier: Apache-2.0 */
/* What a replication holds, and what its files call of each other: replication
 * (the door) calls all others, each of those only what stands behind it here.
 */
#ifndef CLUSTER_REPLICATION_REPLICATION_STATE_H
#define CLUSTER_REPLICATION_REPLICATION_STATE_H

#include "base/check.h"
#include "base/container/list.h"
#include "base/larger.h"
#include "cluster/replication/replication.h"

/* Of a peer, of all origins. One too many is heard of again when the peer is
 * asked again. */
#define REPLICATION_GAPS_MAX VECTOR_ORIGINS_MAX

/* An origin that we want, of whom, and what we had when we asked. When events
 * came and were not taken, the peer is paused: it would send them again and
 * again, and nothing else. */
struct replication_want {
    uint64_t origin;
    struct replication_peer *peer;
    uint64_t since_ms;
    uint64_t have;
    bool came;
    bool paused;

    /* See replication_want_follow(): the peer is kept at least that far. */
    uint64_t keep_until_ms;
    uint64_t keep_to;
};

/* What a peer has said that it does not have, although it has what follows. */
struct replication_gap {
    uint64_t origin;
    uint64_t from;
    uint64_t to;
    uint64_t since_ms; /* that it said so first */
};

/* A hole, and whom we asked for what is missing there. */
struct replication_fetch {
    struct hole hole;
    struct replication_peer *peer; /* NULL: the next is to be asked */
    uint64_t after;                /* turns begin behind this identity */
    uint64_t asked;                /* all up to this turn were */
    uint64_t since_ms;
};

/* Rounds that may overlap on one link: enough for the longest lease. */
#define REPLICATION_ASKS_MAX (ORDER_LEASE_MS_MAX / 2 / ORDER_OVERLAP_MS)

/* When an ASK was sent, and the round and epoch of that moment. */
struct replication_ask {
    uint64_t ms;
    uint64_t round;
    uint64_t epoch;
    bool is_long;
};

/* The leases between us and one peer, in both directions. */
struct replication_lease {
    /* Ours. Responses count for the requests from `awaited` to `number`. */
    bool asking;  /* urgently */
    bool refused; /* our last request for a long lease got a short one */
    uint64_t awaited;
    uint64_t number;
    uint64_t waited_ms;       /* in silence, while this process ran */
    uint64_t counted_ms;      /* when `waited_ms` was last updated */
    uint64_t noting_until_ms; /* the peer's promise may last until then */
    uint64_t from_ms;         /* when the last granted ASK was sent */
    uint32_t lease_ms;        /* as in struct peer_lease */
    uint64_t round;
    uint64_t links;
    uint64_t received;  /* as in struct peer_lease */
    uint64_t epoch;     /* the latest in which a request got its GRANT */
    struct vector had;  /* by the peer, at the first GRANT of both link sets */
    bool reports_links; /* its ASK frames carry a digest */
    uint64_t links_check; /* the first request that renews `links`; 0: none */
    struct replication_ask asks[REPLICATION_ASKS_MAX]; /* by number, a ring */

    /* How long its events take to reach our disk, measured on one at a time. */
    struct vector_entry timed; /* origin 0: none is under way */
    uint64_t timed_ms;
    bool prompt; /* the last one took at most PROMPT_MS */

    /* The peer's. */
    struct peer_lease wanted;
    uint64_t wanted_until_ms; /* 0: no GRANT is owed */
    uint64_t promised_until_ms;
    uint64_t quiet_until_ms;          /* no HAVE is sent before */
    uint64_t noted[EVENT_COPIES_MAX]; /* of our origins, by noted_slot() */

    /* See replication_lease_introduce(). */
    uint64_t opened_epoch;
    uint64_t granted_epoch; /* of our first GRANT; 0: none was sent */
    bool introduced;
};

/* These two belong to replication_stale.c. */
struct replication_stale_peer {
    bool awaited;            /* it has not responded to the open CHECK */
    uint64_t stale_until_ms; /* it has sent a CHECK itself */
    struct vector forgotten; /* as it has announced */
    struct vector lacked;    /* those of them that started the current check */
    struct vector told;      /* what we have announced */
};

struct replication_stale {
    bool active;
    bool due;       /* a page may be asked about */
    bool open;      /* responses are awaited */
    bool witnessed; /* a witness has responded */
    bool last;      /* the page ends the log */
    uint64_t since_ms;
    uint64_t sent_ms;
    uint64_t stored_until_ms; /* events that we took may be on their way */
    uint64_t number;          /* of the CHECK */
    uint64_t from;            /* the page's first place */
    uint64_t next;            /* and that of the next page */
    uint64_t until; /* a page that is repeated does not grow beyond this */
    struct buffer question;
    struct replication_stale_value *values;
    size_t count;
};

struct replication_peer {
    struct list entry;
    struct link *link;
    uint64_t node;
    struct vector have;    /* on its disk */
    struct vector had;     /* when its link opened */
    struct vector awaited; /* at `awaited_ms`; see replication_lags() */
    uint64_t awaited_ms;
    uint64_t level_ms;       /* we have all that it had then; 0: not yet */
    struct vector told;      /* what we announced to it */
    struct vector told_safe; /* and to be safe */
    struct vector unproven;  /* our hidden events that it was ahead of then */
    uint64_t unproven_until_ms;
    struct replication_gap gaps[REPLICATION_GAPS_MAX]; /* not behind us */
    size_t gap_count;
    bool told_partitions; /* `told` may list some */

    /* What it wants of us: of each origin, up to where it was sent. */
    struct vector sent;
    uint64_t next_place;  /* of our log, to be looked at for it */
    struct vector passed; /* the records before that place which it lacked */
    bool at_end;          /* the last walk has passed the whole log */
    uint64_t partitions_place; /* as `next_place`, for the walk of partitions */

    struct replication_lease lease;
    struct replication_stale_peer stale;
};

struct replication {
    struct replication_options options;
    struct vector have;  /* on our disk */
    bool has_partitions; /* `have` lists some */
    /* Of each origin whose events need more than one copy, up to where as many
     * nodes have them on disk, as far as we or a peer have heard. Once safe, it
     * stays so, whoever ends. For two copies of another node's event, ours
     * counts in advance. */
    struct vector safe;
    struct list peers;
    struct replication_parted {
        uint64_t node;
        struct vector *have;                           /* compact */
    } parted[REPLICATION_PARTED_MAX];                  /* the latest first */
    struct replication_want wants[VECTOR_ORIGINS_MAX]; /* by their origins */
    size_t want_count;
    struct replication_fetch fetches[REPLICATION_HOLES_MAX];
    size_t fetch_count;
    uint64_t fetch_after;  /* of the next ones */
    bool awaits;           /* see replication_await() */
    struct buffer scratch; /* one EVENTS frame */
    uint64_t now_ms;       /* of the last call */
    struct replication_stale stale;

    uint64_t follow_due_ms; /* see replication_want_follow() */
    uint64_t follow_wait_ms;

    uint64_t writing; /* as in struct order_request */
    bool in_doubt;    /* likewise */

    uint64_t round;           /* the last that the committer asked for */
    uint64_t epoch;           /* counts the links that have opened and closed */
    uint64_t ticked_ms;       /* the time of the last tick */
    uint64_t own_sum;         /* changes with each own event */
    uint64_t active_until_ms; /* leases are renewed until then */
    uint64_t promised_until_ms; /* the latest promise to any peer */
    uint64_t frozen_until_ms;   /* the latest to a peer whose link has ended */

    /* The length of leases. */
    uint32_t lease_ms;        /* the length that we ask for */
    bool has_distant;         /* at least one link is distant */
    uint64_t have_ms;         /* when `have` was read */
    uint64_t long_from_ms;    /* no long lease is granted on an older `have` */
    uint64_t long_until_ms;   /* the end of the promises for long leases */
    uint64_t renews_until_ms; /* our long leases are renewed until then */
};

static inline struct replication_peer *replication_peer_of(struct list *entry)
{
    return list_entry(entry, struct replication_peer, entry);
}

/* Whether it is an origin of this node whose events need copies. */
static inline bool replication_is_own(const struct replication *r,
                                      uint64_t origin)
{
    return event_same_node(origin, r->options.identity) &&
           event_origin_copies(origin) > 1;
}

/* The origin whose events this node sends eagerly. */
static inline uint64_t replication_eager_origin(const struct replication *r)
{
    return event_origin_of(r->options.identity, 2);
}

/* Of an own origin, the last event that is on disk or being written. */
static inline uint64_t replication_own_last(const struct replication *r,
                                            uint64_t origin)
{
    return larger(vector_get(&r->have, origin),
                  origin == replication_eager_origin(r) ? r->writing : 0);
}

/* Whether a node that has `have` takes events of the origin. */
static inline bool replication_takes(const struct vector *have, uint64_t origin)
{
    return have->count <= REPLICATION_ORIGINS_MAX || vector_knows(have, origin);
}

/* Whether we take events of a partition. One that is no longer configured is
 * not taken again once the log has forgotten it. */
static inline bool replication_takes_partition(const struct replication *r,
                                               uint64_t origin)
{
    const struct replication_options *o = &r->options;

    return vector_knows(&r->have, origin) ||
           (replication_takes(&r->have, origin) &&
            o->wants_partition(o->context, origin));
}

/* Whether we have all that we want of `had`, which a peer had. */
static inline bool replication_covers(const struct replication *r,
                                      const struct vector *had)
{
    for (size_t i = 0; i < had->count; i++) {
        const struct vector_entry *e = &had->entries[i];

        if (e->sequence > vector_get(&r->have, e->origin) &&
            (!event_is_engine(e->sequence) ||
             replication_takes_partition(r, e->origin))) {
            return false;
        }
    }
    return true;
}

/* replication_lease.c: leases and rounds. */

void replication_lease_open(struct replication *r,
                            struct replication_peer *peer);
void replication_lease_close(struct replication *r,
                             const struct replication_peer *peer);

/* Set `introduced` once the other peers know of a new link. Until then it
 * carries no HAVE, GRANT or event, as their rounds rely on our set of links. */
void replication_lease_introduce(const struct replication *r,
                                 struct replication_peer *peer);

/* ASK, GRANT or NOTED has come. */
void replication_lease_frame(struct replication *r,
                             struct replication_peer *peer,
                             const struct peer_frame *frame);

/* Confirm the peer's own events in a HAVE, if it may be waiting for that. */
void replication_lease_note(struct replication *r,
                            struct replication_peer *peer,
                            const struct vector *have);

/* Send a GRANT, or an ASK, if one is due. `with_have`: a HAVE is leaving, so
 * those that are not urgent cost no write of their own. */
void replication_lease_grant(struct replication *r,
                             struct replication_peer *peer,
                             bool with_have);
void replication_lease_ask(struct replication *r,
                           struct replication_peer *peer,
                           bool with_have);

void replication_lease_committed(struct replication *r);
void replication_lease_tick(struct replication *r);

/* Of an own origin, up to where all who hold a lease know of its events. */
uint64_t replication_lease_announced(const struct replication *r,
                                     uint64_t origin);

/* replication_prune.c: list no origin that the log has pruned. */
void replication_prune(struct replication *r);

/* Withdraw the partitions that the peer was told of and the log has forgotten.
 */
void replication_prune_withdraw(struct replication *r,
                                struct replication_peer *peer);

/* The peer has withdrawn a partition. */
void replication_prune_withdrawn(struct replication *r,
                                 struct replication_peer *peer,
                                 uint64_t origin);

/* Stop asking for partitions that we no longer take, and for own events once we
 * have them back: the peer would return each eager event too. */
void replication_prune_wants(struct replication *r);

/* replication_safe.c: what enough nodes have. */

/* Count what is already visible as safe. */
void replication_safe_start(struct replication *r);

/* A link has opened. Call it before the peer's copies are counted. */
void replication_safe_open(const struct replication *r,
                           struct replication_peer *peer);

/* Our log has grown, or a peer's. */
void replication_safe_look(struct replication *r);

/* replication_want.c: what we want, and of whom. */

/* Ask somebody for the origin, unless who is asked now is as good. */
void replication_want_choose(struct replication *r,
                             uint64_t now_ms,
                             uint64_t origin);

/* Ask the peer, in one frame, for the partitions in `have` of which it has more
 * than we do, unless the peer that is asked now still has some to send. */
void replication_want_partitions(struct replication *r,
                                 uint64_t now_ms,
                                 struct replication_peer *peer,
                                 const struct vector *have);

/* Repeat every request, because what came was not taken. */
void replication_want_again(struct replication *r, uint64_t now_ms);

/* Both for all origins that a peer has, or may come to have. */
void replication_want_choose_all(struct replication *r, uint64_t now_ms);

/* Events of the origin have come; whether they are taken, the log will say.
 * False: another peer is asked for them by now, or will be. */
bool replication_want_came(struct replication *r,
                           const struct replication_peer *peer,
                           uint64_t origin);

/* Other events wait for the next one of `missing`. Its sender may have stalled,
 * or two senders may each wait for the other. One peer that has the event is
 * asked for all origins with as many copies: its log has them in one order. */
void replication_want_follow(struct replication *r,
                             uint64_t now_ms,
                             uint64_t missing);

/* While following has not helped for long: up to where events of the origin
 * need not wait for others; else 0. Two peers that have each dropped what the
 * other sends first have no order in common, and these are the dropped events.
 */
uint64_t replication_want_exempt(const struct replication *r, uint64_t origin);

/* A peer has nothing between two events of an origin. Another that has some of
 * it is asked; while one may still come that has, or until we have stored what
 * that other lacks, the peer is paused; what nobody has is skipped, and no
 * more:
 *
 *     events of the origin     10   20   30   40   50
 *     we have                   x    x
 *     the peer, which we ask    x    x              x     GAP from 20 to 40
 *     another                   x    x         x    x     GAP from 20 to 30
 *     skipped                             -               from 20 to 30
 *
 * What follows 30 is then asked of the other. */
void replication_want_gap(struct replication *r,
                          uint64_t now_ms,
                          struct replication_peer *peer,
                          const struct peer_gap *told);

/* Ask again, or another, for what does not come. */
void replication_want_tick(struct replication *r, uint64_t now_ms);

/* The peer that we asked need not send that origin any more. */
void replication_want_stop(const struct replication_want *want);

/* The peer has gone: nobody is asked for what it was. */
void replication_want_close(struct replication *r,
                            const struct replication_peer *peer);

/* replication_source.c: who has what we lack. */

/* What `all` has and a node with `have` still has to get, of the other origins
 * that need as many copies as `origin`. Partitions are left out. */
void replication_source_lacked(const struct vector *all,
                               const struct vector *have,
                               uint64_t origin,
                               struct vector *ret);

/* The gap that the peer has behind `sequence`; NULL: it has what follows. */
const struct replication_gap *replication_source_gap(
    const struct replication_peer *peer, uint64_t origin, uint64_t sequence);

/* It has said so. */
void replication_source_note(const struct replication *r,
                             uint64_t now_ms,
                             struct replication_peer *peer,
                             const struct peer_gap *told);

/* Who should stream to us what follows `sequence` of an origin: its own node,
 * unless it was set back; else who has most of it; NULL: nobody. */
struct replication_peer *replication_source_whole(
    const struct replication *r,
    uint64_t origin,
    uint64_t sequence,
    const struct replication_peer *not_this);

/* The same for what follows what we have; if nobody has it whole, one that will
 * say so again. */
struct replication_peer *replication_source_best(
    const struct replication *r,
    uint64_t origin,
    struct replication_peer *not_this);

/* replication_stream.c: what a peer wants of us. */

/* 0 if our log has an intact record of that event. RC_NOT_FOUND, RC_IO. */
int replication_stream_find(const struct replication *r,
                            uint64_t origin,
                            uint64_t sequence);

/* The peer has so much, from wherever. */
void replication_stream_had(struct replication_peer *peer,
                            const struct vector *have);

/* It has just asked for this: go back in the log to where that begins. */
void replication_stream_begin(struct replication *r,
                              struct replication_peer *peer,
                              const struct vector *want);

/* It wants these no more. */
void replication_stream_stop(struct replication_peer *peer,
                             const struct peer_stop *stop);

/* Send what the link has room for. */
void replication_stream(struct replication *r, struct replication_peer *peer);

/* Right after that: send eager events if they are the peer's next. Otherwise
 * it gets them from the log. */
void replication_stream_eager(struct replication *r,
                              struct replication_peer *peer,
                              const struct order_eager *eager);

/* replication_stale.c: the check of values. */

/* Announce the forgotten removals to the peer, if they have changed. False:
 * the link has no room. */
bool replication_stale_tell(struct replication *r,
                            struct replication_peer *peer);

/* FORGOTTEN, CHECK or CHECKED has come. */
void replication_stale_frame(struct replication *r,
                             struct replication_peer *peer,
                             const struct peer_frame *frame);

/* For replication_check_values(). True: the check has ended. */
bool replication_stale_step(struct replication *r,
                            uint64_t now_ms,
                            bool awaits);

void replication_stale_done(struct replication_stale *s);

/* replication_repair.c: what is damaged here, and at the peers. */

/* Ask for what is damaged here, if that is due. */
void replication_repair(struct replication *r, uint64_t now_ms);

/* FETCHED: what we asked for, or a part of it, or nothing. */
void replication_repair_fetched(struct replication *r,
                                uint64_t now_ms,
                                struct replication_peer *peer,
                                const struct peer_events *events);

/* FETCH: give what we have of it. */
void replication_repair_fetch(struct replication *r,
                              struct replication_peer *peer,
                              const struct peer_fetch *fetch);

/* The peer has gone: what it was asked for is asked of the next. */
void replication_repair_close(struct replication *r,
                              const struct replication_peer *peer);

/* False: there is no room. */
static inline bool replication_record_add(const struct replication_record *r,
                                          struct peer_events_writer *writer)
{
    uint8_t *room = peer_events_add(writer, r->bytes.len);

    if (room != NULL) {
        memcpy(room, r->bytes.data, r->bytes.len);
    }
    return room != NULL;
}

#endif
