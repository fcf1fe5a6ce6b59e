/* SPDX-License-Identifier: Apache-2.0 */
/* The copies that a node holds: in a hash table by group, and in a list by
 * edition. Unlike base/container/map, the table finds all keys of a group.
 * Like that map, it grows by linear hashing, so no insert takes long. */
#include "base/alloc.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "cluster/resume/resume_private.h"

#include <stdlib.h>

#define SLOTS_PER_COPY 2

/* For the allocator, and for slots in the table and the heap. */
#define OVERHEAD_BYTES 32
#define PRINCIPAL_BYTES (sizeof(struct resume_principal) + OVERHEAD_BYTES)

static struct resume_copy **slot_of(const struct resume_store *s,
                                    struct resume_key key)
{
    uint64_t state = resume_homes_hash(key) ^ s->seed;
    size_t slot = splitmix_next(&state) & s->slot_mask;

    return &s->slots[slot < s->slot_count ? slot : slot & (s->slot_mask >> 1)];
}

struct resume_copy *resume_copy_next(const struct resume_store *s,
                                     struct resume_key key,
                                     const struct resume_copy *after)
{
    struct resume_copy *c = after != NULL ? after->next : *slot_of(s, key);

    while (c != NULL && (c->version.record.key.principal != key.principal ||
                         (c->version.record.key.subscription ^
                          key.subscription) > RESUME_RECORD_SIBLING_BITS)) {
        c = c->next;
    }
    return c;
}

struct resume_copy *resume_copy_find(const struct resume_store *s,
                                     struct resume_key key)
{
    struct resume_copy *c = NULL;

    do {
        c = resume_copy_next(s, key, c);
    } while (c != NULL &&
             c->version.record.key.subscription != key.subscription);
    return c;
}

static void insert(struct resume_store *s, struct resume_copy *c)
{
    struct resume_copy **slot = slot_of(s, c->version.record.key);

    c->next = *slot;
    *slot = c;
}

static void add_slot(struct resume_store *s)
{
    struct resume_copy **from;
    struct resume_copy *c;

    if (s->slot_count > s->slot_mask) {
        s->slots = alloc_array_resize(
            s->slots, 2 * s->slot_count, sizeof(struct resume_copy *));
        s->slot_mask = 2 * s->slot_mask + 1;
    }
    from = &s->slots[s->slot_count & (s->slot_mask >> 1)];
    c = *from;
    *from = s->slots[s->slot_count++] = NULL;
    for (struct resume_copy *next; c != NULL; c = next) {
        next = c->next;
        insert(s, c);
    }
}

static struct resume_copy *add(struct resume_store *s, struct resume_key key)
{
    struct resume_copy *c = alloc_zero(sizeof(*c));
    struct bytes name = bytes_of(&key.principal, sizeof(key.principal));

    s->copy_count++;
    while (s->slot_count < SLOTS_PER_COPY * s->copy_count) {
        add_slot(s);
    }
    c->version.record.key = key;
    insert(s, c);
    list_init(&c->change.node);
    list_init(&c->queue);
    heap_node_init(&c->review);
    c->principal = (struct resume_principal *)map_find(&s->principals, name);
    if (c->principal == NULL) {
        c->principal = map_add(&s->principals, sizeof(*c->principal), name);
        list_init(&c->principal->ended);
        s->stat.bytes += PRINCIPAL_BYTES;
    }
    return c;
}

/* `sign` is 1, or SIZE_MAX to subtract. */
static void count(struct resume_store *s, struct resume_copy *c, size_t sign)
{
    size_t bytes = sign * (sizeof(*c) + vector_bytes(c->at) + OVERHEAD_BYTES);

    s->stat.bytes += bytes;
    c->principal->bytes += bytes;
    if (c->version.record.state != RESUME_RECORD_REMOVED) {
        s->stat.records += sign;
        c->principal->records += sign;
    }
    if (c->mark != NULL) {
        s->stat.open_bytes += bytes;
        c->principal->open_bytes += bytes;
        c->mark->attached += sign;
    }
}

static void clear(struct resume_store *s, struct resume_copy *c)
{
    check(c->mark == NULL || c->mark->attached > 0);
    count(s, c, SIZE_MAX);
    list_remove(&c->queue);
    heap_remove(&s->reviews, &c->review);
    free(c->at);
}

