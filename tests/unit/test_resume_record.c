/* SPDX-License-Identifier: Apache-2.0 */
/* The stored form of resume state, its expiry, its room, and competing claims.
 * The file has the entries of a registry, so the tests write it with one. */
#include "cluster/resume/resume_record.h"

#include "base/rc.h"
#include "cluster/shared/registry.h"
#include "tests/lib/resume_world.h"

#define U64(low, high) low high "\0\0\0\0\0\0"
#define KEY "=s0000000000000001000000000000000200000000000000030000000000000004"

/* These bytes are in data directories: later releases must read them. */
static const struct bytes stored = BYTES_LITERAL("\1" U64("\3", "\0") U64(
    "\0", "\1") U64("\0", "\2") U64("\10", "\0") U64("\5", "\0"));
static const struct bytes mark =
    BYTES_LITERAL(U64("\0", "\1") U64("\20", "\0") U64("\7", "\0"));

static struct registry *old_state(void)
{
    struct registry *r = registry_new(800, (struct guard){0});

    registry_put(r, 1, KEY, stored);
    registry_put(r, 1, "=m0000000000000004", mark);
    return r;
}

static void start_with(struct homes *h, struct registry *r)
{
    h->nodes[0].file.cap = REGISTRY_NEWS_BYTES_MAX;
    tap_check(registry_news(r, &(uint64_t){0}, false, &h->nodes[0].file));
    registry_free(r);
    homes_start(h, 0);
}

static void has_old_state(struct resume_store *s, uint64_t marked)
{
    struct resume_record record;
    struct vector at = {0};

    tap_equal(resume_record_get(s, 1, (struct resume_key){1, 2}, &record, &at),
              RESUME_RECORD_VALID);
    tap_equal(record.state, RESUME_RECORD_FOLLOWS);
    tap_equal(record.claim, 3);
    tap_equal(record.written_ms, 256);
    tap_equal(record.window_ms, 512);
    tap_equal(vector_get(&at, 8), 5);
    tap_equal(vector_get(&at, 16), marked);
}

HOMES_CASE(the_first_stored_format_can_be_read, 0)
{
    start_with(h, old_state());
    has_old_state(h->nodes[0].store, 7);
}

HOMES_CASE(the_file_keeps_unknown_keys, 0)
{
    struct registry *r = registry_new(8, (struct guard){0});

    registry_put(r, 1, "=t1", bytes_text("later"));
    registry_put(r, 1, "=m0000000000000004", bytes_text("short"));
    registry_put(r, 1, KEY, bytes_text("\11"));
    start_with(h, r);
    tap_equal(resume_store_stat(h->nodes[0].store).records, 0);
    homes_put(h, 0, 1, RESUME_RECORD_ENDED, 5);
    homes_wait(h, 1);
    r = registry_new(8, (struct guard){0});
    tap_equal(registry_merge(r, buffer_view(&h->nodes[0].file)), 0);
    tap_equal(registry_count(r, "=s"), 2);
    tap_equal(registry_count(r, "=format/1"), 1);
    tap_equal(registry_count(r, ""), 5);
    registry_free(r);
}

HOMES_CASE(a_malformed_frame_is_refused_and_an_unknown_item_skipped, 2)
{
    static const struct bytes frames[] = {
        BYTES_LITERAL("\2\0\0\0\77x"),
        BYTES_LITERAL("\2\0\0\0\4"),
        BYTES_LITERAL("\1\0\0\0\4"),
        BYTES_LITERAL("\2\0\0\0\3x\1\0\0\0\5"),
        BYTES_LITERAL("\11\0\0\0\12" U64("\1", "\0"))};

    for (size_t i = 0; i < sizeof(frames) / sizeof(*frames); i++) {
        tap_equal(resume_link_receive(
                      h->nodes[0].store, h->nodes[0].peers[1], frames[i]),
                  i == 0 ? 0 : RC_MALFORMED);
    }
}

/* Each would queue a response, until the link's buffer overflows. */
HOMES_CASE(a_peer_opens_its_stream_only_once, 2)
{
    static const struct bytes open = BYTES_LITERAL("\1\0\0\0\1");

    homes_step(h, 100);
    tap_equal(
        resume_link_receive(h->nodes[0].store, h->nodes[0].peers[1], open),
        RC_MALFORMED);
}

HOMES_CASE(an_open_record_lasts_while_its_shard_writes_the_mark, 2)
{
    homes_put(h, 0, 1, RESUME_RECORD_LAGS, 5);
    homes_step(h, 2 * RESUME_RECORD_RENEW_MS);
    homes_mark(h, 0, 9);
    homes_step(h, 100);
    homes_kill(h, 0);
    homes_step(h, RESUME_RECORD_HEARTBEAT_MS + HOMES_WINDOW_MS - 100);
    tap_equal(homes_held(h, 1, 1), 5);
    homes_step(h, 1);
    tap_equal(homes_held(h, 1, 1), 0);
    homes_wait(h, HOMES_WINDOW_MS / 1000 + 1);
    tap_equal(resume_store_stat(h->nodes[1].store).bytes, 0);
}

