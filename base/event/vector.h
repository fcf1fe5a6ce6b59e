/* SPDX-License-Identifier: Apache-2.0 */
/* A version vector: of each origin, the highest sequence that is had. Because
 * the events of an origin are only ever taken in order, a vector says all that
 * somebody has. An origin that is not listed is had up to the floor (see
 * below), and without one not at all. */
#ifndef BASE_EVENT_VECTOR_H
#define BASE_EVENT_VECTOR_H

#include "base/buffer.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A cluster has few nodes, but in a day it may have had hundreds. Origins of
 * which nothing more can come are forgotten (storage/upkeep/log_prune.c): in
 * their place is one entry, the floor, up to which all origins are had that are
 * not listed. An origin that is listed may be had less far than the floor. */
#define VECTOR_ORIGINS_MAX 512
#define VECTOR_FLOOR UINT64_C(0)

struct vector_entry {
    uint64_t origin;
    uint64_t sequence;
};

/* Plain memory: copied by assignment, or by vector_copy() where it happens
 * often. Entries are in order of their origins. */
struct vector {
    size_t count;
    struct vector_entry entries[VECTOR_ORIGINS_MAX];
};

/* The highest sequence that is had of `origin`: as listed, else the floor; 0:
 * nothing is had. */
uint64_t vector_get(const struct vector *v, uint64_t origin);

/* The same without a search, for who goes through another vector: each origin
 * is higher than the one before. `*at` is 0 for the first. */
uint64_t vector_get_next(const struct vector *v, size_t *at, uint64_t origin);

/* Whether `origin` is listed, be it with 0. */
bool vector_knows(const struct vector *v, uint64_t origin);

/* Have `origin` up to `sequence`, unless it is had further already. False,
 * changing nothing, when there is no room for another origin. */
bool vector_raise(struct vector *v, uint64_t origin, uint64_t sequence);

/* List `origin` with exactly `sequence`; false, changing nothing, when there is
 * no room for it. */
bool vector_set(struct vector *v, uint64_t origin, uint64_t sequence);

/* Take `origin` off the list: it is had up to the floor from then on. */
void vector_remove(struct vector *v, uint64_t origin);

/* Have all that `other` lists, and its floor, besides what is had already. What
 * there is no room for is left out, without a word. */
void vector_merge(struct vector *v, const struct vector *other);

/* Take out the origins that `other` does not list and whose sequence is not
 * over its floor: `other` has forgotten them. */
void vector_shed(struct vector *v, const struct vector *other);

/* As vector_shed(), and have the floor of `other`, so that what was taken out
 * is had still. Partitions that `other` does not list are taken out too. */
void vector_prune(struct vector *v, const struct vector *other);

/* Lower what is listed to what `other` has of each origin, the floor too. */
void vector_limit(struct vector *v, const struct vector *other);

/* Have only what both have. An origin without room is had up to the floor. */
void vector_intersect(struct vector *v, const struct vector *other);

/* Lower all that is listed to `sequence` at most, the floor too. */
void vector_cap(struct vector *v, uint64_t sequence);

/* Whether `a` has all that `b` lists: what is below a floor alone, nobody gets
 * any more. */
bool vector_covers(const struct vector *a, const struct vector *b);

/* The same for the origins of nodes alone. */
bool vector_covers_nodes(const struct vector *a, const struct vector *b);

/* Take out the partitions: the origins with an engine's sequence (event.h). */
void vector_remove_partitions(struct vector *v);

/* Whether each covers the other. They may still differ in their floors. */
bool vector_equal(const struct vector *a, const struct vector *b);

/* A copy in no more memory than its entries take, to be freed: a node holds
 * many. It may be read and be copied by vector_copy(), but neither changed nor
 * assigned, which reaches past its end. */
struct vector *vector_compact(const struct vector *v);

/* As assignment, of the entries that there are alone. `from` may be compact,
 * `to` may not. */
void vector_copy(struct vector *to, const struct vector *from);

/* How many bytes from its start mean something: what is behind them may be
 * anything, so vectors are not compared by memcmp(). */
size_t vector_bytes(const struct vector *v);

/* An entry is stored and sent as its origin and its sequence, each as
 * buffer_u64() writes it. vector_take_entry() returns false if `rest` has no
 * whole entry. */
bool vector_take_entry(struct bytes *rest, struct vector_entry *ret);
void vector_put_entry(struct buffer *out, struct vector_entry entry);
void vector_put_entries(struct buffer *out,
                        const struct vector_entry *entries,
                        size_t count);

#endif
