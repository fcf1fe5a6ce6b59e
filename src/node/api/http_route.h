/* SPDX-License-Identifier: Apache-2.0 */
/* What is at which path:
 *
 *     POST /event            http_publish    GET /event            history
 *     GET  /event/realtime   upgrade         GET /event/stream     event_stream
 *     POST /event/token      http_token      GET /livez /readyz    http_admin
 *     /cluster and below it  cluster_api     GET /metrics          http_admin
 *     GET  /event/presence   presence_api    /sinks                sink_api
 *     DELETE /event, GET /event/erasure, /erasures                 erasure_api
 *     POST /event/recheck    recheck_api
 *     all other paths        console
 *
 * An API that is not the default one has only what is for its clients and for
 * monitors. */
#ifndef NODE_API_HTTP_ROUTE_H
#define NODE_API_HTTP_ROUTE_H

#include "base/moment.h"
#include "proto/appsync/problem.h"
#include "proto/key/rights.h"

struct client;
struct grant;

struct http_route {
    const char *path;

    /* RIGHT_ADMIN, RIGHT_MONITOR and RIGHT_ANY are checked before the route is
     * called. A route with a channel checks the permission itself. */
    enum right right;
    size_t body_bytes_max; /* beside the setting's; not 0: POST, else GET and
                              HEAD */

    /* One is set. `act_as` also gets the grant that `right` was checked for.
     * Unless `grant->admin` is set, the response has no payloads or secrets. */
    enum problem (*act)(struct client *c, struct moment now);
    enum problem (*act_as)(struct client *c,
                           struct moment now,
                           const struct grant *grant);
};

/* For the path and method of its request; NULL: there is none. */
const struct http_route *http_route_find(const struct client *c);

/* What may be asked at its path, for the Allow field; NULL: there is nothing.
 */
const char *http_route_methods(const struct client *c);

#endif
