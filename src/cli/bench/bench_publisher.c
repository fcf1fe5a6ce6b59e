/* SPDX-License-Identifier: Apache-2.0 */
/* Answers over HTTP come in the order of the requests; over WebSocket in any,
 * so there a publish's id is its sequence.
 *
 * When the node delays a publish to keep a WebSocket within a rate, that one
 * and all behind it have no latency. The publisher waits for their answers and
 * then pauses, so that its next publishes are measured without a delay. */
#include "src/cli/bench/bench_publisher.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/http/http_response.h"
#include "proto/ws/ws_frame.h"
#include "src/cli/args/say.h"
#include "src/cli/bench/bench_channel.h"
#include "src/cli/bench/bench_event.h"
#include "src/cli/bench/bench_frames.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define ID_DIGITS 12
#define ID_BLANK "p000000000000"
#define REQUEST_BYTES_MAX (4 * BENCH_EVENT_BYTES_MAX)
#define OUT_BYTES_MAX (8 * 1024 * 1024)
#define ANSWER_BYTES_MAX 65536
#define PAUSE_MS 500 /* less than the second that a rate saves up */
#define MASK_SEED UINT64_C(2654435761) /* any but 0 */

/* A request with the places where its digits go. */
struct sent_request {
    struct buffer text;
    size_t event;
    size_t channel;
    size_t id; /* WebSocket only */
};

struct bench_publisher {
    struct bench_run *run;
    uint32_t index;
    enum bench_settings_transport transport;
    struct ws_client *client;  /* WebSocket; NULL once it closed */
    struct outbound *outbound; /* HTTP; NULL once it closed */
    struct http_response *response;
    struct bench_frames frames;
    struct sent_request request;
    struct buffer out;
    uint64_t mask_state;
    uint64_t sequence;
    uint64_t outstanding;
    uint64_t answered; /* HTTP: the sequence that is answered next */
    bool paused;
    uv_timer_t pause; /* runs once a paused publisher has all its answers */
    uint64_t sent_ns[BENCH_SETTINGS_WINDOW_MAX]; /* by sequence; 0: delayed */
};

static bool is_ws(const struct bench_publisher *p)
{
    return p->transport == BENCH_SETTINGS_WS;
}

static size_t place_of(const struct buffer *text, const char *part, size_t skip)
{
    const uint8_t *found = memmem(text->data, text->len, part, strlen(part));

    check(found != NULL);
    return (size_t)(found - text->data) + skip;
}

static void request_nchan(struct bench_publisher *p,
                          struct bytes channel,
                          struct bytes event)
{
    struct buffer *text = &p->request.text;

    buffer_text(text, "POST /pub?id=");
    buffer_append(text, channel);
    buffer_printf(text,
                  " HTTP/1.1\r\nhost: %s\r\ncontent-length: %zu\r\n\r\n",
                  p->run->settings->endpoint->authority,
                  event.len);
    buffer_append(text, event);
}

static void request_http(struct bench_publisher *p,
                         struct bytes channel,
                         struct bytes event)
{
    struct http_client_options options =
        endpoint_http_options(p->run->settings->endpoint);
    const struct client_request_events events = {.texts = &event, .count = 1};
    CLEANUP(buffer_done) struct buffer body = {.cap = REQUEST_BYTES_MAX};

    /* A delay over HTTP is not announced, so it would pass for latency. */
    options.pace = !bench_settings_measures_publishes(p->run->settings);
    client_request_publish_body(channel, &events, &body);
    http_client_request(&options, buffer_view(&body), &p->request.text);
}

static void request_ws(struct bench_publisher *p,
                       struct bytes channel,
                       struct bytes event)
{
    struct ws_client_options options =
        endpoint_ws_options(p->run->settings->endpoint);
    const struct client_request_events events = {.texts = &event, .count = 1};

    client_request_publish(
        &options.who, bytes_text(ID_BLANK), channel, &events, &p->request.text);
}

static void request_prepare(struct bench_publisher *p)
{
    struct sent_request *request = &p->request;
    char channel[BENCH_CHANNEL_BYTES_MAX];
    CLEANUP(buffer_done) struct buffer event = {.cap = REQUEST_BYTES_MAX};
    size_t digits;

    buffer_init(&request->text, REQUEST_BYTES_MAX);
    bench_event_blank(
        (size_t)p->run->settings->size, /* escaped= */ false, &event, &digits);
    bench_channel_name(p->run->settings->channel, 0, channel);
    switch (p->transport) {
    case BENCH_SETTINGS_HTTP:
        request_http(p, bytes_text(channel), buffer_view(&event));
        break;
    case BENCH_SETTINGS_NCHAN:
        request_nchan(p, bytes_text(channel), buffer_view(&event));
        break;
    case BENCH_SETTINGS_WS:
        request_ws(p, bytes_text(channel), buffer_view(&event));
        request->id = place_of(&request->text, ID_BLANK, 1);
        break;
    }
    check(!request->text.overflowed);
    request->channel = place_of(
        &request->text, channel, strlen(channel) - BENCH_CHANNEL_DIGITS);
    request->event = place_of(
        &request->text,
        p->transport == BENCH_SETTINGS_NCHAN ? "weir\":\"" : "weir\\\":\\\"",
        p->transport == BENCH_SETTINGS_NCHAN ? 7 : 9);
}

