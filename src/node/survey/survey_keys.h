/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a shard serve all pages of a list (survey_list.h) with two scans.
 *
 * Channels and connections are not stored in the order of their lists, so a
 * first page scans all of them. If the next page follows, its scan collects the
 * keys of all remaining items, and the later pages take their keys from there.
 * A topic still looks each item up when it writes the page.
 *
 * The keys are newer than the list's first page, so they include every item
 * that exists throughout the list. A page that is asked for again scans again.
 * A shard follows a few lists, each until it has been idle for some seconds. */
#ifndef NODE_SURVEY_SURVEY_KEYS_H
#define NODE_SURVEY_SURVEY_KEYS_H

#include "base/container/list.h"
#include "src/node/survey/survey_list.h"

#define SURVEY_KEYS_LISTS_MAX 4
#define SURVEY_KEYS_IDLE_MS 10000

struct survey_keys {
    /* For the topic. Unless `scanned`, it scans and counts `totals`. If
     * `collects`, the scan calls survey_keys_add() instead of filling the page.
     */
    bool scanned;
    bool collects;
    uint64_t totals[2];

    struct list node;
    struct buffer filter; /* the topic and question, without the paging */
    struct buffer after;  /* of the latest page */
    uint64_t used_ms;
    struct buffer entries; /* each is a blob with the key, and a u64 */

    /* Offsets in `entries`: a heap, and then the keys that have left it, in
     * descending order. So sorting is spread over the pages. */
    size_t *order;
    size_t heap_count;
    size_t count; /* without the keys that earlier pages have passed */
    size_t capacity;
    size_t position; /* of this page, counted from the end of `order` */
};

/* The keys of the list that the question continues, or new ones. The caller
 * owns them until survey_keys_put(), or frees them in any thread. */
struct survey_keys *survey_keys_take(struct shard *shard,
                                     const struct survey_part *part);
void survey_keys_put(struct shard *shard, struct survey_keys *keys);
void survey_keys_free(struct survey_keys *keys); /* accepts NULL */

/* `handle` is whatever the topic needs to find the item again. */
void survey_keys_add(struct survey_keys *keys,
                     struct bytes key,
                     uint64_t handle);

/* The next collected key, in order; it is valid until the keys are put back.
 * `list` may not want it, because it is before the page. False: the page is
 * complete. */
bool survey_keys_next(struct survey_keys *keys,
                      struct survey_list *list,
                      struct bytes *ret_key,
                      uint64_t *ret_handle);

/* The shard's timer, which frees idle keys; and its end. */
uint64_t survey_keys_due_ms(const struct shard *shard);
void survey_keys_tick(struct shard *shard);
void survey_keys_done(struct shard *shard);

#endif
