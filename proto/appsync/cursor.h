/* SPDX-License-Identifier: Apache-2.0 */
/* A cursor: a reader's place as opaque text, valid on every node. It is a
 * version vector (base/event/vector.h): of each origin, up to where its events
 * have been seen. Not bound to a channel: a cursor got on one may be used on
 * another, and one stream of several channels needs but one.
 *
 *     base64url, without padding, of
 *         u8   version, 1
 *         for each origin, ascending:  u64 origin, u64 sequence
 *         u32  checksum of all before it
 *
 * Integers are little-endian. The other members of a `struct cursor` are
 * written as entries with reserved origins, which cursor.c describes.
 *
 * A *position* is the vector that a node keeps for a reader. Behind its origins
 * it may have pending checks (src/node/scope/scope_check.h).
 *
 * A reader of values begins with a *snapshot*, which gives it the present value
 * of each channel (src/node/replay/replay_latest.h). Until that is complete, it
 * has a second vector beside its position: the events that the node had when
 * the snapshot began. The reader needs no removal among those. That vector is
 * called `snapshot` everywhere, and is empty for every other reader. */
#ifndef PROTO_APPSYNC_CURSOR_H
#define PROTO_APPSYNC_CURSOR_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/rc.h"

#define CURSOR_BYTES_MAX (1 + 16 * VECTOR_ORIGINS_MAX + 4)
#define CURSOR_TEXT_MAX ((CURSOR_BYTES_MAX * 4 + 2) / 3)

/* The entries of a position from this origin on are its pending checks. */
#define CURSOR_CHECKS (EVENT_ORIGIN_MAX - 255)
#define CURSOR_CHECK_BITS 31
#define CURSOR_CHECK_MASK ((UINT64_C(1) << CURSOR_CHECK_BITS) - 1)

#define CURSOR_ENDED_MAX 40
#define CURSOR_PROCESS_MIN 2

/* What a reader knows of ended values (src/node/replay/replay_ended.h). */
struct cursor_ended {
    uint64_t incomplete; /* names the damage beside which it has read, or 0 */
    uint64_t told_ms;    /* it may lack the `null`s since then; 0: see stamps */
    size_t count;
    struct cursor_stamp {
        uint64_t process;
        uint64_t stamp;
    } stamps[CURSOR_ENDED_MAX];
};

/* A *table* keeps cursors short in a cluster that has replaced many nodes. It
 * is an immutable list of origins with their last sequences, oldest first. Most
 * cursors agree with it for long runs of origins, and a *folded* cursor has the
 * runs in place of those origins. It covers exactly the same events, so a node
 * may return with more events than the table says. */
struct cursor_table {
    uint64_t id; /* below 2^60; 0: there is no table */
    size_t count;
    struct vector_entry entries[VECTOR_ORIGINS_MAX];
};

/* A fold takes up to so many entries, and replaces at least as many. */
#define CURSOR_FOLD_ENTRIES 8

struct cursor_fold {
    uint64_t table;  /* its ID */
    uint64_t shared; /* a sequence that many origins have, or 0 */
    uint64_t runs[CURSOR_FOLD_ENTRIES - 2];
};

struct cursor {
    struct vector at;       /* a position without pending checks */
    struct vector snapshot; /* empty unless its reader is within a snapshot */
    struct cursor_ended ended;

    /* For the first entries of `at` (src/node/scope/scope_check.h); 0: none. */
    size_t check_count;
    uint32_t checks[VECTOR_ORIGINS_MAX];

    const struct cursor_table *table; /* to fold the text with; may be NULL */
    bool folded; /* it was decoded, and lacks the origins in `fold` */
    struct cursor_fold fold;
};

/* The `snapshot` of a reader that is within none: an empty vector. */
extern const struct vector cursor_no_snapshot;

/* Empty every member but `at`. */
static inline void cursor_clear(struct cursor *c)
{
    c->ended.incomplete = c->ended.told_ms = 0;
    c->snapshot.count = c->ended.count = c->check_count = 0;
    c->table = NULL;
    c->folded = false;
}

/* Append the text, of at most CURSOR_TEXT_MAX characters that need no escapes
 * in JSON or a URL. Checks and stamps without room are left out. */
void cursor_encode(const struct cursor *c, struct buffer *out);

/* RC_MALFORMED: not such a text, or a character of it was changed.
 * RC_UNSUPPORTED: whole, but of a later version. */
int cursor_decode(struct bytes text, struct cursor *ret);

/* The same for a bare vector, as nodes store and exchange it. */
void cursor_print(const struct vector *v, struct buffer *out);
int cursor_parse(struct bytes text, struct vector *ret);

/* Add the origins of a fold to copies of its cursor's two vectors. False: it
 * does not fit the table that it names. */
bool cursor_expand(const struct cursor_fold *fold,
                   const struct cursor_table *table,
                   struct vector *at,
                   struct vector *snapshot);

/* How many entries it takes. */
static inline size_t cursor_ended_size(const struct cursor_ended *e)
{
    return e->count + (e->incomplete != 0) + (e->told_ms != 0);
}

/* A `stamp` of 0 removes that of the process. The oldest stamps make room. */
void cursor_set_stamp(struct cursor_ended *e, uint64_t process, uint64_t stamp);

/* A cursor's text and a resume record have a single list of entries, in which
 * those of the snapshot follow the position's, with a bit set in their origins.
 * Only the code that writes and reads those two formats may use such a list.
 *
 * cursor_join() makes the list. It leaves out the snapshot's entries that have
 * no room, so that the reader may be reset sooner. cursor_split() moves the
 * snapshot out of `list`, which is the position afterwards. */
void cursor_join(const struct vector *at,
                 const struct vector *snapshot,
                 struct vector *ret_list);
void cursor_split(struct vector *list, struct vector *ret_snapshot);

/* As vector_compact(), for a position and its snapshot. Freeing the result also
 * frees `*ret_snapshot`, which takes no memory if it is empty. */
struct vector *cursor_compact(const struct vector *at,
                              const struct vector *snapshot,
                              const struct vector **ret_snapshot);

/* A position's pending checks, by their partitions' indexes in its scope. */
bool cursor_has_pending(const struct vector *at);
uint64_t cursor_pending(const struct vector *at, size_t index);
void cursor_set_pending(struct vector *at, size_t index, uint64_t value);
void cursor_clear_pending(struct vector *at);

#endif
