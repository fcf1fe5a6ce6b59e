/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches are numbered in the order in which they begin. A provider publishes a
 * key before it signs with it, so only a fetch that began after a token arrived
 * can show that the token is invalid. */
#include "src/node/mode/key_store.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/larger.h"
#include "base/moment.h"
#include "proto/auth/jwks.h"

#include <stdatomic.h>
#include <stdlib.h>

#define SIGHTINGS 1024

/* After this many delayed fetches in a row that found no new keys, invalid
 * tokens are evidently arriving all the time, and requests are no longer held
 * for the next fetch. */
#define FRUITLESS_MAX 2

/* Lets a client that retries after a 503 get its 401. The sightings are a
 * ring, because two tokens with one slot would displace each other forever. */
struct key_store_sighting {
    uint64_t token;
    uint32_t fetch; /* the first one after the token was first seen */
};

struct key_store {
    struct guard guard;
    _Atomic uint64_t edition;
    uint32_t started; /* the number of the last fetch that began */
    struct list entries;
    struct key_store_sighting sightings[SIGHTINGS];
    size_t sighted; /* how many were ever added */
};

struct key_store_entry {
    struct list node;
    struct key_store *store;
    uint64_t source;
    uint64_t group; /* 0: none */
    size_t users;
    struct buffer text;
    uint32_t version;
    uint32_t running; /* the number of the fetch in progress, or 0 */
    uint32_t finished;
    uint64_t due_ms;
    uint64_t quiet_ms; /* until then no token causes a fetch */
    uint64_t fruitless;
    bool proven;
    bool failed; /* the last fetch did */
    bool wanted; /* a token asked for the running fetch, or else the next */
};

struct key_store *key_store_new(struct guard guard)
{
    struct key_store *store = alloc_zero(sizeof(*store));

    store->guard = guard;
    atomic_init(&store->edition, 0);
    list_init(&store->entries);
    return store;
}

void key_store_free(struct key_store *store)
{
    check(store == NULL || list_empty(&store->entries));
    free(store);
}

uint64_t key_store_edition(const struct key_store *store)
{
    return atomic_load(&store->edition);
}

static struct key_store_entry *find_or_add(struct key_store *store,
                                           uint64_t group,
                                           uint64_t source)
{
    struct key_store_entry *e;
    size_t unproven = 0;
    size_t members = 0;

    list_each(node, &store->entries)
    {
        e = list_entry(node, struct key_store_entry, node);
        if (e->source == source) {
            return e;
        }
        if (group != 0 && e->group == group) {
            members++;
            unproven += !e->proven;
        }
    }
    if (members >= KEY_STORE_GROUP_MAX || unproven >= KEY_STORE_UNPROVEN_MAX) {
        return NULL;
    }
    e = alloc_zero(sizeof(*e));
    e->store = store;
    e->source = source;
    e->group = group;
    buffer_init(&e->text, JWKS_BYTES_MAX);
    list_push_back(&store->entries, &e->node);
    return e;
}

struct key_store_entry *key_store_open_in(struct key_store *store,
                                          uint64_t group,
                                          uint64_t source)
{
    struct key_store_entry *e;

    guard_lock(&store->guard);
    e = find_or_add(store, group, source);
    if (e != NULL) {
        e->users++;
    }
    guard_unlock(&store->guard, false);
    return e;
}

void key_store_prove(struct key_store_entry *entry)
{
    guard_lock(&entry->store->guard);
    entry->proven = true;
    guard_unlock(&entry->store->guard, false);
}

void key_store_close(struct key_store_entry *entry)
{
    struct key_store *store = entry->store;

    guard_lock(&store->guard);
    if (--entry->users == 0) {
        list_remove(&entry->node);
        buffer_done(&entry->text);
        free(entry);
    }
    guard_unlock(&store->guard, false);
}

void key_store_follow(struct key_store_entry *entry,
                      struct key_store_view *view,
                      struct buffer *ret_text)
{
    guard_lock(&entry->store->guard);
    if (view->version != entry->version) {
        buffer_append(ret_text, buffer_view(&entry->text));
    }
    *view = (struct key_store_view){.finished = entry->finished,
                                    .version = entry->version,
                                    .due_ms = entry->due_ms};
    guard_unlock(&entry->store->guard, false);
}

/* 0 stands for no fetch, so the numbers skip it when they wrap around. */
static uint32_t next_number(const struct key_store *store)
{
    return store->started == UINT32_MAX ? 1 : store->started + 1;
}

