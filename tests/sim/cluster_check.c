/* SPDX-License-Identifier: Apache-2.0 */
/* Publishers and disks. */
#include "tests/sim/cluster_check.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/vector.h"
#include "cluster/shared/registry.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_gone.h"
#include "tests/sim/cluster_latest.h"
#include "tests/sim/cluster_order.h"
#include "tests/sim/cluster_view.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* A page of records may go where there is room for one; it is wrapped into a
 * frame an origin. What peers sent is charged with its events, too. */
#define CHECK_INFLIGHT_BYTES_MAX(c) \
    (2 * (c)->world->settings.link.inflight_bytes_max + 1024)
#define CHECK_LINK_BYTES_MAX(c) (4 * CHECK_INFLIGHT_BYTES_MAX(c))

#define CHECK_EVENT_BYTES_MAX 1300 /* and what it is charged with */

void check_wrong(struct check *c, const char *format, ...)
{
    va_list arguments;

    if (c->wrong[0] != '\0') {
        return;
    }
    va_start(arguments, format);
    vsnprintf(c->wrong, sizeof(c->wrong), format, arguments);
    va_end(arguments);
    c->world->watcher.told(c->world->watcher.context, 0, c->wrong);
}

void check_tell(struct check *c, size_t node, const char *format, ...)
{
    char text[CHECK_TEXT_BYTES];
    va_list arguments;

    if (c->trace) {
        va_start(arguments, format);
        vsnprintf(text, sizeof(text), format, arguments);
        va_end(arguments);
        c->world->watcher.told(c->world->watcher.context, node, text);
    }
}

void check_init(struct check *c, struct world *w, uint64_t fact_max)
{
    *c = (struct check){.world = w, .fact_max = fact_max};
    c->tables = registry_new(1, (struct guard){0});
    c->event_max = 2 * fact_max;
    c->facts = alloc_zero((fact_max + 1) * sizeof(c->facts[0]));
    c->events = alloc_zero(c->event_max * sizeof(c->events[0]));
    c->views = alloc_zero(CHECK_VIEWS * sizeof(c->views[0]));
    for (size_t i = 0; i < CHECK_VIEWS; i++) {
        view_init(&c->views[i], c, i);
    }
}

void check_done(struct check *c)
{
    for (size_t i = 0; i < CHECK_VIEWS; i++) {
        view_done(&c->views[i]);
    }
    for (size_t i = 0; i < c->origin_count; i++) {
        free(c->origins[i].events);
    }
    for (size_t i = 0; i < c->request_count * CLIENT_MSG_EVENTS_MAX; i++) {
        event_unref(c->requests[i / CLIENT_MSG_EVENTS_MAX]
                        .events[i % CLIENT_MSG_EVENTS_MAX]);
    }
    registry_free(c->tables);
    free(c->lost_ever);
    free(c->requests);
    free(c->views);
    free(c->facts);
    free(c->events);
}

uint64_t check_number(struct bytes content)
{
    uint64_t number = 0;
    size_t spaces = 0;

    if (bytes_starts_with(content, bytes_text("{"))) {
        struct bytes name;

        (void)bytes_split(&content, ':', &name);
    }
    while (spaces < content.len && content.data[spaces] == ' ') {
        spaces++;
    }
    if (bytes_starts_with(bytes_from(content, spaces), bytes_text("null"))) {
        return spaces * CHECK_NULL_BASE + content.len - spaces - strlen("null");
    }
    for (size_t i = 0;
         i < content.len && content.data[i] >= '0' && content.data[i] <= '9';
         i++) {
        number = number * 10 + (uint64_t)(content.data[i] - '0');
    }
    return number;
}

uint64_t check_publish(struct check *c,
                       uint64_t connection,
                       size_t channel,
                       size_t count)
{
    uint64_t first = c->fact_count + 1;

    if (c->fact_count + count > c->fact_max) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        c->facts[++c->fact_count] =
            (struct check_fact){.channel = channel,
                                .connection = connection,
                                .attempts = 1,
                                .sent_ms = c->world->now_ms,
                                .sent_at = ++c->clock};
    }
    return first;
}

