/* SPDX-License-Identifier: Apache-2.0 */
/* A problem is a time until which it lasts, so the watch needs no timer. Each
 * shard passes its own time, which may be a little behind another's. */
#include "src/node/common/backend_watch.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"

#include <string.h>

#define HALF_LIFE_MS 10000
#define BAD_MIN 5
#define GOOD_PER_BAD 4

/* How much a use adds to a streak. */
enum weight { GOOD = -1, DOUBTFUL, BAD, CERTAIN };

/* A provider may be named by its issuer. Any part of that URL but the host may
 * hold a secret. */
static void make_name(const char *name, char ret[BACKEND_NAME_BYTES_MAX])
{
    const char *url = memmem(name, strlen(name), "://", strlen("://"));
    const char *c = url != NULL ? url + strlen("://") : name;
    size_t len = 0;

    for (; *c != '\0' && (url == NULL || strchr("/?#", *c) == NULL); c++) {
        ret[len] = *c >= ' ' && *c <= '~' && *c != '"' && *c != '\\' ? *c : '_';
        len = smaller(len + 1, BACKEND_NAME_BYTES_MAX - 1);
        len = url != NULL && *c == '@' ? 0 : len;
    }
    ret[len] = '\0';
}

static struct backend_watch_entry *find_or_add(struct backend_watch *w,
                                               const char *kind,
                                               const char *name)
{
    struct backend_watch_entry *idle = NULL;

    for (size_t i = 0; i < w->count; i++) {
        struct backend_watch_entry *e = &w->entries[i];

        if (strcmp(e->name, name) == 0 && strcmp(e->kind, kind) == 0) {
            return e;
        }
        if (e->open == 0 && (idle == NULL || e->moved_ms < idle->moved_ms)) {
            idle = e;
        }
    }
    idle = w->count < BACKEND_WATCH_MAX ? &w->entries[w->count++] : idle;
    if (idle != NULL) {
        *idle = (struct backend_watch_entry){.kind = kind};
        memcpy(idle->name, name, strlen(name));
    }
    return idle;
}

void backend_watch_begin(struct backend_watch *w,
                         struct backend_watch_use *use,
                         const char *kind,
                         const char *name,
                         uint64_t now_ms)
{
    char shown[BACKEND_NAME_BYTES_MAX];

    check(use->entry == NULL);
    if (w == NULL) {
        return;
    }
    make_name(name, shown);
    guard_lock(&w->guard);
    *use = (struct backend_watch_use){.entry = find_or_add(w, kind, shown)};
    if (use->entry != NULL && use->entry->open++ == 0) {
        use->entry->moved_ms = now_ms;
    }
    guard_unlock(&w->guard, false);
}

static void observe(struct backend_watch_symptom *s,
                    enum weight weight,
                    uint64_t caller,
                    uint64_t now_ms)
{
    uint64_t period = larger(s->period, now_ms / HALF_LIFE_MS);

    s->good >>= smaller(period - s->period, 63);
    s->bad >>= smaller(period - s->period, 63);
    s->period = period;
    if (weight == GOOD) {
        s->good++;
        s->streak = 0;
        s->quiet_ms = now_ms + BACKEND_WATCH_QUIET_MS;
        /* The lower bar keeps a problem near the threshold from flapping. */
        if (s->bad < BAD_MIN / 2 || s->bad * 2 * GOOD_PER_BAD < s->good) {
            s->until_ms = 0;
        }
        return;
    }
    if (weight == DOUBTFUL && now_ms < s->quiet_ms) {
        return;
    }
    s->bad += weight == CERTAIN || caller != s->caller;
    s->caller = caller;
    s->streak += (uint64_t)weight;
    if ((s->bad >= BAD_MIN && s->bad * GOOD_PER_BAD >= s->good) ||
        (weight != DOUBTFUL && s->streak >= CERTAIN && now_ms >= s->quiet_ms)) {
        s->until_ms = now_ms + BACKEND_WATCH_HOLD_MS;
    }
}

static bool hangs(const struct backend_watch_entry *e, uint64_t now_ms)
{
    return e->open > 0 && now_ms >= e->moved_ms + BACKEND_WATCH_HANG_MS;
}

static void record(struct backend_watch_entry *e,
                   const struct backend_watch_use *use,
                   uint64_t now_ms)
{
    bool slow = use->took_ms > BACKEND_WATCH_SLOW_MS;
    enum weight weight = use->down || hangs(e, now_ms) ? CERTAIN : BAD;

    if (use->result == BACKEND_WATCH_WORKED) {
        weight = GOOD;
        observe(&e->slowness, slow ? BAD : GOOD, use->caller, now_ms);
    } else if (use->result == BACKEND_WATCH_CALLER_FAILED) {
        weight = DOUBTFUL;
    }
    observe(&e->failure, weight, use->caller, now_ms);
    e->values[BACKEND_WATCH_USES]++;
    e->values[BACKEND_WATCH_FAILED_USES] += weight != GOOD;
    e->values[BACKEND_WATCH_SLOW_USES] += slow;
    e->values[BACKEND_WATCH_TOOK_MS] += use->took_ms;
}

void backend_watch_end(struct backend_watch *w,
                       struct backend_watch_use *use,
                       uint64_t now_ms)
{
    struct backend_watch_entry *e = use->entry;

    if (e == NULL) {
        return;
    }
    guard_lock(&w->guard);
    if (use->result != BACKEND_WATCH_IGNORED && !use->unrelated) {
        record(e, use, now_ms);
    }
    e->open--;
    e->moved_ms = now_ms;
    guard_unlock(&w->guard, false);
    use->entry = NULL;
}

struct backend_watch *backend_watch_copy(struct backend_watch *w,
                                         uint64_t now_ms)
{
    struct backend_watch *copy = alloc_zero(sizeof(*copy));

    if (w != NULL) {
        guard_lock(&w->guard);
        *copy = *w;
        guard_unlock(&w->guard, false);
    }
    for (size_t i = 0; i < copy->count; i++) {
        struct backend_watch_entry *e = &copy->entries[i];
        bool failing = now_ms < e->failure.until_ms || hangs(e, now_ms);

        e->values[BACKEND_WATCH_FAILING] = failing;
        e->values[BACKEND_WATCH_SLOW] =
            !failing && now_ms < e->slowness.until_ms;
    }
    return copy;
}
