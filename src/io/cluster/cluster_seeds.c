/* SPDX-License-Identifier: Apache-2.0 */
/* Each name has the addresses that it had last: one that is not known for a
 * while, or not answered for, takes none away. */
#include "src/io/cluster/cluster_seeds.h"

#include "base/alloc.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/net/lookup.h"
#include "src/io/os/logger.h"

#include <stdlib.h>

struct cluster_seed {
    struct cluster_seeds *all;
    struct address at;
    struct lookup *lookup; /* NULL: none is under way */
    struct gossip_address found[MEMBERSHIP_SEEDS_MAX];
    size_t found_count;
    bool unknown; /* its name was, the last time, and that was told */
};

static void tell(struct cluster_seed *seed, const char *reason)
{
    if (reason != NULL && !seed->unknown) {
        logger_line(LOGGER_CLUSTER_SEED,
                    "host=\"%s\" reason=\"%s\" action=\"the lookup is retried "
                    "periodically\"",
                    seed->at.host,
                    reason);
    }
    seed->unknown = reason != NULL;
}

static void tell_hub(struct cluster_seeds *s)
{
    struct gossip_address all[MEMBERSHIP_SEEDS_MAX];
    struct hub_input in = {.kind = HUB_INPUT_SEEDS, .addresses = all};

    for (size_t i = 0; i < s->count; i++) {
        const struct cluster_seed *seed = &s->list[i];

        for (size_t j = 0;
             j < seed->found_count && in.address_count < MEMBERSHIP_SEEDS_MAX;
             j++) {
            all[in.address_count++] = seed->found[j];
        }
    }
    cluster_inlet_step(s->inlet, &in);
}

static void on_found(void *context, int error, struct addrinfo *found)
{
    struct cluster_seed *seed = context;

    seed->lookup = NULL;
    tell(seed, error != 0 ? gai_strerror(error) : NULL);
    if (error != 0) {
        return;
    }
    seed->found_count = 0;
    for (const struct addrinfo *at = found;
         at != NULL && seed->found_count < MEMBERSHIP_SEEDS_MAX;
         at = at->ai_next) {
        seed->found[seed->found_count++] = cluster_address_of(at->ai_addr);
    }
    lookup_free(found);
    tell_hub(seed->all);
}

void cluster_seeds_look_up(struct cluster_seeds *s)
{
    for (size_t i = 0; i < s->count; i++) {
        struct cluster_seed *seed = &s->list[i];

        if (seed->lookup != NULL) {
            continue;
        }
        seed->lookup = lookup_begin(s->loop, &seed->at, on_found, seed);
        if (seed->lookup == NULL) {
            tell(seed, "cannot start a thread for the DNS lookup");
        }
    }
}

void cluster_seeds_begin(struct cluster_seeds *s,
                         uv_loop_t *loop,
                         const struct address *seeds,
                         size_t count)
{
    s->loop = loop;
    s->list = alloc_array_zero(count + 1, sizeof(*s->list));
    s->count = count;
    for (size_t i = 0; i < count; i++) {
        s->list[i].all = s;
        s->list[i].at = seeds[i];
    }
}

void cluster_seeds_end(struct cluster_seeds *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->list[i].lookup != NULL) {
            lookup_end(s->list[i].lookup);
            s->list[i].lookup = NULL;
        }
    }
    s->count = 0;
}

void cluster_seeds_done(struct cluster_seeds *s)
{
    free(s->list);
}
