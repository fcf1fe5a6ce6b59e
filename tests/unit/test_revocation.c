/* SPDX-License-Identifier: Apache-2.0 */
/* Revocations in a registry, and as a shard follows them. */
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/rc.h"
#include "base/splitmix.h"
#include "cluster/shared/registry.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/revocation.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define COUNT_MAX 1000
#define HOUR_MS UINT64_C(3600000)

/* One shard's view of a registry. */
struct view {
    struct registry *r;
    struct revocation_table t;
};

static struct view view_new(void)
{
    return (struct view){.r = registry_new(1, (struct guard){0})};
}

static void view_done(struct view *v)
{
    revocation_table_done(&v->t);
    registry_free(v->r);
}

static bool hits(struct view *v, const char *id, uint64_t wall_ms)
{
    struct grant g;

    grant_init(&g, AUTH_OPENID_CONNECT, 1, bytes_text(id));
    (void)revocation_look(&v->t, v->r);
    return revocation_hits(&v->t, &g.terms, wall_ms);
}

static int store(struct view *v, uint64_t wall_ms, struct revocation *one)
{
    if (!revocation_fits(v->r, one, COUNT_MAX)) {
        return RC_TOO_LARGE;
    }
    revocation_put(v->r, wall_ms, one);
    return 0;
}

static int put(struct view *v, const char *id, uint64_t end_ms)
{
    struct revocation one;

    revocation_of_id(bytes_text(id), &one);
    one.end_ms = end_ms;
    return store(v, 1, &one);
}

static bool undo(struct view *v, const char *id)
{
    struct revocation one;

    revocation_of_id(bytes_text(id), &one);
    return revocation_undo(v->r, 1, one.name);
}

/* Revoke the names from 1 on with values that cannot be read, or undo that. */
static void fill(struct view *v, int count, const char *value)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    for (int i = 1; i <= count; i++) {
        (void)snprintf(key, sizeof(key), REVOCATION_PREFIX "%016x", i);
        registry_put(v->r, 1, key, bytes_text(value));
    }
}

/* Returns how many were accepted. Each ends after a day. */
static int put_many(struct view *v, enum revocation_kind kind, int count)
{
    for (int i = 0; i < count; i++) {
        struct revocation one;
        char text[64];

        (void)snprintf(text,
                       sizeof(text),
                       kind == REVOCATION_KEY ? "da2-%025d%d" : "user-%d-%d",
                       i,
                       (int)kind);
        if (kind == REVOCATION_ID) {
            revocation_of_id(bytes_text(text), &one);
        } else {
            tap_check(revocation_of_credential(bytes_text(text), &one));
        }
        one.end_ms = 24 * HOUR_MS;
        if (store(v, 1, &one) != 0) {
            return i;
        }
        (void)revocation_look(&v->t, v->r);
    }
    return count;
}

TAP_CASE(only_keys_get_the_reserve_and_no_revocation_makes_room)
{
    CLEANUP(view_done) struct view v = view_new();
    const int all = 2 * REVOCATION_RESERVE;

    tap_equal(put_many(&v, REVOCATION_ID, all), COUNT_MAX);
    tap_equal(put_many(&v, REVOCATION_TOKEN, all), 0);
    tap_equal(put_many(&v, REVOCATION_KEY, all), REVOCATION_RESERVE);
    tap_equal(v.t.rows.count, COUNT_MAX + REVOCATION_RESERVE);
    tap_check(hits(&v, "user-0-0", 0));
    revocation_sweep(&v.t, v.r, 26 * HOUR_MS);
    tap_equal(registry_usage(v.r, REVOCATION_PREFIX).count,
              COUNT_MAX + REVOCATION_RESERVE - REVOCATION_SWEEP_MAX);
}

TAP_CASE(a_year_of_logouts_keeps_only_the_tokens_that_are_still_valid)
{
    CLEANUP(view_done) struct view v = view_new();

    for (uint64_t n = 1; n <= 365 * 24 * 3; n++) {
        uint64_t now_ms = n * HOUR_MS / 3;
        struct revocation one = {.name = n, .end_ms = now_ms + 24 * HOUR_MS};

        revocation_sweep(&v.t, v.r, now_ms);
        tap_equal(store(&v, now_ms, &one), 0);
        tap_equal(revocation_look(&v.t, v.r), 1);
        tap_equal(registry_usage(v.r, REVOCATION_PREFIX).count,
                  smaller(n, 25 * 3 + 1));
    }
}

static void replicate(struct view *from, struct view *to)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};

    tap_check(registry_news(from->r, &(uint64_t){0}, true, &news));
    tap_equal(registry_merge(to->r, buffer_view(&news)), 0);
}

