/* SPDX-License-Identifier: Apache-2.0 */
/* The stream to one peer: one walk over the log's places for all the origins
 * that it wants. Partitions have a second walk and at most half of the link, so
 * that a backlog from an engine does not delay the events of nodes.
 *
 * The sender puts a stand-in into each hole between the values that trimming
 * has passed. It names the namespaces that may have had events there, and ends
 * at the last deleted event of any of them, so that other readers get no gap.
 * The sender splits the stand-ins of a full log at the same points.
 *
 * A holder of lost eager events that returns after it was forgotten needs
 * the origin's next event to notice the fork. Until it has stored that, for
 * at most two seconds, it counts no copies of a peer that is ahead of its
 * hidden events. */
#include "cluster/replication/replication_state.h"

#include "base/larger.h"

/* What a walk is doing: records of one origin that follow each other go into
 * one frame. */
struct stream_walk {
    struct replication *replication;
    struct replication_peer *peer;
    bool partitions;      /* it sends those, and nothing else */
    uint64_t *next_place; /* the peer's, for this kind of walk */
    struct peer_events_writer writer;
    bool writing;
    uint64_t origin;      /* of the frame being written */
    uint64_t sent_before; /* of that origin */
    uint64_t first_place; /* in the frame */
    bool stopped;
    size_t visited;
};

/* Send what is written. Without room for it, it has not been. */
static bool flush(struct stream_walk *w)
{
    struct replication_peer *peer = w->peer;
    struct bytes frame;

    if (!w->writing) {
        return true;
    }
    w->writing = false;
    peer_events_end(&w->writer);
    frame = buffer_view(&w->replication->scratch);
    if (frame.len == 0 || link_send_events(peer->link,
                                           w->origin,
                                           vector_get(&peer->sent, w->origin),
                                           frame) == 0) {
        return true;
    }
    (void)vector_set(&peer->sent, w->origin, w->sent_before);
    *w->next_place = w->first_place;
    w->stopped = true;
    return false;
}

static bool may_stream(const struct stream_walk *w)
{
    const struct replication_options *o = &w->replication->options;

    return o->may_stream == NULL || o->may_stream(o->owner, w->peer->node);
}

/* What the peer was sent last and `to` stand next to each other here. Whether
 * somebody else has what was between them, is the peer's to find out. */
static bool send_gap(const struct stream_walk *w, uint64_t origin, uint64_t to)
{
    struct replication_peer *peer = w->peer;
    const struct replication_options *o = &w->replication->options;
    struct peer_frame frame = {.kind = PEER_GAP,
                               .gap = {.origin = origin,
                                       .from = vector_get(&peer->sent, origin),
                                       .to = to}};

    check(!w->writing);
    check(frame.gap.from < to);
    o->find_damaged(o->context, &frame.gap);
    if (!may_stream(w) || !replication_stale_tell(w->replication, peer) ||
        link_send(peer->link, &frame) != 0) {
        return false;
    }
    (void)vector_set(&peer->sent, origin, to);
    return true;
}

/* Events that need copies follow what the walk has passed. Those that need none
 * have no order across nodes but that of time. */
static void write_after(struct stream_walk *w, uint64_t origin)
{
    struct vector after;

    replication_source_lacked(&w->peer->passed, &w->peer->have, origin, &after);
    peer_events_follow(&w->writer, &after);
}

/* A record that the peer lacks ends the frame of another origin, whose further
 * events must be stored after it. */
static bool pass(struct stream_walk *w, const struct replication_record *record)
{
    if (event_origin_copies(record->origin) == 1 ||
        record->sequence <= vector_get(&w->peer->have, record->origin)) {
        return true;
    }
    if (w->writing && w->origin != record->origin &&
        event_origin_copies(w->origin) == event_origin_copies(record->origin) &&
        !flush(w)) {
        return false;
    }
    (void)vector_raise(&w->peer->passed, record->origin, record->sequence);
    return true;
}

static bool add(struct stream_walk *w, const struct replication_record *record)
{
    check(!w->writing || w->origin == record->origin);
    if (record->gone && !replication_stale_tell(w->replication, w->peer)) {
        return false;
    }
    if (!w->writing) {
        if (!may_stream(w)) {
            return false;
        }
        buffer_clear(&w->replication->scratch);
        peer_events_begin(&w->writer, record->origin, &w->replication->scratch);
        write_after(w, record->origin);
        w->writing = true;
        w->origin = record->origin;
        w->sent_before = vector_get(&w->peer->sent, record->origin);
        w->first_place = record->place;
    }
    if (!replication_record_add(record, &w->writer)) {
        return false;
    }
    (void)vector_set(&w->peer->sent, record->origin, record->sequence);
    return true;
}

/* Add it to the frame, or to the next one. False: the link has no room. */
static bool put(struct stream_walk *w, const struct replication_record *record)
{
    if (w->writing && w->origin != record->origin && !flush(w)) {
        return false;
    }
    if (!add(w, record) && (!flush(w) || !add(w, record))) {
        w->stopped = true;
        return false;
    }
    return true;
}

