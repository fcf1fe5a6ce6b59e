/* SPDX-License-Identifier: Apache-2.0 */
/* The rings of rechecks, as shards write and follow them. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "src/node/auth/recheck_log.h"
#include "tests/lib/tap.h"

#define VIEW(name)     \
    CLEANUP(view_done) \
    struct view name = {.r = registry_new(1, (struct guard){0})}

struct view {
    struct registry *r;
    struct recheck_log log;
    size_t single;
    size_t everything;
};

static void view_done(struct view *v)
{
    recheck_log_done(&v->log);
    registry_free(v->r);
}

static void apply(void *view, const struct recheck *recheck)
{
    struct view *v = view;

    v->everything += recheck->every_api && recheck->user.len == 0 &&
                     recheck->pattern.len == 0;
    v->single += !recheck->every_api && bytes_equal_text(recheck->api, "api") &&
                 bytes_equal_text(recheck->user, "ann") &&
                 bytes_equal_text(recheck->pattern, "/a/*");
}

static bool follow(struct view *v)
{
    return recheck_log_follow(&v->log, v->r, apply, v);
}

static void put_unseen(struct view *v, uint64_t node, uint64_t wall_ms)
{
    const struct recheck recheck = {
        false, bytes_text("api"), bytes_text("ann"), bytes_text("/a/*"), false};
    char key[REGISTRY_KEY_BYTES_MAX];

    recheck_log_put(&v->log, v->r, node, wall_ms, &recheck, key);
}

static void put(struct view *v, uint64_t node, uint64_t wall_ms, size_t count)
{
    while (count-- > 0) {
        put_unseen(v, node, wall_ms);
        tap_check(follow(v));
    }
}

static bool copy(const struct view *from, struct view *to)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};
    uint64_t edition = 0;

    while (registry_news(from->r, &edition, true, &news)) {
        tap_equal(registry_merge(to->r, buffer_view(&news)), 0);
    }
    return follow(to);
}

/* An entry as 0.18.0 stores it. These bytes must never change. */
TAP_CASE(the_stored_format_is_that_of_0_18_0)
{
    static const char key[] = "recheck/0000000000000008/001";
    static const char stored[] = "\10\0\0\0\0\0\0\0"
                                 "\1\0\0\0\0\0\0\0"
                                 "\5\0\0\0\0\0\0\0"
                                 "\0"
                                 "\3\0\0\0api"
                                 "\3\0\0\0ann"
                                 "\4\0\0\0/a/*";
    struct bytes entry = bytes_of(stored, sizeof(stored) - 1);
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    VIEW(a);

    put(&a, 8, 5, 1);
    (void)registry_get(a.r, key, &text);
    tap_check(bytes_equal(buffer_view(&text), entry));
    tap_equal(a.single, 1);
}

TAP_CASE(equal_rechecks_act_once_each_whatever_the_clock_says)
{
    uint64_t seed = 1;
    VIEW(a);
    VIEW(b);

    for (size_t n = 1; n <= 30; n++) {
        put(&a, 8, splitmix_next(&seed) % 100000, 100);
        put(&b, 16, splitmix_next(&seed) % 100000, 100);
        tap_check(copy(&a, &b) && copy(&b, &a));
        tap_equal(a.single, 200 * n);
        tap_equal(b.single, 200 * n);
        b.log.edition = 0; /* as when the registry has forgotten a removal */
    }
}

TAP_CASE(a_reader_that_misses_more_than_a_ring_rechecks_everything_once)
{
    size_t bytes;
    VIEW(a);
    VIEW(b);

    put(&a, 8, 1, RECHECK_LOG_RING);
    bytes = registry_bytes(a.r);
    tap_check(copy(&a, &b));
    put(&a, 8, 1, RECHECK_LOG_RING + 1);
    tap_check(!copy(&a, &b));
    put(&a, 8, 1, 1);
    tap_check(copy(&a, &b));
    tap_equal(b.single, RECHECK_LOG_RING + 1);
    tap_equal(b.everything, 1);
    tap_equal(registry_bytes(a.r), bytes);
}

TAP_CASE(a_shard_does_not_overwrite_what_another_has_just_written)
{
    VIEW(a);

    put_unseen(&a, 8, 1);
    put_unseen(&a, 8, 1);
    tap_check(follow(&a));
    tap_equal(a.single, 2);
    tap_check(registry_put_if(a.r, 1, "k", bytes_text("a"), &(uint64_t){0}));
    tap_check(!registry_put_if(a.r, 1, "k", bytes_text(""), &(uint64_t){0}));
    tap_check(registry_get(a.r, "k", NULL) != 0);
}

TAP_CASE(a_number_that_is_used_again_after_a_crash_acts_again)
{
    VIEW(before);
    VIEW(after);
    VIEW(peer);

    put(&before, 8, 1, 3);
    put(&after, 8, 2, 1);
    tap_check(copy(&before, &peer) && copy(&after, &peer));
    tap_equal(peer.single, 4);
}

TAP_CASE(an_unreadable_entry_rechecks_everything)
{
    VIEW(a);

    registry_put(a.r, 1, RECHECK_LOG_PREFIX "later", bytes_text("?"));
    tap_check(!follow(&a));
    tap_equal(a.everything, 1);
    recheck_log_put(&a.log,
                    a.r,
                    8,
                    1,
                    &(struct recheck){.pattern = bytes_text("/")},
                    (char[REGISTRY_KEY_BYTES_MAX]){0});
    tap_check(!follow(&a));
    tap_check(recheck_log_is_pattern(
        bytes_text("/abcdefghijklmnopqrstuvwxyz.a/b/*")));
}

TAP_CASE(former_nodes_make_room_and_an_absent_reader_notices)
{
    size_t rings = RECHECK_LOG_ENTRIES_MAX / RECHECK_LOG_RING;
    VIEW(a);
    VIEW(absent);

    for (uint64_t node = 1; node <= rings + 2; node++) {
        put(&a, node, node, RECHECK_LOG_RING);
        tap_check(registry_count(a.r, RECHECK_LOG_PREFIX) <=
                  RECHECK_LOG_ENTRIES_MAX);
    }
    tap_equal(a.single, (rings + 2) * RECHECK_LOG_RING);
    tap_equal(registry_count(a.r, RECHECK_LOG_PREFIX "0000000000000001/"), 1);
    tap_check(!copy(&a, &absent));
    put(&a, 1, 100, 1);
    tap_check(copy(&a, &absent));
    tap_equal(absent.single, 1);
}

TAP_MAIN()
