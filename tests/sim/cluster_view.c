/* SPDX-License-Identifier: Apache-2.0 */
/* From frames to what they mean for one subscriber. */
#include "tests/sim/cluster_view.h"

#include "base/alloc.h"
#include "base/check.h"
#include "proto/appsync/cursor.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_fold.h"
#include "tests/sim/cluster_gone.h"
#include "tests/sim/cluster_order.h"
#include "tests/sim/cluster_store.h"

#include <inttypes.h>
#include <stdlib.h>

/* Clocks that are further apart are not promised to work. */
#define CLOCKS_APART_MS_MAX (4 * 60 * 1000)

void view_init(struct check_view *v, struct check *c, size_t index)
{
    v->check = c;
    v->index = index;
    v->seen = alloc_zero(c->event_max);
    v->spared = alloc_zero(c->event_max * sizeof(v->spared[0]));
    v->last =
        alloc_zero(CHECK_CONNECTIONS_MAX * WORLD_CHANNELS * sizeof(v->last[0]));
}

void view_done(struct check_view *v)
{
    free(v->seen);
    free(v->spared);
    free(v->last);
}

static void forget(struct check_view *v)
{
    memset(v->seen, UNSEEN, v->check->event_max);
    memset(v->spared, 0, v->check->event_max * sizeof(v->spared[0]));
    memset(v->last,
           0,
           CHECK_CONNECTIONS_MAX * WORLD_CHANNELS * sizeof(v->last[0]));
    memset(v->newest, 0, sizeof(v->newest));
    v->begun = false;
    v->start = (struct vector){0};
    v->at = (struct vector){0};
}

void view_new(struct check_view *v, const char *pattern, enum view_begin begin)
{
    size_t len = strlen(pattern);

    forget(v);
    for (size_t i = 0; i < WORLD_CHANNELS; i++) {
        v->matches[i] = pattern[len - 1] == '*'
                            ? strncmp(world_channels[i], pattern, len - 1) == 0
                            : strcmp(world_channels[i], pattern) == 0;
    }
    v->pattern = pattern;
    v->begin = begin;
    v->on = false;
}

static bool matches(const struct check_view *v, size_t channel)
{
    return v->matches[channel];
}

static const struct check_fact *fact_of(const struct check_view *v,
                                        const struct check_event *e)
{
    return &v->check->facts[e->number];
}

static bool is_for(const struct check_view *v, const struct check_event *e)
{
    return matches(v, fact_of(v, e)->channel) &&
           event_sequence_ms(e->sequence) >= v->not_before_ms;
}

/* A filter hides events, but no gaps. So the checks of gaps use is_for(). */
static bool passes(const struct check_view *v, const struct check_event *e)
{
    return sim_filter_passes(v->check, &v->filter, e->number);
}

static bool holds(const struct check_view *v,
                  size_t node,
                  const struct check_event *e)
{
    return disk_holds(
        &v->check->world->nodes[node].disk, e->origin, e->sequence);
}

static const char *channel_of(const struct check_view *v,
                              const struct check_event *e)
{
    return world_channels[fact_of(v, e)->channel];
}

static bool has_window(const struct check_view *v, const struct check_event *e)
{
    return world_rules_of(channel_of(v, e))->window_max != INDEX_UNLIMITED;
}

static bool is_damaged(const struct check_view *v, const struct check_event *e)
{
    return (e->damaged >> v->node & 1) != 0;
}

/* Whether the event may have been outside its window when the node wrote to the
 * subscriber. A later process may have another window, and its disk another
 * order. A record that was damaged may have been of any channel. */
static bool may_have_expired(const struct check_view *v,
                             const struct check_event *e)
{
    const struct world_node *n = &v->check->world->nodes[v->node];
    const struct disk *d = &n->disk;
    const char *channel = channel_of(v, e);
    uint64_t later = 0;
    size_t at;

    if (check_has_aged(v->check, e, WORLD_LOG_AGE_MS)) {
        return true;
    }
    if (!has_window(v, e)) {
        return false;
    }
    if (n->started_ms >= v->asked_ms || !holds(v, v->node, e)) {
        return true;
    }
    at = disk_find_place(d, disk_place(d, e->origin, e->sequence));
    for (size_t i = at + 1; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        later += r->damaged || r->mended_after != 0 ||
                 strcmp(r->channel, channel) == 0;
    }
    return d->records[at].blank != EVENT_NOT_BLANK ||
           later >= gone_least_window(v->check, v->node, channel);
}