/* The record's predecessor was neither sent nor is it here: it was trimmed, is
 * damaged, or never came. A GAP costs the peer a transaction, and the base has
 * a hole before nearly every record. */
static bool bridge(struct stream_walk *w,
                   const struct replication_record *record)
{
    const struct replication_options *o = &w->replication->options;
    uint8_t room[REPLICATION_STAND_IN_BYTES_MAX];
    struct replication_record hole = {
        .place = record->place,
        .origin = record->origin,
        .sequence = record->predecessor,
        .predecessor = vector_get(&w->peer->sent, record->origin),
        .gone = true};

    if (record->base) {
        hole.bytes = o->stand_in(o->context, &hole, room);
    }
    if (hole.bytes.len > 0) {
        return put(w, &hole);
    }
    if (!flush(w)) {
        return false;
    }
    if (send_gap(w, record->origin, record->predecessor)) {
        return true;
    }
    w->stopped = true;
    return false;
}

struct event_search {
    uint64_t origin;
    uint64_t
        sequence; /* of the event, or of the one behind where it would be */
    uint64_t next_place;
    bool done;
};

static bool look(void *context, const struct replication_record *record)
{
    struct event_search *s = context;

    s->next_place = record->place + 1;
    if (record->origin == s->origin && record->sequence >= s->sequence) {
        s->done = true;
        s->sequence = record->sequence;
    }
    return !s->done;
}

/* Between where it may stand and an event behind it, as there is one, may be
 * much of other origins. */
int replication_stream_find(const struct replication *r,
                            uint64_t origin,
                            uint64_t sequence)
{
    const struct replication_options *o = &r->options;
    struct event_search s = {.origin = origin, .sequence = sequence};
    struct vector after = r->have;
    uint64_t place;

    check(sequence > 0);
    (void)vector_set(&after, origin, sequence - 1);
    s.next_place = o->seek(o->context, &after);
    do {
        place = s.next_place;
        if (o->read(o->context, place, REPLICATION_PAGE_BYTES, look, &s) != 0) {
            return RC_IO;
        }
    } while (!s.done && s.next_place > place);
    return s.done && s.sequence == sequence ? 0 : RC_NOT_FOUND;
}

/* The peer has an event that the record's origin would name as the one before,
 * had it known of it. What the peer has by its floor alone is no event; and
 * what is gone may have begun before what the peer has. Two readers of a
 * partition may have seen different holes, which is no fork. */
static void look_for_fork(const struct stream_walk *w,
                          const struct replication_record *record,
                          uint64_t sent)
{
    const struct replication_options *o = &w->replication->options;

    if (!record->gone && record->predecessor < sent && !w->partitions &&
        vector_knows(&w->peer->have, record->origin) &&
        vector_get(&w->peer->have, record->origin) == sent &&
        replication_stream_find(w->replication, record->origin, sent) ==
            RC_NOT_FOUND) {
        o->forked(o->context, record->origin, record->predecessor, sent);
    }
}

static bool visit(void *context, const struct replication_record *record)
{
    struct stream_walk *w = context;
    struct vector *sent = &w->peer->sent;

    w->visited++;
    if (event_is_engine(record->sequence) != w->partitions) {
        *w->next_place = record->place + 1;
        return true;
    }
    *w->next_place = record->place;
    /* It is there before we are told so. A peer that had it and said so by then
     * would seem to have an event that we lack. */
    if (record->sequence > vector_get(&w->replication->have, record->origin)) {
        w->stopped = true;
        return false;
    }
    if (vector_knows(sent, record->origin) &&
        record->sequence > vector_get(sent, record->origin)) {
        while (record->predecessor > vector_get(sent, record->origin)) {
            if (!bridge(w, record)) {
                return false;
            }
        }
        look_for_fork(w, record, vector_get(sent, record->origin));
        if (!put(w, record)) {
            return false;
        }
    }
    if (!pass(w, record)) {
        return false;
    }
    *w->next_place = record->place + 1;
    return true;
}

/* The walk has come to its end: what `have` knows beyond what was sent is not
 * here. */
static void tell_missing(const struct stream_walk *w, const struct vector *have)
{
    struct replication_peer *peer = w->peer;
    size_t at = 0;

    for (size_t i = 0; i < peer->sent.count; i++) {
        const struct vector_entry *e = &peer->sent.entries[i];
        uint64_t last = vector_get_next(have, &at, e->origin);

        if (last > e->sequence && event_is_engine(last) == w->partitions &&
            !send_gap(w, e->origin, last)) {
            return; /* the next walk does */
        }
    }
}

/* A place before which the walk has nothing to do. That of the nodes has to
 * pass all that the peer has not stored: also what it does not want of us, and
 * what it was sent and may yet drop. */
