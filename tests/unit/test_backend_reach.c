/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses that backends may and may not have. */
#include "base/texts.h"
#include "src/io/backend/backend_reach.h"
#include "tests/lib/tap.h"

#include <netdb.h>

static bool allows(const struct backend_reach *reach, const char *host)
{
    struct addrinfo *found;
    bool allowed;

    tap_equal(
        getaddrinfo(
            host, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &found),
        0);
    allowed = backend_reach_allows(reach, found->ai_addr);
    freeaddrinfo(found);
    return allowed;
}

TAP_CASE(metadata_is_denied_in_every_form_and_ones_own_network_is_not)
{
    static const char *const denied[] = {"169.254.169.254",
                                         "::ffff:169.254.0.1",
                                         "64:ff9b::a9fe:a9fe",
                                         "febf::1",
                                         "fd00:ec2::254",
                                         "100.100.100.200"};
    static const char *const allowed[] = {
        "127.0.0.1", "::1", "10.0.0.1", "169.255.0.0", "fec0::1", "223.1.1.1"};

    for (size_t i = 0; i < 6; i++) {
        tap_check(!allows(&(struct backend_reach){0}, denied[i]));
        tap_check(allows(&(struct backend_reach){0}, allowed[i]));
    }
}

TAP_CASE(what_is_allowed_wins)
{
    struct backend_reach reach = {0};

    texts_add(&reach.deny, bytes_text("::/0"));
    texts_add(&reach.allow, bytes_text("169.254.1.0/25"));
    tap_check(allows(&reach, "169.254.1.127"));
    tap_check(!allows(&reach, "169.254.1.128") && !allows(&reach, "10.0.0.1"));
    texts_done(&reach.deny);
    texts_done(&reach.allow);
}

TAP_MAIN()
