/* SPDX-License-Identifier: Apache-2.0 */
/* A request that is answered for as long as anybody listens. */
#include "src/node/http/event_stream.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/answer.h"
#include "proto/http/http_reply.h"
#include "proto/http/http_request.h"
#include "src/node/access/access.h"
#include "src/node/access/access_call.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/lease.h"
#include "src/node/auth/token.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/limit.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/progress.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/http/stream_request.h"
#include "src/node/mode/mode.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/connection_record.h"
#include "src/node/reader/reader.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_page.h"
#include "src/node/stream/stream_end.h"

/* A proxy that compresses or gathers would hold events back; nginx asks in
 * X-Accel-Buffering whether it may. */
#define STREAM_CACHE "no-store, no-transform"

#define STREAM_TYPE "text/event-stream"

/* Between two comments that keep a quiet stream open. */
#define KEEPALIVE_MS 15000

/* By one mode for all channels, which is what other rules are held against. */
static enum problem admit(struct client *c,
                          struct moment now,
                          struct stream_request *request)
{
    struct mode_ask ask = {
        .right = RIGHT_SUBSCRIBE,
        .more_rights = authorize_more(&request->begin, request->presence)};
    struct authorization auth;
    struct buffer *inside = &c->shard->scratch;
    enum problem problem = PROBLEM_NONE;

    buffer_clear(inside);
    if (request->token.len > 0) {
        int rc = token_open(
            c->shard->options.token_secret, request->token, now, inside);

        if (rc != 0 && bytes_starts_with(request->token,
                                         bytes_text(API_KEY_TEXT_PREFIX))) {
            ask.in_url = true;
            buffer_append(inside, request->token);
        } else if (rc != 0) {
            return authorize_refuse(
                c,
                RIGHT_SUBSCRIBE,
                PROBLEM_UNAUTHORIZED,
                rc == RC_EXPIRED
                    ? "the stream token has expired"
                    : "the stream token is damaged or from another cluster");
        }
        ask.shown.authorization =
            token_unpack(buffer_view(inside), &ask.proven_source);
    }
    for (size_t i = 0; problem == PROBLEM_NONE && i < request->pattern_count;
         i++) {
        ask.channel = &request->patterns[i];
        problem = authorize_ask(c, &ask, &auth);
        request->grants[i] = request->grant = auth.grant;
        if (problem == PROBLEM_NONE &&
            auth.grant->terms.mode != request->grants[0]->terms.mode) {
            problem = authorize_refuse(
                c,
                RIGHT_SUBSCRIBE,
                PROBLEM_FORBIDDEN,
                "the stream's channels need different auth modes");
        }
    }
    return problem;
}

/* Python's requests holds a body without chunks back until 512 bytes have come,
 * but a program that reads the socket itself may not know chunks. So only a
 * request that shows an HTTP library gets them. An EventSource needs none. */
static bool takes_chunks(const struct client *c)
{
    struct bytes agent = http_request_field(c->request, "user-agent");
    struct bytes codings = http_request_field(c->request, "accept-encoding");

    return !c->head_only && !http_request_1_0(c->request) &&
           (bytes_starts_with(agent, bytes_text("python-")) ||
            (!stream_request_is_event_source(c) &&
             bytes_contain_text(codings, "gzip")));
}

/* A page cannot read its cookie, but must renew it in time (stream.js). */
static void print_lifetime(struct buffer *out,
                           struct moment now,
                           const struct grant *grant)
{
    uint64_t end_ms = grant->terms.end_ms;

    if (end_ms != MOMENT_NEVER && end_ms >= now.wall_ms) {
        buffer_printf(out,
                      "weir-expires-in: %" PRIu64 "\r\n"
                      "access-control-expose-headers: weir-expires-in\r\n",
                      (end_ms - now.wall_ms) / 1000);
    }
}

/* The request has no grant if the stream ends at once. */
static void answer_head(struct client *c,
                        struct moment now,
                        const struct stream_request *request)
{
    struct buffer *out;

    shard_count(c->shard, http_requests, 1);
    c->keep_alive = false; /* the stream ends with the connection */
    out = http_answer_begin(c, now, 200, STREAM_CACHE);
    http_reply_field(
        out, "content-type", bytes_text(STREAM_TYPE "; charset=utf-8"));
    http_reply_field(out, "x-accel-buffering", bytes_text("no"));
    if (request->grant != NULL && c->by_cookie) {
        print_lifetime(out, now, request->grant);
    }
    c->cursor_form = stream_request_cursor_form(request) & 3;
    if (takes_chunks(c)) {
        check(c->transport == CLIENT_PLAIN);
        c->transport = CLIENT_CHUNKED;
        http_reply_field(out, "transfer-encoding", bytes_text("chunked"));
    }
    http_reply_end(out);
    if (c->transport == CLIENT_CHUNKED) {
        client_rare(c)->framed_bytes = (uint32_t)out->len;
    }
    if (!c->head_only) {
        answer_stream_alive(out); /* some hold a head back until a body comes */
    }
    check(!out->overflowed);
}

