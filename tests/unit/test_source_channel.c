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