static uint64_t next_edition(struct resume_store *s)
{
    s->file.used = true;
    resume_wake_file(s, RESUME_STORE_CHANGED);
    return ++s->edition;
}

static void touch(struct resume_store *s, struct resume_copy *c)
{
    c->change.edition = next_edition(s);
    list_remove(&c->change.node);
    list_push_back(&s->changes, &c->change.node);
}

void resume_copy_defer(struct resume_store *s, struct resume_copy *c)
{
    check(c->mark == NULL);
    heap_remove(&s->reviews, &c->review);
    heap_insert(&s->reviews,
                &c->review,
                smaller(s->wall_ms + RESUME_RECORD_HEARTBEAT_MS,
                        resume_copy_expiry_ms(&c->version.record) + 1));
}

struct resume_copy *resume_copy_set(struct resume_store *s,
                                    struct resume_copy *c,
                                    const struct resume_version *v,
                                    const struct vector *at,
                                    struct resume_mark *mark)
{
    check(mark == NULL || resume_record_is_open(&v->record));
    check(c == NULL || c->at != at);
    if (c == NULL) {
        c = add(s, v->record.key);
    } else {
        clear(s, c);
    }
    c->version = *v;
    c->at = vector_compact(at);
    c->mark = mark;
    count(s, c, 1);
    c->principal->claimed_ms =
        larger(c->principal->claimed_ms, resume_record_claim_ms(&v->record));
    if (resume_ended_bytes(c->principal) > resume_ended_bytes(s->largest)) {
        s->largest = c->principal;
    }
    if (mark == NULL) {
        list_push_back(&c->principal->ended, &c->queue);
        resume_copy_defer(s, c);
    }
    touch(s, c);
    return c;
}

void resume_copy_push(struct resume_store *s,
                      struct resume_copy *c,
                      uint64_t notify)
{
    touch(s, c);
    c->push_edition = s->edition;
    if (notify != 0 && notify != s->self->id && notify != c->notify) {
        /* While a link is missing, the earlier node may still need it too. */
        c->notify = c->notify == 0 || resume_homes_complete(s) != 0
                        ? notify
                        : RESUME_NOTIFY_ALL;
    }
    resume_wake_links(s);
}

/* A reader that has missed the copy's last change may have an earlier version
 * that still follows a mark, so it must start over. */
void resume_copy_delete(struct resume_store *s, struct resume_copy *c)
{
    struct resume_copy **link = slot_of(s, c->version.record.key);

    check(s->copy_count > 0);
    s->file.outdated |= c->change.edition > s->file.passed;
    s->forgotten = larger(s->forgotten, c->push_edition);
    list_each(node, &s->peers)
    {
        struct resume_peer *p = resume_peer_at(node);

        p->restarts |= c->push_edition > larger(p->synced, p->began);
    }
    while (*link != c) {
        link = &(*link)->next;
    }
    *link = c->next;
    s->copy_count--;
    clear(s, c);
    if (c->principal->bytes == 0) {
        check(c->principal->records == 0 && list_empty(&c->principal->ended));
        s->largest = s->largest == c->principal ? NULL : s->largest;
        s->stat.bytes -= PRINCIPAL_BYTES;
        map_delete(&s->principals, &c->principal->node);
    }
    list_remove(&c->change.node);
    free(c);
}

/* A mark lists all origins. A record lists either the nodes or the partitions
 * of its scope, and its client has confirmed nothing else. */
static void follow_mark(struct vector *at, const struct vector *mark)
{
    bool partitions = false;
    struct vector own;

    for (size_t i = 0; i < at->count; i++) {
        partitions |= event_is_engine(at->entries[i].sequence);
    }
    own.count = 0;
    for (size_t i = 0; i < mark->count; i++) {
        if (event_is_engine(mark->entries[i].sequence)
                ? vector_knows(at, mark->entries[i].origin)
                : !partitions) {
            own.entries[own.count++] = mark->entries[i];
        }
    }
    vector_merge(at, &own);
}

