/* SPDX-License-Identifier: Apache-2.0 */
/* A pass takes no time, but begins some turns after an erasure. */
#include "tests/sim/cluster_scrub.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "tests/sim/cluster_base.h"
#include "tests/sim/cluster_blank.h"
#include "tests/sim/cluster_mend.h"
#include "tests/sim/cluster_pages.h"
#include "tests/sim/cluster_world.h"

#define PASS_MS_MAX 6000 /* between two regular passes */
#define URGENT_ONE_IN 20 /* turns */
#define THIN_ONE_IN 30   /* turns */
#define ENDED_MS 16000   /* for which an erased value keeps its record */
#define GRACE_MS 8000    /* for which an expired event keeps its content */

struct log_window scrub_window(struct registry *r)
{
    const struct world_namespace *space = &world_namespaces[SCRUB_NAMESPACE];
    CLEANUP(buffer_done) struct buffer value = {.cap = sizeof(uint64_t)};
    struct log_window w = {.name_space = bytes_text(space->name),
                           .channel = {.events_max = space->window_max,
                                       .bytes_max = INDEX_UNLIMITED},
                           .age_max_ms = INDEX_UNLIMITED};

    if (registry_get(r, SCRUB_WINDOW_KEY, &value) != 0) {
        struct bytes rest = buffer_view(&value);

        check(bytes_take_u64(&rest, &w.channel.events_max));
    }
    return w;
}

/* As log_window_since(). */
static uint64_t since_ms(const struct disk *d, const struct disk_record *r)
{
    uint64_t taken_ms = log_taken_ms(&d->taken, r->place);

    return event_is_engine(r->sequence)
               ? taken_ms
               : smaller(event_sequence_ms(r->sequence), taken_ms);
}

static uint64_t last_place_before(const struct disk *d, uint64_t ms)
{
    for (size_t i = 0; i < d->count; i++) {
        if (!d->records[i].damaged && since_ms(d, &d->records[i]) >= ms) {
            return d->records[i].place - 1;
        }
    }
    return d->last_place;
}

/* As log_floor_apply(). */
static void apply_floors(struct scrub *s, struct disk *d)
{
    AUTO_FREE struct index_floor *located =
        alloc_zero((s->floors.count + 1) * sizeof(*located));

    s->floor_state = (struct log_floor_state){.last_place = d->last_place};
    for (size_t i = 0; i < s->floors.count; i++) {
        const struct log_floor *f = &s->floors.items[i];

        located[i] = (struct index_floor){
            .name_space = f->window.name_space,
            .window = f->window.channel,
            .last_place = last_place_before(d, f->until_ms)};
        s->floor_state.open |= located[i].last_place >= d->last_place;
    }
    index_window_floors(d->index, located, s->floors.count);
}

static void tell_progress(struct scrub *s)
{
    s->progress.blanked = s->erasures->added_edition <= s->blanked
                              ? s->erasures->edition
                              : s->blanked;
}

void scrub_follow(struct world_node *n)
{
    struct scrub *s = &n->scrub;
    struct log_window w;

    if (s->erasures == NULL ||
        (s->window_max > 0 &&
         s->floors_edition == registry_edition(n->registry))) {
        return;
    }
    if (registry_changed(n->registry, FLOOR_PREFIX, &s->floors_edition)) {
        floor_list_read(&s->floors, n->registry);
        apply_floors(s, &n->disk);
    }
    w = scrub_window(n->registry);
    if (w.channel.events_max != s->window_max) {
        s->window_max = w.channel.events_max;
        index_window_set(n->disk.index,
                         &(struct index_change){w.name_space, w.channel, 0},
                         1);
    }
    erasure_table_follow(s->erasures, n->registry);
    tell_progress(s);
}

void scrub_begin(struct world_node *n)
{
    if (n->world->erases) {
        n->scrub.erasures = erasure_table_new(n->run);
        n->scrub.copies =
            (struct erasure_copies){.table = n->scrub.erasures,
                                    .registry = n->registry,
                                    .log = pages_lookup(&n->disk)};
        scrub_follow(n);
    }
}

void scrub_end(struct world_node *n)
{
    erasure_table_free(n->scrub.erasures);
    floor_list_done(&n->scrub.floors);
    n->scrub = (struct scrub){0};
}

void scrub_repairing(struct world_node *n)
{
    if (n->scrub.erasures != NULL) {
        n->scrub.blanked = 0;
        tell_progress(&n->scrub);
    }
}

static bool is_erased(void *node, const struct disk_record *r)
{
    const struct erasure_event event = {bytes_of(r->channel, r->channel_len),
                                        r->origin,
                                        r->sequence,
                                        r->key_digest,
                                        0};
    struct world_node *n = node;

    n->has_news |=
        erasure_copies_erase(&n->scrub.copies,
                             &(struct event){.channel = event.channel,
                                             .origin = r->origin,
                                             .sequence = r->sequence,
                                             .key_digest = r->key_digest},
                             world_moment(n->world, n->index).wall_ms);
    return erasure_table_covers(n->scrub.erasures, &event);
}

/* Nobody is owed an expired event. */
static bool is_due(void *node, const struct disk_record *r)
{
    struct world_node *n = node;

    return since_ms(&n->disk, r) + GRACE_MS <
               world_moment(n->world, n->index).wall_ms &&
           r->sequence <= vector_get(&n->walked, r->origin);
}

