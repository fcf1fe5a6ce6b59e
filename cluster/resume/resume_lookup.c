/* SPDX-License-Identifier: Apache-2.0 */
/* A peer responds in order, so only its oldest open query matters. */
#include "cluster/resume/resume_lookup.h"

#include "cluster/resume/resume_private.h"

static const struct resume_query *oldest_query(const struct resume_peer *p)
{
    return p->queries.len > 0 ? (const void *)p->queries.data : NULL;
}

static bool is_silent(const struct resume_query *oldest, uint64_t now_ms)
{
    return oldest != NULL && now_ms >= oldest->asked_ms + RESUME_LOOKUP_MS;
}

/* How many nodes respond, and hold the key's record if there is one. */
static size_t count_holders(const struct resume_store *s,
                            uint64_t now_ms,
                            struct resume_key key)
{
    size_t count = 0;

    list_each(node, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(node);

        count +=
            (s->member_count <= RESUME_HOMES + 1 ||
             resume_homes_ranks(s, key, p->id, 0, RESUME_HOMES)) &&
            !is_silent(oldest_query(p), now_ms) &&
            (p == s->self ? resume_homes_complete(s) : p->complete) == s->view;
    }
    return count;
}

uint64_t resume_lookup_begin(struct resume_store *s,
                             uint64_t now_ms,
                             struct resume_key key,
                             bool siblings)
{
    struct resume_query q = {
        .key = key, .siblings = siblings, .asked_ms = now_ms};
    bool all;

    resume_lock(s);
    q.ticket = ++s->ticket;
    all = count_holders(s, now_ms, key) < RESUME_HOMES;
    list_each(node, &s->peers)
    {
        struct resume_peer *p = resume_peer_at(node);

        if (p->linked && p->queries.len + sizeof(q) <= p->queries.cap &&
            (all || resume_homes_ranks(s, key, p->id, 0, RESUME_HOMES + 1))) {
            buffer_append(&p->queries, bytes_of(&q, sizeof(q)));
            resume_wake_links(s);
        }
    }
    resume_unlock(s);
    return q.ticket;
}

bool resume_lookup_is_done(struct resume_store *s,
                           uint64_t now_ms,
                           struct resume_key key,
                           uint64_t ticket)
{
    size_t awaited = 0;
    size_t silent = 0;
    bool done;

    resume_lock(s);
    check(ticket <= s->ticket);
    list_each(node, &s->peers)
    {
        const struct resume_query *q = oldest_query(resume_peer_at(node));

        if (q != NULL && q->ticket <= ticket) {
            awaited++;
            silent += is_silent(q, now_ms);
        }
    }
    done = awaited == silent &&
           (silent < RESUME_HOMES || count_holders(s, now_ms, key) > 0);
    resume_unlock(s);
    return done;
}
