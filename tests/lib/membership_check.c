/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a membership. */
#include "tests/lib/membership_check.h"

#include "base/check.h"
#include "cluster/membership/belief.h"
#include "cluster/membership/membership_state.h"

/* Ends the process unless ids are in order, and the round has each member once.
 */
static void check_members(const struct member_list *list)
{
    uint64_t ids = 0;

    check(list->count <= list->max && list->round_next <= list->count);
    for (size_t i = 0; i < list->count; i++) {
        const struct member *turn = list->round[i];

        check(i == 0 ||
              list->by_id[i - 1]->record.id < list->by_id[i]->record.id);
        check(member_list_find(list, turn->record.id) == turn);
        ids += list->by_id[i]->record.id - turn->record.id;
    }
    check(ids == 0); /* each has its turn */
}

/* Ends the process unless what is derived from the records (the digest, who is
 * live, who is suspected) follows from them. */
static void check_belief(const struct membership *m)
{
    size_t live_count = 0;
    size_t suspect_count = 0;
    uint64_t digest = 0;

    check(m->live_count < m->options.settings.members_max);
    for (size_t i = 0; i < m->members.count; i++) {
        const struct member *member = m->members.by_id[i];
        bool suspected = member->record.state == GOSSIP_SUSPECT;

        check(member->digest == belief_digest(&member->record));
        check(list_empty(&member->suspects) == !suspected);
        digest ^= member->digest;
        live_count += membership_is_live(m, member);
        suspect_count += suspected;
    }
    check(digest == m->digest);
    check(live_count == m->live_count);
    list_each(node, &m->suspects)
    {
        suspect_count--;
    }
    check(suspect_count == 0);
    check(m->self->record.state == (m->leaving ? GOSSIP_LEFT : GOSSIP_ALIVE));
}

/* Ends the process unless each member stands in the list of its count. */
static void check_news(const struct dissemination *d)
{
    size_t count = 0;

    for (unsigned times = 0; times < DISSEMINATION_TIMES_MAX; times++) {
        list_each(node, &d->told[times])
        {
            check(list_entry(node, struct member, news)->times_told == times);
            count++;
        }
    }
    check(count == d->count);
}

void membership_check(const struct membership *m)
{
    check_members(&m->members);
    check(member_list_find(&m->members, m->options.id) == m->self);
    check_belief(m);
    check_news(&m->news);
    check(m->health <= m->options.settings.health_max);
    check(m->seed_count <= MEMBERSHIP_SEEDS_MAX);
    check(m->outbox_count <= MEMBERSHIP_OUTBOX_MAX);
}
