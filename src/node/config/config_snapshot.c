/* SPDX-License-Identifier: Apache-2.0 */
/* Reference counting, and the log's view of a snapshot. */
#include "src/node/config/config_snapshot.h"

#include "base/alloc.h"

struct config_snapshot *config_snapshot_ref(struct config_snapshot *s)
{
    atomic_fetch_add(&s->refs, 1);
    return s;
}

void config_snapshot_unref(struct config_snapshot *s)
{
    if (s != NULL && atomic_fetch_sub(&s->refs, 1) == 1) {
        s->destroy(s);
    }
}

struct log_window *config_snapshot_windows(const struct config_snapshot *s,
                                           size_t *ret_count)
{
    struct log_window *ret;
    size_t count = s->unserved_count;

    for (size_t i = 0; i < s->api_count; i++) {
        count += s->apis[i].namespaces->count;
    }
    ret = alloc_array(count, sizeof(*ret));
    *ret_count = 0;
    for (size_t i = 0; i < s->api_count; i++) {
        for (size_t k = 0; k < s->apis[i].namespaces->count; k++) {
            ret[(*ret_count)++] = s->apis[i].namespaces->items[k]->window;
        }
    }
    for (size_t i = 0; i < s->unserved_count; i++) {
        ret[(*ret_count)++] = s->unserved[i];
    }
    return ret;
}
