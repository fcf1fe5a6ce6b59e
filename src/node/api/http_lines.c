/* SPDX-License-Identifier: Apache-2.0 */
/* The parser is given no more than a line at a time, so what cannot be used yet
 * waits where any client's bytes do, unless it is read ahead (line_request.h).
 * The id of a publish is its line's number. */
#include "src/node/api/http_lines.h"

#include "base/check.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "proto/appsync/answer.h"
#include "proto/http/http_body.h"
#include "proto/http/http_request.h"
#include "src/node/api/http_publish.h"
#include "src/node/client/authorize.h"
#include "src/node/client/errand.h"
#include "src/node/client/limit.h"
#include "src/node/client/owner.h"
#include "src/node/client/publish_refusal.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/commit/publish.h"
#include "src/node/common/intake.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/line_end.h"
#include "src/node/http/line_request.h"
#include "src/node/http/line_slots.h"

#include <stdio.h>
#include <string.h>

#define REASON_CREDENTIAL "the credential was refused"
#define REASON_REFUSAL "a line was refused, and the next ones could be too"
#define REASON_UNREAD "too many results are unread"
#define ADVICE_DUPLEX                                                       \
    ". Results follow the body, unless the request has Weir-Duplex: true, " \
    "which needs a full-duplex path"
#define BUSY_MS 10 /* before a line is offered again that found no room */

/* What is parsed at once of the bytes that were read ahead. */
#define AHEAD_STEP_BYTES ((size_t)64 * 1024)

struct lines_errand {
    struct errand errand;
    struct channel_name channel; /* len 0: each line says */
    bool busy;                   /* a whole line waits for room */
    bool ended;                  /* no more is parsed */
    bool complete;               /* the response's end is in the output */
    enum problem refusal;        /* of a line, if it ends the request */
    uint64_t retry_ms;           /* when to continue; MOMENT_NEVER */
    struct line_request request;
    struct line_response response;
    struct line_end end;
    struct line_slots slots;
};

static void close_errand(struct client *c)
{
    struct lines_errand *e = errand_of(c);

    line_slots_done(&e->slots);
    line_end_done(&e->end);
    line_request_done(&e->request);
    line_response_done(&e->response);
    c->transport = CLIENT_PLAIN;
    errand_end(c);
}

static size_t held(const struct client *c)
{
    const struct lines_errand *e = errand_of(c);

    return e->request.ahead.capacity + e->end.line.capacity +
           e->response.queue.bytes;
}

/* Whether less than so many quarters of the node's budget are in use. Reading
 * ahead stops early, so that it leaves room for results and other requests. */
static bool is_within(const struct client *c, size_t quarters)
{
    const struct intake *budget = c->shard->options.unfinished;

    return budget->bytes < budget->bytes_max / 4 * quarters;
}

/* Whether the client must read results before more lines are published. */
static bool is_full(const struct client *c)
{
    const struct lines_errand *e = errand_of(c);
    size_t bytes = e->response.queue.bytes;

    return bytes > 0 && (e->request.unread == 0 ||
                         bytes >= c->shard->options.unfinished->bytes_max / 8 ||
                         (bytes > UNFINISHED_SMALL_BYTES && !is_within(c, 3)));
}

static void end_reading(struct client *c)
{
    struct lines_errand *e = errand_of(c);

    e->ended = true;
    if (e->request.unread == 0) {
        c->state = CLIENT_HTTP_WAITING;
    }
    client_wait_stop(c);
}

static bool must_wait(enum problem problem)
{
    return problem == PROBLEM_BUSY || problem == PROBLEM_PENDING ||
           limit_is_rate(problem);
}

/* A refusal that is not about the line itself will hit the next lines too. Only
 * the end of the request can tell that to a sender that sees no results. */
