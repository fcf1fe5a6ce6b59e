/* SPDX-License-Identifier: Apache-2.0 */
/* llhttp reads chunked framing and every head but the plainest (http_rules.h);
 * a body of known length is only copied. What llhttp leaves open is decided
 * once, when the head is whole. */
#include "proto/http/http_request.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "proto/http/http_body.h"
#include "proto/http/http_rules.h"

#include <llhttp.h>
#include <stdlib.h>

#define BODY_TOO_LARGE "the request body is too large"

enum phase {
    PHASE_HEAD,
    PHASE_LENGTH, /* a body of known length */
    PHASE_CHUNKS,
    PHASE_READY,
    PHASE_FAILED,
};

struct http_request {
    struct http_request_limits limits;
    llhttp_t parser;
    llhttp_t scanner; /* for http_request_scan() */
    enum phase phase;
    int status;
    const char *reason;
    uint32_t target;
    uint32_t target_end;
    struct http_rules rules;
    struct http_body body;
    uint8_t last; /* the byte before the next byte of framing */
    bool keep_alive;
    bool upgrade;
    bool queried;
    bool has_head;         /* also after its body has failed */
    bool versioned;        /* a supported version was read */
    struct http_head head; /* last, for only its beginning is initialised */
};

static struct http_request *request_of(llhttp_t *parser)
{
    return list_entry(parser, struct http_request, parser);
}

static void refuse(struct http_request *r, int status, const char *reason)
{
    if (r->status == 0) {
        r->status = status;
        r->reason = reason;
    }
}

static int on_url(llhttp_t *parser, const char *at, size_t len)
{
    struct http_request *r = request_of(parser);
    uint32_t start = http_head_offset(&r->head, at);
    struct http_request_limits limits = r->limits;
    size_t extra = parser->method == HTTP_POST ? limits.post_query_bytes : 0;

    r->target = r->target_end == 0 ? start : r->target;
    r->target_end = start + (uint32_t)len;
    limits.query_extra_bytes += extra;
    if (!http_request_target_fits(
            &limits, bytes_of(at, len), start - r->target, &r->queried)) {
        refuse(r, 414, "the request target is too long");
        return HPE_USER;
    }
    if (r->target_end - r->target > limits.target_bytes_max) {
        r->head.raw.cap =
            limits.head_bytes_max + smaller(extra, r->target_end - r->target);
    }
    return 0;
}

static int on_version_complete(llhttp_t *parser)
{
    if (parser->http_major != 1 || parser->http_minor > 1) {
        refuse(request_of(parser), 505, "only HTTP/1.0 and 1.1 are supported");
        return HPE_USER;
    }
    request_of(parser)->versioned = true;
    return 0;
}

static int on_chunk_header(llhttp_t *parser)
{
    struct http_request *r = request_of(parser);

    if (parser->content_length > http_body_room(&r->body)) {
        refuse(r, 413, BODY_TOO_LARGE);
        return HPE_USER;
    }
    return 0;
}

static void framing_until(struct http_request *r, const uint8_t *end)
{
    const char *reason = NULL;
    int status = http_body_framing(
        &r->body, end, &r->last, r->limits.head_bytes_max, &reason);

    refuse(r, status, reason);
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
    struct http_request *r = request_of(parser);
    const uint8_t *data = (const uint8_t *)at;

    check(r->phase == PHASE_CHUNKS);
    if (r->body.framing != data) {
        framing_until(r, data);
    }
    r->body.framing = data + len;
    r->last = 0;
    http_body_add(&r->body, bytes_of(data, len));
    return r->status == 0 ? 0 : HPE_USER;
}

static const llhttp_settings_t request_settings = {
    .on_url = on_url,
    .on_version_complete = on_version_complete,
    .on_header_field = http_head_on_name,
    .on_header_value = http_head_on_value,
    .on_header_value_complete = http_head_on_value_end,
    .on_headers_complete = http_head_on_end,
    .on_chunk_header = on_chunk_header,
    .on_body = on_body,
    .on_message_complete = http_head_on_end,
};

static void request_reset(struct http_request *r)
{
    llhttp_init(&r->parser, HTTP_REQUEST, &request_settings);
    r->parser.data = &r->head;
    r->phase = PHASE_HEAD;
    r->status = 0;
    r->reason = NULL;
    r->head.raw.cap = r->limits.head_bytes_max;
    r->target = 0;
    r->target_end = 0;
    r->last = 0;
    r->has_head = false;
    r->versioned = false;
}

struct http_request *http_request_new(const struct http_request_limits *limits)
{
    struct http_request *r = alloc_raw(sizeof(*r));

    check(limits->head_bytes_max > 0);
    memset(r, 0, offsetof(struct http_request, head));
    r->limits = *limits;
    http_body_init(&r->body, limits->body_bytes_max);
    memset(&r->head, 0, offsetof(struct http_head, fields));
    http_head_init(&r->head, limits->head_bytes_max);
    request_reset(r);
    return r;
}

