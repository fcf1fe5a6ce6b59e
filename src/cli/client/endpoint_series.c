/* SPDX-License-Identifier: Apache-2.0 */
/* Each connection has one request at a time, and then takes the next index. */
#include "src/cli/client/endpoint_series.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/cli/client/endpoint_ask.h"

#include <stdlib.h>

#define RETRY_MS 100
#define FAILURE_BYTES_MAX 8192

struct run {
    const struct endpoint_series *series;
    struct http_client_options options;
    uv_loop_t loop;
    size_t next;
};

struct series_lane {
    struct run *run;
    struct http_client *http; /* NULL: not connected */
    bool used;                /* `http` has had a response */
    uv_timer_t timer;
    uint64_t deadline_ms;
    size_t index;
    struct bytes body;
    char path[ENDPOINT_SERIES_PATH_BYTES];
};

static void send_request(struct series_lane *l);

static void disconnect(struct series_lane *l)
{
    if (l->http != NULL) {
        http_client_close(l->http);
        l->http = NULL;
    }
}

static void begin_next(struct series_lane *l)
{
    CLEANUP(buffer_done) struct buffer path = {.cap = sizeof(l->path)};
    const struct endpoint_series *s = l->run->series;

    if (l->run->next == s->count) {
        disconnect(l);
        uv_close((uv_handle_t *)&l->timer, NULL);
        return;
    }
    l->index = l->run->next++;
    l->body = s->prepare(s->context, l->index, &path);
    buffer_u8(&path, '\0');
    check(!path.overflowed);
    memcpy(l->path, path.data, path.len);
    l->deadline_ms = uv_now(&l->run->loop) + s->timeout_ms;
    send_request(l);
}

static void finish(struct series_lane *l, int status, struct bytes text)
{
    const struct endpoint_series *s = l->run->series;

    if (!s->finish(s->context, l->index, status, text)) {
        l->run->next = s->count;
    }
    begin_next(l);
}

static void on_retry(uv_timer_t *timer)
{
    send_request(timer->data);
}

static void on_answer(void *context, int status, struct bytes body)
{
    CLEANUP(buffer_done) struct buffer failure = {.cap = FAILURE_BYTES_MAX};
    struct series_lane *l = context;

    l->used = true;
    if (status == 200) {
        finish(l, status, body);
        return;
    }
    endpoint_ask_refusal(status, body, &failure);
    disconnect(l);
    if (status == 429 &&
        uv_now(&l->run->loop) + 10 * RETRY_MS < l->deadline_ms) {
        check(uv_timer_start(&l->timer, on_retry, RETRY_MS, 0) == 0);
    } else {
        finish(l, status, buffer_view(&failure));
    }
}

static void on_closed(void *context, int rc, const struct why *why)
{
    struct series_lane *l = context;

    (void)rc;
    l->http = NULL;
    if (l->used) {
        send_request(l);
    } else {
        finish(l, 0, bytes_text(why->text));
    }
}

static void on_timeout(uv_timer_t *timer)
{
    disconnect(timer->data);
    finish(timer->data, 0, bytes_text("the server did not respond in time"));
}

static void send_request(struct series_lane *l)
{
    static const struct http_client_events events = {.answered = on_answer,
                                                     .closed = on_closed};
    struct run *r = l->run;
    uint64_t now_ms = uv_now(&r->loop);
    uint64_t left_ms = larger(l->deadline_ms, now_ms) - now_ms;

    if (l->http == NULL) {
        r->options.path = l->path;
        l->http = http_client_open(&r->loop, &r->options, &events, l);
        l->used = false;
    }
    check(uv_timer_start(&l->timer, on_timeout, left_ms, 0) == 0);
    check(http_client_post(l->http, l->body) == 0);
}

void endpoint_series_run(const struct endpoint *endpoint,
                         const struct endpoint_series *series)
{
    struct run r = {.series = series,
                    .options = endpoint_http_options(endpoint)};
    AUTO_FREE struct series_lane *lanes =
        alloc_array_zero(series->connections_max, sizeof(*lanes));

    r.options.method = series->method;
    check(uv_loop_init(&r.loop) == 0);
    for (size_t n = 0; n < series->connections_max; n++) {
        lanes[n].run = &r;
        check(uv_timer_init(&r.loop, &lanes[n].timer) == 0);
        lanes[n].timer.data = &lanes[n];
        begin_next(&lanes[n]);
    }
    uv_run(&r.loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&r.loop) == 0);
}
