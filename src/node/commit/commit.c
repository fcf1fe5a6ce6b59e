/* SPDX-License-Identifier: Apache-2.0 */
/* One turn: an own batch of each origin and those of the peers, one append. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "base/rc.h"
#include "src/node/commit/commit_state.h"
#include "src/node/common/fitness.h"
#include "src/node/erasure/erasure_copies.h"

#include <stdlib.h>

/* Longer than replication takes to fetch events again after a failed write. */
#define BLOCKED_MS 5000

struct commit *commit_new(const struct commit_options *options)
{
    struct commit *c = alloc_zero(sizeof(*c));

    c->options = *options;
    c->reach = 1;
    c->order.lease_until_ms = MOMENT_NEVER;
    c->order.peers = EVENT_COPIES_MAX;
    visibility_init(&c->visibility,
                    options->identity,
                    &options->visible,
                    options->visible_place,
                    options->quorum_timeout_ms,
                    options->alone);
    commit_own_init(c);
    holdback_init(&c->foreign);
    return c;
}

static void drop_turn(struct commit_turn *turn)
{
    for (size_t i = 0; i < OWN_COUNT; i++) {
        batch_unref(turn->own[i]);
    }
    batch_unref_all(&turn->foreign);
    free(turn->events);
}

void commit_free(struct commit *c)
{
    if (c == NULL) {
        return;
    }
    if (c->turn.commit != NULL) {
        drop_turn(&c->turn);
    }
    batch_unref(c->unwritten);
    for (size_t i = 0; i < OWN_COUNT; i++) {
        gate_remove(&c->gates[i], true, &c->publishes[i]);
        publish_free_all(&c->publishes[i], c->options.intake);
    }
    holdback_clear(&c->foreign);
    visibility_done(&c->visibility);
    free(c);
}

void commit_publish(struct commit *c, struct list *publishes)
{
    struct list *node;

    while ((node = list_pop_front(publishes)) != NULL) {
        struct publish *publish = list_entry(node, struct publish, node);

        check(publish->copies >= 1 && publish->copies <= EVENT_COPIES_MAX);
        publish->reach = (unsigned)c->reach;
        publish->round = 0;
        if (publish->copies == 1 || c->options.alone) {
            list_push_back(&c->publishes[publish->copies - 1], node);
        } else {
            list_push_back(&c->gates[publish->copies - 1].arrived, node);
            c->gates_used = c->gates_due = true;
        }
    }
}

void commit_store(struct commit *c, struct batch *batch)
{
    holdback_add(&c->foreign, batch);
}

void commit_defer(struct commit *c, struct batch *batch)
{
    visibility_defer(&c->visibility, batch);
}

void commit_deferred(struct commit *c, const struct vector *have)
{
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];
        uint64_t last = visibility_last(&c->visibility, e->origin);

        if (e->sequence > last) {
            visibility_defer(&c->visibility,
                             batch_new_skip(c->options.intake,
                                            c->options.shard_count,
                                            e->origin,
                                            last,
                                            e->sequence));
        }
    }
}

static void show(struct commit *c)
{
    const struct commit_log *log = &c->options.log;

    log->show(log->context,
              c->visibility.alone && c->visibility.deferred_count == 0,
              c->visibility.visible_place,
              &c->visibility.visible);
}

void commit_prune(struct commit *c, const struct vector *have)
{
    visibility_prune(
        &c->visibility,
        batch_new_prune(c->options.intake, c->options.shard_count, have));
    show(c);
}

void commit_cluster(struct commit *c, const struct vector *safe, size_t reach)
{
    c->reach = reach;
    visibility_safe(&c->visibility, safe);
    show(c);
}

void commit_clock(struct commit *c, bool is_wrong)
{
    c->clock_is_wrong = is_wrong;
}

void commit_order(struct commit *c, const struct order_state *order)
{
    order_state_copy(&c->order, order);
    c->visibility.late_ms =
        order->distant ? ORDER_PROMISE_MS_MAX : ORDER_PROMISE_MS;
    c->gates_due = c->gates_used;
}

bool commit_holds_back(const struct commit *c)
{
    return c->turn.commit != NULL || !holdback_empty(&c->foreign);
}

