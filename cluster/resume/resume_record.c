/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's write is merged like a peer's, and then sent to the homes. */
#include "cluster/resume/resume_record.h"

#include "base/container/share.h"
#include "base/larger.h"
#include "cluster/resume/resume_private.h"

void resume_record_put(struct resume_store *s,
                       const struct resume_record *record,
                       const struct vector *at)
{
    struct resume_version v = {.record = *record, .node = s->self->id};
    const struct resume_copy *old;

    resume_lock(s);
    old = resume_copy_find(s, record->key);
    v.stamp = event_sequence_next(old != NULL ? old->version.stamp : 0,
                                  record->written_ms);
    if (old != NULL) {
        v.first_claim = old->version.first_claim;
        /* A higher claim may have arrived since the shard looked. */
        s->stat.notices += old->version.record.claim >= record->claim &&
                           old->version.record.owner != record->owner;
    }
    /* A provisional record has ended, and does not show that none was found. */
    if (resume_record_is_open(record) &&
        (old == NULL ||
         (v.first_claim == 0 && record->claim < RESUME_RECORD_WEAK &&
          old->version.record.state == RESUME_RECORD_ENDED))) {
        v.first_claim = v.stamp;
    }
    resume_copy_push(s, resume_merge(s, v, at, s->self), 0);
    resume_unlock(s);
}

void resume_record_remove(struct resume_store *s,
                          uint64_t wall_ms,
                          const struct resume_record *record)
{
    static const struct vector nowhere;
    struct resume_record removal = *record;

    removal.state = RESUME_RECORD_REMOVED;
    removal.written_ms = wall_ms;
    resume_record_put(s, &removal, &nowhere);
}

void resume_record_put_mark(struct resume_store *s,
                            uint64_t wall_ms,
                            uint64_t owner,
                            const struct vector *at)
{
    resume_lock(s);
    resume_copy_set_mark(
        s, resume_copy_mark(s->self, owner, true), wall_ms, at);
    resume_wake_links(s);
    resume_unlock(s);
}

enum resume_record_age resume_record_get(struct resume_store *s,
                                         uint64_t wall_ms,
                                         struct resume_key key,
                                         struct resume_record *ret,
                                         struct vector *ret_at)
{
    const struct resume_copy *c;

    resume_lock(s);
    c = resume_copy_find(s, key);
    *ret = c != NULL ? resume_copy_read(c, ret_at).record
                     : (struct resume_record){.key = key};
    resume_unlock(s);
    return ret->state == RESUME_RECORD_REMOVED     ? RESUME_RECORD_MISSING
           : wall_ms <= resume_copy_expiry_ms(ret) ? RESUME_RECORD_VALID
                                                   : RESUME_RECORD_EXPIRED;
}

void resume_record_siblings(struct resume_store *s,
                            struct resume_key key,
                            struct resume_siblings *ret)
{
    const struct resume_copy *c = NULL;

    resume_lock(s);
    ret->count = 0;
    ret->flooded = resume_room_trim_group(s, key) / 2 > RESUME_RECORD_GROUP_MAX;
    while (ret->count < RESUME_RECORD_GROUP_MAX &&
           (c = resume_copy_next(s, key, c)) != NULL) {
        if (c->version.record.state != RESUME_RECORD_REMOVED) {
            ret->keys[ret->count++] = c->version.record.key;
        }
    }
    resume_unlock(s);
}

void resume_record_ask(struct resume_store *s,
                       struct resume_key key,
                       uint64_t asker)
{
    struct resume_copy *c;

    resume_lock(s);
    c = resume_copy_find(s, key);
    if (c != NULL && c->version.asked <= c->version.answered) {
        c->version.asked = larger(asker, c->version.answered + 1);
        s->stat.notices += c->version.node == s->self->id;
        resume_copy_push(s, c, c->version.node);
    }
    resume_unlock(s);
}

void resume_record_answer(struct resume_store *s, struct resume_key key)
{
    struct resume_copy *c;

    resume_lock(s);
    c = resume_copy_find(s, key);
    if (c != NULL) {
        c->version.answered = c->version.asked;
        resume_copy_push(s, c, 0);
    }
    resume_unlock(s);
}

uint64_t resume_record_asker(struct resume_store *s, struct resume_key key)
{
    const struct resume_copy *c;
    uint64_t asker = UINT64_MAX;

    resume_lock(s);
    c = resume_copy_find(s, key);
    if (c != NULL && c->version.asked > c->version.answered) {
        asker = c->version.asked;
    }
    resume_unlock(s);
    return asker;
}

static const struct resume_principal *find_principal(
    const struct resume_store *s, uint64_t principal)
{
    return (const struct resume_principal *)map_find(
        &s->principals, bytes_of(&principal, sizeof(principal)));
}

uint64_t resume_record_claimed_ms(struct resume_store *s, uint64_t principal)
{
    const struct resume_principal *p;
    uint64_t ms;

    resume_lock(s);
    p = find_principal(s, principal);
    ms = p != NULL ? p->claimed_ms : 0;
    resume_unlock(s);
    return ms;
}

/* Ended records take no room from open ones, because the tick evicts them. They
 * count only in a flood that outruns it. */
const char *resume_record_limit(struct resume_store *s,
                                uint64_t principal,
                                size_t principal_max)
{
    const struct resume_principal *p;
    size_t max = s->bytes_max;
    const char *limit = NULL;

    resume_lock(s);
    p = find_principal(s, principal);
    if (s->stat.open_bytes >= max || s->stat.bytes / 3 >= max) {
        limit = "limits.resume_bytes_max is reached";
    } else if (p != NULL &&
               (!share_allows(p->open_bytes, s->stat.open_bytes, max) ||
                !share_allows(p->bytes / 3, s->stat.bytes / 3, max))) {
        limit = "one key or user has its share of limits.resume_bytes_max";
    } else if (p != NULL && principal_max > 0 && p->records >= principal_max) {
        limit = "limits.resume_principal_max is reached";
    }
    resume_unlock(s);
    return limit;
}
