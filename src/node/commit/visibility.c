/* SPDX-License-Identifier: Apache-2.0 */
/* One queue in the order of places, in which what was passed is marked. */
#include "src/node/commit/visibility.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/order.h"
#include "base/larger.h"

static struct batch *batch_entry(struct list *node)
{
    return list_entry(node, struct batch, node);
}

static bool needs_copies(uint64_t origin)
{
    return event_origin_copies(origin) > 1;
}

static uint64_t last_sequence(const struct batch *b)
{
    return b->event_count > 0 ? b->events[b->event_count - 1]->sequence
                              : b->skip_to;
}

/* Whether it is more than answers: it has its turn among its origin's. */
static bool has_content(const struct batch *b)
{
    return b->event_count > 0 || b->skip_to > 0;
}

static uint64_t last_place(const struct batch *b)
{
    return b->event_count > 0 ? b->events[b->event_count - 1]->place
                              : b->skip_place;
}

void visibility_init(struct visibility *f,
                     uint64_t identity,
                     const struct vector *visible,
                     uint64_t visible_place,
                     uint64_t timeout_ms,
                     bool alone)
{
    *f = (struct visibility){.identity = identity,
                             .alone = alone,
                             .visible = *visible,
                             .visible_place = visible_place,
                             .timeout_ms = timeout_ms,
                             .late_ms = ORDER_PROMISE_MS};
    list_init(&f->pending);
    list_init(&f->late);
    list_init(&f->ready);
}

void visibility_done(struct visibility *f)
{
    batch_unref_all(&f->pending);
    batch_unref_all(&f->late);
    batch_unref_all(&f->ready);
}

/* What waits for copies is bounded here, at its origin, and not by the
 * intake: were that full of it, nobody would be listened to any more who could
 * say that it is safe. */
static void count(struct visibility *f, struct batch *b, bool more)
{
    if (!needs_copies(b->origin)) {
        return;
    }
    if (more) {
        f->unsafe_events += b->event_count;
        f->unsafe_bytes += b->record_bytes;
        batch_discharge(b);
    } else {
        f->unsafe_events -= b->event_count;
        f->unsafe_bytes -= b->record_bytes;
        batch_charge(b);
    }
}

bool visibility_defers(const struct visibility *f, uint64_t origin)
{
    for (struct list *node = f->pending.next;
         f->deferred_count > 0 && node != &f->pending;
         node = node->next) {
        if (batch_entry(node)->deferred &&
            batch_entry(node)->origin == origin) {
            return true;
        }
    }
    return false;
}

static void set_deferred(struct visibility *f, struct batch *b, bool deferred)
{
    f->deferred_count += (size_t)deferred - (size_t)b->deferred;
    b->deferred = deferred;
    b->keeps_turn = false;
}

void visibility_answer(struct visibility *f, struct batch *answers)
{
    list_push_back(&f->ready, &answers->node);
}

/* The events stay for later; who published them is told now. */
static void fail_answers(struct visibility *f, struct batch *b)
{
    struct batch *answers = batch_new(b->intake, b->shard_count);

    batch_take_answers(answers, b);
    batch_fail(answers, PROBLEM_QUORUM_TIMEOUT);
    visibility_answer(f, answers);
}

static void add_deferred(struct visibility *f, struct batch *batch)
{
    count(f, batch, true);
    /* A skip with nothing before it needs no new place. */
    set_deferred(f,
                 batch,
                 batch->event_count > 0 || visibility_defers(f, batch->origin));
    list_push_back(&f->pending, &batch->node);
}

static bool is_own_of_two(const struct visibility *f, const struct batch *b)
{
    return event_origin_copies(b->origin) == 2 &&
           event_same_node(b->origin, f->identity);
}

void visibility_defer(struct visibility *f, struct batch *batch)
{
    if (is_own_of_two(f, batch)) {
        f->restored_sequence =
            larger(f->restored_sequence, last_sequence(batch));
    }
    add_deferred(f, batch);
}