void check_again(struct check *c, uint64_t number)
{
    c->facts[number].attempts++;
}

void check_doubt(struct check *c, uint64_t number)
{
    c->facts[number].doubts++;
}

void check_give_up(struct check *c, uint64_t number)
{
    c->facts[number].given_up = true;
    if (c->facts[number].fate == CHECK_PENDING) {
        c->facts[number].fate = CHECK_UNKNOWN;
    }
}

static struct check_origin *origin_of(struct check *c, uint64_t origin)
{
    for (size_t i = 0; i < c->origin_count; i++) {
        if (c->origins[i].origin == origin) {
            return &c->origins[i];
        }
    }
    check(c->origin_count < CHECK_ORIGINS_MAX);
    c->origins[c->origin_count] = (struct check_origin){.origin = origin};
    return &c->origins[c->origin_count++];
}

/* Where in its list events behind `sequence` begin. */
static size_t behind(const struct check *c,
                     const struct check_origin *o,
                     uint64_t sequence)
{
    size_t low = 0;
    size_t high = o->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (c->events[o->events[middle]].sequence <= sequence) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct check_origin *check_between(const struct check *c,
                                         uint64_t origin,
                                         uint64_t after,
                                         uint64_t until,
                                         size_t *ret_first,
                                         size_t *ret_end)
{
    *ret_first = 0;
    *ret_end = 0;
    for (size_t i = 0; after < until && i < c->origin_count; i++) {
        const struct check_origin *o = &c->origins[i];

        if (o->origin == origin) {
            *ret_first = behind(c, o, after);
            *ret_end = behind(c, o, until);
            return o;
        }
    }
    return NULL;
}

struct check_event *check_find(struct check *c,
                               uint64_t origin,
                               uint64_t sequence)
{
    size_t first;
    size_t end;
    const struct check_origin *o =
        check_between(c, origin, sequence - 1, sequence, &first, &end);

    return first < end ? &c->events[o->events[first]] : NULL;
}

static struct check_event *add(struct check *c,
                               uint64_t number,
                               uint64_t origin,
                               uint64_t sequence)
{
    struct check_origin *o = origin_of(c, origin);
    struct check_fact *fact = &c->facts[number];
    size_t at = behind(c, o, sequence);
    struct check_event *e = &c->events[c->event_count];

    check(c->event_count < c->event_max);
    *e = (struct check_event){.number = number,
                              .origin = origin,
                              .sequence = sequence,
                              .met_at = ++c->clock};
    if (o->count == o->capacity) {
        o->capacity = 2 * o->capacity + 64;
        o->events = alloc_resize(o->events, o->capacity * sizeof(o->events[0]));
    }
    memmove(o->events + at + 1,
            o->events + at,
            (o->count - at) * sizeof(o->events[0]));
    o->events[at] = (uint32_t)c->event_count;
    o->count++;
    if (fact->name_count == CHECK_NAMES_MAX ||
        fact->name_count >= fact->attempts) {
        check_wrong(c,
                    "event %" PRIu64 " was sent %u times and has %zu names",
                    number,
                    fact->attempts,
                    fact->name_count + 1);
    } else {
        fact->names[fact->name_count++] = (uint32_t)c->event_count;
    }
    c->doubled += fact->name_count > 1;
    c->event_count++;
    return e;
}

/* A name was met: it is that of one event only, which was published. */
static struct check_event *meet(struct check *c,
                                uint64_t number,
                                uint64_t origin,
                                uint64_t sequence)
{
    struct check_event *e = check_find(c, origin, sequence);

    if (number == 0 || number > c->fact_count) {
        check_wrong(c, "event %" PRIu64 " was never published", number);
        return NULL;
    }
    /* A clock that is behind can repeat a name that no disk or client got. */
    if (e != NULL && e->number != number && e->offered && !e->stored &&
        !e->safe) {
        struct check_origin *o = origin_of(c, origin);
        size_t at = behind(c, o, sequence) - 1;
        uint32_t *slot = o->events + at;

        memmove(slot, slot + 1, (--o->count - at) * sizeof(*slot));
        e->sequence = EVENT_ENGINE_BIT - 1; /* no cursor covers it */
        e = NULL;
    }
    if (e == NULL) {
        e = add(c, number, origin, sequence);
        for (size_t i = 0; i < c->world->count; i++) {
            e->home |=
                (unsigned)event_same_node(origin, c->world->nodes[i].identity)
                << i;
        }
    }
    if (e->number != number) {
        check_wrong(c,
                    "events %" PRIu64 " and %" PRIu64 " have one name, %" PRIx64
                    "/%" PRIx64,
                    e->number,
                    number,
                    origin,
                    sequence);
        return NULL;
    }
    if (c->facts[number].fate == CHECK_REFUSED) {
        check_wrong(c, "event %" PRIu64 " was refused and is there", number);
    }
    return e;
}

void check_stored_as(struct check *c,
                     uint64_t number,
                     uint64_t origin,
                     uint64_t sequence)
{
    struct check_fact *fact = &c->facts[number];
    struct check_event *e = meet(c, number, origin, sequence);

    if (fact->fate == CHECK_SAFE) {
        check_wrong(c, "event %" PRIu64 " was answered twice", number);
    }
    if (e != NULL && !e->safe) {
        check_wrong(
            c, "event %" PRIu64 " was answered, and not by its node", number);
    }
    if (e != NULL) {
        fact->acknowledged_at = ++c->clock;
        fact->acknowledged_as = (uint32_t)(e - c->events);
    }
    fact->fate = CHECK_SAFE;
    c->acknowledged++;
    c->repeated += fact->attempts > 1 && fact->name_count == 1;
}

void check_refused(struct check *c, uint64_t number)
{
    struct check_fact *fact = &c->facts[number];

    if (fact->doubts > 0) {
        fact->fate = CHECK_UNKNOWN;
        return;
    }
    fact->fate = CHECK_REFUSED;
    if (fact->name_count > 0) {
        check_wrong(c, "event %" PRIu64 " is there and refused", number);
    }
}

struct scan {
    struct check *check;
    size_t node;
};

/* Whoever names an event does not have it already, when it has a key, and does
 * not name it twice at once. What else is new on the disk may have come, or
 * come back, with it. */
static void check_repeat(struct check *c,
                         size_t node,
                         uint64_t place,
                         const struct check_event *e)
{
    const struct check_fact *fact = &c->facts[e->number];
    const struct disk *d = &c->world->nodes[node].disk;
    uint64_t before = e->offered ? e->offered_after : c->scanned_place[node];

    if (!event_same_node(e->origin, d->identity)) {
        return;
    }
    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *other = &c->events[fact->names[i]];

        if (other != e &&
            disk_held_at(d, other->origin, other->sequence, place) &&
            (disk_place(d, other->origin, other->sequence) <= before ||
             (other->origin == e->origin && other->scan == e->scan))) {
            check_wrong(
                c, "node %zu stores event %" PRIu64 " twice", node, e->number);
        }
    }
}

