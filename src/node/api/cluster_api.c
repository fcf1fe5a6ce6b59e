/* SPDX-License-Identifier: Apache-2.0 */
/* What the node knows of its cluster is asked of it, behind a function. */
#include "src/node/api/cluster_api.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/json/json_value.h"
#include "src/node/client/audit.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"

#include <inttypes.h>
#include <stdio.h>

static enum problem show(struct client *c,
                         struct moment now,
                         enum shard_cluster_form form,
                         const char *content_type)
{
    const struct shard_cluster *cluster = &c->shard->options.cluster;
    struct buffer *text = &c->shard->text;

    buffer_clear(text);
    cluster->show(cluster->context, form, text);
    http_answer(c, now, 200, content_type, buffer_view(text));
    return PROBLEM_NONE;
}

enum problem cluster_api_json(struct client *client, struct moment now)
{
    return show(client, now, SHARD_CLUSTER_JSON, "application/json");
}

enum problem cluster_api_cells(struct client *client, struct moment now)
{
    const struct shard_cluster *cluster = &client->shard->options.cluster;
    CLEANUP(buffer_done) struct buffer text = {.cap = SIZE_MAX / 4};

    cluster->show(cluster->context, SHARD_CLUSTER_CELLS, &text);
    return http_answer_json(client, now, buffer_view(&text));
}

enum problem cluster_api_text(struct client *client, struct moment now)
{
    return show(client, now, SHARD_CLUSTER_TEXT, "text/plain");
}

/* The parameter "channel", which may be a wildcard; len 0: there is none. */
static enum problem read_channel(struct client *c, struct channel_name *ret)
{
    struct bytes rest = http_request_query(c->request);
    struct buffer *text = &c->shard->text;
    struct bytes name;
    struct bytes value;
    int rc;

    buffer_clear(text);
    if (rest.len > 0 && buffer_reserve(text, rest.len) == NULL) {
        return PROBLEM_QUERY_MALFORMED;
    }
    while ((rc = query_next(&rest, text, &name, &value)) == 0) {
        if (bytes_equal_text(name, "channel") &&
            (ret->len > 0 ||
             client_channel(c, value, true, ret) != PROBLEM_NONE)) {
            return PROBLEM_CHANNEL_MALFORMED;
        }
    }
    return rc == RC_NOT_FOUND ? PROBLEM_NONE : PROBLEM_QUERY_MALFORMED;
}

enum problem cluster_api_urls(struct client *client, struct moment now)
{
    CLEANUP(referral_done) struct referral referral = {0};
    struct buffer *text = &client->shard->text;
    struct channel_name pattern = {0};
    enum problem problem = read_channel(client, &pattern);

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (pattern.len == 0 || !referral_find(&referral, client, &pattern, 1)) {
        return show(client, now, SHARD_CLUSTER_URLS, "application/json");
    }
    if (referral.count == 0) {
        http_answer_problem(
            client, now, PROBLEM_WRONG_CELL, &referral.words, NULL);
        return PROBLEM_NONE;
    }
    buffer_clear(text);
    buffer_printf(text, "{\"urls\":%s}", referral.words.urls);
    return http_answer_json(client, now, buffer_view(text));
}

/* {"node":"0123456789abcdef"} and nothing else. */
static bool parse_node(struct bytes body, uint64_t *ret)
{
    return text_hex_u64(json_value_inside(json_value_only(body, "node")), ret);
}

static const struct destructive_rules forget_rules = {
    .members = {"node"},
};

enum problem cluster_api_forget(struct client *client,
                                struct moment now,
                                const struct grant *grant)
{
    const struct shard_cluster *cluster = &client->shard->options.cluster;
    enum problem problem;
    uint64_t node;

    if (!parse_node(http_request_body(client->request), &node)) {
        return PROBLEM_MESSAGE_MALFORMED;
    }
    if (destructive_refuse(client, &forget_rules)) {
        return PROBLEM_NONE;
    }
    problem = cluster->forget(cluster->context, node);
    if (problem == PROBLEM_NONE) {
        char name[17];

        (void)snprintf(name, sizeof(name), "%016" PRIx64, node);
        audit(client,
              &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                    .operation = "forget",
                                    .grant = grant,
                                    .target = name});
        http_answer(client, now, 200, "application/json", bytes_text("{}"));
    }
    return problem;
}
