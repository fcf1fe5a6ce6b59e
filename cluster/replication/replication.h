/* SPDX-License-Identifier: Apache-2.0 */
/* Who has what, and what goes to whom. Each node asks for what it lacks: of a
 * node whose link is open, its own events; of a node that cannot be reached,
 * the events of it that another has. Who is asked streams them from its log in
 * the order of its places, and goes on as more come, as far ahead of the
 * other's disk as the link allows.
 *
 * An origin's events come in order only, so a version vector says all that a
 * node has; what it has on disk it tells everyone (HAVE), and from that follows
 * which events have as many copies as they need (SAFE).
 *
 * Events that need the same number of copies, two or more, also keep their
 * order across origins: each frame names the events that precede it in the
 * sender's log, and the receiver stores those first (base/event/order.h).
 *
 * A partition of an engine is an origin without a node. It is asked of
 * whichever peer announces more of it, and has no order with other origins.
 *
 * Values (`keep = latest`) outlive the events between them, in the *base* of a
 * log. The sender fills each such hole with a stand-in, so that the base
 * travels like other events.
 *
 * The words for it, here and in the files behind this:
 *     choose    whom to ask for an origin
 *     ask       one peer for it (WANT): it streams what follows what we have
 *     pause     a peer that was asked (STOP), as what it sends is not taken, or
 *               what it lacks may still come from another; the tick asks again
 *     announce  to all peers what has come to our disk (HAVE)
 *     safe      as many nodes have it on disk as the event's origin says
 *
 * Pure: the log, the links and what is received stand behind functions. */
#ifndef CLUSTER_REPLICATION_REPLICATION_H
#define CLUSTER_REPLICATION_REPLICATION_H

#include "base/event/event.h"
#include "base/event/hole.h"
#include "base/event/order.h"
#include "base/event/vector.h"
#include "cluster/link/link.h"

/* An origin whose events do not come although the peer has them is asked for
 * again, of another if there is one. */
#define REPLICATION_RETRY_MS 2000

/* How long nothing is given up because a member has no link. */
#define REPLICATION_PATIENCE_MS 5000

/* Events of origins beyond so many are not asked for, until the log has pruned
 * others: our own always have room, and a floor. */
#define REPLICATION_ORIGINS_MAX (VECTOR_ORIGINS_MAX - EVENT_COPIES_MAX - 1)

/* How much of the log is read in one go. */
#define REPLICATION_PAGE_BYTES (128 * 1024)

/* One record of the log: `bytes` is all of it, as storage/log/record has it. */
struct replication_record {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    bool gone; /* it stands for what left the log (base/event/event.h) */
    bool base; /* the events before it may have been trimmed */
    struct bytes bytes;
};

#define REPLICATION_STAND_IN_BYTES_MAX 320

/* Holes that are asked for at once. */
#define REPLICATION_HOLES_MAX 64

/* What replication is given of the world. None of these may call replication;
 * what they are handed is borrowed until they return. */
struct replication_options {
    uint64_t identity; /* this node's */
    void *context;     /* of the functions */

    /* What is on disk, visible or not, and up to where of each origin events
     * have left the log. */
    void (*have)(void *context, struct vector *ret);
    void (*low_water)(void *context, struct vector *ret);

    /* What readers can see when replication starts; it counts as safe. */
    void (*visible)(void *context, struct vector *ret);

    /* The place from which on all stands that follows `after`; at most a few
     * records too early. */
    uint64_t (*seek)(void *context, const struct vector *after);

    /* Visit records from place `from` on until `visit` returns false, about
     * `bytes_max` of them, and at least one if there is one. RC_IO. */
    int (*read)(void *context,
                uint64_t from,
                size_t bytes_max,
                bool (*visit)(void *visitor,
                              const struct replication_record *r),
                void *visitor);

    /* Write a stand-in into `room` for the `hole` before a record of the base,
     * and return a view of it. It may cover only the start of the hole, and
     * then lowers hole->sequence. Empty: one of the events may be a damaged
     * record, which another peer has. It may be NULL if no record is of the
     * base. */
    struct bytes (*stand_in)(void *context,
                             struct replication_record *hole,
                             uint8_t room[REPLICATION_STAND_IN_BYTES_MAX]);

    /* Each origin's last visible record in the base; it counts as safe. */
    void (*base)(void *context, struct vector *ret);

    /* Events that came, to be appended; replication_committed() follows when
     * they are on disk. Those that do not follow what is there are dropped, and
     * asked for again. */
    void (*store)(void *context, const struct peer_events *events);

    /* What the committer asks for; read by replication_committed(). Eager
     * events are returned once, and the caller frees them; else NULL. */
    struct order_request (*request)(void *context,
                                    struct order_eager **ret_eager);

    /* As log_holders(); called only during a doubt. */
    bool (*holders)(void *context, struct vector *ret);

    /* The last event of a two-copy origin that the log has, or may still get
     * from an earlier call of `store`. */
    uint64_t (*received)(void *context, uint64_t origin);

    /* Events of `origin` after `from`, up to and with `to`, are not to be had
     * of anybody in reach. To be taken when all up to `from` is there. */
    void (*skip)(void *context, uint64_t origin, uint64_t from, uint64_t to);

    /* Fill in the damaged values and the namespaces of a gap that is about to
     * be sent; and note those of a peer's gap (storage/log/log_placeholder.h,
     * log_loss.h). */
    void (*find_damaged)(void *context, struct peer_gap *gap);
    void (*note_damaged)(void *context, const struct peer_gap *gap);

