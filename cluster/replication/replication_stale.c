/* SPDX-License-Identifier: Apache-2.0 */
/* A node is *stale* if it lacks a removal that a peer has forgotten: it was
 * restored, was forgotten itself, or is new. It then *checks* its values.
 *
 * Each node announces the last forgotten removal of each origin (FORGOTTEN),
 * before any stand-in or gap that could hide one. A stale node neither takes
 * nor sends events. So its vector still shows that it is stale after a crash,
 * and it spreads no removed value.
 *
 * It names its values to all peers, a page at a time (CHECK), and gets a
 * verdict on each (CHECKED). It drops those that have ended and asks about the
 * same page again, until none is left there. A page needs a *witness*: a peer
 * that has one of those removals and has caught up. Only a peer that has all of
 * them can keep a value alive, as another may be from the same backup.
 *
 * Links are ordered, so a peer's response also shows that it has heard of the
 * removals, and that no event from before that is on its way. Even a node
 * without values therefore asks once. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/value_verdict.h"
#include "base/larger.h"
#include "cluster/replication/replication_state.h"

#include <stdlib.h>

/* Limits of one CHECK. */
#define VALUES_MAX 2048
#define QUESTION_BYTES_MAX (PEER_CONTROL_BYTES_MAX / 2)
#define READS_MAX 16

struct replication_stale_value {
    uint64_t place;
    struct vector_entry name;
    bool pending;
    uint8_t verdict;
};

void replication_stale_done(struct replication_stale *s)
{
    buffer_done(&s->question);
    free(s->values);
    s->values = NULL;
    s->active = s->open = false;
}

bool replication_stale_is_active(const struct replication *r)
{
    return r->stale.active;
}

/* A removal that the log lacks is passed on only while a peer that has it is
 * linked, so that nobody waits for a witness that has gone. */
static void find_forgotten(const struct replication *r, struct vector *ret)
{
    struct vector heard;
    struct vector backed;

    heard.count = 0;
    list_each(node, &r->peers)
    {
        if (!r->stale.active) {
            vector_merge(&heard, &replication_peer_of(node)->stale.forgotten);
        }
    }
    r->options.forgotten(r->options.context, &heard, ret);
    list_each(node, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(node);

        vector_copy(&backed, &peer->stale.forgotten);
        vector_limit(&backed, &peer->have);
        for (size_t i = 0; i < backed.count; i++) {
            const struct vector_entry *e = &backed.entries[i];

            if (e->sequence > vector_get(&r->have, e->origin) ||
                (r->stale.active && e->sequence > 0)) {
                (void)vector_raise(ret, e->origin, e->sequence);
            }
        }
    }
}

bool replication_stale_tell(struct replication *r,
                            struct replication_peer *peer)
{
    struct peer_frame frame;

    frame.kind = PEER_FORGOTTEN;
    frame.message = NULL;
    find_forgotten(r, &frame.vector);
    if (!vector_equal(&frame.vector, &peer->stale.told) &&
        link_send(peer->link, &frame) != 0) {
        return false;
    }
    vector_copy(&peer->stale.told, &frame.vector);
    return true;
}

static void begin(struct replication *r)
{
    struct replication_stale *s = &r->stale;

    if (!s->active) {
        s->active = true;
        s->since_ms = r->now_ms;
        s->values = alloc_array(VALUES_MAX, sizeof(s->values[0]));
        buffer_init(&s->question, PEER_CONTROL_BYTES_MAX);
    }
    s->from = 1;
    s->until = UINT64_MAX;
    s->open = false;
    s->due = true;
}

/* The peer announces less once a witness has gone. A removal that our own log
 * has needs no witness: the peer may only be repeating our announcement, and
 * cannot get that removal from us while we are stale. */
static void lower_lacked(const struct replication *r,
                         struct replication_stale_peer *peer)
{
    for (size_t i = 0; i < peer->lacked.count; i++) {
        struct vector_entry *e = &peer->lacked.entries[i];
        uint64_t last = vector_get(&peer->forgotten, e->origin);

        if (last < e->sequence) {
            e->sequence = last > vector_get(&r->have, e->origin) ? last : 0;
        }
    }
}

