/* SPDX-License-Identifier: Apache-2.0 */
/* Versions are read from the records, and checked when a node gives them. All
 * other checks can then compare versions. */
#include "tests/sim/cluster_latest.h"

#include "base/larger.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_gone.h"

#include <inttypes.h>
#include <stdio.h>

#define NULL_ONE_IN 7 /* writes */

/* Low channels are busy, and high ones are quiet for long enough to reach the
 * base. */
size_t latest_choose_channel(uint64_t *random)
{
    uint64_t rank = WORLD_VALUE_CHANNELS;

    for (int i = 0; i < 3; i++) {
        rank = 1 + splitmix_below(random, rank);
    }
    return WORLD_CHANNELS + (splitmix_below(random, 4) == 0
                                 ? splitmix_below(random, WORLD_VALUE_CHANNELS)
                                 : rank - 1);
}

bool latest_is_null(size_t channel, uint64_t number)
{
    return channel >= WORLD_CHANNELS && number % NULL_ONE_IN == 0;
}

size_t latest_print_null(uint64_t number, char *ret, size_t size)
{
    return (size_t)snprintf(ret,
                            size,
                            "%*snull%*s",
                            (int)(number / CHECK_NULL_BASE),
                            "",
                            (int)(number % CHECK_NULL_BASE),
                            "");
}

static size_t channel_of(const struct check *c, const struct check_event *e)
{
    return c->facts[e->number].channel;
}

static bool removes(const struct check *c, const struct check_event *e)
{
    return c->facts[e->number].end ||
           latest_is_null(channel_of(c, e), e->number);
}

static bool expires(const struct check *c, size_t channel)
{
    return world_rules_expire(c->world,
                              world_rules_of(world_channels[channel]));
}

static bool may_have_expired(const struct check *c, const struct check_event *e)
{
    return expires(c, channel_of(c, e)) &&
           check_has_aged(c, e, WORLD_VALUE_AGE_MS);
}

/* Either may be NULL, which is older than any event. */
static bool beats(const struct check_event *a, const struct check_event *b)
{
    if (a == NULL || b == NULL) {
        return a != NULL;
    }
    return a->version != b->version ? a->version > b->version
                                    : a->origin > b->origin;
}

static bool is_excused(const struct check *c, const struct check_event *e)
{
    size_t i = e != NULL ? channel_of(c, e) : 0;
    const struct check_version *missed = &c->missed[i];

    return e != NULL &&
           (excuse_harm(c->lost[i].fault,
                        e->version <= c->lost[i].version,
                        "every copy of a value was lost") ||
            excuse_harm(c->late[i].fault,
                        e->version <= c->late[i].version,
                        "a non-member brings a write from before a forgotten "
                        "removal") ||
            excuse_harm(missed->fault,
                        e->version <= missed->version &&
                            excuse_struck(excuse_since(
                                FAULT_DAMAGE, ~(1u << missed->node), 0)) != 0,
                        "a peer may have lost a value rather than removed it"));
}

/* Whether damage has kept `e` or a later write from the reader's node . */
static bool is_damaged_at(const struct latest_map *m,
                          const struct check_event *e)
{
    const struct check *c = m->check;

    for (size_t i = 0; e != NULL && i < c->event_count; i++) {
        const struct check_event *other = &c->events[i];

        if (other->damaged != 0 && channel_of(c, other) == channel_of(c, e) &&
            !beats(e, other) &&
            ((other->damaged | ~other->had) >> m->node & 1) != 0) {
            return true;
        }
    }
    return false;
}

/* Whether a disk has an intact record of the event; with `content`, one that
 * is not blank. */
static bool is_on_a_disk(const struct check *c,
                         const struct check_event *e,
                         bool content)
{
    for (size_t i = 0; i < c->world->count; i++) {
        const struct disk_record *r =
            base_intact(&c->world->nodes[i].disk, e->origin, e->sequence);

        if (r != NULL && (!content || r->blank == EVENT_NOT_BLANK)) {
            return true;
        }
    }
    return false;
}

static bool is_known(const struct check_event *e, size_t node)
{
    return (e->known >> node & 1) != 0;
}

static uint64_t number_of(const struct check_event *e)
{
    return e != NULL ? e->number : 0;
}

static void check_wins(struct check *c,
                       size_t node,
                       const struct check_event *e)
{
    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *other = &c->events[i];

        if (is_known(other, node) && other != e &&
            channel_of(c, other) == channel_of(c, e) && !beats(e, other)) {
            check_wrong(c,
                        "node %zu takes event %" PRIu64
                        ", which loses against its event %" PRIu64,
                        node,
                        e->number,
                        other->number);
        }
    }
}