static void blanked(void *node, const struct disk_record *r)
{
    const struct world_node *n = node;
    const struct world_watcher *watcher = &n->world->watcher;

    watcher->scrubbed(watcher->context, n->index, r);
}

static void mark_pattern(void *index, const struct erasure *e)
{
    struct bytes prefix = e->pattern;

    prefix.len -= prefix.data[prefix.len - 1] == '*';
    index_window_mark_pattern(index, INDEX_TO_SCRUB, prefix, 1);
}

static void pass(struct world_node *n)
{
    struct scrub *s = &n->scrub;
    struct disk *d = &n->disk;

    erasure_table_since(s->erasures, s->begun, mark_pattern, d->index);
    s->begun = s->blanked = s->erasures->edition;
    blank_marked(d,
                 &(struct blank_rules){.is_erased = is_erased,
                                       .is_due = is_due,
                                       .blanked = blanked,
                                       .context = n});
    s->pass_ms = n->world->now_ms + world_below(n->world, PASS_MS_MAX);
    tell_progress(s);
}

/* The first place of an event that some node lacks, or some linked node. */
static uint64_t first_lacked(struct world_node *n, bool linked)
{
    uint64_t place = n->disk.last_place + 1;

    for (size_t i = 0; i < n->world->count; i++) {
        const struct world_node *peer = &n->world->nodes[i];
        struct hub_link_stat stat;

        hub_link_stat(n->hub, peer->identity, &stat);
        if (peer != n && (stat.open || !linked)) {
            place = smaller(place, disk_seek(&n->disk, &peer->disk.have));
        }
    }
    return place;
}

/* From a linked peer's disk, without the protocol. False: none has it. */
static bool mend_directly(struct world_node *n, struct disk_record *r)
{
    for (size_t i = 0; i < n->world->count; i++) {
        const struct world_node *peer = &n->world->nodes[i];
        const struct disk_record *copy =
            base_intact(&peer->disk, r->origin, r->sequence);
        struct hub_link_stat stat;
        struct record record;

        hub_link_stat(n->hub, peer->identity, &stat);
        if (copy != NULL && stat.open) {
            check(record_decode(bytes_of(copy->bytes, copy->len), &record) ==
                  0);
            scrub_repairing(n);
            disk_mend(&n->disk, r, &record);
            return true;
        }
    }
    return false;
}

static bool is_value(const struct disk_record *r)
{
    for (size_t i = WORLD_CHANNELS; i < WORLD_ALL_CHANNELS; i++) {
        if (bytes_equal_text(bytes_of(r->channel, r->channel_len),
                             world_channels[i])) {
            return true;
        }
    }
    return false;
}

/* A damaged record of the base that no member has is given up. */
static void mend_values(struct world_node *n)
{
    struct disk *d = &n->disk;

    for (size_t i = d->base.count; i-- > 0;) {
        struct disk_record *r = &d->base.records[i];

        if (r->damaged && !mend_directly(n, r) && hub_values_complete(n->hub)) {
            disk_delete(d, r);
        }
    }
    for (size_t i = 0; i < d->count; i++) {
        struct disk_record *r = &d->records[i];

        if (r->damaged && is_value(r) && mend_overlooks(d, r)) {
            (void)mend_directly(n, r);
        }
    }
}

void scrub_values(struct world_node *n)
{
    struct disk *d = &n->disk;
    struct vector settled;
    bool drops;
    uint64_t until;

    if (n->world->keeps_values) {
        index_ended_tick(
            d->index,
            (struct index_ended_time){
                .wall_ms = world_moment(n->world, n->index).wall_ms,
                .keep_ms = ENDED_MS,
                .complete = hub_values_complete(n->hub)});
    }
    if (!n->world->keeps_values || d->fault != DISK_GOOD ||
        world_below(n->world, THIN_ONE_IN) != 0) {
        return;
    }
    mend_values(n);
    hub_values_settled(n->hub, &settled);
    d->base.removals_from = disk_seek(d, &settled);
    vector_copy(&d->base.members, &d->expected);
    drops = world_below(n->world, 2) == 0;
    until = first_lacked(n, drops);
    until -= world_below(n->world, smaller(until, d->window_max));
    for (size_t i = 0; i < d->count && d->records[i].place < until; i++) {
        struct disk_record *r = &d->records[i];

        if (r->damaged || r->gone ||
            index_latest_role(d->index,
                              bytes_of(r->channel, r->channel_len),
                              r->place) != INDEX_OUTDATED) {
            continue;
        }
        if (drops) {
            base_drop(d, r);
        } else if (r->blank == EVENT_NOT_BLANK) {
            disk_blank(r, EVENT_BLANK_EXPIRED);
        }
    }
}

void scrub_step(struct world_node *n)
{
    struct scrub *s = &n->scrub;

    if (s->erasures == NULL) {
        return;
    }
    if (s->floor_state.open &&
        s->floor_state.last_place != n->disk.last_place) {
        apply_floors(s, &n->disk);
    }
    if (n->disk.fault == DISK_GOOD &&
        (n->world->now_ms >= s->pass_ms ||
         (s->blanked < s->erasures->added_edition &&
          world_below(n->world, URGENT_ONE_IN) == 0))) {
        pass(n);
    }
}
