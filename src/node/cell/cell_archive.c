/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing of a pass is stored. An erasure that is written twice does no harm.
 */
#include "src/node/cell/cell_archive.h"

#include "base/cleanup.h"
#include "base/splitmix.h"
#include "src/node/cell/cell_state.h"
#include "src/node/erasure/erasure_archive.h"

#include <inttypes.h>
#include <stdio.h>

#define BACKLOG_BYTES_MAX ((size_t)6 << 20)
#define QUEUE_BYTES ((size_t)64 << 10)
#define STEP_BYTES ((size_t)2 << 20) /* that a step reads */
#define SEEK_BYTES 1024              /* what finding a span counts for */
#define SETTLED_MS 600000            /* an older span rarely changes */
#define PASS_MS 60000
#define YIELD_MS 1000
#define BACKOFF_MS 10000

/* The `node` of an entry that a pass has written. */
#define FROM_ARCHIVE 0

void cell_archive_done(struct cell_archive *c)
{
    buffer_done(&c->spans);
    buffer_done(&c->known);
}

void cell_archive_doubt(struct cell_topic *t)
{
    t->archive.doubts = true;
    t->archive.end_span = 0;
}

static bool is_needed(struct cell_topic *t,
                      struct archive *a,
                      const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    const struct erasure old = erasure_archive_find(a, e->id, &room);

    return erasure_replaces(e, &old) &&
           !erasure_archive_has_expired(t->options.registry, e);
}

static bool has_room(const struct cell_topic *t, size_t bytes_max)
{
    struct registry *r = t->options.registry;

    return registry_archive_of(r)->waiting_bytes + t->mirror.news.len <
           bytes_max;
}

static bool admit(struct cell_topic *t,
                  uint64_t number,
                  const struct cell_entry *entry)
{
    struct registry *r = t->options.registry;
    struct registry_archive *a = registry_archive_of(r);
    const struct erasure e = erasure_decode(entry->key, entry->value);
    struct cell_archive *c = &t->archive;

    if (a == NULL || e.pattern.len == 0 ||
        registry_get(r, REGISTRY_KEY(ERASURE_PREFIX, e.id), NULL) != 0) {
        return true;
    }
    if (!is_needed(t, a->items, &e)) {
        return false;
    }
    if (t->parts[CELL_ENTRIES].caught_up && !c->rereads &&
        entry->node != FROM_ARCHIVE) {
        return true; /* a new one never waits */
    }
    t->ready_ms = t->now.mono_ms + CELL_START_MS;
    if (c->deferred == 0 && !has_room(t, BACKLOG_BYTES_MAX)) {
        c->deferred = number;
    }
    a->waiting_bytes +=
        c->deferred == 0 ? ERASURE_ENTRY_BYTES + entry->value.len : 0;
    return c->deferred == 0;
}

/* Writing a span can take seconds, and ranks can be equal. Without a long and
 * random wait, every node would write every span. */
static uint64_t yield_ms(const struct cell_topic *t)
{
    uint32_t random;

    if (t->repair_delay_ms == 0 || !t->parts[CELL_ENTRIES].caught_up) {
        return YIELD_MS + t->repair_delay_ms;
    }
    t->options.host.random(&random, sizeof(random));
    return BACKOFF_MS + random % BACKOFF_MS;
}

void cell_archive_take(struct cell_topic *t,
                       uint64_t number,
                       struct cell_record record)
{
    CLEANUP(buffer_wipe) struct buffer taken = {.cap = SIZE_MAX / 4};
    struct cell_archive *c = &t->archive;
    bool again = number < t->parts[CELL_ENTRIES].next;
    struct cell_entry e;

    (void)buffer_reserve(&taken, record.entries.len); /* no secret moves */
    while (cell_entry_take(&record.entries, &e)) {
        if (cell_entry_is_receipt(&e) &&
            e.stamp < t->parts[CELL_ENTRIES].first) {
            continue;
        }
        if (cell_entry_is_erasure(&e) ? admit(t, number, &e) : !again) {
            cell_entry_put(&taken, &e);
        }
        if (cell_entry_is_receipt(&e) && e.node != t->options.members->self) {
            c->yield_ms = t->now.mono_ms + yield_ms(t);
        }
    }
    record.entries = buffer_view(&taken);
    if (again) { /* an erasure does not need the rest of its group */
        record = (struct cell_record){~record.group, 0, true, record.entries};
    }
    cell_mirror_add(&t->mirror, number, &record);
}

/* The first read goes to the end, so that revocations and the histories of
 * sources do not wait for a backlog. Peers come first too, because they have
 * the exact form of this cell's erasures. */
uint64_t cell_archive_seek(struct cell_topic *t)
{
    const struct cell_part *p = &t->parts[CELL_ENTRIES];
    struct cell_archive *c = &t->archive;
    uint64_t from = larger(c->deferred, p->first);

    if (c->deferred == 0 || p->serial == 0) {
        return 0;
    }
    if (c->rereads) {
        c->rereads = false;
        return p->next;
    }
    if (!cell_state_is_current(p) || !has_room(t, BACKLOG_BYTES_MAX / 3) ||
        registry_archive_of(t->options.registry)->fetched_bytes > 0) {
        return 0;
    }
    c->deferred = 0;
    c->rereads = from < p->next;
    return c->rereads ? from : 0;
}

