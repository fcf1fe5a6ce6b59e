/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a resume store. */
#include "tests/lib/resume_check.h"

#include "cluster/resume/resume_private.h"

struct resume_totals {
    size_t copies;
    size_t records;
    size_t attached;
    size_t open_bytes;
};

static void check_copy(const struct resume_store *s,
                       const struct resume_copy *c)
{
    check(resume_copy_find(s, c->version.record.key) == c);
    check(c->push_edition <= s->edition);

    /* It either follows a mark, or waits to expire. */
    check((c->mark != NULL) == list_empty(&c->queue));
    check((c->mark != NULL) == (c->review.slot == HEAP_NO_SLOT));
    if (c->mark != NULL) {
        check(resume_record_is_open(&c->version.record));
        check(c->mark->owner == c->version.record.owner);
        check(c->mark->attached > 0);
    }
}

static void check_changes(const struct resume_store *s, struct resume_totals *t)
{
    bool past_oldest = false;
    uint64_t edition = 0;

    list_each(node, &s->changes)
    {
        const struct resume_copy *c;

        past_oldest |= node == &s->oldest.node;
        if (list_entry(node, struct resume_change, node)->edition == 0) {
            continue;
        }
        c = list_entry(node, struct resume_copy, change.node);
        check_copy(s, c);
        check(past_oldest || c->mark != NULL);
        check(c->change.edition > edition);
        edition = c->change.edition;
        t->copies++;
        t->records += c->version.record.state != RESUME_RECORD_REMOVED;
        t->attached += c->mark != NULL;
    }
    check(past_oldest && edition <= s->edition);
}

static void check_principal(struct map_node *node, void *context)
{
    const struct resume_principal *p =
        map_entry(node, struct resume_principal, node);
    struct resume_totals *t = context;

    check(p->bytes > 0 && p->open_bytes <= p->bytes);
    t->records += p->records;
    t->open_bytes += p->open_bytes;
}

/* Returns how many copies follow the peer's marks. */
static size_t check_peer(const struct resume_store *s,
                         const struct resume_peer *p)
{
    size_t attached = 0;

    check(resume_homes_find(s, p->id) == p);
    check(p->member || p->linked);
    check(p->linked || (list_empty(&p->place.node) && p->queries.len == 0));
    check(p->linked || (p->view == 0 && p->complete == 0 && !p->caught_up));
    check(!p->caught_up || p->synced <= s->edition);
    check(p->queries_sent * sizeof(struct resume_query) <= p->queries.len);
    list_each(node, &p->marks)
    {
        const struct resume_mark *m =
            list_entry(node, struct resume_mark, node);

        check(m->source == p && m->edition <= s->edition);
        check((m->edition != 0) == (m->at != NULL));
        attached += m->attached;
    }
    return attached;
}

void resume_check(const struct resume_store *s)
{
    struct resume_totals copies = {0};
    struct resume_totals principals = {0};
    size_t attached = 0;
    size_t members = 0;

    check_changes(s, &copies);
    map_each(&s->principals, check_principal, &principals);
    list_each(node, &s->peers)
    {
        attached += check_peer(s, resume_peer_at(node));
        members += resume_peer_at(node)->member;
    }
    list_each(node, &s->former.marks)
    {
        attached += list_entry(node, struct resume_mark, node)->attached;
    }
    check(copies.copies == s->copy_count);
    check(copies.records == s->stat.records);
    check(copies.attached == attached);
    check(copies.copies - attached == s->reviews.count);
    check(principals.records == s->stat.records);
    check(principals.open_bytes == s->stat.open_bytes);
    check(members == s->member_count && s->self->member && !s->self->linked);
    check(s->aged <= s->aging && s->aging <= s->edition);
    check(s->forgotten <= s->edition && s->file.passed <= s->edition);
    check(s->file.saved <= s->edition && s->file.synced <= s->edition);
}
