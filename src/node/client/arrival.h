/* SPDX-License-Identifier: Apache-2.0 */
/* Where a client comes from, before it is asked who it is: its address, behind
 * proxies too, the name that it calls the node by, its API, and the page that
 * it is. */
#ifndef NODE_CLIENT_ARRIVAL_H
#define NODE_CLIENT_ARRIVAL_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"
#include "proto/proxy/ip.h"
#include "src/node/config/namespace.h"

struct client;
struct shard;

/* It has connected from there, or a proxy's preface has said so. One too many
 * from there is told so if it asks at once; in a flood, it is closed. A
 * client whose `refusal` is PROBLEM_NODE_FULL is always told, because the
 * caller bounds their number. Either kind gets one response. */
void arrival_open(struct client *client, const struct ip *address);

/* The head of a request has come. With a problem, its connection is to end. */
enum problem arrival_request(struct client *client);

enum arrival_origin {
    ARRIVAL_FOREIGN,
    ARRIVAL_ANY,   /* allowed as every page is */
    ARRIVAL_NAMED, /* by name; or it is no page, or the node's own */
};

/* What a client keeps of an Origin. */
uint64_t arrival_origin_name(const struct shard *shard, struct bytes origin);

/* How welcome it is in a namespace of the client's API; with NULL, where it is
 * most. */
enum arrival_origin arrival_origin(const struct client *client,
                                   uint64_t name,
                                   const struct namespace_rules *rules);

/* Whether the client's origin is refused there. `standing`: its credential is
 * one that a browser sends by itself, so the origin must be allowed by name. */
bool arrival_refuses(const struct client *client,
                     const struct namespace_rules *rules,
                     bool standing);

#endif