bool commit_awaits_order(const struct commit *c)
{
    return c->gates_used || c->request.in_doubt;
}

struct order_request commit_request(const struct commit *c)
{
    return c->request;
}

bool commit_waiting(const struct commit *c)
{
    return holdback_has_work(&c->foreign) || commit_own_waiting(c);
}

static uint64_t position(void *context, uint64_t origin)
{
    const struct commit_turn *turn = context;
    const struct commit_log *log = &turn->commit->options.log;

    return vector_knows(&turn->taken, origin)
               ? vector_get(&turn->taken, origin)
               : log->last_sequence(log->context, origin);
}

static void take_foreign(struct commit_turn *turn,
                         const struct holdback_log *log,
                         struct moment now)
{
    struct commit *c = turn->commit;
    struct batch *batch;
    size_t bytes = 0;

    while (bytes < BATCH_FOREIGN_BYTES_MAX &&
           (batch = holdback_take(&c->foreign, log, now.mono_ms)) != NULL) {
        if (!visibility_has_room(&c->visibility, batch)) {
            batch_unref(batch);
            continue;
        }
        bytes += batch->record_bytes;
        (void)vector_raise(&turn->taken,
                           batch->origin,
                           batch->events[batch->event_count - 1]->sequence);
        list_push_back(&turn->foreign, &batch->node);
    }
}

static void add_events(struct commit_turn *turn, const struct batch *batch)
{
    if (batch != NULL && batch->event_count > 0) {
        memcpy(turn->events + turn->event_count,
               batch->events,
               batch->event_count * sizeof(turn->events[0]));
        turn->event_count += batch->event_count;
    }
}

static void gather(struct commit_turn *turn)
{
    const struct commit_log *log = &turn->commit->options.log;
    size_t count = 1;
    size_t own_count;

    for (size_t i = 0; i < OWN_COUNT; i++) {
        count += turn->own[i] == NULL ? 0 : turn->own[i]->event_count;
    }
    own_count = count - 1;
    list_each(node, &turn->foreign)
    {
        count += list_entry(node, struct batch, node)->event_count;
    }
    turn->events = alloc_array(count, sizeof(struct event *));
    list_each(node, &turn->foreign)
    {
        add_events(turn, list_entry(node, struct batch, node));
    }
    for (size_t i = 0; i < OWN_COUNT; i++) {
        add_events(turn, turn->own[i]);
    }
    log->stamp(log->context, turn->events, turn->event_count, own_count);
}

static void settle_own(struct commit *c,
                       struct commit_turn *turn,
                       struct moment now)
{
    for (size_t i = 0; i < OWN_COUNT; i++) {
        struct batch *batch = turn->own[i];

        if (batch != NULL) {
            sequencer_stored(commit_own_sequencer(c, batch->origin), batch);
            metrics_add(
                c->options.metrics, events_repeated, batch->repeated_count);
            metrics_add(c->options.metrics, events, batch->event_count);
            visibility_add(&c->visibility, batch, now);
        }
    }
}

/* A node that was set back takes its own events from its peers. */
static void restore(struct commit *c, const struct batch *batch)
{
    const struct commit_log *log = &c->options.log;

    if (event_same_node(batch->origin, c->options.identity)) {
        sequencer_restore(commit_own_sequencer(c, batch->origin),
                          log->last_sequence(log->context, batch->origin));
    }
}

static uint64_t last_place(const struct commit_log *log)
{
    return log->last_place(log->context);
}

static int take_skip(struct commit *c,
                     struct batch *batch,
                     struct moment now,
                     struct why *why)
{
    const struct commit_log *log = &c->options.log;
    uint64_t last = log->last_sequence(log->context, batch->origin);
    bool follows = batch->skip_from <= last && last < batch->skip_to;
    int rc = 0;

    if (follows || batch->forked) {
        rc = log->skip(log->context, batch, why);
    }
    c->blocked_until_ms = rc == 0 ? 0 : now.mono_ms + BLOCKED_MS;
    if (rc != 0) {
        batch_unref(batch);
        return rc;
    }
    c->appended++;
    if (follows && !batch->forked) {
        batch->skip_place = last_place(log);
        restore(c, batch);
        visibility_add(&c->visibility, batch, now);
    } else {
        batch_unref(batch);
    }
    return 0;
}

