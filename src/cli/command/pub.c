/* SPDX-License-Identifier: Apache-2.0 */
/* `weir pub`: takes events as they come, up to five in a request, several
 * requests under way in order. A request whose answer is lost with its
 * connection may have been carried out: it is repeated with --retry only, whose
 * events all have keys. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/command/pub_batch.h"
#include "src/cli/command/pub_source.h"

#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#define EVENTS_OPERANDS_MAX 100000
#define TOO_LARGE "the events are too large to send in one request"
#define ANSWER_BYTES_MAX (2 * HTTP_CLIENT_ANSWER_BYTES_MAX)
/* "KEY-N", with N of up to 20 digits. */
#define KEY_BYTES_MAX (IDEMPOTENCY_KEY_BYTES_MAX - 1 - 20)
#define TIMEOUT_MS 60000

struct pub {
    uv_loop_t loop;
    struct endpoint endpoint;
    struct http_client *http; /* one of the two, while connected */
    struct ws_client *ws;
    bool over_ws;
    bool ws_opened;
    const char *channel;
    const char *key; /* of all events together; NULL: none */
    bool retries;
    bool worked;                            /* weir has responded at this URL */
    char own_key[2 * sizeof(uint64_t) + 1]; /* when it retries without one */
    uv_timer_t again;                       /* runs until it connects again */
    unsigned failures;                      /* in a row */
    struct pub_source source;
    struct pub_batches waiting;
    uv_timer_t patience; /* with a server from which nothing comes */
    uint64_t timeout_ms;
    enum right denied; /* what the server refused; RIGHT_NONE: nothing */
    bool verbose;
    bool ends; /* the stream */
    int status;
};

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"ws", NULL, "Publish over a WebSocket instead of HTTP.", false},
    {"end", NULL, "End the stream once all events are published.", false},
    {"idempotency-key",
     "KEY",
     "Give the Nth event the idempotency key KEY-N, so that repeating the "
     "command with the same events creates no duplicates.",
     false},
    {"retry",
     NULL,
     "Retry after a lost response or a temporary error, until --timeout "
     "passes. Idempotency keys prevent duplicates.",
     false},
    {"timeout",
     "DURATION",
     "Time to wait for each response (default: 60s).",
     false},
    {"verbose",
     NULL,
     "Print the identifier of each event, one per line.",
     false},
};

static int run(const struct options *o);