/* Excuse the channel's writes up to `e`, if the fault has happened. */
static void excuse(const struct check *c,
                   struct check_version *versions,
                   const struct check_event *e,
                   size_t node,
                   struct excuse_fault fault)
{
    struct check_version *v = &versions[channel_of(c, e)];

    if (e->version >= v->version && excuse_struck(fault) != 0) {
        *v = (struct check_version){e->version, fault, node};
    }
}

/* No node waits for one that is forgotten or set back before it forgets
 * the removal `e`. */
static struct excuse_fault unowed(const struct check *c,
                                  const struct check_event *e,
                                  unsigned nodes)
{
    return check_fault(c, e, FAULT_FORGOTTEN | FAULT_SET_BACK, nodes);
}

void latest_offered(struct check *c,
                    size_t node,
                    struct check_event *e,
                    const struct record *record)
{
    e->version = record->time_ms != 0 ? record->time_ms : e->sequence;
    check_wins(c, node, e);
}

void latest_stored(struct check *c,
                   size_t node,
                   struct check_event *e,
                   const struct record *record)
{
    uint64_t version = record->time_ms != 0 ? record->time_ms : e->sequence;

    if ((e->stored || e->offered) && version != e->version) {
        check_wrong(c, "event %" PRIu64 " has two versions", e->number);
    }
    c->versions_given += !e->stored && version != e->sequence;
    e->version = version;
    e->blank |= record->blank != EVENT_NOT_BLANK;
    if (!is_known(e, node)) {
        e->known |= 1u << node;
        check_tell(c,
                   node,
                   "stores event %" PRIu64 " of %s, %" PRIx64 "/%" PRIx64,
                   e->number,
                   world_channels[channel_of(c, e)],
                   e->origin,
                   e->sequence);
    }
    if (!e->stored) {
        const struct check_event **winner = &c->winners[channel_of(c, e)];

        if (!e->offered) {
            check_wins(c, node, e);
        }
        if (beats(*winner, e) && (*winner)->forgotten) {
            excuse(c, c->late, *winner, node, unowed(c, *winner, 1u << node));
        }
        *winner = beats(e, *winner) ? e : *winner;
    }
}

void latest_lost(struct check *c,
                 size_t node,
                 struct check_event *e,
                 bool damaged)
{
    bool is_empty = c->world->nodes[node].disk.last_place == 0;
    bool had = (e->broken >> node & 1) != 0;

    e->known &= ~(1u << node);
    if ((damaged || (had && (e->had == 0 || !e->forgotten))) &&
        !is_on_a_disk(c, e, false)) {
        excuse(c,
               c->lost,
               e,
               node,
               check_fault(c, e, FAULT_DATA_LOSS, 1u << node));
    } else if (e->forgotten && !is_empty) {
        excuse(c, c->missed, e, node, unowed(c, e, 1u << node));
    }
}

/* Whether `other` has a write that loses against `e` and that `d` never got. */
static bool has_late_write(const struct check *c,
                           size_t other,
                           const struct disk *d,
                           const struct check_event *e)
{
    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *w = &c->events[i];

        if (is_known(w, other) && channel_of(c, w) == channel_of(c, e) &&
            beats(e, w) && w->sequence > vector_get(&d->have, w->origin)) {
            return true;
        }
    }
    return false;
}

void latest_forgot(struct check *c, size_t node, const struct disk_record *r)
{
    const struct world_node *nodes = c->world->nodes;
    const struct disk *d = &nodes[node].disk;
    struct check_event *e = check_find(c, r->origin, r->sequence);

    check_tell(c, node, "forgets event %" PRIu64, e->number);
    e->forgotten = true;
    c->forgotten++;
    for (size_t i = 0; i < c->world->count; i++) {
        struct excuse_fault fault = unowed(c, e, 1u << i | 1u << node);

        if (vector_get(&nodes[i].disk.have, e->origin) < e->sequence) {
            excuse(c, c->missed, e, i, fault);
        }
        if (!vector_knows(&d->base.members, nodes[i].identity)) {
            fault.kinds = FAULT_AWAY; /* which kept the two from meeting */
        }
        if (has_late_write(c, i, d, e)) {
            excuse(c, c->late, e, i, fault);
        }
    }
}