/* Whoever names an event asks for as many copies as its namespace says there,
 * and had as many nodes in reach. */
static void check_taken(struct check *c,
                        size_t node,
                        const struct check_event *e)
{
    const struct world_node *n = &c->world->nodes[node];
    unsigned copies =
        world_rules_at(n, world_channels[c->facts[e->number].channel])->copies;

    if (event_same_node(e->origin, n->identity) &&
        (event_origin_copies(e->origin) != copies || copies > n->told.reach)) {
        check_wrong(c,
                    "node %zu takes %" PRIx64 "/%" PRIx64
                    " for %u copies, with %zu nodes in reach",
                    node,
                    e->origin,
                    e->sequence,
                    copies,
                    n->told.reach);
    }
}

/* A node may store its own event blank, so that only the request tells which it
 * is. 0: none. */
static uint64_t number_of_blank(struct check *c, const struct record *record)
{
    const struct check_event *e =
        check_find(c, record->origin, record->sequence);

    for (size_t i = c->request_count; e == NULL && i-- > 0;) {
        struct event *const *events = c->requests[i].events;

        for (size_t k = 0; k < CLIENT_MSG_EVENTS_MAX && events[k]; k++) {
            if (events[k]->origin == record->origin &&
                events[k]->sequence == record->sequence) {
                return c->requests[i].number + k;
            }
        }
    }
    return e != NULL ? e->number : 0;
}

