/* SPDX-License-Identifier: Apache-2.0 */
/* One request of a command to a node, waited for. */
#ifndef CLI_CLIENT_ENDPOINT_ASK_H
#define CLI_CLIENT_ENDPOINT_ASK_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "proto/key/rights.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/client/endpoint.h"

/* GET, or with a body POST. With an answer of 200 its body is in `ret`, a new
 * buffer that is the caller's either way, and 0 is returned; else it has been
 * said what went wrong, and the status to exit with is. */
int endpoint_ask(const struct options *o,
                 const char *path,
                 struct bytes body,
                 struct buffer *ret);

/* The same with other arguments than those of the options. */
int endpoint_ask_as(const struct command *command,
                    const struct endpoint_arguments *arguments,
                    const char *path,
                    struct bytes body,
                    struct buffer *ret);

/* GET, printing nothing. Returns the HTTP status, with the body in `ret`, or
 * 0 if no response came. Unless it returns 200, `ret_failure` has a sentence.
 * Both are new buffers. */
int endpoint_ask_quietly(const struct endpoint *endpoint,
                         const char *path,
                         struct buffer *ret,
                         struct buffer *ret_failure);

/* The same, at the node that endpoint_ask() has asked last, and with a shorter
 * timeout. */
int endpoint_ask_again(const char *path,
                       uint64_t timeout_ms,
                       struct buffer *ret,
                       struct buffer *ret_failure);

/* Append the sentence for a response whose status is not 200. */
void endpoint_ask_refusal(int status, struct bytes body, struct buffer *out);

#define ENDPOINT_ASK_CAN_PATH_BYTES (64 + CHANNEL_NAME_BYTES_MAX)

/* The path that checks one permission. `channel` is empty for a permission that
 * has no channel. */
void endpoint_ask_can_path(enum right right,
                           const struct channel_name *channel,
                           char ret[ENDPOINT_ASK_CAN_PATH_BYTES]);

/* After a failure: if `channel` is invalid, print it and the rule on standard
 * error, because the server's message has neither. */
void endpoint_ask_explain_name(enum right right, const char *channel);

/* After a refusal: ask the server why the endpoint's key lacks a permission and
 * print the reason on standard error. Returns false and prints nothing if the
 * key has the permission or the server gives no reason, as AWS does not. */
bool endpoint_ask_explain(const struct endpoint *endpoint,
                          enum right right,
                          const char *channel);

#endif
