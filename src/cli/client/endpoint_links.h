/* SPDX-License-Identifier: Apache-2.0 */
/* The WebSockets that carry a command's subscriptions: one to its own servers,
 * and one to each cell that those refer it to. A connection is replaced when it
 * fails, and closed when no subscription uses it. Subscriptions are known by
 * their index. */
#ifndef CLI_CLIENT_ENDPOINT_LINKS_H
#define CLI_CLIENT_ENDPOINT_LINKS_H

#include "src/cli/client/endpoint_list.h"
#include "src/cli/client/endpoint_route.h"

struct endpoint_link {
    struct endpoint_links *all;
    struct endpoint server; /* it borrows from the list */
    struct ws_client *ws;   /* NULL: not in use */
    bool open;
    unsigned isolated; /* keep-alives in a row that said so */
    size_t users;
};

struct endpoint_links_reader {
    struct endpoint_route route;
    struct endpoint_link *link; /* NULL: it waits, or has finished */
    bool finished;
};

struct endpoint_links_events {
    /* The request of this subscription is due on this link. */
    void (*subscribe)(void *context, struct endpoint_link *link, size_t index);
    void (*message)(void *context,
                    struct endpoint_link *link,
                    const struct server_msg *msg);
    /* The cause has been printed, and the callee calls endpoint_links_close().
     * `denied_by` is NULL unless a server refused the key. */
    void (*failed)(void *context, const struct endpoint *denied_by);
};

struct endpoint_links {
    /* Set by the caller: */
    struct endpoint_list *servers;
    const struct endpoint_links_events *events;
    void *context;
    size_t count; /* of subscriptions */
    bool reconnect;

    uv_timer_t retry;
    struct endpoint_links_reader *readers;
    struct endpoint_link *links; /* the first is to `servers`; `count` follow */
};

void endpoint_links_start(struct endpoint_links *l, uv_loop_t *loop);
void endpoint_links_close(struct endpoint_links *l); /* no event follows */
void endpoint_links_done(struct endpoint_links *l);  /* after the loop's end */

/* The server has accepted the subscription. */
void endpoint_links_served(struct endpoint_links *l, size_t index);

/* It needs no connection any more. */
void endpoint_links_finish(struct endpoint_links *l, size_t index);

/* The server has refused or ended it. Returns whether it goes on elsewhere. */
bool endpoint_links_follow(struct endpoint_links *l,
                           size_t index,
                           const struct server_msg *msg);

/* Closes the link as if it had failed. */
void endpoint_links_drop(struct endpoint_link *link,
                         int rc,
                         const struct why *why);

#endif
