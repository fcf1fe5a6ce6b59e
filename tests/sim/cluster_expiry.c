/* SPDX-License-Identifier: Apache-2.0 */
/* The part of cluster_gone.h that is about windows and blank records. */
#include "base/check.h"
#include "base/larger.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_gone.h"

#include <inttypes.h>
#include <stdio.h>

#define WINDOW_CHANNEL "/short/a"

uint64_t gone_least_window(const struct check *c,
                           size_t node,
                           const char *channel)
{
    uint64_t window =
        world_rules_at(&c->world->nodes[node], channel)->window_max;

    if (c->gone != NULL && strcmp(channel, WINDOW_CHANNEL) == 0) {
        for (size_t i = 0; i < c->gone->change_count; i++) {
            window = smaller(window, c->gone->changes[i].change.after);
        }
    }
    return window;
}

/* Its key follows the floor and the window, so a node with it has those. */
void gone_changed(struct check *c, const struct gone_change *change)
{
    struct gone *g = c->gone;
    struct gone_window *added = &g->changes[g->change_count];

    check(g->change_count < GONE_RECORDS_MAX);
    *added = (struct gone_window){
        .change = *change,
        .at_ms = c->world->now_ms,
        .wall_ms = world_moment(c->world, change->node).wall_ms};
    for (struct gone_window *other = g->changes; other < added; other++) {
        if (other->change.version == change->version) {
            other->contested = added->contested = true;
        }
    }
    snprintf(
        added->known.key, REGISTRY_KEY_BYTES_MAX, "%zu", g->change_count++);
    registry_put(c->world->nodes[change->node].registry,
                 added->wall_ms,
                 added->known.key,
                 bytes_text("changed"));
    check_tell(c, change->node, "sets the window to %" PRIu64, change->after);
}

static bool has_window(const struct disk_record *r)
{
    return bytes_equal_text(bytes_of(r->channel, r->channel_len),
                            WINDOW_CHANNEL);
}

static bool may_be_from(uint64_t sequence, uint64_t ms)
{
    return event_is_engine(sequence) || event_sequence_ms(sequence) >= ms;
}

/* A floor ends before the first record that is too new for it (log_floor.h).
 * That record may have been trimmed or moved since. */
static size_t floor_end(const struct disk *d, uint64_t until_ms)
{
    size_t end = 0;

    for (size_t i = 0; i < d->low.count; i++) {
        if (may_be_from(d->low.entries[i].sequence, until_ms) ||
            may_be_from(vector_get(&d->damaged, d->low.entries[i].origin),
                        until_ms)) {
            return 0;
        }
    }
    while (end < d->count && !may_be_from(d->records[end].sequence, until_ms) &&
           d->records[end].place == d->records[0].place + end) {
        end++;
    }
    return end;
}

/* The first of `end` records that was published since `ms`. An older event that
 * follows it was still in transit then, and had displaced nothing here. */
static size_t first_since(const struct disk *d, size_t end, uint64_t ms)
{
    size_t i = 0;

    while (i < end && (event_is_engine(d->records[i].sequence) ||
                       event_sequence_ms(d->records[i].sequence) < ms ||
                       d->records[i].stored_ms < ms)) {
        i++;
    }
    return i;
}

/* How many events of the first `end` records follow `r` in its channel, and
 * are older than `until_ms`. The index may not count one that is or was
 * damaged. */
static uint64_t count_later(const struct disk *d,
                            const struct disk_record *r,
                            size_t end,
                            uint64_t until_ms)
{
    uint64_t count = 0;

    while (++r < d->records + end) {
        count += has_window(r) && !r->damaged && r->mended_after == 0 &&
                 !may_be_from(r->sequence, until_ms);
    }
    return count;
}