struct resume_version resume_copy_read(const struct resume_copy *c,
                                       struct vector *ret_at)
{
    struct resume_version v = c->version;
    bool marked = c->mark != NULL && c->mark->edition != 0;

    if (marked) {
        v.record.written_ms = larger(v.record.written_ms, c->mark->written_ms);
    }
    if (ret_at != NULL) {
        vector_copy(ret_at, c->at);
        if (marked && v.record.state == RESUME_RECORD_FOLLOWS) {
            follow_mark(ret_at, c->mark->at);
        }
    }
    return v;
}

/* An open subscription ended at the latest when its owner fell silent. A
 * removal lasts as long as the open record that it replaced could. */
uint64_t resume_copy_expiry_ms(const struct resume_record *record)
{
    return record->written_ms + record->window_ms +
           (record->state == RESUME_RECORD_ENDED ? 0
                                                 : RESUME_RECORD_HEARTBEAT_MS);
}

void resume_copy_rewind(struct resume_store *s, struct resume_change *place)
{
    check(place->edition == 0);
    list_remove(&place->node);
    list_push_back(s->changes.next, &place->node);
}

struct resume_copy *resume_copy_pass(struct resume_store *s,
                                     struct resume_change *place)
{
    check(place->edition == 0 && !list_empty(&place->node));
    for (struct list *n = place->node.next; n != &s->changes; n = n->next) {
        if (list_entry(n, struct resume_change, node)->edition != 0) {
            list_remove(&place->node);
            list_push_back(n->next, &place->node);
            return list_entry(n, struct resume_copy, change.node);
        }
    }
    return NULL;
}

struct resume_mark *resume_copy_mark(struct resume_peer *source,
                                     uint64_t owner,
                                     bool create)
{
    struct resume_mark *mark;

    list_each(node, &source->marks)
    {
        mark = list_entry(node, struct resume_mark, node);
        if (mark->owner == owner) {
            return mark;
        }
    }
    if (!create) {
        return NULL;
    }
    mark = alloc_zero(sizeof(*mark));
    mark->source = source;
    mark->owner = owner;
    list_push_back(&source->marks, &mark->node);
    return mark;
}

void resume_copy_set_mark(struct resume_store *s,
                          struct resume_mark *mark,
                          uint64_t written_ms,
                          const struct vector *at)
{
    check(mark->at != at);
    free(mark->at);
    mark->at = vector_compact(at);
    mark->written_ms = written_ms;
    mark->edition = next_edition(s);
    mark->stale = false;
}

void resume_copy_detach(struct resume_store *s,
                        struct resume_peer *source,
                        bool all)
{
    list_each_safe(node, &source->marks)
    {
        struct resume_mark *mark = list_entry(node, struct resume_mark, node);

        if (all || mark->stale) {
            mark->source = &s->former;
            list_remove(node);
            list_push_back(&s->former.marks, node);
        }
    }
    /* A running node takes one step here, and leaves the rest to its ticks. */
    while (resume_copy_detach_more(s) && s->file.loading) {
    }
}

bool resume_copy_detach_more(struct resume_store *s)
{
    size_t slots = smaller(s->slot_count, RESUME_PIECE_CHANGES);
    struct vector at;

    for (; slots > 0 && !list_empty(&s->former.marks); slots--) {
        s->detach_slot = (s->detach_slot + 1) % s->slot_count;
        for (struct resume_copy *c = s->slots[s->detach_slot]; c != NULL;
             c = c->next) {
            if (c->mark != NULL && c->mark->source == &s->former) {
                struct resume_version v = resume_copy_read(c, &at);

                (void)resume_copy_set(s, c, &v, &at, NULL);
            }
        }
    }
    list_each_safe(node, &s->former.marks)
    {
        struct resume_mark *mark = list_entry(node, struct resume_mark, node);

        if (mark->attached == 0) {
            list_remove(node);
            free(mark->at);
            free(mark);
        }
    }
    return !list_empty(&s->former.marks);
}

bool resume_copy_parse_position(struct bytes rest, struct vector *ret)
{
    struct vector_entry e;

    ret->count = 0;
    while (rest.len > 0) {
        if (!vector_take_entry(&rest, &e) ||
            !vector_set(ret, e.origin, e.sequence)) {
            return false;
        }
    }
    return true;
}
