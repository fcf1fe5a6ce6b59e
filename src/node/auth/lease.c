/* SPDX-License-Identifier: Apache-2.0 */
/* Leases by their terms, and in the order of their ends. */
#include "src/node/auth/lease.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/container/array.h"
#include "src/node/auth/grant_user.h"

#include <stddef.h>
#include <stdlib.h>

struct lease_doubt {
    struct heap_node due;
    struct lease *lease;
    struct buffer question;
};

struct lease {
    struct map_node node;
    struct heap_node end;
    struct lease_holder *first[LEASE_KIND_COUNT]; /* of a ring each, or NULL */
    struct grant_terms terms;
    struct lease_doubt *doubt; /* may be NULL */
    enum problem problem;      /* of its end */
    uint32_t row;
    uint32_t references; /* the table's, and one for each holder's `ended` */
    uint8_t user_len;
    char user[];
};

/* A search by name reads this dense array instead of every lease. An index
 * would take four list nodes for each lease, as many leases can share a name.
 */
struct lease_row {
    struct lease *lease;
    uint16_t names[GRANT_NAME_COUNT]; /* their low bits */
};
_Static_assert(GRANT_NAME_COUNT == 4, "lease_review() compares one word");

void lease_table_init(struct lease_table *t, uint64_t seed)
{
    *t = (struct lease_table){0};
    map_init(&t->leases, seed);
    heap_init(&t->ends);
    heap_init(&t->doubts);
}

void lease_table_done(struct lease_table *t)
{
    check(t->leases.count == 0);
    map_done(&t->leases);
    heap_done(&t->ends);
    heap_done(&t->doubts);
    free(t->rows);
}

void lease_holder_init(struct lease_holder *h)
{
    h->ended = NULL;
    h->lease = NULL;
}

/* The last name is no part of the key. It follows from the credential, except
 * for an authorizer's user, whom a denial or a failure does not name. */
static struct bytes key_of(const struct grant_terms *terms)
{
    return bytes_of(terms, offsetof(struct grant_terms, names[GRANT_OTHER]));
}

static struct lease *find(const struct lease_table *t,
                          const struct grant_terms *terms)
{
    return (void *)map_find(&t->leases, key_of(terms));
}

bool lease_exists(const struct lease_table *t, const struct grant_terms *terms)
{
    return find(t, terms) != NULL;
}

static struct lease *lease_new(const struct grant *grant)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    struct bytes user = grant_user(grant, room);
    struct lease *lease = alloc_zero(sizeof(*lease) + user.len);

    lease->terms = grant->terms;
    lease->references = 1;
    lease->user_len = (uint8_t)user.len;
    memcpy(lease->user, user.data, user.len);
    return lease;
}

static void unref(struct lease *lease)
{
    if (lease != NULL && --lease->references == 0) {
        free(lease);
    }
}

static struct lease *lease_of(struct lease_table *t, const struct grant *grant)
{
    struct lease *lease = find(t, &grant->terms);

    if (lease != NULL) {
        return lease;
    }
    lease = lease_new(grant);
    lease->problem = grant->terms.mode == AUTH_API_KEY ? PROBLEM_KEY_ENDED
                                                       : PROBLEM_TOKEN_ENDED;
    lease->row = (uint32_t)t->leases.count;
    t->rows = ARRAY_GROW(t->rows, lease->row, &t->row_capacity);
    t->rows[lease->row].lease = lease;
    for (int i = 0; i < GRANT_NAME_COUNT; i++) {
        t->rows[lease->row].names[i] = (uint16_t)grant->terms.names[i];
    }
    map_insert(&t->leases, &lease->node, key_of(&lease->terms));
    heap_node_init(&lease->end);
    if (grant->terms.end_ms != MOMENT_NEVER) {
        heap_insert(&t->ends, &lease->end, grant->terms.end_ms);
    }
    if (grant->question.len > 0) {
        struct lease_doubt *doubt = lease->doubt = alloc_raw(sizeof(*doubt));

        doubt->lease = lease;
        buffer_init(&doubt->question, grant->question.len);
        buffer_append(&doubt->question, buffer_view(&grant->question));
        heap_node_init(&doubt->due);
        heap_insert(&t->doubts, &doubt->due, grant->doubt_ms);
    }
    return lease;
}

void lease_release(struct lease_table *t, struct lease_holder *h)
{
    struct lease *lease = h->lease;
    bool held = false;

    if (lease == NULL) {
        unref(h->ended);
        h->ended = NULL;
        return;
    }
    for (int i = 0; i < LEASE_KIND_COUNT; i++) {
        if (lease->first[i] == h) {
            lease->first[i] =
                list_empty(&h->node)
                    ? NULL
                    : list_entry(h->node.next, struct lease_holder, node);
        }
        held |= lease->first[i] != NULL;
    }
    list_remove(&h->node);
    lease_holder_init(h);
    if (held) {
        return;
    }
    if (lease->doubt != NULL) {
        heap_remove(&t->doubts, &lease->doubt->due);
        buffer_wipe(&lease->doubt->question);
        free(lease->doubt);
    }
    map_remove(&t->leases, &lease->node);
    t->rows[lease->row] = t->rows[t->leases.count];
    t->rows[lease->row].lease->row = lease->row;
    heap_remove(&t->ends, &lease->end);
    unref(lease);
}

