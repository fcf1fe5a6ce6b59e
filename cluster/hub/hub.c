/* SPDX-License-Identifier: Apache-2.0 */
/* Membership says who is there, links carry what replication has to say.
 *
 * A starting node without a link is ready after five seconds. They start
 * again with each datagram from a member, so a node with live peers is not
 * ready without a link. With one link, it waits five seconds for the others. */
#include "cluster/hub/hub.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/splitmix.h"
#include "cluster/hub/hub_state.h"
#include "cluster/shared/roster.h"
#include "proto/peer/peer.h"

#include <sodium.h>
#include <stdlib.h>

#define HAND_ON_POLL_MS 20

struct hub_settings hub_settings_default(void)
{
    return (struct hub_settings){
        .membership = membership_settings_default,
        .link = {.handshake_timeout_ms = 5000,
                 .ping_interval_ms = 2000,
                 .silence_timeout_ms = 10000,
                 .output_bytes_max = (size_t)8 << 20,
                 .inflight_bytes_max = (size_t)4 << 20},
        .version = PEER_VERSION,
        .version_least = PEER_VERSION_LEAST,
        .connect_min_ms = 100,
        .connect_max_ms = 5000,
        .join_timeout_ms = 5000,
        .clock_apart_ms_max = UINT64_C(15) * 60 * 1000,
        .copies = 2,
        .copies_timeout_ms = 5000,
        .settle_ms = 10000,
    };
}

struct hub *hub_new(const struct hub_options *options, struct moment now)
{
    struct hub *h = alloc_zero(sizeof(*h));
    const struct membership_options membership = {
        .id = options->identity,
        .run = options->run,
        .started_ms = now.wall_ms,
        .address = options->address,
        .urls = options->urls,
        .random_seed = options->random_seed,
        .settings = options->settings.membership,
    };

    check(event_origin_node(options->identity) == options->identity);
    h->options = *options;
    h->options.replication.identity = options->identity;
    h->options.replication.may_stream = hub_share_rules;
    h->options.replication.owner = h;
    registry_feed_prepare(options->registry);
    h->random = options->random_seed;
    h->waits_from_ms = now.mono_ms;
    h->urls = alloc_text(options->urls);
    cluster_secret_derive(options->secret, SEAL_GOSSIP_CONTEXT, h->gossip_key);
    cluster_secret_derive(options->secret, "weir link 1", h->link_key);
    h->options.secret = NULL;
    h->membership = membership_new(&membership, now.mono_ms);
    h->replication = replication_new(&h->options.replication);
    list_init(&h->links);
    list_init(&h->closing);
    list_init(&h->changes);
    list_init(&h->events);
    buffer_init(&h->plain, GOSSIP_DATAGRAM_BYTES_MAX);
    buffer_init(&h->quarantine.datagram, GOSSIP_DATAGRAM_BYTES_MAX);
    buffer_init(&h->news, PEER_CONTROL_BYTES_MAX);
    h->issuers = *options->issuers;
    if (options->table.len > 0) {
        (void)membership_table_merge(
            h->membership, now.mono_ms, options->table);
    }
    h->dirty = true;
    return h;
}

void hub_free(struct hub *h)
{
    const struct moment end_of_time = {.mono_ms = MOMENT_NEVER};
    struct hub_event event;
    struct list *node;

    if (h == NULL) {
        return;
    }
    list_splice_back(&h->closing, &h->links);
    while ((node = list_pop_front(&h->closing)) != NULL) {
        hub_link_free(list_entry(node, struct hub_link, node));
    }
    while (hub_events_next(h, &event)) {
    }
    while (hub_copies_next(h, end_of_time, &(unsigned){0}) != NULL) {
    }
    replication_free(h->replication);
    membership_free(h->membership);
    buffer_done(&h->plain);
    buffer_done(&h->quarantine.datagram);
    buffer_done(&h->news);
    sodium_memzero(h->gossip_key, sizeof(h->gossip_key));
    sodium_memzero(h->link_key, sizeof(h->link_key));
    free(h->urls);
    free(h);
}

/* A member that sends datagrams is alive, whatever the table says. A starting
 * node without a link keeps waiting for it, unless their versions rule a link
 * out (hub_version_isolates()). */
