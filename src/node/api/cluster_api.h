/* SPDX-License-Identifier: Apache-2.0 */
/* The routes about the cluster:
 *
 *     GET  /cluster         all that is known, as JSON; for monitors
 *     GET  /cluster.txt     the same as a table
 *     GET  /cluster/urls    {"urls":["http://..."]}: where the nodes that live
 *                           can be reached; for every key
 *     POST /cluster/forget  {"node":"0123456789abcdef"}: it will not come back;
 *                           for admins
 *
 * Each answers the client's request, or returns what is wrong with it
 * (http_api.h). */
#ifndef NODE_API_CLUSTER_API_H
#define NODE_API_CLUSTER_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

enum problem cluster_api_json(struct client *client, struct moment now);
enum problem cluster_api_cells(struct client *client, struct moment now);
enum problem cluster_api_text(struct client *client, struct moment now);
enum problem cluster_api_urls(struct client *client, struct moment now);

/* The key was admitted before the body was read. PROBLEM_MESSAGE_MALFORMED,
 * PROBLEM_MEMBER_UNKNOWN, PROBLEM_MEMBER_LIVES. */
enum problem cluster_api_forget(struct client *client,
                                struct moment now,
                                const struct grant *grant);

#endif
