/* SPDX-License-Identifier: Apache-2.0 */
/* Of the code that is judged, only an erasure's key and time are read, and
 * whether a survey has made it. */
#include "tests/sim/cluster_gone.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_value.h"
#include "src/node/survey/survey_tally.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define UNSETTLED(...) (snprintf(ret, CHECK_TEXT_BYTES, __VA_ARGS__), false)

void gone_init(struct check *c)
{
    c->gone = alloc_zero(sizeof(*c->gone));
}

void gone_done(struct check *c)
{
    free(c->gone);
}

size_t gone_erasure_count(const struct check *c)
{
    return c->gone != NULL ? c->gone->erasure_count : 0;
}

static bool holds_named(const struct check *c,
                        const struct gone_erasure *r,
                        size_t i)
{
    const struct check_event *e =
        &c->events[c->facts[r->request.named[i]].acknowledged_as];

    return disk_holds(
        &c->world->nodes[r->request.node].disk, e->origin, e->sequence);
}

void gone_sent(struct check *c, const struct gone_request *request)
{
    struct gone_erasure *r = &c->gone->erasures[c->gone->erasure_count];

    check(c->gone->erasure_count < GONE_RECORDS_MAX);
    *r = (struct gone_erasure){.request = *request,
                               .sent_at = ++c->clock,
                               .sent_ms = c->world->now_ms};
    for (size_t i = 0; i < WORLD_ALL_CHANNELS; i++) {
        r->matches[i] = strncmp(world_channels[i],
                                request->pattern,
                                strcspn(request->pattern, "*")) == 0;
    }
    for (size_t i = 0; i < request->named_count; i++) {
        r->had_key[i] = holds_named(c, r, i);
        check(c->gone->named_count < (size_t)GONE_RECORDS_MAX * GONE_NAMED_MAX);
        c->gone->named[c->gone->named_count++] =
            (struct gone_named){request->named[i], request->node, r->sent_ms};
    }
    for (size_t i = 0; i < c->world->count; i++) {
        r->runs[i] = c->world->nodes[i].run;
    }
    c->gone->open = r;
    check_tell(c,
               request->node,
               "is asked to erase %s, with %zu identifiers",
               request->pattern,
               request->named_count);
}

/* An erasure from before its survey, or of a copy, does not count. */
static bool has_key(struct registry *r, const char *key)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX / 4};

    return registry_get(r, key, &value) != 0 &&
           (!bytes_starts_with(bytes_text(key), bytes_text(ERASURE_PREFIX)) ||
            erasure_decode(bytes_text(key), buffer_view(&value)).nodes.len > 0);
}

/* An erasure that only adds an event's key has the time of the first. */
static bool is_same(const struct gone_erasure *e,
                    struct registry *r,
                    const char *key)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX / 4};

    (void)registry_get(r, key, &value);
    return erasure_decode(bytes_text(key), buffer_view(&value)).time_ms ==
           e->time_ms;
}

/* Put the key of an erasure that has no record yet into `ret`. */
static bool find_new(const struct gone *g, struct registry *r, char *ret)
{
    char name[REGISTRY_KEY_BYTES_MAX] = "";

    while (registry_next(r, ERASURE_PREFIX, name)) {
        size_t i = 0;

        snprintf(ret, REGISTRY_KEY_BYTES_MAX, ERASURE_PREFIX "%.16s", name);
        while (i < g->erasure_count && !is_same(&g->erasures[i], r, ret)) {
            i++;
        }
        if (i == g->erasure_count && has_key(r, ret)) {
            return true;
        }
    }
    return false;
}

