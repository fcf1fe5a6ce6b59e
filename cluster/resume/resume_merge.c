/* SPDX-License-Identifier: Apache-2.0 */
/* Decides between two versions of a record, and who must hear of the result. */
#include "base/event/event.h"
#include "base/larger.h"
#include "cluster/resume/resume_private.h"

static int compare(const struct resume_version *a,
                   const struct resume_version *b)
{
    const uint64_t pairs[][2] = {{a->record.claim, b->record.claim},
                                 {a->record.owner, b->record.owner},
                                 {a->stamp, b->stamp},
                                 {a->node, b->node}};

    for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
        if (pairs[i][0] != pairs[i][1]) {
            return pairs[i][0] > pairs[i][1] ? 1 : -1;
        }
    }
    return 0;
}

static bool is_own(const struct resume_store *s, const struct resume_copy *c)
{
    return c->mark != NULL && c->mark->source == s->self;
}

static void merge_question(struct resume_store *s,
                           struct resume_copy *c,
                           struct resume_version *v)
{
    struct resume_version *old = &c->version;

    check(v->record.claim == old->record.claim);
    s->stat.notices += is_own(s, c) && v->asked > old->asked;
    old->asked = v->asked = larger(old->asked, v->asked);
    old->answered = v->answered = larger(old->answered, v->answered);
}

/* A subscribe that finds a record takes over its first claim. */
static void count_loss(struct resume_store *s,
                       struct resume_version *winner,
                       const struct resume_version *loser)
{
    const struct resume_version *earlier =
        winner->first_claim < loser->first_claim ? winner : loser;
    uint64_t later = larger(winner->first_claim, loser->first_claim);

    if (earlier->record.state != RESUME_RECORD_REMOVED &&
        earlier->first_claim != 0 && earlier->first_claim != later &&
        event_sequence_ms(later) <= resume_copy_expiry_ms(&earlier->record)) {
        winner->first_claim = 0;
        s->lost += !s->file.loading;
    }
}

/* Copies of one version differ in how long they have followed its mark. */
static void merge_equal(struct resume_store *s,
                        struct resume_copy *c,
                        const struct resume_version *v,
                        const struct vector *at,
                        struct resume_mark *mark)
{
    struct vector both;
    struct resume_version old = resume_copy_read(c, &both);
    bool direct = mark != NULL && mark->source->id == v->node;

    check(compare(v, &old) == 0);
    if (c->mark != NULL && c->mark->source != &s->former && !direct) {
        mark = c->mark;
    } else if (mark != NULL) {
        old.record.state = v->record.state;
    }
    if (mark != c->mark || v->record.written_ms > old.record.written_ms ||
        !vector_covers(&both, at)) {
        old.record.written_ms =
            larger(old.record.written_ms, v->record.written_ms);
        vector_merge(&both, at);
        (void)resume_copy_set(s, c, &old, &both, mark);
    }
}

/* The writer of an open record that has lost must learn that. It then tells the
 * homes, whose copies would otherwise go on following its mark. */
static void replace(struct resume_store *s,
                    struct resume_copy *c,
                    struct resume_version *v,
                    const struct vector *at,
                    struct resume_mark *mark)
{
    struct resume_version old = resume_copy_read(c, NULL);
    bool own = is_own(s, c);

    count_loss(s, v, &old);
    if (v->record.state == RESUME_RECORD_REMOVED) {
        v->record.window_ms = larger(v->record.window_ms, old.record.window_ms);
    }
    (void)resume_copy_set(s, c, v, at, mark);
    if (s->file.loading) {
        return;
    }
    if (own) {
        s->stat.notices += v->record.claim != old.record.claim ||
                           v->record.owner != old.record.owner ||
                           v->record.state == RESUME_RECORD_REMOVED;
        resume_copy_push(s, c, 0);
    } else if (resume_record_is_open(&old.record) && old.node != v->node &&
               old.node != s->self->id) {
        resume_copy_push(s, c, old.node);
    }
}

struct resume_copy *resume_merge(struct resume_store *s,
                                 struct resume_version v,
                                 const struct vector *at,
                                 struct resume_peer *source)
{
    struct resume_copy *c = resume_copy_find(s, v.record.key);
    struct resume_mark *mark =
        source != NULL && resume_record_is_open(&v.record)
            ? resume_copy_mark(source, v.record.owner, true)
            : NULL;
    int order;

    if (c == NULL) {
        (void)resume_room_trim_group(s, v.record.key);
        return resume_copy_set(s, NULL, &v, at, mark);
    }
    if (v.record.claim == c->version.record.claim) {
        merge_question(s, c, &v);
    }
    order = compare(&v, &c->version);
    if (order > 0 || (order == 0 && s->file.loading)) {
        replace(s, c, &v, at, mark);
    } else if (order == 0) {
        merge_equal(s, c, &v, at, mark);
    } else {
        count_loss(s, &c->version, &v);
        if (mark != NULL && source->id == v.node) {
            resume_copy_push(s, c, v.node);
        }
    }
    if (order <= 0 && source == NULL && c->mark == NULL) {
        resume_copy_defer(s, c); /* a shard may be about to read it */
    }
    return c;
}