/* The id of a publish: twelve decimal digits of its sequence. */
static void id_write(uint64_t sequence, uint8_t *digits)
{
    for (size_t i = ID_DIGITS; i > 0; i--) {
        digits[i - 1] = (uint8_t)('0' + sequence % 10);
        sequence /= 10;
    }
}

/* `begin` is the text before the digits. */
static bool id_read(struct bytes text, const char *begin, uint64_t *ret)
{
    const size_t begin_len = strlen(begin);
    const uint8_t *found = memmem(text.data, text.len, begin, begin_len);
    uint64_t sequence = 0;

    if (found == NULL ||
        (size_t)(found - text.data) + begin_len + ID_DIGITS > text.len) {
        return false;
    }
    for (size_t i = 0; i < ID_DIGITS; i++) {
        sequence = sequence * 10 + (uint64_t)(found[begin_len + i] - '0');
    }
    *ret = sequence;
    return true;
}

static void on_pause_end(uv_timer_t *timer)
{
    struct bench_publisher *p = timer->data;

    p->paused = false;
    p->run->load->answers_read(p->run, p);
}

/* The node delays the publish `first`, and with it all that were sent later. */
static void delayed(struct bench_publisher *p, uint64_t first)
{
    if (p->outstanding == 0 || first >= p->sequence ||
        p->sequence - first > BENCH_SETTINGS_WINDOW_MAX) {
        p->run->report->faults.foreign++;
        return;
    }
    p->paused = true;
    for (uint64_t sequence = first; sequence < p->sequence; sequence++) {
        if (!bench_publisher_was_delayed(p, sequence)) {
            p->sent_ns[sequence % BENCH_SETTINGS_WINDOW_MAX] = 0;
            bench_run_delayed(p->run);
        }
    }
}

/* `said` is the server's whole answer; the first refusal is told. */
static void answer(struct bench_publisher *p,
                   uint64_t sequence,
                   bool ok,
                   struct bytes said)
{
    if (p->outstanding == 0 || sequence >= p->sequence) {
        p->run->report->faults.foreign++;
        return;
    }
    p->outstanding--;
    bench_run_answered(p->run);
    if (p->paused && p->outstanding == 0 && p->client != NULL) {
        check(uv_timer_start(&p->pause, on_pause_end, PAUSE_MS, 0) == 0);
    }
    if (!ok && p->run->report->faults.refused++ == 0) {
        say_line("weir",
                 "a publish was refused: %.*s",
                 (int)smaller(said.len, BENCH_RUN_QUOTED_BYTES_MAX),
                 (const char *)said.data);
    }
    if (p->run->load->answered != NULL) {
        p->run->load->answered(
            p->run, p->sent_ns[sequence % BENCH_SETTINGS_WINDOW_MAX], ok);
    }
}

static void on_frame(void *context, unsigned opcode, struct bytes payload)
{
    struct bench_publisher *p = context;
    uint64_t sequence;

    if (opcode == WS_FRAME_PING) {
        ws_frame_append(&p->out, WS_FRAME_PONG, payload, &p->mask_state);
    } else if (opcode == WS_FRAME_TEXT &&
               id_read(payload, "\"id\":\"p", &sequence)) {
        answer(p,
               sequence,
               bytes_contain_text(payload, "\"publish_success\"") &&
                   bytes_contain_text(payload, "\"failed\":[]"),
               payload);
    } else if (opcode == WS_FRAME_TEXT &&
               id_read(payload, "\"delayed\":\"p", &sequence)) {
        delayed(p, sequence);
    } else if (opcode == WS_FRAME_TEXT &&
               !bytes_contain_text(payload, "\"ka\"")) {
        p->run->report->faults.foreign++;
    }
}

static void ws_received(void *context, struct bytes bytes)
{
    struct bench_publisher *p = context;

    if (bench_frames_receive(&p->frames, bytes, on_frame, p) != 0) {
        p->run->report->faults.foreign++;
    }
    p->run->load->answers_read(p->run, p);
}

static void ready(void *context)
{
    struct bench_publisher *p = context;

    p->run->load->connected(p->run);
}

static void closed(void *context, int rc, const struct why *why)
{
    struct bench_publisher *p = context;

    p->client = NULL;
    p->outbound = NULL;
    bench_run_lost(p->run, rc, why);
}

static bool http_ok(const struct bench_publisher *p)
{
    int status = http_response_status(p->response);

    if (p->transport == BENCH_SETTINGS_NCHAN) {
        return status >= 200 && status < 300;
    }
    return status == 200 &&
           bytes_contain_text(http_response_body(p->response), "\"failed\":[]");
}