/* Skips are no part of the events' transaction: each may be refused alone. */
static int take_skips(struct commit *c, struct moment now, struct why *why)
{
    struct batch *batch;
    int rc = 0;

    while (rc == 0 && (batch = holdback_take_skip(&c->foreign)) != NULL) {
        rc = take_skip(c, batch, now, why);
    }
    return rc;
}

static void settle(struct commit *c,
                   struct commit_turn *turn,
                   struct moment now)
{
    struct list *node;

    while ((node = list_pop_front(&turn->foreign)) != NULL) {
        restore(c, list_entry(node, struct batch, node));
        visibility_add(
            &c->visibility, list_entry(node, struct batch, node), now);
    }
    settle_own(c, turn, now);
    c->full &= turn->event_count == 0;
    c->blocked_until_ms = c->full ? c->blocked_until_ms : 0;
    metrics_set(c->options.metrics, log_write_failing, c->full);
    c->appended += turn->event_count;
    metrics_add(c->options.metrics, log_transaction_events, turn->event_count);
    metrics_add(c->options.metrics, log_transactions, turn->event_count > 0);
}

/* Own publishes are answered. What the peers sent is dropped: they are asked
 * again, and would not stop sending it into a queue. */
static void refuse(struct commit *c,
                   struct commit_turn *turn,
                   struct moment now)
{
    bool sent = c->request.writing != 0;

    if (sent) {
        check(c->unwritten == NULL);
        c->unwritten = batch_split(turn->own[EAGER], c->request.writing);
        commit_own_doubt(c, c->request.writing);
    }
    for (size_t i = 0; i < OWN_COUNT; i++) {
        if (turn->own[i] != NULL) {
            batch_fail(turn->own[i],
                       sent && i == EAGER ? PROBLEM_STORAGE_SENT
                                          : PROBLEM_STORAGE);
            visibility_add(&c->visibility, turn->own[i], now);
        }
        if (i != LOCAL && !c->options.alone && !list_empty(&c->publishes[i])) {
            gate_return(&c->gates[i], &c->publishes[i]);
            c->gates_used = c->gates_due = true;
        }
    }
    if (!list_empty(&turn->foreign)) {
        c->blocked_until_ms = now.mono_ms + BLOCKED_MS;
    }
    fitness_note_failure(c->options.metrics, now.mono_ms);
    c->full = true;
    metrics_set(c->options.metrics, log_write_failing, 1);
    batch_unref_all(&turn->foreign);
    holdback_clear(&c->foreign);
    metrics_add(c->options.metrics, log_failures, 1);
    metrics_add(c->options.metrics, events_lost, turn->answered);
    c->lost += turn->answered;
}

/* An erased event may still arrive from a peer or an engine, or be moved. */
static void blank_erased(const struct commit *c,
                         struct event *const *events,
                         size_t count)
{
    const struct erasure_table *erasures = c->options.erasures;

    for (size_t i = 0; erasures != NULL && erasures->any && i < count; i++) {
        if (erasure_table_covers_event(erasures, events[i])) {
            event_make_blank(events[i], EVENT_BLANK_ERASED);
        }
    }
}

/* Before the events are visible, so that no reader gets such a copy. */
static void erase_copies(const struct commit_turn *turn, uint64_t wall_ms)
{
    struct erasure_copies *copies = turn->commit->options.copies;

    for (size_t i = 0;
         copies != NULL && copies->table->any && i < turn->event_count;
         i++) {
        (void)erasure_copies_erase(copies, turn->events[i], wall_ms);
    }
}

static int move_deferred(struct commit *c, struct moment now, struct why *why)
{
    const struct commit_log *log = &c->options.log;
    struct event **events;
    size_t count;
    int rc = 0;

    while (rc == 0 &&
           (count = visibility_to_move(&c->visibility, &events)) > 0) {
        blank_erased(c, events, count);
        rc = log->move(log->context, events, count, why);
        if (rc == 0) {
            visibility_moved(&c->visibility, now);
            batch_place_skips(&c->visibility.pending, last_place(log));
        }
        free(events);
    }
    return rc;
}