const struct command pub_command = {
    .name = "weir pub",
    .brief = "Publish events.",
    .operands = "[URL] CHANNEL [EVENT]...",
    .operands_min = 1,
    .operands_max = 1 + EVENTS_OPERANDS_MAX,
    .url_operand = 1,
    .summary = "Publish each EVENT, a JSON value, to CHANNEL. Without EVENT, "
               "publish each line of standard input as it arrives.",
    .details =
        "Exits with status 0 only if the server acknowledged every event.\n"
        "Put '--' before an event that begins with '-'.\n"
        "--end marks the last event, but not after an error or a signal. A "
        "closing event\n"
        "null carries the mark if the input is empty, pauses before its end, "
        "or is read\n"
        "with --idempotency-key.\n\n"
        "Examples:\n"
        "  weir pub http://127.0.0.1:8080 /default/room '{\"hello\":1}' '42'\n"
        "  journalctl -fo json | weir pub --key-file key "
        "https://events.example.org /logs/all\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static void pump(struct pub *p);
static void watch(struct pub *p);

static void disconnect(struct pub *p)
{
    if (p->http != NULL) {
        http_client_close(p->http);
        p->http = NULL;
    }
    if (p->ws != NULL) {
        ws_client_close(p->ws);
        p->ws = NULL;
    }
}

static void fail(struct pub *p, const char *sentence)
{
    say_line("weir", "%s", sentence);
    p->status = 1;
    pub_source_end(&p->source);
    disconnect(p);
    pub_batch_done(&p->waiting);
    (void)uv_timer_stop(&p->again);
    watch(p);
}

/* Which events had no answer, when some had: where to go on by hand. */
static void fail_between(struct pub *p, const char *sentence)
{
    char whole[2 * WHY_BYTES_MAX];
    uint64_t first = pub_batch_first(&p->waiting);

    if (first > 1) {
        (void)snprintf(whole,
                       sizeof(whole),
                       "%s; no response for event %llu and later events",
                       sentence,
                       (unsigned long long)first);
        sentence = whole;
    }
    fail(p, sentence);
}

static void on_again(uv_timer_t *timer)
{
    pump(timer->data);
}

/* The connection is of no use, or ended: what has no answer goes out on
 * another, if it may. `rc` is the cause, as in server_msg_classify(). */
static void lose(struct pub *p, int rc, const char *sentence)
{
    uint64_t ms;

    if (!p->retries || rc == RC_DENIED || (rc == RC_NOT_FOUND && !p->worked)) {
        fail_between(p, sentence);
        return;
    }
    disconnect(p);
    pub_batch_send_again(&p->waiting);
    ms = endpoint_backoff_ms(p->failures++);
    say_line(
        "weir", "%s, retrying in %llu ms", sentence, (unsigned long long)ms);
    check(uv_timer_start(&p->again, on_again, ms, 0) == 0);
    watch(p);
}

static void on_timeout(uv_timer_t *timer)
{
    char patience[DURATION_TEXT_BYTES_MAX];
    char sentence[80];
    struct pub *p = timer->data;

    duration_print(p->timeout_ms, patience);
    (void)snprintf(sentence,
                   sizeof(sentence),
                   p->failures > 0 ? "gave up after %s"
                                   : "no response from the server for %s",
                   patience);
    fail_between(p, sentence);
}

/* As long as the server owes us something. */
static void watch(struct pub *p)
{
    bool connected = p->http != NULL || p->ws != NULL ||
                     uv_is_active((uv_handle_t *)&p->again);
    bool waits = !pub_batch_none(&p->waiting) || (p->over_ws && !p->ws_opened);

    if (!connected || !waits) {
        (void)uv_timer_stop(&p->patience);
    } else if (!uv_is_active((uv_handle_t *)&p->patience)) {
        check(uv_timer_start(&p->patience, on_timeout, p->timeout_ms, 0) == 0);
    }
}

static void answered(struct pub *p, const struct server_msg *msg)
{
    struct pub_batch batch;
    CLEANUP(buffer_done) struct buffer lines = {.cap = ANSWER_BYTES_MAX};
    struct why why;
    int rc;

    if (!pub_batch_awaits(&p->waiting)) {
        fail(p, "the server sent an unexpected response");
        return;
    }
    if (p->retries && pub_batch_refused_for_now(msg)) {
        (void)why_set(&why,
                      RC_BUSY,
                      "%.*s: %.*s",
                      (int)msg->error_type.len,
                      (const char *)msg->error_type.data,
                      (int)msg->error_message.len,
                      (const char *)msg->error_message.data);
        lose(p, RC_BUSY, why.text);
        return;
    }
    batch = pub_batch_take(&p->waiting);
    rc = pub_batch_judge(batch, msg, &why);
    p->failures = 0;
    p->worked = true;
    (void)uv_timer_stop(&p->patience);
    if (rc != 0) {
        say_line("weir", "%s", why.text);
        p->status = 1;
        p->source.failed = true;
    }
    if (bytes_equal_text(msg->error_type, "UnauthorizedException")) {
        p->denied = RIGHT_PUBLISH;
    }
    if (rc == RC_DENIED || rc == RC_MALFORMED) {
        /* What holds for one request holds for the next: stop here. */
        pub_source_end(&p->source);
    }
    if (p->verbose) {
        pub_batch_identifiers(msg, &lines);
        say_text(stdout, buffer_view(&lines));
        (void)fflush(stdout);
    }
    pump(p);
}

static void http_answered(void *context, int status, struct bytes body)
{
    struct pub *p = context;
    struct server_msg msg;
    CLEANUP(buffer_done) struct buffer scratch = {.cap = ANSWER_BYTES_MAX};

    if (server_msg_parse(body, &scratch, &msg) == 0 &&
        (status == 200 ? json_value_find(body, "successful").len > 0
                       : msg.error_type.len > 0 && status != 408)) {
        answered(p, &msg);
    } else {
        char sentence[80];

        (void)snprintf(sentence,
                       sizeof(sentence),
                       "the server responded with HTTP status %d%s",
                       status,
                       status == 200 ? ", but not as weir does" : "");
        lose(p, server_msg_classify(status, body), sentence);
    }
}

static void ws_message(void *context, const struct server_msg *msg)
{
    struct pub *p = context;

    if (msg->type == SERVER_MSG_PUBLISH_SUCCESS ||
        msg->type == SERVER_MSG_PUBLISH_ERROR ||
        (msg->type == SERVER_MSG_ERROR && msg->id.len > 0)) {
        answered(p, msg);
    }
}

static void closed(void *context, int rc, const struct why *why)
{
    struct pub *p = context;
    bool unopened = p->over_ws && !p->ws_opened;

    p->http = NULL;
    p->ws = NULL;
    p->ws_opened = false;
    /* An idle connection may end; the next event opens another. */
    if (unopened || !pub_batch_none(&p->waiting)) {
        if (rc == RC_DENIED) {
            p->denied = p->over_ws ? RIGHT_CONNECT : RIGHT_NONE;
        }
        lose(p, rc, why->text);
    }
}

static void ws_opened(void *context)
{
    struct pub *p = context;

    p->ws_opened = p->worked = true;
    if (pub_batch_none(&p->waiting)) {
        (void)uv_timer_stop(&p->patience);
    }
    pump(p);
}

static const struct http_client_events http_events = {
    .answered = http_answered,
    .closed = closed,
};

static const struct ws_client_events ws_events = {
    .opened = ws_opened,
    .message = ws_message,
    .closed = closed,
};

static void connect_now(struct pub *p)
{
    struct ws_client_options ws_options = endpoint_ws_options(&p->endpoint);
    struct http_client_options options = endpoint_http_options(&p->endpoint);

    if (p->over_ws) {
        p->ws_opened = false;
        p->ws = ws_client_open(&p->loop, &ws_options, &ws_events, p);
    } else {
        options.pace = true;
        p->http = http_client_open(&p->loop, &options, &http_events, p);
    }
}

/* Send the next request that waits for it; false when none does. */
static bool send_some(struct pub *p)
{
    struct bytes request;
    int rc;

    if (!pub_batch_send(&p->waiting, &request)) {
        return false;
    }
    rc = p->over_ws ? ws_client_send(p->ws, request)
                    : http_client_post(p->http, request);
    if (rc != 0) {
        fail(p, TOO_LARGE);
    }
    return rc == 0;
}

/* Take some events for the next request; false when there were none. */
static bool take_some(struct pub *p)
{
    struct ws_client_options ws = endpoint_ws_options(&p->endpoint);
    struct pub_batch_form form = {
        .who = p->over_ws ? &ws.who : NULL,
        .channel = p->channel,
        .key = p->key,
    };
    int rc = pub_batch_gather(&p->waiting, &p->source, &form);

    if (rc == RC_TOO_LARGE) {
        fail(p, TOO_LARGE);
    }
    return rc == 0;
}

/* Whether there is a connection that takes a request now. A WebSocket is opened
 * before an event is taken, since a request must not wait for it. */
static bool connected(struct pub *p)
{
    if (uv_is_active((uv_handle_t *)&p->again)) {
        return false;
    }
    if (p->http == NULL && p->ws == NULL) {
        connect_now(p);
    }
    return !p->over_ws || p->ws_opened;
}

static bool wants_connection(const struct pub *p)
{
    return p->waiting.sent < p->waiting.added ||
           (!p->source.ended && !pub_batch_full(&p->waiting));
}

static void pump(struct pub *p)
{
    bool more = true;

    while (more && wants_connection(p) && connected(p)) {
        more = send_some(p) || take_some(p);
    }
    if (p->source.ended && pub_batch_none(&p->waiting)) {
        disconnect(p);
    }
    watch(p);
}

static void on_lines(void *context)
{
    pump(context);
}

static int publish(struct pub *p, const char *const *events, size_t count)
{
    check(uv_loop_init(&p->loop) == 0);
    check(uv_timer_init(&p->loop, &p->patience) == 0);
    p->patience.data = p;
    check(uv_timer_init(&p->loop, &p->again) == 0);
    p->again.data = p;
    if (count > 0) {
        pub_source_words(&p->source, events, count);
    } else {
        pub_source_lines(&p->source, &p->loop, STDIN_FILENO, on_lines, p);
    }
    /* A repeated event is dropped together with its mark, and an earlier run
     * with this key may have published the last line without one. */
    if (p->ends) {
        pub_source_mark_end(
            &p->source, count > 0 || p->key == NULL || p->key == p->own_key);
    }
    pump(p);
    (void)uv_run(&p->loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&p->patience, NULL);
    uv_close((uv_handle_t *)&p->again, NULL);
    (void)uv_run(&p->loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&p->loop) == 0);
    pub_batch_done(&p->waiting);
    pub_source_done(&p->source);
    if (p->denied != RIGHT_NONE) {
        (void)endpoint_ask_explain(&p->endpoint, p->denied, p->channel);
    } else if (p->status != 0) {
        endpoint_ask_explain_name(RIGHT_PUBLISH, p->channel);
    }
    endpoint_done(&p->endpoint);
    return p->source.failed ? 1 : p->status;
}