static void http_received(void *context, struct bytes bytes)
{
    struct bench_publisher *p = context;

    while (bytes.len > 0) {
        size_t consumed = 0;
        int rc = http_response_receive(p->response, bytes, &consumed);

        bytes = bytes_from(bytes, consumed);
        if (rc == RC_AGAIN) {
            break;
        }
        if (rc != 0) {
            bench_run_fail(p->run, rc, "the server's response is not HTTP");
            return;
        }
        answer(p, p->answered++, http_ok(p), http_response_body(p->response));
        http_response_next(p->response);
    }
    p->run->load->answers_read(p->run, p);
}

static const struct ws_client_events ws_events = {
    .opened = ready,
    .received = ws_received,
    .closed = closed,
};

static const struct outbound_events http_events = {
    .opened = ready,
    .received = http_received,
    .closed = closed,
};

void bench_publisher_open(struct bench_run *run,
                          enum bench_settings_transport transport)
{
    struct bench_publisher *p = alloc_zero(sizeof(*p));

    check(run->publisher_count < run->settings->connections);
    p->run = run;
    p->index = (uint32_t)run->publisher_count;
    run->publishers[run->publisher_count++] = p;
    p->transport = transport;
    p->mask_state = MASK_SEED;
    buffer_init(&p->out, OUT_BYTES_MAX);
    bench_frames_init(&p->frames);
    request_prepare(p);
    check(uv_timer_init(&run->loop, &p->pause) == 0);
    p->pause.data = p;
    run->report->connections++;
    if (is_ws(p)) {
        struct ws_client_options options =
            endpoint_ws_options(run->settings->endpoint);

        p->client = ws_client_open(&run->loop, &options, &ws_events, p);
    } else {
        struct http_client_options options =
            endpoint_http_options(run->settings->endpoint);

        p->response = http_response_new(ANSWER_BYTES_MAX);
        p->outbound =
            outbound_open(&run->loop, &options.target, &http_events, p);
    }
}

bool bench_publisher_free_slot(const struct bench_publisher *p)
{
    return (p->client != NULL || p->outbound != NULL) && !p->paused &&
           p->outstanding < BENCH_SETTINGS_WINDOW_MAX &&
           p->out.len + p->request.text.len + WS_FRAME_HEADER_MAX + 4 <=
               OUT_BYTES_MAX;
}

bool bench_publisher_paused(const struct bench_publisher *p)
{
    return p->paused;
}

bool bench_publisher_was_delayed(const struct bench_publisher *p,
                                 uint64_t sequence)
{
    return p->sent_ns[sequence % BENCH_SETTINGS_WINDOW_MAX] == 0;
}

void bench_publisher_publish(struct bench_publisher *p,
                             size_t channel,
                             uint64_t sent_ns)
{
    struct bench_event event = {
        .publisher = bench_publisher_tag(p),
        .sequence = p->sequence,
        .sent_ns = sent_ns,
    };
    uint8_t *text = p->request.text.data;

    check(bench_publisher_free_slot(p));
    bench_event_write(&event, text + p->request.event);
    bench_channel_digits(channel, text + p->request.channel);
    if (is_ws(p)) {
        id_write(p->sequence, text + p->request.id);
        ws_frame_append(&p->out,
                        WS_FRAME_TEXT,
                        buffer_view(&p->request.text),
                        &p->mask_state);
    } else {
        buffer_append(&p->out, buffer_view(&p->request.text));
    }
    p->sent_ns[p->sequence % BENCH_SETTINGS_WINDOW_MAX] = sent_ns;
    p->sequence++;
    p->outstanding++;
}

void bench_publisher_flush(struct bench_publisher *p)
{
    struct bytes out = buffer_view(&p->out);

    if (out.len == 0) {
        return;
    }
    if (p->client != NULL) {
        check(ws_client_send_frames(p->client, out) == 0);
    } else if (p->outbound != NULL) {
        check(outbound_send(p->outbound, out) == 0);
    }
    buffer_clear(&p->out);
}

uint32_t bench_publisher_index(const struct bench_publisher *p)
{
    return p->index;
}

uint32_t bench_publisher_tag(const struct bench_publisher *p)
{
    static uint32_t process;

    if (process == 0) {
        process = 1 + randombytes_uniform(UINT16_MAX);
    }
    return process << BENCH_PUBLISHER_INDEX_BITS | p->index;
}

uint32_t bench_publisher_tag_index(uint32_t tag)
{
    return tag & ((UINT32_C(1) << BENCH_PUBLISHER_INDEX_BITS) - 1);
}

uint64_t bench_publisher_sequence(const struct bench_publisher *p)
{
    return p->sequence;
}

uint64_t bench_publisher_outstanding(const struct bench_publisher *p)
{
    return p->outstanding;
}

void bench_publisher_close(struct bench_publisher *p)
{
    uv_close((uv_handle_t *)&p->pause, NULL);
    if (p->client != NULL) {
        ws_client_close(p->client);
        p->client = NULL;
    }
    if (p->outbound != NULL) {
        outbound_close(p->outbound);
        p->outbound = NULL;
    }
}

void bench_publisher_free(struct bench_publisher *p)
{
    http_response_free(p->response);
    bench_frames_done(&p->frames);
    buffer_done(&p->request.text);
    buffer_done(&p->out);
    free(p);
}