static struct cell_entry receipt_of(const struct cell_topic *t,
                                    char key[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(key,
                   REGISTRY_KEY_BYTES_MAX,
                   CELL_ENTRY_RECEIPT "%016" PRIx64,
                   t->archive.current.sum);
    return (struct cell_entry){
        t->archive.number, t->options.members->self, .key = bytes_text(key)};
}

static void go_to(struct cell_archive *c, uint64_t span)
{
    c->at = (struct archive_position){span << ARCHIVE_SPAN_BITS, 0};
}

/* The current span's sum is known. */
static void check_receipt(struct cell_topic *t)
{
    struct cell_archive *c = &t->archive;
    char key[REGISTRY_KEY_BYTES_MAX];
    bool has = map_find(&t->mirror.versions, receipt_of(t, key).key) != NULL;

    buffer_append(&c->spans, bytes_of(&c->current, sizeof(c->current)));
    go_to(c, c->current.span + has);
    c->stage = has ? CELL_ARCHIVE_SEEKS : CELL_ARCHIVE_WRITES;
    c->number = t->parts[CELL_ENTRIES].next;
    c->current.sum = 0;
}

static void seek_span(struct cell_topic *t, struct archive *a)
{
    struct cell_archive *c = &t->archive;
    struct cell_span s = {.span = c->at.time_ms >> ARCHIVE_SPAN_BITS};
    struct cell_span known = {0};

    if (!a->next_span(a, &s.span, &s.file_sum) || s.span >= c->end_span) {
        buffer_done(&c->known);
        c->known = c->spans;
        c->spans = (struct buffer){0};
        c->end_span = 0;
        return;
    }
    for (; c->known_at < c->known.len; c->known_at += sizeof(known)) {
        memcpy(&known, c->known.data + c->known_at, sizeof(known));
        if (known.span >= s.span) {
            break;
        }
    }
    if (known.span == s.span && known.file_sum == s.file_sum) {
        c->current = known;
        check_receipt(t);
    } else {
        c->current = s;
        c->stage = CELL_ARCHIVE_SUMS;
        go_to(c, s.span);
    }
}

/* Only some nodes have archived the form from before the survey, so it is left
 * out. The stamp is below that of the erasure's entry in any registry. */
static void visit_item(struct cell_topic *t,
                       struct archive *a,
                       struct bytes item)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const struct erasure e = erasure_archive_decode(item);
    bool surveyed = e.nodes.len > 0;

    if (e.pattern.len == 0 ||
        (!surveyed && erasure_archive_find(a, e.id, &room).nodes.len > 0)) {
        return;
    }
    t->archive.current.sum += splitmix_next(&(uint64_t){e.id}) >> surveyed;
    if (t->archive.stage == CELL_ARCHIVE_WRITES) {
        const char *key = REGISTRY_KEY(ERASURE_PREFIX, e.id);
        struct cell_entry entry = {2U + surveyed,
                                   FROM_ARCHIVE,
                                   bytes_text(key),
                                   bytes_from(item, sizeof(e.id))};

        if (erasure_make_foreign(entry.key, entry.value, &room)) {
            entry.value = buffer_view(&room);
        }
        cell_entry_put(&t->queue, &entry);
    }
}

/* Returns its bytes. The archive reports an error, and the next pass retries.
 */
static size_t visit_page(struct cell_topic *t, struct archive *a)
{
    CLEANUP(buffer_done) struct buffer items = {.cap = ARCHIVE_PAGE_BYTES_MAX};
    struct cell_archive *c = &t->archive;
    char key[REGISTRY_KEY_BYTES_MAX];
    struct bytes item;

    if (a->read_span(a, &c->at, &items) != 0) {
        c->end_span = 0;
        return 0;
    }
    for (struct bytes rest = buffer_view(&items);
         bytes_take_blob(&rest, &item);) {
        visit_item(t, a, item);
    }
    if (c->at.time_ms >> ARCHIVE_SPAN_BITS == c->current.span) {
        return items.len;
    }
    if (c->stage == CELL_ARCHIVE_SUMS) {
        check_receipt(t);
    } else {
        const struct cell_entry receipt = receipt_of(t, key);

        cell_entry_put(&t->queue, &receipt);
        c->stage = CELL_ARCHIVE_SEEKS;
    }
    return items.len;
}

static void begin_pass(struct cell_topic *t)
{
    struct cell_archive *c = &t->archive;
    uint64_t settled_ms = t->now.wall_ms - smaller(t->now.wall_ms, SETTLED_MS);

    c->end_span = c->doubts ? UINT64_MAX : settled_ms >> ARCHIVE_SPAN_BITS;
    c->doubts = false;
    c->pass_ms = t->now.mono_ms + PASS_MS;
    c->yield_ms = larger(c->yield_ms, t->now.mono_ms + t->repair_delay_ms);
    c->stage = CELL_ARCHIVE_SEEKS;
    c->known_at = 0;
    buffer_done(&c->spans);
    buffer_init(&c->spans, SIZE_MAX / 4);
    go_to(c, 0);
}

void cell_archive_collect(struct cell_topic *t)
{
    const struct registry_archive *a = registry_archive_of(t->options.registry);
    struct cell_archive *c = &t->archive;

    /* A node with a backlog has incomplete spans. */
    if (a == NULL || c->deferred != 0 || c->rereads) {
        return;
    }
    if (c->end_span == 0 && (c->doubts || t->now.mono_ms >= c->pass_ms)) {
        begin_pass(t);
    }
    for (size_t bytes = 0;
         c->end_span != 0 && bytes < STEP_BYTES && t->queue.len < QUEUE_BYTES;
         bytes += SEEK_BYTES) {
        if (c->stage != CELL_ARCHIVE_SEEKS) {
            bytes += visit_page(t, a->items);
        } else if (t->now.mono_ms >= c->yield_ms) {
            seek_span(t, a->items);
        } else {
            break;
        }
    }
}
