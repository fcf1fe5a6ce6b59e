/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of this folder share. The store's lock protects all
 * of it, and the callers of the functions below hold that lock. */
#ifndef CLUSTER_RESUME_RESUME_PRIVATE_H
#define CLUSTER_RESUME_RESUME_PRIVATE_H

#include "base/buffer.h"
#include "base/check.h"
#include "base/container/heap.h"
#include "base/container/map.h"
#include "base/guard.h"
#include "base/moment.h"
#include "cluster/resume/resume_types.h"

#include <stdatomic.h>

/* The nodes that hold a record besides its writer. */
#define RESUME_HOMES 2

/* A piece for a link or the file ends after so many bytes, or changes. */
#define RESUME_PIECE_BYTES ((size_t)32 << 10)
#define RESUME_PIECE_CHANGES 4096

/* A record as the nodes exchange it. */
struct resume_version {
    struct resume_record record;
    uint64_t stamp;
    uint64_t node;        /* that wrote it */
    uint64_t first_claim; /* the stamp of the first record; 0: unknown */
    uint64_t asked;       /* these two only rise within a claim */
    uint64_t answered;
};

/* An element of the list of changes: a copy, or a reader's place. */
struct resume_change {
    struct list node;
    uint64_t edition; /* 0: a reader's place */
};

/* A copy is *attached* to a mark only while the mark's source sends this node
 * every change of that record before it moves the mark. */
struct resume_mark {
    struct list node; /* in its source */
    struct resume_peer *source;
    uint64_t owner;
    uint64_t written_ms;
    uint64_t edition; /* 0: its value has not arrived */
    struct vector *at;
    size_t attached;
    bool stale; /* see resume_copy_detach() */
};

struct resume_principal {
    struct map_node node;
    struct list ended; /* its copies that are neither attached nor expired */
    size_t records;
    size_t bytes;
    size_t open_bytes;
    uint64_t claimed_ms; /* the time of its latest claim */
};

#define RESUME_NOTIFY_ALL UINT64_MAX

struct resume_copy {
    struct resume_change change;
    uint64_t push_edition;    /* of the last change that this node must send */
    struct resume_copy *next; /* in its slot */
    struct resume_version version;
    struct vector *at;
    struct resume_mark *mark; /* NULL: it is not attached */
    struct resume_principal *principal;
    uint64_t notify; /* a node that needs the record, home or not; or 0 */

    /* Unless it is attached. */
    struct list queue;       /* in `ended` or `expired` */
    struct heap_node review; /* by Unix time */
};

struct resume_query {
    struct resume_key key;
    bool siblings;
    uint64_t ticket;
    uint64_t asked_ms;
};

struct resume_peer {
    struct list node;
    uint64_t id;
    bool member; /* of the view; only the file names other peers */
    bool linked;
    uint64_t unlinked_ms; /* 0 until the first tick without a link */
    struct list marks;

    /* This node has the peer's stream up to that edition. */
    uint64_t stream;
    uint64_t edition;

    /* The rest belongs to the current link. */
    uint64_t view;     /* for which the peer has sent all; 0: none yet */
    uint64_t complete; /* its resume_homes_complete() */
    uint64_t complete_sent;

    struct resume_change place; /* in the list once the stream has begun */
    uint64_t synced;  /* the peer has been sent all up to this edition */
    uint64_t began;   /* the edition at which the stream started over, or 0 */
    bool restarts;    /* the stream must start over */
    bool caught_up;   /* at least once since the stream began */
    bool owes_synced; /* changes have been sent since then */

    struct buffer out;     /* items that wait for a frame */
    struct buffer sent_at; /* the last position in each direction */
    struct buffer heard_at;
    struct buffer queries;  /* struct resume_query; they await a response */
    size_t queries_sent;    /* of those */
    struct buffer requests; /* the peer's queries */
    bool paced;             /* its next frame counts against the rate */
    bool due;               /* only the hub's thread uses it */
};

struct resume_store {
    struct guard guard;
    bool wakes; /* the guard is to report a change */
    uint64_t seed;
    uint64_t wall_ms; /* of the last tick */

    struct resume_copy **slots; /* by group */
    size_t slot_count;          /* in use */
    size_t slot_mask;           /* the allocated ones, minus 1 */
    size_t copy_count;
    struct list changes;
    uint64_t edition;
    uint64_t forgotten; /* the highest push_edition of a deleted copy */
    struct resume_store_stat stat;
    size_t lost;

    /* The source of deleted marks whose copies are not all detached yet. It is
     * not among the peers, and never linked. */
    struct resume_peer former;
    size_t detach_slot;

    /* For resume_room.c. */
    atomic_size_t bytes_max;
    struct map principals;
    struct resume_principal *largest; /* by resume_ended_bytes(), roughly */
    struct list expired;
    struct heap reviews;
    struct resume_change oldest; /* only attached copies precede it */
    uint64_t aged;               /* an edition from at least a second ago */
    uint64_t aging;
    uint64_t aging_ms;

    struct list peers; /* with `self` */
    struct resume_peer *self;
    uint64_t view; /* a hash of the members */
    size_t member_count;
    uint64_t links_changed_ms; /* 0 until the next tick */
    bool leaving;

    /* It changes with the run and the view. `self` has that of the file. */
    uint64_t stream;
    uint64_t ticket;
    atomic_bool pending; /* peers are to be sent something */
    uint64_t paid_ms;    /* only the hub's thread uses these three */
    uint64_t flushed_ms;
    size_t changes_read; /* see resume_link_is_paused() */

