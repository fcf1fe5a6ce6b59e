/* SPDX-License-Identifier: Apache-2.0 */
/* Revocations in a registry, and as a shard follows them. */
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/rc.h"
#include "cluster/shared/registry.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/revocation.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static bool hits(struct registry *r, const char *id, uint64_t wall_ms)
{
    CLEANUP(revocation_table_done) struct revocation_table t = {0};
    struct grant g;

    grant_init(&g, AUTH_OPENID_CONNECT, 1, bytes_text(id));
    (void)revocation_look(&t, r);
    return revocation_hits(&t, &g.terms, wall_ms);
}

static int put(struct registry *r, const char *id, uint64_t end_ms)
{
    struct revocation one;

    revocation_of_id(bytes_text(id), &one);
    one.end_ms = end_ms;
    return revocation_put(r, 1, &one);
}

TAP_CASE(one_holds_until_its_end_is_never_shortened_and_is_swept_later)
{
    struct registry *r = registry_new(1, (struct guard){0});

    tap_equal(put(r, "a b", 9000), 0);
    tap_equal(put(r, "a b", 5000), 0);
    tap_check(hits(r, "a b", 8999) && !hits(r, "a b", 9000) &&
              !hits(r, "a", 0));
    revocation_sweep(r, 3600000);
    tap_check(hits(r, "a b", 0));
    revocation_sweep(r, 3610000);
    tap_equal(registry_count(r, REVOCATION_PREFIX), 0);
    registry_free(r);
}

TAP_CASE(there_are_so_many_and_the_cursors_of_sinks_are_no_news)
{
    CLEANUP(revocation_table_done) struct revocation_table t = {0};
    struct registry *r = registry_new(1, (struct guard){0});
    char key[REGISTRY_KEY_BYTES_MAX];

    for (int i = 1; i < REVOCATION_COUNT_MAX; i++) {
        (void)snprintf(key, sizeof(key), REVOCATION_PREFIX "%016x", i);
        registry_put(r, 1, key, bytes_text("?"));
    }
    tap_equal(put(r, "last", 9), 0);
    tap_equal(put(r, "more", 9), RC_TOO_LARGE);
    tap_check(revocation_look(&t, r) && hits(r, "last", 0));
    tap_equal(t.count, REVOCATION_COUNT_MAX);
    registry_put(r, 1, "cursor", bytes_text("1"));
    tap_check(!revocation_look(&t, r));
    registry_free(r);
}

TAP_MAIN()
