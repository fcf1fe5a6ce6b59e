/* SPDX-License-Identifier: Apache-2.0 */
/* An undeclared namespace has disappeared from a file or template without a
 * request to delete it. Nodes do not serve it, but their logs keep its window,
 * so its events and values return when it is declared again. Its record changes
 * together with the catalog, and earlier releases ignore it:
 *
 *     "=undeclared/NAMESPACE/"   u64 since_ms, version, age_max_ms, events_max,
 *                                bytes_max and source; u32 share; u8 latest;
 *                                blob partitions */
#ifndef NODE_CONFIG_UNDECLARED_H
#define NODE_CONFIG_UNDECLARED_H

#include "base/buffer.h"
#include "base/event/window.h"

#define UNDECLARED_PREFIX "=undeclared/"

struct undeclared {
    struct log_window window;
    uint64_t since_ms;
    uint64_t version;        /* of its last definition, as floor.h needs it */
    struct bytes partitions; /* u64 origins of a source of values */
};

/* Split the next readable record off a registry_copy(), which `ret` borrows. */
bool undeclared_next(struct bytes *records, struct undeclared *ret);
bool undeclared_find(struct bytes records,
                     struct bytes name_space,
                     struct undeclared *ret);

/* Append a change for registry_put_all(). */
void undeclared_put(const struct undeclared *u, struct buffer *changes);
void undeclared_remove(struct bytes name_space, struct buffer *changes);

#endif
