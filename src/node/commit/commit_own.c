/* SPDX-License-Identifier: Apache-2.0 */
/* This node's publishes in a turn: through the gate, then named or refused. */
#include "base/larger.h"
#include "base/rc.h"
#include "src/node/commit/commit_state.h"
#include "src/node/commit/repeats.h"
#include "src/node/erasure/erasure_table.h"

/* How far ahead of the clock sequences are reserved for answers that do not
 * wait for the disk; renewed, with a commit, when half of it is gone. */
#define RESERVE_MS UINT64_C(5000)

struct sequencer *commit_own_sequencer(struct commit *c, uint64_t origin)
{
    return origin == c->spare.origin
               ? &c->spare
               : &c->sequencers[event_origin_copies(origin) - 1];
}

static void set_doubted(struct commit *c, uint64_t sequence)
{
    c->doubted = sequence;
    if (c->options.progress != NULL) {
        c->options.progress->doubted = sequence;
    }
}

void commit_own_doubt(struct commit *c, uint64_t sequence)
{
    c->request.in_doubt = true;
    c->doubt_round = ++c->request.round;
    set_doubted(c, sequence);
}

/* The two origins share one clock, so their events stay in the order of time.
 * The usual origin would overtake deferred events of the spare one. */
static void review_doubt(struct commit *c, uint64_t wall_ms)
{
    const struct commit_log *log = &c->options.log;
    struct sequencer *usual = &c->sequencers[EAGER];
    struct vector_entry last = {
        usual->origin, log->last_sequence(log->context, usual->origin)};

    usual->last_given = c->spare.last_given =
        larger(usual->last_given, c->spare.last_given);
    c->request.in_doubt = c->order.round_of_members < c->doubt_round ||
                          visibility_defers(&c->visibility, c->spare.origin);
    set_doubted(c,
                c->request.in_doubt
                    ? smaller(c->doubted,
                              event_sequence_next(usual->last_given, wall_ms))
                    : 0);
    if (!c->request.in_doubt) {
        c->options.continues(c->options.continues_context, last, UINT64_MAX);
    }
    if (c->unwritten != NULL &&
        (!c->request.in_doubt ||
         !batch_begin_after(c->unwritten, last.sequence))) {
        batch_unref(c->unwritten);
        c->unwritten = NULL;
    }
}

/* A peer may publish the events of a failed write, so they must precede the
 * later ones of their connections. They enter the turn like a peer's copy,
 * after the gate, when the log has all that was acknowledged before them. */
static void take_unwritten(struct commit_turn *turn)
{
    const struct batch *kept = turn->commit->unwritten;
    struct batch *copy = batch_new(kept->intake, kept->shard_count);

    copy->origin = kept->origin;
    for (size_t i = 0; i < kept->event_count; i++) {
        if (kept->events[i]->sequence >
            vector_get(&turn->taken, kept->origin)) {
            batch_add_event(copy, event_ref(kept->events[i]));
            (void)vector_raise(
                &turn->taken, kept->origin, kept->events[i]->sequence);
        }
    }
    if (copy->event_count > 0) {
        list_push_back(&turn->foreign, &copy->node);
    } else {
        batch_unref(copy);
    }
}

static enum problem refusal(const struct commit *c, size_t kind)
{
    if (c->clock_is_wrong) {
        return PROBLEM_CLOCK;
    }
    return !c->options.alone &&
                   (kind >= c->reach ||
                    (kind != LOCAL && visibility_stuck(&c->visibility)))
               ? PROBLEM_QUORUM
               : PROBLEM_NONE;
}

/* While much waits for copies, further publishes wait before they are named. */
static bool takes(const struct commit *c, size_t kind)
{
    return !list_empty(&c->publishes[kind]) &&
           (kind == LOCAL || !visibility_full(&c->visibility) ||
            refusal(c, kind) != PROBLEM_NONE);
}

bool commit_own_waiting(const struct commit *c)
{
    size_t kind = 0;

    while (kind < OWN_COUNT && !takes(c, kind)) {
        kind++;
    }
    return kind < OWN_COUNT || c->gates_due;
}

/* Keys are looked up in the log, and among the peers' events of this turn. */
struct key_lookup {
    const struct commit_turn *turn;
    struct repeats foreign;
    bool filled;
    bool found_eager; /* an event that may be on no disk yet */
};

static const struct event *find_foreign(struct key_lookup *l,
                                        struct bytes channel,
                                        struct bytes key)
{
    const struct event wanted = {.channel = channel, .key = key};

