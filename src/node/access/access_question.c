/* SPDX-License-Identifier: Apache-2.0 */
/* Only a tick acts on an answer, so no reader ends during a fan-out. */
#include "src/node/access/access_question.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/access/access_call.h"
#include "src/node/access/access_context.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/handler/handler_run.h"
#include "src/node/mode/mode_lambda.h"
#include "src/node/replay/replay_queue.h"
#include "src/node/resume/resume_denial.h"

#include <stdlib.h>

/* A reader's wait doubles with each failure. Its lane also rests for the
 * shortest wait, so that a large room does not flood a backend that fails fast.
 */
#define RETRY_MS_MIN 250
#define RETRY_MS_MAX 4000

/* A question overtakes less urgent ones that have waited less than this. */
#define URGENT_MS 30000

/* See defer_denial(). */
#define DEFER_MS_MAX 10000
#define DEFER_POLL_MS 50

struct access_lane {
    struct list node;
    struct handler *handler; /* a reference; NULL: only authorizers decide */
    struct heap waiting;
    size_t asking;
    size_t asking_max;
    uint64_t rest_ms;
    bool down; /* its last answer was an outage, or `fail = open` applied */
};

struct access_question {
    struct heap_node due; /* in its lane, or */
    struct list node;     /* with those that are asking */
    struct access_table *table;
    struct access_lane *lane;
    struct access *access; /* NULL: it has ended while this was asking */
    uint32_t voided;       /* the parts for the next attempt */
    bool rechecked;        /* otherwise only renewed */
    bool extended;         /* the last cause was ACCESS_EXTENSION */
    bool for_change;       /* see access_question_add_for_change() */
    uint32_t retry_ms;
    uint64_t end_ms; /* unless 0: it is denied, and ends by then */

    /* Of this attempt. */
    uint32_t left;        /* the parts that are not asked yet */
    uint32_t part;        /* the one that was asked last */
    uint32_t unsure;      /* those that `fail = open` has let through */
    uint32_t since;       /* see mode_lambda_ask_again() */
    uint64_t place;       /* of the shard, when `voided` got its first part */
    enum problem problem; /* PROBLEM_PENDING while a handler runs */
    struct pending_call call;
    bool lacks_context;
};

static size_t limit_by(const struct backend *backend, size_t limit)
{
    return backend != NULL
               ? smaller(backend->options.concurrency_max / 2, limit)
               : limit;
}

static struct handler *handler_of(const struct subscription *s,
                                  size_t part,
                                  struct channel_name *ret_pattern)
{
    if (part == ACCESS_CONNECTION) {
        return NULL;
    }
    channel_name_of(s->links[part].topic->node.key, ret_pattern);
    return access_handler(shard_rules_of(s->client->shard, ret_pattern));
}

static struct access_lane *lane_of(const struct subscription *s, size_t part)
{
    struct shard *shard = s->client->shard;
    struct channel_name pattern;
    struct handler *handler = handler_of(s, part, &pattern);
    size_t limit = limit_by(shard_api_of(s->client)->auth->lambda,
                            ACCESS_QUESTION_CONCURRENCY);
    struct access_lane *lane;

    list_each(node, &shard->accesses->lanes)
    {
        lane = list_entry(node, struct access_lane, node);
        if (lane->handler == handler) {
            return lane;
        }
    }
    if (handler != NULL) {
        limit = limit_by(handler->hooks[HANDLER_SUBSCRIBE].backend, limit);
    }
    lane = alloc_zero(sizeof(*lane));
    lane->handler = handler_ref(handler);
    lane->asking_max = larger(limit / (shard->options.other_shards + 1), 1);
    heap_init(&lane->waiting);
    list_push_back(&shard->accesses->lanes, &lane->node);
    return lane;
}

static void free_lane(struct access_lane *lane)
{
    list_remove(&lane->node);
    handler_unref(lane->handler);
    heap_done(&lane->waiting);
    free(lane);
}

