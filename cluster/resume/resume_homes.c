/* SPDX-License-Identifier: Apache-2.0 */
/* Rendezvous hashing: each key ranks the members of the view. A record's homes
 * are the first two besides its writer, so the first two always hold it. All
 * nodes must rank alike, which makes these hashes part of the peer protocol. */
#include "base/splitmix.h"
#include "cluster/resume/resume_private.h"

static uint64_t mix(uint64_t value)
{
    return splitmix_next(&value);
}

uint64_t resume_homes_hash(struct resume_key key)
{
    return mix(mix(key.principal) ^
               (key.subscription & ~RESUME_RECORD_SIBLING_BITS));
}

bool resume_homes_ranks(const struct resume_store *s,
                        struct resume_key key,
                        uint64_t node,
                        uint64_t except,
                        size_t count)
{
    uint64_t hash = resume_homes_hash(key);
    uint64_t weight = mix(hash ^ node);

    check(count > 0);
    list_each(entry, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(entry);

        if (p->member && p->id != except && mix(hash ^ p->id) > weight &&
            --count == 0) {
            return false;
        }
    }
    return true;
}

struct resume_peer *resume_homes_find(const struct resume_store *s,
                                      uint64_t node)
{
    list_each(entry, &s->peers)
    {
        if (resume_peer_at(entry)->id == node) {
            return resume_peer_at(entry);
        }
    }
    return NULL;
}

/* A third home stands in for a writer that has gone. */
bool resume_homes_include(const struct resume_store *s,
                          const struct resume_version *v,
                          uint64_t node)
{
    const struct resume_peer *writer = resume_homes_find(s, v->node);
    bool gone = writer == NULL || !writer->member;

    return resume_homes_ranks(
        s, v->record.key, node, v->node, RESUME_HOMES + (size_t)gone);
}

uint64_t resume_homes_complete(const struct resume_store *s)
{
    list_each(entry, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(entry);

        if (p != s->self && p->view != s->view) {
            return 0;
        }
    }
    return s->view;
}
