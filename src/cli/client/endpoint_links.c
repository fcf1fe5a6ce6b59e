/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions without a link wait for one timer, so that they share their
 * next connection too. */
#include "src/cli/client/endpoint_links.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "base/rc.h"
#include "src/cli/args/say.h"

#include <inttypes.h>
#include <stdlib.h>

static void on_retry(uv_timer_t *timer);

static void retry_within(struct endpoint_links *l, uint64_t ms)
{
    if (!uv_is_active((uv_handle_t *)&l->retry) ||
        ms < uv_timer_get_due_in(&l->retry)) {
        check(uv_timer_start(&l->retry, on_retry, ms, 0) == 0);
    }
}

static void leave(struct endpoint_links_reader *r)
{
    struct endpoint_link *link = r->link;

    r->link = NULL;
    if (link != NULL && --link->users == 0 && link->ws != NULL) {
        ws_client_close(link->ws);
        link->ws = NULL;
    }
}

static void on_opened(void *context)
{
    struct endpoint_link *link = context;
    struct endpoint_links *l = link->all;

    link->open = true;
    for (size_t i = 0; i < l->count; i++) {
        if (l->readers[i].link == link) {
            l->events->subscribe(l->context, link, i);
        }
    }
}

/* A keep-alive follows each connect, and then comes every 25 s. So this leaves
 * an isolated server twice in a row, and then stays for over a minute. */
static void on_keepalive(struct endpoint_link *link, bool isolated)
{
    struct endpoint_links *l = link->all;
    struct why why;

    if (isolated != (link->isolated > 0)) {
        say_line("weir",
                 isolated ? "%s is isolated: events may be delayed"
                          : "%s is fit again: events are no longer delayed",
                 link->server.authority);
    }
    if (!isolated) {
        link->isolated = 0;
    } else if (link->isolated++ % 5 < 2 && l->reconnect && link == l->links) {
        endpoint_list_succeeded(l->servers); /* it may be the last one alive */
        endpoint_links_drop(
            link, why_set(&why, RC_BUSY, "looking for a better node"), &why);
    }
}

static void on_message(void *context, const struct server_msg *msg)
{
    struct endpoint_link *link = context;

    if (msg->type == SERVER_MSG_KA) {
        on_keepalive(link, msg->isolated);
    } else {
        link->all->events->message(link->all->context, link, msg);
    }
}

static void on_closed(void *context, int rc, const struct why *why)
{
    struct endpoint_link *link = context;
    struct endpoint_links *l = link->all;
    bool own = link == l->links;
    bool dropped = own && l->servers->succeeded;
    unsigned pauses = own ? endpoint_list_rounds(l->servers) : 0;
    bool again = !own || endpoint_list_failed(l->servers, rc);
    uint64_t ms;

    link->ws = NULL;
    for (size_t i = 0; i < l->count; i++) {
        struct endpoint_route *route = &l->readers[i].route;

        if (l->readers[i].link != link) {
            continue;
        }
        leave(&l->readers[i]);
        if (!endpoint_route_failed(route) && !own) {
            again = again && route->served && rc != RC_DENIED;
            pauses = (unsigned)larger(pauses, route->pauses++);
        }
        dropped = dropped || route->served;
    }
    if (!again || (dropped && !l->reconnect)) {
        say_line("weir", "%s", why->text);
        l->events->failed(l->context, rc == RC_DENIED ? &link->server : NULL);
    } else if (!dropped) {
        say_line("weir", "%s, trying the next server", why->text);
        retry_within(l, 0);
    } else {
        ms = endpoint_backoff_ms(pauses);
        say_line("weir", "%s, reconnecting in %" PRIu64 " ms", why->text, ms);
        retry_within(l, ms);
    }
}

static const struct ws_client_events ws_events = {
    .opened = on_opened,
    .message = on_message,
    .closed = on_closed,
};

/* One that is in use and fits the route, or else a free one. */
static struct endpoint_link *choose(struct endpoint_links *l,
                                    struct endpoint_route *route)
{
    struct endpoint_link *link = l->links;

