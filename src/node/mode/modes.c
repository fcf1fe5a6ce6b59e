/* SPDX-License-Identifier: Apache-2.0 */
/* A remembered grant is looked at again when the edition has moved on. */
#include "src/node/mode/modes.h"

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/auth/sigv4.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/auth/revocation.h"
#include "src/node/config/auth_rules.h"
#include "src/node/mode/key_set.h"
#include "src/node/mode/keys_in_use.h"
#include "src/node/mode/mode_key.h"
#include "src/node/mode/mode_lambda.h"

#define TEXT_KEPT_BYTES_MAX ((size_t)64 << 10)

static const struct mode *const rows[] = {
#define X(name, row) &row,
    AUTH_MODE_MAP(X)
#undef X
};

void modes_init(struct modes *m,
                const struct shard_options *options,
                const struct moment *now,
                struct call_table *calls,
                struct lease_table *leases)
{
    *m = (struct modes){.options = options,
                        .now = now,
                        .calls = calls,
                        .leases = leases,
                        .edition = 1,
                        .in_use_due_ms = MOMENT_NEVER,
                        .reviewed = 1};
    m->random = hash_seeded(bytes_text("requests"), options->seed);
    grant_cache_init(&m->grants, options->seed);
    grant_cache_init(&m->denials, options->seed);
    map_init(&m->inquiries, options->seed);
    list_init(&m->woken);
    list_init(&m->key_sets);
    buffer_init(&m->text,
                options->rules.limits->message_bytes_max + TEXT_KEPT_BYTES_MAX);
}

void modes_done(struct modes *m)
{
    mode_lambda_done(m);
    key_set_free_all(m);
    grant_cache_clear(&m->grants);
    grant_cache_clear(&m->denials);
    map_done(&m->inquiries);
    revocation_table_done(&m->revocations);
    sigv4_free(m->sigv4);
    buffer_wipe(&m->text);
}

unsigned modes_allowed(const struct shard_rules *rules,
                       enum right right,
                       const struct namespace_rules *name_space)
{
    const struct auth_options *api = &rules->auth->options;
    bool publish = rights_of_writer(right);
    unsigned own = 0;

    if (right == RIGHT_CONNECT) {
        return api->connect_modes;
    }
    if (rights_of_operator(right)) {
        return AUTH_BIT(AUTH_API_KEY) | AUTH_BIT(AUTH_AWS_IAM) |
               AUTH_BIT(AUTH_CLIENT_CERTIFICATE);
    }
    if (right == RIGHT_ANY) {
        return api->connect_modes | api->publish_modes | api->subscribe_modes |
               rules->namespaces->modes | AUTH_BIT(AUTH_API_KEY);
    }
    if (name_space != NULL) {
        own = publish ? name_space->publish_modes : name_space->subscribe_modes;
    }
    return own != 0 ? own : publish ? api->publish_modes : api->subscribe_modes;
}

static void look(struct modes *m)
{
    key_set_follow(m);
    m->edition += revocation_look(&m->revocations, m->options->registry);
    if (m->key_end_ms <= m->now->wall_ms) {
        m->edition += m->key_end_ms > 0;
        m->key_end_ms = mode_key_next_end_ms(m);
    }
}

struct revocation_table *modes_revocations(struct modes *m)
{
    look(m);
    return &m->revocations;
}

static enum problem objection(void *context, const struct grant_terms *terms)
{
    struct modes *m = context;

    if (revocation_hits(&m->revocations, terms, m->now->wall_ms) ||
        !rows[terms->mode]->vouches(m, terms)) {
        return PROBLEM_REVOKED;
    }
    return mode_key_ended(m, terms) ? PROBLEM_KEY_ENDED : PROBLEM_NONE;
}

static const char *reason_of(struct modes *m,
                             const struct grant_terms *terms,
                             enum problem problem)
{
    if (problem != PROBLEM_REVOKED) {
        return "the credential has expired";
    }
    return grant_is_jwt(terms) &&
                   !revocation_hits(&m->revocations, terms, m->now->wall_ms)
               ? "the provider no longer publishes the token's signing key"
               : "the credential or its signing key was revoked";
}

