/* SPDX-License-Identifier: Apache-2.0 */
/* Stored as: u64 channels, the vectors start and since, u16 count and that many
 * gaps, u16 count and that many parked events. A vector is a blob with a
 * cursor's text. */
#include "src/node/sink/sink_ledger.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"

#include <stdlib.h>
#include <string.h>

/* Of the vectors of all gaps. It is what one gap has at most, and keeps the
 * ledger below 48 KB. */
#define GAP_ENTRIES_MAX ((size_t)2 * VECTOR_ORIGINS_MAX)

static bool covers(const struct vector *v, struct vector_entry event)
{
    return v != NULL && vector_get(v, event.origin) >= event.sequence;
}

static void expand(const struct vector *compact, struct vector *ret)
{
    ret->count = 0;
    if (compact != NULL) {
        vector_copy(ret, compact);
    }
}

static void replace(struct vector **compact, const struct vector *v)
{
    free(*compact);
    *compact = vector_compact(v);
}

/* vector_merge() alone would not raise a listed origin to the other's floor. */
static void include(struct vector **compact, const struct vector *other)
{
    struct vector v;

    expand(*compact, &v);
    for (size_t i = 0; i < v.count; i++) {
        uint64_t origin = v.entries[i].origin;

        (void)vector_raise(&v, origin, vector_get(other, origin));
    }
    vector_merge(&v, other);
    replace(compact, &v);
}

static void include_event(struct vector **compact, struct vector_entry event)
{
    struct vector v;

    expand(*compact, &v);
    (void)vector_raise(&v, event.origin, event.sequence);
    replace(compact, &v);
}

static void limit(struct vector **compact, const struct vector *other)
{
    struct vector v;

    expand(*compact, &v);
    vector_limit(&v, other);
    replace(compact, &v);
}

/* A full vector may have had no room for an origin. */
static bool is_full(const struct vector *v)
{
    return v != NULL && v->count == VECTOR_ORIGINS_MAX;
}

static uint64_t hash_of(struct bytes channel)
{
    return channel.len > 0 ? hash_checksum(channel) | 1 : 0;
}

void sink_ledger_done(struct sink_ledger *l)
{
    for (size_t i = 0; i < l->gap_count; i++) {
        free(l->gaps[i].from);
        free(l->gaps[i].to);
    }
    free(l->start);
    free(l->since);
    free(l->earlier);
    free(l->listed);
    free(l->parked);
    *l = (struct sink_ledger){0};
}

void sink_ledger_start(struct sink_ledger *l, const struct vector *at)
{
    replace(&l->start, at);
    sink_ledger_forget(l, at);
}

void sink_ledger_forget(struct sink_ledger *l, const struct vector *at)
{
    include(&l->since, at);
    l->changed = true;
}

void sink_ledger_follow(struct sink_ledger *l, const struct vector *present)
{
    replace(&l->earlier, present);
}

void sink_ledger_resume(struct sink_ledger *l, const struct vector *at)
{
    if (is_full(l->since)) {
        replace(&l->since, at);
    }
    limit(&l->start, at);
    limit(&l->since, at);
    for (size_t i = 0; i < l->gap_count; i++) {
        limit(&l->gaps[i].to, at);
    }
    l->changed = true;
}

static void forget_oldest_gap(struct sink_ledger *l)
{
    sink_ledger_forget(l, l->gaps[0].to);
    free(l->gaps[0].from);
    free(l->gaps[0].to);
    memmove(l->gaps, l->gaps + 1, --l->gap_count * sizeof(l->gaps[0]));
}

static size_t gap_entries(const struct sink_ledger *l)
{
    size_t count = 0;

    for (size_t i = 0; i < l->gap_count; i++) {
        count += l->gaps[i].from->count + l->gaps[i].to->count;
    }
    return count;
}

static void add_gap(struct sink_ledger *l, struct sink_ledger_gap gap)
{
    if (l->gap_count == SINK_LEDGER_GAPS_MAX) {
        forget_oldest_gap(l);
    }
    l->gaps[l->gap_count++] = gap;
    include(&l->listed, gap.to);
    while (gap_entries(l) > GAP_ENTRIES_MAX) {
        forget_oldest_gap(l);
    }
}

/* Whether an earlier run may have delivered an event of the gap. */
static bool was_reachable(const struct sink_ledger *l,
                          const struct vector *from,
                          const struct vector *to)
{
    for (size_t i = 0; l->earlier != NULL && i < to->count; i++) {
        struct vector_entry e = to->entries[i];

        if (vector_get(from, e.origin) <
            smaller(e.sequence, vector_get(l->earlier, e.origin))) {
            return true;
        }
    }
    return false;
}

void sink_ledger_gap(struct sink_ledger *l,
                     const struct vector *from,
                     const struct vector *to,
                     struct bytes channel)
{
    struct sink_ledger_gap gap = {.from = vector_compact(from),
                                  .to = vector_compact(to),
                                  .channel = hash_of(channel),
                                  .unsure = was_reachable(l, from, to)};

    add_gap(l, gap);
    l->changed = true;
}

static size_t find_parked(const struct sink_ledger *l, struct vector_entry e)
{
    size_t i = 0;

    while (i < l->parked_count && (l->parked[i].sequence != e.sequence ||
                                   l->parked[i].origin != e.origin)) {
        i++;
    }
    return i;
}