static uint64_t first_place(const struct replication *r,
                            const struct replication_peer *peer,
                            bool partitions)
{
    const struct vector *from = partitions ? &peer->sent : &peer->have;
    struct vector after;
    size_t at = 0;

    vector_copy(&after, &r->have);
    for (size_t i = 0; i < after.count; i++) {
        struct vector_entry *e = &after.entries[i];

        if (e->origin != VECTOR_FLOOR &&
            (event_is_engine(e->sequence) != partitions ||
             (partitions && !vector_knows(from, e->origin)))) {
            e->sequence = UINT64_MAX;
        } else {
            e->sequence = vector_get_next(from, &at, e->origin);
        }
    }
    return r->options.seek(r->options.context, &after);
}

/* Returns whether it has reached the end of the log. */
static bool walk(struct replication *r,
                 struct replication_peer *peer,
                 bool partitions)
{
    const struct replication_options *o = &r->options;
    struct stream_walk w = {.replication = r,
                            .peer = peer,
                            .partitions = partitions,
                            .next_place = partitions ? &peer->partitions_place
                                                     : &peer->next_place};
    struct vector have;

    check(peer->lease.introduced && !r->stale.active);
    if (r->has_partitions) {
        *w.next_place = larger(*w.next_place, first_place(r, peer, partitions));
    }
    do {
        size_t room = link_events_room(peer->link);

        if (room <= (partitions ? link_inflight_bytes(peer->link) : 0)) {
            return false;
        }
        w.visited = 0;
        o->have(o->context, &have); /* the walk meets all of it */
        if (o->read(o->context,
                    *w.next_place,
                    room < REPLICATION_PAGE_BYTES ? room
                                                  : REPLICATION_PAGE_BYTES,
                    visit,
                    &w) != 0) {
            w.stopped = true;
        }
        (void)flush(&w);
    } while (!w.stopped && w.visited > 0);
    if (!w.stopped) {
        tell_missing(&w, &have);
    }
    return !w.stopped;
}

void replication_stream(struct replication *r, struct replication_peer *peer)
{
    peer->at_end = false;
    if (peer->sent.count == 0 || !peer->lease.introduced || r->stale.active) {
        return;
    }
    peer->at_end = walk(r, peer, false);
    if (r->has_partitions) {
        (void)walk(r, peer, true);
    }
}

/* The walk stays where it is, because the write may fail. */
void replication_stream_eager(struct replication *r,
                              struct replication_peer *peer,
                              const struct order_eager *eager)
{
    struct stream_walk w = {.replication = r, .peer = peer};
    uint64_t origin = replication_eager_origin(r);
    struct bytes rest = bytes_of(eager->records, eager->len);
    struct replication_record record = {0};
    struct vector passed;
    struct vector after;

    if (!vector_knows(&eager->holders, peer->node) || !peer->at_end ||
        !vector_knows(&peer->sent, origin) ||
        vector_get(&peer->sent, origin) != eager->predecessor ||
        eager->len > link_events_room(peer->link) || !may_stream(&w)) {
        return;
    }
    vector_copy(&passed, &peer->passed);
    vector_merge(&passed, &eager->after);
    replication_source_lacked(&passed, &peer->have, origin, &after);
    buffer_clear(&r->scratch);
    peer_events_begin(&w.writer, origin, &r->scratch);
    peer_events_follow(&w.writer, &after);
    while (bytes_take_blob(&rest, &record.bytes)) {
        check(replication_record_add(&record, &w.writer));
    }
    peer_events_end(&w.writer);
    if (link_send_events(
            peer->link, origin, eager->sequence, buffer_view(&r->scratch)) ==
        0) {
        (void)vector_set(&peer->sent, origin, eager->sequence);
    }
}

/* Were it sent what it has, it would have no reason to say so again, and the
 * link would count that as in flight for ever. */
void replication_stream_had(struct replication_peer *peer,
                            const struct vector *have)
{
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];

        if (vector_knows(&peer->sent, e->origin)) {
            (void)vector_raise(&peer->sent, e->origin, e->sequence);
        }
    }
}

void replication_stream_begin(struct replication *r,
                              struct replication_peer *peer,
                              const struct vector *want)
{
    bool nodes = peer->next_place == 0;

    for (size_t i = 0; i < want->count; i++) {
        if (event_is_engine(vector_get(&r->have, want->entries[i].origin))) {
            peer->partitions_place = 0;
        } else {
            nodes = true;
        }
        (void)vector_set(
            &peer->sent, want->entries[i].origin, want->entries[i].sequence);
        link_inflight_forget(peer->link, want->entries[i].origin);
    }
    replication_stream_had(peer, &peer->have);
    if (nodes) {
        peer->next_place = first_place(r, peer, false);
        peer->passed.count = 0;
    }
    replication_stream(r, peer);
}

void replication_stream_stop(struct replication_peer *peer,
                             const struct peer_stop *stop)
{
    for (size_t i = 0; i < stop->count; i++) {
        vector_remove(&peer->sent, stop->origins[i]);
        link_inflight_forget(peer->link, stop->origins[i]);
    }
}