static bool reaches(uint32_t number, uint32_t goal)
{
    return number != 0 && (int32_t)(number - goal) >= 0;
}

bool key_store_claim(struct key_store_entry *entry,
                     struct key_store_view *view,
                     uint64_t now_ms)
{
    struct key_store *store = entry->store;
    bool due;

    guard_lock(&store->guard);
    due = entry->due_ms <= now_ms;
    if (due) {
        entry->running = store->started = next_number(store);
        entry->due_ms = MOMENT_NEVER;
    }
    view->due_ms = entry->due_ms;
    guard_unlock(&store->guard, false);
    return due;
}

void key_store_finish(struct key_store_entry *entry,
                      const struct key_store_result *result,
                      uint64_t now_ms)
{
    struct key_store *store = entry->store;

    guard_lock(&store->guard);
    entry->failed = result->text.len == 0;
    if (entry->failed || (entry->wanted && entry->version > 0)) {
        entry->quiet_ms = now_ms + result->refresh_min_ms;
    }
    if (!entry->failed &&
        !bytes_equal(result->text, buffer_view(&entry->text))) {
        buffer_clear(&entry->text);
        buffer_append(&entry->text, result->text);
        entry->version++;
        entry->fruitless = 0;
    } else if (!entry->failed && entry->wanted) {
        entry->fruitless++;
    }
    entry->due_ms = !entry->failed  ? now_ms + result->refresh_ms
                    : result->retry ? entry->quiet_ms
                                    : MOMENT_NEVER;
    entry->finished = entry->running;
    entry->running = 0;
    entry->wanted = false;
    atomic_fetch_add(&store->edition, 1);
    guard_unlock(&store->guard, true);
}

/* The first fetch after this token was first seen. */
static uint32_t first_fetch_of(struct key_store_entry *e,
                               uint64_t token,
                               uint32_t fetch)
{
    uint64_t name = token ^ e->source;
    struct key_store *s = e->store;

    for (size_t i = smaller(s->sighted, SIGHTINGS); i-- > 0;) {
        if (s->sightings[i].token == name) {
            return s->sightings[i].fetch;
        }
    }
    s->sightings[s->sighted++ % SIGHTINGS] =
        (struct key_store_sighting){.token = name, .fetch = fetch};
    return fetch;
}

static enum key_store_verdict decide(struct key_store_entry *e,
                                     uint64_t token,
                                     uint32_t fetch,
                                     uint64_t now_ms)
{
    uint32_t first = first_fetch_of(e, token, fetch);
    bool allowed = now_ms >= e->quiet_ms;

    if (reaches(e->finished, fetch)) {
        return e->failed ? KEY_STORE_UNREACHABLE : KEY_STORE_INVALID;
    }
    if (e->running != 0) {
        /* A provider that hangs must not hold every request until a timeout. */
        return e->failed && !reaches(e->running, fetch) ? KEY_STORE_UNREACHABLE
                                                        : KEY_STORE_WAIT;
    }
    if (allowed && !e->wanted) {
        e->fruitless = 0;
    }
    e->wanted = true;
    e->due_ms = smaller(e->due_ms, e->quiet_ms);
    if (allowed) {
        return KEY_STORE_WAIT;
    }
    if (e->failed) {
        return KEY_STORE_UNREACHABLE;
    }
    if (e->due_ms <= now_ms + KEY_STORE_HOLD_MS_MAX &&
        e->fruitless <= FRUITLESS_MAX) {
        return KEY_STORE_WAIT;
    }
    return reaches(e->finished, first) ? KEY_STORE_INVALID : KEY_STORE_TOO_SOON;
}

enum key_store_verdict key_store_miss(struct key_store_entry *entry,
                                      struct key_store_view *view,
                                      uint64_t token,
                                      uint32_t *fetch,
                                      uint64_t now_ms)
{
    enum key_store_verdict verdict = KEY_STORE_WAIT;

    guard_lock(&entry->store->guard);
    if (*fetch == 0) {
        *fetch = next_number(entry->store);
    }
    /* Otherwise a fetch has just ended, and the caller has not tried its keys.
     */
    if (view->finished == entry->finished) {
        verdict = decide(entry, token, *fetch, now_ms);
        view->due_ms = entry->due_ms;
    }
    guard_unlock(&entry->store->guard, false);
    return verdict;
}
