/* SPDX-License-Identifier: Apache-2.0 */
/* The stored form of resume state, its expiry, and competing claims. */
#include "src/node/resume/resume_record.h"
#include "tests/lib/tap.h"

#define WINDOW_MS 600000
#define U64(low, high) low high "\0\0\0\0\0\0"

static const struct resume_record_name name = {1, 2, 3, 4};

static struct registry *new_registry(void)
{
    return registry_new(8, (struct guard){0});
}

static void put(struct registry *r,
                uint64_t claim,
                uint64_t first_claim,
                enum resume_record_state state)
{
    static const struct vector at;

    resume_record_put(r,
                      &(struct resume_record_name){1, 2, claim, 4},
                      &(struct resume_record){.state = state,
                                              .first_claim = first_claim,
                                              .window_ms = WINDOW_MS},
                      &at);
}

static enum resume_record_age age_at(struct registry *r, uint64_t wall_ms)
{
    struct resume_record record;
    struct vector at;

    return resume_record_get(r, wall_ms, &name, &record, &at);
}

/* One pass; returns how many unused records it found. */
static size_t sweep(struct registry *r, uint64_t wall_ms)
{
    char cursor[REGISTRY_KEY_BYTES_MAX] = "";
    enum resume_record_swept swept;
    size_t unused = 0;

    while ((swept = resume_record_sweep(r, wall_ms, cursor)) !=
           RESUME_RECORD_SWEPT_ALL) {
        unused += swept == RESUME_RECORD_SWEPT_UNUSED;
    }
    return unused;
}

/* These bytes are in data directories: later releases must read them. */
TAP_CASE(the_first_stored_format_can_be_read)
{
    static const struct bytes stored = BYTES_LITERAL("\1" U64("\3", "\0") U64(
        "\0", "\1") U64("\0", "\2") U64("\10", "\0") U64("\5", "\0"));
    static const struct bytes mark =
        BYTES_LITERAL(U64("\0", "\1") U64("\20", "\0") U64("\7", "\0"));
    struct registry *r = new_registry();
    struct resume_record record;
    struct vector at;

    registry_put(r,
                 1,
                 "=s00000000000000010000000000000002"
                 "00000000000000030000000000000004",
                 stored);
    registry_put(r, 1, "=m0000000000000004", mark);
    tap_equal(resume_record_get(r, 1, &name, &record, &at),
              RESUME_RECORD_VALID);
    tap_equal(record.state, RESUME_RECORD_FOLLOWS);
    tap_equal(record.first_claim, 3);
    tap_equal(record.written_ms, 256);
    tap_equal(record.window_ms, 512);
    tap_equal(vector_get(&at, 8), 5);
    tap_equal(vector_get(&at, 16), 7);
    registry_free(r);
}

TAP_CASE(an_open_record_lasts_while_its_shard_writes_the_mark)
{
    static const struct vector at;
    const uint64_t last_ms = RESUME_RECORD_HEARTBEAT_MS + WINDOW_MS;
    struct registry *r = new_registry();

    put(r, 3, 3, RESUME_RECORD_LAGS);
    tap_equal(age_at(r, last_ms), RESUME_RECORD_VALID);
    tap_equal(age_at(r, last_ms + 1), RESUME_RECORD_EXPIRED);
    resume_record_put_mark(r, 1000, name.owner, &at);
    tap_equal(age_at(r, 1000 + last_ms), RESUME_RECORD_VALID);
    resume_record_put_mark(r, 2 * RESUME_RECORD_RENEW_MS, name.owner, &at);
    tap_equal(age_at(r, 2 * RESUME_RECORD_RENEW_MS), RESUME_RECORD_OBSOLETE);
    tap_equal(sweep(r, 10 * RESUME_RECORD_RENEW_MS), 0);
    tap_equal(registry_bytes(r), 0);
    registry_free(r);
}

TAP_CASE(a_replaced_record_is_a_loss_only_if_it_was_not_resumed)
{
    struct registry *r = new_registry();
    struct resume_record_name latest = name;

    put(r, 3, 3, RESUME_RECORD_ENDED);
    put(r, 5, 3, RESUME_RECORD_FOLLOWS);
    tap_equal(sweep(r, 1), 0);
    tap_equal(registry_count(r, "=s"), 1);
    put(r, 9, 9, RESUME_RECORD_FOLLOWS);
    tap_equal(sweep(r, 1), 1);
    tap_equal(sweep(r, 1), 0);
    tap_check(resume_record_latest(r, &latest) && latest.claim == 9);
    registry_free(r);
}

TAP_CASE(keys_that_are_not_understood_are_kept)
{
    struct registry *r = new_registry();

    registry_put(r, 1, "=t1", bytes_text("later"));
    registry_put(r, 1, "=m0000000000000004", bytes_text("short"));
    put(r, 3, 3, (enum resume_record_state)9);
    tap_equal(age_at(r, 1), RESUME_RECORD_MISSING);
    tap_equal(sweep(r, 10 * RESUME_RECORD_RENEW_MS), 0);
    tap_equal(registry_count(r, "="), 3);
    registry_free(r);
}

TAP_MAIN()
