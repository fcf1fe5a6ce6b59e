/* SPDX-License-Identifier: Apache-2.0 */
/* What the index tells operators. Any thread. No call holds the index's lock
 * for a time that grows with the number of channels, because the log thread
 * needs that lock for every event. */
#ifndef STORAGE_INDEX_INDEX_USAGE_H
#define STORAGE_INDEX_INDEX_USAGE_H

#include "base/buffer.h"
#include "base/container/map_scan.h"
#include "base/event/usage.h"

struct index;

#define INDEX_USAGE_STEP_SLOTS 512

/* One step through the channels that have events on disk: append their names as
 * blobs. It does nothing while another thread waits for the lock. True: the
 * scan is complete. */
bool index_usage_names(struct index *i,
                       struct map_scan *scan,
                       struct buffer *out);

/* All zero for an unknown channel. `recent` counts the places after `after`. */
struct usage_channel index_usage_channel(struct index *i,
                                         struct bytes channel,
                                         uint64_t after);

/* The event at `place`, whose age counts from `time_ms`, is about to be deleted
 * for lack of space. */
void index_usage_evict(struct index *i,
                       struct bytes channel,
                       uint64_t place,
                       uint64_t time_ms);

/* How many of those had not expired. Only the log thread. */
uint64_t index_usage_evicted(const struct index *i);

/* Visit the namespaces that have events or have had some evicted, under the
 * lock: the visitor is brief and does not call the index. Their names live as
 * long as the index. */
void index_usage_namespaces(struct index *i, usage_visit *visit, void *context);

/* Whether a namespace has values, or events within its age_max. */
bool index_usage_retains(struct index *i, struct bytes name_space);

/* Count the retained events of `count` namespaces. This call alone visits all
 * channels under the lock, so it is only for the log thread. */
void index_usage_retained(struct index *i,
                          const struct bytes *names,
                          size_t count,
                          uint64_t *ret);

#endif