    /* A peer has events of `origin` after `from`, up to and with `to`, which
     * are not here and never will be: the origin's node was set back to an
     * older copy of its log, and went on before anybody told it of them. */
    void (*forked)(void *context, uint64_t origin, uint64_t from, uint64_t to);

    /* Whether this node wants a partition that it does not list yet. */
    bool (*wants_partition)(void *context, uint64_t origin);

    /* A link has opened to a node that has this, and its floor. */
    void (*opened)(void *context, uint64_t node, const struct vector *have);

    /* The next four are for replication_stale.c. This one is
     * as log_loss_forgotten(). */
    void (*forgotten)(void *context,
                      const struct vector *heard,
                      struct vector *ret);

    /* As log_stale_describe() and log_stale_judge(). False: the log has yet to
     * apply the catalog, so it may not know all values. */
    bool (*describe)(void *context,
                     const struct replication_record *record,
                     bool pending,
                     struct buffer *question);
    bool (*judge)(void *context,
                  struct bytes question,
                  struct buffer *verdicts);

    /* End these values; replication_committed() follows if that succeeds. */
    void (*drop)(void *context, const uint64_t *places, size_t count);

    /* The holes that are known now and should be filled, up to `max`; asked
     * about twice a second, when those named before are filled or given up. */
    size_t (*holes)(void *context, struct hole *ret, size_t max);

    /* What a peer has of a hole, unchecked. */
    void (*repair)(void *context,
                   const struct hole *hole,
                   const struct peer_events *events);

    /* Called before each EVENTS or GAP frame for `node`, and may send on its
     * link. False: the frame waits for replication_pump(). May be NULL. */
    bool (*may_stream)(void *owner, uint64_t node);
    void *owner;
};

struct replication;
struct replication_peer;

struct replication *replication_new(const struct replication_options *options);
void replication_free(struct replication *r); /* accepts NULL */

/* The link to `hello->node` is open; our own HELLO told the peer that we have
 * `told`. The link stays the caller's, and open until replication_close(),
 * which frees the peer. */
struct replication_peer *replication_open(struct replication *r,
                                          uint64_t now_ms,
                                          struct link *link,
                                          const struct peer_hello *hello,
                                          const struct vector *told);
void replication_close(struct replication *r,
                       uint64_t now_ms,
                       struct replication_peer *peer);

/* Whether somebody who lives has no link yet, and may have what all others
 * lack: nothing is skipped then for REPLICATION_PATIENCE_MS. */
void replication_await(struct replication *r, bool somebody);

/* What a peer says: HAVE, SAFE, WANT, STOP, EVENTS, GAP, FETCH and FETCHED;
 * ASK, GRANT and NOTED; FORGOTTEN, CHECK and CHECKED. Others are let be. */
void replication_frame(struct replication *r,
                       uint64_t now_ms,
                       struct replication_peer *peer,
                       const struct peer_frame *frame);

/* Bytes have come from the peer. While they do it is not cut off, however much
 * stands before the response that we wait for. */
void replication_heard(struct replication_peer *peer, uint64_t now_ms);

/* Our log has grown, or the committer has a request: tell the others, and
 * stream on. */
void replication_committed(struct replication *r, uint64_t now_ms);

/* The link has room again: tell and send what had none. */
void replication_pump(struct replication *r, struct replication_peer *peer);

/* Ask again for what does not come, and for what is damaged; call it about
 * twice a second. */
void replication_tick(struct replication *r, uint64_t now_ms);

/* Let promises to peers expire. Due at the deadline, which
 * may be MOMENT_NEVER. */
void replication_expire(struct replication *r, uint64_t now_ms);
uint64_t replication_lease_deadline_ms(const struct replication *r);

/* What the committer must store before it names an event. `members` counts this
 * node and those without a link. */
void replication_lease_state(const struct replication *r,
                             size_t members,
                             struct order_state *ret);

/* What a peer was last heard to have on disk. Valid until the next call that is
 * not const, as is what follows. */
const struct vector *replication_peer_have(const struct replication_peer *peer);

/* The same of a node when its last link closed. NULL: none has, or the links of
 * REPLICATION_PARTED_MAX other nodes have closed since. */
#define REPLICATION_PARTED_MAX 64
const struct vector *replication_parted_have(const struct replication *r,
                                             uint64_t node);

/* The events that have enough copies once they are in this log, and may be
 * acknowledged then: own events count once the peers that hold a lease know of
 * them. It may be less than at an earlier call. */
void replication_releasable(const struct replication *r, struct vector *ret);

/* Whether this node may have values whose removals its peers have forgotten.
 * While it does, call the second after every input. `awaits`: a live member has
 * no link yet. */
bool replication_stale_is_active(const struct replication *r);
void replication_check_values(struct replication *r,
                              uint64_t now_ms,
                              bool awaits);

/* Whether we have all that the peers had when their links opened, except for
 * partitions that we do not want, and are not stale. */
bool replication_caught_up(const struct replication *r);

/* Whether the peer has held an event for `lag_ms` that we want and lack. With
 * `presumed`, that is true until it is disproved, and otherwise false until it
 * is proved. `late`: what the peer announces is delayed, which counts as a lag.
 * Call it several times in `lag_ms`. */
bool replication_lags(const struct replication *r,
                      struct replication_peer *peer,
                      uint64_t now_ms,
                      uint64_t lag_ms,
                      bool presumed,
                      bool late);

/* How many peers can have our next event on disk: all whose link is open, but
 * those who have events that we lack of an origin that we use, which we must
 * take first, and those who know so many origins that they take no other. */
size_t replication_takers(const struct replication *r);

/* Whether there are peers and none of them takes events of ours, as all know so
 * many origins: whoever is not our own client would never see them. */
bool replication_shut_out(const struct replication *r);

#endif