    for (struct list *node = l->turn->foreign.next;
         !l->filled && node != &l->turn->foreign;
         node = node->next) {
        const struct batch *b = list_entry(node, struct batch, node);

        for (size_t i = 0; i < b->event_count; i++) {
            if (b->events[i]->key.len <= EVENT_KEY_BYTES_MAX &&
                repeats_find(&l->foreign, b->events[i]) == NULL) {
                repeats_add(&l->foreign, b->events[i]);
            }
        }
    }
    l->filled = true;
    return repeats_find(&l->foreign, &wanted);
}

static int find_key(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence)
{
    struct key_lookup *lookup = context;
    const struct commit *c = lookup->turn->commit;
    const struct commit_log *log = &c->options.log;
    const struct event *event;
    int rc =
        log->find_key(log->context, channel, key, ret_origin, ret_sequence);

    if (rc == RC_NOT_FOUND &&
        (event = find_foreign(lookup, channel, key)) != NULL) {
        *ret_origin = event->origin;
        *ret_sequence = event->sequence;
        lookup->found_eager |= event_origin_copies(event->origin) == 2;
        rc = 0;
    }
    /* The first one's own publisher was told that its outcome is unknown, and
     * it still is. */
    if (rc == 0 && c->visibility.deferred_count > 0 &&
        visibility_hides(&c->visibility, *ret_origin, *ret_sequence)) {
        return RC_BUSY;
    }
    return rc;
}

static void refuse(struct commit *c,
                   struct list *publishes,
                   enum problem problem)
{
    while (!list_empty(publishes)) {
        struct batch *batch =
            batch_new(c->options.intake, c->options.shard_count);

        batch_refuse(batch, publishes, problem);
        visibility_answer(&c->visibility, batch);
    }
}

static enum problem timeout_problem(const struct gate *gate)
{
    if (gate->missing != 0) {
        return PROBLEM_BEHIND;
    }
    return gate->cut_off ? PROBLEM_QUORUM : PROBLEM_QUORUM_TIMEOUT;
}

/* Publishes do not wait for events that the log is failing to store. `full`
 * alone does not show that, as it stays set on an idle node that has room. */
static void pass_gate(struct commit *c,
                      const struct gate_turn *turn,
                      size_t kind)
{
    struct gate *gate = &c->gates[kind];
    struct list given_up;

    if (refusal(c, kind) != PROBLEM_NONE) {
        gate_remove(gate, true, &c->publishes[kind]);
        return;
    }
    list_init(&given_up);
    gate_pass(gate, turn, &c->publishes[kind]);
    if (c->full && turn->now_ms < c->blocked_until_ms && gate->missing != 0) {
        gate_remove(gate, true, &given_up);
        refuse(c, &given_up, PROBLEM_STORAGE);
    } else if (gate_waits(gate) &&
               turn->now_ms - gate->since_ms >= c->options.quorum_timeout_ms) {
        enum problem problem = timeout_problem(gate);

        gate_remove(gate, true, &given_up);
        refuse(c, &given_up, problem);
    }
    c->gates_used |= gate_waits(gate);
}

/* An erasure covers a node that did not respond up to a time, which this clock
 * may not have reached. Bisection finds the last covered sequence, so events
 * are dated no further ahead than their own channel requires. */
static void skip_erased(struct commit *c, struct sequencer *s, uint64_t wall_ms)
{
    list_each(node, &c->publishes[event_origin_copies(s->origin) - 1])
    {
        const struct publish *p = list_entry(node, struct publish, node);
        uint64_t end = EVENT_ENGINE_BIT / 2; /* leaves room for later events */
        uint64_t low = event_sequence_next(s->last_given, wall_ms);
        struct erasure_event e = {.origin = s->origin, .sequence = low};

        for (size_t i = 0; i < p->count; i++) {
            e.channel = p->items[i].event != NULL ? p->items[i].event->channel
                                                  : e.channel;
        }
        for (; low < end; e.sequence = low + (end - low) / 2) {
            if (erasure_table_covers_ever(c->options.erasures, &e)) {
                s->last_given = e.sequence;
                low = e.sequence + 1;
            } else {
                end = e.sequence;
            }
        }
    }
}

