/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the API that a request is for, and detects requests that are meant
 * for another one.
 *
 * The path /apis/ID comes first, then the host, then the default API. Access
 * keys and identity providers can be valid in several APIs, so authorization
 * alone does not keep an event out of the wrong one.
 *
 * A development node whose APIs have no host names reports HOST/apis/ID, and
 * some clients keep only HOST. At that shared host an API key selects its API,
 * and a request that fits two APIs is refused. Such a request is also refused
 * at a domain name that is associated with no API, as while it is moved. */
#ifndef NODE_CLIENT_API_CHOICE_H
#define NODE_CLIENT_API_CHOICE_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"

struct client;
struct mode_ask;
struct mode_answer;

/* Sets the client's API from the head of its request. */
enum problem api_choice_make(struct client *client);

/* At the shared host, moves the client to the API that `key` names. Call it
 * before any channel of the request is parsed. The key is not verified here. */
void api_choice_follow_key(struct client *client, struct bytes key);

/* `answer` has the grant of an identified client. Returns true, with a refusal
 * in `answer`, if the request is or may be meant for another API. A node with
 * one API need not call it. */
bool api_choice_refuses(const struct client *client,
                        const struct mode_ask *ask,
                        struct mode_answer *answer);

#endif