static void progress(struct subscription *s, const struct cursor *cursor)
{
    bool message = s->client->cursor_form == CURSOR_FORM_MESSAGE;

    if (message || s->client->cursor_form == CURSOR_FORM_LINE) {
        answer_stream_begin(delivery_output(s->client), cursor, message);
    }
}

/* Ends CURSOR_FORM_ONCE, when it is known whether a stored event came. */
static void settle_cursor(struct subscription *s, bool has_events)
{
    struct client *c = s->client;
    struct cursor at;

    if (c->cursor_form != CURSOR_FORM_ONCE) {
        return;
    }
    c->cursor_form = CURSOR_FORM_NONE;
    if (!has_events) {
        answer_stream_begin(
            delivery_output(c), replay_cursor_now(s, &at), true);
    }
}

static bool page_end(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome)
{
    settle_cursor(s, page->count > 0);
    return stream_end_page(s, page, present, ret_outcome);
}

static void begun(struct subscription *s,
                  const struct vector *at,
                  const struct vector *snapshot)
{
    struct cursor cursor;

    progress(s, replay_cursor(s, at, snapshot, &cursor));
}

static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    (void)now;
    answer_stream_gap(delivery_output(s->client), gap);
    return true;
}

/* A log that cannot be read is no reason not to come back, nor is a changed
 * source: the cursor may still be valid. */
static void end(struct subscription *s, struct moment now, enum problem problem)
{
    CLEANUP(referral_done) struct referral referral = {0};
    struct client *c = s->client;

    if (problem != PROBLEM_STORAGE_READ && problem != PROBLEM_SOURCE_CHANGED &&
        problem != PROBLEM_KEEP_CHANGED && problem != PROBLEM_CURSOR_UNKNOWN) {
        answer_stream_end(delivery_output(c),
                          problem,
                          subscriber_referral(s, problem, &referral));
    }
    connection_record_problem(c, problem, 0);
    connection_event_goodbye(
        c, 1000, bytes_text(problem_message_http(problem)));
    client_leave(c, now);
}

static void caught_up(struct subscription *s, const struct cursor *cursor)
{
    answer_stream_live(delivery_output(s->client), cursor);
}

static void finish(struct subscription *s,
                   struct moment now,
                   enum answer_stream outcome)
{
    struct client *c = s->client;
    struct cursor cursor;

    (void)now;
    answer_stream_finished(
        delivery_output(c), replay_cursor_now(s, &cursor), outcome);
    connection_record_end(c, CONNECTION_END_STREAM, 0);
    connection_event_goodbye(c, 1000, bytes_text("the stream has ended"));
    client_finish(c);
}

static void presence(struct subscription *s, struct bytes json)
{
    answer_stream_presence(delivery_output(s->client), json);
}

#define FORMAT                                                             \
    .live = true, .cursors = true, .begun = begun, .caught_up = caught_up, \
    .finish = finish, .gap = gap, .page_end = page_end, .end = end,        \
    .presence = presence, .progress = progress, .found = reader_found,     \
    .dropped = reader_close

static const struct format formats[] = {
    [STREAM_ENVELOPES] = {.print = answer_stream_event, FORMAT},
    [STREAM_BATCHES] = {.print = answer_batch_stream, .batch = true, FORMAT},
    [STREAM_RAW] = {.print = answer_stream_raw, FORMAT},
    [STREAM_RAW_BY_CHANNEL] = {.print = answer_stream_raw_channel, FORMAT},
};

/* It says nothing more: this is read to notice its end. */
static size_t receive(struct client *client, struct moment now, struct bytes in)
{
    (void)client;
    (void)now;
    return in.len;
}

/* Time for a comment, which is left out while older output waits. */
static void keep_alive(struct client *client, struct moment now)
{
    if (!client_has_backlog(client)) {
        progress_send(client);
        answer_stream_alive(delivery_output(client));
    }
    shard_keepalive(client, now, progress_keepalive_ms(client, KEEPALIVE_MS));
}

static void leave(struct client *client, struct moment now)
{
    progress_send(client);
    connection_event_goodbye(
        client, 1001, bytes_text(connection_record_leave(client)));
    http_answer_leave(client, now);
}

static void isolation(struct client *c)
{
    if (c->failover) {
        buffer_printf(delivery_output(c),
                      "event: isolation\ndata: {\"isolated\":%s}\n\n",
                      c->shard->isolated ? "true" : "false");
    }
}

static void closed(struct client *client)
{
    connection_event_disconnected(client);
    connection_record_close(client);
}

static const struct protocol protocol = {
    .receive = receive,
    .timer = keep_alive,
    .leave = leave,
    .isolation = isolation,
    .close = closed,
};

struct stream_errand {
    struct errand errand;
    size_t count;
    struct lease_further leases[];
};

