/* SPDX-License-Identifier: Apache-2.0 */
/* A subject is under way until it is among the kept. */
#include "src/io/backend/backend_share.h"

#include "base/buffer.h"

#include <string.h>

struct share_subject {
    struct map_node node;
    struct list kept;
    struct list waiting;
    uint64_t answered_ms;
    uint64_t lasts_ms;
    int status;
    char failure[CALL_FAILURE_BYTES_MAX];
    struct buffer answer;
};

void backend_share_init(struct backend_share *s, uint64_t seed)
{
    map_init(&s->subjects, seed);
    list_init(&s->kept);
    s->bytes = 0;
    s->generation = 0;
}

static size_t size_of(const struct share_subject *subject)
{
    return sizeof(*subject) + subject->answer.len;
}

static void forget(struct map_node *node, void *context)
{
    struct share_subject *subject = map_entry(node, struct share_subject, node);
    struct backend_share *s = context;

    s->bytes -= list_empty(&subject->kept) ? 0 : size_of(subject);
    list_remove(&subject->kept);
    buffer_done(&subject->answer);
    map_delete(&s->subjects, node);
}

void backend_share_done(struct backend_share *s)
{
    map_each(&s->subjects, forget, s);
    map_done(&s->subjects);
}

static struct bytes key_of(const struct call *call)
{
    return bytes_of(call->subject, sizeof(call->subject));
}

static void give(const struct share_subject *subject,
                 struct call *call,
                 uint64_t now_ms,
                 struct list *answered)
{
    call_fail(call, subject->failure);
    call->status = subject->status;
    call->unrelated = true;
    buffer_append(&call->answer, buffer_view(&subject->answer));
    call->lasts_ms = subject->lasts_ms;
    call->age_ms = now_ms - subject->answered_ms;
    list_push_back(answered, &call->node);
}

bool backend_share_take(struct backend_share *s,
                        struct call *call,
                        uint64_t now_ms,
                        struct list *answered)
{
    struct share_subject *subject;

    if (!call->shared) {
        return false;
    }
    s->generation += call->voids_shared;
    memcpy(call->subject, &s->generation, sizeof(s->generation));
    subject = (void *)map_find(&s->subjects, key_of(call));
    if (subject != NULL && list_empty(&subject->kept)) {
        list_push_back(&subject->waiting, &call->node);
        return true;
    }
    if (subject != NULL && now_ms < subject->answered_ms + subject->lasts_ms) {
        give(subject, call, now_ms, answered);
        return true;
    }
    if (subject != NULL) {
        forget(&subject->node, s);
    }
    subject = map_add(&s->subjects, sizeof(*subject), key_of(call));
    list_init(&subject->kept);
    list_init(&subject->waiting);
    return false;
}

void backend_share_end(struct backend_share *s,
                       struct call *call,
                       uint64_t now_ms,
                       struct list *answered)
{
    struct share_subject *subject;
    struct list *node;

    list_push_back(answered, &call->node);
    if (!call->shared) {
        return;
    }
    subject = (void *)map_find(&s->subjects, key_of(call));
    call->lasts_ms = call->lasts != NULL ? call->lasts(call) : call->lasts_ms;
    subject->answered_ms = now_ms;
    subject->lasts_ms = call->lasts_ms;
    subject->status = call->status;
    memcpy(subject->failure, call->failure, sizeof(call->failure));
    buffer_init(&subject->answer, call->answer.len);
    buffer_append(&subject->answer, buffer_view(&call->answer));
    while ((node = list_pop_front(&subject->waiting)) != NULL) {
        struct call *other = list_entry(node, struct call, node);

        /* Headers can mark a failure (call_invoked()), which is never kept. */
        give(subject, other, now_ms, answered);
        buffer_append(&other->answer_fields, buffer_view(&call->answer_fields));
    }
    if (subject->lasts_ms == 0) {
        forget(&subject->node, s);
        return;
    }
    list_push_back(&s->kept, &subject->kept);
    for (s->bytes += size_of(subject); s->bytes > BACKEND_SHARE_BYTES_MAX;) {
        forget(&list_entry(s->kept.next, struct share_subject, kept)->node, s);
    }
}