static void take_forgotten(struct replication *r,
                           struct replication_stale_peer *peer,
                           const struct vector *forgotten)
{
    for (size_t i = 0; i < forgotten->count; i++) {
        const struct vector_entry *e = &forgotten->entries[i];

        if (e->sequence > vector_get(&r->have, e->origin) &&
            e->sequence > vector_get(&peer->forgotten, e->origin) &&
            (event_is_engine(e->sequence)
                 ? replication_takes_partition(r, e->origin)
                 : replication_takes(&r->have, e->origin)) &&
            vector_raise(&peer->lacked, e->origin, e->sequence)) {
            begin(r);
        }
    }
    vector_copy(&peer->forgotten, forgotten);
    lower_lacked(r, peer);
}

/* Whether a peer that has all forgotten removals still has events for us. A
 * stale peer sends none, and may be waiting for our verdicts. */
static bool is_behind(const struct replication *r)
{
    struct vector forgotten;

    find_forgotten(r, &forgotten);
    list_each(node, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(node);

        if (r->now_ms >= peer->stale.stale_until_ms &&
            vector_covers(&peer->have, &forgotten) &&
            !replication_covers(r, &peer->had)) {
            return true;
        }
    }
    return false;
}

static void respond(struct replication *r,
                    struct replication_peer *peer,
                    const struct peer_survey *check)
{
    const struct replication_options *o = &r->options;
    struct peer_frame frame = {.kind = PEER_CHECKED,
                               .survey = {.number = check->number}};
    CLEANUP(buffer_done) struct buffer verdicts = {.cap = VALUES_MAX};

    peer->stale.stale_until_ms = r->now_ms + REPLICATION_PATIENCE_MS;
    if (!o->judge(o->context, check->json, &verdicts) || is_behind(r)) {
        frame.survey.outcome = PEER_OUTCOME_BUSY;
    }
    frame.survey.json = buffer_view(&verdicts);
    (void)link_send(peer->link, &frame); /* without room, it asks again */
}

static void take_verdicts(struct replication *r,
                          struct replication_peer *peer,
                          const struct peer_survey *checked)
{
    struct replication_stale *s = &r->stale;
    bool has_any = false;
    bool has_all = true;

    if (!s->open || !peer->stale.awaited || checked->number != s->number ||
        checked->json.len != s->count) {
        return;
    }
    list_each(node, &r->peers)
    {
        const struct vector *lacked = &replication_peer_of(node)->stale.lacked;

        for (size_t i = 0; i < lacked->count; i++) {
            const struct vector_entry *e = &lacked->entries[i];
            bool has = vector_get(&peer->have, e->origin) >= e->sequence;

            has_any |= has;
            has_all &= has;
        }
    }
    for (size_t i = 0; i < s->count; i++) {
        uint8_t verdict = checked->json.data[i];

        if (verdict == VALUE_REMOVED || (verdict == VALUE_KEEP && has_all) ||
            (verdict == VALUE_ABSENT && has_any)) {
            s->values[i].verdict =
                (uint8_t)larger(s->values[i].verdict, verdict);
        }
    }
    peer->stale.awaited = false;
    s->witnessed |= has_any && checked->outcome == PEER_OUTCOME_RESPONDED;
}

void replication_stale_frame(struct replication *r,
                             struct replication_peer *peer,
                             const struct peer_frame *frame)
{
    if (frame->kind == PEER_FORGOTTEN) {
        take_forgotten(r, &peer->stale, &frame->vector);
    } else if (frame->kind == PEER_CHECK) {
        respond(r, peer, &frame->survey);
    } else {
        take_verdicts(r, peer, &frame->survey);
    }
}

struct page_walk {
    struct replication *replication;
    struct vector visible;
    bool failed;
};

static bool has_room(const struct replication_stale *s)
{
    return s->count < VALUES_MAX && s->question.len < QUESTION_BYTES_MAX &&
           s->next < s->until;
}