static void take_own(struct commit_turn *turn, struct moment now, size_t kind)
{
    struct commit *c = turn->commit;
    struct key_lookup lookup = {.turn = turn};
    const struct sequencer_known known = {
        .seed = c->options.seed, .find = find_key, .context = &lookup};
    struct sequencer *sequencer =
        kind == EAGER && c->request.in_doubt ? &c->spare : &c->sequencers[kind];
    enum problem problem = refusal(c, kind);

    if (problem != PROBLEM_NONE) {
        refuse(c, &c->publishes[kind], problem);
        return;
    }
    /* A node that was set back first stores what it gets back from a peer. */
    if (vector_knows(&turn->taken, sequencer->origin)) {
        return;
    }
    if (kind == EAGER && c->unwritten != NULL) {
        take_unwritten(turn);
    }
    if (erasure_table_may_cover(c->options.erasures, now.wall_ms << 16)) {
        skip_erased(c, sequencer, now.wall_ms);
    }
    turn->own[kind] = batch_new(c->options.intake, c->options.shard_count);
    turn->own[kind]->origin = sequencer->origin;
    repeats_init(&lookup.foreign, c->options.seed);
    sequencer_fill(
        sequencer, now, &c->publishes[kind], &known, turn->own[kind]);
    repeats_done(&lookup.foreign);
    if (!sequencer->used && turn->own[kind]->event_count > 0) {
        sequencer->used = true;
        c->options.continues(
            c->options.continues_context,
            (struct vector_entry){sequencer->origin, sequencer->last_stored},
            turn->own[kind]->events[0]->sequence);
    }
    if (lookup.found_eager) { /* no reservation protects its name */
        turn->own[kind]->early_count = 0;
    }
}

/* Those whose namespace says memory have their answers now, unless the log is
 * full, or a crash could make their names another event's. */
static void answer_early(struct commit *c, struct commit_turn *turn)
{
    const struct commit_log *log = &c->options.log;
    struct batch *batch = turn->own[LOCAL];
    uint64_t last = c->sequencers[LOCAL].last_given;
    uint64_t reserved;

    if (batch == NULL || batch->early_count == 0) {
        return;
    }
    reserved = log->reserved(log->context);
    if (last <= reserved && !c->refused) {
        if (c->options.progress != NULL) {
            c->options.progress->acknowledged = last;
        }
        c->options.answer(c->options.answer_context,
                          batch_split_early(batch, &turn->answered));
    }
    if (last + (RESERVE_MS / 2 << 16) > reserved) {
        log->reserve(log->context, last + (RESERVE_MS << 16));
    }
}

void commit_own_take(struct commit_turn *turn,
                     const struct holdback_log *log,
                     struct moment now)
{
    struct commit *c = turn->commit;
    const struct gate_turn gate_turn = {.order = &c->order,
                                        .log = log,
                                        .now_ms = now.mono_ms,
                                        .round = &c->request.round};
    bool gates_used = c->gates_used;

    if (c->request.in_doubt) {
        review_doubt(c, now.wall_ms);
    }
    c->gates_used = false;
    c->gates_due = false;
    for (size_t kind = LOCAL + 1; gates_used && kind < OWN_COUNT; kind++) {
        pass_gate(c, &gate_turn, kind);
    }
    for (size_t kind = 0; kind < OWN_COUNT; kind++) {
        if (takes(c, kind)) {
            take_own(turn, now, kind);
        }
    }
    answer_early(c, turn);
}

uint64_t commit_own_missing(const struct commit *c, uint64_t now_ms)
{
    for (size_t kind = LOCAL + 1; c->gates_used && kind < OWN_COUNT; kind++) {
        const struct gate *gate = &c->gates[kind];

        if (gate->missing != 0 &&
            now_ms - gate->since_ms >= ORDER_PATIENCE_MS) {
            return gate->missing;
        }
    }
    return 0;
}

/* A log reports its floor for an origin without events. As the predecessor of
 * the first event, that would be a gap for every cursor with a lower floor. */
static bool is_unused(const struct commit_options *o,
                      uint64_t origin,
                      uint64_t last)
{
    return last > 0 &&
           (!vector_knows(&o->visible, origin) ||
            vector_get(&o->visible, origin) == 0) &&
           last == o->log.last_sequence(o->log.context, VECTOR_FLOOR);
}

static void init_sequencer(const struct commit_options *o,
                           struct sequencer *s,
                           uint64_t origin,
                           uint64_t given)
{
    uint64_t last = o->log.last_sequence(o->log.context, origin);

    sequencer_init(
        s, origin, is_unused(o, origin, last) ? 0 : last, larger(last, given));
}

void commit_own_init(struct commit *c)
{
    const struct commit_options *o = &c->options;
    uint64_t given[OWN_COUNT] = {[LOCAL] = o->log.reserved(o->log.context)};

    init_sequencer(o, &c->spare, event_origin_spare(o->identity), 0);
    given[EAGER] = c->spare.last_given;
    for (unsigned i = 0; i < OWN_COUNT; i++) {
        list_init(&c->publishes[i]);
        gate_init(&c->gates[i], i + 1);
        init_sequencer(o,
                       &c->sequencers[i],
                       event_origin_of(o->identity, i + 1),
                       given[i]);
    }
    if (o->doubted > 0) {
        commit_own_doubt(c, o->doubted);
    }
}
