/* SPDX-License-Identifier: Apache-2.0 */
/* The table has a row for every namespace, so it never displaces one. */
#include "tests/sim/cluster_names.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/index/index_window.h"
#include "tests/sim/cluster_disk.h"

#include <stdlib.h>

#define FEW_ROWS 16
#define OVERFLOW_ONE_IN 3 /* disks */

bool names_overflow(uint64_t identity)
{
    return identity % OVERFLOW_ONE_IN == 0;
}

void names_init(struct disk_names *n, uint64_t identity)
{
    gone_table_init(&n->table,
                    identity,
                    names_overflow(identity) ? FEW_ROWS : SIZE_MAX,
                    SIZE_MAX);
}

void names_done(struct disk_names *n)
{
    gone_table_done(&n->table);
    free(n->told);
}

static void copy_rows(struct gone_table_rows *to,
                      const struct gone_table_rows *from)
{
    for (size_t i = 0; i < from->count; i++) {
        gone_table_load(to, from->words + i * from->width);
    }
    to->hand = from->hand;
}

void names_copy(struct disk_names *to, const struct disk_names *from)
{
    *to = (struct disk_names){.named_low = from->named_low,
                              .unnamed = from->unnamed};
    names_init(to, from->table.seed);
    copy_rows(&to->table.names, &from->table.names);
    copy_rows(&to->table.spaces, &from->table.spaces);
}

static uint64_t unnamed(const struct disk *d, uint64_t origin)
{
    uint64_t nameless = vector_get(&d->nameless, origin);

    return larger(vector_get(&d->gone.unnamed, origin),
                  nameless > vector_get(&d->gone.named_low, origin) ? nameless
                                                                    : 0);
}

static void raise_unnamed(struct disk *d, uint64_t origin, uint64_t sequence)
{
    check(vector_raise(
        &d->gone.unnamed, origin, larger(sequence, unnamed(d, origin))));
}

void names_restart(struct disk *d)
{
    for (size_t i = 0; i < d->low.count; i++) {
        raise_unnamed(d, d->low.entries[i].origin, 0);
    }
    vector_merge(&d->gone.named_low, &d->low);
    d->gone.told_count = 0;
}

static void note_space(struct disk *d,
                       struct bytes name,
                       const struct disk_record *r)
{
    (void)gone_table_note_space(&d->gone.table,
                                gone_table_space_key(name, r->origin),
                                (struct vector_entry){r->origin, r->sequence});
}

void names_note(struct disk *d, const struct disk_record *r)
{
    struct bytes channel = bytes_of(r->channel, r->channel_len);
    struct bytes rest = bytes_from(channel, 1);
    struct bytes name;

    if (!r->gone) {
        (void)gone_table_note(&d->gone.table,
                              channel,
                              (struct vector_entry){r->origin, r->sequence},
                              d->visible.all
                                  ? UINT64_MAX
                                  : vector_get(&d->visible.vector, r->origin));
    } else if (rest.len == 0) {
        raise_unnamed(d, r->origin, r->sequence);
    }
    while (r->gone && rest.len > 0 && bytes_split(&rest, '/', &name)) {
        note_space(d, name, r);
    }
}

bool names_after(const struct disk *d,
                 struct bytes name,
                 struct vector_entry after)
{
    return name.len <= 1 || after.sequence < unnamed(d, after.origin) ||
           event_epoch(after.sequence) <
               event_epoch(vector_get(&d->have, after.origin)) ||
           after.sequence < gone_table_last(&d->gone.table, name, after.origin);
}

static bool knows(const struct disk *d, const struct hole *range)
{
    return range->until <= vector_get(&d->low, range->origin) &&
           !event_is_engine(range->until);
}

void names_describe(const struct disk *d,
                    const struct hole *range,
                    struct gone_spaces *ret)
{
    if (knows(d, range)) {
        ret->others = unnamed(d, range->origin);
        gone_table_list(&d->gone.table, range, ret);
    }
}

struct gone_table_run names_run(const struct disk *d,
                                const struct replication_record *hole)
{
    struct gone_table_run run = {.range = {.origin = hole->origin,
                                           .after = hole->predecessor,
                                           .until = hole->sequence},
                                 .len = 1,
                                 .channel = EVENT_GONE_ANY};
    size_t count;
    struct bytes *names = index_window_names(d->index, &count);

    if (knows(d, &run.range)) {
        gone_table_name(
            &d->gone.table, names, count, unnamed(d, hole->origin), &run);
    }
    free(names);
    return run;
}

static struct peer_gap *told_of(struct disk_names *n, uint64_t origin)
{
    for (size_t i = 0; i < n->told_count; i++) {
        if (n->told[i].origin == origin) {
            return &n->told[i];
        }
    }
    n->told = alloc_resize(n->told, ++n->told_count * sizeof(*n->told));
    n->told[n->told_count - 1] = (struct peer_gap){.origin = origin};
    return &n->told[n->told_count - 1];
}

void names_expect(struct disk *d, const struct peer_gap *gap)
{
    struct peer_gap *told = told_of(&d->gone, gap->origin);

    if (gap->spaces.count > 0 && gap->to >= told->to) {
        *told = *gap;
    }
}

void names_skip(struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct peer_gap *told = told_of(&d->gone, origin);
    const struct gone_spaces *s = &told->spaces;
    uint64_t have = vector_get(&d->have, origin);

    if (sequence > told->to) {
        return;
    }
    raise_unnamed(
        d, origin, s->others > have ? smaller(s->others, sequence) : 0);
    check(vector_raise(&d->gone.named_low, origin, sequence));
    for (size_t i = 0; i < s->count; i++) {
        const struct vector_entry last = {origin,
                                          smaller(s->lasts[i], sequence)};

        if (last.sequence > have) {
            (void)gone_table_note_space(&d->gone.table, s->keys[i], last);
        }
    }
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->damaged) {
            raise_unnamed(d, origin, have);
        } else if (r->origin == origin && !r->gone) {
            note_space(d, event_namespace(bytes_text(r->channel)), r);
        }
    }
}