void http_request_free(struct http_request *r)
{
    if (r == NULL) {
        return;
    }
    http_head_done(&r->head);
    http_body_done(&r->body);
    free(r);
}

void http_request_next(struct http_request *r)
{
    check(r->phase == PHASE_READY);
    http_head_clear(&r->head);
    http_body_clear(&r->body);
    request_reset(r);
}

bool http_request_begun(const struct http_request *r)
{
    return r->phase != PHASE_READY && r->head.raw.len > 0;
}

static enum http_request_event request_fail(struct http_request *r)
{
    check(r->status != 0);
    r->phase = PHASE_FAILED;
    return HTTP_REQUEST_FAILED;
}

static enum http_request_event llhttp_fail(struct http_request *r,
                                           llhttp_errno_t error)
{
    const char *reason = llhttp_get_error_reason(&r->parser);

    /* llhttp 9 also gives this error for a bad line end behind it. */
    if (error == HPE_INVALID_VERSION && r->versioned) {
        refuse(r, 400, "the request line does not end with CRLF");
    }
    refuse(r,
           r->head.crowded
               ? 431
               : http_rules_status(error, buffer_view(&r->head.raw)),
           reason != NULL ? reason : "malformed");
    return request_fail(r);
}

static enum http_request_event body_begin(struct http_request *r)
{
    bool chunked = (r->parser.flags & F_CHUNKED) != 0;

    r->has_head = true;
    r->phase = chunked ? PHASE_CHUNKS : PHASE_LENGTH;
    if (!http_body_begin(&r->body,
                         chunked ? NULL : &r->parser.content_length) &&
        (r->limits.streams == NULL || !r->limits.streams(r))) {
        refuse(r, 413, BODY_TOO_LARGE);
        return request_fail(r);
    }
    /* A request that asks for another protocol has its body in this one. */
    r->parser.upgrade = 0;
    if (!chunked && r->body.left == 0) {
        r->phase = PHASE_READY;
        return HTTP_REQUEST_READY;
    }
    r->upgrade = false;
    if (chunked) {
        llhttp_resume(&r->parser);
    }
    return HTTP_REQUEST_BODY;
}

static enum http_request_event head_complete(struct http_request *r,
                                             const struct http_rules_line *line,
                                             bool keep_alive)
{
    http_rules_apply(&r->head, line, &r->rules);
    if (r->rules.status != 0) {
        refuse(r, r->rules.status, r->rules.reason);
        return request_fail(r);
    }
    r->keep_alive = keep_alive;
    r->upgrade = r->parser.method == HTTP_GET && line->version_minor == 1 &&
                 http_head_has_token(&r->head, "connection", "upgrade") &&
                 http_head_has_token(&r->head, "upgrade", "websocket");
    return body_begin(r);
}

static enum http_request_event llhttp_complete(struct http_request *r)
{
    struct http_rules_line line = {
        .target = r->target,
        .target_end = r->target_end,
        .version_minor = r->parser.http_minor,
        .options = r->parser.method == HTTP_OPTIONS,
    };

    /* A request line without a version passes for HTTP/0.9 in llhttp, which
     * then does not call back. */
    if (on_version_complete(&r->parser) != 0) {
        return request_fail(r);
    }
    return head_complete(r,
                         &line,
                         llhttp_should_keep_alive(&r->parser) &&
                             (r->parser.flags & F_CONNECTION_CLOSE) == 0);
}

/* The parser does not run for this request, and only holds the results. */
static enum http_request_event plain_complete(
    struct http_request *r, const struct http_rules_plain *plain)
{
    r->parser.method = plain->post ? HTTP_POST : HTTP_GET;
    r->parser.http_minor = 1;
    r->parser.content_length = plain->content_length;
    return head_complete(r, &plain->line, !plain->close);
}

static enum http_request_event receive_head(struct http_request *r,
                                            struct bytes in,
                                            size_t *ret_consumed)
{
    struct http_rules_plain plain;
    llhttp_errno_t error;

    if (r->head.raw.len == 0 &&
        http_rules_read_plain(
            &r->head, in, r->limits.target_bytes_max, &plain)) {
        *ret_consumed += r->head.raw.len;
        return plain_complete(r, &plain);
    }
    error = http_head_execute(&r->parser, &in);
    if (error != HPE_OK && error != HPE_PAUSED) {
        return llhttp_fail(r, error);
    }
    *ret_consumed += in.len;
    const char *reason = http_head_lines(&r->last, in);

    if (reason != NULL) {
        refuse(r, 400, reason);
        return request_fail(r);
    }
    if (error == HPE_PAUSED) {
        return llhttp_complete(r);
    }
    if (r->head.raw.len == r->head.raw.cap) {
        refuse(r, 431, "the request headers are too large");
        return request_fail(r);
    }
    return HTTP_REQUEST_MORE;
}