static struct check_event *meet_decoded(struct check *c,
                                        const struct record *record)
{
    return meet(c,
                record->blank == EVENT_NOT_BLANK ? check_number(record->content)
                                                 : number_of_blank(c, record),
                record->origin,
                record->sequence);
}

void check_offered(struct check *c,
                   size_t node,
                   const struct order_eager *eager)
{
    struct bytes rest = bytes_of(eager->records, eager->len);
    struct vector have = c->world->nodes[node].disk.have;
    struct check_event *e;
    struct record record;

    vector_merge(&have, &eager->after);
    for (struct bytes bytes; bytes_take_blob(&rest, &bytes);) {
        check(record_decode(bytes, &record) == 0);
        if ((e = meet_decoded(c, &record)) == NULL) {
            return;
        }
        e->offered = true;
        e->offered_after = c->scanned_place[node];
        e->predecessor = record.predecessor;
        check_taken(c, node, e);
        order_named(c, node, &have, e);
        if (c->facts[e->number].channel >= WORLD_CHANNELS) {
            latest_offered(c, node, e, &record);
        }
    }
}

static bool meet_record(void *context, const struct replication_record *r)
{
    const struct scan *scan = context;
    struct check *c = scan->check;
    struct record record;
    struct check_event *e;

    if (event_is_engine(r->sequence)) {
        return true; /* nobody published it: see cluster_source.h */
    }
    check(record_decode(r->bytes, &record) == 0);
    if (record.gone) {
        check_tell(c,
                   scan->node,
                   "stores a stand-in for %.*s, %" PRIx64 "/%" PRIx64,
                   (int)record.channel.len,
                   (const char *)record.channel.data,
                   r->origin,
                   r->sequence);
        return true;
    }
    e = meet_decoded(c, &record);
    if (e == NULL) {
        return false;
    }
    if (c->facts[e->number].channel >= WORLD_CHANNELS) {
        latest_stored(c, scan->node, e, &record);
    } else if (record.blank != EVENT_NOT_BLANK) {
        gone_blank(c, scan->node, e, record.blank);
    }
    if (!e->stored && !e->offered) {
        check_taken(c, scan->node, e);
        order_named(c, scan->node, &c->world->nodes[scan->node].disk.have, e);
        e->predecessor = r->predecessor;
    }
    if (!e->stored) {
        e->stored = true;
        e->scan = c->scan_count;
        check_repeat(c, scan->node, r->place, e);
    }
    if (e->predecessor != r->predecessor) {
        check_wrong(c, "event %" PRIu64 " has two predecessors", e->number);
    }
    e->had |= 1u << scan->node;
    return true;
}

/* What is new on a disk. */
static void scan(struct check *c, size_t node)
{
    struct disk *d = &c->world->nodes[node].disk;
    struct scan scan = {.check = c, .node = node};

    c->scan_count++;

    disk_read(d, c->scanned_place[node] + 1, meet_record, &scan);
    c->scanned_place[node] = d->last_place;
    vector_merge(&c->ever[node], &d->have);
}

void check_started(struct check *c, size_t node)
{
    c->safe[node] = (struct vector){0};
    c->scanned_place[node] = 0;
    scan(c, node);
}

