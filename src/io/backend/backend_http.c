/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl's sockets are in an epoll of their own, which the loop watches: it
 * lets go of each after every request, and a uv_poll_t for each would cost
 * three more system calls every time. */
#include "src/io/backend/backend_http.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/larger.h"
#include "config.h"
#include "src/io/backend/backend_fields.h"
#include "src/io/os/clock.h"
#include "src/node/control/backend.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_MAX 256
#define CONNECTIONS_KEPT_MAX 1024L

/* Less than most servers keep an idle connection, Node's five seconds. */
#define IDLE_SECONDS_MAX 4L

#define SET(t, option, value) \
    check(curl_easy_setopt((t)->easy, CURLOPT_##option, value) == CURLE_OK)

struct backend_http {
    const struct backend_http_options *options;
    CURLM *multi;
    int epoll_fd; /* -1: there was no descriptor yet */
    uv_poll_t poll;
    uv_timer_t timer;
    struct list open;
    struct list spare;
    struct buffer text;
};

struct backend_transfer {
    struct list node;
    struct backend_http *http;
    CURL *easy;
    struct curl_slist *fields;
    struct backend_line *line;
    struct call *call;
    bool sent;
    bool denied;
    bool headed; /* the head of the answer has wholly come */
};

static size_t on_body(char *data, size_t one, size_t len, void *context)
{
    struct buffer *answer = &((struct backend_transfer *)context)->call->answer;

    buffer_append(answer, bytes_of(data, one * len));
    return answer->overflowed ? 0 : len;
}

/* They are kept also where nobody wants them, which bounds what libcurl keeps.
 */
static size_t on_field(char *data, size_t one, size_t len, void *context)
{
    struct backend_transfer *t = context;
    struct call *call = t->call;
    struct bytes line = bytes_of(data, one * len);

    t->headed = (t->headed && !bytes_starts_with(line, bytes_text("HTTP/"))) ||
                bytes_equal_text(line, "\r\n") || bytes_equal_text(line, "\n");
    buffer_append(&call->answer_fields, line);
    return call->answer_fields.overflowed ? 0 : len;
}

static curl_socket_t on_open(void *context,
                             curlsocktype purpose,
                             struct curl_sockaddr *to)
{
    struct backend_transfer *t = context;

    (void)purpose;
    t->denied = !backend_reach_allows(&t->http->options->reach, &to->addr);
    return t->denied
               ? CURL_SOCKET_BAD
               : socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

/* libcurl asks again by itself when a kept connection ends without an answer.
 * With HTTP/2 it is let: that is how servers retire connections, saying which
 * requests they have not looked at. */
static int on_request(
    void *context, char *to, char *from, int to_port, int from_port)
{
    struct backend_transfer *t = context;
    bool again = t->sent;

    (void)to;
    (void)from;
    (void)to_port;
    (void)from_port;
    t->sent = true;
    return again && !t->line->multiplexes ? CURL_PREREQFUNC_ABORT
                                          : CURL_PREREQFUNC_OK;
}

static struct backend_transfer *new_transfer(struct backend_http *http)
{
    struct backend_transfer *t = alloc_zero(sizeof(*t));

    t->http = http;
    t->easy = curl_easy_init();
    check(t->easy != NULL);
    SET(t, PRIVATE, t);
    SET(t, WRITEFUNCTION, on_body);
    SET(t, WRITEDATA, t);
    SET(t, HEADERFUNCTION, on_field);
    SET(t, HEADERDATA, t);
    SET(t, OPENSOCKETFUNCTION, on_open);
    SET(t, OPENSOCKETDATA, t);
    SET(t, PREREQFUNCTION, on_request);
    SET(t, PREREQDATA, t);
    SET(t, PROTOCOLS_STR, "http,https");
    SET(t, PROXY, "");
    SET(t, NOSIGNAL, 1L);
    SET(t, QUICK_EXIT, 1L); /* or a lookup that hangs is waited for */
    SET(t, MAXAGE_CONN, IDLE_SECONDS_MAX);
    SET(t, USERAGENT, "weir/" PACKAGE_VERSION);
    SET(t, CAPATH, NULL); /* with one, all authorities are read each time */
    if (http->options->ca_file != NULL) {
        SET(t, CAINFO, http->options->ca_file);
    }
    return t;
}

static void let_go(struct backend_transfer *t)
{
    (void)curl_multi_remove_handle(t->http->multi, t->easy);
    curl_slist_free_all(t->fields);
    t->fields = NULL;
    list_remove(&t->node);
    list_push_back(t->http->spare.next, &t->node);
}

static const char *reason_of(const struct backend_transfer *t, CURLcode code)
{
    if (t->denied) {
        return "the address is blocked for backends; add it to backends.allow";
    }
    if (code == CURLE_WRITE_ERROR) {
        return "the response is too large";
    }
    return curl_easy_strerror(
        code == CURLE_ABORTED_BY_CALLBACK ? CURLE_GOT_NOTHING : code);
}

static bool may_try_again(const struct backend_transfer *t, CURLcode code)
{
    return !t->call->again && !t->denied && code != CURLE_OPERATION_TIMEDOUT &&
           code != CURLE_WRITE_ERROR &&
           (!t->sent || t->call->backend->options.idempotent);
}

static void finish(struct backend_transfer *t, CURLcode code)
{
    struct call *call = t->call;
    curl_off_t after_s = 0;
    long number = 0;

    /* libcurl takes half a head for all of an answer, which would be a yes. */
    if (code == CURLE_OK && t->headed) {
        (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &number);
        call->status = (int)number;
        (void)curl_easy_getinfo(t->easy, CURLINFO_HTTP_VERSION, &number);
        t->line->multiplexes = number == CURL_HTTP_VERSION_2_0;
        (void)curl_easy_getinfo(t->easy, CURLINFO_RETRY_AFTER, &after_s);
        call->retry_after_ms =
            after_s > 0 ? smaller(after_s, UINT32_MAX) * 1000 : 0;
    }
    if (call->status == 0) {
        call_fail(call,
                  reason_of(t, code == CURLE_OK ? CURLE_PARTIAL_FILE : code));
    }
    let_go(t);
    if (code != CURLE_OK && may_try_again(t, code)) {
        call->again = true;
        backend_line_return(t->line, call);
    } else {
        backend_line_end(t->line, call);
    }
}

static void act(struct backend_http *http, curl_socket_t fd, int events)
{
    const CURLMsg *message;
    int count;

    (void)curl_multi_socket_action(http->multi, fd, events, &count);
    while ((message = curl_multi_info_read(http->multi, &count)) != NULL) {
        char *t = NULL;

        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &t);
        finish((void *)t, message->data.result);
    }
}

static void on_ready(uv_poll_t *poll, int status, int readable)
{
    struct backend_http *http = poll->data;
    struct epoll_event ready[EVENTS_MAX];
    int count = epoll_wait(http->epoll_fd, ready, EVENTS_MAX, 0);

    (void)status;
    (void)readable;
    for (int i = 0; i < count; i++) {
        uint32_t events = ready[i].events;

        act(http,
            ready[i].data.fd,
            (events & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
                (events & ~EPOLLOUT ? CURL_CSELECT_IN : 0));
    }
}

/* What cannot be watched ends with its time. */
static int on_socket(
    CURL *easy, curl_socket_t fd, int what, void *context, void *own)
{
    const struct backend_http *http = context;
    struct epoll_event event = {.events = (what & CURL_POLL_IN ? EPOLLIN : 0) |
                                          (what & CURL_POLL_OUT ? EPOLLOUT : 0),
                                .data.fd = fd};

    (void)easy;
    (void)own;
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(http->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    } else if (epoll_ctl(http->epoll_fd, EPOLL_CTL_ADD, fd, &event) != 0) {
        (void)epoll_ctl(http->epoll_fd, EPOLL_CTL_MOD, fd, &event);
    }
    return 0;
}

static int on_timeout_change(CURLM *multi, long ms, void *context);

/* The loop's clock is coarser than libcurl's, which does not say again what it
 * has said: a timer that came early would be the last. */
static void on_timer(uv_timer_t *timer)
{
    struct backend_http *http = timer->data;
    long ms = -1;

    act(http, CURL_SOCKET_TIMEOUT, 0);
    (void)curl_multi_timeout(http->multi, &ms);
    (void)on_timeout_change(http->multi, ms == 0 ? 1 : ms, http);
}

static int on_timeout_change(CURLM *multi, long ms, void *context)
{
    struct backend_http *http = context;

    (void)multi;
    if (ms < 0) {
        (void)uv_timer_stop(&http->timer);
    } else {
        (void)uv_timer_start(&http->timer, on_timer, (uint64_t)ms, 0);
    }
    return 0;
}

struct backend_http *backend_http_new(
    uv_loop_t *uv, const struct backend_http_options *options)
{
    struct backend_http *http = alloc_zero(sizeof(*http));

    check(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    http->options = options;
    http->epoll_fd = -1;
    http->multi = curl_multi_init();
    check(http->multi != NULL && uv_timer_init(uv, &http->timer) == 0);
    http->timer.data = http;
    list_init(&http->open);
    list_init(&http->spare);
    buffer_init(&http->text, CALL_BODY_BYTES_MAX);
    curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http);
    curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, on_timeout_change);
    curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http);
    curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_KEPT_MAX);
    return http;
}