static bool key_usable(const char *key)
{
    struct bytes text = bytes_text(key);

    return text.len <= KEY_BYTES_MAX && idempotency_key_valid(text);
}

/* One that nobody had before. */
static const char *make_own_key(struct pub *p)
{
    uint64_t number;

    check(getrandom(&number, sizeof(number), 0) == sizeof(number));
    (void)snprintf(
        p->own_key, sizeof(p->own_key), "%016llx", (unsigned long long)number);
    return p->own_key;
}

static int run(const struct options *o)
{
    static struct pub p;
    const char *timeout = options_value(o, "timeout");

    p.over_ws = options_has(o, "ws");
    p.denied = RIGHT_NONE;
    p.verbose = options_has(o, "verbose");
    p.ends = options_has(o, "end");
    p.channel = o->operands[0];
    p.key = options_value(o, "idempotency-key");
    if (p.key != NULL && !key_usable(p.key)) {
        return options_complain(
            o->command,
            "an idempotency key must be 1 to %d visible ASCII characters",
            KEY_BYTES_MAX);
    }
    p.retries = options_has(o, "retry");
    if (p.retries && p.key == NULL) {
        p.key = make_own_key(&p);
    }
    p.timeout_ms = TIMEOUT_MS;
    if (timeout != NULL &&
        (!duration_parse(bytes_text(timeout), &p.timeout_ms) ||
         p.timeout_ms == 0)) {
        return options_complain(
            o->command,
            "--timeout takes a duration, such as 500ms, 15s or 5min");
    }
    if (!endpoint_open(&p.endpoint, o)) {
        return OPTIONS_EXIT_USAGE;
    }
    return publish(&p, o->operands + 1, o->operand_count - 1);
}