static void note_refusal(struct lines_errand *e, enum problem problem)
{
    bool of_channel =
        problem == PROBLEM_FORBIDDEN || problem == PROBLEM_ACCESS_DENIED ||
        problem == PROBLEM_NAMESPACE_UNKNOWN || problem == PROBLEM_READ_ONLY ||
        problem == PROBLEM_WRONG_CELL;

    if (line_request_is_blind_feed(&e->request) &&
        (problem_status(problem) >= 429 ||
         problem == PROBLEM_LIMIT_USER_QUOTA ||
         (of_channel && e->channel.len > 0))) {
        e->refusal = problem;
    }
}

/* Give a line a slot, unless it is empty. With a problem it has none: it must
 * wait, or its credential was refused before the end of the body. */
static enum problem offer(struct client *c,
                          struct bytes text,
                          enum line_mark mark)
{
    struct lines_errand *e = errand_of(c);
    struct bytes line = plain_text_trim(text);
    struct bytes id = bytes_of(&e->slots.added_count, sizeof(uint64_t));
    struct channel_name name = e->channel;
    struct http_publish_line_result result;
    enum problem problem;

    if (line.len == 0) {
        return PROBLEM_NONE;
    }
    result.auth.grant = NULL;
    problem = plain_text_has_nul(text)
                  ? publish_refusal_malformed(c, PROBLEM_LINE_ENCODING)
                  : http_publish_line(c, line, mark, id, &name, &result);
    if (must_wait(problem)) {
        return problem;
    }
    c->pauses = 0;
    if (problem == PROBLEM_NONE) {
        (void)line_slots_add(&e->slots, line.len);
    } else if (!e->ended && (problem == PROBLEM_UNAUTHORIZED ||
                             problem == PROBLEM_TOKEN_ENDED ||
                             problem == PROBLEM_LIMIT_USER_CONNECTIONS)) {
        return problem;
    } else {
        shard_count(c->shard, publishes_refused, 1);
        publish_refusal_add(c, result.auth.grant, &name, problem);
        answer_line_error(line_slots_add(&e->slots, 0),
                          problem,
                          problem == PROBLEM_OPTION ? &result.words : NULL);
        e->end.failed = true;
        note_refusal(e, problem);
    }
    shard_count(c->shard, publishes, 1);
    return PROBLEM_NONE;
}

static enum problem offer_held(struct client *c)
{
    struct line_end *end = &((struct lines_errand *)errand_of(c))->end;
    enum problem problem = offer(c, buffer_view(&end->line), LINE_EARLIER);

    if (!must_wait(problem)) {
        line_end_release(end);
    }
    return problem;
}

static bool is_repeatable(const struct client *c)
{
    return http_request_field(c->request, "idempotency-key").len > 0;
}

/* The rest is dropped, and a last line says why. */
static void cut(struct client *c, enum problem problem, const char *reason)
{
    struct lines_errand *e = errand_of(c);
    struct problem_words words = {0};
    bool limited = problem == PROBLEM_LIMIT_USER_CONNECTIONS;
    bool of_node = problem == PROBLEM_BUSY || problem_status(problem) >= 500;

    c->keep_alive = false;
    if (!e->ended || e->busy) {
        /* If the held line gets no slot, it counts as unread. */
        (void)offer_held(c);
        line_end_done(&e->end);
        (void)snprintf(words.message,
                       sizeof(words.message),
                       "The server stopped reading: %s",
                       limited ? problem_message_http(problem) : reason);
        answer_http_error(line_slots_add(&e->slots, 0), problem, &words);
        e->response.status = of_node && is_repeatable(c)
                                 ? LINE_RESPONSE_STATUS_REPEAT
                                 : LINE_RESPONSE_STATUS_CUT;
        e->busy = false;
        line_request_discard(&e->request, c->shard->now);
        end_reading(c);
        client_resume(c);
    }
}

/* With end=true: a new line takes the place of the held one. */
static enum problem advance(struct client *c, struct bytes text)
{
    struct lines_errand *e = errand_of(c);
    enum line_mark mark;
    enum problem problem = PROBLEM_NONE;