static void await_sender(struct hub *h, struct moment now)
{
    struct gossip message;

    if (h->ready || hub_links_open_count(h) > 0 || hub_version_isolates(h, 1) ||
        gossip_read(buffer_view(&h->plain), &message) != 0 ||
        message.from == h->options.identity ||
        membership_find(h->membership, message.from) == NULL) {
        return;
    }
    h->waits_from_ms = now.mono_ms;
    if (h->no_link_due_ms == 0) {
        h->no_link_due_ms = now.mono_ms + h->options.settings.join_timeout_ms;
    } else if (now.mono_ms >= h->no_link_due_ms) {
        h->no_link_due_ms = MOMENT_NEVER;
        hub_events_note(h, &(struct hub_event){.kind = HUB_NO_LINK});
    }
}

static void take_datagram(struct hub *h,
                          struct moment now,
                          const struct hub_input *in)
{
    struct membership_input input = {.kind = MEMBERSHIP_INPUT_DATAGRAM};

    buffer_clear(&h->plain);
    if (seal_open(h->gossip_key, in->bytes, &h->plain, &h->seal) != 0 ||
        !hub_quarantine_datagram(h, in->source)) {
        return;
    }
    input.datagram.bytes = buffer_view(&h->plain);
    input.datagram.source = in->source;
    membership_step(h->membership, now.mono_ms, &input);
    await_sender(h, now);
}

static void take_member_event(struct hub *h,
                              const struct membership_event *event)
{
    struct hub_event told = {.kind = HUB_MEMBER, .member = event->kind};

    told.node = event->member == NULL ? 0 : event->member->id;
    switch (event->kind) {
    case MEMBERSHIP_SEEDS_WANTED:
        told.kind = HUB_SEEDS_WANTED;
        break;
    case MEMBERSHIP_GONE:
        hub_link_goodbye(h);
        told.kind = HUB_GONE;
        break;
    case MEMBERSHIP_RIVAL:
        if (!event->we_are_younger) {
            return;
        }
        h->options.links_from_ms = MOMENT_NEVER;
        told.kind = HUB_DUPLICATE;
        break;
    case MEMBERSHIP_FORGOTTEN:
        vector_remove(&h->failed_runs, told.node);
        break;
    case MEMBERSHIP_JOINED:
    case MEMBERSHIP_RETURNED:
    case MEMBERSHIP_SUSPECTED:
    case MEMBERSHIP_CLEARED:
    case MEMBERSHIP_MOVED:
    case MEMBERSHIP_DIED:
    case MEMBERSHIP_LEFT:
    case MEMBERSHIP_FULL:
    case MEMBERSHIP_REFUSED:
        break;
    }
    hub_events_note(h, &told);
}

static void take_member_events(struct hub *h, struct moment now)
{
    struct membership_event event;

    while (membership_next_event(h->membership, &event)) {
        take_member_event(h, &event);
        if (event.member != NULL) {
            hub_share_member(h, now.mono_ms, event.member->id);
        }
        h->dirty = true;
    }
}

static void tick(struct hub *h, struct moment now)
{
    const struct membership_input input = {.kind = MEMBERSHIP_INPUT_TICK};

    membership_step(h->membership, now.mono_ms, &input);
    hub_link_tick_all(h, now);
    if (now.mono_ms >= h->replication_due_ms) {
        replication_tick(h->replication, now.mono_ms);
        hub_clock_look(h, now);
        hub_values_look(h, now.mono_ms);
        hub_share_tick(h);
        (void)resume_store_tick(h->options.resumes, now);
        roster_expire(h->options.roster, now.mono_ms);
        h->replication_due_ms = now.mono_ms + HUB_REPLICATION_TICK_MS;
    }
}

static void seeds(struct hub *h, struct moment now, const struct hub_input *in)
{
    const struct membership_input input = {
        .kind = MEMBERSHIP_INPUT_SEEDS,
        .seeds = {.addresses = in->addresses, .count = in->address_count}};

    membership_step(h->membership, now.mono_ms, &input);
}

/* Until then a node that starts waits for the others. */
static uint64_t ready_by_ms(const struct hub *h)
{
    return h->waits_from_ms + h->options.settings.join_timeout_ms;
}

