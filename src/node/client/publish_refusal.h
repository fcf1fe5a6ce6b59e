/* SPDX-License-Identifier: Apache-2.0 */
/* Counts and records the publishes that a transport refuses at once.
 * authorize.h records its own refusals. handler_publish.c and walk.c record
 * what fails later, in a handler, the log or an engine. */
#ifndef NODE_CLIENT_PUBLISH_REFUSAL_H
#define NODE_CLIENT_PUBLISH_REFUSAL_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

/* Record a request that failed before its authorization, so that neither its
 * channel nor its credential is known. Returns `problem`, which may be none. */
enum problem publish_refusal_malformed(const struct client *c,
                                       enum problem problem);

/* Count a refusal for the channel's namespace, and record it. `grant` is NULL
 * if the authorization failed. */
void publish_refusal_add(const struct client *c,
                         const struct grant *grant,
                         const struct channel_name *channel,
                         enum problem problem);

/* The same, unless the publish is accepted or delayed. Returns `problem`. */
static inline enum problem publish_refusal_outcome(
    const struct client *c,
    const struct grant *grant,
    const struct channel_name *channel,
    enum problem problem)
{
    if (problem != PROBLEM_NONE && problem != PROBLEM_PENDING) {
        publish_refusal_add(c, grant, channel, problem);
    }
    return problem;
}

#endif