    if (e->end.state == LINE_END_DUE) {
        text = line_end_last(&e->end, e->slots.added_count == 0, &mark);
        if ((problem = offer(c, text, mark)) == PROBLEM_NONE) {
            line_end_sent(&e->end, mark);
        }
    } else if (is_repeatable(c)) {
        /* The last line may be stored already, so a null carries the mark. */
        problem = offer(c, text, LINE_EARLIER);
    } else if (plain_text_trim(text).len > 0 &&
               (problem = offer_held(c)) == PROBLEM_NONE) {
        line_end_hold(&e->end, text, c->shard->now);
    }
    return problem;
}

/* The body holds a whole line. An empty one only shows that its sender lives.
 */
static void take_line(struct client *c, struct moment now)
{
    struct buffer *kept = &http_request_incoming(c->request)->kept;
    struct lines_errand *e = errand_of(c);
    enum problem problem = e->end.state == LINE_END_NONE
                               ? offer(c, buffer_view(kept), LINE_UNMARKED)
                               : advance(c, buffer_view(kept));

    e->busy = must_wait(problem);
    if (e->busy) {
        client_wait_start(c, CLIENT_WAIT_REQUEST, now);
        e->retry_ms = now.mono_ms + BUSY_MS;
        return;
    }
    if (problem != PROBLEM_NONE) {
        cut(c, problem, REASON_CREDENTIAL);
    }
    buffer_trim(kept, UNFINISHED_SMALL_BYTES / 2);
    client_wait_stop(c);
    if (!e->ended) {
        client_wait_start(c, CLIENT_WAIT_IDLE, now);
    }
}

static bool is_answered(const struct lines_errand *e)
{
    return e->ended && !e->busy && line_slots_empty(&e->slots);
}

/* Send the answers whose turn has come; the last one ends the errand. */
static void flush(struct client *c, struct moment now)
{
    struct lines_errand *e = errand_of(c);
    uint64_t due_ms;

    line_slots_send(&e->slots, &e->response, c);
    if (e->refusal != PROBLEM_NONE && !e->ended) {
        cut(c, e->refusal, REASON_REFUSAL);
        line_slots_send(&e->slots, &e->response, c);
    }
    /* A proxy could lose lines if the response started to make room. */
    if (!e->request.duplex && e->request.unread > 0 && !e->ended &&
        is_full(c)) {
        cut(c, PROBLEM_BUSY, REASON_UNREAD ADVICE_DUPLEX);
        line_slots_send(&e->slots, &e->response, c);
    }
    if (e->end.state == LINE_END_WAITING && is_answered(e)) {
        e->end.state = LINE_END_DUE;
        take_line(c, now);
        line_slots_send(&e->slots, &e->response, c);
    }
    if (e->end.state == LINE_END_LINE && is_answered(e)) {
        line_end_report(&e->end, line_slots_add(&e->slots, 0));
        line_slots_send(&e->slots, &e->response, c);
    }
    /* Go's proxies can cut off a response that follows the body's last byte at
     * once, so it then waits for the results. */
    if ((line_request_takes_response(&e->request) &&
         (e->request.duplex || is_answered(e))) ||
        (is_full(c) && !e->ended)) {
        line_response_start(&e->response, c, now);
    }
    if (line_response_flush(&e->response, c) && is_answered(e) &&
        !e->complete) {
        line_response_end(c);
        e->complete = true;
    }
    due_ms = smaller(smaller(e->retry_ms, e->request.look_ms), e->end.due_ms);
    if (e->complete && line_request_may_close(&e->request, c->out.len == 0)) {
        close_errand(c);
        c->keep_alive = c->keep_alive && !c->shard->draining;
        http_answer_done(c, now);
        owner_settle(c);
        client_send(c);
        client_resume(c);
    } else if (due_ms != MOMENT_NEVER) {
        client_timer_start(c, due_ms);
    }
}

