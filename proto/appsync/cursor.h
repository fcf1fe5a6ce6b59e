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
 * A *position* is the part that a node keeps for a reader. It stays a single
 * vector, because resume records store and replicate it in that form. Behind
 * its origins it may have pending checks and a snapshot's vector. */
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

/* Within a snapshot of values, a position has a second vector behind the first
 * (src/node/fanout/replay_latest.h). Its origins have this bit. */
#define CURSOR_SNAPSHOT (EVENT_ORIGIN_MAX + 1)

#define CURSOR_ENDED_MAX 40
#define CURSOR_PROCESS_MIN 2

/* What a reader knows of ended values (src/node/fanout/replay_ended.h). */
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
    struct vector at; /* a position without pending checks */
    struct cursor_ended ended;

    /* For the first entries of `at` (src/node/scope/scope_check.h); 0: none. */
    size_t check_count;
    uint32_t checks[VECTOR_ORIGINS_MAX];

    const struct cursor_table *table; /* to fold the text with; may be NULL */
    bool folded; /* it was decoded, and `at` lacks the origins in `fold` */
    struct cursor_fold fold;
};

/* Empty every member but `at`. */
static inline void cursor_clear(struct cursor *c)
{
    c->ended.incomplete = c->ended.told_ms = 0;
    c->ended.count = c->check_count = 0;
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

/* Add the origins of a fold to its cursor's position. False: it does not fit
 * the table that it names. */
bool cursor_expand(const struct cursor_fold *fold,
                   const struct cursor_table *table,
                   struct vector *at);

/* Assert the invariants of a cursor that a node has made. For tests only,
 * because a client can send any other. */
void cursor_check(const struct cursor *c);

/* How many entries it takes. */
static inline size_t cursor_ended_size(const struct cursor_ended *e)
{
    return e->count + (e->incomplete != 0) + (e->told_ms != 0);
}

/* A `stamp` of 0 removes that of the process. The oldest stamps make room. */
void cursor_set_stamp(struct cursor_ended *e, uint64_t process, uint64_t stamp);

static inline bool cursor_in_snapshot(const struct vector *at)
{
    return at->count > 0 &&
           at->entries[at->count - 1].origin >= CURSOR_SNAPSHOT;
}

/* Turn a vector into a position that has it as its second, and no first. */
void cursor_make_second(struct vector *v);

/* Remove the second vector. With `merge`, the first then covers it too. */
void cursor_flatten(struct vector *at, bool merge);

/* A position's pending checks, by their partitions' indexes in its scope. */
bool cursor_has_pending(const struct vector *at);
uint64_t cursor_pending(const struct vector *at, size_t index);
void cursor_set_pending(struct vector *at, size_t index, uint64_t value);
void cursor_clear_pending(struct vector *at);

#endif
