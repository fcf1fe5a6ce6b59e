/* SPDX-License-Identifier: Apache-2.0 */
/* A request ends with a status message, or without one when its messages or
 * bytes are used up exactly. */
#include "src/engine/nats/nats_pull.h"

#include "base/larger.h"

#define SMALL_BYTES_IN_ALL ((size_t)4 << 20)
#define SMALL_BYTES_MIN ((size_t)16 << 10)
#define SMALL_BYTES_MAX ((size_t)256 << 10)
#define LARGE_BYTES ((size_t)2 << 20)
#define BUDGET_BYTES (8 * LARGE_BYTES)
#define MESSAGES_MAX 16384
#define SILENCE_MS 5000

/* The expiry also bounds the heartbeats that queue up behind a blocked node. */
#define WAITING "\"expires\":120000000000,\"idle_heartbeat\":1000000000"
#define NOT_WAITING "\"expires\":2000000000,\"no_wait\":true"

enum {
    STATUS_HEARTBEAT = 100,
    STATUS_NO_MESSAGES = 404,
    STATUS_EXPIRED = 408,
    STATUS_CONFLICT = 409,
};

static size_t budget = BUDGET_BYTES;
static struct list waiting = {&waiting, &waiting};

static size_t cost_of(enum nats_pull_size size)
{
    return size == NATS_PULL_SINGLE  ? BUDGET_BYTES
           : size == NATS_PULL_LARGE ? LARGE_BYTES
                                     : 0;
}

static void on_status(struct nats_call *call,
                      const struct nats_call_response *r)
{
    struct nats_pull *p = list_entry(call, struct nats_pull, call);
    bool full = r->status == STATUS_CONFLICT &&
                strstr(r->text, "Exceeds MaxBytes") != NULL;

    /* A server can drop an expired request silently. The waiting request that
     * follows shows whether the consumer is alive. */
    bool over = r->status == STATUS_NO_MESSAGES ||
                r->status == STATUS_EXPIRED ||
                (r->silent && p->size != NATS_PULL_SMALL &&
                 nats_call_link()->connection != 0);

    if (r->status == STATUS_HEARTBEAT) {
        nats_call_postpone(call, SILENCE_MS);
        p->on_idle(p);
    } else if (full || over) {
        nats_call_end(call);
        p->backlog = full;
        if (full && !p->delivered) {
            p->needed =
                p->size == NATS_PULL_SMALL ? NATS_PULL_LARGE : NATS_PULL_SINGLE;
        }
        p->on_over(p);
    } else if (r->failed) {
        p->on_failure(p,
                      r->status == NATS_CALL_NO_RESPONDERS
                          ? "the consumer or its server is gone"
                          : r->text);
    }
}

static void request(struct nats_pull *p, enum nats_pull_size size)
{
    const struct nats_consumer *c = p->consumer;
    size_t share = SMALL_BYTES_IN_ALL / larger(p->topic->found, 1);
    bool single = size == NATS_PULL_SINGLE;
    char body[160];

    p->size = size;
    p->needed = NATS_PULL_SMALL;
    p->delivered = false;
    p->borrowed = cost_of(size);
    budget -= p->borrowed;
    p->bytes_left =
        size != NATS_PULL_SMALL
            ? p->borrowed
            : larger(smaller(share, SMALL_BYTES_MAX), SMALL_BYTES_MIN);
    p->messages_left = single ? 1 : MESSAGES_MAX;
    if (c->batch_max > 0) {
        p->messages_left = smaller(p->messages_left, c->batch_max);
    }
    (void)snprintf(body,
                   sizeof(body),
                   "{\"batch\":%zu,\"max_bytes\":%zu,%s}",
                   p->messages_left,
                   single ? 0 : p->bytes_left,
                   size == NATS_PULL_SMALL ? WAITING : NOT_WAITING);
    nats_call_begin(&p->call, on_status, SILENCE_MS);
    nats_call_api(
        &p->call, body, "CONSUMER.MSG.NEXT.%s.%s", c->stream, c->name);

    /* The server can work while this thread passes other records on. */
    nats_call_flush();
}

static void give_back(struct nats_pull *p)
{
    budget += p->borrowed;
    p->borrowed = 0;
    while (!list_empty(&waiting)) {
        struct nats_pull *first =
            list_entry(waiting.next, struct nats_pull, link);

        if (cost_of(first->needed) > budget) {
            return;
        }
        list_remove(&first->link);
        request(first, first->needed);
    }
}

void nats_pull_init(struct nats_pull *pull)
{
    list_init(&pull->link);
}

void nats_pull_next(struct nats_pull *pull)
{
    enum nats_pull_size size = pull->needed;

    if (pull->call.handler != NULL || !list_empty(&pull->link)) {
        return;
    }
    give_back(pull);
    if (size == NATS_PULL_SMALL && pull->backlog) {
        size = NATS_PULL_LARGE;
    }
    if (list_empty(&waiting) && cost_of(size) <= budget) {
        request(pull, size);
    } else if (pull->needed == NATS_PULL_SMALL) {
        request(pull, NATS_PULL_SMALL);
    } else {
        list_push_back(&waiting, &pull->link);
    }
}

void nats_pull_count(struct nats_pull *pull, const struct nats_message *m)
{
    if (pull->call.handler == NULL) {
        return;
    }
    pull->delivered = true;
    pull->bytes_left -= smaller(m->bytes, pull->bytes_left);
    pull->messages_left--;
    nats_call_postpone(&pull->call, SILENCE_MS);
    if (pull->bytes_left == 0 || pull->messages_left == 0) {
        nats_call_end(&pull->call);
        pull->backlog = m->pending > 0;
    }
}

void nats_pull_stop(struct nats_pull *pull)
{
    nats_call_end(&pull->call);
    list_remove(&pull->link);
    pull->needed = NATS_PULL_SMALL;
    pull->backlog = false;
    give_back(pull);
}