/* Handlers throw to deny, but only a recheck makes that final. */
static void on_decided(struct pending_call *call)
{
    struct access_question *q = list_entry(call, struct access_question, call);
    bool retries = q->for_change && call->problem == PROBLEM_HANDLER_FAILED;

    check(q->problem == PROBLEM_PENDING);
    q->table->answered = true;
    q->unsure |= (uint32_t)call->unsure << q->part;
    q->problem = call->problem;
    if (q->problem != PROBLEM_NONE && (call->outage || retries)) {
        q->problem = PROBLEM_HANDLER_OUTAGE;
    } else if (q->problem != PROBLEM_NONE &&
               (q->rechecked || q->problem != PROBLEM_HANDLER_FAILED)) {
        q->problem = PROBLEM_HANDLER_DENIED;
    }
    if (q->access != NULL) {
        subscriber_restrict(q->access->subscription, call->not_before_ms);
    }
    access_call_reset(call, on_decided);
}

void access_question_add(struct access *a,
                         uint32_t parts,
                         enum access_cause cause)
{
    struct shard *shard = a->subscription->client->shard;
    struct access_question *q = a->question;
    uint64_t due_ms = shard->now.mono_ms;

    if (q == NULL) {
        q = a->question = alloc_zero(sizeof(*q));
        q->table = shard->accesses;
        q->lane = lane_of(a->subscription, (size_t)__builtin_ctz(parts));
        q->access = a;
        access_call_reset(&q->call, on_decided);
        list_init(&q->node);
        heap_node_init(&q->due);
        q->due.due = MOMENT_NEVER;
    }
    due_ms -= smaller(due_ms, (uint64_t)cause * URGENT_MS);
    if (list_empty(&q->node) && due_ms < q->due.due) {
        heap_remove(&q->lane->waiting, &q->due);
        heap_insert(&q->lane->waiting, &q->due, due_ms);
    }
    if (q->voided == 0) {
        q->place = shard->fanout->place;
    }
    q->voided |= parts;
    q->extended = cause == ACCESS_EXTENSION;
    if (cause > ACCESS_RENEWAL) {
        q->rechecked = true;
        q->for_change = false;
        subscriber_suspend(a->subscription, SUSPEND_RECHECK);
    }
}

void access_question_add_for_change(struct access *a, uint32_t parts)
{
    /* A failure stays a denial for a recheck that is under way. */
    bool awaits_recheck = a->question != NULL && a->question->rechecked &&
                          !a->question->for_change;

    access_question_add(a, parts, ACCESS_RECHECK_ALL);
    a->question->for_change = !awaits_recheck;
}

void access_question_cancel(struct access *a)
{
    struct access_question *q = a->question;

    a->question = NULL;
    if (q != NULL && q->retry_ms != 0) {
        shard_count(a->subscription->client->shard, rechecks_failing, -1);
    }
    if (q != NULL && list_empty(&q->node)) {
        heap_remove(&q->lane->waiting, &q->due);
        free(q);
    } else if (q != NULL) {
        q->access = NULL;
    }
}

void access_question_set_expiry(struct access *a, uint64_t wall_ms)
{
    struct heap *expiries = &a->subscription->client->shard->accesses->expiries;

    heap_remove(expiries, &a->expiry);
    heap_insert(expiries, &a->expiry, wall_ms);
}

/* A client without extensions loses its connection with any subscription. */
static bool ends_others(const struct subscription *s)
{
    return !s->client->extended && s->client->subscription_count > 1;
}

/* Ask about the next part. False: the authorizer has yet to respond. */
static bool ask(struct access_question *q)
{
    const struct access *a = q->access;
    const struct subscription *s = a->subscription;
    uint32_t part = (uint32_t)__builtin_ctz(q->left);
    const struct lease_holder *holder =
        part == ACCESS_CONNECTION ? &s->client->lease
        : a->further != NULL && part + 1 < s->link_count
            ? &a->further[part].holder
            : &s->lease;
    struct channel_name pattern;
    struct handler *handler = handler_of(s, part, &pattern);
    const struct grant *fresh = /* a renewal has just been authorized */
        q->rechecked ? NULL
                     : mode_lambda_grant(&s->client->shard->modes, holder);
    enum problem problem =
        fresh == NULL && lease_question(holder).len > 0
            ? mode_lambda_ask_again(&s->client->shard->modes,
                                    holder,
                                    q->since,
                                    part != ACCESS_CONNECTION && ends_others(s),
                                    &fresh)
            : PROBLEM_NONE;
    struct handler_run *run;

    if (problem == PROBLEM_PENDING) {
        return false;
    }
    if (problem != PROBLEM_NONE || handler == NULL) {
        q->problem =
            problem == PROBLEM_UNAUTHORIZED ? PROBLEM_REVOKED : problem;
    } else if ((run = access_context_run(s, fresh, handler, &pattern)) ==
               NULL) {
        q->problem = PROBLEM_AUTHORIZER; /* which every client retries */
        q->lacks_context = true;
    } else {
        q->problem = handler_run_admit(run, 0) ? PROBLEM_PENDING : PROBLEM_BUSY;
        if (q->problem == PROBLEM_PENDING) {
            run->part = (uint8_t)part;
            access_call_add(&q->call, run);
        }
    }
    q->part = part;
    q->left &= q->left - 1;
    return true;
}

