/* SPDX-License-Identifier: Apache-2.0 */
/* Highest random weight (Thaler and Ravishankar 1998). */
#include "src/node/source/source_rank.h"

#include "base/splitmix.h"

static uint64_t weight(uint64_t node, uint64_t origin)
{
    uint64_t state = node ^ origin;

    return splitmix_next(&state);
}

unsigned source_rank(const struct source_members *members, uint64_t origin)
{
    uint64_t own = weight(members->self, origin);
    unsigned rank = 0;

    for (size_t i = 0; i < members->peer_count; i++) {
        rank += weight(members->peers[i], origin) > own;
    }
    return rank;
}
