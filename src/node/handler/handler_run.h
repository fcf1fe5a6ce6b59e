/* SPDX-License-Identifier: Apache-2.0 */
/* One invocation of a namespace's handler, from the question to its verdict:
 *
 *     direct     backend
 *     function   code
 *     source     code's request() > backend or bus > code's response() */
#ifndef NODE_HANDLER_HANDLER_RUN_H
#define NODE_HANDLER_HANDLER_RUN_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/grant.h"
#include "src/node/config/handler.h"
#include "src/node/handler/handler_state.h"

struct client;
struct client_msg;

struct handlers *handler_run_table_new(uint64_t seed);
void handler_run_table_free(struct handlers *all); /* ends all runs */

/* Begin one for the client, who is what `grant` says. `msg` is NULL for a
 * reader over HTTP. */
struct handler_run *handler_run_new(struct client *client,
                                    const struct grant *grant,
                                    struct handler *handler,
                                    enum handler_operation operation,
                                    const struct channel_name *channel,
                                    const struct client_msg *msg);

/* The two halves of that, for a caller that keeps the headers. `ret` borrows
 * from all other arguments. */
void handler_run_caller(const struct client *client,
                        const struct grant *grant,
                        const struct client_msg *msg,
                        char address[IP_TEXT_BYTES_MAX],
                        struct invocation_caller *ret);
struct handler_run *handler_run_for(struct client *client,
                                    const struct grant *grant,
                                    struct handler *handler,
                                    enum handler_operation operation,
                                    const struct channel_name *channel,
                                    const struct invocation_caller *caller);

/* Give it an event of the publish, which gets an id. */
void handler_run_add(struct handler_run *run,
                     struct bytes content,
                     uint8_t ret_id[16]);

/* Charge it, and `held_bytes` that wait with it. False: there is no room, and
 * it is freed. */
bool handler_run_admit(struct handler_run *run, size_t held_bytes);

/* Have one that was admitted go out, or not. Either way it frees itself. */
void handler_run_start(struct handler_run *run,
                       handler_done *done,
                       void *owner);
void handler_run_cancel(struct handler_run *run);

#endif
