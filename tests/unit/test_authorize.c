/* SPDX-License-Identifier: Apache-2.0 */
/* Who may do what: key, namespace, right. */
#include "base/cleanup.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "proto/key/rights.h"
#include "src/node/client/authorize.h"
#include "src/node/mode/mode.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

#include <string.h>

static enum problem check_right(struct shard_world *w,
                                const char *key,
                                enum right right,
                                const char *channel)
{
    const struct client_msg msg = {.authorization.api_key = bytes_text(key)};
    struct mode_ask ask = {.right = right, .msg = &msg};
    struct authorization auth;
    struct channel_name name;

    if (channel != NULL) {
        tap_equal(channel_name_parse_pattern(bytes_text(channel), &name), 0);
        ask.channel = &name;
    }
    return authorize_ask(shard_world_connect(w)->client, &ask, &auth);
}

TAP_CASE(a_key_that_covers_the_channel_may)
{
    struct shard_world *w = shard_world_new(NULL);
    const char *key =
        shard_world_key(w, "/default/a", "/default/b/*", false, 0);

    tap_equal(check_right(w, key, RIGHT_PUBLISH, "/default/a"), 0);
    tap_equal(check_right(w, key, RIGHT_SUBSCRIBE, "/default/b/c"), 0);
    tap_equal(check_right(w, key, RIGHT_SUBSCRIBE, "/default/b/*"), 0);
    shard_world_free(w);
}

TAP_CASE(a_result_is_not_changed_by_a_later_authorization)
{
    struct shard_world *w = shard_world_new(NULL);
    struct client *c = shard_world_connect(w)->client;
    struct channel_name name;
    struct mode_ask ask = {.right = RIGHT_PUBLISH,
                           .channel = &name,
                           .shown.api_key = bytes_text(w->key)};
    struct authorization granted;
    struct authorization refused;

    tap_equal(channel_name_parse(bytes_text("/default/a"), &name), 0);
    tap_equal(authorize_ask(c, &ask, &granted), PROBLEM_NONE);
    tap_equal(channel_name_parse(bytes_text("/none/a"), &name), 0);
    tap_equal(authorize_ask(c, &ask, &refused), PROBLEM_NAMESPACE_UNKNOWN);
    tap_check(refused.grant == NULL && refused.rules == NULL);
    tap_check(bytes_equal_text(bytes_text(refused.reason),
                               "the namespace does not exist"));
    tap_check(granted.rules != NULL);
    tap_equal(granted.grant->terms.mode, AUTH_API_KEY);
    shard_world_free(w);
}

TAP_CASE(a_right_to_publish_is_none_to_subscribe_nor_the_other_way_round)
{
    struct shard_world *w = shard_world_new(NULL);
    const char *key =
        shard_world_key(w, "/default/a", "/default/b/*", false, 0);

    tap_equal(check_right(w, key, RIGHT_SUBSCRIBE, "/default/a"),
              PROBLEM_FORBIDDEN);
    tap_equal(check_right(w, key, RIGHT_PUBLISH, "/default/b/c"),
              PROBLEM_FORBIDDEN);
    tap_equal(check_right(w, key, RIGHT_SUBSCRIBE, "/default/*"),
              PROBLEM_FORBIDDEN);
    shard_world_free(w);
}

TAP_CASE(being_an_admin_is_no_right_over_channels)
{
    struct shard_world *w = shard_world_new(NULL);
    const char *key = shard_world_key(w, NULL, NULL, true, 0);

    tap_equal(check_right(w, key, RIGHT_PUBLISH, "/default/a"),
              PROBLEM_FORBIDDEN);
    tap_equal(check_right(w, key, RIGHT_PUBLISH, NULL), 0);
    shard_world_free(w);
}

TAP_CASE(only_an_admin_erases_without_listing_channels)
{
    struct shard_world *w = shard_world_new(NULL);
    const char *admin = shard_world_key(w, NULL, NULL, true, 0);
    const char *all = shard_world_key(w, "/*", "/*", false, 0);

    tap_equal(check_right(w, all, RIGHT_ERASE, "/default/a"),
              PROBLEM_FORBIDDEN);
    tap_equal(check_right(w, all, RIGHT_ERASE, "/none/*"),
              PROBLEM_NAMESPACE_UNKNOWN);
    tap_equal(check_right(w, admin, RIGHT_ERASE, "/default/a"), 0);
    tap_equal(check_right(w, admin, RIGHT_ERASE, "/none/*"), 0);
    shard_world_free(w);
}

