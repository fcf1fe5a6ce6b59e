/* SPDX-License-Identifier: Apache-2.0 */
/* An intrusive binary heap: of what is in it, the one that is due first. A node
 * is a member of what is due, and list_entry() leads from one to the other. Its
 * owner frees it, once it is removed; it is in one heap at most. */
#ifndef BASE_CONTAINER_HEAP_H
#define BASE_CONTAINER_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HEAP_NO_SLOT SIZE_MAX

struct heap_node {
    uint64_t due; /* the least comes first; heap_insert() sets it */
    size_t slot;  /* HEAP_NO_SLOT: in none */
};

struct heap {
    struct heap_node **slots;
    size_t count;
    size_t capacity;
};

void heap_init(struct heap *h);
void heap_done(struct heap *h); /* what is in it is the caller's */

/* In no heap. Zeroed, a node would be taken to be in one. */
void heap_node_init(struct heap_node *node);

/* `node` must be in no heap: to give it another time, remove it first. */
void heap_insert(struct heap *h, struct heap_node *node, uint64_t due);

/* Take it out, wherever it is; nothing happens when it is in no heap. */
void heap_remove(struct heap *h, struct heap_node *node);

/* The one that is due first, which stays in; NULL: empty. Of several that are
 * due at once, any of them, but the same for the same history of calls. */
struct heap_node *heap_first(const struct heap *h);

#endif
