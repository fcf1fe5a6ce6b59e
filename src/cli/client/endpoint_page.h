/* SPDX-License-Identifier: Apache-2.0 */
/* One page of a channel's history, read backwards from a cursor. */
#ifndef CLI_CLIENT_ENDPOINT_PAGE_H
#define CLI_CLIENT_ENDPOINT_PAGE_H

#include "proto/appsync/server_msg.h"
#include "src/cli/client/endpoint_list.h"

struct endpoint_page_query {
    const char *channel;
    const char *before; /* NULL: the newest events */
    uint64_t limit;
    struct bytes filter; /* JSON; empty: none */
};

struct endpoint_page {
    struct bytes previous; /* empty: no older events remain */
    struct server_msg gap; /* of the type SERVER_MSG_GAP if there is one */
    /* private */
    struct buffer response;
    struct buffer scratch;
};

/* Receives each event as a data message, oldest first. */
typedef void endpoint_page_visit(void *context, const struct server_msg *item);

/* Asks each server in turn until one responds with less than status 500.
 * `page` begins zeroed. False: it has printed the error. */
bool endpoint_page_read(struct endpoint_list *servers,
                        const struct endpoint_page_query *query,
                        endpoint_page_visit *visit,
                        void *context,
                        struct endpoint_page *page);

void endpoint_page_done(struct endpoint_page *page);

#endif