static bool awaits_others(const struct subscription *s)
{
    list_each(node, &s->client->subscriptions)
    {
        const struct access *a =
            access_of(list_entry(node, struct subscription, client_node));

        if (a != NULL && a->subscription != s && a->question != NULL &&
            a->question->end_ms == 0 && a->question->retry_ms == 0) {
            return true;
        }
    }
    return false;
}

/* Closing the connection would cancel its other questions, and the user could
 * later resume channels that deny them too. False: the reader must end now. */
static bool defer_denial(struct access_question *q)
{
    struct subscription *s = q->access->subscription;
    uint64_t now_ms = s->client->shard->now.mono_ms;

    if (!q->rechecked || problem_is_transient(q->problem) || !ends_others(s) ||
        (q->end_ms != 0 && q->end_ms <= now_ms) || !awaits_others(s)) {
        return false;
    }
    if (q->end_ms == 0) {
        q->end_ms = now_ms + DEFER_MS_MAX;
        subscriber_suspend(s, SUSPEND_RECHECK);
        resume_denial_end(s, q->access->principal);
        q->access->principal = 0; /* its barrier is written */
    }
    heap_insert(&q->lane->waiting, &q->due, now_ms + DEFER_POLL_MS);
    return true;
}

/* Apply an answer to the reader's expiry. */
static void settle_expiry(struct access_question *q)
{
    q->lane->down = q->problem == PROBLEM_HANDLER_OUTAGE ||
                    (q->problem == PROBLEM_NONE && q->unsure != 0);
    if (q->lane->down && !q->rechecked) {
        subscriber_continue(q->access->subscription, SUSPEND_RECHECK);
    } else if (q->problem == PROBLEM_NONE && (q->voided | q->unsure) == 0) {
        access_question_set_expiry(q->access, MOMENT_NEVER);
    } else if (q->extended && !q->rechecked &&
               (!problem_is_transient(q->problem) || q->lacks_context) &&
               q->access->expiry.slot != HEAP_NO_SLOT) {
        q->problem = PROBLEM_NONE; /* the denial takes effect at the expiry */
    }
}

/* A history request has no other way to report a failure than to end. */
static void conclude(struct access_question *q, access_question_end *end)
{
    struct subscription *s = q->access->subscription;
    uint64_t now_ms = s->client->shard->now.mono_ms;

    settle_expiry(q);
    if (q->problem != PROBLEM_NONE) {
        if (defer_denial(q)) {
            return;
        }
        if (!problem_is_transient(q->problem) || !s->format->live ||
            q->lacks_context) {
            end(s, q->problem);
            if (s->decided) { /* it is dropped later, with its client */
                access_question_cancel(q->access);
            }
            return;
        }
        q->unsure |= q->left | 1U << q->part;
    } else if (q->voided == 0) {
        subscriber_continue(s, SUSPEND_RECHECK);
    } else if (s->replay != NULL && (s->suspended & SUSPEND_RECHECK)) {
        replay_queue_allow(s->replay, q->place);
    }
    q->voided |= q->unsure;
    shard_count(s->client->shard,
                rechecks_failing,
                (q->unsure != 0) - (q->retry_ms != 0));
    q->retry_ms =
        q->unsure == 0
            ? 0
            : (uint32_t)smaller(larger(2 * (uint64_t)q->retry_ms, RETRY_MS_MIN),
                                RETRY_MS_MAX);
    /* A new handler may throw to deny, which must not delay other readers. */
    if (q->retry_ms != RETRY_MS_MIN || !q->for_change) {
        q->lane->rest_ms = q->unsure == 0 ? 0 : now_ms + RETRY_MS_MIN;
    }
    if (q->voided != 0) {
        heap_insert(&q->lane->waiting, &q->due, now_ms + q->retry_ms);
    } else {
        access_question_cancel(q->access);
    }
}

