/* SPDX-License-Identifier: Apache-2.0 */
/* A token request is an ordinary call, so backend_reach applies to it. */
#include "src/io/backend/backend_oauth.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/bridge/oauth.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OWN_SHARD UINT32_MAX /* marks the token requests among ended calls */
#define FETCH_TIMEOUT_MS_MIN 10000
#define RENEW_EARLY_MS_MAX 60000
#define EXPIRE_EARLY_MS_MAX 5000
#define PAUSE_MS_MIN 1000
#define PAUSE_MS_MAX 60000

struct token_entry {
    struct map_node node;
    struct backend_oauth *oauth;
    char *token;     /* NULL: there is none */
    uint64_t serial; /* differs for each token */
    uint64_t renew_ms;
    uint64_t expiry_ms;

    bool fetching;
    uint64_t fetch_ms;  /* when the last request began */
    uint64_t paused_ms; /* after `failure`, no request begins before this */
    char failure[CALL_FAILURE_BYTES_MAX];

    /* A handler also rejects clients with 401. When a new token has not helped,
     * a 401 causes no renewal for a while. */
    uint64_t trusted_ms;
    uint64_t trust_step_ms;
};

struct token_waiter {
    struct list node;
    struct token_entry *entry;
    struct backend_line *line;
    struct call *call;
};

struct backend_oauth {
    struct backend_lines *lines;
    struct backend_http *http;
    struct map entries; /* by backend_auth_digest() */
    struct call_table fetches;
    struct list waiters;
    uv_timer_t deadline;
    uint64_t serial;
};

static uint64_t now_ms(const struct backend_oauth *oauth)
{
    return uv_now(oauth->lines->uv);
}

struct backend_oauth *backend_oauth_new(struct backend_lines *lines,
                                        struct backend_http *http)
{
    struct backend_oauth *oauth = alloc_zero(sizeof(*oauth));

    oauth->lines = lines;
    oauth->http = http;
    map_init(&oauth->entries, 0);
    call_table_init(&oauth->fetches, OWN_SHARD);
    list_init(&oauth->waiters);
    check(uv_timer_init(lines->uv, &oauth->deadline) == 0);
    return oauth;
}

static void drop_token(struct token_entry *e)
{
    if (e->token != NULL) {
        sodium_memzero(e->token, strlen(e->token));
    }
    free(e->token);
    e->token = NULL;
}

static void free_entry(struct map_node *node, void *entries)
{
    drop_token(map_entry(node, struct token_entry, node));
    map_delete(entries, node);
}

static void free_if_stale(struct map_node *node, void *entries)
{
    const struct token_entry *e = map_entry(node, struct token_entry, node);

    if (!e->fetching && now_ms(e->oauth) > larger(e->expiry_ms, e->paused_ms)) {
        free_entry(node, entries);
    }
}

void backend_oauth_close(struct backend_oauth *oauth)
{
    if (oauth == NULL) {
        return;
    }
    list_each_safe(node, &oauth->waiters)
    {
        free(list_entry(node, struct token_waiter, node));
    }
    call_table_done(&oauth->fetches);
    map_each(&oauth->entries, free_entry, &oauth->entries);
    map_done(&oauth->entries);
    uv_close((uv_handle_t *)&oauth->deadline, NULL);
}

static struct token_entry *entry_of(struct backend_oauth *oauth,
                                    const struct call *call)
{
    struct bytes key =
        bytes_of(call->backend->auth_digest, BACKEND_AUTH_DIGEST_BYTES);
    struct token_entry *e = (void *)map_find(&oauth->entries, key);

    if (e == NULL) {
        map_each(&oauth->entries, free_if_stale, &oauth->entries);
        e = map_add(&oauth->entries, sizeof(*e), key);
        e->oauth = oauth;
    }
    return e;
}

static void send_with_token(const struct token_entry *e,
                            struct backend_line *line,
                            struct call *call)
{
    call->token_serial = e->serial;
    backend_http_send(e->oauth->http, line, call, e->token);
}

static void fail_call(struct backend_line *line,
                      struct call *call,
                      const char *cause)
{
    char reason[CALL_FAILURE_BYTES_MAX];

    (void)snprintf(
        reason, sizeof(reason), "cannot get an OAuth token: %.220s", cause);
    call_fail(call, reason);
    backend_line_end(line, call);
}

/* False: `e->failure` says why the response has no token. */
static bool take_token(struct token_entry *e, const struct call *fetch)
{
    struct bytes response = buffer_view(&fetch->answer);
    uint64_t lifetime_ms;
    uint64_t lifetime_s;
    char *token = NULL;

    if (call_succeeded(fetch, e->failure)) {
        token = oauth_token(response, &lifetime_s);
        (void)snprintf(e->failure,
                       sizeof(e->failure),
                       "the response has no usable access_token");
    }
    if (token == NULL) {
        const char *code = oauth_error(response); /* some send it with 200 */
        size_t len = strlen(e->failure);

        if (code != NULL) {
            (void)snprintf(
                e->failure + len, sizeof(e->failure) - len, " (%s)", code);
        }
        return false;
    }
    drop_token(e);
    e->token = token;
    e->serial = ++e->oauth->serial;
    lifetime_ms = lifetime_s * 1000;
    e->renew_ms = e->expiry_ms = e->fetch_ms + lifetime_ms;
    e->renew_ms -= smaller(lifetime_ms / 4, RENEW_EARLY_MS_MAX);
    e->expiry_ms -= smaller(lifetime_ms / 10, EXPIRE_EARLY_MS_MAX);
    return true;
}