void visibility_prune(struct visibility *f, struct batch *prune)
{
    vector_prune(&f->visible, prune->have);
    vector_shed(&f->safe, prune->have);
    list_push_back(&f->ready, &prune->node);
}

uint64_t visibility_last(const struct visibility *f, uint64_t origin)
{
    uint64_t last = vector_get(&f->visible, origin);

    list_each(node, &f->pending)
    {
        const struct batch *b = batch_entry(node);

        if (b->origin == origin && last_sequence(b) > last) {
            last = last_sequence(b);
        }
    }
    return last;
}

void visibility_add(struct visibility *f,
                    struct batch *batch,
                    struct moment now)
{
    if (has_content(batch) && visibility_defers(f, batch->origin)) {
        fail_answers(f, batch);
        add_deferred(f, batch);
        return;
    }
    count(f, batch, true);
    batch->added_ms = now.mono_ms;
    list_push_back(&f->pending, &batch->node);
}

void visibility_safe(struct visibility *f, const struct vector *safe)
{
    vector_merge(&f->safe, safe);
}

static bool is_safe(const struct visibility *f, const struct batch *b)
{
    return f->alone || !needs_copies(b->origin) || b->event_count == 0 ||
           last_sequence(b) <= vector_get(&f->safe, b->origin);
}

/* Events before it left the log while they were pending, or were damaged. */
static void show_hole(struct visibility *f, const struct batch *b)
{
    struct batch *hole = batch_new_skip(b->intake,
                                        b->shard_count,
                                        b->origin,
                                        vector_get(&f->visible, b->origin),
                                        b->events[0]->predecessor);

    list_push_back(&f->ready, &hole->node);
}

bool visibility_hides(const struct visibility *f,
                      uint64_t origin,
                      uint64_t sequence)
{
    return sequence > vector_get(&f->visible, origin);
}

static bool is_stored_as(const struct publish_item *item,
                         uint64_t *ret_origin,
                         uint64_t *ret_sequence)
{
    return item->outcome.problem == PROBLEM_NONE &&
           event_from_uuid(item->outcome.identifier, ret_origin, ret_sequence);
}

/* Whether all that it was answered with, of this turn or found in the log, is
 * visible: what was found may have been deferred since. */
static bool is_visible(const struct visibility *f, const struct publish *p)
{
    for (size_t i = 0; i < p->count; i++) {
        uint64_t origin;
        uint64_t sequence;

        if (is_stored_as(&p->items[i], &origin, &sequence) &&
            visibility_hides(f, origin, sequence)) {
            return false;
        }
    }
    return true;
}

/* Whether it repeats an event that another node took, and that needs copies. */
static bool repeats_foreign(const struct visibility *f, const struct publish *p)
{
    for (size_t i = 0; i < p->count; i++) {
        uint64_t origin;
        uint64_t sequence;

        if (is_stored_as(&p->items[i], &origin, &sequence) &&
            needs_copies(origin) && !event_same_node(origin, f->identity)) {
            return true;
        }
    }
    return false;
}

/* The node that took the event may not have acknowledged it, and then a third
 * node with a lease may not know of it. That lease is over after this wait. */
static void answer_late(struct visibility *f,
                        const struct batch *b,
                        struct publish *p,
                        struct moment now)
{
    struct batch *late = batch_new(b->intake, b->shard_count);

    late->added_ms = now.mono_ms;
    list_remove(&p->node);
    list_push_back(&late->answers[p->shard], &p->node);
    late->bytes = p->bytes;
    intake_add(late->intake, late->bytes);
    list_push_back(&f->late, &late->node);
}

static void check_repeats(struct visibility *f,
                          struct batch *b,
                          struct moment now)
{
    for (uint32_t i = 0; b->repeated_count > 0 && i < b->shard_count; i++) {
        list_each_safe(node, &b->answers[i])
        {
            struct publish *p = list_entry(node, struct publish, node);

            if (p->problem == PROBLEM_NONE && !is_visible(f, p)) {
                p->problem = PROBLEM_QUORUM_TIMEOUT;
            }
            if (p->problem == PROBLEM_NONE && !f->alone &&
                repeats_foreign(f, p)) {
                answer_late(f, b, p, now);
            }
        }
    }
}

