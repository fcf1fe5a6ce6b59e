/* SPDX-License-Identifier: Apache-2.0 */
/* The clocks of those who are linked, as their links have measured them. */
#include "cluster/hub/hub_clock.h"

#include "cluster/hub/hub_state.h"

#include <stdlib.h>

static int by_time(const void *a, const void *b)
{
    int64_t one = *(const int64_t *)a;
    int64_t two = *(const int64_t *)b;

    return one < two ? -1 : one > two;
}

int64_t hub_clock_median(int64_t *ahead_ms, size_t count)
{
    qsort(ahead_ms, count, sizeof(ahead_ms[0]), by_time);
    return ahead_ms[count / 2];
}

bool hub_clock_too_far(int64_t apart_ms, uint64_t apart_ms_max, bool was)
{
    uint64_t ms = apart_ms < 0 ? -(uint64_t)apart_ms : (uint64_t)apart_ms;

    return apart_ms_max > 0 && ms > (was ? apart_ms_max / 2 : apart_ms_max);
}

/* False: it has yet to say who it is. */
static bool peer_ahead(const struct hub_link *l,
                       struct moment now,
                       int64_t *ret_ms)
{
    return l->peer != NULL &&
           peer_clock_ahead(link_peer_clock(l->link), now, ret_ms);
}

size_t hub_clock_readings(const struct hub *h,
                          struct moment now,
                          uint64_t since_ms,
                          int64_t ret_ms[HUB_LINKS_MAX])
{
    size_t count = 0;

    list_each(node, &h->links)
    {
        const struct hub_link *l = list_entry(node, struct hub_link, node);

        count += link_peer_clock(l->link)->asked_ms >= since_ms &&
                 peer_ahead(l, now, &ret_ms[count]);
    }
    qsort(ret_ms, count, sizeof(ret_ms[0]), by_time);
    return count;
}

static int64_t cluster_ahead(const struct hub *h, struct moment now)
{
    int64_t ahead_ms[HUB_LINKS_MAX + 1] = {0}; /* the first is ours */

    return hub_clock_median(ahead_ms,
                            1 + hub_clock_readings(h, now, 0, ahead_ms + 1));
}

bool hub_clock(const struct hub *h,
               struct moment now,
               uint64_t node,
               int64_t *ret_ahead_ms)
{
    const struct hub_link *l = hub_links_find(h, node);

    *ret_ahead_ms = 0;
    if (node != h->options.identity &&
        (l == NULL || !peer_ahead(l, now, ret_ahead_ms))) {
        return false;
    }
    *ret_ahead_ms -= cluster_ahead(h, now);
    return true;
}

bool hub_clock_is_wrong(const struct hub *h)
{
    return h->clock_is_wrong;
}

void hub_clock_look(struct hub *h, struct moment now)
{
    bool is_wrong = hub_clock_too_far(-cluster_ahead(h, now),
                                      h->options.settings.clock_apart_ms_max,
                                      h->clock_is_wrong);

    h->dirty |= is_wrong != h->clock_is_wrong;
    h->clock_is_wrong = is_wrong;
}
