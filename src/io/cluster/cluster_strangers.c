/* SPDX-License-Identifier: Apache-2.0 */
/* Those who knock and are not let in: counted, and told of now and then. */
#include "src/io/cluster/cluster_strangers.h"

#include "src/io/os/logger_flood.h"

static uint64_t ends(const struct hub *h, enum link_end end)
{
    return hub_link_ends(h, end);
}

static void count(const struct hub *h, struct metrics *m)
{
    const struct seal_counters *seal = hub_seal_counters(h);

    metrics_set(m, cluster_datagrams, seal->opened);
    metrics_set(m,
                cluster_datagrams_foreign,
                seal->too_short + seal->other_version + seal->too_large);
    metrics_set(m, cluster_datagrams_secret, seal->not_authentic);
    metrics_set(m, cluster_links_open, hub_links_open_count(h));
    metrics_set(m, cluster_links_foreign, ends(h, LINK_END_FOREIGN));
    metrics_set(m, cluster_links_secret, ends(h, LINK_END_SECRET));
    metrics_set(m,
                cluster_links_broken,
                ends(h, LINK_END_TAMPERED) + ends(h, LINK_END_MALFORMED));
    metrics_set(m,
                cluster_links_silent,
                ends(h, LINK_END_HANDSHAKE) + ends(h, LINK_END_SILENT));
    metrics_set(m, cluster_links_crowded, ends(h, LINK_END_CROWDED));
    metrics_set(m,
                cluster_links_refused,
                ends(h, LINK_END_REFUSED) + ends(h, LINK_END_VERSION));
}

static uint64_t refused_datagrams(const struct hub *h)
{
    const struct seal_counters *seal = hub_seal_counters(h);

    return seal->too_short + seal->other_version + seal->too_large +
           seal->not_authentic;
}

/* A handshake that times out says nothing about the secret: the peer may be a
 * busy member. cluster_events.c logs it with its own reason. */
static uint64_t refused_links(const struct hub *h)
{
    return ends(h, LINK_END_FOREIGN) + ends(h, LINK_END_SECRET) +
           ends(h, LINK_END_CROWDED);
}

void cluster_strangers_count(const struct hub *h,
                             struct metrics *metrics,
                             uint64_t *told)
{
    uint64_t datagrams = refused_datagrams(h);
    uint64_t links = refused_links(h);
    uint64_t more = datagrams + links - *told;

    count(h, metrics);
    if (more == 0) {
        (void)logger_flood_goes_on(LOGGER_FLOOD_STRANGERS);
        return;
    }
    *told = datagrams + links;
    logger_flood(LOGGER_FLOOD_STRANGERS,
                 more,
                 "datagrams=%llu connections=%llu since=start reason=\"the "
                 "senders have a different cluster secret, run a much older or "
                 "newer release, or are not weir nodes\"",
                 (unsigned long long)datagrams,
                 (unsigned long long)links);
}
