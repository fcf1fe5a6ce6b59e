/* SPDX-License-Identifier: Apache-2.0 */
/* Responses of GET /connections, as tables on standard output. */
#ifndef CLI_INSPECT_CONNECTIONS_PRINT_H
#define CLI_INSPECT_CONNECTIONS_PRINT_H

#include "base/bytes.h"

void connections_print_open(struct bytes response);

/* `who` notes on standard error if older records have been dropped. */
void connections_print_ended(const char *who, struct bytes response);

/* The item that is an open or closed connection; empty if there is none. */
struct bytes connections_print_find(struct bytes response);

/* The response for one ID; `subscriptions` is an array of all that it has. */
void connections_print_one(struct bytes response, struct bytes subscriptions);

/* A line with the response's node. */
void connections_print_node(struct bytes response);

#endif