static bool is_ready(const struct hub *h, struct moment now)
{
    bool waited = now.mono_ms >= ready_by_ms(h);
    bool alone = !h->options.joins && membership_size(h->membership) == 1;
    bool linked = hub_links_open_count(h) > 0 && hub_links_with_all(h);

    /* Readers must not get what was erased while this node was away. A peer
     * whose disk hangs does not respond to SYNC, but still greets. */
    bool informed =
        hub_copies_heard_all(h) ||
        now.mono_ms >= ready_by_ms(h) + h->options.settings.join_timeout_ms;

    return (waited || alone || linked) && informed && hub_links_greeted(h) &&
           !membership_is_refused(h->membership) &&
           replication_caught_up(h->replication);
}

bool hub_ready(struct hub *h, struct moment now)
{
    if (!h->ready && is_ready(h, now)) {
        h->ready = true;
        hub_events_note(h, &(struct hub_event){.kind = HUB_READY});
    }
    return h->ready;
}

bool hub_met(const struct hub *h)
{
    return h->met;
}

/* The next reader gets from the engine what only this node had of it. */
bool hub_handed_on(const struct hub *h)
{
    const struct hub_options *o = &h->options;
    struct vector have;

    if (!hub_links_with_unsuspected(h)) {
        return false;
    }
    o->replication.have(o->replication.context, &have);
    list_each(node, &h->links)
    {
        const struct hub_link *l = list_entry(node, struct hub_link, node);

        if (l->peer != NULL &&
            !vector_covers_nodes(replication_peer_have(l->peer), &have)) {
            return false;
        }
    }
    return true;
}

/* What is waited for may have come with any input. */
static void look_on(struct hub *h, struct moment now)
{
    h->met |= membership_size(h->membership) > 1;
    hub_values_check(h, now.mono_ms);
    (void)hub_ready(h, now);
    resume_link_flush(h->options.resumes, now.mono_ms);
    if (h->hands_on && resume_link_hand_on(h->options.resumes, now.mono_ms) &&
        hub_handed_on(h)) {
        h->hands_on = false;
        hub_events_note(h, &(struct hub_event){.kind = HUB_HANDED_ON});
    }
}

void hub_step(struct hub *h, struct moment now, struct hub_input *in)
{
    const struct membership_input leave = {.kind = MEMBERSHIP_INPUT_LEAVE};

    if (now.mono_ms >= replication_lease_deadline_ms(h->replication)) {
        replication_expire(h->replication, now.mono_ms);
        h->dirty = true;
    }
    switch (in->kind) {
    case HUB_INPUT_TICK:
        tick(h, now);
        break;
    case HUB_INPUT_DATAGRAM:
        take_datagram(h, now, in);
        break;
    case HUB_INPUT_SEEDS:
        seeds(h, now, in);
        break;
    case HUB_INPUT_CONNECTED:
        in->link = hub_link_begin(h, now, in->socket, in->node);
        break;
    case HUB_INPUT_REFUSED:
        hub_connect_failed(h, now, in->node);
        break;
    case HUB_INPUT_ACCEPTED:
        in->link = hub_link_begin(h, now, in->socket, 0);
        break;
    case HUB_INPUT_BYTES:
        hub_link_bytes(h, now, in->link, in->bytes);
        break;
    case HUB_INPUT_CLOSED:
        hub_link_gone(h, now, in->link);
        break;
    case HUB_INPUT_COMMITTED:
        replication_committed(h->replication, now.mono_ms);
        h->dirty = true;
        break;
    case HUB_INPUT_HAND_ON:
        h->hands_on = h->stopping = true;
        break;
    case HUB_INPUT_LEAVE:
        membership_step(h->membership, now.mono_ms, &leave);
        break;
    }
    take_member_events(h, now);
    hub_connect_plan(h, now);
    look_on(h, now);
}

uint64_t hub_deadline_ms(const struct hub *h)
{
    uint64_t due = membership_deadline_ms(h->membership);

    due = due < h->replication_due_ms ? due : h->replication_due_ms;
    due = due < h->connect_due_ms ? due : h->connect_due_ms;
    due = smaller(due, replication_lease_deadline_ms(h->replication));
    due =
        smaller(due, larger(h->now_ms, resume_link_due_ms(h->options.resumes)));
    due = smaller(due, hub_copies_deadline_ms(h));
    if (h->hands_on) { /* output that has left causes no step */
        due = smaller(due, h->now_ms + HAND_ON_POLL_MS);
    }
    if (!h->ready && h->now_ms < ready_by_ms(h)) {
        due = due < ready_by_ms(h) ? due : ready_by_ms(h);
    }
    list_each(node, &h->links)
    {
        uint64_t at =
            link_deadline_ms(list_entry(node, struct hub_link, node)->link);

        due = due < at ? due : at;
    }
    return due;
}