struct excuse_fault check_fault(const struct check *c,
                                const struct check_event *e,
                                unsigned kinds,
                                unsigned nodes)
{
    return excuse_since(kinds, nodes, c->facts[e->number].sent_ms);
}

bool check_is_on_lost_disks(const struct check *c, const struct check_event *e)
{
    return excuse_harm(check_fault(c, e, FAULT_LOST_DISK, e->broken),
                       e->had == 0,
                       "every copy of an event was lost");
}

bool check_is_abandoned(const struct check *c, const struct check_event *e)
{
    return e != NULL &&
           excuse_harm(check_fault(c, e, FAULT_FORGOTTEN, e->abandoned),
                       !e->safe,
                       "a forgotten node has an eager event");
}

bool check_has_aged(const struct check *c,
                    const struct check_event *e,
                    uint64_t age_ms)
{
    const struct world *w = c->world;
    uint64_t sent_ms = c->facts[e->number].sent_ms;
    bool aged = w->ages && w->now_ms >= sent_ms + age_ms;

    for (size_t i = 0; w->ages && !aged && i < w->count; i++) {
        aged = excuse_harm(
            check_fault(c, e, FAULT_CLOCK, 1u << i | e->home),
            world_seems_aged(
                w, i, sent_ms, event_sequence_ms(e->sequence), age_ms),
            "events expire by the clocks");
    }
    return aged;
}

/* The most that any user is charged. */
static size_t shared_bytes(const struct intake *intake)
{
    size_t most = 0;

    for (size_t i = 0; i < SHARE_SLOTS; i++) {
        most = larger(most, intake->shares.rows[0][i]);
    }
    return most;
}

void check_cannot_store(struct check *c, size_t node)
{
    const struct world_node *n = &c->world->nodes[node];

    for (size_t i = 0; i < c->event_count; i++) {
        struct check_event *e = &c->events[i];

        if (event_same_node(e->origin, n->identity) && e->failed_ms == 0 &&
            e->sequence > vector_get(&n->disk.have, e->origin)) {
            e->failed_ms = c->world->now_ms;
        }
    }
}

void check_stopped(struct check *c, size_t node)
{
    scan(c, node);
    check_cannot_store(c, node);
    check_trimmed(c, node);
    order_look(c);
    if (atomic_load(&c->world->nodes[node].intake.bytes) != 0) {
        check_wrong(c, "node %zu: the intake leaks", node);
    }
    if (shared_bytes(&c->world->nodes[node].intake) != 0 ||
        shared_bytes(&c->world->nodes[node].unfinished) != 0) {
        check_wrong(c, "node %zu: a user's share leaks", node);
    }
}

/* What a hub says to be safe has been on as many disks as its events need.
 * Its own counts in advance for two copies: only stored events are shown. */
static void check_safe(struct check *c,
                       size_t node,
                       const struct vector_entry *safe)
{
    const struct world *w = c->world;
    size_t having = 0;

    for (size_t k = 0; k < w->count; k++) {
        having += (k == node && event_origin_copies(safe->origin) == 2) ||
                  vector_get(&c->ever[k], safe->origin) >= safe->sequence;
    }
    for (size_t k = 0; k < c->lost_count; k++) {
        having += vector_get(&c->lost_ever[k], safe->origin) >= safe->sequence;
    }
    if (having < event_origin_copies(safe->origin)) {
        check_wrong(c,
                    "node %zu holds %" PRIx64 "/%" PRIx64
                    " for safe, which is on %zu disks",
                    node,
                    safe->origin,
                    safe->sequence,
                    having);
    }
}

/* Publishes that need more copies than that are refused. */
static void check_reach(struct check *c, size_t node, size_t reach)
{
    size_t links = world_links(c->world, node);

    if (reach > links + 1) {
        check_wrong(
            c, "node %zu reaches %zu nodes by %zu links", node, reach, links);
    }
}

