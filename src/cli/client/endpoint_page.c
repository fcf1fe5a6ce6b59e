/* SPDX-License-Identifier: Apache-2.0 */
/* A page is read token by token, because json_value cannot pass over an event
 * that has the greatest depth. */
#include "src/cli/client/endpoint_page.h"

#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "proto/appsync/query.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/client/endpoint_route.h"

#include <inttypes.h>

#define PATH_BYTES_MAX (3 * (CURSOR_TEXT_MAX + CHANNEL_NAME_BYTES_MAX) + 64)
#define BUSY_TRIES_MAX 30
#define BUSY_PAUSE_MS 1000 /* the Retry-After of a node's 429 */

void endpoint_page_done(struct endpoint_page *page)
{
    buffer_done(&page->response);
    buffer_done(&page->scratch);
}

/* Without a cursor, the request asks only for the current position. */
static void path_write(const struct endpoint_page_query *query,
                       struct bytes before,
                       struct buffer *out)
{

    buffer_text(out, "/event?channel=");
    (void)query_encode(bytes_text(query->channel), false, out);
    if (before.data == NULL) {
        buffer_text(out, "&last=0&limit=1");
    } else {
        buffer_printf(out, "&limit=%" PRIu64 "&before=", query->limit);
        (void)query_encode(before, false, out);
    }
    if (before.data != NULL && query->filter.len > 0) {
        buffer_text(out, "&filter=");
        (void)query_encode(query->filter, false, out);
    }
    buffer_u8(out, 0);
}

/* Whether the response sends the request elsewhere. It waits if need be. */
static bool follow(struct endpoint_route *route,
                   const struct endpoint *from,
                   struct bytes response)
{
    CLEANUP(buffer_done) struct buffer scratch = {.cap = response.len};
    struct server_msg msg;
    uint64_t ms;

    if (server_msg_parse(response, &scratch, &msg) != 0 ||
        !endpoint_route_refer(route, &msg, &from->url, &ms)) {
        return false;
    }
    uv_sleep((unsigned)ms);
    return true;
}

/* `before` may point into `response`, which this replaces. */
static bool fetch(struct endpoint_list *servers,
                  const struct endpoint_page_query *query,
                  struct bytes before,
                  struct buffer *response)
{
    CLEANUP(buffer_done)
    struct buffer path = {.cap = PATH_BYTES_MAX + 3 * query->filter.len};
    CLEANUP(endpoint_route_done) struct endpoint_route route = {0};
    struct endpoint server;
    struct why why;
    bool again;
    int status, busy_tries = 0;

    path_write(query, before, &path);
    if (path.overflowed) {
        say_line("weir", "the server sent an invalid cursor");
        return false;
    }
    do {
        CLEANUP(buffer_done) struct buffer failure = {0};
        const struct url *cell = endpoint_route_current(&route);

        buffer_done(response);
        if (endpoint_list_borrow(servers, cell, &server, &why) != 0) {
            say_line("weir", "%s", why.text);
            return false;
        }
        status = endpoint_ask_quietly(
            &server, (const char *)path.data, response, &failure);
        again = status == 421 && follow(&route, &server, buffer_view(response));
        if (status == 429 && ++busy_tries < BUSY_TRIES_MAX) {
            uv_sleep(BUSY_PAUSE_MS);
            again = true;
        }
        if (again) {
            continue;
        }
        again =
            status != 200 &&
            server_msg_classify(status, buffer_view(response)) != RC_DENIED &&
            (cell != NULL ? ++route.next < route.count
                          : endpoint_list_failed(servers, RC_IO));
        if (status != 200) {
            say_line("weir",
                     "%.*s%s",
                     (int)failure.len,
                     (const char *)failure.data,
                     again ? ", trying the next server" : "");
        }
    } while (again);
    if (status == 401 || status == 403) {
        (void)endpoint_ask_explain(&server, RIGHT_HISTORY, query->channel);
    }
    return status == 200;
}

static bool read_item(struct json *j, struct server_msg *item)
{
    struct json_pair member;

    *item = (struct server_msg){.type = SERVER_MSG_DATA};
    while (json_next_member(j, &member)) {
        struct bytes value;

        if (!server_msg_payload(j, member.value, &value)) {
            return false;
        }
        if (json_equal_text(member.name, "event")) {
            item->event = value;
        } else if (json_equal_text(member.name, "channel")) {
            item->channel = json_value_inside(value);
        } else if (json_equal_text(member.name, "time")) {
            item->time = json_value_inside(value);
        } else if (json_equal_text(member.name, "identifier")) {
            item->identifier = json_value_inside(value);
        } else if (json_equal_text(member.name, "cursor")) {
            item->cursor = json_value_inside(value);
        } else if (json_equal_text(member.name, "end")) {
            item->end = json_value_true(value);
        }
    }
    return member.name.type == JSON_OBJECT_END && item->event.len > 0;
}

static bool read_items(struct json *j,
                       endpoint_page_visit *visit,
                       void *context)
{
    struct json_token first;
    struct server_msg item;

    while ((first = json_next(j)).type == JSON_OBJECT_BEGIN) {
        if (!read_item(j, &item)) {
            return false;
        }
        visit(context, &item);
    }
    return first.type == JSON_ARRAY_END;
}

static bool read_page(struct endpoint_page *page,
                      endpoint_page_visit *visit,
                      void *context)
{
    struct json_pair member;
    bool has_events = false;
    bool valid;
    struct json j;

    buffer_init(&page->scratch, page->response.len);
    valid =
        json_value_open(&j, buffer_view(&page->response), JSON_OBJECT_BEGIN);
    while (valid && json_next_member(&j, &member)) {
        struct bytes value;

        if (json_equal_text(member.name, "events")) {
            has_events = true;
            valid = member.value.type == JSON_ARRAY_BEGIN &&
                    read_items(&j, visit, context);
        } else if (!server_msg_payload(&j, member.value, &value)) {
            valid = false;
        } else if (json_equal_text(member.name, "previous")) {
            page->previous = json_value_inside(value);
        } else if (json_equal_text(member.name, "gap")) {
            valid = server_msg_parse(value, &page->scratch, &page->gap) == 0;
            page->gap.type = SERVER_MSG_GAP;
        }
    }
    return valid && member.name.type == JSON_OBJECT_END && has_events;
}

bool endpoint_page_read(struct endpoint_list *servers,
                        const struct endpoint_page_query *query,
                        endpoint_page_visit *visit,
                        void *context,
                        struct endpoint_page *page)
{
    struct channel_name name;
    struct bytes before = {0};

    if (channel_name_parse_pattern(bytes_text(query->channel), &name) != 0) {
        endpoint_ask_explain_name(RIGHT_HISTORY, query->channel);
        return false;
    }
    if (query->before != NULL) {
        before = bytes_text(query->before);
    } else if (fetch(servers, query, before, &page->response)) {
        before = json_value_inside(
            json_value_find(buffer_view(&page->response), "next"));
    } else {
        return false;
    }
    if (!fetch(servers, query, before, &page->response)) {
        return false;
    }
    if (!read_page(page, visit, context)) {
        say_line("weir", "the server's response is not a page of history");
        return false;
    }
    return true;
}