/* Whether eviction has taken the intact events of its namespace before a
 * damaged one. That record stays on disk, but leaves its window with them. */
static bool follows_evicted(const struct check_view *v,
                            const struct check_event *e)
{
    bool any = false;

    for (size_t i = 0; i < v->check->event_count; i++) {
        const struct check_event *other = &v->check->events[i];

        if (world_rules_of(channel_of(v, other)) !=
            world_rules_of(channel_of(v, e))) {
            continue;
        }
        if (other->origin == e->origin && other->sequence < e->sequence &&
            holds(v, v->node, other)) {
            return false;
        }
        any |= (other->left >> v->node & 1) != 0;
    }
    return any;
}

/* A subscriber that asked for what is kept, or the last of it, has no right to
 * an earlier event that its own node has expired or damaged, or had replaced
 * before the subscriber began. The same holds for one that the node had skipped
 * by then, but only until the subscriber's first event. */
static bool is_past(const struct check_view *v,
                    size_t index,
                    const struct check_event *e)
{
    size_t replaced_at = e->replaced_at[v->node];
    bool skipped = (e->skipped >> v->node & 1) != 0 &&
                   e->sequence <= vector_get(&v->had_then, e->origin);

    return v->begin == VIEW_PAST && index < v->event_then &&
           ((replaced_at > 0 && replaced_at <= v->event_then) || skipped ||
            is_damaged(v, e) || may_have_expired(v, e));
}

/* Of an event and its retries it gets one: another has had that turn. */
static bool is_replaced(const struct check_view *v, size_t index)
{
    const struct check_fact *fact = fact_of(v, &v->check->events[index]);

    for (size_t i = 0; i < fact->name_count; i++) {
        size_t other = fact->names[i];
        const struct check_event *e = &v->check->events[other];

        if (other != index && v->seen[other] != PASSED &&
            (v->seen[other] != UNSEEN || is_past(v, other, e) ||
             !is_for(v, e) || e->sequence <= vector_get(&v->at, e->origin))) {
            return true;
        }
    }
    return false;
}

/* Whether the subscriber has yet to get the event, or a gap for it. */
static bool is_wanted(const struct check_view *v, size_t index)
{
    const struct check_event *e = &v->check->events[index];

    return v->seen[index] == UNSEEN && !v->spared[index] && e->stored &&
           is_for(v, e) && passes(v, e);
}

/* A subscriber that resumes continues with the events that are left. Its own
 * earlier subscribes show that it resumes, and the disk shows that the event is
 * not among those. The node's report is a further duty, and excuses nothing. */
static bool is_lost_to_resume(const struct check_view *v,
                              const struct check_event *e)
{
    const struct world *w = v->check->world;

    return v->resumes &&
           (may_have_expired(v, e) || check_has_left(v->check, v->node, e)) &&
           w->nodes[v->node].resumes_lost[world_pattern_slot(v->pattern)] >
               v->asked_lost;
}

/* Whether it may get neither from its present node. */
static bool may_miss(const struct check_view *v, size_t index)
{
    const struct check_event *e = &v->check->events[index];

    return is_replaced(v, index) ||
           (v->begin == VIEW_PLAIN && gone_may_lack(v->check, e->number)) ||
           is_past(v, index, e) || is_lost_to_resume(v, e) ||
           check_is_on_lost_disks(v->check, e);
}

/* Its only copy was damaged, or on a node that was forgotten, while it waited
 * for the others. That node's own readers need no gap if it has deleted the
 * event without ever showing it. */
