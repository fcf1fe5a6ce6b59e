/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns, and the channels that they give one record. */
#include "base/cleanup.h"
#include "src/node/config/source_channel.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define API "abcdefghijklmnopqrstuvwxyz"

static const char value[] =
    "{\"id\":17,\"a/b\":{\"~\":[\"x\",\"\\u0079\"]},\"none\":null,\"e\":\"\"}";

/* The channel, or the reason why there is none. */
static struct bytes expand_in(const char *name_space,
                              const char *pattern,
                              const char *key)
{
    static struct channel_name channel;
    CLEANUP(buffer_done) struct buffer headers;
    struct engine_record record = {.key = bytes_text(key),
                                   .subject = bytes_text("orders.eu.7"),
                                   .value = bytes_text(value)};
    const char *reason;

    buffer_init(&headers, 1024);
    engine_record_add_header(&headers, bytes_text("Shop"), bytes_text("s1"));
    engine_record_add_header(
        &headers, bytes_text("weir-channel"), bytes_text("orders/h/"));
    record.headers = buffer_view(&headers);
    reason = source_channel_expand(
        pattern, bytes_text(name_space), &record, &channel);
    return reason != NULL ? bytes_text(reason) : channel_name_view(&channel);
}

static struct bytes expand(const char *pattern, const char *key)
{
    return expand_in("orders", pattern, key);
}

static bool is_refused(const char *pattern, const char *words)
{
    struct why why;

    return source_channel_check(pattern, bytes_text("orders"), &why) ==
               RC_MALFORMED &&
           strstr(why.text, words) != NULL;
}

TAP_CASE(each_placeholder_yields_its_part_of_the_record)
{
    tap_equal_text(expand("/orders/{key}", "a/b"), "/orders/a/b");
    tap_equal_text(expand("{subject}", ""), "/orders/eu/7");
    tap_equal_text(expand("/orders/{header:shop}-{key}", "k"), "/orders/s1-k");
    tap_equal_text(expand("/orders/n{json:/id}", ""), "/orders/n17");
    tap_equal_text(expand("/orders/{json:/a~1b/~0/1}", ""), "/orders/y");
    tap_equal_text(expand("/orders/all", ""), "/orders/all");
    tap_equal_text(expand(NULL, ""), "/orders/h");
}

TAP_CASE(a_placeholder_selects_tokens_of_the_subject)
{
    static const char *const lacking[] = {
        "/orders/{subject:4}", "/orders/{subject:4-}", "/orders/{subject:2-4}"};

    tap_equal_text(expand("/{subject:1}/x", ""), "/orders/x");
    tap_equal_text(expand("/{subject:1-2}", ""), "/orders/eu");
    tap_equal_text(expand("/orders/{subject:2-}", ""), "/orders/eu/7");
    tap_equal_text(expand("/orders/{subject:2-3}", ""), "/orders/eu/7");
    tap_equal_text(expand("/orders/{subject:3}/{subject:2}", ""),
                   "/orders/7/eu");
    for (size_t i = 0; i < sizeof(lacking) / sizeof(lacking[0]); i++) {
        tap_check(bytes_contain_text(expand(lacking[i], ""), "fewer tokens"));
    }
}

/* The segments are the first 40 digits that sha256sum prints. */
TAP_CASE(any_placeholder_can_be_mapped_to_a_segment)
{
    static const char *const pairs[][2] = {
        {"/orders/{key|segment}",
         "/orders/bd645e2b31a92d56a01d58d8646a59222b80a01b"},
        {"/orders/{key | Segment}",
         "/orders/bd645e2b31a92d56a01d58d8646a59222b80a01b"},
        {"/orders/{subject|segment}",
         "/orders/8d38dc1fe9f04ad4e76de8558536be4ace14de93"},
        {"/orders/{subject:2-|segment}",
         "/orders/541159f3d9a37e3a0516d9637d76dce33b6f478a"},
        {"/orders/{header:shop|segment}",
         "/orders/e8bc163c82eee18733288c7d4ac636db3a6deb01"},
        {"/orders/{json:/id|segment}",
         "/orders/4523540f1504cd17100c4835e85b7eefd4991158"},
        {"/orders/{json:/a~1b/~0/1|segment}",
         "/orders/a1fce4363854ff888cff4b8e7875d600c2682390"},
    };
    char key[400];

    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        tap_check(!is_refused(pairs[i][0], ""));
        tap_equal_text(expand(pairs[i][0], "auth0|17"), pairs[i][1]);
    }
    (void)snprintf(key, sizeof(key), "%0399d", 1);
    tap_equal_text(expand("/orders/u-{key|segment}", key),
                   "/orders/u-4b2f4527603b80efb091f40b4f23c91871d49091");
    tap_equal_text(expand("/orders/{key|segment}", ""),
                   "the record has no key");
    tap_check(bytes_contain_text(expand("/orders/{json:/e|segment}", ""),
                                 "no string or number"));
}

