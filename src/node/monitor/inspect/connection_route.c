/* SPDX-License-Identifier: Apache-2.0 */
/* A connection that is asked for by its ID is found in any state. */
#include "src/node/monitor/inspect/connection_route.h"

#include "base/address.h"
#include "base/cleanup.h"
#include "src/node/auth/grant.h"
#include "src/node/monitor/inspect/connection_list.h"
#include "src/node/monitor/inspect/connection_row.h"
#include "src/node/survey/survey_query.h"

static bool is_state(struct bytes value)
{
    return connection_list_kinds(value) != 0;
}

static bool is_network(struct bytes value)
{
    struct ip_network network;

    return ip_network_parse(value, &network);
}

static const struct survey_query_parameter parameters[] = {
    {"state",
     .valid = is_state,
     .wanted = "open, closed, unsubscribed, refused, paced, ended or all"},
    {"user", .type = SURVEY_QUERY_USER},
    {"channel", .type = SURVEY_QUERY_CHANNEL},
    {"api", .type = SURVEY_QUERY_API},
    {"node",
     SURVEY_QUERY_HEX,
     .max = 16,
     .wanted = "a node's ID: 16 hexadecimal digits"},
    {"address",
     .valid = is_network,
     .wanted = "an IP address, or a network such as 10.0.0.0/8"},
    {"id", SURVEY_QUERY_UUID, .wanted = "a connection's ID, which is a UUID"},
    {"skip", SURVEY_QUERY_NUMBER, .max = UINT16_MAX},
    SURVEY_QUERY_LIMIT,
    {"after",
     SURVEY_QUERY_HEX,
     .max = CONNECTION_ROW_ORDER_LEN,
     .wanted = SURVEY_QUERY_NEXT},
    {0},
};

enum problem connection_route_get(struct client *client,
                                  struct moment now,
                                  const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer question = {0};
    bool by_id;

    (void)now;
    if (!survey_query_read(client, parameters, &question)) {
        return PROBLEM_NONE;
    }
    by_id = json_value_find(buffer_view(&question), "id").len > 0;
    if (!by_id && json_value_find(buffer_view(&question), "skip").len > 0) {
        return survey_query_refuse(client, "skip", "needs id");
    }
    survey_query_add(&question, "state", "\"%s\"", by_id ? "all" : "open");
    survey_query_add(&question, "admin", "%s", grant->admin ? "true" : "false");
    return survey_ask(client,
                      &connection_list_topic,
                      buffer_view(&question),
                      connection_list_show);
}