static void show(struct visibility *f, struct batch *b, struct moment now)
{
    if (b->event_count > 0 &&
        b->events[0]->predecessor > vector_get(&f->visible, b->origin)) {
        show_hole(f, b);
    }
    count(f, b, false);
    if (b->origin != 0) {
        (void)vector_raise(&f->visible, b->origin, last_sequence(b));
    }
    f->visible_place = larger(f->visible_place, last_place(b));
    check_repeats(f, b, now);
    list_push_back(&f->ready, &b->node);
}

static void defer_origin(struct visibility *f, uint64_t origin, bool keeps_turn)
{
    list_each(node, &f->pending)
    {
        struct batch *b = batch_entry(node);

        if (b->origin == origin && has_content(b) &&
            (!b->deferred || b->keeps_turn)) {
            fail_answers(f, b);
            set_deferred(f, b, true);
            b->keeps_turn = keeps_turn;
        }
    }
}

static unsigned copies_bit(const struct batch *b)
{
    return 1u << event_origin_copies(b->origin);
}

/* Events that need as many copies must not pass such a deferred batch. A safe
 * one stays deferred when the disk is too full to move it. Of one that keeps
 * its turn, only the news of its copies may be late. */
static bool may_be_acknowledged(const struct visibility *f,
                                const struct batch *b)
{
    return b->event_count > 0 &&
           (is_safe(f, b) || b->keeps_turn ||
            (is_own_of_two(f, b) && last_sequence(b) <= f->restored_sequence));
}

/* When a batch that cannot be shown is deferred, or loses its turn. A deferral
 * costs a move, so a peer's batch gives way early only to one that needs no
 * copies. */
static uint64_t deferral_ms(const struct visibility *f, const struct batch *b)
{
    bool eager = event_origin_copies(b->origin) == 2 && !is_own_of_two(f, b) &&
                 !b->deferred;

    for (struct list *node = b->node.next; eager && node != &f->pending;
         node = node->next) {
        if (!needs_copies(batch_entry(node)->origin)) {
            return b->added_ms + smaller(f->timeout_ms, VISIBILITY_PEER_MS);
        }
    }
    return b->added_ms + f->timeout_ms;
}

void visibility_advance(struct visibility *f, struct moment now)
{
    unsigned unmoved = 0;

    while (!list_empty(&f->late) &&
           now.mono_ms - batch_entry(f->late.next)->added_ms >= f->late_ms) {
        list_push_back(&f->ready, list_pop_front(&f->late));
    }
    list_each_safe(node, &f->pending)
    {
        struct batch *b = batch_entry(node);

        if (!b->deferred && is_safe(f, b) &&
            (b->event_count == 0 || (unmoved & copies_bit(b)) == 0)) {
            list_remove(&b->node);
            show(f, b, now);
            continue;
        }
        if ((!b->deferred || b->keeps_turn) &&
            now.mono_ms >= deferral_ms(f, b)) {
            defer_origin(
                f, b->origin, now.mono_ms - b->added_ms < f->timeout_ms);
        }
        if (!b->deferred) {
            return;
        }
        unmoved |= may_be_acknowledged(f, b) ? copies_bit(b) : 0;
    }
}

size_t visibility_waiting(const struct visibility *f, uint64_t node)
{
    size_t event_count = 0;

    list_each(entry, &f->pending)
    {
        const struct batch *b = batch_entry(entry);

        if (!b->deferred && needs_copies(b->origin) &&
            event_same_node(b->origin, node)) {
            event_count += b->event_count;
        }
    }
    return event_count;
}

uint64_t visibility_deadline_ms(const struct visibility *f)
{
    uint64_t due_ms = list_empty(&f->late)
                          ? MOMENT_NEVER
                          : batch_entry(f->late.next)->added_ms + f->late_ms;

    list_each(node, &f->pending)
    {
        const struct batch *b = batch_entry(node);

        if (!b->deferred || b->keeps_turn) {
            due_ms = smaller(due_ms, deferral_ms(f, b));
        }
        if (!b->deferred) {
            break;
        }
    }
    return due_ms;
}