    if (endpoint_route_current(route) == NULL) {
        return link;
    }
    for (; link <= l->links + l->count; link++) {
        if (link->ws != NULL &&
            endpoint_route_prefer(route, &link->server.url)) {
            return link;
        }
    }
    for (link = l->links + 1; link->ws != NULL;) {
        link++;
    }
    return link;
}

static bool place(struct endpoint_links *l, size_t index)
{
    struct endpoint_links_reader *r = &l->readers[index];
    struct endpoint_link *link = choose(l, &r->route);
    struct ws_client_options options;
    struct why why;

    if (link->ws == NULL) {
        if (endpoint_list_borrow(l->servers,
                                 endpoint_route_current(&r->route),
                                 &link->server,
                                 &why) != 0) {
            say_line("weir", "%s", why.text);
            return false;
        }
        if (link != l->links) {
            say_line(
                "weir", "connecting to a cell at %s", link->server.authority);
        }
        options = endpoint_ws_options(&link->server);
        link->all = l;
        link->open = false;
        link->ws = ws_client_open(l->retry.loop, &options, &ws_events, link);
    }
    link->users++;
    r->link = link;
    if (link->open) {
        l->events->subscribe(l->context, link, index);
    }
    return true;
}

static void on_retry(uv_timer_t *timer)
{
    struct endpoint_links *l = timer->data;

    for (size_t i = 0; i < l->count; i++) {
        if (l->readers[i].link == NULL && !l->readers[i].finished &&
            !place(l, i)) {
            l->events->failed(l->context, NULL);
            return;
        }
    }
}

void endpoint_links_start(struct endpoint_links *l, uv_loop_t *loop)
{
    l->readers = alloc_array_zero(l->count, sizeof(l->readers[0]));
    l->links = alloc_array_zero(1 + l->count, sizeof(l->links[0]));
    check(uv_timer_init(loop, &l->retry) == 0);
    l->retry.data = l;
    retry_within(l, 0);
}

void endpoint_links_close(struct endpoint_links *l)
{
    for (size_t i = 0; i < l->count; i++) {
        endpoint_links_finish(l, i);
    }
    uv_close((uv_handle_t *)&l->retry, NULL);
}

void endpoint_links_done(struct endpoint_links *l)
{
    for (size_t i = 0; i < l->count; i++) {
        endpoint_route_done(&l->readers[i].route);
    }
    free(l->readers);
    free(l->links);
}

void endpoint_links_served(struct endpoint_links *l, size_t index)
{
    struct endpoint_links_reader *r = &l->readers[index];

    if (r->link == l->links) {
        endpoint_list_succeeded(l->servers);
        endpoint_route_done(&r->route);
    }
    r->route.hops = r->route.pauses = 0;
    r->route.served = true;
}

void endpoint_links_finish(struct endpoint_links *l, size_t index)
{
    l->readers[index].finished = true;
    leave(&l->readers[index]);
}

bool endpoint_links_follow(struct endpoint_links *l,
                           size_t index,
                           const struct server_msg *msg)
{
    struct endpoint_links_reader *r = &l->readers[index];
    uint64_t ms;

    if (r->link == NULL ||
        !endpoint_route_refer(&r->route, msg, &r->link->server.url, &ms)) {
        return false;
    }
    if (r->link == l->links) {
        endpoint_list_succeeded(l->servers);
    }
    if (ms > 0) {
        say_line("weir",
                 "%.*s; trying again in %" PRIu64 " ms",
                 (int)msg->error_message.len,
                 (const char *)msg->error_message.data,
                 ms);
    }
    leave(r);
    if (ms > 0) {
        retry_within(l, ms);
    } else if (!place(l, index)) {
        l->events->failed(l->context, NULL);
    }
    return true;
}

void endpoint_links_drop(struct endpoint_link *link,
                         int rc,
                         const struct why *why)
{
    ws_client_close(link->ws);
    on_closed(link, rc, why);
}
