/* SPDX-License-Identifier: Apache-2.0 */
/* Expiry and eviction. Each node deletes from its own copies without telling
 * the others, so a wrong clock or a small limit harms only that node. An
 * attached copy is never deleted, because its writer would not send it again.
 */
#include "base/larger.h"
#include "cluster/resume/resume_private.h"

/* Links and the file get this long to read a change before it is evicted. */
#define AGE_MS 1000

/* A principal with more than this part of the ended records loses its own
 * first. */
#define LARGE_PART 16

/* Whether every node has the copies that belong to it. */
static bool is_settled(const struct resume_store *s)
{
    list_each(node, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(node);

        if (p != s->self && p->complete != s->view) {
            return false;
        }
    }
    return resume_homes_complete(s) != 0;
}

/* A lookup or an earlier view has left the copy here, or its owner still runs
 * and has not sent it again. */
static bool is_surplus(const struct resume_store *s,
                       const struct resume_version *v)
{
    struct resume_peer *writer = resume_homes_find(s, v->node);

    return (writer != s->self && !resume_homes_include(s, v, s->self->id)) ||
           (writer != NULL && resume_record_is_open(&v->record) &&
            resume_copy_mark(writer, v->record.owner, false) != NULL);
}

static void review(struct resume_store *s, struct resume_copy *c)
{
    const struct resume_record *r = &c->version.record;
    uint64_t due_ms = resume_copy_expiry_ms(r);
    bool surplus = is_surplus(s, &c->version);

    check(c->mark == NULL);
    if (s->wall_ms > due_ms) {
        due_ms += larger(r->window_ms, RESUME_RECORD_GRACE_MS);
        list_remove(&c->queue);
        list_push_back(&s->expired, &c->queue);
    }
    if (s->wall_ms > due_ms || (surplus && is_settled(s))) {
        if (c->change.edition <= s->aged) {
            resume_copy_delete(s, c);
            return;
        }
        due_ms = s->wall_ms + AGE_MS;
    } else if (surplus) {
        due_ms = smaller(due_ms, s->wall_ms + RESUME_RECORD_HEARTBEAT_MS);
    }
    heap_remove(&s->reviews, &c->review);
    heap_insert(&s->reviews, &c->review, due_ms + 1);
}

static struct resume_copy *next_to_evict(struct resume_store *s)
{
    struct resume_copy *c;

    if (!list_empty(&s->expired)) {
        return list_entry(s->expired.next, struct resume_copy, queue);
    }
    if (s->largest != NULL && !list_empty(&s->largest->ended) &&
        resume_ended_bytes(s->largest) >
            (s->stat.bytes - s->stat.open_bytes) / LARGE_PART) {
        return list_entry(s->largest->ended.next, struct resume_copy, queue);
    }
    do {
        c = resume_copy_pass(s, &s->oldest);
    } while (c != NULL && c->mark != NULL);
    if (c != NULL) {
        list_remove(&s->oldest.node);
        list_push_back(&c->change.node, &s->oldest.node);
    }
    return c;
}

static bool evict(struct resume_store *s)
{
    struct resume_copy *c =
        s->stat.bytes > s->bytes_max ? next_to_evict(s) : NULL;

    if (c == NULL || c->change.edition > s->aged) {
        return false;
    }
    check(c->mark == NULL);
    s->stat.evicted += list_empty(&s->expired) &&
                       c->version.record.state != RESUME_RECORD_REMOVED;
    resume_copy_delete(s, c);
    return true;
}

bool resume_room_tick(struct resume_store *s, struct moment now)
{
    s->wall_ms = now.wall_ms;
    if (now.mono_ms >= s->aging_ms + AGE_MS) {
        s->aged = s->aging;
        s->aging = s->edition;
        s->aging_ms = now.mono_ms;
    }
    for (size_t i = 0; i < RESUME_PIECE_CHANGES; i++) {
        struct heap_node *first = heap_first(&s->reviews);

        if (first != NULL && first->due <= now.wall_ms) {
            review(s, list_entry(first, struct resume_copy, review));
        } else if (!evict(s)) {
            return false;
        }
    }
    return true;
}

static bool goes_before(const struct resume_copy *a,
                        const struct resume_copy *b)
{
    bool removed = a->version.record.state == RESUME_RECORD_REMOVED;

    return removed != (b->version.record.state == RESUME_RECORD_REMOVED)
               ? removed
               : a->change.edition < b->change.edition;
}

size_t resume_room_trim_group(struct resume_store *s, struct resume_key key)
{
    for (;;) {
        struct resume_copy *first = NULL;
        struct resume_copy *c = NULL;
        size_t count = 0;

        for (; (c = resume_copy_next(s, key, c)) != NULL; count++) {
            if (c->mark == NULL && (first == NULL || goes_before(c, first))) {
                first = c;
            }
        }
        if (count < RESUME_RECORD_GROUP_MAX || first == NULL ||
            (first->change.edition > s->aged && !s->file.loading)) {
            return count;
        }
        resume_copy_delete(s, first);
    }
}
