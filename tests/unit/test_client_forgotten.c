/* SPDX-License-Identifier: Apache-2.0 */
/* The table errs only towards a later time, and only once it is crowded. */
#include "src/node/client/client_forgotten.h"

#include "base/splitmix.h"
#include "tests/lib/tap.h"

#define START_MS UINT64_C(1800000000000)

static uint64_t user(uint64_t n)
{
    return splitmix_next(&n);
}

TAP_CASE(users_who_reconnect_often_do_not_affect_others)
{
    struct client_forgotten f = {0};

    tap_equal(client_forgotten_ms(&f, user(0)), 0);
    for (uint64_t n = 0; n < 200000; n++) {
        client_forgotten_note(&f, user(n % 10000), START_MS + n);
    }
    for (uint64_t n = 0; n < 10000; n++) {
        tap_equal(client_forgotten_ms(&f, user(n)),
                  START_MS + 191000 + n / 1000 * 1000);
        tap_equal(client_forgotten_ms(&f, user(10000 + n)), 0);
    }
    client_forgotten_done(&f);
}

TAP_CASE(a_full_table_never_gives_too_early_a_time)
{
    struct client_forgotten f = {0};

    for (uint64_t n = 0; n < 200000; n++) {
        client_forgotten_note(&f, user(n), START_MS + n * 100);
    }
    client_forgotten_note(&f, user(199999), START_MS);
    for (uint64_t n = 0; n < 200000; n++) {
        tap_check(client_forgotten_ms(&f, user(n)) >= START_MS + n * 100);
    }
    client_forgotten_done(&f);
}

TAP_MAIN()
