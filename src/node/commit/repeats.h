/* SPDX-License-Identifier: Apache-2.0 */
/* The events of the batch that is being filled, by channel and key: what the
 * log cannot know yet. It lives as long as one batch is being filled. */
#ifndef NODE_COMMIT_REPEATS_H
#define NODE_COMMIT_REPEATS_H

#include "base/container/map.h"
#include "base/event/event.h"

struct repeats {
    struct map events;
};

/* `seed` is of the hashes, as clients choose the keys. */
void repeats_init(struct repeats *r, uint64_t seed);
void repeats_done(struct repeats *r);

/* The event that was added with the channel and key of this one, or NULL; also
 * when this one has no key. */
const struct event *repeats_find(const struct repeats *r,
                                 const struct event *event);

/* Borrows `event`, which repeats_find() does not find. Without a key it does
 * nothing. */
void repeats_add(struct repeats *r, const struct event *event);

#endif