static void on_fetched(void *owner, const struct call *fetch)
{
    struct token_entry *e = owner;
    bool good = take_token(e, fetch);

    if (!good) {
        e->paused_ms =
            now_ms(e->oauth) +
            smaller(larger(fetch->retry_after_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    }
    list_each_safe(node, &e->oauth->waiters)
    {
        struct token_waiter *w = list_entry(node, struct token_waiter, node);

        if (w->entry != e) {
            continue;
        }
        list_remove(node);
        if (good) {
            send_with_token(e, w->line, w->call);
        } else {
            fail_call(w->line, w->call, e->failure);
        }
        free(w);
    }
    e->fetching = false;
}

/* The request may outlast the call that needs it, so that later calls succeed
 * even if the token endpoint is slower than their timeout. */
static void fetch(struct token_entry *e, const struct backend *user)
{
    const struct backend_auth *auth = &user->options.auth;
    const struct backend_options options = {
        .url = auth->oauth.token_url,
        .timeout_ms = larger(user->options.timeout_ms, FETCH_TIMEOUT_MS_MIN),
        .concurrency_max = BACKEND_CONCURRENCY_MAX,
        .auth = {.certificate = auth->certificate, .key = auth->key},
        .idempotent = true};
    struct backend *endpoint = backend_new("oauth", user->name, &options);
    struct call *call = call_new(&e->oauth->fetches, endpoint, on_fetched, e);

    backend_unref(endpoint);
    randombytes_buf(call->id, sizeof(call->id));
    oauth_request(&auth->oauth, &call->fields, &call->body);
    e->fetching = true;
    e->fetch_ms = now_ms(e->oauth);
}

void backend_oauth_send(struct backend_oauth *oauth,
                        struct backend_line *line,
                        struct call *call)
{
    struct token_entry *e = entry_of(oauth, call);
    uint64_t now = now_ms(oauth);

    if ((e->token == NULL || now >= e->renew_ms) && !e->fetching &&
        now >= e->paused_ms) {
        fetch(e, call->backend);
    }
    if (e->token != NULL && now < e->expiry_ms) {
        send_with_token(e, line, call);
    } else if (e->fetching) {
        struct token_waiter *w = alloc_zero(sizeof(*w));

        *w = (struct token_waiter){.entry = e, .line = line, .call = call};
        list_push_back(&oauth->waiters, &w->node);
    } else {
        fail_call(line, call, e->failure);
    }
}

bool backend_oauth_retries(struct backend_oauth *oauth, struct call *call)
{
    struct token_entry *e = entry_of(oauth, call);
    bool current = call->token_serial == e->serial;
    uint64_t now = now_ms(oauth);

    if (call->token_rejected && call->status / 100 == 2) {
        e->trust_step_ms = 0;
    }
    if (call->status != 401 || (current && now < e->trusted_ms)) {
        return false;
    }
    if (call->token_rejected) {
        e->trust_step_ms =
            smaller(larger(2 * e->trust_step_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
        e->trusted_ms = now + e->trust_step_ms;
        return false;
    }
    if (current) {
        drop_token(e);
    }
    /* backend_line_next() would replace the 401 with a failure. */
    if (now > backend_line_last_start_ms(call)) {
        return false;
    }
    call->token_rejected = true;
    call->retry_after_ms = 0;
    call_fail(call, "");
    return true;
}

/* Waking the loop is enough: backend_oauth_turn() follows. */
static void on_deadline(uv_timer_t *timer)
{
    (void)timer;
}

/* Returns whether a call has failed. */
static bool expire_waiters(struct backend_oauth *oauth)
{
    uint64_t next_ms = UINT64_MAX;
    bool any = false;

    list_each_safe(node, &oauth->waiters)
    {
        struct token_waiter *w = list_entry(node, struct token_waiter, node);

        if (w->call->deadline_ms > now_ms(oauth)) {
            next_ms = smaller(next_ms, w->call->deadline_ms);
            continue;
        }
        list_remove(node);
        fail_call(w->line, w->call, "the token endpoint has not responded yet");
        free(w);
        any = true;
    }
    if (next_ms != UINT64_MAX) {
        (void)uv_timer_start(
            &oauth->deadline, on_deadline, next_ms - now_ms(oauth), 0);
    }
    return any;
}

bool backend_oauth_turn(struct backend_oauth *oauth)
{
    bool changed;

    if (oauth == NULL || list_empty(&oauth->fetches.all)) {
        return false;
    }
    changed = expire_waiters(oauth);
    list_each_safe(node, &oauth->fetches.fresh)
    {
        list_remove(node);
        backend_line_add(oauth->lines, list_entry(node, struct call, node));
        changed = true;
    }
    list_each_safe(node, &oauth->lines->ended)
    {
        struct call *call = list_entry(node, struct call, node);

        if (call->shard == OWN_SHARD) {
            list_remove(node);
            call_end(call);
            changed = true;
        }
    }
    return changed;
}