void check_state(struct check *c, size_t node)
{
    const struct hub_state *state = &c->world->nodes[node].state;

    order_look(c);
    check_reach(c, node, state->reach);
    for (size_t i = 0, at = 0; i < state->safe.count; i++) {
        const struct vector_entry *e = &state->safe.entries[i];

        /* What the committer knows has been through here. */
        if (e->sequence > vector_get_next(&c->safe[node], &at, e->origin)) {
            check_safe(c, node, e);
        }
    }
}

/* What of `node` is on disk and not visible yet stays in memory as well. */
static size_t pending_bytes(const struct check *c, const struct world_node *n)
{
    size_t bytes = 0;

    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *f = &c->events[i];

        if (f->sequence > vector_get(&n->walked, f->origin) &&
            f->sequence <= vector_get(&n->disk.have, f->origin)) {
            bytes += CHECK_EVENT_BYTES_MAX;
        }
    }
    return bytes;
}

/* What a node holds in memory for others is bounded: what is on its way to its
 * log, and what its peers have not acknowledged. Each link may bring its share,
 * also one that has ended since. */
static void check_bounds(struct check *c, size_t node)
{
    struct world_node *n = &c->world->nodes[node];
    size_t bytes = atomic_load(&n->intake.bytes);
    size_t bytes_max =
        WORLD_INTAKE_BYTES_MAX +
        (WORLD_NODES_MAX - 1 + n->links_ended) * CHECK_LINK_BYTES_MAX(c);

    if (bytes <= WORLD_INTAKE_BYTES_MAX) {
        n->links_ended = 0;
    }
    if (bytes > bytes_max && bytes > bytes_max + pending_bytes(c, n)) {
        check_wrong(c, "node %zu: %zu bytes are taken in", node, bytes);
    }
    for (size_t i = 0; i < c->world->count; i++) {
        struct hub_link_stat stat;

        hub_link_stat(n->hub, c->world->nodes[i].identity, &stat);
        if (stat.inflight_bytes > CHECK_INFLIGHT_BYTES_MAX(c)) {
            check_wrong(c,
                        "node %zu: %zu bytes are on their way to %zu",
                        node,
                        stat.inflight_bytes,
                        i);
        }
    }
}

void check_stored(struct check *c, size_t node)
{
    const struct world_node *n = &c->world->nodes[node];

    order_look(c);
    scan(c, node);
    check_trimmed(c, node);
    check_bounds(c, node);
    vector_merge(&c->safe[node], &n->told.safe);
}

/* Whether the event is as safe as its namespace promises, there and now; where
 * that is in memory only, no other can get its name once a crash has lost it.
 */
static bool is_safe(const struct check *c,
                    size_t node,
                    const struct check_event *e)
{
    const struct world_node *n = &c->world->nodes[node];
    const char *channel = world_channels[c->facts[e->number].channel];

    if (world_rules_at(n, channel)->durability == NAMESPACE_MEMORY) {
        return e->stored || e->sequence <= n->disk.reserved;
    }
    if (event_origin_copies(e->origin) == 1) {
        return e->stored && vector_get(&n->disk.have, e->origin) >= e->sequence;
    }
    return e->stored && (vector_get(&n->walked, e->origin) >= e->sequence ||
                         vector_get(&c->safe[node], e->origin) >= e->sequence);
}

/* An event's answer leaves the committer. */
static void check_item(struct check *c,
                       size_t node,
                       uint64_t number,
                       const struct publish_item *item)
{
    struct check_event *e;
    uint64_t origin;
    uint64_t sequence;

    check(event_from_uuid(item->outcome.identifier, &origin, &sequence));
    e = meet(c, number, origin, sequence);
    if (e == NULL) {
        return;
    }
    if (!is_safe(c, node, e)) {
        check_wrong(c,
                    "node %zu answers event %" PRIu64 ", %" PRIx64 "/%" PRIx64
                    ", before it is safe",
                    node,
                    number,
                    origin,
                    sequence);
    }
    if (e->safe) {
        return;
    }
    e->safe = true;
    for (size_t i = 0; i < c->world->count; i++) {
        const struct world_node *n = &c->world->nodes[i];

        if (n->has_disk && vector_get(&n->disk.have, origin) >= sequence) {
            e->holders |= 1u << i;
        }
    }
}

