/* SPDX-License-Identifier: Apache-2.0 */
/* The shard's door: inputs to the clients they are for, deadlines, and what the
 * world pulls out after each turn. */
#include "src/node/shard/shard.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/http/http_reply.h"
#include "src/node/access/access.h"
#include "src/node/access/access_log.h"
#include "src/node/api/http_api.h"
#include "src/node/auth/lease.h"
#include "src/node/client/arrival.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/client_table.h"
#include "src/node/client/limit.h"
#include "src/node/client/owner.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/fanout/delivery_pause.h"
#include "src/node/fanout/fanout.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/handler/handler_run.h"
#include "src/node/http/history.h"
#include "src/node/http/http_parser.h"
#include "src/node/http/line_request.h"
#include "src/node/mode/modes.h"
#include "src/node/monitor/health/backend_report.h"
#include "src/node/presence/presence.h"
#include "src/node/presence/presence_event.h"
#include "src/node/presence/presence_text.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_give.h"
#include "src/node/replay/replay_state.h"
#include "src/node/resume/resume_table.h"
#include "src/node/shard/crowd.h"
#include "src/node/shard/deadline.h"
#include "src/node/shard/limit_timer.h"
#include "src/node/shard/receive.h"
#include "src/node/shard/rules.h"
#include "src/node/shard/timers.h"
#include "src/node/shard/walk.h"
#include "src/node/sink/sink_table.h"
#include "src/node/stream/stream_end.h"
#include "src/node/survey/survey.h"
#include "src/node/survey/survey_keys.h"

#include <stdlib.h>

/* The longest that is said is who has come to a channel and who has left. */
#define TEXT_BYTES_MAX (PRESENCE_TEXT_BYTES_MAX + 16384)

/* Of one message while it is looked at, after it. */
#define SCRATCH_KEPT_BYTES_MAX ((size_t)64 * 1024)

struct shard *shard_new(const struct shard_options *options)
{
    const struct shard_limits *limits = options->config->apis->limits;
    struct shard *shard = alloc_zero(sizeof(*shard));

    shard->options = *options;
    shard->options.rules = options->config->apis[0];
    shard->options.erasures = erasure_table_new(options->seed);
    buffer_init(&shard->scratch,
                limits->message_bytes_max + limits->body_bytes_max +
                    CREDENTIALS_BYTES_MAX);
    buffer_init(&shard->text, TEXT_BYTES_MAX);
    list_init(&shard->survey_keys);
    client_table_init(&shard->clients);
    client_queues_init(&shard->queues);
    shard->ws_pool = ws_stream_pool_new(
        WS_STREAM_SERVER, limits->message_bytes_max, options->seed);
    refusals_init(&shard->refusals, options->seed);
    shard->refusals.per_minute = limits->address_failures_per_min;
    lease_table_init(&shard->leases, options->seed);
    modes_init(&shard->modes,
               &shard->options,
               &shard->now,
               &shard->calls,
               &shard->leases);
    shard->publishes = publish_accept_new(&shard->options);
    shard->fanout = fanout_new(&shard->options);
    shard->replays = alloc_zero(sizeof(*shard->replays));
    replay_queue_init(&shard->replays->queue, options->seed);
    shard->parsers = http_parser_pool_new(limits);
    shard->parsers->limits.streams = line_request_asked;
    call_table_init(&shard->calls, options->index);
    shard->handlers = handler_run_table_new(options->seed);
    shard->accesses = access_table_new(options->seed);
    shard->presences = presence_table_new(options->seed);
    shard->walk = walk_new();
    resume_table_init(shard);
    return shard;
}

/* Nothing hangs on it any more; it can be freed. */
static void empty(struct client *c)
{
    pending_cancel(c);
    subscriber_drop_all(c);
    if (c->protocol->close != NULL) {
        c->protocol->close(c);
    }
    unfinished_release(c);
    owner_end_request(c);
    owner_set(c, shard_user(c, 0));
    limit_leave(c);
}

void shard_free(struct shard *shard)
{
    if (shard == NULL) {
        return;
    }
    resume_table_done(shard);
    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        if (shard->clients.slots[i] != NULL) {
            empty(shard->clients.slots[i]);
        }
    }
    limit_timer_retry(shard);
    sink_table_free(shard);
    stream_end_free(shard);
    presence_event_free(shard);
    presence_table_free(shard);
    handler_run_table_free(shard->handlers);
    access_table_free(shard->accesses);
    modes_done(&shard->modes);
    authorize_wake(shard);
    call_table_done(&shard->calls);
    client_table_done(&shard->clients);
    client_record_done(shard);
    survey_keys_done(shard);
    drain_free(shard->drain);
    walk_free(shard->walk);
    http_parser_pool_free(shard->parsers);
    fanout_free(shard->fanout);
    replay_queue_done(&shard->replays->queue);
    free(shard->replays);
    publish_accept_free(shard->publishes);
    erasure_table_free(shard->options.erasures);
    lease_table_done(&shard->leases);
    recheck_log_done(&shard->recheck_log);
    refusals_done(&shard->refusals);
    ws_stream_pool_free(shard->ws_pool);
    client_queues_done(&shard->queues);
    buffer_done(&shard->text);
    buffer_done(&shard->scratch);
    free(shard);
}