static void note_missing(struct commit *c, struct moment now)
{
    c->stepped_ms = now.mono_ms;
    c->request.missing = holdback_missing(&c->foreign, now.mono_ms);
    if (c->request.missing == 0 && !c->foreign.may_go) {
        c->request.missing = commit_own_missing(c, now.mono_ms);
    }
}

void commit_advance(struct commit *c, struct moment now)
{
    visibility_advance(&c->visibility, now);
    show(c);
}

struct commit_eager commit_begin(struct commit *c,
                                 struct moment now,
                                 struct why *why)
{
    struct commit_turn *turn = &c->turn;
    const struct holdback_log stored = {.position = position, .context = turn};
    const struct batch *own;

    check(turn->commit == NULL);
    memset(turn, 0, offsetof(struct commit_turn, taken.entries));
    turn->skip_rc = take_skips(c, now, why);
    if (turn->skip_rc == RC_IO) {
        return (struct commit_eager){0};
    }
    if (turn->skip_rc != 0) {
        holdback_clear(&c->foreign);
    }
    list_init(&turn->foreign);
    turn->commit = c;
    take_foreign(turn, &stored, now);
    commit_own_take(turn, &stored, now);
    gather(turn);
    blank_erased(c, turn->events, turn->event_count);
    own = turn->own[EAGER];
    if (own == NULL || own->event_count == 0 || c->order.takers.count == 0 ||
        c->request.in_doubt || c->full) {
        return (struct commit_eager){0};
    }
    return (struct commit_eager){
        own, &turn->taken, turn->events, turn->event_count};
}

void commit_sends_eagerly(struct commit *c)
{
    const struct batch *own = c->turn.own[EAGER];

    check(own->origin == c->sequencers[EAGER].origin);
    c->request.writing = own->events[own->event_count - 1]->sequence;
}

int commit_step(struct commit *c, struct moment now, struct why *why)
{
    const struct commit_log *log = &c->options.log;
    struct commit_turn *turn = &c->turn;
    int rc = 0;

    if (turn->skip_rc == RC_IO) {
        return RC_IO;
    }
    check(turn->commit == c);
    if (turn->event_count > 0) {
        rc = log->append(log->context, turn->events, turn->event_count, why);
    }
    if (rc == 0) {
        erase_copies(turn, now.wall_ms);
    }
    c->refused = rc != 0;
    free(turn->events);
    if (rc == 0) {
        settle(c, turn, now);
        rc = move_deferred(c, now, why);
    } else {
        refuse(c, turn, now);
    }
    turn->commit = NULL;
    c->request.writing = 0;
    commit_advance(c, now);
    note_missing(c, now);
    return rc != 0 ? rc : turn->skip_rc;
}

uint64_t commit_deadline_ms(const struct commit *c)
{
    uint64_t due_ms = visibility_deadline_ms(&c->visibility);

    return c->gates_used || !holdback_empty(&c->foreign)
               ? smaller(due_ms, c->stepped_ms + ORDER_PATIENCE_MS)
               : due_ms;
}

size_t commit_under_way(const struct commit *c)
{
    return visibility_waiting(&c->visibility, c->options.identity);
}

struct batch *commit_take(struct commit *c)
{
    const struct commit_log *log = &c->options.log;
    struct batch *batch = visibility_take(&c->visibility);
    size_t count = batch == NULL ? 0 : batch->event_count;

    /* A single node names no key twice, but an engine may have stored both. */
    bool repeats = !c->options.alone || (count > 0 && batch_is_engine(batch));

    for (size_t i = 0; repeats && i < count; i++) {
        struct event *event = batch->events[i];

        if (event->key.len > 0 && log->is_duplicate(log->context, event)) {
            event->duplicate = true;
            metrics_add(c->options.metrics, events_duplicate, 1);
        }
    }
    if (count > 0) {
        log->mark_lost(log->context, batch->events, count);
    }
    return batch;
}

size_t commit_take_appended(struct commit *c)
{
    size_t appended = c->appended;

    c->appended = 0;
    return appended;
}

size_t commit_take_lost(struct commit *c)
{
    size_t lost = c->lost;

    c->lost = 0;
    return lost;
}