static bool was_never_safe(const struct check_view *v, size_t index)
{
    const struct check_event *e = &v->check->events[index];
    bool here = e->had == 1u << v->node && (e->damaged & e->had) != 0;
    bool unseen = (e->had >> v->node & 1) == 0 ||
                  ((e->absent & e->had) != 0 && e->shown_ms[v->node] == 0);

    return excuse_harm(check_fault(v->check, e, FAULT_DAMAGE, 1u << v->node),
                       !e->safe && event_origin_copies(e->origin) > 1 && here,
                       "every copy of an event was lost") ||
           (__builtin_popcount(e->had) == 1 && unseen &&
            check_is_abandoned(v->check, e));
}

/* The excuse holds also after the subscriber has moved to another node. */
static bool spare(const struct check_view *v, size_t index)
{
    v->spared[index] = may_miss(v, index) || was_never_safe(v, index);
    return v->spared[index];
}

/* Whether it is told to be where it was before: behind an event for it that its
 * node has. */
static bool goes_back(const struct check_view *v, const struct vector *to)
{
    size_t at = 0;

    for (size_t i = 0; i < v->at.count; i++) {
        const struct vector_entry *entry = &v->at.entries[i];
        size_t first;
        size_t end;
        const struct check_origin *o =
            check_between(v->check,
                          entry->origin,
                          vector_get_next(to, &at, entry->origin),
                          entry->sequence,
                          &first,
                          &end);

        for (; first < end; first++) {
            const struct check_event *e = &v->check->events[o->events[first]];

            if (is_for(v, e) && holds(v, v->node, e)) {
                return true;
            }
        }
    }
    return false;
}

/* A damaged event hides its retry, and its own gap is reported only with the
 * next event of its origin, which may come later. */
static bool repeats_damaged(const struct check_view *v, size_t index)
{
    const struct check_fact *fact = fact_of(v, &v->check->events[index]);

    for (size_t i = 0; i < fact->name_count; i++) {
        size_t other = fact->names[i];

        if (other != index && is_damaged(v, &v->check->events[other]) &&
            is_wanted(v, other)) {
            return true;
        }
    }
    return false;
}

/* It is told to be at `to` now, `event` being what it is told of. */
static void advance(struct check_view *v,
                    const struct vector *to,
                    const struct check_event *event)
{
    size_t at = 0;

    for (size_t i = 0; i < to->count; i++) {
        const struct vector_entry *entry = &to->entries[i];
        size_t first;
        size_t end;
        const struct check_origin *o =
            check_between(v->check,
                          entry->origin,
                          vector_get_next(&v->at, &at, entry->origin),
                          entry->sequence,
                          &first,
                          &end);

        for (; first < end; first++) {
            const struct check_event *e = &v->check->events[o->events[first]];

            if (e == event || !is_wanted(v, o->events[first]) ||
                spare(v, o->events[first])) {
                continue;
            }
            if (repeats_damaged(v, o->events[first])) {
                v->seen[o->events[first]] = PASSED;
            } else {
                check_wrong(v->check,
                            "subscriber %zu (%s) at node %zu missed event "
                            "%" PRIu64 ", %" PRIx64 "/%" PRIx64,
                            v->index,
                            v->pattern,
                            v->node,
                            e->number,
                            e->origin,
                            e->sequence);
            }
        }
    }
    vector_merge(&v->at, to);
}

static bool parse(struct check_view *v, struct bytes text, struct vector *ret)
{
    if (fold_parse(v->check, text, ret) == 0) {
        return true;
    }
    check_wrong(v->check, "subscriber %zu: not a cursor", v->index);
    return false;
}

void view_on(struct check_view *v, size_t node, struct bytes cursor)
{
    struct vector at = {0};

    check_tell(v->check,
               node,
               "subscriber %zu (%s) %s",
               v->index,
               v->pattern,
               v->begun ? "goes on" : "begins");
    v->node = node;
    v->on = true;
    if (v->begin == VIEW_PLAIN) {
        forget(v);
    } else if (!parse(v, cursor, &at)) {
        return;
    }
    if (v->begun && !vector_equal(&at, &v->at)) {
        check_wrong(
            v->check, "subscriber %zu does not go on where it was", v->index);
    }
    v->resumed = at;
    v->had_then.count = 0;
    if (!v->begun) {
        v->begun = true;
        v->had_then = v->check->world->nodes[node].disk.have;
        v->start = at;
        v->at = at;
        v->event_then = v->check->event_count;
        v->fact_then = v->check->fact_count;
    }
}

