/* SPDX-License-Identifier: Apache-2.0 */
/* How a request names its API, and how that keeps channels apart. */
#include "proto/appsync/api_id.h"

#include "base/cleanup.h"
#include "proto/appsync/channel_name.h"
#include "tests/lib/tap.h"

#define ID "weir0123456789abcdefghijkl"
#define FIFTY "aaaaaaaaaabbbbbbbbbbccccccccccddddddddddeeeeeeeeee"

static struct channel_name scoped(const char *pattern, const char *api)
{
    struct channel_name name;

    tap_equal(channel_name_parse_pattern(bytes_text(pattern), &name), 0);
    tap_check(channel_name_scope(&name, api));
    return name;
}

TAP_CASE(an_id_has_one_length_and_one_beginning)
{
    tap_check(api_id_valid(bytes_text(ID)));
    tap_check(!api_id_valid(bytes_text(ID "m")));
    tap_check(!api_id_valid(bytes_of(ID, API_ID_LEN - 1)));
    tap_check(!api_id_valid(bytes_text("wier0123456789abcdefghijkl")));
    tap_check(!api_id_valid(bytes_text("weir0123456789abcdefghijk.")));
    tap_check(!api_id_valid(bytes_text("weir0123456789abcdefghijkL")));
    tap_check(!api_id_valid(bytes_text(API_ID_DEFAULT)));
}

TAP_CASE(a_path_names_it_in_front)
{
    struct bytes path = bytes_text("/apis/" ID "/event");
    struct bytes id;

    tap_check(api_id_take_path(&path, &id));
    tap_equal_text(id, ID);
    tap_check(!api_id_take_path(&path, &id));
    tap_equal_text(path, "/event");
}

TAP_CASE(a_host_names_it_in_its_first_label_in_any_case)
{
    char id[API_ID_LEN];

    tap_check(api_id_of_host(bytes_text("WEIR0123456789ABCDEFGHIJKL.a:1"), id));
    tap_equal_text(bytes_of(id, sizeof(id)), ID);
    tap_check(api_id_of_host(bytes_text(ID), id));
    tap_check(api_id_of_host(bytes_text(ID ":8443"), id));
    tap_check(!api_id_of_host(bytes_text(ID "x.example"), id));
    tap_check(!api_id_of_host(bytes_text("www." ID ".example"), id));
    tap_check(!api_id_of_host(bytes_text("weir.example"), id));
    tap_check(!api_id_of_host(bytes_text(""), id));
}

TAP_CASE(no_client_can_write_a_scope_and_none_sees_one)
{
    CLEANUP(buffer_done) struct buffer seen = {.cap = 1000};
    struct channel_name name = scoped("chat/a/*", ID);
    struct bytes inside = bytes_of(name.text, name.len);
    struct channel_name other;

    tap_equal_text(inside, "/" ID ".chat/a/*");
    tap_check(channel_name_parse_pattern(inside, &other) != 0);
    tap_equal_text(channel_name_api(channel_name_namespace(&name)), ID);
    channel_name_print(inside, &seen);
    tap_equal_text(buffer_view(&seen), "/chat/a/*");
    tap_equal_text(channel_name_namespace(channel_name_unscoped(&name, &other)),
                   "chat");
}

TAP_CASE(a_wildcard_stays_within_its_api)
{
    struct channel_name all = scoped("/chat/*", "");
    struct channel_name own = scoped("/chat/*", ID);
    struct channel_name name = scoped("/chat/a", ID);

    tap_check(channel_name_covers(bytes_of(own.text, own.len),
                                  bytes_of(name.text, name.len)));
    tap_check(!channel_name_covers(bytes_of(all.text, all.len),
                                   bytes_of(name.text, name.len)));
}

TAP_CASE(a_name_that_has_no_room_for_its_scope_stays_as_it_is)
{
    struct channel_name name =
        scoped("/" FIFTY "/" FIFTY "/" FIFTY "/" FIFTY "/" FIFTY, "");

    tap_check(!channel_name_scope(&name, ID));
    tap_equal(name.len, 255);
    tap_equal_text(channel_name_namespace(&name), FIFTY);
}

TAP_MAIN()