    struct {
        struct resume_change place;
        uint64_t passed; /* the edition at that place, or of a rewrite */
        uint64_t synced;
        uint64_t saved;
        bool used;          /* there has been something to save */
        bool saving;        /* a save has begun and not succeeded */
        struct buffer held; /* marks that await their records */
        bool outdated; /* it lacks a change that is no longer in the list */
        _Atomic enum resume_store_unsaved unsaved;
        struct buffer unknown; /* entries of a later release */

        /* While it is read. */
        bool loading;
        bool foreign; /* a node with another ID has written it */
        uint64_t format;
        uint64_t window_ms;
        uint64_t push_edition;
        struct resume_peer *peer;
    } file;
};

static inline void resume_lock(struct resume_store *s)
{
    guard_lock(&s->guard);
}

static inline void resume_unlock(struct resume_store *s)
{
    bool wakes = s->wakes;

    s->wakes = false;
    guard_unlock(&s->guard, wakes);
}

static inline void resume_wake_links(struct resume_store *s)
{
    if (!s->pending) {
        s->pending = s->wakes = true;
    }
}

static inline void resume_wake_file(struct resume_store *s,
                                    enum resume_store_unsaved level)
{
    if (s->file.used && s->file.unsaved < level) {
        s->file.unsaved = level;
        s->wakes = true;
    }
}

static inline size_t resume_ended_bytes(const struct resume_principal *p)
{
    return p != NULL ? p->bytes - p->open_bytes : 0;
}

static inline struct resume_peer *resume_peer_at(struct list *node)
{
    return list_entry(node, struct resume_peer, node);
}

/* resume_homes.c: which nodes hold a record. */

/* The same for all keys of a group, and on all nodes. */
uint64_t resume_homes_hash(struct resume_key key);

/* Whether `node` is among the first `count` members for that key, if `except`
 * is left out. */
bool resume_homes_ranks(const struct resume_store *s,
                        struct resume_key key,
                        uint64_t node,
                        uint64_t except,
                        size_t count);
bool resume_homes_include(const struct resume_store *s,
                          const struct resume_version *v,
                          uint64_t node);
struct resume_peer *resume_homes_find(const struct resume_store *s,
                                      uint64_t node);

/* The view, if every member is linked and has sent what belongs here; or 0. */
uint64_t resume_homes_complete(const struct resume_store *s);

/* resume_copy.c: the table of copies. */

/* The first copy of the key's group, or the one behind `after`. */
struct resume_copy *resume_copy_next(const struct resume_store *s,
                                     struct resume_key key,
                                     const struct resume_copy *after);
struct resume_copy *resume_copy_find(const struct resume_store *s,
                                     struct resume_key key);

/* Replace the content of `c`, or add a copy if it is NULL. */
struct resume_copy *resume_copy_set(struct resume_store *s,
                                    struct resume_copy *c,
                                    const struct resume_version *v,
                                    const struct vector *at,
                                    struct resume_mark *mark);
void resume_copy_delete(struct resume_store *s, struct resume_copy *c);

/* Keep a copy that is not attached for a while, even if it is surplus. */
void resume_copy_defer(struct resume_store *s, struct resume_copy *c);

/* Have this node send the copy to its homes, and to `notify` unless it is 0. */
void resume_copy_push(struct resume_store *s,
                      struct resume_copy *c,
                      uint64_t notify);

/* The copy with the time and position of its mark. `ret_at` may be NULL. */
struct resume_version resume_copy_read(const struct resume_copy *c,
                                       struct vector *ret_at);
uint64_t resume_copy_expiry_ms(const struct resume_record *record);

/* Put a reader before all changes, and move it past the next copy. */
void resume_copy_rewind(struct resume_store *s, struct resume_change *place);
struct resume_copy *resume_copy_pass(struct resume_store *s,
                                     struct resume_change *place);

struct resume_mark *resume_copy_mark(struct resume_peer *source,
                                     uint64_t owner,
                                     bool create);
void resume_copy_set_mark(struct resume_store *s,
                          struct resume_mark *mark,
                          uint64_t written_ms,
                          const struct vector *at);

/* Delete the source's marks, or only the stale ones. Their copies keep the
 * last time and position, and expire from then on. In a large table, the marks
 * pass to `former` until resume_copy_detach_more() has found those copies. */
void resume_copy_detach(struct resume_store *s,
                        struct resume_peer *source,
                        bool all);

/* Detach some copies of `former`. Returns whether more are left. */
bool resume_copy_detach_more(struct resume_store *s);

bool resume_copy_parse_position(struct bytes rest, struct vector *ret);

/* resume_room.c: what has to go. The first returns whether more is due. */
bool resume_room_tick(struct resume_store *s, struct moment now);

/* Returns how many copies the group still has. */
size_t resume_room_trim_group(struct resume_store *s, struct resume_key key);

/* resume_merge.c. An open record follows the marks of `source`, unless that is
 * NULL. Returns the key's copy. */
struct resume_copy *resume_merge(struct resume_store *s,
                                 struct resume_version v,
                                 const struct vector *at,
                                 struct resume_peer *source);

/* resume_view.c: the peers. The first adds one if needed, but not as member. */
struct resume_peer *resume_view_peer(struct resume_store *s, uint64_t node);
void resume_view_unlink(struct resume_store *s, struct resume_peer *p);
void resume_view_remove(struct resume_store *s, struct resume_peer *p);

/* Call it after members were added or removed. */
void resume_view_update(struct resume_store *s);
void resume_view_tick(struct resume_store *s, uint64_t now_ms);

#endif