static size_t receive_some(struct client *c, struct moment now, struct bytes in)
{
    const struct buffer *kept = &http_request_incoming(c->request)->kept;
    const uint8_t *end = memchr(in.data, '\n', in.len);
    enum http_request_event event;
    size_t used;

    in.len = smaller(end != NULL ? (size_t)(end + 1 - in.data) : in.len,
                     kept->cap - kept->len);
    event = http_request_receive(c->request, in, &used);
    if (event == HTTP_REQUEST_FAILED) {
        cut(c, PROBLEM_MESSAGE_MALFORMED, http_request_reason(c->request));
    } else if (event == HTTP_REQUEST_READY) {
        line_request_end(&((struct lines_errand *)errand_of(c))->request);
        end_reading(c);
        take_line(c, now);
    } else if (bytes_ends_with(buffer_view(kept), bytes_text("\n"))) {
        take_line(c, now);
    } else if (kept->len == kept->cap) {
        cut(c, PROBLEM_BODY_TOO_LARGE, "a line exceeds the size limit");
    } else if (kept->len > 0) {
        client_wait_start(c, CLIENT_WAIT_REQUEST, now);
    }
    return used;
}

static bool takes_lines(const struct client *c)
{
    const struct lines_errand *e = errand_of(c);

    return !e->ended && !e->busy && e->refusal == PROBLEM_NONE &&
           line_slots_have_room(&e->slots) && !is_full(c);
}

/* The sender's timeouts do not run while it waits for the node. */
static size_t parse(struct client *c, struct moment now, struct bytes in)
{
    const struct lines_errand *e = errand_of(c);
    size_t used = 0;

    while (used < in.len && takes_lines(c)) {
        used += receive_some(c, now, bytes_from(in, used));
    }
    if (used < in.len && !e->busy) {
        client_wait_stop(c);
    } else if (c->wait == CLIENT_WAIT_NONE && !e->ended) {
        client_wait_start(c, CLIENT_WAIT_IDLE, now);
    }
    return used;
}

static size_t receive(struct client *c, struct moment now, struct bytes in)
{
    struct lines_errand *e = errand_of(c);
    struct line_request *r = &e->request;
    size_t used = line_request_ahead(r).len == 0 ? parse(c, now, in) : 0;

    line_request_count(r, used);
    if (e->ended) {
        size_t dropped = smaller(in.len - used, r->unread);

        line_request_count(r, dropped);
        used += dropped;
        if (r->unread == 0) {
            c->state = CLIENT_HTTP_WAITING;
        }
    } else if (!e->response.started && is_within(c, 1)) {
        used += line_request_read_ahead(r, c->request, bytes_from(in, used));
    }
    client_read_again(c);
    flush(c, now);
    return used;
}

static void resume(struct client *c, struct moment now)
{
    struct lines_errand *e = errand_of(c);
    struct bytes ahead = line_request_ahead(&e->request);

    (void)line_response_flush(&e->response, c);
    if (ahead.len > 0) {
        ahead.len = smaller(ahead.len, AHEAD_STEP_BYTES);
        e->request.ahead_used += parse(c, now, ahead);
        line_request_trim(&e->request);
    }
    if (line_request_ahead(&e->request).len > 0 && takes_lines(c)) {
        e->retry_ms = now.mono_ms + 1;
    }
    /* The lines that were read ahead are published first. */
    if (c->peer_done && e->request.unread > 0 && !e->busy &&
        (e->ended || line_request_ahead(&e->request).len == 0)) {
        line_request_end(&e->request);
        cut(c, PROBLEM_MESSAGE_MALFORMED, "the request body is incomplete");
    }
    flush(c, now);
}

static void answer(struct client *c,
                   struct moment now,
                   const struct publish *publish)
{
    struct lines_errand *e = errand_of(c);
    uint64_t number;

    if (c->state != CLIENT_CLOSING) {
        memcpy(&number, publish->id, sizeof(number));
        shard_count(
            c->shard, publishes_refused, publish->problem != PROBLEM_NONE);
        line_end_result(&e->end,
                        publish,
                        number + 1 == e->slots.added_count,
                        line_slots_result(&e->slots, number));
        note_refusal(e, publish->problem);
        flush(c, now);
    }
}

