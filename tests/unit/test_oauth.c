/* SPDX-License-Identifier: Apache-2.0 */
/* Token requests and the responses that providers give. */
#include "base/cleanup.h"
#include "proto/bridge/oauth.h"
#include "tests/lib/tap.h"

#define FIELDS                                          \
    "content-type: application/x-www-form-urlencoded\n" \
    "accept: application/json\n"
#define GRANT "grant_type=client_credentials"

static void expect_request(struct oauth_client client,
                           const char *wanted_fields,
                           const char *wanted_body)
{
    CLEANUP(buffer_done) struct buffer fields = {.cap = 1024};
    CLEANUP(buffer_done) struct buffer body = {.cap = 1024};

    oauth_request(&client, &fields, &body);
    tap_equal_text(buffer_view(&fields), wanted_fields);
    tap_equal_text(buffer_view(&body), wanted_body);
}

TAP_CASE(basic_encodes_the_id_and_the_secret_before_joining_them)
{
    expect_request((struct oauth_client){.id = "a:b", .secret = "c+~"},
                   FIELDS "authorization: Basic YSUzQWI6YyUyQn4=\n",
                   GRANT);
}

TAP_CASE(post_sends_everything_in_the_body)
{
    expect_request((struct oauth_client){.id = "a",
                                         .secret = "b&\xc3\xa9",
                                         .scope = "c d",
                                         .audience = "e/",
                                         .method = OAUTH_POST},
                   FIELDS,
                   GRANT "&scope=c%20d&audience=e%2F&client_id=a"
                         "&client_secret=b%26%C3%A9");
}

TAP_CASE(a_client_without_a_secret_sends_only_its_id)
{
    expect_request(
        (struct oauth_client){.id = "a"}, FIELDS, GRANT "&client_id=a");
}

/* 0: the response has no token. */
static uint64_t lifetime_of(const char *response)
{
    uint64_t seconds = 0;
    AUTO_FREE char *token = oauth_token(bytes_text(response), &seconds);

    tap_equal_text(bytes_text(token != NULL ? token : ""),
                   seconds > 0 ? "t" : "");
    return seconds;
}

TAP_CASE(the_lifetime_may_be_a_number_a_string_or_absent)
{
#define WITH(value) "{\"access_token\":\"t\",\"expires_in\":" value "}"
    tap_equal(lifetime_of(WITH("60")), 60);
    tap_equal(lifetime_of(WITH("\"3599\"")), 3599);
    tap_equal(lifetime_of(WITH("59.9")), 59);
    tap_equal(lifetime_of(WITH("86401")), OAUTH_LIFETIME_S_MAX);
    tap_equal(lifetime_of(WITH("0")), OAUTH_LIFETIME_S_DEFAULT);
    tap_equal(lifetime_of(WITH("null")), OAUTH_LIFETIME_S_DEFAULT);
    tap_equal(lifetime_of("\xef\xbb\xbf" WITH("60")), 60);
    tap_equal(lifetime_of("{\"access_token\":\"t\"}"),
              OAUTH_LIFETIME_S_DEFAULT);
}

TAP_CASE(a_token_that_cannot_be_a_header_is_refused)
{
    tap_equal(lifetime_of("{\"access_token\":\"t\\r\\nx: y\"}"), 0);
    tap_equal(lifetime_of("{\"access_token\":\"\"}"), 0);
    tap_equal(lifetime_of("{\"access_token\":7}"), 0);
    tap_equal(lifetime_of("{\"access_token\":\"t\""), 0);
    tap_equal(lifetime_of(""), 0);
}

TAP_CASE(only_standard_error_codes_are_repeated)
{
    tap_equal_text(
        bytes_text(oauth_error(bytes_text("{\"error\":\"invalid_scope\"}"))),
        "invalid_scope");
    tap_check(oauth_error(bytes_text("{\"error\":\"bad secret s3\"}")) == NULL);
    tap_check(oauth_error(bytes_text("<html>")) == NULL);
}

TAP_MAIN()
