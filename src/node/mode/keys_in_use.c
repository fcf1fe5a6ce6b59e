/* SPDX-License-Identifier: Apache-2.0 */
/* An idle entry stays until its room is needed, because after a jump of the
 * clock another shard may still find a lease for it. */
#include "src/node/mode/keys_in_use.h"

#include "base/larger.h"
#include "src/node/mode/mode.h"

static bool is_idle(const struct keys_in_use_entry *e, uint64_t wall_ms)
{
    return e->used_ms + KEYS_IN_USE_DAY_MS < wall_ms;
}

static void follow_catalog(struct keys_in_use_entry *e,
                           const struct api_listed_key *listed)
{
    if (listed != NULL) {
        e->issued_ms = listed->issued_ms;
        e->end_ms = listed->end_ms;
    }
}

static bool is_short_lived(const struct keys_in_use_entry *e)
{
    return e->issued_ms > 0
               ? e->end_ms <= e->issued_ms + KEYS_IN_USE_SHORT_LIVED_MS
               : e->end_ms <= e->used_ms + KEYS_IN_USE_DAY_MS;
}

static struct keys_in_use_entry *find(struct keys_in_use *k,
                                      const struct grant_terms *terms)
{
    for (size_t i = 0; i < k->count; i++) {
        if (memcmp(&k->entries[i].terms, terms, sizeof(*terms)) == 0) {
            return &k->entries[i];
        }
    }
    return NULL;
}

/* NULL: the table is full of credentials that expire sooner. */
static struct keys_in_use_entry *find_room(struct keys_in_use *k,
                                           const struct keys_in_use_entry *e)
{
    struct keys_in_use_entry *last = k->entries;

    if (k->count < KEYS_IN_USE_MAX) {
        return &k->entries[k->count++];
    }
    for (size_t i = 0; i < k->count; i++) {
        if (is_idle(&k->entries[i], e->used_ms)) {
            return &k->entries[i];
        }
        last = k->entries[i].end_ms > last->end_ms ? &k->entries[i] : last;
    }
    return last->end_ms > e->end_ms ? last : NULL;
}

static bool is_token(const struct grant_terms *terms)
{
    return grant_is_jwt(terms) || terms->mode == AUTH_AWS_LAMBDA;
}

void keys_in_use_note(struct modes *m,
                      const struct grant *g,
                      const struct api_listed_key *listed)
{
    struct keys_in_use *k = m->options->keys_in_use;
    struct keys_in_use_entry e = {.terms = g->terms,
                                  .issued_ms = g->issued_ms,
                                  .end_ms = g->terms.end_ms,
                                  .used_ms = m->now->wall_ms};
    struct keys_in_use_entry *at;

    follow_catalog(&e, listed);
    if (k == NULL || is_token(&g->terms) || e.end_ms == MOMENT_NEVER) {
        return;
    }
    memcpy(e.id, g->id, sizeof(e.id));
    guard_lock(&k->guard);
    at = find(k, &e.terms);
    /* A listed key lasts a week by default, but belongs to an application. */
    if (at == NULL && (listed != NULL || !is_short_lived(&e))) {
        at = find_room(k, &e);
    }
    if (at != NULL) {
        *at = e;
        m->in_use_due_ms =
            smaller(m->in_use_due_ms, m->now->mono_ms + KEYS_IN_USE_PERIOD_MS);
    }
    guard_unlock(&k->guard, false);
}

void keys_in_use_review(struct modes *m,
                        enum problem (*objection)(void *modes,
                                                  const struct grant_terms *),
                        keys_in_use_lookup *listed_of)
{
    struct keys_in_use *k = m->options->keys_in_use;

    if (k == NULL) {
        return;
    }
    guard_lock(&k->guard);
    for (size_t i = k->count; i-- > 0;) {
        struct keys_in_use_entry *e = &k->entries[i];

        follow_catalog(e, listed_of(m, &e->terms));
        if (objection(m, &e->terms) == PROBLEM_REVOKED) {
            *e = k->entries[--k->count];
        } else if (lease_exists(m->leases, &e->terms)) {
            e->used_ms = m->now->wall_ms;
        }
    }
    m->in_use_due_ms =
        k->count > 0 ? m->now->mono_ms + KEYS_IN_USE_PERIOD_MS : MOMENT_NEVER;
    guard_unlock(&k->guard, false);
}

size_t keys_in_use_list(struct keys_in_use *k,
                        uint64_t wall_ms,
                        struct keys_in_use_entry ret[KEYS_IN_USE_MAX])
{
    size_t count = 0;

    guard_lock(&k->guard);
    for (size_t i = 0; i < k->count; i++) {
        if (!is_idle(&k->entries[i], wall_ms)) {
            ret[count++] = k->entries[i];
        }
    }
    guard_unlock(&k->guard, false);
    return count;
}
