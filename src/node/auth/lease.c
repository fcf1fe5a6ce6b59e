/* SPDX-License-Identifier: Apache-2.0 */
/* Leases by their terms, and in the order of their ends. */
#include "src/node/auth/lease.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"

#include <stdlib.h>

struct lease_doubt {
    struct heap_node due;
    struct lease *lease;
    struct buffer question;
};

struct lease {
    struct map_node node;
    struct heap_node end;
    struct list holders[LEASE_KIND_COUNT];
    struct grant_terms terms;
    struct lease_doubt *doubt; /* may be NULL */
    enum problem problem;      /* of its end */
};

void lease_table_init(struct lease_table *t, uint64_t seed)
{
    map_init(&t->leases, seed);
    heap_init(&t->ends);
    heap_init(&t->doubts);
    t->outlives_keys = false;
}

void lease_table_done(struct lease_table *t)
{
    check(t->leases.count == 0);
    map_done(&t->leases);
    heap_done(&t->ends);
    heap_done(&t->doubts);
}

void lease_holder_init(struct lease_holder *h)
{
    list_init(&h->node);
    h->lease = NULL;
}

static struct lease *find(const struct lease_table *t,
                          const struct grant_terms *terms)
{
    return (void *)map_find(&t->leases, bytes_of(terms, sizeof(*terms)));
}

static struct lease *lease_of(struct lease_table *t, const struct grant *grant)
{
    struct lease *lease = find(t, &grant->terms);

    if (lease != NULL) {
        return lease;
    }
    lease = alloc_zero(sizeof(*lease));
    lease->terms = grant->terms;
    lease->problem = grant->terms.mode == AUTH_API_KEY ? PROBLEM_KEY_ENDED
                                                       : PROBLEM_TOKEN_ENDED;
    map_insert(&t->leases,
               &lease->node,
               bytes_of(&lease->terms, sizeof(lease->terms)));
    for (int i = 0; i < LEASE_KIND_COUNT; i++) {
        list_init(&lease->holders[i]);
    }
    heap_node_init(&lease->end);
    if (grant->terms.end_ms != MOMENT_NEVER &&
        !(t->outlives_keys && grant->terms.mode == AUTH_API_KEY)) {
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

    if (lease == NULL) {
        return;
    }
    list_remove(&h->node);
    h->lease = NULL;
    for (int i = 0; i < LEASE_KIND_COUNT; i++) {
        if (!list_empty(&lease->holders[i])) {
            return;
        }
    }
    if (lease->doubt != NULL) {
        heap_remove(&t->doubts, &lease->doubt->due);
        buffer_wipe(&lease->doubt->question);
        free(lease->doubt);
    }
    map_remove(&t->leases, &lease->node);
    heap_remove(&t->ends, &lease->end);
    free(lease);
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
    list_push_back(&lease->holders[kind], &h->node);
}

const struct grant_terms *lease_terms(const struct lease_holder *h)
{
    return h->lease != NULL ? &h->lease->terms : NULL;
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

struct lease_reviewer {
    struct lease_table *table;
    enum problem (*objection)(void *context, const struct grant_terms *terms);
    void *context;
};

static void review(struct map_node *node, void *context)
{
    struct lease *lease = map_entry(node, struct lease, node);
    const struct lease_reviewer *r = context;
    enum problem problem = r->objection(r->context, &lease->terms);

    if (problem != PROBLEM_NONE) {
        end_now(r->table, lease, problem);
    }
}

void lease_review(struct lease_table *t,
                  enum problem (*objection)(void *context,
                                            const struct grant_terms *terms),
                  void *context)
{
    map_each(
        &t->leases, review, &(struct lease_reviewer){t, objection, context});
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

    if (first == NULL || first->due > now.wall_ms) {
        return NULL;
    }
    lease = list_entry(first, struct lease, end);
    *ret_kind = LEASE_CLIENT;
    while (list_empty(&lease->holders[*ret_kind])) {
        ++*ret_kind;
    }
    *ret_problem = lease->problem;
    h = list_entry(lease->holders[*ret_kind].next, struct lease_holder, node);
    lease_release(t, h);
    return h;
}