bool latest_awaits_repair(const struct check *c)
{
    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        const struct check_event *e = c->winners[i];

        for (size_t n = 0; e != NULL && n < c->world->count; n++) {
            const struct disk *d = &c->world->nodes[n].disk;

            if ((e->damaged >> n & 1) != 0 &&
                base_has_damaged(d, e->origin, e->sequence) &&
                base_intact(d, e->origin, e->sequence) == NULL &&
                is_on_a_disk(c, e, false)) {
                return true;
            }
        }
    }
    return false;
}

static bool matches(const struct latest_map *m, size_t channel)
{
    size_t len = strcspn(m->pattern, "*");

    return m->pattern[len] == '*'
               ? strncmp(world_channels[channel], m->pattern, len) == 0
               : strcmp(world_channels[channel], m->pattern) == 0;
}

void latest_clear(struct latest_map *m)
{
    m->told_corrupt = false;
    for (size_t i = 0; i < WORLD_ALL_CHANNELS; i++) {
        m->entries[i] = (struct latest_entry){.shown = m->entries[i].shown};
    }
}

void latest_resumes(struct latest_map *m, bool moved)
{
    for (size_t i = 0; i < WORLD_ALL_CHANNELS; i++) {
        m->entries[i].floor = NULL;
        m->entries[i].moved |= moved;
    }
}

void latest_asks(struct latest_map *m, size_t node, const struct vector *at)
{
    const struct check *c = m->check;
    const struct vector *walked = &c->world->nodes[node].walked;

    m->node = node;
    m->asked_ms = c->world->now_ms;
    for (size_t i = 0; i < WORLD_ALL_CHANNELS; i++) {
        m->entries[i].shown = NULL;
    }
    for (size_t i = c->event_count; i-- > 0;) {
        const struct check_event *e = &c->events[i];
        struct latest_entry *entry = &m->entries[channel_of(c, e)];

        if (is_known(e, node) && beats(e, entry->shown) &&
            e->sequence <= vector_get(walked, e->origin)) {
            entry->shown = e;
        }
    }
    /* A cursor passes superseded events. If it then moves to a node that lacks
     * the successor, its reader gets that only after `live`. The node may also
     * receive the passed event later, which then supersedes its own value. */
    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];
        struct latest_entry *entry = &m->entries[channel_of(c, e)];

        if (entry->shown != NULL && !beats(entry->shown, e) &&
            e->sequence <= vector_get(at, e->origin) &&
            e != c->winners[channel_of(c, e)]) {
            entry->shown = NULL;
        }
    }
}

/* The oldest event of the channel, not older than `floor`, that has that
 * number; with 0, that a reader may get as `null`. A superseded event may be
 * blank at a node that does not have its successor yet. */
static const struct check_event *find(const struct check *c,
                                      size_t channel,
                                      uint64_t number,
                                      const struct check_event *floor)
{
    const struct check_fact *fact = &c->facts[number];
    size_t count = number != 0 ? fact->name_count : c->event_count;
    const struct check_event *found = NULL;

    for (size_t i = 0; i < count; i++) {
        const struct check_event *e =
            &c->events[number != 0 ? fact->names[i] : i];

        if (e->stored && channel_of(c, e) == channel && !beats(floor, e) &&
            (number != 0 || removes(c, e) || e->blank ||
             gone_may_be_erased(c, e) || may_have_expired(c, e)) &&
            (found == NULL || beats(found, e))) {
            found = e;
        }
    }
    return found;
}

static void wrong(const struct latest_map *m,
                  size_t channel,
                  const char *what,
                  uint64_t number,
                  const struct check_event *other)
{
    check_wrong(m->check,
                "map %zu (%s) at node %zu: %s: %s (%" PRIu64 ", %" PRIu64 ")",
                m->index,
                m->pattern,
                m->node,
                world_channels[channel],
                what,
                number,
                number_of(other));
}

/* 0: it is none of the reader's. */
static size_t find_channel(const struct latest_map *m,
                           struct bytes name,
                           uint64_t number)
{
    const struct check *c = m->check;

    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        if (number <= c->fact_count &&
            (number == 0 || c->facts[number].channel == i) &&
            (name.len == 0 || bytes_equal_text(name, world_channels[i])) &&
            matches(m, i)) {
            return i;
        }
    }
    return 0;
}

/* A node that catches up may be told that a superseded event has gone before it
 * gets the successor. The ordering guarantee has the same exception. */
