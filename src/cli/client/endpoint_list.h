/* SPDX-License-Identifier: Apache-2.0 */
/* The servers that a client may use, one at a time: the next one when one
 * fails, around and around. */
#ifndef CLI_CLIENT_ENDPOINT_LIST_H
#define CLI_CLIENT_ENDPOINT_LIST_H

#include "src/cli/client/endpoint.h"

#define ENDPOINT_LIST_MAX 16

struct endpoint_list {
    struct endpoint endpoints[ENDPOINT_LIST_MAX];
    size_t count;
    size_t current; /* whose turn it is */
    size_t failed;  /* in a row */
    size_t denied;  /* in a row */
    bool succeeded;
    struct tls_context *tls; /* for other cells, once one needs it */
};

/* `arguments->url` is URLs separated by commas, which share the key; the first
 * becomes the current one. Fails as endpoint_init() does, and when there are
 * more than ENDPOINT_LIST_MAX. */
int endpoint_list_init(struct endpoint_list *l,
                       const struct endpoint_arguments *arguments,
                       struct why *why);
void endpoint_list_done(struct endpoint_list *l);

/* The one to connect to. */
static inline const struct endpoint *endpoint_list_current(
    const struct endpoint_list *l)
{
    return &l->endpoints[l->current];
}

/* An endpoint for another cell's `url`, or for the current server if that is
 * NULL. It borrows the list's key and CA, whose files may be pipes that can be
 * read only once, so it needs no endpoint_done(). Fails as endpoint_init(). */
int endpoint_list_borrow(struct endpoint_list *l,
                         const struct url *url,
                         struct endpoint *ret,
                         struct why *why);

/* The current one does what it should: it stays the current one. */
void endpoint_list_succeeded(struct endpoint_list *l);

/* The current one failed with `rc`, so the next becomes the current one. False:
 * trying again is of no use, for each in turn has denied the wish, or failed
 * before any ever succeeded. */
bool endpoint_list_failed(struct endpoint_list *l, int rc);

/* How often all of them have failed in a row. */
unsigned endpoint_list_rounds(const struct endpoint_list *l);

#endif