static bool add_value(void *context, const struct replication_record *record)
{
    struct page_walk *w = context;
    const struct replication_options *o = &w->replication->options;
    struct replication_stale *s = &w->replication->stale;
    bool pending = record->sequence > vector_get(&w->visible, record->origin);
    size_t len = s->question.len;

    check(s->count < VALUES_MAX);
    w->failed = !o->describe(o->context, record, pending, &s->question);
    if (s->question.len > len) {
        s->values[s->count++] = (struct replication_stale_value){
            .place = record->place,
            .name = {record->origin, record->sequence},
            .pending = pending};
    }
    s->next = record->place + 1;
    return !w->failed && has_room(s);
}

static bool read_page(struct replication *r)
{
    const struct replication_options *o = &r->options;
    struct replication_stale *s = &r->stale;
    struct page_walk w = {.replication = r};

    check(s->active && !s->open);
    buffer_clear(&s->question);
    s->count = 0;
    s->next = s->from;
    s->last = false;
    o->visible(o->context, &w.visible);
    for (size_t n = 0; n < READS_MAX && !s->last && has_room(s); n++) {
        uint64_t at = s->next;
        int rc = o->read(o->context, at, REPLICATION_PAGE_BYTES, add_value, &w);

        if (rc != 0 || w.failed) {
            return false;
        }
        s->last = s->next == at;
    }
    return true;
}

/* To all peers if the page is new, and otherwise to those that are awaited. */
static void send_check(struct replication *r)
{
    struct replication_stale *s = &r->stale;
    const struct peer_frame frame = {
        .kind = PEER_CHECK,
        .survey = {.number = s->number, .json = buffer_view(&s->question)}};

    check(s->active);
    list_each(node, &r->peers)
    {
        struct replication_peer *peer = replication_peer_of(node);

        peer->stale.awaited |= !s->open;
        if (peer->stale.awaited && replication_stale_tell(r, peer)) {
            (void)link_send(peer->link, &frame);
        }
    }
    s->open = true;
    s->sent_ms = r->now_ms;
}

/* Returns whether any value of the page has ended. One that still needs copies
 * cannot become visible, and so be dropped, before the check is over. */
static bool drop_ended(struct replication *r)
{
    const struct replication_stale *s = &r->stale;
    AUTO_FREE uint64_t *places = alloc_array(VALUES_MAX, sizeof(*places));
    size_t count = 0;

    check(s->active && (s->witnessed || s->count == 0));
    for (size_t i = 0; i < s->count; i++) {
        const struct replication_stale_value *v = &s->values[i];

        if ((v->verdict == VALUE_ABSENT || v->verdict == VALUE_REMOVED) &&
            (!v->pending || event_origin_copies(v->name.origin) == 1 ||
             v->name.sequence <= vector_get(&r->safe, v->name.origin))) {
            places[count++] = v->place;
        }
    }
    if (count > 0) {
        r->options.drop(r->options.context, places, count);
    }
    return count > 0;
}

static void finish(struct replication *r)
{
    replication_stale_done(&r->stale);
    list_each(node, &r->peers)
    {
        replication_peer_of(node)->stale.lacked.count = 0;
    }
}

bool replication_stale_step(struct replication *r, uint64_t now_ms, bool awaits)
{
    struct replication_stale *s = &r->stale;
    bool lacks = false;
    bool awaited = false;

    r->now_ms = now_ms;
    list_each(node, &r->peers)
    {
        lacks |= replication_peer_of(node)->stale.lacked.count > 0;
        awaited |= replication_peer_of(node)->stale.awaited;
    }
    if (lacks && s->open && !awaited) {
        s->open = false;
        s->due = (s->witnessed || s->count == 0) && !drop_ended(r);
        s->from = s->due ? s->next : s->from;
        s->until = s->due ? UINT64_MAX : s->next;
        lacks = !s->due || !s->last;
    }
    if (!lacks) {
        finish(r);
    } else if (s->open) {
        if (now_ms >= s->sent_ms + REPLICATION_RETRY_MS) {
            send_check(r);
        }
    } else if (s->due && now_ms >= s->stored_until_ms &&
               (!awaits || now_ms >= s->since_ms + REPLICATION_PATIENCE_MS)) {
        s->due = s->witnessed = false;
        if (read_page(r)) {
            s->number++;
            send_check(r);
        }
    }
    return !lacks;
}
