/* SPDX-License-Identifier: Apache-2.0 */
/* Slots for clients. */
#include "src/node/client/client_table.h"

#include "base/alloc.h"
#include "base/check.h"

#include <stdlib.h>

#define SLOTS_PER_STEP 64
#define ONE_USE (UINT64_C(1) << 32)

void client_table_init(struct client_table *t)
{
    *t = (struct client_table){0};
}

void client_table_done(struct client_table *t)
{
    for (uint32_t i = 0; i < t->slot_count; i++) {
        if (t->slots[i] != NULL) {
            client_free(t->slots[i]);
        }
    }
    free(t->slots);
    free(t->free_ids);
}

/* Memory is written only as far as slots are used, so the rest of the capacity
 * costs no pages. */
static void grow(struct client_table *t)
{
    if (t->slot_count == t->capacity) {
        t->capacity = t->capacity * 2 + SLOTS_PER_STEP;
        check(t->capacity > t->slot_count);
        t->slots =
            alloc_array_resize(t->slots, t->capacity, sizeof(t->slots[0]));
        free(t->free_ids);
        t->free_ids = alloc_array(t->capacity, sizeof(t->free_ids[0]));
    }
    t->slot_count += SLOTS_PER_STEP;
    for (uint32_t i = 1; i <= SLOTS_PER_STEP; i++) {
        t->slots[t->slot_count - i] = NULL;
        t->free_ids[t->free_slot_count++] = t->slot_count - i;
    }
}

struct client *client_table_add(struct client_table *t,
                                struct shard *shard,
                                void *socket)
{
    uint64_t id;
    uint32_t slot;

    if (t->free_slot_count == 0) {
        grow(t);
    }
    id = t->free_ids[--t->free_slot_count] + ONE_USE;
    slot = (uint32_t)id;
    check(t->slots[slot] == NULL);
    t->slots[slot] = client_new(shard, id, socket);
    return t->slots[slot];
}

struct client *client_table_find(const struct client_table *t, uint64_t id)
{
    uint32_t slot = (uint32_t)id;

    check(slot < t->slot_count);
    return t->slots[slot] != NULL && t->slots[slot]->id == id ? t->slots[slot]
                                                              : NULL;
}

void client_table_remove(struct client_table *t, struct client *client)
{
    uint32_t slot = (uint32_t)client->id;

    check(t->slots[slot] == client);
    t->slots[slot] = NULL;
    t->free_ids[t->free_slot_count++] = client->id;
    client_free(client);
}

size_t client_table_count(const struct client_table *t)
{
    return t->slot_count - t->free_slot_count;
}
