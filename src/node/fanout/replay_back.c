/* SPDX-License-Identifier: Apache-2.0 */
/* Backwards, only places are found; the events are given on the way forward. */
#include "src/node/fanout/replay_back.h"

#include "base/check.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/replay.h"

bool replay_back_take(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page *read)
{
    const struct shard_lookup *lookup = &shard->options.lookup;

    check(read->count <= page->last);
    if (read->count > 0) {
        page->first_place = read->records[read->count - 1].place;
        page->last -= read->count;
    }
    page->next_place = read->covered_place - 1;
    if (page->last > 0 && page->next_place > 0) {
        return true;
    }
    page->last = 0;
    page->next_place = page->first_place;
    if (lookup->vector_at(lookup->context, page->first_place - 1, &page->at) !=
        0) {
        return false;
    }
    replay_narrow(page->representative, &page->at);
    return true;
}