/* Those of one connection and channel are in order, unless sent again. */
static void check_order(struct check_view *v, uint64_t number)
{
    const struct check_fact *fact = &v->check->facts[number];
    uint32_t *last =
        &v->last[(fact->connection % CHECK_CONNECTIONS_MAX) * WORLD_CHANNELS +
                 fact->channel];

    if (fact->attempts > 1) {
        return;
    }
    if (number < *last) {
        check_wrong(v->check,
                    "subscriber %zu saw event %" PRIu64 " after %" PRIu32,
                    v->index,
                    number,
                    *last);
    }
    *last = (uint32_t)number;
}

static bool can_be(const struct check_view *v,
                   uint32_t index,
                   const struct vector *at)
{
    const struct check_event *e = &v->check->events[index];

    return v->seen[index] != SEEN && e->stored &&
           (v->begin == VIEW_PLAIN ||
            (vector_get(at, e->origin) == e->sequence &&
             vector_get(&v->at, e->origin) < e->sequence));
}

/* The event's position in its node's order of delivery; hidden ones last. */
static uint64_t turn_of(const struct check_view *v, const struct check_event *e)
{
    const struct world_node *n = &v->check->world->nodes[v->node];

    if (!is_for(v, e)) {
        return UINT64_MAX;
    }
    if (!holds(v, v->node, e)) {
        return UINT64_MAX - 1;
    }
    return e->sequence <= vector_get(&n->walked, e->origin)
               ? disk_place(&n->disk, e->origin, e->sequence)
               : UINT64_MAX - 2;
}

/* Which copy of the number the subscriber got; UINT32_MAX: none is possible.
 * Without a cursor to name it, it is the first that its node has shown. */
static uint32_t which(const struct check_view *v,
                      uint64_t number,
                      const struct vector *at)
{
    const struct check_fact *fact = &v->check->facts[number];
    const struct check_event *events = v->check->events;
    uint32_t best = UINT32_MAX;

    for (size_t i = 0; i < fact->name_count; i++) {
        uint32_t index = fact->names[i];

        if (can_be(v, index, at) &&
            (best == UINT32_MAX ||
             turn_of(v, &events[index]) <= turn_of(v, &events[best]))) {
            best = index;
        }
    }
    return best;
}

void view_data(struct check_view *v,
               struct bytes content,
               struct bytes channel,
               struct bytes cursor)
{
    struct check *c = v->check;
    uint64_t number = check_number(content);
    struct vector at;
    uint32_t index;

    at.count = 0;
    if (number == 0 || number > c->fact_count ||
        !matches(v, c->facts[number].channel) ||
        (v->begin != VIEW_PLAIN &&
         !bytes_equal(channel,
                      bytes_text(world_channels[c->facts[number].channel])))) {
        check_wrong(c,
                    "subscriber %zu (%s) saw event %" PRIu64
                    ", which is not for it",
                    v->index,
                    v->pattern,
                    number);
        return;
    }
    if (v->begin != VIEW_PLAIN && !parse(v, cursor, &at)) {
        return;
    }
    index = which(v, number, &at);
    if (index == UINT32_MAX || (v->begin != VIEW_PLAIN && goes_back(v, &at))) {
        check_wrong(c,
                    "subscriber %zu (%s) at node %zu saw event %" PRIu64 " %s",
                    v->index,
                    v->pattern,
                    v->node,
                    number,
                    index == UINT32_MAX ? "twice" : "and goes back");
        return;
    }
    check_tell(c,
               v->node,
               "subscriber %zu sees event %" PRIu64 ", %" PRIx64 "/%" PRIx64,
               v->index,
               number,
               c->events[index].origin,
               c->events[index].sequence);
    if (!is_for(v, &c->events[index])) {
        check_wrong(c,
                    "subscriber %zu gets event %" PRIu64
                    ", which precedes its notBefore",
                    v->index,
                    number);
    }
    sim_filter_given(c, &v->filter, v->node, number);
    gone_delivered(c,
                   v->node,
                   number,
                   v->begin == VIEW_PLAIN ? NULL : &c->events[index],
                   v->asked_ms);
    check_order(v, number);
    order_seen(v, &c->events[index]);
    v->seen[index] = SEEN;
    advance(v, &at, &c->events[index]);
    v->had_then.count = 0;
    c->seen++;
}