void gone_surveyed(struct check *c, size_t node, const struct survey_tally *t)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX / 4};
    struct registry *registry = c->world->nodes[node].registry;
    struct gone_erasure *r = c->gone != NULL ? c->gone->open : NULL;

    if (r == NULL || r->surveyed_at != 0 ||
        !find_new(c->gone, registry, r->known.key)) {
        return;
    }
    (void)registry_get(registry, r->known.key, &value);
    r->time_ms =
        erasure_decode(bytes_text(r->known.key), buffer_view(&value)).time_ms;
    r->surveyed_at = ++c->clock;
    r->surveyed_ms = c->world->now_ms;
    for (size_t i = 0; i < c->world->count; i++) {
        const struct world_node *n = &c->world->nodes[i];

        r->writing[i] =
            (struct vector_entry){n->identity, store_acknowledging(n)};
    }
    for (size_t i = 0; i < t->count; i++) {
        if (t->nodes[i].outcome == PEER_OUTCOME_RESPONDED) {
            r->responded[r->responded_count++] = t->nodes[i].node;
        }
    }
    for (size_t i = 0; i < r->request.named_count; i++) {
        r->had_key[i] &= holds_named(c, r, i);
    }
    check_tell(c,
               node,
               "stores erasure %zu up to %" PRIx64 "; %zu nodes responded",
               c->gone->erasure_count++,
               r->time_ms,
               r->responded_count);
}

static bool has_responded(const struct gone_erasure *r, uint64_t origin)
{
    for (size_t i = 0; i < r->responded_count; i++) {
        if (event_same_node(r->responded[i], origin)) {
            return true;
        }
    }
    return false;
}

void gone_answered(struct check *c, struct bytes body)
{
    const struct gone_erasure *r = c->gone->open;
    struct bytes pending = json_value_find(body, "pending");

    for (size_t i = 0; i < c->world->count; i++) {
        const struct world_node *n = &c->world->nodes[i];
        char name[17];

        snprintf(name, sizeof(name), "%016" PRIx64, n->identity);
        if (n->run != 0 && n->run == r->runs[i] &&
            has_responded(r, n->identity) &&
            memmem(pending.data, pending.len, name, 16) == NULL &&
            !has_key(n->registry, r->known.key)) {
            check_wrong(c, "node %zu lacks an erasure and is not pending", i);
        }
    }
}

static void look(struct gone_key *k, const struct world_node *n, bool started)
{
    uint64_t *ms = &k->ms[n->index];

    *ms = started ? 0 : *ms;
    if (*ms == 0 && n->run != 0 && has_key(n->registry, k->key)) {
        *ms = n->world->now_ms;
        k->ever |= 1u << n->index;
    }
}

/* It waits for a peer only for twice the join timeout, on a drifting clock. */
static bool has_awaited(const struct world_node *n, size_t peer)
{
    const struct world *w = n->world;
    struct hub_link_stat stat;

    hub_link_stat(n->hub, w->nodes[peer].identity, &stat);
    return stat.open && n->linked_ms[peer] < n->ready_ms &&
           n->ready_ms - n->started_ms <
               2 * w->settings.join_timeout_ms * 98 / 100;
}

/* The node's own start is no reason. */
static bool may_not_reach(const struct world_node *n, size_t peer)
{
    const char *why = "a starting node reaches no peer with an erasure";
    bool missed = !has_awaited(n, peer);

    return excuse_harm(excuse_since(FAULT_AWAY, 1u << peer, n->started_ms),
                       missed,
                       why) ||
           excuse_harm(
               excuse_since(FAULT_UNREACHABLE, 1u << n->index, n->started_ms),
               missed,
               why);
}

static void check_informed(struct check *c, const struct world_node *n)
{
    for (size_t peer = 0; peer < c->world->count; peer++) {
        for (size_t i = 0; i < c->gone->erasure_count; i++) {
            const uint64_t *ms = c->gone->erasures[i].known.ms;

            if (ms[peer] != 0 && ms[peer] < n->started_ms && !ms[n->index] &&
                !may_not_reach(n, peer)) {
                check_wrong(c,
                            "node %zu is ready without erasure %zu of node %zu",
                            n->index,
                            i,
                            peer);
            }
        }
    }
}

