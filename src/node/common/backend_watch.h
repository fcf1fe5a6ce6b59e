/* SPDX-License-Identifier: Apache-2.0 */
/* The health of the backends on which clients wait: handlers, authorizers and
 * identity providers. All shards share one watch under its guard. It also
 * counts the calls to sinks and engines, whose problems backend_report.h leaves
 * out.
 *
 * A *use* is one invocation of a handler, one decision or one fetch of keys,
 * and may take several calls. A use is bad if it fails. Judged separately, it
 * is also bad if it succeeds slowly. A backend has that problem when
 *
 * - two uses in a row are bad, and none has been good for 20 seconds, or
 * - at least five recent uses, and a fifth of all, are bad. The repeats of one
 *   caller count once, so a flood cannot outvote the other callers.
 *
 * If the backend was down, which no caller can cause, one use is enough for the
 * first rule, and every use counts for the second. A backend also fails while
 * uses are open and none ends. A problem ends with enough good uses, or
 * BACKEND_WATCH_HOLD_MS after the last bad one.
 *
 * Times are monotonic milliseconds. */
#ifndef NODE_COMMON_BACKEND_WATCH_H
#define NODE_COMMON_BACKEND_WATCH_H

#include "base/guard.h"
#include "src/node/common/backend.h"

#define BACKEND_WATCH_SLOW_MS 1000
#define BACKEND_WATCH_QUIET_MS 20000
#define BACKEND_WATCH_HANG_MS 15000
#define BACKEND_WATCH_HOLD_MS 40000

/* A further backend displaces the one that has been idle for longest. */
#define BACKEND_WATCH_MAX 256

/* The kinds, which are public labels. */
#define BACKEND_WATCH_HANDLER "handler"
#define BACKEND_WATCH_AUTHORIZER "authorizer"
#define BACKEND_WATCH_PROVIDER "provider"

enum backend_watch_result {
    BACKEND_WATCH_WORKED,  /* which includes a deliberate refusal */
    BACKEND_WATCH_IGNORED, /* the use says nothing about the backend */
    BACKEND_WATCH_FAILED,

    /* It may be a refusal, so it counts only for the second rule, and only if
     * no use has been good for 20 seconds. */
    BACKEND_WATCH_CALLER_FAILED,
};

enum backend_watch_value {
    BACKEND_WATCH_FAILING, /* 0 or 1 */
    BACKEND_WATCH_SLOW,    /* likewise; 0 while it is failing */
    BACKEND_WATCH_USES,
    BACKEND_WATCH_FAILED_USES,
    BACKEND_WATCH_SLOW_USES, /* failed or not */
    BACKEND_WATCH_TOOK_MS,
    BACKEND_WATCH_VALUES,
};

/* The state of one problem. */
struct backend_watch_symptom {
    uint64_t good; /* recent uses, halved in each period, as is the next */
    uint64_t bad;
    uint64_t period;
    uint64_t caller;   /* of the last bad use */
    uint64_t streak;   /* the weight of the uses since the last good one */
    uint64_t quiet_ms; /* from then on, the streak counts */
    uint64_t until_ms;
};

struct backend_watch_entry {
    const char *kind;
    char name[BACKEND_NAME_BYTES_MAX]; /* needs no escapes in JSON or a label */
    uint64_t values[BACKEND_WATCH_VALUES];
    struct backend_watch_symptom failure;
    struct backend_watch_symptom slowness;
    size_t open;
    uint64_t moved_ms; /* when a use last ended, or the first one opened */
};

/* Starts zeroed, apart from its guard. */
struct backend_watch {
    struct guard guard;
    size_t count;
    struct backend_watch_entry entries[BACKEND_WATCH_MAX];
};

/* Its owner sets `caller` and `result`, and call_end() sets the rest. */
struct backend_watch_use {
    struct backend_watch_entry *entry; /* NULL: it is not open */
    uint64_t caller;                   /* stands for a user or an address */
    enum backend_watch_result result;
    uint64_t took_ms; /* of its calls */
    bool down;        /* a call could not connect, or got status 503 */
    bool unrelated;   /* see struct call; it is ignored, whatever its result */
};

/* Reset the use and open it, unless `w` is NULL or all entries have open uses.
 * `kind` is one of the constants above. Of a `name` that is a URL, only the
 * host and the port are kept. */
void backend_watch_begin(struct backend_watch *w,
                         struct backend_watch_use *use,
                         const char *kind,
                         const char *name,
                         uint64_t now_ms);

/* Record the use if it is open. */
void backend_watch_end(struct backend_watch *w,
                       struct backend_watch_use *use,
                       uint64_t now_ms);

/* A copy for free(), whose values have the problems of this moment. It is empty
 * if `w` is NULL. */
struct backend_watch *backend_watch_copy(struct backend_watch *w,
                                         uint64_t now_ms);

#endif