HOMES_CASE(a_replaced_record_is_a_loss_only_if_it_was_not_resumed, 2)
{
    homes_put(h, 0, 1, RESUME_RECORD_FOLLOWS, 5);
    homes_wait(h, 1);
    homes_unlink(h, 0, 1);
    homes_put(h, 0, 2, RESUME_RECORD_FOLLOWS, 5);
    homes_wait(h, 1);
    homes_put(h, 1, 1, RESUME_RECORD_FOLLOWS, 5);
    homes_put(h, 1, 2, RESUME_RECORD_FOLLOWS, 9);
    homes_link(h, 0, 1);
    homes_wait(h, 1);
    tap_equal(resume_store_take_lost(h->nodes[0].store), 1);
    (void)homes_look_up(h, 0, 3);
    tap_equal(resume_store_take_lost(h->nodes[0].store), 0);
    tap_equal(homes_held(h, 0, 2), 9);
}

HOMES_CASE(a_provisional_record_is_a_loss_only_once_it_has_become_open, 2)
{
    for (uint64_t opens = 0; opens <= 1; opens++) {
        struct resume_record r = {.key = homes_key(opens),
                                  .claim = RESUME_RECORD_WEAK - h->now.wall_ms,
                                  .written_ms = h->now.wall_ms + 1,
                                  .state = RESUME_RECORD_ENDED};

        homes_put(h, 0, opens, RESUME_RECORD_FOLLOWS, 5);
        resume_record_put(h->nodes[1].store, &r, homes_at(9));
        r.state = opens ? RESUME_RECORD_LAGS : r.state;
        resume_record_put(h->nodes[1].store, &r, homes_at(9));
        homes_wait(h, 1);
        tap_equal(homes_held(h, 1, opens), 5);
        tap_equal(resume_store_take_lost(h->nodes[1].store), opens);
    }
}

HOMES_CASE(expired_records_go_first_and_then_the_oldest_ended_ones, 1)
{
    struct resume_store *s = h->nodes[0].store;
    struct resume_record brief = {.key = homes_key(999),
                                  .claim = 2,
                                  .written_ms = h->now.wall_ms,
                                  .state = RESUME_RECORD_ENDED};

    for (uint64_t i = 0; i < 100; i++) {
        homes_put(
            h, 0, i, i == 0 ? RESUME_RECORD_LAGS : RESUME_RECORD_ENDED, 5);
    }
    resume_record_put(s, &brief, homes_at(5));
    resume_store_set_limit(s, resume_store_stat(s).bytes);
    for (uint64_t i = 0; i < 3; i++) {
        tap_check(resume_record_limit(s, 100 + i, 0) == NULL);
        homes_put(h, 0, 100 + i, RESUME_RECORD_LAGS, 5);
        homes_wait(h, 3);
        tap_equal(resume_store_stat(s).records, 101);
        tap_equal(resume_store_stat(s).evicted, i);
        tap_equal(homes_held(h, 0, i), i == 0 ? 5 : 0);
        tap_equal(homes_held(h, 0, i + 1), 5);
    }
}

HOMES_CASE(one_principal_pushes_no_other_out, 1)
{
    struct resume_store *s = h->nodes[0].store;
    uint64_t next = HOMES_SHARED;

    resume_store_set_limit(s, 1 << 20);
    for (uint64_t i = 0; i < 100; i++) {
        homes_put(h, 0, i, RESUME_RECORD_ENDED, 5);
    }
    while (next < HOMES_SHARED + 10000) {
        tap_check(resume_record_limit(s, HOMES_SHARED, 0) == NULL);
        homes_put(h, 0, next++, RESUME_RECORD_ENDED, 5);
        homes_step(h, 2);
    }
    while (resume_record_limit(s, HOMES_SHARED, 0) == NULL) {
        homes_put(h, 0, next++, RESUME_RECORD_LAGS, 5);
        homes_step(h, 2);
    }
    tap_check(resume_store_stat(s).open_bytes > 700 << 10);
    tap_check(resume_store_stat(s).bytes <= 1 << 20);
    tap_check(resume_record_limit(s, 100, 0) == NULL);
    tap_equal(homes_held(h, 0, 0), 5);
}

HOMES_CASE(a_key_with_many_open_subscriptions_keeps_one_that_has_ended, 1)
{
    struct resume_store *s = h->nodes[0].store;

    for (uint64_t i = 0; i < 100; i++) {
        homes_put(h, 0, i, RESUME_RECORD_ENDED, 5);
        homes_put(h, 0, HOMES_SHARED + i, RESUME_RECORD_LAGS, 5);
    }
    homes_put(h, 0, HOMES_SHARED, RESUME_RECORD_ENDED, 5);
    resume_store_set_limit(s, resume_store_stat(s).bytes - 1);
    homes_wait(h, 3);
    tap_equal(homes_held(h, 0, HOMES_SHARED), 5);
    tap_equal(homes_held(h, 0, 0), 0);
}

HOMES_CASE(a_group_drops_old_removals_and_keeps_an_absent_device, 1)
{
    struct resume_store *s = h->nodes[0].store;
    struct resume_record r = {.key = homes_key(1),
                              .window_ms = HOMES_WINDOW_MS};
    struct resume_siblings siblings;

    homes_put(h, 0, 1, RESUME_RECORD_ENDED, 5);
    for (int i = 0; i < 1000; i++) {
        r.key.subscription++;
        resume_record_remove(s, h->now.wall_ms, &r);
        homes_step(h, 100);
    }
    resume_record_siblings(s, r.key, &siblings);
    tap_check(siblings.count == 1 && !siblings.flooded);
}

TAP_MAIN()