static void on_timer(struct client *c, struct moment now)
{
    struct lines_errand *e = errand_of(c);

    if (!line_request_look(&e->request, now, c->in.len > 0)) {
        client_abort(c);
        return;
    }
    if (e->end.due_ms <= now.mono_ms) {
        /* After the end of the body, the held line is known to be the last. */
        enum problem problem = e->ended ? PROBLEM_NONE : offer_held(c);

        e->end.due_ms = MOMENT_NEVER;
        if (must_wait(problem)) {
            e->end.due_ms = now.mono_ms + BUSY_MS;
        } else if (problem != PROBLEM_NONE) {
            cut(c, problem, REASON_CREDENTIAL);
        }
    }
    if (e->retry_ms <= now.mono_ms) {
        e->retry_ms = MOMENT_NEVER;
        if (e->busy) {
            take_line(c, now);
        }
    }
    client_resume(c);
}

/* A client that still sends may mean to read afterwards. If its results leave
 * no room for that, the rest of its body is dropped so that it can. */
static bool stalled(struct client *c, struct moment now)
{
    struct lines_errand *e = errand_of(c);
    bool sends = !e->ended && e->request.unread > 0;

    (void)now;
    if (sends && is_full(c)) {
        cut(c, PROBLEM_BUSY, REASON_UNREAD);
    }
    client_resume(c);
    return line_request_take_progress(&e->request) || sends;
}

static void input_ended(struct client *c, struct moment now)
{
    c->keep_alive = false;
    resume(c, now);
}

static void timeout(struct client *c, struct moment now)
{
    const struct lines_errand *e = errand_of(c);

    /* An idle sender that has its results sees a failure, and not an end. */
    if (e->response.started && !e->busy &&
        http_request_incoming(c->request)->kept.len == 0) {
        client_abort(c);
        return;
    }
    shard_count(c->shard, timeouts, 1);
    cut(c,
        PROBLEM_BUSY,
        !e->request.duplex && c->in.len == 0 && !e->busy
            ? "timed out receiving a line" ADVICE_DUPLEX
            : "timed out receiving or queuing a line");
    flush(c, now);
}

static void refuse(struct client *c, struct moment now)
{
    cut(c, PROBLEM_BUSY, "the server is busy");
    line_request_count(&((struct lines_errand *)errand_of(c))->request,
                       c->in.len);
    client_drop_input(c);
    client_read_again(c);
    flush(c, now);
}

static void leave(struct client *c, struct moment now)
{
    cut(c, PROBLEM_BUSY, "the node is shutting down");
    flush(c, now);
}

static const struct protocol_duplex duplex = {
    .resume = resume,
    .stalled = stalled,
    .input_ended = input_ended,
    .held = held,
};

static const struct protocol protocol = {
    .receive = receive,
    .answer = answer,
    .timeout = timeout,
    .timer = on_timer,
    .refuse = refuse,
    .leave = leave,
    .duplex = &duplex,
    .close = close_errand,
};

enum problem http_lines(struct client *client, struct moment now)
{
    struct channel_name channel;
    struct lines_errand *e;
    bool end = false;
    enum problem problem = http_publish_line_query(client, &channel, &end);

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    http_answer_continue(client);
    client->keep_alive = !http_request_1_0(client->request) &&
                         http_request_keep_alive(client->request);
    http_body_stream(http_request_incoming(client->request));
    e = errand_begin(client, sizeof(*e), close_errand);
    e->errand.protocol = protocol;
    e->channel = channel;
    e->retry_ms = MOMENT_NEVER;
    line_request_init(&e->request, client, now);
    line_response_init(&e->response);
    check(client->transport == CLIENT_PLAIN);
    client->transport = CLIENT_DUPLEX;
    line_end_init(
        &e->end, end, http_request_incoming(client->request)->kept.cap);
    client_wait_start(client, CLIENT_WAIT_IDLE, now);
    if (e->request.unread == 0) {
        end_reading(client);
    }
    flush(client, now);
    return PROBLEM_NONE;
}
