/* SPDX-License-Identifier: Apache-2.0 */
/* An intrusive doubly linked list: a node is a member of what is listed, which
 * its owner frees, and is in one list at most. The head is a node of its own;
 * an empty list is a head that points at itself, so neither may be moved. */
#ifndef BASE_CONTAINER_LIST_H
#define BASE_CONTAINER_LIST_H

#include <stdbool.h>
#include <stddef.h>

struct list {
    struct list *next;
    struct list *prev;
};

/* The structure that holds `node` as its member `member`. */
#define list_entry(node, type, member) \
    ((type *)(void *)((char *)(node)-offsetof(type, member)))

/* For each node from the first on; the body must not remove any. */
#define list_each(node, head) \
    for (struct list *node = (head)->next; node != (head); node = node->next)

/* As list_each, but the body may remove and free `node`, and no other. */
#define list_each_safe(node, head)                                    \
    for (struct list *node = (head)->next, *node##_next = node->next; \
         node != (head);                                              \
         node = node##_next, node##_next = node->next)

/* An empty list, or a node that is in none. */
static inline void list_init(struct list *head)
{
    head->next = head;
    head->prev = head;
}

static inline bool list_empty(const struct list *head)
{
    return head->next == head;
}

static inline bool list_has_several(const struct list *head)
{
    return head->next != head->prev;
}

static inline void list_push_back(struct list *head, struct list *node)
{
    node->prev = head->prev;
    node->next = head;
    head->prev->next = node;
    head->prev = node;
}

/* Move all of `from` to the end of `head`; `from` is empty then. */
static inline void list_splice_back(struct list *head, struct list *from)
{
    if (list_empty(from)) {
        return;
    }
    from->next->prev = head->prev;
    head->prev->next = from->next;
    from->prev->next = head;
    head->prev = from->prev;
    list_init(from);
}

/* Take it out of its list, which need not be known. Also valid for a node that
 * is in none, once list_init() has made it. */
static inline void list_remove(struct list *node)
{
    node->prev->next = node->next;
    node->next->prev = node->prev;
    list_init(node);
}

/* The first node, removed, or NULL. */
static inline struct list *list_pop_front(struct list *head)
{
    struct list *node = head->next;

    if (node == head) {
        return NULL;
    }
    list_remove(node);
    return node;
}

#endif