/* An admin's key if `pattern` is "admin", and else one that erases `pattern`.
 */
static struct api_key eraser(const char *pattern)
{
    struct api_key key = {.id = "a", .admin = strcmp(pattern, "admin") == 0};
    struct api_key_grants *erase = &key.grants[RIGHT_ERASE];

    erase->count =
        channel_name_parse_grant(bytes_text(pattern), erase->patterns) == 0 &&
        !key.admin;
    return key;
}

TAP_CASE(a_key_erases_only_what_its_warrant_allows_too)
{
    static const struct {
        const char *key;
        const char *warrant;
        const char *channel;
        bool allowed;
    } rows[] = {
        {"*", "", "/a/b", false},
        {"admin", "", "/a/b", false},
        {"", "*", "/a/b", false},
        {"", "admin", "/a/b", false},
        {"*", "/a/b/*", "/a/b/c", true},
        {"*", "/a/b/*", "/a/*", false},
        {"admin", "/a/b/*", "/a/b/*", true},
        {"admin", "/a/b/*", "/a/c", false},
        {"/a/b", "admin", "/a/b", true},
        {"/a/b", "admin", "/a/c", false},
        {"*", "admin", "/weir/presence", false},
        {"admin", "admin", "/weir/presence", true},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        CLEANUP(grant_done) struct grant g = {0};
        struct api_key key = eraser(rows[i].key);
        struct api_key warrant = eraser(rows[i].warrant);
        struct channel_name name;

        tap_equal(
            channel_name_parse_pattern(bytes_text(rows[i].channel), &name), 0);
        grant_of_key(&g, &key, &warrant);
        tap_equal(grant_lacks(&g, RIGHT_ERASE, &name) == NULL, rows[i].allowed);
        tap_check(grant_lacks(&g, RIGHT_PUBLISH, &name) != NULL);
        tap_check(grant_lacks(&g, RIGHT_HISTORY, &name) != NULL);
    }
}

TAP_CASE(a_namespace_that_is_not_there_is_told_apart_from_a_right_that_is_not)
{
    struct shard_world *w = shard_world_new(NULL);

    tap_equal(check_right(w, w->key, RIGHT_PUBLISH, "/none/a"),
              PROBLEM_NAMESPACE_UNKNOWN);
    tap_equal(check_right(w, w->key, RIGHT_SUBSCRIBE, "/none/*"),
              PROBLEM_NAMESPACE_UNKNOWN);
    tap_equal(check_right(w, w->key, RIGHT_PUBLISH, "/other/a"), 0);
    shard_world_free(w);
}

TAP_CASE(a_bad_key_learns_nothing_about_namespaces)
{
    struct shard_world *w = shard_world_new(NULL);

    tap_equal(check_right(w, "weir1_none", RIGHT_PUBLISH, "/none/a"),
              PROBLEM_UNAUTHORIZED);
    tap_equal(check_right(w, "weir1_none", RIGHT_PUBLISH, "/default/a"),
              PROBLEM_UNAUTHORIZED);
    tap_equal(check_right(w, "", RIGHT_PUBLISH, NULL), PROBLEM_UNAUTHORIZED);
    tap_equal(w->metrics.keys_refused, 3);
    shard_world_free(w);
}

TAP_CASE(a_key_holds_up_to_its_last_second)
{
    struct shard_world *w = shard_world_new(NULL);
    uint64_t now_s = SHARD_WORLD_WALL_MS / 1000;
    const char *key = shard_world_key(w, "/*", "/*", false, now_s + 10);

    w->now.wall_ms = (now_s + 10) * 1000 - 1;
    tap_equal(check_right(w, key, RIGHT_PUBLISH, "/default/a"), 0);
    w->now.wall_ms++;
    tap_equal(check_right(w, key, RIGHT_PUBLISH, "/default/a"),
              PROBLEM_UNAUTHORIZED);
    shard_world_free(w);
}

TAP_MAIN()
