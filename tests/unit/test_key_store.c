/* SPDX-License-Identifier: Apache-2.0 */
/* Two shards, a and b, that share the entry of one provider. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/moment.h"
#include "src/node/mode/key_store.h"
#include "tests/lib/tap.h"

#define REFRESH_MS 900000

static struct {
    struct key_store *store;
    struct key_store_entry *entry;
    struct key_store_view a, b;
    uint64_t min_ms;
    uint64_t now_ms;
    unsigned fetches;
} s;

static bool follows_to(struct key_store_view *view, const char *text)
{
    CLEANUP(buffer_done) struct buffer got;

    buffer_init(&got, 64);
    key_store_follow(s.entry, view, &got);
    return bytes_equal_text(buffer_view(&got), text);
}

static void finish(const char *text)
{
    key_store_finish(s.entry,
                     &(struct key_store_result){.text = bytes_text(text),
                                                .refresh_ms = REFRESH_MS,
                                                .refresh_min_ms = s.min_ms,
                                                .retry = true},
                     s.now_ms);
    (void)follows_to(&s.a, "");
}

/* Shard a fetches `text` if a fetch is due. */
static bool fetch(const char *text)
{
    bool due = key_store_claim(s.entry, &s.a, s.now_ms);

    if (due) {
        s.fetches++;
        finish(text);
    }
    return due;
}

static enum key_store_verdict miss(uint64_t token, uint32_t *request)
{
    uint32_t fresh = 0;

    return key_store_miss(
        s.entry, &s.a, token, request != NULL ? request : &fresh, s.now_ms);
}

/* The keys are known, and a stale token has just used up a fetch. */
static void begin(uint64_t min_ms)
{
    uint32_t request = 0;

    s.store = key_store_new((struct guard){0});
    s.entry = key_store_open_in(s.store, 0, 7);
    s.a = s.b = (struct key_store_view){0};
    s.min_ms = min_ms;
    s.now_ms = 1000;
    tap_check(fetch("one"));
    tap_equal(miss(1, &request), KEY_STORE_WAIT);
    tap_check(fetch("one"));
    tap_equal(miss(1, &request), KEY_STORE_INVALID);
    s.fetches = 0;
}

static void end(void)
{
    key_store_close(s.entry);
    key_store_free(s.store);
}

TAP_CASE(one_shard_fetches_and_all_get_the_text_once)
{
    uint64_t edition;

    begin(5000);
    tap_check(key_store_open_in(s.store, 0, 7) == s.entry);
    tap_check(follows_to(&s.b, "one") && follows_to(&s.b, ""));
    s.now_ms = s.b.due_ms;
    edition = key_store_edition(s.store);
    tap_check(key_store_claim(s.entry, &s.a, s.now_ms));
    tap_check(!key_store_claim(s.entry, &s.b, s.now_ms));
    tap_check(s.b.due_ms == MOMENT_NEVER);
    finish("two");
    tap_check(key_store_edition(s.store) > edition && follows_to(&s.b, "two"));
    key_store_close(s.entry);
    end();
}

TAP_CASE(a_request_waits_only_for_a_fetch_that_begins_soon)
{
    begin(KEY_STORE_HOLD_MS_MAX + 1);
    tap_equal(miss(2, NULL), KEY_STORE_TOO_SOON);
    s.now_ms++;
    tap_equal(miss(3, NULL), KEY_STORE_WAIT);
    s.now_ms += KEY_STORE_HOLD_MS_MAX - 1;
    tap_check(!fetch("two"));
    s.now_ms++;
    tap_check(fetch("two"));
    end();
}

TAP_CASE(a_fetch_that_began_before_a_token_does_not_reject_it)
{
    uint32_t request = 0;

    begin(1000);
    s.now_ms += REFRESH_MS;
    tap_check(key_store_claim(s.entry, &s.b, s.now_ms));
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    finish("one");
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    tap_check(fetch("one"));
    tap_equal(miss(2, &request), KEY_STORE_INVALID);
    end();
}

