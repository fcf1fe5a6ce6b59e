/* SPDX-License-Identifier: Apache-2.0 */
/* The store as a whole: its lifetime, its periodic work and its figures. */
#include "cluster/resume/resume_store.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "cluster/resume/resume_private.h"

#include <stdlib.h>

struct resume_store *resume_store_new(uint64_t node,
                                      uint64_t seed,
                                      struct guard guard)
{
    struct resume_store *s = alloc_zero(sizeof(*s));

    s->guard = guard;
    s->seed = splitmix_next(&seed);
    s->stream = splitmix_next(&seed) >> 1;
    s->edition = 1;
    s->bytes_max = SIZE_MAX / 4;
    s->slot_count = 1;
    s->slots = alloc_zero(sizeof(struct resume_copy *));
    map_init(&s->principals, s->seed);
    heap_init(&s->reviews);
    list_init(&s->expired);
    list_init(&s->peers);
    list_init(&s->former.marks);
    list_init(&s->changes);
    list_push_back(&s->changes, &s->oldest.node);
    list_push_back(&s->changes, &s->file.place.node);
    buffer_init(&s->file.unknown, SIZE_MAX / 4);
    buffer_init(&s->file.held, SIZE_MAX / 4);
    s->self = resume_view_peer(s, node);
    s->self->member = true;
    resume_view_update(s);
    return s;
}

void resume_store_free(struct resume_store *s)
{
    struct resume_copy *c;

    if (s == NULL) {
        return;
    }
    resume_copy_rewind(s, &s->oldest);
    while ((c = resume_copy_pass(s, &s->oldest)) != NULL) {
        resume_copy_delete(s, c);
    }
    list_each_safe(node, &s->peers)
    {
        resume_view_remove(s, resume_peer_at(node));
    }
    buffer_done(&s->file.unknown);
    buffer_done(&s->file.held);
    heap_done(&s->reviews);
    map_done(&s->principals);
    free(s->slots);
    free(s);
}

void resume_store_set_limit(struct resume_store *s, size_t bytes_max)
{
    s->bytes_max = bytes_max;
}

bool resume_store_tick(struct resume_store *s, struct moment now)
{
    bool more;

    resume_lock(s);
    more = resume_room_tick(s, now);
    resume_view_tick(s, now.mono_ms);
    more |= resume_copy_detach_more(s);
    resume_unlock(s);
    return more;
}

struct resume_store_stat resume_store_stat(struct resume_store *s)
{
    struct resume_store_stat stat;

    resume_lock(s);
    stat = s->stat;
    resume_unlock(s);
    return stat;
}

size_t resume_store_take_lost(struct resume_store *s)
{
    size_t lost;

    resume_lock(s);
    lost = s->lost;
    s->lost = 0;
    resume_unlock(s);
    return lost;
}

uint64_t resume_store_hurry(struct resume_store *s)
{
    uint64_t edition;

    resume_lock(s);
    edition = s->edition;
    resume_wake_file(s, RESUME_STORE_AWAITED);
    resume_wake_links(s);
    resume_unlock(s);
    return edition;
}

/* Of two homes, one is not the slowest peer. */
uint64_t resume_store_safe(struct resume_store *s)
{
    uint64_t slowest = UINT64_MAX;
    uint64_t second = UINT64_MAX;
    uint64_t safe;

    resume_lock(s);
    list_each(node, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(node);

        if (p->linked) {
            second = smaller(second, larger(slowest, p->synced));
            slowest = smaller(slowest, p->synced);
        }
    }
    safe = smaller(s->file.saved, second != UINT64_MAX ? second : slowest);
    resume_unlock(s);
    return safe;
}

enum resume_store_unsaved resume_store_unsaved(const struct resume_store *s)
{
    return s->file.unsaved;
}
