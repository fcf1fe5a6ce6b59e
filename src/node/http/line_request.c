/* SPDX-License-Identifier: Apache-2.0 */
/* Pauses are counted in looks and not by the clock, so that a node that was
 * itself paused does not take its sender for idle. */
#include "src/node/http/line_request.h"

#include "base/inlining.h"
#include "base/larger.h"
#include "proto/appsync/api_id.h"
#include "proto/appsync/query.h"
#include "proto/http/http_request.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/line_response.h"

#define CHUNKED UINT64_MAX
#define LOOK_MS 250

/* A sender is quiet after so many looks in a row with fewer new bytes. */
#define QUIET_LOOKS 8
#define QUIET_BYTES 4096

/* A `duplex` sender gets a held response at this look. */
#define DUPLEX_LOOKS 2

static bool is_event_path(struct bytes path)
{
    struct bytes id;

    (void)api_id_take_path(&path, &id);
    return bytes_equal_text(path, "/event");
}

INLINE_CALLS bool line_request_asked(const struct http_request *request)
{
    return bytes_equal_nocase(http_head_media_type(
                                  http_request_field(request, "content-type")),
                              LINE_RESPONSE_TYPE) &&
           http_request_field(request, "ce-specversion").data == NULL &&
           http_request_method(request) == HTTP_REQUEST_POST &&
           is_event_path(http_request_path(request));
}

/* After a 100, even a `duplex` response waits for a moment: HAProxy 2.6 ends
 * one that arrives together with the 100. */
void line_request_init(struct line_request *r,
                       struct client *c,
                       struct moment now)
{
    const struct http_body *body = http_request_incoming(c->request);
    const struct shard_limits *limits = c->shard->options.rules.limits;
    bool duplex = query_is_true(http_request_field(c->request, "weir-duplex"));

    *r = (struct line_request){
        .unread = body->chunked ? CHUNKED : smaller(body->left, CHUNKED - 1),
        .holds_response = !duplex || http_request_expects_continue(c->request),
        .duplex = duplex,
        .discard_max_ms = limits->idle_timeout_ms};
    r->look_ms =
        r->holds_response && duplex ? now.mono_ms + LOOK_MS : MOMENT_NEVER;
    buffer_init(&r->ahead, limits->body_bytes_max);
}

void line_request_done(struct line_request *r)
{
    buffer_done(&r->ahead);
}

void line_request_count(struct line_request *r, size_t bytes)
{
    if (r->unread != CHUNKED) {
        r->unread -= smaller(bytes, r->unread);
    }
    r->look_bytes += bytes;
    r->progress |= bytes > 0;
}

void line_request_end(struct line_request *r)
{
    r->unread = 0;
}

size_t line_request_read_ahead(struct line_request *r,
                               struct http_request *request,
                               struct bytes in)
{
    size_t room = r->ahead.cap - r->ahead.len;

    in.len = smaller(in.len, smaller(r->unread, room));
    if (in.len == 0 || (r->unread != CHUNKED && r->unread > room)) {
        return 0;
    }
    if (r->unread == CHUNKED &&
        http_request_scan(request, r->ahead.len == 0, &in)) {
        r->unread = in.len;
    }
    buffer_append(&r->ahead, in);
    line_request_count(r, in.len);
    return in.len;
}

struct bytes line_request_ahead(const struct line_request *r)
{
    return bytes_from(buffer_view(&r->ahead), r->ahead_used);
}

void line_request_trim(struct line_request *r)
{
    if (r->ahead_used == r->ahead.len || r->discarding) {
        buffer_done(&r->ahead);
        r->ahead_used = 0;
    }
}

/* The parser may be inside `ahead`, which the next trim frees. */
void line_request_discard(struct line_request *r, struct moment now)
{
    r->discarding = true;
    r->holds_response &= r->unread != CHUNKED;
    r->quiet_looks = 0;
    r->look_ms = now.mono_ms + LOOK_MS;
    r->discard_until_ms = now.mono_ms + r->discard_max_ms;
}

bool line_request_look(struct line_request *r, struct moment now, bool delayed)
{
    bool flows = delayed || r->look_bytes >= QUIET_BYTES;

    if (now.mono_ms < r->look_ms) {
        return true;
    }
    r->look_bytes = 0;
    r->quiet_looks = flows && r->discarding ? 0 : r->quiet_looks + 1;
    if (r->quiet_looks >= (r->duplex ? DUPLEX_LOOKS : QUIET_LOOKS)) {
        r->holds_response = false;
    }
    r->look_ms = r->unread > 0 && (r->holds_response || r->discarding)
                     ? now.mono_ms + LOOK_MS
                     : MOMENT_NEVER;
    return !r->discarding || r->unread == 0 || !flows ||
           now.mono_ms < r->discard_until_ms;
}

bool line_request_take_progress(struct line_request *r)
{
    bool progress = r->progress;

    r->progress = false;
    return progress;
}

bool line_request_takes_response(const struct line_request *r)
{
    return !r->holds_response || r->unread == 0;
}

bool line_request_is_blind_feed(const struct line_request *r)
{
    return !r->duplex && r->unread == CHUNKED;
}

/* A chunked body may never end, and its sender may notice only the close. */
bool line_request_may_close(const struct line_request *r, bool drained)
{
    return r->unread == 0 || r->quiet_looks >= QUIET_LOOKS ||
           (r->unread == CHUNKED && drained);
}
