/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of sinks as they are stored, which other releases read too. */
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/node/config/sink_options.h"
#include "tests/lib/tap.h"

#define DEFINITION(members)                                          \
    bytes_text(                                                      \
        "{\"name\":\"s\",\"format\":\"json\",\"secrets\":[],"        \
        "\"channels\":[\"/a/*\"],\"timeout_ms\":10,\"tries_max\":1," \
        "\"concurrency_max\":1,\"batch_events_max\":1,"              \
        "\"batch_bytes_max\":1,\"batch_wait_ms\":0,"                 \
        "\"retry_min_ms\":1,\"retry_max_ms\":1,\"parked_max\":0," members "}")
#define OAUTH                                                        \
    "\"headers\":[],\"oauth.token_url\":\"http://u:hush@b/t?hush\"," \
    "\"oauth.client_id\":\"c\",\"oauth.client_secret\":\"hush\","    \
    "\"oauth.client_auth\":\"post\","

TAP_CASE(a_definition_with_credentials_has_no_url_for_older_nodes_to_use)
{
    CLEANUP(sink_options_done) struct sink_options first = {0};
    CLEANUP(sink_options_done) struct sink_options second = {0};
    CLEANUP(buffer_done) struct buffer stored = {.cap = 4096};
    CLEANUP(buffer_done) struct buffer shown = {.cap = 4096};

    tap_equal(sink_options_parse(
                  DEFINITION(OAUTH "\"authenticated_url\":\"http://a\""),
                  &first,
                  NULL),
              0);
    sink_options_print(&first, false, &stored);
    tap_equal(json_value_find(buffer_view(&stored), "url").len, 0);
    tap_equal(sink_options_parse(buffer_view(&stored), &second, NULL), 0);
    tap_equal_text(bytes_text(second.backend.auth.oauth.secret), "hush");
    tap_equal(second.backend.auth.oauth.method, OAUTH_POST);
    sink_options_print(&second, true, &shown);
    tap_equal_text(json_value_find(buffer_view(&shown), "url"), "\"http://a\"");
    tap_check(!bytes_contain_text(buffer_view(&shown), "hush"));
}

TAP_CASE(credentials_that_an_older_node_would_skip_are_refused)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};

    tap_check(sink_options_parse(
                  DEFINITION(OAUTH "\"url\":\"http://a\""), &o, NULL) != 0);
}

TAP_CASE(a_stored_definition_with_a_reserved_header_still_loads)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};

    tap_equal(
        sink_options_parse(
            DEFINITION("\"url\":\"http://a\",\"headers\":[\"Webhook-Id: 1\"]"),
            &o,
            NULL),
        0);
    tap_check(backend_check_reserved(&o.backend, NULL) != 0);
}

TAP_MAIN()