TAP_CASE(a_sweep_does_not_undo_a_renewal_on_the_other_side_of_a_partition)
{
    CLEANUP(view_done) struct view a = view_new();
    CLEANUP(view_done) struct view b = view_new();
    struct revocation renewal;

    tap_equal(put(&a, "renewed", 9000), 0);
    tap_equal(put(&a, "expired", 9000), 0);
    replicate(&a, &b);
    tap_check(hits(&b, "renewed", 0));
    revocation_of_id(bytes_text("renewed"), &renewal);
    revocation_put(a.r, HOUR_MS, &renewal);
    revocation_sweep(&b.t, b.r, 2 * HOUR_MS);
    replicate(&b, &a);
    replicate(&a, &b);
    tap_check(hits(&a, "renewed", 3 * HOUR_MS));
    tap_check(hits(&b, "renewed", 3 * HOUR_MS));
    tap_equal(registry_usage(a.r, REVOCATION_PREFIX).count, 1);
}

TAP_CASE(one_holds_until_its_end_is_never_shortened_and_is_swept_later)
{
    CLEANUP(view_done) struct view v = view_new();

    tap_equal(put(&v, "a b", 9000), 0);
    tap_equal(put(&v, "a b", 5000), 0);
    tap_check(hits(&v, "a b", 8999) && !hits(&v, "a b", 9000) &&
              !hits(&v, "a", 0));
    revocation_sweep(&v.t, v.r, HOUR_MS + 9000);
    tap_check(hits(&v, "a b", 0));
    revocation_sweep(&v.t, v.r, HOUR_MS + 9001);
    tap_equal(registry_count(v.r, REVOCATION_PREFIX), 0);
}

TAP_CASE(a_sweep_spares_one_that_was_extended_since_the_last_look)
{
    CLEANUP(view_done) struct view v = view_new();

    tap_equal(put(&v, "a", 9000), 0);
    tap_check(hits(&v, "a", 0));
    tap_equal(put(&v, "a", MOMENT_NEVER), 0);
    revocation_sweep(&v.t, v.r, 2 * HOUR_MS);
    tap_check(hits(&v, "a", 2 * HOUR_MS));
}

TAP_CASE(there_are_so_many_and_the_cursors_of_sinks_are_no_news)
{
    CLEANUP(view_done) struct view v = view_new();

    fill(&v, COUNT_MAX - 1, "?");
    tap_equal(revocation_look(&v.t, v.r), COUNT_MAX - 1);
    tap_equal(put(&v, "last", 9), 0);
    tap_equal(revocation_look(&v.t, v.r), 1); /* no other is read again */
    tap_equal(put(&v, "more", 9), RC_TOO_LARGE);
    tap_equal(put(&v, "last", 10), 0);
    tap_check(hits(&v, "last", 9));
    registry_put(v.r, 1, "cursor", bytes_text("1"));
    tap_equal(revocation_look(&v.t, v.r), 0);

    revocation_sweep(&v.t, v.r, 2 * HOUR_MS);
    tap_equal(put(&v, "more", 9), 0);
    tap_equal(registry_count(v.r, REVOCATION_PREFIX), COUNT_MAX);
}

TAP_CASE(an_undo_is_seen_even_if_the_registry_has_forgotten_it)
{
    CLEANUP(view_done) struct view v = view_new();

    tap_equal(put(&v, "undone", MOMENT_NEVER), 0);
    tap_equal(put(&v, "stays", MOMENT_NEVER), 0);
    tap_check(hits(&v, "undone", 0) && undo(&v, "undone"));
    fill(&v, REGISTRY_REMOVALS_MAX, "?");
    fill(&v, REGISTRY_REMOVALS_MAX, "");
    tap_check(!hits(&v, "undone", 0) && hits(&v, "stays", 0));
}

TAP_CASE(a_name_of_zero_revokes_nothing)
{
    CLEANUP(view_done) struct view v = view_new();

    registry_put(v.r, 1, REVOCATION_PREFIX "0000000000000000", bytes_text("?"));
    tap_check(!hits(&v, "a", 0));
}

TAP_CASE(a_table_follows_random_changes)
{
    enum { IDS = 26 };
    CLEANUP(view_done) struct view v = view_new();
    uint64_t ends[IDS] = {0};
    uint64_t seed = 1;

    for (uint64_t now = 1; now < 5000; now++) {
        size_t n = splitmix_below(&seed, IDS);
        uint64_t dice = splitmix_below(&seed, 10);
        uint64_t end_ms = now + splitmix_below(&seed, 60);
        char id[2] = {(char)('a' + n)};

        if (dice < 6) {
            tap_equal(put(&v, id, end_ms), 0);
            ends[n] = larger(ends[n], end_ms);
        } else if (dice < 8) {
            tap_equal(undo(&v, id), ends[n] > 0);
            ends[n] = 0;
        } else {
            for (n = 0; n < IDS; n++) {
                id[0] = (char)('a' + n);
                tap_equal(hits(&v, id, now), now < ends[n]);
                tap_equal(hits(&v, id, 0), ends[n] > 0);
                ends[n] = ends[n] < now ? 0 : ends[n];
            }
            revocation_sweep(&v.t, v.r, HOUR_MS + now);
        }
        tap_equal(registry_usage(v.r, REVOCATION_PREFIX).count,
                  registry_count(v.r, REVOCATION_PREFIX));
    }
}

TAP_MAIN()
