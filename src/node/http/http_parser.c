/* SPDX-License-Identifier: Apache-2.0 */
/* A stack of parsers that are not in use. */
#include "src/node/http/http_parser.h"

#include "base/alloc.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>

struct http_parsers *http_parser_pool_new(const struct shard_limits *limits)
{
    struct http_parsers *parsers = alloc_zero(sizeof(*parsers));

    parsers->limits = (struct http_request_limits){
        .target_bytes_max = limits->head_bytes_max / 2,
        /* A stream token is a third longer than its JWT. */
        .query_extra_bytes = limits->head_bytes_max * 3 / 8,
        /* By default, 1,000 channels with the longest names. */
        .post_query_bytes = limits->head_bytes_max * 8,
        .head_bytes_max = limits->head_bytes_max,
        .body_bytes_max = limits->body_bytes_max,
    };
    return parsers;
}

void http_parser_pool_free(struct http_parsers *parsers)
{
    while (parsers->spare_count > 0) {
        http_request_free(parsers->spare[--parsers->spare_count]);
    }
    free(parsers);
}

void http_parser_take(struct client *client)
{
    struct http_parsers *parsers = client->shard->parsers;

    if (client->request == NULL) {
        client->request = parsers->spare_count > 0
                              ? parsers->spare[--parsers->spare_count]
                              : http_request_new(&parsers->limits);
    }
}

void http_parser_return(struct client *client)
{
    struct http_parsers *parsers = client->shard->parsers;

    if (client->request == NULL || http_request_begun(client->request)) {
        return;
    }
    if (parsers->spare_count < HTTP_PARSERS_SPARE_MAX) {
        parsers->spare[parsers->spare_count++] = client->request;
    } else {
        http_request_free(client->request);
    }
    client->request = NULL;
}