static struct client *open_client(struct shard *shard,
                                  const struct shard_input *in)
{
    struct client *c = client_table_add(&shard->clients, shard, in->socket);

    c->protocol = &http_api_protocol;
    c->secure = in->secure;
    c->at_admin = in->at_admin;
    c->refusal = in->surplus ? PROBLEM_NODE_FULL : PROBLEM_NONE;
    arrival_open(c, &in->address);
    shard->crowd_changed = true;
    shard_count(shard, connections_opened, 1);
    shard_count(shard, connections_open, 1);
    return c;
}

/* The one place where things that a step has ended are freed, and where it
 * begins what follows from it: everything that it called has returned. */
static void end_step(struct shard *shard, struct moment now)
{
    if (!list_empty(&shard->queues.resumes)) {
        receive_waiting(shard, now);
    }
    buffer_trim(&shard->scratch, SCRATCH_KEPT_BYTES_MAX);
    if (!list_empty(&shard->fanout->ended_subscriptions) ||
        !list_empty(&shard->fanout->ended_replays)) {
        fanout_free_ended(shard->fanout);
    }
}

/* A peer that has only shut its own half may still read what it is owed. */
static void end_of_input(struct client *c, bool reset)
{
    c->peer_done = true;
    if (!reset && client_is_ws(c) && !c->windowed &&
        client_publish_bytes(c) > 0) {
        return; /* client_end_if_done() ends it later */
    }
    if (reset || client_is_ws(c) || c->state == CLIENT_STREAM) {
        client_abort(c);
    } else if (client_is_duplex(c) && c->state != CLIENT_CLOSING) {
        c->protocol->duplex->input_ended(c, c->shard->now);
    } else if (c->state == CLIENT_HISTORY) {
        history_input_ended(c, c->shard->now);
    } else if (c->state == CLIENT_HTTP_WAITING) {
        c->keep_alive = false;
    } else if (c->out.len > 0) {
        client_finish(c);
    } else {
        client_abort(c);
    }
}

/* A round of fan-out needs no tick: the caller runs it with shard_walk(). */
uint64_t shard_deadline_ms(const struct shard *shard)
{
    if (shard->fanout->tick_waits) {
        return MOMENT_NEVER;
    }
    if (shard_is_reviewing(shard)) {
        return 0;
    }
    return smaller(timers_due_ms(shard),
                   shard_walk_pending(shard) ? MOMENT_NEVER
                                             : walk_due_ms(shard->walk));
}

/* A tick may write to every client, which would render all notes at once. So it
 * waits for the end of the chunk. */
static void tick(struct shard *shard)
{
    shard->fanout->tick_waits = !list_empty(&shard->fanout->deliveries.clients);
    if (shard->fanout->tick_waits) {
        return;
    }
    if (shard_is_reviewing(shard)) {
        rules_continue(shard, shard_visits_max(shard));
        access_log_follow(shard);
    }
    if (!shard_is_reviewing(shard)) {
        timers_tick(shard);
    }
}

void shard_step(struct shard *shard, struct moment now, struct shard_input *in)
{
    shard->now = now;
    access_log_follow(shard);
    switch (in->kind) {
    case SHARD_INPUT_OPENED:
        in->client = open_client(shard, in);
        break;
    case SHARD_INPUT_RELAYED:
        arrival_open(in->client, &in->address);
        break;
    case SHARD_INPUT_BYTES:
        shard_count(shard, received_bytes, in->bytes.len);
        receive_bytes(in->client, now, in->bytes);
        break;
    case SHARD_INPUT_EOF:
        receive_record_end(in->client, in->reset, in->silent);
        end_of_input(in->client, in->reset);
        break;
    case SHARD_INPUT_WRITABLE:
        client_unblock(in->client);
        break;
    case SHARD_INPUT_BATCHES:
        walk_add(shard, in->batches.list, in->batches.count);
        break;
    case SHARD_INPUT_TICK:
        tick(shard);
        break;
    case SHARD_INPUT_ISSUERS:
        authority_trust_only(shard->options.authority, in->bytes);
        modes_change(&shard->modes);
        deadline_expire(shard);
        break;
    case SHARD_INPUT_RULES:
        rules_change(shard, in->config);
        access_log_follow(shard); /* which a review may have delayed */
        resume_table_review(shard);
        sink_table_review(shard);
        presence_event_review(shard);
        timers_tick_sinks(shard);
        break;
    case SHARD_INPUT_CALL:
        backend_report_call(shard->options.backends, in->call, now.mono_ms);
        call_end(in->call);
        walk_answer(shard, now, &shard->publishes->engine.ended);
        authorize_wake(shard);
        break;
    case SHARD_INPUT_SINKS:
        presence_event_begin(shard);
        sink_table_begin(shard);
        timers_tick_sinks(shard);
        break;
    case SHARD_INPUT_FITNESS:
        drain_follow_fitness(shard, now);
        break;
    case SHARD_INPUT_DISMISS:
        drain_dismiss(shard, now);
        break;
    case SHARD_INPUT_DRAIN:
        drain_begin(shard, now, in->drain_ms);
        presence_event_review(shard);
        break;
    }
    end_step(shard, now);
}