bool hub_next_datagram(struct hub *h,
                       struct gossip_address *ret_to,
                       struct buffer *out)
{
    const struct hub_options *o = &h->options;
    uint8_t nonce[SEAL_NONCE_BYTES];

    buffer_clear(&h->plain);
    if (!membership_next_send(h->membership, ret_to, &h->plain)) {
        return false;
    }
    hub_quarantine_strip(h);
    o->entropy(o->context, nonce, sizeof(nonce));
    seal_write(h->gossip_key, nonce, buffer_view(&h->plain), out);
    return true;
}

bool hub_next_state(struct hub *h, struct hub_state *ret)
{
    if (!h->dirty) {
        return false;
    }
    h->dirty = false;
    replication_releasable(h->replication, &ret->safe);
    ret->reach = replication_shut_out(h->replication)
                     ? 0
                     : 1 + replication_takers(h->replication);
    ret->clock_is_wrong = h->clock_is_wrong;
    if (h->state_told && ret->reach == h->state.reach &&
        ret->clock_is_wrong == h->state.clock_is_wrong &&
        vector_equal(&ret->safe, &h->state.safe)) {
        return false;
    }
    h->state = *ret;
    h->state_told = true;
    return true;
}

/* Any member may have copied from a holder that was forgotten since. A member
 * whose address another node has taken may still return elsewhere. */
static bool find_awaited(struct hub *h)
{
    const struct replication_options *o = &h->options.replication;
    const struct gossip_member *m;
    struct vector holders;

    if (!o->holders(o->context, &holders)) {
        return false; /* the committer has ended the doubt */
    }
    for (size_t i = 0; i < holders.count; i++) {
        m = membership_find(h->membership, holders.entries[i].origin);
        if (m == NULL || m->state == GOSSIP_FORGOTTEN) {
            holders.count = 0;
        }
    }
    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        const struct hub_link *l = hub_links_find(h, m->id);

        if (m->id != h->options.identity && m->state != GOSSIP_FORGOTTEN &&
            (holders.count == 0 || vector_knows(&holders, m->id)) &&
            (l == NULL || l->peer == NULL || !l->told_members)) {
            (void)vector_set(&h->awaited, m->id, 1);
        }
    }
    return h->awaited.count > 0;
}

uint64_t hub_awaited(const struct hub *h, size_t index)
{
    return h->ready && index < h->awaited.count
               ? h->awaited.entries[index].origin
               : 0;
}

bool hub_next_order(struct hub *h, struct order_state *ret)
{
    replication_lease_state(
        h->replication, membership_size(h->membership), ret);
    h->awaited.count = 0;
    if (ret->round_of_members != 0 && find_awaited(h)) {
        ret->round_of_members = 0;
    }
    if (h->order_told && ret->lease_until_ms == h->order.lease_until_ms &&
        ret->round == h->order.round && ret->distant == h->order.distant &&
        ret->round_of_all == h->order.round_of_all &&
        ret->round_of_members == h->order.round_of_members &&
        vector_equal(&ret->takers, &h->order.takers) &&
        ret->peers == h->order.peers &&
        vector_equal(&ret->needed, &h->order.needed)) {
        return false;
    }
    order_state_copy(&h->order, ret);
    h->order_told = true;
    return true;
}

void hub_table(const struct hub *h, struct buffer *out)
{
    membership_table_write(h->membership, out);
}

uint64_t hub_table_digest(const struct hub *h)
{
    return membership_digest(h->membership);
}

const struct membership *hub_membership(const struct hub *h)
{
    return h->membership;
}

struct membership *hub_membership_mutable(struct hub *h)
{
    return h->membership;
}

const struct seal_counters *hub_seal_counters(const struct hub *h)
{
    return &h->seal;
}

uint64_t hub_link_ends(const struct hub *h, enum link_end end)
{
    return h->ends[end];
}

const struct issuer_set *hub_issuers(const struct hub *h)
{
    return &h->issuers;
}

struct issuer_set *hub_issuers_mutable(struct hub *h)
{
    return &h->issuers;
}

uint64_t hub_identity(const struct hub *h)
{
    return h->options.identity;
}

void hub_have(const struct hub *h, struct vector *ret)
{
    h->options.replication.have(h->options.replication.context, ret);
}
