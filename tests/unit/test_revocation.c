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

static int put(struct view *v, const char *id, uint64_t end_ms)
{
    struct revocation one;

    revocation_of_id(bytes_text(id), &one);
    one.end_ms = end_ms;
    return revocation_put(&v->t, v->r, 1, &one);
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
        if (revocation_put(&v->t, v->r, 1, &one) != 0) {
            return i;
        }
        (void)revocation_look(&v->t, v->r);
    }
    return count;
}

TAP_CASE(no_kind_takes_the_reserve_of_another_and_none_gives_way)
{
    CLEANUP(view_done) struct view v = view_new();
    const int all = REVOCATION_COUNT_MAX + 1;

    tap_equal(put_many(&v, REVOCATION_ID, all), REVOCATION_COUNT_MAX);
    tap_equal(put_many(&v, REVOCATION_TOKEN, all), REVOCATION_RESERVE);
    tap_equal(put_many(&v, REVOCATION_KEY, all), REVOCATION_RESERVE);
    tap_equal(v.t.rows.count, REVOCATION_COUNT_MAX + 2 * REVOCATION_RESERVE);
    tap_check(hits(&v, "user-0-0", 0));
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

    fill(&v, REVOCATION_COUNT_MAX - REVOCATION_RESERVE, "?");
    tap_equal(put_many(&v, REVOCATION_ID, REVOCATION_RESERVE - 1),
              REVOCATION_RESERVE - 1);
    tap_equal(put(&v, "last", 9), 0);
    tap_equal(revocation_look(&v.t, v.r), 1); /* no other is read again */
    tap_equal(put(&v, "more", 9), RC_TOO_LARGE);
    tap_equal(put(&v, "last", 10), 0);
    tap_check(hits(&v, "last", 9));
    registry_put(v.r, 1, "cursor", bytes_text("1"));
    tap_equal(revocation_look(&v.t, v.r), 0);

    revocation_sweep(&v.t, v.r, 2 * HOUR_MS);
    tap_equal(put(&v, "more", 9), 0);
    tap_equal(registry_count(v.r, REVOCATION_PREFIX), REVOCATION_COUNT_MAX);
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
    }
}

TAP_MAIN()