bool shard_survey(struct shard *shard,
                  struct moment now,
                  struct survey_part *part)
{
    bool complete;

    shard->now = now;
    complete = !shard_is_reviewing(shard) && part->topic->step(shard, part);
    end_step(shard, now);
    return complete;
}

void shard_acknowledge(struct shard *shard, struct moment now)
{
    shard->now = now;
    walk_acknowledge(shard, now);
    crowd_thin(shard);
    end_step(shard, now);
}

/* Ticks, reviews, replays and a drain need the chunk to end. */
void shard_join(struct shard *shard, struct moment now)
{
    if (!shard->fanout->tick_waits && shard->drain == NULL &&
        !shard_is_reviewing(shard) &&
        list_empty(&shard->replays->queue.groups_due) &&
        walk_join(shard, now)) {
        end_step(shard, now);
    }
}

bool shard_walk(struct shard *shard, struct moment now)
{
    /* All notes are rendered: nothing refers to the chunk before. */
    check(list_empty(&shard->queues.sending));
    shard->now = now;
    delivery_arena_clear(&shard->fanout->deliveries);
    if (shard->fanout->tick_waits) {
        tick(shard);
    } else if (shard_is_reviewing(shard)) {
        return false;
    } else if (drain_next_ms(shard) <= now.mono_ms) {
        drain_on(shard);
    } else if (!walk_chunk(shard, now)) {
        return false;
    }
    end_step(shard, now);
    return true;
}

bool shard_in_round(const struct shard *shard)
{
    return walk_in_round(shard->walk);
}

bool shard_walk_pending(const struct shard *shard)
{
    return walk_due_ms(shard->walk) <= shard->now.mono_ms;
}

size_t shard_queued_writes(const struct shard *shard)
{
    return shard->fanout->deliveries.queued;
}

uint64_t shard_take_delivered(struct shard *shard)
{
    return walk_take_delivered(shard);
}

bool shard_owes_output(const struct shard *shard)
{
    return !list_empty(&shard->queues.sending);
}

/* The output of a client that must wait, for which this returns NULL, or that
 * takes chunks. A chunk is made in the shared buffer if `out` is not needed,
 * which saves an allocation for each write. */
static __attribute__((noinline)) struct buffer *offer_otherwise(
    struct client *c)
{
    struct buffer *out;

    if (c->blocked || c->held || c->saving) {
        delivery_render(c);
        client_count_unsent(c, c->blocked ? c->out.len : 0);
        return NULL;
    }
    if (c->out.len > 0 || c->state == CLIENT_CLOSING) {
        delivery_render(c);
        client_chunk(c);
        return &c->out;
    }
    out = delivery_rendered(c);
    http_reply_chunk(out, 0);
    return out;
}

bool shard_next_send(struct shard *shard,
                     struct client **ret_client,
                     void **ret_socket,
                     struct bytes *ret_bytes)
{
    struct list *noted = &shard->fanout->deliveries.clients;
    struct list *node;

    while ((node = list_pop_front(&shard->queues.sending)) != NULL ||
           (node = list_pop_front(noted)) != NULL) {
        struct client *c = list_entry(node, struct client, send_node);

        /* These bits share a byte, so other clients pay for a single test. */
        if (c->blocked || c->held || c->saving ||
            (c->transport & CLIENT_CHUNKED)) {
            shard->offered = offer_otherwise(c);
            if (shard->offered == NULL) {
                continue;
            }
        } else {
            shard->offered = delivery_rendered(c);
        }
        *ret_client = c;
        *ret_socket = c->socket;
        *ret_bytes = buffer_view(shard->offered);
        return true;
    }
    metrics_set(shard->options.metrics, sent_bytes, shard->sent_bytes);
    return false;
}

