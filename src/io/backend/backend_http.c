/* SPDX-License-Identifier: Apache-2.0 */
/* Easy handles are reused, so every request sets all options that can differ.
 */
#include "src/io/backend/backend_http.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/larger.h"
#include "base/rc.h"
#include "config.h"
#include "proto/http/http_coding.h"
#include "src/io/backend/backend_fields.h"
#include "src/io/backend/backend_pool.h"
#include "src/io/os/clock.h"
#include "src/io/os/file.h"
#include "src/node/common/backend.h"
#include "src/node/common/call.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Less than most servers keep an idle connection, Node's five seconds. */
#define IDLE_SECONDS_MAX 4L

/* A body that nobody needs is read only to keep its connection, and only up to
 * this size and for about this long. */
#define UNUSED_BODY_BYTES_MAX ((size_t)64 << 10)
#define UNUSED_BODY_MS 100

#define USUAL_FIELDS_BYTES 512 /* of a response */

#define SET(t, option, value) \
    check(curl_easy_setopt((t)->easy, CURLOPT_##option, value) == CURLE_OK)

struct backend_http {
    const struct backend_http_options *options;
    backend_http_done *done;
    void *context;
    struct backend_pools pools;
    uv_timer_t unused_bodies;
    uint64_t renewals;
    struct list open;
    struct list spare;
    struct buffer text;
};

struct backend_transfer {
    struct list node;
    struct backend_http *http;
    uint64_t renewals; /* of `http`, when this was created */
    CURL *easy;
    struct backend_pool *pool; /* NULL: it is not running */
    char *url;                 /* of its last request */
    CURLU *parsed_url;         /* NULL: that URL is invalid */
    struct curl_slist *fields;
    struct backend_line *line;
    struct call *call;
    bool sent;
    bool denied;
    int status; /* 0 until the final response's headers are complete */
    uint64_t status_ms;
    size_t unused_bytes;
    char error[CURL_ERROR_SIZE];
};

static struct backend_transfer *transfer_at(struct list *node)
{
    return list_entry(node, struct backend_transfer, node);
}

static uint64_t now_ms(const struct backend_http *http)
{
    return uv_now(http->unused_bodies.loop);
}

/* Whether the rest of the response may be abandoned. A server that responds
 * early still gets the whole request. */
static bool may_abandon(const struct backend_transfer *t)
{
    curl_off_t uploaded = 0;

    (void)curl_easy_getinfo(t->easy, CURLINFO_SIZE_UPLOAD_T, &uploaded);
    return (size_t)uploaded >= t->call->body.len;
}

static size_t on_body(char *data, size_t one, size_t len, void *context)
{
    struct backend_transfer *t = context;
    struct buffer *answer = &t->call->answer;

    if (t->call->backend->options.status_only) {
        buffer_append(
            answer,
            bytes_of(data, smaller(len, CALL_EXCERPT_BYTES - answer->len)));
        t->unused_bytes += len;
        return t->unused_bytes > UNUSED_BODY_BYTES_MAX && may_abandon(t) ? 0
                                                                         : len;
    }
    buffer_append(answer, bytes_of(data, one * len));
    return answer->overflowed ? 0 : len;
}

static void on_unused_bodies(uv_timer_t *timer);

static void end_head(struct backend_transfer *t)
{
    uv_timer_t *timer = &t->http->unused_bodies;
    long status = 0;

    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    if (status < 200) {
        return;
    }
    t->status = (int)status;
    t->status_ms = now_ms(t->http);
    if (t->call->backend->options.status_only &&
        !uv_is_active((uv_handle_t *)timer)) {
        (void)uv_timer_start(timer, on_unused_bodies, UNUSED_BODY_MS, 0);
    }
}

/* They are kept also where nobody wants them, which bounds what libcurl keeps.
 */
static size_t on_field(char *data, size_t one, size_t len, void *context)
{
    struct backend_transfer *t = context;
    struct call *call = t->call;
    struct bytes line = bytes_of(data, one * len);

    if (t->status == 0 &&
        (bytes_equal_text(line, "\r\n") || bytes_equal_text(line, "\n"))) {
        end_head(t);
    }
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
    return again && (t->line->version != BACKEND_LINE_HTTP_2 ||
                     t->call->backend->options.aws != NULL)
               ? CURL_PREREQFUNC_ABORT
               : CURL_PREREQFUNC_OK;
}

static struct backend_transfer *new_transfer(struct backend_http *http)
{
    struct backend_transfer *t = alloc_zero(sizeof(*t));
    const char *ca_file = http->options->ca_file;
    char *built_in = NULL;

    t->http = http;
    t->renewals = http->renewals;
    t->easy = curl_easy_init();
    check(t->easy != NULL);
    SET(t, PRIVATE, t);
    SET(t, ERRORBUFFER, t->error);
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
    SET(t, NOPROXY, "*");  /* or each request searches the environment */
    SET(t, KEYPASSWD, ""); /* an encrypted key fails without a prompt */
    SET(t, HTTP_CONTENT_DECODING, 0L); /* it fails on an unknown coding */
    SET(t, NOSIGNAL, 1L);
    SET(t, QUICK_EXIT, 1L); /* or a lookup that hangs is waited for */
    SET(t, MAXAGE_CONN, IDLE_SECONDS_MAX);
    SET(t, USERAGENT, "weir/" PACKAGE_VERSION);
    SET(t, CAPATH, NULL); /* with one, all authorities are read each time */
    /* The bundle sets this variable, which libcurl does not read. */
    (void)curl_easy_getinfo(t->easy, CURLINFO_CAINFO, &built_in);
    if (ca_file == NULL && built_in != NULL && !file_exists(built_in)) {
        ca_file = getenv("SSL_CERT_FILE");
    }
    if (ca_file != NULL) {
        SET(t, CAINFO, ca_file);
    }
    return t;
}

static void free_transfer(struct backend_transfer *t)
{
    list_remove(&t->node);
    curl_easy_cleanup(t->easy);
    curl_url_cleanup(t->parsed_url);
    free(t->url);
    free(t);
}

/* An easy handle keeps TLS sessions, which must not outlive a renewal: a
 * resumed session is not checked against the new CA certificates. */
static void release(struct backend_transfer *t)
{
    if (t->pool != NULL) {
        backend_pool_remove(t->pool, t->easy);
    }
    free(t->fields);
    t->fields = NULL;
    if (t->renewals != t->http->renewals) {
        free_transfer(t);
        return;
    }
    list_remove(&t->node);
    list_push_back(t->http->spare.next, &t->node);
}

/* Why a request of libcurl has failed, for logs and statuses.
 * libcurl's details are used only for socket and TLS errors: others can repeat
 * the URL or the response. */

static const char *detail_of(const struct backend_transfer *t, CURLcode code)
{
    long number = 0;

    if (code == CURLE_COULDNT_CONNECT) {
        (void)curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &number);
        return number != 0 ? strerror((int)number) : "";
    }
    return code == CURLE_PEER_FAILED_VERIFICATION ||
                   code == CURLE_SSL_CONNECT_ERROR ||
                   code == CURLE_SSL_CERTPROBLEM || code == CURLE_RECV_ERROR ||
                   code == CURLE_SEND_ERROR
               ? t->error
               : "";
}

static void fail(const struct backend_transfer *t, CURLcode code)
{
    const char *detail = detail_of(t, code);
    char reason[CALL_FAILURE_BYTES_MAX];

    if (t->denied) {
        call_fail(
            t->call,
            "the address is blocked for backends; add it to backends.allow");
        return;
    }
    /* These two codes come from the callbacks above. */
    if (code == CURLE_WRITE_ERROR) {
        call_fail(t->call, "the response is too large");
        return;
    }
    code = code == CURLE_ABORTED_BY_CALLBACK ? CURLE_GOT_NOTHING : code;
    (void)snprintf(reason,
                   sizeof(reason),
                   "%.80s%s%.170s",
                   curl_easy_strerror(code),
                   detail[0] != '\0' ? ": " : "",
                   detail);
    call_fail(t->call, reason);
}

/* An error status stands without its body. */
static void decode_body(struct call *call)
{
    int rc =
        http_coding_decode(call_field(call, "content-encoding"), &call->answer);

    if (rc != 0 && call->status / 100 == 2) {
        call_fail(call,
                  rc == RC_TOO_LARGE ? "the response is too large"
                                     : "the compressed response is corrupt");
    }
}

static void take_response(const struct backend_transfer *t)
{
    curl_off_t after_s = 0;
    long version = 0;

    t->call->status = t->status;
    (void)curl_easy_getinfo(t->easy, CURLINFO_HTTP_VERSION, &version);
    t->line->version = version == CURL_HTTP_VERSION_2_0 ? BACKEND_LINE_HTTP_2
                                                        : BACKEND_LINE_HTTP_1;
    (void)curl_easy_getinfo(t->easy, CURLINFO_RETRY_AFTER, &after_s);
    t->call->retry_after_ms =
        after_s > 0 ? smaller(after_s, UINT32_MAX) * 1000 : 0;
    if (!t->call->backend->options.status_only) {
        decode_body(t->call);
    }
}

/* After a timeout libcurl closes an HTTP/1 connection, but of HTTP/2 only the
 * stream. It does not tell the version without a response, and the server may
 * have changed its version since the last one. */
static void distrust_connection(const struct backend_transfer *t)
{
    const char *url = t->call->backend->options.url;

    if (t->line->version == BACKEND_LINE_HTTP_1) {
        t->line->version = BACKEND_LINE_HTTP_UNKNOWN;
    } else if (bytes_starts_with(bytes_text(url), bytes_text("https:"))) {
        backend_pool_avoid(t->pool, url);
    }
}

static void finish(struct backend_transfer *t, CURLcode code)
{
    const struct backend_http *http = t->http;
    struct backend_line *line = t->line;
    struct call *call = t->call;
    enum backend_http_loss loss = BACKEND_HTTP_FINAL;

    /* libcurl reports success for a response that ends within its headers. */
    if (t->status != 0 &&
        (code == CURLE_OK || call->backend->options.status_only)) {
        take_response(t);
    } else {
        fail(t, code == CURLE_OK ? CURLE_PARTIAL_FILE : code);
        if (!t->denied && code != CURLE_OPERATION_TIMEDOUT &&
            code != CURLE_WRITE_ERROR) {
            loss = t->sent ? BACKEND_HTTP_BROKEN : BACKEND_HTTP_UNSENT;
        }
        if (code == CURLE_OPERATION_TIMEDOUT && t->sent) {
            distrust_connection(t);
        }
    }
    release(t);
    http->done(http->context, line, call, loss);
}

static void on_done(CURL *easy, CURLcode code)
{
    char *t = NULL;

    (void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &t);
    finish((void *)t, code);
}

static void on_unused_bodies(uv_timer_t *timer)
{
    struct backend_http *http = timer->data;

    list_each_safe(node, &http->open)
    {
        struct backend_transfer *t = transfer_at(node);

        if (t->status == 0 || !t->call->backend->options.status_only) {
            continue;
        }
        if (now_ms(http) - t->status_ms >= UNUSED_BODY_MS && may_abandon(t)) {
            finish(t, CURLE_OK);
        } else {
            (void)uv_timer_start(timer, on_unused_bodies, UNUSED_BODY_MS, 0);
        }
    }
}

struct backend_http *backend_http_new(
    uv_loop_t *uv,
    const struct backend_http_options *options,
    backend_http_done *done,
    void *context)
{
    struct backend_http *http = alloc_zero(sizeof(*http));

    check(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    http->options = options;
    http->done = done;
    http->context = context;
    backend_pool_init_all(&http->pools, uv, on_done);
    check(uv_timer_init(uv, &http->unused_bodies) == 0);
    http->unused_bodies.data = http;
    list_init(&http->open);
    list_init(&http->spare);
    buffer_init(&http->text, CALL_BODY_BYTES_MAX);
    return http;
}

void backend_http_renew(struct backend_http *http)
{
    if (http == NULL) {
        return;
    }
    http->renewals++;
    list_each_safe(node, &http->spare)
    {
        free_transfer(transfer_at(node));
    }
    backend_pool_retire_all(&http->pools);
}

void backend_http_close(struct backend_http *http)
{
    if (http == NULL) {
        return;
    }
    backend_http_renew(http);
    list_each_safe(node, &http->open)
    {
        release(transfer_at(node));
    }
    backend_pool_close_all(&http->pools);
    uv_close((uv_handle_t *)&http->unused_bodies, NULL);
    buffer_done(&http->text);
}

static void set_fields(struct backend_transfer *t, const char *token)
{
    struct buffer *text = &t->http->text;

    buffer_clear(text);
    backend_fields_print(t->call, token, clock_now().wall_ms / 1000, text);
    t->fields = backend_fields_list(buffer_view(text));
    SET(t, HTTPHEADER, t->fields);
}

/* libcurl reuses a connection or TLS session if the certificate is the same,
 * whatever the key. With the key in the same text, a copy of a public
 * certificate cannot borrow another backend's connection. */
static void set_certificate(struct backend_transfer *t)
{
    const struct backend_auth *auth = &t->call->backend->options.auth;
    struct buffer *text = &t->http->text;
    struct curl_blob pem = {.flags = CURL_BLOB_COPY};
    struct curl_blob *given = NULL;

    if (auth->certificate != NULL) {
        buffer_clear(text);
        buffer_text(text, auth->certificate);
        buffer_u8(text, '\n');
        buffer_text(text, auth->key);
        pem.data = text->data;
        pem.len = text->len;
        given = &pem;
    }
    SET(t, SSLCERT_BLOB, given);
    SET(t, SSLKEY_BLOB, given);
}

/* libcurl would parse the text for every request. An invalid URL is left to
 * that path, which reports the error. */
static void set_url(struct backend_transfer *t, const char *url)
{
    if (t->url != NULL && strcmp(t->url, url) == 0) {
        return;
    }
    free(t->url);
    t->url = alloc_text(url);
    curl_url_cleanup(t->parsed_url);
    t->parsed_url = curl_url();
    if (curl_url_set(t->parsed_url, CURLUPART_URL, url, 0) != CURLUE_OK) {
        curl_url_cleanup(t->parsed_url);
        t->parsed_url = NULL;
    }
    SET(t, URL, url);
    SET(t, CURLU, t->parsed_url);
}

static void set_request(struct backend_transfer *t)
{
    const struct call *call = t->call;
    struct buffer *url = &t->http->text;

    buffer_clear(url);
    backend_fields_url(call, url);
    set_url(t, (char *)url->data);
    SET(t,
        HTTP_VERSION,
        (long)(call->backend->options.aws != NULL ? CURL_HTTP_VERSION_1_1
                                                  : CURL_HTTP_VERSION_NONE));
    SET(t, PIPEWAIT, (long)(t->line->version == BACKEND_LINE_HTTP_2));
    SET(t, ACCEPT_ENCODING, call->backend->options.status_only ? NULL : "gzip");
    SET(t, TIMEOUT_MS, (long)larger(call->deadline_ms - now_ms(t->http), 1));
    SET(t, CUSTOMREQUEST, call->method);
    SET(t, POSTFIELDSIZE, (long)call->body.len);
    SET(t, POSTFIELDS, call->body.len > 0 ? (const char *)call->body.data : "");
    if (call->body.len == 0 && call->method != NULL &&
        strcmp(call->method, "GET") == 0) {
        SET(t, HTTPGET, 1L);
    }
}

void backend_http_send(struct backend_http *http,
                       struct backend_line *line,
                       struct call *call,
                       const char *token)
{
    struct list *spare = list_pop_front(&http->spare);
    struct backend_transfer *t =
        spare != NULL ? transfer_at(spare) : new_transfer(http);

    list_push_back(&http->open, &t->node);
    t->line = line;
    t->call = call;
    t->sent = t->denied = false;
    t->status = 0;
    t->unused_bytes = 0;
    t->error[0] = '\0';
    (void)buffer_reserve(&call->answer_fields, USUAL_FIELDS_BYTES);
    set_request(t);
    set_fields(t, token);
    set_certificate(t);
    t->pool =
        backend_pool_add(&http->pools, call->backend->options.url, t->easy);
    if (t->pool == NULL) {
        finish(t, CURLE_FAILED_INIT);
    }
}
