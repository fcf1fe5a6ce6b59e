/* SPDX-License-Identifier: Apache-2.0 */
/* llhttp reads all of a response here, for weir's clients are not in a hurry.
 * A body that only the end of the connection would end is refused: a torn
 * answer must not pass for a whole one. */
#include "proto/http/http_response.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/rc.h"
#include "proto/http/http_head.h"

#include <llhttp.h>
#include <stdlib.h>

struct http_response {
    llhttp_t parser;
    enum { PART_HEAD, PART_BODY, PART_WHOLE, PART_FAILED } part;
    int rc;
    int status;
    struct buffer body;
    struct http_head head;
};

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
    struct http_response *r = list_entry(parser, struct http_response, parser);

    buffer_append(&r->body, bytes_of(at, len));
    return r->body.overflowed ? HPE_USER : 0;
}

static const llhttp_settings_t response_settings = {
    .on_header_field = http_head_on_name,
    .on_header_value = http_head_on_value,
    .on_header_value_complete = http_head_on_value_end,
    .on_headers_complete = http_head_on_end,
    .on_body = on_body,
    .on_message_complete = http_head_on_end,
};

static void response_reset(struct http_response *r)
{
    llhttp_init(&r->parser, HTTP_RESPONSE, &response_settings);
    r->parser.data = &r->head;
    r->part = PART_HEAD;
    http_head_clear(&r->head);
    buffer_clear(&r->body);
}

struct http_response *http_response_new(size_t body_bytes_max)
{
    struct http_response *r = alloc_zero(sizeof(*r));

    buffer_init(&r->body, body_bytes_max);
    http_head_init(&r->head, HTTP_RESPONSE_HEAD_BYTES_MAX);
    response_reset(r);
    return r;
}

void http_response_free(struct http_response *r)
{
    if (r == NULL) {
        return;
    }
    http_head_done(&r->head);
    buffer_done(&r->body);
    free(r);
}

void http_response_next(struct http_response *r)
{
    check(r->part == PART_WHOLE);
    response_reset(r);
}

/* After the head: 101 and what needs the connection's end go no further. */
static int head_complete(struct http_response *r)
{
    r->status = r->parser.status_code;
    r->parser.upgrade = 0;
    if (r->status == 101) {
        r->part = PART_WHOLE;
        return RC_OK;
    }
    if (llhttp_message_needs_eof(&r->parser)) {
        return RC_MALFORMED;
    }
    r->part = PART_BODY;
    llhttp_resume(&r->parser);
    return RC_AGAIN;
}

static int message_complete(struct http_response *r)
{
    if (r->status < 200) {
        response_reset(r);
        return RC_AGAIN;
    }
    r->part = PART_WHOLE;
    return RC_OK;
}

/* Take part of `in`, up to the end of the head or of the message. */
static int response_step(struct http_response *r, struct bytes *in)
{
    bool in_head = r->part == PART_HEAD;
    struct bytes part = *in;
    llhttp_errno_t error = http_head_execute(&r->parser, &part);

    if (error != HPE_OK && error != HPE_PAUSED) {
        return r->head.crowded || r->body.overflowed ? RC_TOO_LARGE
                                                     : RC_MALFORMED;
    }
    *in = bytes_from(*in, part.len);
    if (error == HPE_PAUSED) {
        return in_head ? head_complete(r) : message_complete(r);
    }
    return r->head.raw.len < r->head.raw.cap ? RC_AGAIN : RC_TOO_LARGE;
}

int http_response_receive(struct http_response *r,
                          struct bytes in,
                          size_t *ret_consumed)
{
    struct bytes rest = in;
    int rc = RC_AGAIN;

    check(r->part != PART_WHOLE);
    *ret_consumed = 0;
    if (r->part == PART_FAILED) {
        return r->rc;
    }
    /* A message without a body is complete before the next byte is read. */
    while (rc == RC_AGAIN && (rest.len > 0 || r->part == PART_BODY)) {
        size_t before = rest.len;
        int part = (int)r->part;

        rc = response_step(r, &rest);
        if (rest.len == before && (int)r->part == part) {
            break;
        }
    }
    *ret_consumed = in.len - rest.len;
    if (rc != RC_OK && rc != RC_AGAIN) {
        r->part = PART_FAILED;
        r->rc = rc;
    }
    return rc;
}

int http_response_status(const struct http_response *r)
{
    check(r->part == PART_WHOLE);
    return r->status;
}

struct bytes http_response_field(const struct http_response *r,
                                 const char *name)
{
    check(r->part == PART_WHOLE);
    return http_head_find(&r->head, name);
}

struct bytes http_response_body(const struct http_response *r)
{
    check(r->part == PART_WHOLE);
    return buffer_view(&r->body);
}