/* All is out: a client that closes can go, one that replays can read on. */
static void drained(struct client *c, struct moment now, size_t taken)
{
    if (c->out.data != NULL) {
        buffer_done(&c->out);
        if (c->rare != NULL) {
            c->rare->backlog_ms = 0;
            owner_settle(c);
        }
    }
    if (c->state == CLIENT_CLOSING) {
        client_wait_start(c, CLIENT_WAIT_CLOSE, now);
        /* A WebSocket waits for the peer's close first (RFC 6455, 7.1.1). */
        if (!client_is_ws(c) || c->ws.closed || c->ignores_close) {
            client_close_socket(c);
        }
        return;
    }
    if (c->leaving) {
        c->protocol->leave(c, now);
    }
    replay_queue_offer(c);
    if (client_may_resume(c)) {
        receive_drained(c, now, taken);
    }
}

void shard_sent(struct shard *shard,
                struct moment now,
                struct client *client,
                size_t taken)
{
    struct buffer *offered = shard->offered;

    shard->now = now;
    shard->sent_bytes += taken;
    check(taken <= offered->len);
    if (offered == &client->out) {
        buffer_consume(offered, taken);
        if (client->has_waiters) {
            delivery_pause_write(client);
        }
    } else {
        buffer_append(&client->out, bytes_from(buffer_view(offered), taken));
    }
    if (client->out.len == 0) {
        drained(client, now, taken);
    } else {
        client_block(client, now);
        replay_count_slow(client);
    }
    end_step(shard, now);
}

bool shard_next_page(struct shard *shard, struct log_page_request *ret)
{
    return !list_empty(&shard->replays->queue.groups_due) &&
           !shard_is_reviewing(shard) && replay_page_next(shard, ret);
}

size_t shard_page_read(struct shard *shard,
                       struct moment now,
                       const struct log_page *page)
{
    size_t bytes;

    shard->now = now;
    bytes = replay_give(shard, now, page);
    end_step(shard, now);
    return bytes;
}

bool shard_next_close(struct shard *shard, void **ret_socket, bool *ret_half)
{
    struct client *c = client_take_closing(&shard->queues);

    if (c == NULL) {
        return false;
    }
    *ret_socket = c->socket;
    *ret_half = !c->aborted && !c->peer_done && !c->half_closed;
    if (*ret_half) {
        c->half_closed = true;
        return true;
    }
    shard_count(shard, connections_open, -1);
    client_count_unsent(c, 0);
    empty(c);
    client_table_remove(&shard->clients, c);
    fanout_free_ended(shard->fanout);
    return true;
}

void shard_take_publishes(struct shard *shard, struct list *out)
{
    walk_expect(shard->walk, &shard->publishes->publishes);
    list_splice_back(out, &shard->publishes->publishes);
}

bool shard_wants_read(const struct client *client)
{
    return client_wants_read(client);
}

bool shard_is_newcomer(const struct client *client)
{
    return client->state == CLIENT_WS_OPEN && client->subscription_count == 0 &&
           !client->has_published;
}

void shard_shelve(struct client *c, bool shelved)
{
    const struct shard_limits *l = c->shard->options.rules.limits;

    if (c->wait == (shelved ? CLIENT_WAIT_REQUEST : CLIENT_WAIT_IDLE) &&
        l->idle_timeout_ms > l->request_timeout_ms) {
        client_wait_start(
            c, shelved ? CLIENT_WAIT_IDLE : CLIENT_WAIT_REQUEST, c->shard->now);
    }
}

bool shard_is_subscriber(const struct client *client)
{
    return client->subscription_count > 0;
}

bool shard_is_backend(const struct client *client)
{
    return client->has_published && !client_is_ws(client);
}

struct bytes shard_address_of(const struct client *client)
{
    return bytes_of(&client->address, sizeof(client->address));
}

bool shard_next_read(struct shard *shard, void **ret_socket)
{
    struct client *c;

    while ((c = client_take_reading(&shard->queues)) != NULL) {
        if (client_wants_read(c)) {
            *ret_socket = c->socket;
            return true;
        }
    }
    return false;
}

size_t shard_client_count(const struct shard *shard)
{
    return client_table_count(&shard->clients);
}

void shard_take_calls(struct shard *shard, struct list *out)
{
    struct publish_engine *engine = &shard->publishes->engine;

    if (!list_empty(&engine->ready)) {
        publish_engine_write(engine, &shard->calls, &shard->fanout->vector);
    }
    list_splice_back(out, &shard->calls.fresh);
}

bool shard_idle(const struct shard *shard)
{
    return shard_client_count(shard) == 0 &&
           shard->publishes->engine.lanes.count == 0 &&
           list_empty(&shard->handlers->runs) && sink_table_idle(shard) &&
           confirm_hand_over_ms(shard) == MOMENT_NEVER;
}
