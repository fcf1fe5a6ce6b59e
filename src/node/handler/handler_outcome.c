/* SPDX-License-Identifier: Apache-2.0 */
/* Lookups are rare, so they scan and the rings need no index. */
#include "src/node/handler/handler_outcome.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/texts.h"
#include "src/node/handler/handler_state.h"

#include <stdlib.h>
#include <string.h>

static struct handler_outcome *add(struct handler_outcome_ring *ring,
                                   size_t capacity,
                                   const struct publish_item *item,
                                   uint64_t now_ms)
{
    struct handler_outcome *r;

    if (ring->records == NULL) {
        ring->records = alloc_array(capacity, sizeof(*r));
    }
    r = &ring->records[ring->added % capacity];
    if (ring->added++ >= capacity) {
        ring->forgotten_ms = r->time_ms;
        free(r->channel);
    }
    *r = (struct handler_outcome){.time_ms = now_ms,
                                  .bytes = item->published_bytes,
                                  .handled = item->handled};
    memcpy(r->identifier, item->outcome.identifier, sizeof(r->identifier));
    return r;
}

void handler_outcome_unstored(struct handlers *all,
                              const struct publish_item *item,
                              uint64_t now_ms)
{
    struct handler_outcome *r =
        add(&all->unstored, HANDLER_OUTCOME_UNSTORED_MAX, item, now_ms);

    r->channel = texts_string(item->event->channel);
}

/* A publish that timed out waiting for copies has named events, which may still
 * become visible. */
void handler_outcome_stored(struct handlers *all,
                            const struct publish *p,
                            uint64_t now_ms)
{
    for (size_t i = 0; i < p->count; i++) {
        const struct publish_item *item = &p->items[i];
        uint64_t origin;
        uint64_t sequence;

        if (item->handled != PUBLISH_UNHANDLED &&
            event_from_uuid(item->outcome.identifier, &origin, &sequence)) {
            (void)add(&all->stored, HANDLER_OUTCOME_STORED_MAX, item, now_ms);
        }
    }
}

static const struct handler_outcome *find(
    const struct handler_outcome_ring *ring,
    size_t capacity,
    const uint8_t identifier[16])
{
    for (size_t i = 0; i < smaller(ring->added, capacity); i++) {
        if (memcmp(ring->records[i].identifier, identifier, 16) == 0) {
            return &ring->records[i];
        }
    }
    return NULL;
}

const struct handler_outcome *handler_outcome_find(const struct handlers *all,
                                                   const uint8_t identifier[16])
{
    const struct handler_outcome *r =
        find(&all->unstored, HANDLER_OUTCOME_UNSTORED_MAX, identifier);

    return r != NULL
               ? r
               : find(&all->stored, HANDLER_OUTCOME_STORED_MAX, identifier);
}

void handler_outcome_done(struct handlers *all)
{
    size_t count = smaller(all->unstored.added, HANDLER_OUTCOME_UNSTORED_MAX);

    for (size_t i = 0; i < count; i++) {
        free(all->unstored.records[i].channel);
    }
    free(all->unstored.records);
    free(all->stored.records);
}
