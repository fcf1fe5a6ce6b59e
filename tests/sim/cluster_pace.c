/* SPDX-License-Identifier: Apache-2.0 */
/* Times are the world's, from which a node's clock drifts by up to 1 %. */
#include "tests/sim/cluster_pace.h"

#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"

#include <inttypes.h>

void sim_pace_begin(struct sim_pace *p,
                    struct check *c,
                    const struct net_socket *server,
                    const char *pattern,
                    uint64_t asked_interval_ms)
{
    uint64_t least_ms = world_rules_interval(c->world, world_rules_of(pattern));

    *p = (struct sim_pace){.check = c,
                           .pattern = pattern,
                           .node = server->node,
                           .shard = server->shard,
                           .interval_ms = larger(asked_interval_ms, least_ms),
                           .asked_ms = c->world->now_ms,
                           .first_until = UINT64_MAX};
}

void sim_pace_subscribed(struct sim_pace *p)
{
    if (p->interval_ms == 0) {
        return;
    }
    p->stored_place = p->check->world->nodes[p->node].disk.last_place;
    if (p->first_until < p->stored_place) {
        p->irregular_ms = p->check->world->now_ms;
    }
}

/* Readers with the same pattern can share a page, which names only one. */
static bool may_be_its_page(const struct sim_pace *p,
                            size_t node,
                            const struct subscription *s)
{
    struct channel_name pattern;

    if (p->interval_ms == 0 || node != p->node || s->link_count != 1 ||
        s->client->shard->options.index != p->shard) {
        return false;
    }
    subscription_pattern(s, &pattern);
    return bytes_equal(channel_name_prefix(&pattern),
                       bytes_of(p->pattern, strcspn(p->pattern, "*")));
}

/* Whether the disk has a write for the reader after `place`. That may supersede
 * a value of the round which ends there. */
static bool has_later_write(const struct sim_pace *p, uint64_t place)
{
    const struct disk *d = &p->check->world->nodes[p->node].disk;
    size_t len = strcspn(p->pattern, "*");

    for (size_t i = d->count; i-- > 0 && d->records[i].place > place;) {
        if (strncmp(d->records[i].channel, p->pattern, len) == 0) {
            return true;
        }
    }
    return false;
}

void sim_pace_page(struct sim_pace *p,
                   size_t node,
                   const struct log_page_request *request,
                   const struct log_page *page)
{
    uint64_t until = request->until;
    bool starts_again =
        request->position.place == 1 && p->first_until != UINT64_MAX;

    if (!may_be_its_page(p, node, request->subscription)) {
        return;
    }
    if (starts_again || until < p->stored_place ||
        until < page->marks.thinned || has_later_write(p, until)) {
        p->irregular_ms = p->check->world->now_ms;
    }
    p->first_until = smaller(p->first_until, until);
}

void sim_pace_given(struct sim_pace *p, uint64_t number)
{
    struct check *c = p->check;
    const struct check_fact *fact;
    uint64_t *earliest_ms;

    if (p->interval_ms == 0 || number == 0 || number > c->fact_count) {
        return;
    }
    fact = &c->facts[number];
    earliest_ms = &p->earliest_ms[fact->channel];
    if (*earliest_ms > p->irregular_ms) {
        *earliest_ms += p->interval_ms * 99 / 100;
        c->paced++;
    } else {
        c->unpaced += *earliest_ms != 0;
    }
    if (c->world->now_ms < *earliest_ms) {
        check_wrong(c,
                    "a reader of %s at node %zu gets event %" PRIu64 " %" PRIu64
                    " ms before its interval of %" PRIu64 " ms ends",
                    p->pattern,
                    p->node,
                    number,
                    *earliest_ms - c->world->now_ms,
                    p->interval_ms);
    }
    *earliest_ms = larger(*earliest_ms, larger(p->asked_ms, fact->sent_ms));
}