void gone_step(struct check *c)
{
    struct gone *g = c->gone;

    for (size_t i = 0; i < c->world->count; i++) {
        const struct world_node *n = &c->world->nodes[i];
        uint64_t edition = n->run != 0 ? registry_edition(n->registry) : 0;
        bool started = g->runs[i] != n->run;
        bool news = started || g->editions[i] != edition;

        for (size_t k = 0; news && k < g->erasure_count; k++) {
            look(&g->erasures[k].known, n, started);
        }
        for (size_t k = 0; news && k < g->change_count; k++) {
            look(&g->changes[k].known, n, started);
        }
        g->runs[i] = n->run;
        g->editions[i] = edition;
        g->ready[i] &= !started;
    }
    for (size_t i = 0; i < c->world->count; i++) {
        if (g->runs[i] != 0 && c->world->nodes[i].ready && !g->ready[i]) {
            g->ready[i] = true;
            check_informed(c, &c->world->nodes[i]);
        }
    }
}

/* Where the request names the event; named_count: nowhere. */
static size_t find_named(const struct gone_erasure *r,
                         const struct check_event *e)
{
    size_t i = 0;

    while (i < r->request.named_count && r->request.named[i] != e->number) {
        i++;
    }
    return i;
}

static bool existed(const struct gone_erasure *r, const struct check_event *e)
{
    bool found = e->met_at < r->surveyed_at;

    for (size_t i = 0; !found && i < WORLD_NODES_MAX; i++) {
        found = e->origin == r->writing[i].origin &&
                e->sequence <= r->writing[i].sequence;
    }
    return found;
}

static bool may_cover(const struct check *c,
                      const struct gone_erasure *r,
                      const struct check_event *e)
{
    size_t count = r->request.named_count;

    return r->matches[c->facts[e->number].channel] &&
           (count == 0 || find_named(r, e) < count) &&
           (existed(r, e) || (!has_responded(r, e->origin) &&
                              event_sequence_ms(e->sequence) <= r->time_ms));
}

/* What can have kept the event's node from responding to the survey. */
static struct excuse_fault silence_of(const struct check *c,
                                      const struct gone_erasure *r,
                                      const struct check_event *e)
{
    struct excuse_fault replaced = {
        FAULT_LOST_DISK, e->home, c->facts[e->number].sent_ms, r->surveyed_ms};

    if (excuse_struck(replaced) != 0) {
        return replaced;
    }
    return (struct excuse_fault){FAULT_BEHIND,
                                 e->home | 1u << r->request.node,
                                 r->sent_ms,
                                 r->surveyed_ms};
}

static bool must_cover(const struct check *c,
                       const struct gone_erasure *r,
                       const struct check_event *e)
{
    const struct check_fact *fact = &c->facts[e->number];

    if (!may_cover(c, r, e) ||
        (r->request.named_count > 0 && !r->had_key[find_named(r, e)] &&
         e != &c->events[fact->acknowledged_as])) {
        return false;
    }
    if (!has_responded(r, e->origin)) {
        return !excuse_harm(
            silence_of(c, r, e),
            event_sequence_ms(e->sequence) > r->time_ms,
            "only its clock dates the events of a silent member");
    }
    return fact->acknowledged_at != 0 && fact->acknowledged_at < r->sent_at &&
           e->met_at < r->sent_at;
}

bool gone_may_be_erased(const struct check *c, const struct check_event *e)
{
    return gone_may_lack(c, e->number);
}

static bool is_named(const struct check *c, uint64_t number)
{
    for (size_t i = 0; c->gone != NULL && i < c->gone->named_count; i++) {
        if (c->gone->named[i].number == number) {
            return true;
        }
    }
    return false;
}

static bool is_lost_since(unsigned nodes, uint64_t ms, bool applies)
{
    return excuse_harm(excuse_since(FAULT_LOST_DISK, nodes, ms),
                       applies,
                       "every copy of an erasure was lost");
}

/* The check does not follow the erasures that precede a survey, nor those that
 * nodes add for a retry's copy. The first are on the node that was asked, and
 * either kind acts on the nodes that have the event. */