static void remove_parked(struct sink_ledger *l, size_t i)
{
    ARRAY_REMOVE(l->parked, l->parked_count--, i);
    l->changed = true;
}

static void add_parked(struct sink_ledger *l, struct vector_entry e)
{
    if (l->parked == NULL) {
        l->parked =
            alloc_array_zero(SINK_LEDGER_PARKED_MAX, sizeof(l->parked[0]));
    }
    if (l->parked_count == SINK_LEDGER_PARKED_MAX) {
        include_event(&l->since, l->parked[0]);
        remove_parked(l, 0);
    }
    l->parked[l->parked_count++] = e;
    include_event(&l->listed, e);
}

void sink_ledger_parked(struct sink_ledger *l, const struct event *event)
{
    struct vector_entry e = {event->origin, event->sequence};

    if (event->channel.len > 0 && find_parked(l, e) == l->parked_count) {
        add_parked(l, e);
        l->changed = true;
    }
}

static bool in_gap(const struct sink_ledger_gap *gap,
                   struct vector_entry e,
                   struct bytes channel)
{
    return covers(gap->to, e) && !covers(gap->from, e) &&
           (gap->channel == 0 || gap->channel == hash_of(channel));
}

/* An event can be delivered from within a gap: the second reader of a blocked
 * channel may still find what the first has skipped. */
void sink_ledger_delivered(struct sink_ledger *l, const struct event *event)
{
    struct vector_entry e = {event->origin, event->sequence};
    size_t parked;

    if (!covers(l->listed, e) && !is_full(l->listed)) {
        return;
    }
    parked = find_parked(l, e);
    if (parked < l->parked_count) {
        remove_parked(l, parked);
    }
    for (size_t i = 0; i < l->gap_count; i++) {
        if (!l->gaps[i].unsure && in_gap(&l->gaps[i], e, event->channel)) {
            l->gaps[i].unsure = l->changed = true;
        }
    }
}

enum sink_ledger_entry sink_ledger_find(const struct sink_ledger *l,
                                        struct vector_entry event,
                                        struct bytes channel)
{
    if (find_parked(l, event) < l->parked_count) {
        return SINK_LEDGER_PARKED;
    }
    if (covers(l->start, event)) {
        return SINK_LEDGER_BEFORE_START;
    }
    for (size_t i = l->gap_count; i-- > 0;) {
        if (in_gap(&l->gaps[i], event, channel)) {
            return l->gaps[i].unsure ? SINK_LEDGER_GAP_UNSURE : SINK_LEDGER_GAP;
        }
    }
    return covers(l->since, event) || is_full(l->since) ? SINK_LEDGER_FORGOTTEN
                                                        : SINK_LEDGER_DELIVERED;
}

static void print_vector(const struct vector *v, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CURSOR_TEXT_MAX};

    if (v != NULL) {
        cursor_print(v, &text);
    }
    buffer_blob(out, buffer_view(&text));
}

void sink_ledger_print(const struct sink_ledger *l, struct buffer *out)
{
    buffer_u64(out, l->channels);
    print_vector(l->start, out);
    print_vector(l->since, out);
    buffer_u16(out, (uint16_t)l->gap_count);
    for (size_t i = 0; i < l->gap_count; i++) {
        print_vector(l->gaps[i].from, out);
        print_vector(l->gaps[i].to, out);
        buffer_u64(out, l->gaps[i].channel);
        buffer_u8(out, l->gaps[i].unsure);
    }
    buffer_u16(out, (uint16_t)l->parked_count);
    vector_put_entries(out, l->parked, l->parked_count);
}

static bool take_vector(struct bytes *rest, struct vector **ret)
{
    struct bytes text;
    struct vector v;

    v.count = 0;
    if (!bytes_take_blob(rest, &text) ||
        (text.len > 0 && cursor_parse(text, &v) != 0)) {
        return false;
    }
    *ret = vector_compact(&v);
    return true;
}

static bool take_gap(struct bytes *rest, struct sink_ledger *l)
{
    struct sink_ledger_gap gap = {0};
    uint8_t unsure;

    if (!take_vector(rest, &gap.from) || !take_vector(rest, &gap.to) ||
        !bytes_take_u64(rest, &gap.channel) || !bytes_take_u8(rest, &unsure)) {
        free(gap.from);
        free(gap.to);
        return false;
    }
    gap.unsure = unsure != 0;
    add_gap(l, gap);
    return true;
}

static bool take_parked(struct bytes *rest, struct sink_ledger *l)
{
    struct vector_entry e;

    if (!vector_take_entry(rest, &e)) {
        return false;
    }
    add_parked(l, e);
    return true;
}

static bool take_list(struct bytes *rest,
                      struct sink_ledger *l,
                      bool (*take)(struct bytes *rest, struct sink_ledger *l))
{
    uint16_t count;
    bool whole = bytes_take_u16(rest, &count);

    for (size_t i = 0; whole && i < count; i++) {
        whole = take(rest, l);
    }
    return whole;
}

bool sink_ledger_parse(struct bytes text, struct sink_ledger *ret)
{
    bool whole =
        bytes_take_u64(&text, &ret->channels) &&
        take_vector(&text, &ret->start) && take_vector(&text, &ret->since) &&
        take_list(&text, ret, take_gap) && take_list(&text, ret, take_parked);

    if (!whole) {
        sink_ledger_done(ret);
    }
    return whole;
}