static void advance(struct access_question *q, access_question_end *end)
{
    bool reads =
        q->access != NULL && client_subscribes(q->access->subscription->client);

    while (reads && q->problem == PROBLEM_NONE && q->left != 0) {
        if (!ask(q)) {
            return;
        }
    }
    if (q->problem == PROBLEM_PENDING) {
        return;
    }
    list_remove(&q->node);
    q->lane->asking--;
    if (q->access == NULL) {
        free(q);
    } else if (reads) {
        conclude(q, end);
    } else {
        access_question_cancel(q->access);
    }
}

static uint64_t lane_due_ms(const struct access_lane *lane)
{
    return lane->waiting.count > 0 && lane->asking < lane->asking_max
               ? larger(heap_first(&lane->waiting)->due, lane->rest_ms)
               : MOMENT_NEVER;
}

static uint64_t next_expiry_ms(const struct access_table *t)
{
    return t->expiries.count > 0 ? heap_first(&t->expiries)->due : MOMENT_NEVER;
}

/* Without a question, the handler has denied the current credential. */
static void expire(struct access *a, access_question_end *end)
{
    struct subscription *s = a->subscription;

    heap_remove(&s->client->shard->accesses->expiries, &a->expiry);
    if (a->question == NULL && client_subscribes(s->client)) {
        end(s, PROBLEM_TOKEN_ENDED);
    } else if (a->question != NULL && !a->question->lane->down) {
        subscriber_suspend(s, SUSPEND_RECHECK);
    }
}

void access_question_tick(struct shard *shard, access_question_end *end)
{
    struct access_table *t = shard->accesses;

    t->answered = false;
    t->verdicts = shard->modes.verdicts;
    list_each_safe(node, &t->asking)
    {
        advance(list_entry(node, struct access_question, node), end);
    }
    list_each_safe(node, &t->lanes)
    {
        struct access_lane *lane = list_entry(node, struct access_lane, node);

        while (lane_due_ms(lane) <= shard->now.mono_ms) {
            struct access_question *q = (void *)heap_first(&lane->waiting);

            heap_remove(&lane->waiting, &q->due);
            list_push_back(&t->asking, &q->node);
            lane->asking++;
            q->left = q->voided;
            q->voided = q->unsure = q->lacks_context = 0;
            q->since = t->verdicts;
            q->problem = q->end_ms != 0 ? q->problem : PROBLEM_NONE;
            advance(q, end);
        }
        if (lane->waiting.count == 0 && lane->asking == 0) {
            free_lane(lane);
        }
    }
    while (next_expiry_ms(t) <= shard->now.wall_ms) {
        expire(list_entry(heap_first(&t->expiries), struct access, expiry),
               end);
    }
}

uint64_t access_question_due_ms(const struct shard *shard)
{
    const struct access_table *t = shard->accesses;
    uint64_t due_ms = moment_mono_ms(shard->now, next_expiry_ms(t));

    list_each(node, &t->lanes)
    {
        if (t->answered || t->verdicts != shard->modes.verdicts) {
            return shard->now.mono_ms;
        }
        due_ms = smaller(
            due_ms,
            larger(lane_due_ms(list_entry(node, struct access_lane, node)),
                   shard->now.mono_ms));
    }
    return due_ms;
}

void access_question_check(const struct access *a)
{
    const struct access_question *q = a->question;
    const struct subscription *s = a->subscription;

    check(!(s->suspended & SUSPEND_RECHECK) || !client_subscribes(s->client) ||
          (q != NULL && (q->rechecked || a->expiry.slot == HEAP_NO_SLOT)));
    if (q != NULL) {
        check(q->access == a && q->lane->asking <= q->lane->asking_max);
        check(q->call.awaited == (q->problem == PROBLEM_PENDING));
        check(!list_empty(&q->node) ||
              (q->call.awaited == 0 && (q->voided != 0 || q->end_ms != 0)));
    }
}

void access_question_done(struct access_table *t)
{
    list_each_safe(node, &t->asking)
    {
        free(list_entry(node, struct access_question, node));
    }
    list_each_safe(node, &t->lanes)
    {
        free_lane(list_entry(node, struct access_lane, node));
    }
}