/* A reader that the node has made wait gets the window as it was then. */
static void check_retained(struct check *c,
                           const struct world_node *n,
                           struct replay_wait wait,
                           const struct disk_record *r)
{
    const struct disk *d = &n->disk;
    bool followed = n->scrub.floors_edition == registry_edition(n->registry);
    size_t end = wait.from != 0 ? disk_find_place(d, wait.place + 1) : d->count;
    bool expired = count_later(d, r, end, UINT64_MAX) >= n->scrub.window_max;

    for (size_t i = 0; followed && i < c->gone->change_count; i++) {
        const struct gone_window *k = &c->gone->changes[i];

        expired |=
            k->change.before < k->change.after &&
            gone_known_ms(c, &k->known, n->index) != 0 &&
            count_later(d, r, first_since(d, end, k->wall_ms), k->wall_ms) >=
                k->change.before &&
            !excuse_harm(
                AFTER_OUTAGE,
                count_later(d, r, floor_end(d, k->wall_ms), k->wall_ms) <
                    k->change.before,
                "a node was away while a window changed") &&
            !k->contested;
    }
    if (expired) {
        check_wrong(c,
                    "node %zu replays %" PRIx64 "/%" PRIx64
                    ", which has expired",
                    n->index,
                    r->origin,
                    r->sequence);
    }
}

/* The page's oldest event is the first to expire. */
void gone_check_window(struct check *c,
                       size_t node,
                       const struct log_page_request *request,
                       const struct log_page *page)
{
    const struct world_node *n = &c->world->nodes[node];
    const struct disk_record *oldest = NULL;

    for (size_t i = 0; i < page->count; i++) {
        const struct disk_record *r =
            &n->disk.records[disk_find_place(&n->disk, page->records[i].place)];

        if (page->records[i].state == EVENT_RETAINED && has_window(r) &&
            (oldest == NULL || r < oldest)) {
            oldest = r;
        }
    }
    if (oldest != NULL) {
        check_retained(c, n, request->position.wait, oldest);
    }
}

/* A repair can bring back a record that has left the log, which then expires.
 * So does one that lies before all intact events of its namespace. */
void gone_blank(struct check *c,
                size_t node,
                const struct check_event *e,
                enum event_blank blank)
{
    const char *channel = world_channels[c->facts[e->number].channel];

    if (blank == EVENT_BLANK_ERASED
            ? !gone_may_be_erased(c, e)
            : world_rules_of(channel)->window_max == INDEX_UNLIMITED &&
                  !check_has_aged(c, e, WORLD_LOG_AGE_MS) && e->left == 0 &&
                  !(e->damaged != 0 && excuse_caution())) {
        check_wrong(c,
                    "node %zu has lost the content of event %" PRIu64,
                    node,
                    e->number);
    }
}

/* The shortest window that the channel has had since that time. */
static uint64_t shortest_window(const struct check *c,
                                size_t node,
                                uint64_t since_ms)
{
    uint64_t window = c->world->nodes[node].scrub.window_max;

    for (size_t i = 0; i < c->gone->change_count; i++) {
        const struct gone_window *k = &c->gone->changes[i];

        if (since_ms <= k->at_ms) {
            window = smaller(window, k->change.before);
        }
    }
    return window;
}

void gone_scrubbed(struct check *c, size_t node, const struct disk_record *r)
{
    const struct disk *d = &c->world->nodes[node].disk;
    const struct check_event *e = check_find(c, r->origin, r->sequence);
    uint64_t later = 0;

    if (e == NULL) {
        if (r->mended_after == 0 || r->blank != EVENT_BLANK_EXPIRED ||
            !excuse_caution()) {
            check_wrong(c, "node %zu scrubs a record of the source", node);
        }
        return;
    }
    gone_blank(c, node, e, r->blank);
    if (r->blank == EVENT_BLANK_ERASED) {
        gone_erased(c, node, e);
    }
    if (r->blank != EVENT_BLANK_EXPIRED || !has_window(r) ||
        check_has_aged(c, e, WORLD_LOG_AGE_MS)) {
        return;
    }
    for (const struct disk_record *at = r + 1; at < d->records + d->count;
         at++) {
        later += has_window(at);
    }
    if (later < shortest_window(c, node, c->facts[e->number].sent_ms) &&
        !excuse_harm(AFTER_CLOCK_JUMP,
                     later >= shortest_window(c, node, 0),
                     "a wrong clock has dated the change of a window")) {
        check_wrong(c,
                    "node %zu scrubs event %" PRIu64 ", which is in its window",
                    node,
                    e->number);
    }
}