void check_requests(struct check *c, const struct list *publishes)
{
    list_each(entry, publishes)
    {
        const struct publish *p = list_entry(entry, struct publish, node);
        struct check_request *added;

        if (c->request_count == c->request_capacity) {
            c->request_capacity = 2 * c->request_capacity + 1024;
            c->requests = alloc_resize(
                c->requests, c->request_capacity * sizeof(c->requests[0]));
        }
        added = &c->requests[c->request_count++];
        *added = (struct check_request){
            .address = (uintptr_t)p,
            .number = check_number(p->items[0].event->content)};
        for (size_t i = 0; c->gone != NULL && i < p->count; i++) {
            added->events[i] = event_ref(p->items[i].event);
        }
    }
}

/* From the newest back, as memory is used again. */
static uint64_t number_of(const struct check *c, const struct publish *p)
{
    for (size_t i = c->request_count; i-- > 0;) {
        if (c->requests[i].address == (uintptr_t)p) {
            return c->requests[i].number;
        }
    }
    check_unreachable();
}

static void check_answers(struct check *c, size_t node, struct list *answers)
{
    list_each(entry, answers)
    {
        const struct publish *p = list_entry(entry, struct publish, node);
        uint64_t first = number_of(c, p);

        for (size_t i = 0; p->problem == PROBLEM_NONE && i < p->count; i++) {
            check_item(c, node, first + i, &p->items[i]);
        }
    }
}

/* Each origin's events come to the shards of a node in order, none missing, and
 * those that need copies not before they have them. */
static void check_event(struct check *c,
                        size_t node,
                        uint64_t before,
                        const struct event *event)
{
    if (event->sequence <= before || event->predecessor > before) {
        check_wrong(c,
                    "node %zu: %" PRIx64 "/%" PRIx64 " behind %" PRIx64
                    " is visible after %" PRIx64,
                    node,
                    event->origin,
                    event->sequence,
                    event->predecessor,
                    before);
    }
    if (event_origin_copies(event->origin) > 1 &&
        event->sequence > smaller(vector_get(&c->safe[node], event->origin),
                                  vector_get(&c->ever[node], event->origin))) {
        check_wrong(c,
                    "node %zu: %" PRIx64 "/%" PRIx64
                    " is visible before it is safe",
                    node,
                    event->origin,
                    event->sequence);
    }
}

void check_batch(struct check *c, size_t node, struct batch *batch)
{
    uint64_t before = vector_get(&c->world->nodes[node].walked, batch->origin);

    for (size_t i = 0; i < batch->event_count; i++) {
        const struct event *event = batch->events[i];
        struct check_event *e =
            c->gone != NULL ? check_find(c, event->origin, event->sequence)
                            : NULL;

        if (e != NULL) {
            e->shown_ms[node] = c->world->now_ms;
        }
        check_event(c, node, before, event);
        before = event->sequence;
    }
    for (size_t i = 0; i < WORLD_SHARDS; i++) {
        check_answers(c, node, &batch->answers[i]);
    }
}

void check_skipped(
    struct check *c, size_t node, uint64_t origin, uint64_t from, uint64_t to)
{
    size_t first;
    size_t end;
    const struct check_origin *o =
        check_between(c, origin, from, to, &first, &end);