/* Whether the node has the event intact and within its window. A stand-in for
 * later events is no reason to hide it. But a move can bring back a deleted
 * event. */
static bool is_there(const struct check_view *v, const struct check_event *e)
{
    return holds(v, v->node, e) && !is_damaged(v, e) &&
           !may_have_expired(v, e) && !gone_may_lack(v->check, e->number) &&
           (e->absent >> v->node & 1) == 0;
}

bool view_is_owed(const struct check_view *v, const struct check_event *e)
{
    return is_there(v, e) && fact_of(v, e)->name_count == 1;
}

/* A copy is hidden from a subscriber that got another one, got a gap for it or
 * began after it. A gap may span the hidden copy like the events of other
 * channels. */
static bool is_past_a_copy(const struct check_view *v,
                           const struct check_event *e)
{
    const struct check_fact *fact = fact_of(v, e);

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *other = &v->check->events[fact->names[i]];

        if (other != e &&
            (v->seen[fact->names[i]] != UNSEEN || !is_for(v, other) ||
             other->sequence <= vector_get(&v->start, other->origin))) {
            return true;
        }
    }
    return false;
}

/* How many of its events a gap holds. */
struct told {
    uint64_t most;
    uint64_t past;    /* of them, it may have no right to */
    uint64_t damaged; /* of them, on its node */
};

/* All between is told of. */
static void tell(struct check_view *v,
                 const struct vector_entry *to,
                 struct told *told)
{
    struct check *c = v->check;
    size_t first;
    size_t end;
    const struct check_origin *o = check_between(c,
                                                 to->origin,
                                                 vector_get(&v->at, to->origin),
                                                 to->sequence,
                                                 &first,
                                                 &end);

    for (; first < end; first++) {
        uint32_t index = o->events[first];
        const struct check_event *e = &c->events[index];

        /* A gap may span a retained event that the filter hides, as it spans
         * the events of other channels. */
        if (v->seen[index] == SEEN || !is_for(v, e) ||
            (!passes(v, e) && is_there(v, e))) {
            continue;
        }
        if (is_there(v, e) && !is_past_a_copy(v, e)) {
            check_wrong(c,
                        "subscriber %zu (%s) is told that event %" PRIu64
                        " is gone, which node %zu has",
                        v->index,
                        v->pattern,
                        e->number,
                        v->node);
        }
        if ((e->had >> v->node & 1) != 0) {
            told->most++;
            told->damaged += is_damaged(v, e);
            /* An event and its retry count as one or as two. One that the
             * filter hides may have left only after the node wrote the gap. */
            told->past += is_past(v, index, e) || v->seen[index] == TOLD ||
                          fact_of(v, e)->name_count > 1 || !passes(v, e);
        }
        check_tell(c,
                   v->node,
                   "subscriber %zu misses event %" PRIu64 ", %" PRIx64
                   "/%" PRIx64,
                   v->index,
                   e->number,
                   e->origin,
                   e->sequence);
        v->seen[index] = TOLD;
    }
}

/* A damaged record says nothing of its origin, so the cursor that it is told
 * with may be short of it. It may have been mended while that was on its way,
 * or its machine replaced. One that has expired too can have any reason. */
static void tell_damaged(struct check_view *v, bool corrupt)
{
    const struct check *c = v->check;
    const struct disk *d = &c->world->nodes[v->node].disk;

    for (size_t i = 0; c->damages > 0 && i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];

        if (is_damaged(v, e) && v->seen[i] == UNSEEN && is_for(v, e) &&
            (d->identity != v->asked_identity ||
             !disk_held_at(d, e->origin, e->sequence, v->asked_place)) &&
            excuse_harm(check_fault(c, e, FAULT_DAMAGE, 1u << v->node),
                        corrupt || may_have_expired(v, e) ||
                            follows_evicted(v, e),
                        "a gap cannot name a damaged event")) {
            v->seen[i] = TOLD;
        }
    }
}