void backend_http_close(struct backend_http *http)
{
    if (http == NULL) {
        return;
    }
    list_each_safe(node, &http->open)
    {
        let_go(list_entry(node, struct backend_transfer, node));
    }
    list_each_safe(node, &http->spare)
    {
        struct backend_transfer *t =
            list_entry(node, struct backend_transfer, node);

        curl_easy_cleanup(t->easy);
        free(t);
    }
    curl_multi_cleanup(http->multi);
    uv_close((uv_handle_t *)&http->timer, NULL);
    if (http->epoll_fd >= 0) {
        uv_close((uv_handle_t *)&http->poll, NULL);
        close(http->epoll_fd);
    }
    buffer_done(&http->text);
}

static void set_fields(struct backend_transfer *t)
{
    struct buffer *text = &t->http->text;
    char *rest;

    buffer_clear(text);
    backend_fields_print(t->call, clock_now().wall_ms / 1000, text);
    buffer_u8(text, '\0');
    for (char *line = strtok_r((char *)text->data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        t->fields = curl_slist_append(t->fields, line);
        check(t->fields != NULL);
    }
    SET(t, HTTPHEADER, t->fields);
}

static void set_request(struct backend_transfer *t)
{
    const struct call *call = t->call;
    struct buffer *url = &t->http->text;

    buffer_clear(url);
    buffer_text(url, call->backend->options.url);
    if (call->path != NULL) {
        url->len -= url->data[url->len - 1] == '/';
        buffer_text(url, call->path);
    }
    buffer_u8(url, '\0');
    SET(t, URL, (char *)url->data);
    SET(t, PIPEWAIT, (long)t->line->multiplexes);
    SET(t,
        TIMEOUT_MS,
        (long)larger(call->deadline_ms - uv_now(t->http->timer.loop), 1));
    SET(t, CUSTOMREQUEST, call->method);
    SET(t, POSTFIELDSIZE, (long)call->body.len);
    SET(t, POSTFIELDS, call->body.len > 0 ? (const char *)call->body.data : "");
    if (call->body.len == 0 && call->method != NULL &&
        strcmp(call->method, "GET") == 0) {
        SET(t, HTTPGET, 1L);
    }
}

static bool watch(struct backend_http *http)
{
    if (http->epoll_fd < 0 &&
        (http->epoll_fd = epoll_create1(EPOLL_CLOEXEC)) >= 0) {
        check(uv_poll_init(http->timer.loop, &http->poll, http->epoll_fd) == 0);
        http->poll.data = http;
        check(uv_poll_start(&http->poll, UV_READABLE, on_ready) == 0);
    }
    return http->epoll_fd >= 0;
}

void backend_http_send(struct backend_http *http,
                       struct backend_line *line,
                       struct call *call)
{
    struct list *spare = list_pop_front(&http->spare);
    struct backend_transfer *t =
        spare != NULL ? list_entry(spare, struct backend_transfer, node)
                      : new_transfer(http);

    list_push_back(&http->open, &t->node);
    t->line = line;
    t->call = call;
    t->sent = t->denied = t->headed = false;
    set_request(t);
    set_fields(t);
    if (!watch(http) ||
        curl_multi_add_handle(http->multi, t->easy) != CURLM_OK) {
        finish(t, CURLE_FAILED_INIT);
    }
}
