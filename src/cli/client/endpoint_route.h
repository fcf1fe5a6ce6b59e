/* SPDX-License-Identifier: Apache-2.0 */
/* Where to look for a channel that the command's own servers do not serve: at
 * each URL of the last WrongCellError, and then at those servers again. */
#ifndef CLI_CLIENT_ENDPOINT_ROUTE_H
#define CLI_CLIENT_ENDPOINT_ROUTE_H

#include "proto/appsync/server_msg.h"
#include "proto/appsync/url.h"

/* It starts zeroed. */
struct endpoint_route {
    struct url *urls;
    size_t count;
    size_t next;     /* `count`: the command's own servers */
    unsigned hops;   /* referrals in a row */
    unsigned pauses; /* since the last success */
    bool served; /* a server has accepted the channel, so it never gives up */
};

void endpoint_route_done(struct endpoint_route *r);

/* Takes the URLs of an error that came from `from`. False: the error is final.
 * Otherwise the caller continues after `ret_pause_ms`. */
bool endpoint_route_refer(struct endpoint_route *r,
                          const struct server_msg *msg,
                          const struct url *from,
                          uint64_t *ret_pause_ms);

/* NULL: the command's own servers. */
static inline const struct url *endpoint_route_current(
    const struct endpoint_route *r)
{
    return r->next < r->count ? &r->urls[r->next] : NULL;
}

/* Makes `url` the current one, if it is among those that have not failed. */
bool endpoint_route_prefer(struct endpoint_route *r, const struct url *url);

/* The current one has failed. Returns whether another URL is next. */
bool endpoint_route_failed(struct endpoint_route *r);

#endif
