/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that check whole objects find what is wrong: each is given an
 * object that is right but for one fault. */
#include "base/guard.h"
#include "cluster/hub/hub.h"
#include "cluster/hub/hub_state.h"
#include "cluster/membership/membership_state.h"
#include "cluster/replication/replication_state.h"
#include "cluster/shared/roster.h"
#include "tests/lib/child.h"
#include "tests/lib/hub_check.h"
#include "tests/lib/link_check.h"
#include "tests/lib/no_log.h"

#include <sodium.h>

/* The check that `plant` leads to fails, and names `condition`. */
static void finds(void (*plant)(void), const char *condition)
{
    char said[512];
    int status = child_status(plant, said, sizeof(said));

    tap_check(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    tap_check(strstr(said, condition) != NULL);
}

static void entropy(void *context, void *ret, size_t len)
{
    (void)context;
    memset(ret, 1, len);
}

/* Of a node that knows another, and has a connection to a stranger. */
static struct hub *new_hub(void)
{
    static const uint8_t secret[CLUSTER_SECRET_BYTES];
    static const struct issuer_set nobody;
    const struct hub_options options = {
        .identity = EVENT_COPIES_MAX,
        .run = 1,
        .address = {.port = 1},
        .urls = "",
        .secret = secret,
        .settings = hub_settings_default(),
        .replication = no_log(NULL),
        .entropy = entropy,
        .issuers = &nobody,
        .registry = registry_new(8, (struct guard){0}),
        .resumes = resume_store_new(8, 1, (struct guard){0}),
        .roster = roster_new(1, 1, (struct guard){0}),
    };
    const struct gossip_member other = {.id = 2 * EVENT_COPIES_MAX,
                                        .run = 1,
                                        .state = GOSSIP_ALIVE,
                                        .address = {.port = 2}};
    struct hub_input accepted = {.kind = HUB_INPUT_ACCEPTED};
    struct buffer table;
    struct hub *h;

    tap_check(sodium_init() >= 0);
    h = hub_new(&options, (struct moment){0});
    buffer_init(&table, GOSSIP_TABLE_BYTES_MAX);
    gossip_table_append(&other, &table);
    tap_equal(membership_table_merge(h->membership, 0, buffer_view(&table)), 0);
    buffer_done(&table);
    hub_step(h, (struct moment){0}, &accepted);
    return h;
}

TAP_CASE(a_hub_that_is_whole_passes)
{
    struct hub *h = new_hub();

    hub_check(h);
    registry_free(h->options.registry);
    resume_store_free(h->options.resumes);
    roster_free(h->options.roster);
    hub_free(h);
}

static void lose_a_link(void)
{
    struct hub *h = new_hub();

    (void)list_pop_front(&h->links);
    hub_check(h);
}

static void connect_to_the_lower(void)
{
    struct hub *h = new_hub();

    h->connects[0].node = 1;
    hub_check(h);
}

TAP_CASE(a_hub_has_the_links_that_it_counts_and_connects_to_the_higher)
{
    finds(lose_a_link, "count == h->link_count");
    finds(connect_to_the_lower, "c->node > h->options.identity");
}

static void change_a_record(void)
{
    struct hub *h = new_hub();

    h->membership->members.by_id[1]->record.state = GOSSIP_DEAD;
    hub_check(h);
}

static void miscount_the_living(void)
{
    struct hub *h = new_hub();

    h->membership->live_count++;
    hub_check(h);
}

static void miscount_the_news(void)
{
    struct hub *h = new_hub();

    h->membership->news.count++;
    hub_check(h);
}

static void double_a_turn(void)
{
    struct hub *h = new_hub();

    h->membership->members.round[0] = h->membership->members.round[1];
    hub_check(h);
}

TAP_CASE(a_membership_follows_from_its_records)
{
    finds(change_a_record, "member->digest == belief_digest");
    finds(miscount_the_living, "live_count == m->live_count");
    finds(miscount_the_news, "count == d->count");
    finds(double_a_turn, "ids == 0");
}

static void ask_nobody(void)
{
    struct hub *h = new_hub();

    h->replication->wants[h->replication->want_count++].origin = 4;
    hub_check(h);
}

TAP_CASE(a_replication_asks_those_who_are_linked)
{
    finds(ask_nobody, "linked");
}

static void lose_bytes(void)
{
    struct inflight i = {0};

    tap_check(inflight_sent(&i, 1, 10, 100));
    i.bytes--;
    link_check_inflight(&i);
}

TAP_CASE(what_is_in_flight_is_what_the_marks_hold)
{
    finds(lose_bytes, "bytes == i->bytes");
}

TAP_MAIN()