void view_erased(struct check_view *v, const struct view_gap *gap)
{
    struct check *c = v->check;
    struct vector from;
    struct vector to;
    uint64_t count = 0;

    if (!parse(v, gap->from, &from) || !parse(v, gap->to, &to)) {
        return;
    }
    for (size_t i = 0; i < to.count; i++) {
        uint64_t origin = to.entries[i].origin;
        size_t first;
        size_t end;
        const struct check_origin *o = check_between(c,
                                                     origin,
                                                     vector_get(&from, origin),
                                                     to.entries[i].sequence,
                                                     &first,
                                                     &end);

        for (; first < end; first++) {
            const struct check_event *e = &c->events[o->events[first]];
            uint8_t *seen = &v->seen[o->events[first]];

            if (*seen != SEEN && is_for(v, e) && gone_may_be_erased(c, e)) {
                *seen = TOLD;
                count++;
            }
        }
    }
    if (count == 0 || check_number(gap->missed) > count) {
        check_wrong(c,
                    "subscriber %zu (%s) at node %zu is told of more erased "
                    "events than %" PRIu64,
                    v->index,
                    v->pattern,
                    v->node,
                    count);
    }
    c->gaps++;
}

/* A lost machine's count cannot be judged by its successor's disk. The channel
 * of a damaged record is unknown, so it need not count. */
static bool is_miscounted(const struct check_view *v,
                          const struct told *told,
                          uint64_t missed)
{
    uint64_t most = missed + told->past;

    return v->check->world->nodes[v->node].disk.identity == v->asked_identity &&
           (missed > told->most || most + told->damaged < told->most);
}

/* What a reader at `from` lacks. */
struct lacked {
    bool own;     /* an event for it, within the gap */
    bool sibling; /* one of its namespace that some node has deleted */
    bool unseen;  /* one that its node never had */
    bool forked;  /* within the gap, one that its origin continued without */
};

static struct lacked find_lacked(const struct check_view *v,
                                 const struct vector *from,
                                 const struct vector *to)
{
    const struct check *c = v->check;
    const struct world_namespace *space = world_rules_of(v->pattern);
    struct lacked l = {0};

    for (size_t i = c->event_count; !l.own && i-- > 0;) {
        const struct check_event *e = &c->events[i];

        if (e->sequence <= vector_get(from, e->origin)) {
            continue;
        }
        l.own = is_for(v, e) && e->sequence <= vector_get(to, e->origin);
        l.forked |= e->abandoned && (e->left >> v->node & 1) != 0 &&
                    e->sequence <= vector_get(to, e->origin);
        l.sibling |= e->left != 0 && world_rules_of(channel_of(v, e)) == space;
        l.unseen |= (e->skipped >> v->node & 1) != 0;
    }
    return l;
}

/* A stand-in names only namespaces, and the node knows only the last lost event
 * of a prefix. So the gap for that event can begin at an earlier stand-in of
 * its origin and namespace, or at the origin's trimmed events. */
static bool is_early_part(const struct check_view *v,
                          const struct vector *from,
                          const struct vector *to)
{
    const struct check *c = v->check;
    const struct world_namespace *space = world_rules_of(v->pattern);
    struct vector siblings = {0};
    struct vector trimmed = c->world->nodes[v->node].disk.low;

    vector_limit(&trimmed, to);
    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];

        /* The cursor can be inside a stand-in for several namespaces. */
        if (e->sequence <= vector_get(from, e->origin) &&
            (e->replaced_at[v->node] == 0 ||
             vector_get(from, e->origin) == vector_get(to, e->origin))) {
            vector_remove(&siblings, e->origin);
            continue;
        }
        if (!check_has_left(c, v->node, e) ||
            world_rules_of(channel_of(v, e)) != space) {
            continue;
        }
        if (e->sequence <= vector_get(to, e->origin)) {
            (void)vector_raise(&siblings, e->origin, e->sequence);
        } else if (is_for(v, e) && (vector_knows(&siblings, e->origin) ||
                                    vector_get(from, e->origin) <
                                        vector_get(&trimmed, e->origin))) {
            return true;
        }
    }
    return false;
}