bool gone_may_be_lost(const struct check *c, const struct check_event *e)
{
    bool retried = c->facts[e->number].name_count > 1;
    bool lost = false;

    for (size_t i = 0; !lost && c->gone != NULL && i < c->gone->named_count;
         i++) {
        const struct gone_named *n = &c->gone->named[i];

        lost = is_lost_since(
            1u << n->node | e->broken, n->ms, n->number == e->number);
    }
    for (size_t i = 0; !lost && i < gone_erasure_count(c); i++) {
        const struct gone_erasure *r = &c->gone->erasures[i];
        bool known = false;

        for (size_t node = 0; node < c->world->count; node++) {
            known |= gone_known_ms(c, &r->known, node) != 0;
        }
        lost = is_lost_since(r->known.ever | 1u << r->request.node,
                             r->sent_ms,
                             !known && may_cover(c, r, e)) ||
               is_lost_since(
                   e->broken, r->sent_ms, retried && gone_may_be_erased(c, e));
    }
    return lost;
}

bool gone_may_lack(const struct check *c, uint64_t number)
{
    const struct check_fact *fact = &c->facts[number];

    if (is_named(c, number)) {
        return true;
    }
    for (size_t i = 0; i < gone_erasure_count(c); i++) {
        for (size_t k = 0; k < fact->name_count; k++) {
            if (may_cover(
                    c, &c->gone->erasures[i], &c->events[fact->names[k]])) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the event was erased before `ms`, and the node had to know that.
 * gone_answered() and check_informed() check when it must know. */
static bool is_hidden(const struct check *c,
                      size_t node,
                      const struct check_event *e,
                      uint64_t ms)
{
    for (size_t i = 0; i < gone_erasure_count(c); i++) {
        const struct gone_erasure *r = &c->gone->erasures[i];
        uint64_t since_ms = gone_known_ms(c, &r->known, node);

        if (r->surveyed_ms < ms && must_cover(c, r, e) && since_ms != 0 &&
            since_ms < ms) {
            return true;
        }
    }
    return false;
}

static void tell_returned(struct check *c, size_t node, uint64_t number)
{
    check_wrong(c,
                "node %zu delivers event %" PRIu64 ", which is erased",
                node,
                number);
}

/* What a former process has sent may arrive late. */
void gone_delivered(struct check *c,
                    size_t node,
                    uint64_t number,
                    const struct check_event *e,
                    uint64_t asked_ms)
{
    const struct check_fact *fact = &c->facts[number];

    if (c->gone == NULL || asked_ms <= c->world->nodes[node].started_ms) {
        return;
    }
    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *name = &c->events[fact->names[i]];

        if ((e == NULL || e == name) &&
            !is_hidden(c, node, name, larger(asked_ms, name->shown_ms[node]))) {
            return;
        }
    }
    tell_returned(c, node, number);
}

void gone_page(struct check *c,
               size_t node,
               const struct log_page_request *request,
               const struct log_page *page)
{
    const struct world_node *n = &c->world->nodes[node];
    bool values = false;

    for (size_t i = 0; c->gone != NULL && i < page->count; i++) {
        const struct log_page_record *found = &page->records[i];
        const struct disk_record *r;
        const struct check_event *e;

        if (found->state != EVENT_RETAINED ||
            event_is_engine(found->sequence)) {
            continue;
        }
        e = check_find(c, found->origin, found->sequence);
        values = e->version != 0;
        if (values && bytes_equal_text(found->content, "null")) {
            continue;
        }
        r = base_find(&n->disk, found->place);
        r = r != NULL
                ? r
                : &n->disk.records[disk_find_place(&n->disk, found->place)];
        if (r->blank != EVENT_NOT_BLANK || is_hidden(c, node, e, UINT64_MAX)) {
            tell_returned(c, node, e->number);
        }
    }
    if (c->gone != NULL && !values) {
        gone_check_window(c, node, request, page);
    }
}

static bool is_intact(const struct disk *d, const struct check_event *e)
{
    size_t i = 0;

    while (i < d->count && (d->records[i].origin != e->origin ||
                            d->records[i].sequence != e->sequence)) {
        i++;
    }
    return i < d->count && !d->records[i].damaged && !d->records[i].gone;
}

void gone_erased(struct check *c, size_t node, const struct check_event *e)
{
    for (size_t i = 0; i < gone_erasure_count(c); i++) {
        struct gone_erasure *r = &c->gone->erasures[i];
        size_t at = find_named(r, e);

        if (at < r->request.named_count &&
            gone_known_ms(c, &r->known, node) != 0 &&
            e == &c->events[c->facts[e->number].acknowledged_as] &&
            may_cover(c, r, e)) {
            r->met_ms[at][node] = c->world->now_ms;
        }
    }
}

/* Whether a node has added the key of that named event to the erasure, and has
 * kept its disk since. */
static bool has_met_key(const struct world *w,
                        const struct gone_erasure *r,
                        size_t at)
{
    unsigned met = 0;
    bool kept = false;

    for (size_t i = 0; i < w->count; i++) {
        met |= (unsigned)(r->met_ms[at][i] != 0) << i;
        kept |= r->met_ms[at][i] > w->nodes[i].lost_ms;
    }
    return met != 0 && !is_lost_since(met, r->sent_ms, !kept);
}

/* Whether an erasure by identifier finds this copy by its key. */
static bool is_keyed(const struct check *c,
                     size_t node,
                     const struct check_event *e)
{
    for (size_t i = 0; i < gone_erasure_count(c); i++) {
        const struct gone_erasure *r = &c->gone->erasures[i];
        size_t at = find_named(r, e);

        if (at < r->request.named_count &&
            gone_known_ms(c, &r->known, node) != 0 &&
            (e->met_at < r->sent_at || !has_responded(r, e->origin)) &&
            (r->had_key[at] || has_met_key(c->world, r, at))) {
            return true;
        }
    }
    return false;
}

/* Whether the node must have erased the event, as itself or as a retry's copy.
 * A key identifies a retry only while a log has the first event. A fault has to
 * delay one of the two before `stored_ms`, or destroy the first. */
static bool is_due(struct check *c,
                   size_t node,
                   const struct check_event *e,
                   uint64_t stored_ms)
{
    const struct check_fact *fact = &c->facts[e->number];
    const struct disk *d = &c->world->nodes[node].disk;
    struct excuse_fault fault = {
        FAULT_BEHIND, 1u << node, fact->sent_ms, stored_ms};
    bool erased = false;
    bool together = false;
    bool damaged = false;

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *name = &c->events[fact->names[i]];

        fault.nodes |= name->home;
        if (is_hidden(c, node, name, UINT64_MAX)) {
            erased = true;
            damaged |= (name->damaged >> node & 1) != 0;
            together |= name == e || (is_intact(d, name) && is_intact(d, e));
        }
    }
    if (damaged) {
        fault = check_fault(c, e, FAULT_DAMAGE, 1u << node);
    }
    return erased &&
           !excuse_harm(
               fault,
               !together && !is_keyed(c, node, e),
               "a retry arrives after the erased event and its key have left");
}

bool gone_settled(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    for (size_t i = 0; c->gone != NULL && i < c->world->count; i++) {
        const struct disk *d = &c->world->nodes[i].disk;

        for (size_t k = 0; k < c->gone->erasure_count; k++) {
            const uint64_t *ms = c->gone->erasures[k].known.ms;

            if ((ms[i] == 0) != (ms[0] == 0)) {
                return UNSETTLED("nodes 0 and %zu differ in erasure %zu", i, k);
            }
        }
        for (size_t k = 0; k < d->count + d->base.count; k++) {
            const struct disk_record *r =
                k < d->count ? &d->records[k] : &d->base.records[k - d->count];
            const struct check_event *e = check_find(c, r->origin, r->sequence);

            if (e != NULL && !r->damaged && !r->gone &&
                r->blank == EVENT_NOT_BLANK &&
                is_due(c, i, e, r->stored_at_ms)) {
                return UNSETTLED(
                    "node %zu has erased event %" PRIu64, i, e->number);
            }
        }
    }
    return true;
}