/* The first deferred batch that is safe and may move; NULL. It is its origin's
 * first, as an origin becomes safe in order. */
static struct batch *first_to_move(const struct visibility *f)
{
    unsigned held = 0;

    for (struct list *node = f->pending.next;
         f->deferred_count > 0 && node != &f->pending;
         node = node->next) {
        struct batch *b = batch_entry(node);

        if (b->deferred && may_be_acknowledged(f, b)) {
            if (is_safe(f, b) && (held & copies_bit(b)) == 0) {
                return b;
            }
            held |= copies_bit(b);
        }
    }
    return NULL;
}

size_t visibility_to_move(const struct visibility *f,
                          struct event ***ret_events)
{
    struct batch *first = first_to_move(f);
    struct event **events = NULL;
    size_t event_count = 0;

    if (first == NULL) {
        return 0;
    }
    events = alloc_array(f->unsafe_events + 1, sizeof(struct event *));
    for (struct list *node = &first->node; node != &f->pending;
         node = node->next) {
        const struct batch *b = list_entry(node, struct batch, node);

        for (size_t i = 0;
             copies_bit(b) == copies_bit(first) && i < b->event_count;
             i++) {
            check(event_count < f->unsafe_events);
            events[event_count++] = b->events[i];
        }
    }
    *ret_events = events;
    return event_count;
}

/* The move has deleted the events that have no place. */
static void drop_abandoned(struct visibility *f, struct batch *b)
{
    count(f, b, false);
    batch_drop_placeless(b);
    count(f, b, true);
}

/* An origin with deferred events before the first that moved stays deferred. */
void visibility_moved(struct visibility *f, struct moment now)
{
    struct batch *first = first_to_move(f);
    unsigned bit = copies_bit(first);
    struct list *node = &first->node;
    struct vector behind;
    struct list moved;

    list_init(&moved);
    while (node != &f->pending) {
        struct batch *b = batch_entry(node);

        node = node->next;
        if (copies_bit(b) == bit) {
            list_remove(&b->node);
            list_push_back(&moved, &b->node);
            drop_abandoned(f, b);
        }
    }
    behind.count = 0;
    list_each(entry, &f->pending)
    {
        if (batch_entry(entry)->deferred) {
            (void)vector_set(&behind, batch_entry(entry)->origin, 0);
        }
    }
    list_each(entry, &moved)
    {
        struct batch *b = batch_entry(entry);

        if (b->deferred && !vector_knows(&behind, b->origin)) {
            set_deferred(f, b, false);
            b->added_ms = now.mono_ms;
        }
    }
    list_splice_back(&f->pending, &moved);
}

struct batch *visibility_take(struct visibility *f)
{
    struct list *node = list_pop_front(&f->ready);

    return node == NULL ? NULL : batch_entry(node);
}

bool visibility_full(const struct visibility *f)
{
    return f->unsafe_events >= VISIBILITY_EVENTS_MAX ||
           f->unsafe_bytes >= VISIBILITY_BYTES_MAX;
}

bool visibility_stuck(const struct visibility *f)
{
    return visibility_full(f) && f->deferred_count > 0 &&
           visibility_waiting(f, f->identity) == 0;
}

/* Once its origin is deferred, a batch is as well, safe or not. */
bool visibility_has_room(const struct visibility *f, const struct batch *b)
{
    size_t bytes = 0;

    if (f->unsafe_bytes < VISIBILITY_BYTES_MAX) {
        return true;
    }
    list_each(node, &f->pending)
    {
        const struct batch *p = batch_entry(node);

        if (p->origin == b->origin && (p->deferred || !is_safe(f, p))) {
            bytes += p->record_bytes;
        }
    }
    return bytes < VISIBILITY_BYTES_MAX;
}