    for (; first < end; first++) {
        struct check_event *e = &c->events[o->events[first]];

        for (size_t i = 0; i < c->world->count; i++) {
            struct hub_link_stat stat;

            hub_link_stat(
                c->world->nodes[node].hub, c->world->nodes[i].identity, &stat);
            if (vector_get(&stat.have, origin) >= e->sequence &&
                vector_get(&c->left[i], origin) < e->sequence &&
                disk_holds(&c->world->nodes[i].disk, origin, e->sequence) &&
                !((e->damaged >> i & 1) != 0 &&
                  excuse_caution(FAULT_DATA_LOSS, 1u << i))) {
                check_wrong(c,
                            "node %zu gives up event %" PRIu64 ", %" PRIx64
                            "/%" PRIx64 ", which node %zu has",
                            node,
                            e->number,
                            origin,
                            e->sequence,
                            i);
            }
        }
    }
}

void check_damaged(struct check *c, size_t node)
{
    const struct disk *d = &c->world->nodes[node].disk;

    c->damages++;
    for (size_t i = 0; i < c->event_count; i++) {
        struct check_event *e = &c->events[i];
        bool back = e->sequence > vector_get(&d->have, e->origin);
        bool kept = (!disk_counts_lost(d, e->origin, e->sequence) &&
                     !disk_stands_in(d, e->origin, e->sequence)) ||
                    disk_place(d, e->origin, e->sequence) != 0;

        if (back || (kept && !disk_holds(d, e->origin, e->sequence))) {
            e->holders &= ~(1u << node);
            e->broken |= e->had & 1u << node;
            e->damaged |= (unsigned)!back << node;
        }
        if (back) {
            e->had &= ~(1u << node);
        }
        if (back || (kept && !disk_holds(d, e->origin, e->sequence))) {
            latest_lost(c, node, e, !back);
        }
    }
}

void check_replaced(struct check *c, size_t node)
{
    check_damaged(c, node);
    c->lost_ever = alloc_resize(c->lost_ever,
                                (c->lost_count + 1) * sizeof(c->lost_ever[0]));
    c->lost_ever[c->lost_count++] = c->ever[node];
    c->ever[node] = (struct vector){0};
    c->left[node] = (struct vector){0};
    c->replaced_ms[node] = c->world->now_ms;
}

/* Whether `node` has the event, or must not be asked for it any more. Its own
 * word that the event is lost counts only if a disk that had the event has
 * deleted or damaged it. cluster_store.c checks the reason of each deletion. */
static bool has(const struct check *c, size_t node, const struct check_event *e)
{
    const struct disk *d = &c->world->nodes[node].disk;

    return disk_place(d, e->origin, e->sequence) != 0 ||
           base_has_damaged(d, e->origin, e->sequence) ||
           ((e->broken != 0 || e->deleted) &&
            (disk_counts_lost(d, e->origin, e->sequence) ||
             vector_get(&d->damaged, e->origin) >= e->sequence ||
             disk_stands_in(d, e->origin, e->sequence)));
}

static bool may_be_lost(const struct check *c, const struct check_event *e)
{
    if (!e->stored) {
        return excuse_harm(
            (struct excuse_fault){FAULT_DOWN | FAULT_STALLED,
                                  e->home,
                                  e->failed_ms,
                                  e->failed_ms},
            e->failed_ms != 0,
            "a node could not write an event that was in memory");
    }
    return excuse_harm(check_fault(c, e, FAULT_DATA_LOSS, e->broken),
                       e->holders == 0 && (e->had & ~e->broken) == 0,
                       "every copy of an event was lost");
}

void check_nothing_lost(struct check *c)
{
    /* What was put back is what it was. */
    for (size_t i = 0; i < c->world->count; i++) {
        c->scanned_place[i] = 0;
        scan(c, i);
    }
    for (size_t n = 0; n < c->event_count; n++) {
        const struct check_event *e = &c->events[n];

        for (size_t i = 0; e->safe && i < c->world->count; i++) {
            if (world_runs(c->world, i) && !has(c, i, e) &&
                !may_be_lost(c, e)) {
                check_wrong(c,
                            "node %zu has lost event %" PRIu64 ", %" PRIx64
                            "/%" PRIx64 ", which was safe",
                            i,
                            e->number,
                            e->origin,
                            e->sequence);
            }
        }
    }
}
