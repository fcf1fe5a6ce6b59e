/* SPDX-License-Identifier: Apache-2.0 */
/* A set of blocks, against an array of flags. */
#include "storage/index/block_set.h"

#include "base/splitmix.h"
#include "tests/lib/tap.h"

#define BLOCKS 400
#define PLACES ((uint64_t)BLOCKS * BLOCK_SET_PLACES)

TAP_CASE(it_has_the_blocks_that_were_added_and_not_removed)
{
    struct block_set set = {0};
    bool has[BLOCKS] = {false};
    uint64_t random = 1;

    for (int step = 0; step < 20000; step++) {
        uint64_t place = splitmix_next(&random) % PLACES;
        uint64_t until = place + splitmix_next(&random) % (PLACES - place);
        uint64_t block = place / BLOCK_SET_PLACES;

        if (step % 16 != 0) {
            block_set_add(&set, place);
            has[block] = true;
        } else {
            block_set_remove(&set, place, until);
            for (; block < until / BLOCK_SET_PLACES; block++) {
                has[block] = false;
            }
        }
        place = splitmix_next(&random) % PLACES;
        for (block = place / BLOCK_SET_PLACES; block < BLOCKS && !has[block];) {
            block++;
        }
        tap_equal(block_set_next(&set, place),
                  block < BLOCKS ? block * BLOCK_SET_PLACES : UINT64_MAX);
    }
    block_set_done(&set);
}

TAP_MAIN()
