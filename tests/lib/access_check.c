/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a shard's table of accesses. */
#include "tests/lib/access_check.h"

#include "base/check.h"
#include "src/node/access/access_question.h"
#include "src/node/access/access_state.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"

void access_check(const struct shard *shard)
{
    const struct access_table *t = shard->accesses;

    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        if (shard->clients.slots[i] != NULL &&
            shard->clients.slots[i]->rare != NULL) {
            pending_check(shard->clients.slots[i]);
        }
    }
    list_each(node, &t->requests)
    {
        const struct pending_request *p =
            list_entry(node, struct pending_request, node);

        check(p->waits && p->call.awaited > 0);
        check(p->calls == 1 || p->calls == 2);
    }
    for (size_t i = 0; i < t->accesses.count; i++) {
        const struct access *a = t->rows[i].access;

        check(a->row == i && access_of(a->subscription) == a);
        access_question_check(a);
    }
}