void lease_hold(struct lease_table *t,
                struct lease_holder *h,
                enum lease_kind kind,
                const struct grant *grant)
{
    struct lease *lease = lease_of(t, grant);

    if (h->lease == lease) {
        return;
    }
    lease_release(t, h);
    h->lease = lease;
    list_init(&h->node);
    if (lease->first[kind] == NULL) {
        lease->first[kind] = h;
    } else {
        list_push_back(&lease->first[kind]->node, &h->node);
    }
}

const struct grant_terms *lease_terms(const struct lease_holder *h)
{
    return h->lease != NULL ? &h->lease->terms : NULL;
}

bool lease_is_of(const struct lease_holder *h, const struct grant *grant)
{
    return bytes_equal(key_of(&h->lease->terms), key_of(&grant->terms));
}

struct bytes lease_question(const struct lease_holder *h)
{
    return h->lease != NULL && h->lease->doubt != NULL
               ? buffer_view(&h->lease->doubt->question)
               : bytes_of(NULL, 0);
}

struct bytes lease_user(const struct lease_holder *h, uint8_t *ret_mode)
{
    const struct lease *lease = h->lease != NULL ? h->lease : h->ended;

    if (lease == NULL) {
        return bytes_of(NULL, 0);
    }
    *ret_mode = (uint8_t)lease->terms.mode;
    return bytes_of(lease->user, lease->user_len);
}

static uint64_t first_ms(const struct heap *heap)
{
    return heap->count == 0 ? MOMENT_NEVER : heap_first(heap)->due;
}

uint64_t lease_next_ms(const struct lease_table *t)
{
    return first_ms(&t->ends);
}

uint64_t lease_next_doubt_ms(const struct lease_table *t)
{
    return first_ms(&t->doubts);
}

static void end_now(struct lease_table *t,
                    struct lease *lease,
                    enum problem problem)
{
    lease->problem = problem;
    heap_remove(&t->ends, &lease->end);
    heap_insert(&t->ends, &lease->end, 0);
}

void lease_review(struct lease_table *t,
                  uint64_t name,
                  enum problem (*objection)(void *context,
                                            const struct grant_terms *terms),
                  void *context)
{
    const uint64_t ones = UINT64_C(0x0001000100010001);

    for (size_t n = 0; n < t->leases.count; n++) {
        struct lease_row *row = &t->rows[n];
        uint64_t lanes;
        enum problem problem;

        /* Compare all four at once: an equal name leaves a lane of zeros. */
        memcpy(&lanes, row->names, sizeof(lanes));
        lanes ^= ones * (uint16_t)name;
        if ((name == 0 || ((lanes - ones) & ~lanes & ones << 15) != 0) &&
            (problem = objection(context, &row->lease->terms)) !=
                PROBLEM_NONE) {
            end_now(t, row->lease, problem);
        }
    }
}

const struct grant_terms *lease_take_doubt(struct lease_table *t,
                                           struct moment now,
                                           struct bytes *ret_question)
{
    struct lease_doubt *doubt = (void *)heap_first(&t->doubts);

    if (doubt == NULL || doubt->due.due > now.wall_ms) {
        return NULL;
    }
    heap_remove(&t->doubts, &doubt->due);
    *ret_question = buffer_view(&doubt->question);
    return &doubt->lease->terms;
}

void lease_settle(struct lease_table *t,
                  const struct grant_terms *terms,
                  enum problem problem,
                  uint64_t doubt_ms)
{
    struct lease *lease = find(t, terms);

    if (lease != NULL && problem != PROBLEM_NONE) {
        end_now(t, lease, problem);
    } else if (lease != NULL) {
        uint64_t user = terms->names[GRANT_OTHER];

        if (user != 0) {
            lease->terms.names[GRANT_OTHER] = user;
            t->rows[lease->row].names[GRANT_OTHER] = (uint16_t)user;
        }
        heap_remove(&t->doubts, &lease->doubt->due);
        heap_insert(&t->doubts, &lease->doubt->due, doubt_ms);
    }
}

struct lease_holder *lease_take_ended(struct lease_table *t,
                                      struct moment now,
                                      enum lease_kind *ret_kind,
                                      enum problem *ret_problem)
{
    struct heap_node *first = heap_first(&t->ends);
    struct lease_holder *h;
    struct lease *lease;
    bool remembers;

    if (first == NULL || first->due > now.wall_ms) {
        return NULL;
    }
    lease = list_entry(first, struct lease, end);
    *ret_kind = LEASE_CLIENT;
    while (lease->first[*ret_kind] == NULL) {
        ++*ret_kind;
    }
    *ret_problem = lease->problem;
    h = lease->first[*ret_kind];
    remembers = *ret_kind <= LEASE_SUBSCRIPTION;
    lease->references += remembers;
    lease_release(t, h);
    h->ended = remembers ? lease : NULL;
    return h;
}