TAP_CASE(a_channel_is_scoped_by_the_api_of_its_namespace)
{
    tap_equal_text(expand_in(API ".orders", "/orders/{key}", "k"),
                   "/" API ".orders/k");
    tap_equal(
        source_channel_check("/orders/{key}", bytes_text(API ".orders"), NULL),
        0);
    tap_check(bytes_contain_text(expand("{key}", "/" API ".orders/k"),
                                 "not a valid channel"));
}

TAP_CASE(a_record_without_a_channel_of_the_namespace_gets_a_reason)
{
    static const char *const pointers[] = {
        "/none", "/e", "/a~1b", "/a~1b/~0/2", "/a~1b/~0/01", "/id/x", "/x"};
    char text[400];

    tap_equal_text(expand("/orders/{key}", ""), "the record has no key");
    tap_check(bytes_contain_text(expand("/orders/{header:x}", ""), "header"));
    tap_check(bytes_contain_text(expand("{key}", "chat/a"), "another"));
    tap_check(bytes_contain_text(expand("/orders/{key}", "*"), "not a valid"));
    tap_check(bytes_contain_text(expand("/orders/{key}", "order_7"),
                                 "letters, digits and '-'"));
    tap_check(bytes_contain_text(
        bytes_text(source_channel_expand(NULL,
                                         bytes_text("orders"),
                                         &(struct engine_record){0},
                                         &(struct channel_name){0})),
        "source.channel is not set"));
    for (size_t i = 0; i < sizeof(pointers) / sizeof(pointers[0]); i++) {
        (void)snprintf(text, sizeof(text), "/orders/{json:%s}", pointers[i]);
        tap_check(bytes_contain_text(expand(text, ""), "no string or number"));
    }
    (void)snprintf(text, sizeof(text), "%0399d", 1);
    tap_check(bytes_contain_text(expand("/orders/{key}/{subject}", text),
                                 "not a valid"));
}

TAP_CASE(a_pattern_that_can_never_work_is_refused)
{
    tap_check(is_refused("/orders/{value}", "invalid placeholder"));
    tap_check(is_refused("/orders/{key", "invalid placeholder"));
    tap_check(is_refused("/orders/{header:}", "invalid placeholder"));
    tap_check(is_refused("/orders/{json:id}", "invalid placeholder"));
    tap_check(is_refused("/orders/{json:/a~}", "invalid placeholder"));
    tap_check(is_refused("/orders/{key|hash}", "invalid placeholder"));
    tap_check(is_refused("/orders/{|segment}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:0}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:-1}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:3-2}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:1-256}", "invalid placeholder"));
    tap_check(is_refused("/orders/{subject:1-5}", "cannot yield"));
    tap_check(is_refused("/orders/much-too-long{key|segment}", "takes 40"));
    tap_check(is_refused("/{key|segment}", "must begin with"));
    tap_check(is_refused("", "cannot yield"));
    tap_check(is_refused("/orders/*", "cannot yield"));
    tap_check(is_refused("/orders/a/b/c/d/{key}", "cannot yield"));
    tap_check(is_refused("/order/{key}", "must begin with"));
    tap_check(is_refused("/x{key}", "must begin with"));
    tap_check(!is_refused("/orders/a/b/c/{key}", ""));
    tap_check(!is_refused("/{subject}", ""));
    tap_check(!is_refused(NULL, ""));
}

TAP_MAIN()