static enum http_request_event receive_length(struct http_request *r,
                                              struct bytes in,
                                              size_t *ret_consumed)
{
    *ret_consumed += http_body_take(&r->body, in);
    if (r->body.left > 0) {
        return HTTP_REQUEST_MORE;
    }
    r->phase = PHASE_READY;
    return HTTP_REQUEST_READY;
}

static enum http_request_event receive_chunks(struct http_request *r,
                                              struct bytes in,
                                              size_t *ret_consumed)
{
    llhttp_errno_t error;

    r->body.framing = in.data;
    error = http_head_execute(&r->parser, &in);
    if (error != HPE_OK && error != HPE_PAUSED) {
        return llhttp_fail(r, error);
    }
    framing_until(r, in.data + in.len);
    if (error == HPE_PAUSED && r->last != '\n') {
        refuse(r, 400, "the body does not end with an empty line");
    }
    if (r->status != 0) {
        return request_fail(r);
    }
    *ret_consumed += in.len;
    if (error != HPE_PAUSED) {
        return HTTP_REQUEST_MORE;
    }
    r->phase = PHASE_READY;
    return HTTP_REQUEST_READY;
}

enum http_request_event http_request_receive(struct http_request *r,
                                             struct bytes in,
                                             size_t *ret_consumed)
{
    enum http_request_event event = HTTP_REQUEST_MORE;

    check(r->phase != PHASE_READY);
    *ret_consumed = 0;
    if (r->phase == PHASE_FAILED) {
        return HTTP_REQUEST_FAILED;
    }
    while (r->phase == PHASE_HEAD && *ret_consumed < in.len) {
        event = receive_head(r, bytes_from(in, *ret_consumed), ret_consumed);
    }
    if (event != HTTP_REQUEST_MORE || *ret_consumed == in.len) {
        return event;
    }
    in = bytes_from(in, *ret_consumed);
    return r->phase == PHASE_LENGTH ? receive_length(r, in, ret_consumed)
                                    : receive_chunks(r, in, ret_consumed);
}

/* llhttp's state is plain data, so a copy continues where the parser is. */
bool http_request_scan(struct http_request *r, bool first, struct bytes *in)
{
    static const llhttp_settings_t settings = {
        .on_message_complete = http_head_on_end,
    };

    check(r->phase == PHASE_CHUNKS);
    if (first) {
        r->scanner = r->parser;
        r->scanner.settings = (void *)(uintptr_t)&settings;
    }
    return http_head_execute(&r->scanner, in) == HPE_PAUSED;
}

int http_request_status(const struct http_request *r)
{
    check(r->phase == PHASE_FAILED);
    return r->status;
}

const char *http_request_reason(const struct http_request *r)
{
    check(r->phase == PHASE_FAILED);
    return r->reason;
}

bool http_request_has_head(const struct http_request *r)
{
    return r->has_head;
}

enum http_request_method http_request_method(const struct http_request *r)
{
    uint8_t method = r->parser.method;

    return method == HTTP_GET       ? HTTP_REQUEST_GET
           : method == HTTP_HEAD    ? HTTP_REQUEST_HEAD
           : method == HTTP_POST    ? HTTP_REQUEST_POST
           : method == HTTP_DELETE  ? HTTP_REQUEST_DELETE
           : method == HTTP_OPTIONS ? HTTP_REQUEST_OPTIONS
                                    : HTTP_REQUEST_OTHER;
}

const char *http_request_method_name(const struct http_request *r)
{
    return llhttp_method_name((llhttp_method_t)r->parser.method);
}

struct bytes http_request_authority(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->rules.authority;
}

struct bytes http_request_path(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->rules.path;
}

struct bytes http_request_query(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->rules.query;
}

struct bytes http_request_body(const struct http_request *r)
{
    check(http_request_has_head(r));
    return buffer_view(&r->body.kept);
}

bool http_request_keep_alive(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->keep_alive;
}

bool http_request_1_0(const struct http_request *r)
{
    return r->parser.http_minor == 0;
}

bool http_request_upgrade(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->upgrade;
}

const struct http_head *http_request_so_far(const struct http_request *r)
{
    return &r->head;
}

const struct http_head *http_request_head(const struct http_request *r)
{
    check(http_request_has_head(r));
    return &r->head;
}

bool http_request_expects_continue(const struct http_request *r)
{
    check(http_request_has_head(r));
    return r->rules.expects_continue;
}

struct http_body *http_request_incoming(struct http_request *r)
{
    check(http_request_has_head(r));
    return &r->body;
}

size_t http_request_held(const struct http_request *r)
{
    return sizeof(*r) + r->head.raw.capacity + r->body.kept.capacity;
}
