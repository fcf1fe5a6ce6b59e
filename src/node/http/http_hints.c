/* SPDX-License-Identifier: Apache-2.0 */
/* The routes that are missing here refuse a parameter that they do not know. */
#include "src/node/http/http_hints.h"

#include "proto/http/http_reply.h"

#define NAME_BYTES_MAX 40
#define IGNORED_BYTES_MAX 256

/* Paths and their parameters. NAME=VALUE is effective only with that value. */
#define FLAG(name) " " name "=true " name "=false " name "=1 " name "=0"
static const char *const routes[][2] = {
    {"/event/stream",
     "channel after last seconds since all complete until=end avoid=isolated "
     "filter intervalMs lastEventId lastEventID Last-Event-ID Last-Event-Id "
     "token presence name lasteventid last-event-id evs_last_event_id" FLAG(
         "raw") FLAG("live") FLAG("batch") FLAG("progress") FLAG("failover")
         FLAG("cursors")},
    {"/event/presence /cluster/urls", "channel"},
    {"/event/can", "channel operation"},
    {"/event/token /event/recheck /sinks /revocations /session /metrics "
     "/cluster /cluster.txt /cluster/cells /cluster/forget /connections/close",
     ""},
};

static bool is_listed(const char *list, struct bytes word)
{
    for (struct bytes rest = bytes_text(list), one;
         bytes_split(&rest, ' ', &one);) {
        struct bytes value = one, name;

        /* Only a value may be written in either case. */
        if (bytes_alike(one, word) && bytes_split(&value, '=', &name) &&
            bytes_starts_with(word, name)) {
            return true;
        }
    }
    return false;
}

void http_hints_ignored(const struct client *c, struct buffer *out)
{
    struct bytes rest = http_request_query(c->request);
    size_t end = out->len + IGNORED_BYTES_MAX;
    bool event = bytes_equal_text(client_path(c), "/event");
    const char *known = NULL;

    if (event && http_request_method(c->request) == HTTP_REQUEST_POST) {
        /* An ordinary publish has no state to close, and reads no query. */
        known = c->protocol->close != NULL ? "channel" FLAG("raw") FLAG("end")
                                           : "raw=false raw=0 end=false end=0";
    } else if (event &&
               http_request_field(c->request, "last-event-id").len > 0) {
        http_reply_field(out, "weir-ignored", bytes_text("Last-Event-ID"));
    }
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        known = is_listed(routes[i][0], client_path(c)) ? routes[i][1] : known;
    }
    for (struct bytes pair;
         known != NULL && out->len < end && bytes_split(&rest, '&', &pair);) {
        struct bytes name;

        if (!is_listed(known, pair) && bytes_split(&pair, '=', &name) &&
            name.len > 0 && !is_listed(known, name)) {
            name.len = smaller(http_head_plain_len(name), NAME_BYTES_MAX);
            http_reply_field(out, "weir-ignored", name);
        }
    }
}