static void close_errand(struct client *c)
{
    struct stream_errand *e = errand_of(c);

    for (size_t i = 0; i < e->count; i++) {
        lease_release(&c->shard->leases, &e->leases[i].holder);
    }
    errand_end(c);
    c->protocol->close(c);
}

/* An authorizer has a verdict for each channel; `s` holds the last one's. */
static const struct lease_further *hold_others(
    struct subscription *s, const struct stream_request *request)
{
    size_t count = request->pattern_count - 1;
    struct stream_errand *e;

    if (request->grants[0] == request->grants[count]) {
        return NULL;
    }
    e = errand_begin(
        s->client, sizeof(*e) + count * sizeof(e->leases[0]), close_errand);
    for (; e->count < count; e->count++) {
        struct lease_further *further = &e->leases[e->count];

        further->subscription = s;
        lease_holder_init(&further->holder);
        lease_hold(&s->client->shard->leases,
                   &further->holder,
                   LEASE_FURTHER,
                   request->grants[e->count]);
    }
    return e->leases;
}

static const struct lease_further *accept(const struct reader_request *reader,
                                          struct subscription *s)
{
    const struct stream_request *request = reader->context;
    struct client *c = s->client;
    struct moment now = c->shard->now;

    answer_head(c, now, request);
    connection_record_open(c);
    connection_event_connected(c, request->grant);
    c->protocol = &protocol;
    c->state = CLIENT_STREAM;
    client_wait_stop(c);
    shard_keepalive(c, now, progress_keepalive_ms(c, KEEPALIVE_MS));
    c->failover = request->failover;
    if (c->shard->isolated) {
        isolation(c);
    }
    return hold_others(s, request);
}

static enum problem begin(struct reader_request *reader, struct moment now)
{
    struct client *c = reader->client;
    struct replay_start start;
    enum problem problem = reader_find(reader, &start);

    if (problem != PROBLEM_NONE || http_answer_condition(c, now)) {
        return problem;
    }
    if (c->head_only) {
        answer_head(c, now, reader->context);
        client_leave(c, now);
    } else if ((problem = reader_open(reader, &start)) == PROBLEM_NONE) {
        struct subscription *s =
            list_entry(c->subscriptions.next, struct subscription, client_node);

        http_request_free(c->request);
        c->request = NULL;
        if (s->replay == NULL) {
            settle_cursor(s, false);
        }
    }
    return problem;
}

static bool is_returning(const struct client *c)
{
    return http_request_field(c->request, "last-event-id").len > 0;
}

bool event_stream_retry(struct client *client,
                        struct moment now,
                        enum problem problem)
{
    struct stream_request request;

    if (!problem_is_transient(problem) || !is_returning(client) ||
        stream_request_read(client, &request) != PROBLEM_NONE ||
        (request.token.len == 0 && !client->by_cookie)) {
        return false;
    }
    answer_head(client, now, &request);
    client_leave(client, now);
    return true;
}

/* For the refusals that authorization has not recorded. */
static enum problem refuse(const struct stream_request *request,
                           enum problem problem)
{
    return client_record_refusal(
        request->client,
        &(struct client_refusal){
            .right = RIGHT_SUBSCRIBE,
            .problem = problem,
            .channel = request->pattern_count == 1 ? request->patterns : NULL,
            .sent_channel = request->channel,
            .grant = request->grant});
}

enum problem event_stream_open(struct client *client, struct moment now)
{
    struct stream_request request;
    enum problem problem = stream_request_read(client, &request);
    CLEANUP(reader_request_done)
    struct reader_request reader = {.client = client,
                                    .format = &formats[request.format],
                                    .id = bytes_text(request.name),
                                    .patterns = request.patterns,
                                    .grants = request.grants,
                                    .pattern_count = request.pattern_count,
                                    .begin = &request.begin,
                                    .options = &request.options,
                                    .presence = request.presence,
                                    .accept = accept,
                                    .context = &request};

    if (problem != PROBLEM_NONE) {
        return refuse(&request, problem);
    }
    problem = admit(client, now, &request);
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (request
            .ended) { /* the only status that closes an EventSource quietly */
        http_reply_end(
            http_answer_begin(client, now, 204, HTTP_ANSWER_CACHE_NOT));
        http_answer_done(client, now);
        return PROBLEM_NONE;
    }
    if (http_query_refuses(&reader, RIGHT_SUBSCRIBE)) {
        return PROBLEM_NONE;
    }
    /* This comes first, so that a request that waits calls no handler twice. If
     * a later step refuses it, owner_settle() releases the count. */
    problem = limit_enter_user(client, request.grant, LIMIT_SOCKET);
    if (problem != PROBLEM_NONE) {
        return refuse(&request, problem);
    }
    problem =
        access_call_ask(client,
                        (struct access_request){request.patterns,
                                                request.grants,
                                                request.pattern_count,
                                                .retries = is_returning(client),
                                                .stream = true});
    return problem != PROBLEM_NONE ? problem
                                   : refuse(&request, begin(&reader, now));
}
