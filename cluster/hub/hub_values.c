/* SPDX-License-Identifier: Apache-2.0 */
/* When a removal of a namespace with `keep = latest` may be forgotten.
 *
 * A member that lacks the removal would keep the old value for ever. And an
 * event that loses against the removal would become the value here if it came
 * afterwards. A node's versions exceed all that it has stored, so a member has
 * every such event of its own by the time it announces the removal.
 *
 * Each round therefore notes what all members have announced, and what any of
 * them has. The first is settled once this node has the second. A round lasts
 * `settle_ms`, in which news of a joining node reaches every member. */
#include "base/larger.h"
#include "cluster/hub/hub_state.h"

/* A round begins again if a member has taken events away with it. */
#define ROUND_MS_MAX 60000

/* Nobody fetches a partition that is neither configured nor in its log. */
static bool is_owed(const struct hub *h,
                    const struct vector *have,
                    struct vector_entry e)
{
    const struct replication_options *o = &h->options.replication;

    return !event_is_engine(e.sequence) || vector_knows(have, e.origin) ||
           o->wants_partition(o->context, e.origin);
}

/* `any` may be NULL. */
static void count_member(const struct hub *h,
                         uint64_t node,
                         struct vector *all,
                         struct vector *any)
{
    const struct hub_link *l = hub_links_find(h, node);
    bool linked = l != NULL && l->peer != NULL;
    const struct vector *have =
        linked ? replication_peer_have(l->peer)
               : replication_parted_have(h->replication, node);

    if (have == NULL) {
        all->count = 0;
        return;
    }
    for (size_t i = 0; i < all->count; i++) {
        struct vector_entry *e = &all->entries[i];

        if (vector_knows(have, e->origin)) {
            e->sequence = smaller(e->sequence, vector_get(have, e->origin));
        } else if (is_owed(h, have, *e)) {
            e->sequence = smaller(e->sequence, linked ? l->floor : 0);
        }
    }
    if (any != NULL) {
        vector_merge(any, have);
    }
}

/* Lower `all` to what every member has. A link can open before its node is in
 * the table. */
static void count_members(const struct hub *h,
                          struct vector *all,
                          struct vector *any)
{
    const struct gossip_member *m;

    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        if (m->id != h->options.identity && m->state != GOSSIP_FORGOTTEN) {
            count_member(h, m->id, all, any);
        }
    }
    list_each(node, &h->links)
    {
        const struct hub_link *l = list_entry(node, struct hub_link, node);

        if (l->peer != NULL) {
            count_member(h, l->member, all, any);
        }
    }
}

static bool has_needed(const struct hub *h, const struct vector *have)
{
    for (size_t i = 0; i < h->values.needed.count; i++) {
        struct vector_entry e = h->values.needed.entries[i];

        if (e.sequence > vector_get(have, e.origin) && is_owed(h, have, e)) {
            return false;
        }
    }
    return true;
}

void hub_values_look(struct hub *h, uint64_t now_ms)
{
    const struct replication_options *o = &h->options.replication;
    struct hub_values *v = &h->values;
    struct vector have;

    /* A member that has joined meanwhile gets a whole round too. */
    count_members(h, &v->settled, NULL);
    count_members(h, &v->common, NULL);
    if (!h->ready || now_ms < v->due_ms) {
        return;
    }
    o->have(o->context, &have);
    if (has_needed(h, &have)) {
        vector_copy(&v->settled, &v->common);
    } else if (now_ms < v->due_ms + ROUND_MS_MAX) {
        return;
    }
    vector_copy(&v->common, &have);
    vector_remove(&v->common, VECTOR_FLOOR);
    v->needed.count = 0;
    v->due_ms = now_ms + h->options.settings.settle_ms;
    count_members(h, &v->common, &v->needed);
}

void hub_values_settled(const struct hub *h, struct vector *ret)
{
    vector_copy(ret, &h->values.settled);
    count_members(h, ret, NULL);
}

bool hub_values_complete(const struct hub *h)
{
    return h->ready && hub_links_with_all(h) && hub_links_greeted(h) &&
           replication_caught_up(h->replication) &&
           (hub_links_open_count(h) > 0 || membership_size(h->membership) == 1);
}

bool hub_values_stale(const struct hub *h)
{
    return replication_stale_is_active(h->replication);
}

void hub_values_check(struct hub *h, uint64_t now_ms)
{
    /* The peers' catalog tells which events are values. */
    if (hub_values_stale(h) && hub_links_greeted(h)) {
        replication_check_values(
            h->replication, now_ms, !hub_links_with_all(h));
    }
}

bool hub_values_member_absent(const struct hub *h)
{
    const struct gossip_member *m;

    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        const struct hub_link *l = hub_links_find(h, m->id);

        if (m->id != h->options.identity && m->state != GOSSIP_FORGOTTEN &&
            (l == NULL || l->peer == NULL) && !hub_links_replaced(h, m)) {
            return true;
        }
    }
    return false;
}