TAP_CASE(tokens_with_similar_hashes_are_each_rejected_after_a_fetch)
{
    begin(60000);
    for (uint64_t n = 1; n <= 1000; n++) {
        tap_equal(miss(n << 32 | 1, NULL), KEY_STORE_TOO_SOON);
        tap_equal(miss(1, NULL), KEY_STORE_INVALID);
    }
    s.now_ms += s.min_ms;
    tap_check(fetch("one"));
    for (uint64_t n = 1; n <= 2000; n++) {
        tap_equal(miss(n << 32 | 1, NULL),
                  n <= 1000 ? KEY_STORE_INVALID : KEY_STORE_TOO_SOON);
    }
    end();
}

TAP_CASE(a_shard_that_lacks_the_newest_keys_rejects_nothing)
{
    uint32_t request = 0;

    begin(1000);
    tap_check(follows_to(&s.b, "one"));
    s.now_ms += 1000;
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    tap_check(fetch("two"));
    tap_equal(key_store_miss(s.entry, &s.b, 2, &request, s.now_ms),
              KEY_STORE_WAIT);
    end();
}

TAP_CASE(a_retried_token_is_invalid_after_the_next_fetch)
{
    begin(60000);
    tap_equal(miss(2, NULL), KEY_STORE_TOO_SOON);
    tap_equal(miss(2, NULL), KEY_STORE_TOO_SOON);
    s.now_ms += 60000;
    tap_check(fetch("one"));
    tap_equal(miss(2, NULL), KEY_STORE_INVALID);
    tap_equal(miss(3, NULL), KEY_STORE_TOO_SOON);
    end();
}

TAP_CASE(a_failed_fetch_keeps_the_keys_and_rejects_nothing)
{
    uint32_t request = 0;

    begin(1000);
    s.now_ms += 1000;
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    tap_check(fetch(""));
    tap_equal(miss(2, &request), KEY_STORE_UNREACHABLE);
    tap_equal(miss(3, NULL), KEY_STORE_UNREACHABLE);
    tap_check(follows_to(&s.b, "one") && !fetch("one"));
    s.now_ms += 1000;
    tap_check(fetch("one"));
    end();
}

TAP_CASE(during_an_outage_only_the_request_that_causes_a_fetch_waits)
{
    uint32_t request = 0;

    begin(1000);
    s.now_ms += REFRESH_MS;
    tap_check(fetch(""));
    s.now_ms += 1000;
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    tap_check(key_store_claim(s.entry, &s.a, s.now_ms));
    tap_equal(miss(2, &request), KEY_STORE_WAIT);
    tap_equal(miss(3, NULL), KEY_STORE_UNREACHABLE);
    end();
}

TAP_CASE(a_flood_causes_few_fetches_and_is_soon_not_held)
{
    begin(5000);
    for (uint64_t token = 2; token < 6002; token++) {
        enum key_store_verdict verdict = miss(token, NULL);

        tap_check(verdict != KEY_STORE_INVALID);
        tap_check(s.fetches < 2 || verdict == KEY_STORE_TOO_SOON);
        s.now_ms += 10;
        (void)fetch("one");
    }
    tap_equal(s.fetches, 12);

    s.now_ms += 5000;
    tap_equal(miss(1, NULL), KEY_STORE_WAIT);
    tap_check(fetch("one"));
    tap_equal(miss(1, NULL), KEY_STORE_WAIT);
    end();
}

TAP_CASE(a_group_has_few_unproven_entries_and_a_limit_in_all)
{
    static struct key_store_entry *entries[KEY_STORE_GROUP_MAX];
    struct key_store *store = key_store_new((struct guard){0});
    size_t count = 0;

    while (count < KEY_STORE_GROUP_MAX) {
        for (size_t i = 0; i < KEY_STORE_UNPROVEN_MAX; i++, count++) {
            entries[count] = key_store_open_in(store, 1, count + 1);
            tap_check(entries[count] != NULL);
        }
        tap_check(key_store_open_in(store, 1, count + 1) == NULL);
        for (size_t i = count - KEY_STORE_UNPROVEN_MAX; i < count; i++) {
            key_store_prove(entries[i]);
        }
    }
    tap_check(key_store_open_in(store, 1, count + 1) == NULL);
    tap_check(key_store_open_in(store, 1, 1) == entries[0]);
    key_store_close(entries[0]);
    key_store_close(key_store_open_in(store, 2, count + 1));
    key_store_close(entries[0]);
    entries[0] = key_store_open_in(store, 1, count + 1);
    while (count > 0) {
        key_store_close(entries[--count]);
    }
    key_store_free(store);
}

TAP_MAIN()