/* A gap covers one of the reader's own events, or one of its namespace whose
 * channel the node does not know. Of a fork it does not know the namespace. */
static void check_cause(const struct check_view *v,
                        const struct vector *from,
                        const struct vector *to,
                        struct bytes reason)
{
    struct lacked l = find_lacked(v, from, to);

    if (!l.own && !l.forked &&
        !(l.sibling && (l.unseen || names_overflow(v->asked_identity))) &&
        !(strchr(v->pattern, '*') != NULL && is_early_part(v, from, to)) &&
        !excuse_caution_at(v->check, 1u << v->node)) {
        check_wrong(v->check,
                    "subscriber %zu (%s) at node %zu gets a %.*s gap, but has "
                    "missed nothing",
                    v->index,
                    v->pattern,
                    v->node,
                    (int)reason.len,
                    (const char *)reason.data);
    }
}

void view_gap(struct check_view *v, const struct view_gap *gap)
{
    struct check *c = v->check;
    struct vector from;
    struct vector to;
    struct told told = {0};
    uint64_t missed = check_number(gap->missed);

    if (!parse(v, gap->from, &from) || !parse(v, gap->to, &to)) {
        return;
    }
    if (goes_back(v, &from) || !vector_covers(&to, &from)) {
        check_wrong(c, "subscriber %zu: a gap that goes back", v->index);
    }
    check_tell(c,
               v->node,
               "subscriber %zu is told of a gap: %.*s %.*s",
               v->index,
               (int)gap->reason.len,
               (const char *)gap->reason.data,
               (int)gap->missed.len,
               (const char *)gap->missed.data);
    advance(v, &from, NULL);
    if (bytes_equal_text(gap->reason, "erased")) {
        view_erased(v, gap);
        advance(v, &to, NULL);
        return;
    }
    check_cause(v, &from, &to, gap->reason);
    for (size_t i = 0; i < to.count; i++) {
        tell(v, &to.entries[i], &told);
    }
    if (gap->missed.len > 0 && is_miscounted(v, &told, missed)) {
        check_wrong(c,
                    "subscriber %zu (%s) at node %zu is told of %" PRIu64
                    " missed events, which are %" PRIu64,
                    v->index,
                    v->pattern,
                    v->node,
                    missed,
                    told.most);
    }
    tell_damaged(v, bytes_equal_text(gap->reason, "corrupt"));
    vector_merge(&v->at, &to);
    c->gaps++;
}

void view_next(struct check_view *v, struct bytes cursor)
{
    struct vector next;

    if (!parse(v, cursor, &next)) {
        return;
    }
    check_tell(v->check, v->node, "subscriber %zu has a page", v->index);
    if (goes_back(v, &next)) {
        check_wrong(v->check, "subscriber %zu: a page goes back", v->index);
    }
    advance(v, &next, NULL);
}

void view_off(struct check_view *v)
{
    if (v->on) {
        check_tell(
            v->check, v->node, "subscriber %zu is disconnected", v->index);
    }
    v->on = false;
}

bool view_knows(const struct check_view *v, size_t node)
{
    const struct disk *d = &v->check->world->nodes[node].disk;
    uint64_t wall_ms = world_moment(v->check->world, node).wall_ms;

    for (size_t i = 0; i < v->at.count; i++) {
        const struct vector_entry *e = &v->at.entries[i];

        if (!vector_knows(&d->have, e->origin) ||
            event_sequence_ms(e->sequence) > wall_ms + CLOCKS_APART_MS_MAX) {
            return false;
        }
    }
    return fold_is_known(v->check, node);
}

static bool is_due(const struct check_view *v, const struct check_event *e)
{
    return e->number > v->fact_then ||
           (v->begin != VIEW_PLAIN &&
            e->sequence > vector_get(&v->start, e->origin));
}

uint64_t view_lacks(const struct check_view *v)
{
    for (size_t i = 0; i < v->check->event_count; i++) {
        const struct check_event *e = &v->check->events[i];

        if (is_wanted(v, i) && is_due(v, e) &&
            (e->safe || holds(v, v->node, e)) && !spare(v, i)) {
            return e->number;
        }
    }
    return 0;
}