/* As at AWS, only the holder of a JWT is told that it has expired: that client
 * can get another one. */
static void judge(struct modes *m, struct mode_answer *answer)
{
    struct grant *g = answer->grant;
    const char *reason = grant_untimely(g, m->now->wall_ms);
    bool renewable =
        grant_is_jwt(&g->terms) && m->now->wall_ms >= g->terms.end_ms;
    enum problem problem;

    look(m);
    problem = g->edition == m->edition ? PROBLEM_NONE : objection(m, &g->terms);
    if (problem == PROBLEM_NONE) {
        g->edition = m->edition;
    } else if (!renewable) {
        reason = reason_of(m, &g->terms, problem);
    }
    if (reason != NULL) {
        answer->checked = false;
        (void)mode_refuse(answer,
                          renewable ? PROBLEM_TOKEN_ENDED
                                    : PROBLEM_UNAUTHORIZED,
                          reason);
    } else if (m->now->wall_ms - g->noted_ms >= KEYS_IN_USE_PERIOD_MS) {
        g->noted_ms = m->now->wall_ms;
        keys_in_use_note(m, g, mode_key_listed(m, &g->terms));
    }
}

bool modes_check(struct modes *m,
                 const struct mode_ask *ask,
                 struct mode_answer *ret)
{
    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        /* Who shows a key means that key. */
        if ((ask->modes & AUTH_BIT(mode)) == 0 ||
            (mode != AUTH_API_KEY && ask->shown.api_key.len > 0) ||
            !rows[mode]->check(m, ask, ret)) {
            continue;
        }
        if (ret->problem == PROBLEM_NONE && ret->grant != NULL) {
            judge(m, ret);
        }
        buffer_trim(&m->text, TEXT_KEPT_BYTES_MAX);
        return true;
    }
    return false;
}

/* The refusal has already counted the cost of checking a signature. */
void modes_admit_admin(struct modes *m,
                       const struct mode_ask *ask,
                       struct mode_answer *answer)
{
    if (rights_of_moderator(ask->right) && ask->api != 0 &&
        answer->problem == PROBLEM_UNAUTHORIZED && answer->grant == NULL) {
        struct mode_ask at_default = *ask;
        struct mode_answer other = {0};

        at_default.api = 0;
        at_default.modes =
            AUTH_BIT(AUTH_API_KEY) | AUTH_BIT(AUTH_CLIENT_CERTIFICATE);
        if (modes_check(m, &at_default, &other) && other.grant != NULL &&
            other.grant->admin) {
            *answer = other;
        }
    }
}

void modes_change(struct modes *m)
{
    grant_cache_clear(&m->grants);
    m->edition++;
    m->key_end_ms = 0;
    modes_tick(m);
}

/* Each recent revocation has moved the edition by one. If nothing else has,
 * only the leases with those names can have ended. */
static void review(struct modes *m)
{
    struct revocation_table *t = &m->revocations;

    if (m->edition - m->reviewed == t->recent_count &&
        t->recent_count <= REVOCATION_RECENT_MAX) {
        for (size_t i = 0; i < t->recent_count; i++) {
            lease_review(m->leases, t->recent[i], objection, m);
        }
    } else {
        lease_review(m->leases, 0, objection, m);
    }
    m->reviewed = m->edition;
    t->recent_count = 0;
}

void modes_tick(struct modes *m)
{
    look(m);
    if (m->reviewed != m->edition || m->in_use_due_ms <= m->now->mono_ms) {
        keys_in_use_review(m, objection, mode_key_listed);
    }
    if (m->reviewed != m->edition) {
        review(m);
    }
    key_set_tick(m);
    mode_lambda_tick(m);
}

uint64_t modes_due_ms(const struct modes *m)
{
    uint64_t due_ms = smaller(key_set_due_ms(m), mode_lambda_due_ms(m));

    due_ms = smaller(due_ms, m->in_use_due_ms);
    if (m->key_end_ms > 0) {
        due_ms = smaller(due_ms, moment_mono_ms(*m->now, m->key_end_ms));
    }
    return m->reviewed != m->edition || !list_empty(&m->woken) ? m->now->mono_ms
                                                               : due_ms;
}
