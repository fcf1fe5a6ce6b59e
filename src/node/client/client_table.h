/* SPDX-License-Identifier: Apache-2.0 */
/* The clients of a shard by their ids. An id is a slot and how often that slot
 * was used, so an answer for a client that has gone finds nobody. The table
 * owns its clients. */
#ifndef NODE_CLIENT_CLIENT_TABLE_H
#define NODE_CLIENT_CLIENT_TABLE_H

#include "src/node/client/client.h"

struct client_table {
    struct client **slots;
    uint64_t *free_ids; /* for each free slot, the id that it had last */
    uint32_t capacity;  /* of both arrays */
    uint32_t slot_count;
    uint32_t free_slot_count;
};

void client_table_init(struct client_table *t);
void client_table_done(struct client_table *t); /* frees every client */

/* A new client (client_new()), with an id that no other ever had here. */
struct client *client_table_add(struct client_table *t,
                                struct shard *shard,
                                void *socket);

/* NULL: it has gone. `id` is one that this table gave out. */
struct client *client_table_find(const struct client_table *t, uint64_t id);

/* Frees the client, whose slot goes to one of the next. */
void client_table_remove(struct client_table *t, struct client *client);

size_t client_table_count(const struct client_table *t);

#endif