static bool may_go_back(const struct latest_map *m, const struct check_event *e)
{
    const struct check *c = m->check;

    return (e != NULL &&
            excuse_harm(
                check_fault(c, e, FAULT_BEHIND, 1u << m->node | e->home),
                e != c->winners[channel_of(c, e)] && !is_known(e, m->node) &&
                    e->sequence <=
                        vector_get(&c->world->nodes[m->node].walked, e->origin),
                "a node that catches up has only an older value")) ||
           is_excused(c, e) ||
           ((m->told_corrupt || m->plain) && is_damaged_at(m, e));
}

static bool is_plain_wildcard(const struct latest_map *m)
{
    return m->plain && strchr(m->pattern, '*') != NULL;
}

void latest_given(struct latest_map *m,
                  struct bytes channel,
                  struct bytes content)
{
    struct check *c = m->check;
    uint64_t number = check_number(content);
    size_t i = find_channel(m, channel, number);
    struct latest_entry *entry = &m->entries[i];
    const struct check_event *e;

    if (number == 0 && is_plain_wildcard(m)) {
        return; /* it cannot tell which value was erased */
    }
    if (number == 0 && m->plain) {
        entry->has_value = false; /* the node may have had none of them */
        return;
    }
    check_tell(c,
               m->node,
               "map %zu gets event %" PRIu64 " of %s",
               m->index,
               number,
               world_channels[i]);
    e = find(c, i, number, entry->floor);
    if (e == NULL && may_go_back(m, entry->floor)) {
        e = find(c, i, number, NULL);
    }
    if (i == 0 || e == NULL) {
        wrong(m, i, i == 0 ? "not its own" : "goes back", number, entry->floor);
        return;
    }
    if (number != 0) {
        gone_delivered(c, m->node, number, NULL, m->asked_ms);
    }
    entry->event = entry->floor = e;
    entry->has_value = number != 0 && !removes(c, e);
    entry->moved = false;
    c->folded++;
}

void latest_live(struct latest_map *m)
{
    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        const struct latest_entry *entry = &m->entries[i];
        uint64_t number = entry->has_value ? entry->event->number : 0;

        if (entry->shown != NULL && matches(m, i) &&
            find(m->check, i, number, entry->shown) == NULL &&
            !is_excused(m->check, entry->shown) &&
            !(m->told_corrupt && is_damaged_at(m, entry->shown))) {
            wrong(m, i, "is behind at live", number, entry->shown);
        }
    }
}

/* A plain reader still has a value, although `e` has left none. Its protocol
 * has no reset, and its `null` names no channel. */
static bool may_keep(const struct latest_map *m,
                     const struct latest_entry *entry,
                     const struct check_event *e,
                     bool erased)
{
    return m->plain &&
           (entry->moved ||
            (is_plain_wildcard(m) && (erased || (e != NULL && e->forgotten))));
}

bool latest_is_final(const struct latest_map *m, char ret[CHECK_TEXT_BYTES])
{
    const struct check *c = m->check;

    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        const struct latest_entry *entry = &m->entries[i];
        const struct check_event *e = c->winners[i];
        uint64_t has = entry->has_value ? entry->event->number : 0;
        bool erased = expires(c, i) || (e != NULL && gone_may_be_erased(c, e) &&
                                        !is_on_a_disk(c, e, true));
        uint64_t due = e != NULL && !removes(c, e) && !erased ? e->number : 0;

        if (has != due && matches(m, i) &&
            !(due == 0 && may_keep(m, entry, e, erased)) &&
            !(has == 0 && e != NULL && gone_may_be_lost(c, e)) &&
            !is_excused(c, e)) {
            snprintf(ret,
                     CHECK_TEXT_BYTES,
                     "map %zu (%s) at node %zu has %" PRIu64 " for %s, where "
                     "%s %" PRIu64 " wins",
                     m->index,
                     m->pattern,
                     m->node,
                     has,
                     world_channels[i],
                     due != 0 ? "value" : "removal",
                     number_of(e));
            return false;
        }
    }
    return true;
}

bool latest_may_await_scrub(const struct latest_map *m)
{
    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        const struct check_event *e = m->check->winners[i];

        if (e != NULL && matches(m, i) && !m->entries[i].has_value &&
            !removes(m->check, e) && gone_may_be_erased(m->check, e) &&
            is_on_a_disk(m->check, e, true)) {
            return true;
        }
    }
    return false;
}

bool latest_awaits_expiry(const struct latest_map *m)
{
    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        if (m->entries[i].has_value && expires(m->check, i)) {
            return true;
        }
    }
    return false;
}
