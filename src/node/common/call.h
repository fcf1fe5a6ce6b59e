/* SPDX-License-Identifier: Apache-2.0 */
/* A call: one question of a shard to a backend, and its answer. The shard makes
 * it, the world takes it, fills in the answer within the backend's time, and
 * brings it back. Its memory is the shard's all the while: a world that ends
 * just forgets the calls that it has.
 *
 * Calls have no bound of their own; handlers and sinks have. */
#ifndef NODE_COMMON_CALL_H
#define NODE_COMMON_CALL_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "proto/bridge/worker_frame.h"
#include "src/node/common/backend.h"
#include "src/node/common/backend_watch.h"

#define CALL_BODY_BYTES_MAX WORKER_FRAME_BYTES_MAX
#define CALL_ANSWER_BYTES_MAX ((size_t)2 << 20)
#define CALL_FIELDS_BYTES_MAX ((size_t)32 << 10)
#define CALL_SUBJECT_BYTES 32
#define CALL_FAILURE_BYTES_MAX 256

/* What is kept of the response's body if the backend is `status_only`. */
#define CALL_EXCERPT_BYTES 257

struct backend_flow;
struct call;
struct survey_topic;
typedef void call_done(void *owner, const struct call *call);
typedef uint64_t call_lasts(const struct call *call);

struct call {
    /* The question. Code is given the body alone. */
    uint32_t shard;
    uint32_t user;           /* see share_user() */
    struct backend *backend; /* NULL: the node's control plane */
    uint8_t id[16];
    char *method;         /* owned; NULL: POST */
    char *path;           /* owned; stands behind the URL; may be NULL */
    struct buffer fields; /* "name: value\n" each */
    struct buffer body;
    uint32_t record_count; /* in the body, for an engine (engine_call.h) */
    bool of_values;        /* of those, only the last of each key matters */

    /* See call_share(). */
    bool shared;
    bool voids_shared; /* no earlier call may answer this or a later one */
    uint8_t subject[CALL_SUBJECT_BYTES];
    uint64_t lasts_ms;
    call_lasts *lasts;
    uint64_t age_ms; /* of the answer, which lasts that much less */

    /* The answer. That of code has status 200. */
    int status; /* 0: there is none, because of */
    char failure[CALL_FAILURE_BYTES_MAX];
    char error_type[AWS_ERROR_TYPE_BYTES_MAX]; /* of AWS, or "" */
    uint64_t retry_after_ms;
    uint64_t took_ms; /* with its wait for a turn and its retries */
    bool unsent;      /* its last attempt could not reach the backend */
    bool unrelated;   /* the answer is another call's, or the node has failed */
    struct buffer answer_fields; /* lines as they came */
    struct buffer answer;

    /* Not NULL: the body is a question for the cluster (survey_ask.h). */
    const struct survey_topic *survey;

    /* For the control plane. */
    bool read_only;           /* a GET, a plan or a refused request */
    unsigned copies;          /* nodes that have the change on disk */
    unsigned copies_required; /* 0: there is no change */

    /* The world's own. */
    struct list node;
    uint64_t added_ms;
    uint64_t deadline_ms;
    uint32_t write_serial; /* of its frame to an engine program */
    bool again;            /* this is its second try */
    uint64_t token_serial; /* of the OAuth token that it was sent with */
    bool token_rejected;   /* it is being repeated after a 401 */
    bool emulated;         /* see backend_lambda.h */
    uint8_t attempts;      /* see backend_aws.h, as with the next two */
    uint8_t retry_cost;
    uint64_t signed_ms;
    struct backend_flow *flow; /* see backend_line.h, as with the rest */
    struct list in_flow;
    uint64_t begun_ms;
    bool undisturbed;

    /* The shard's own. */
    struct list in_shard;
    call_done *done;
    void *owner;
    struct backend_watch_use *use; /* that it belongs to; may be NULL */
    bool is_write; /* of a sink, or to an engine: see backend_report_call() */
};

/* Those of one shard. */
struct call_table {
    uint32_t shard;
    struct list all;
    struct list fresh; /* by `node`: for the world to take */
};

void call_table_init(struct call_table *t, uint32_t shard);
void call_table_done(struct call_table *t); /* frees all; calls nobody */

/* One that leaves when the turn ends; the caller fills in the question. */
struct call *call_new(struct call_table *t,
                      struct backend *backend,
                      call_done *done,
                      void *owner);

/* Let calls about the same subject, of any shard, have one answer: those that
 * are under way together, and those within `lasts_ms` after it. With `lasts`,
 * which any thread may call, the answer itself says what that time is. */
void call_share(struct call *call,
                struct bytes subject,
                uint64_t lasts_ms,
                call_lasts *lasts);

/* For the world: there is no answer, for that reason. */
void call_fail(struct call *call, const char *reason);

/* It is back: add it to its use, tell its owner, and free it. */
void call_end(struct call *call);

/* The value of the response's first header of that name; data is NULL if there
 * is none. */
struct bytes call_field(const struct call *call, const char *name);

/* Whether its status is 2xx; else `ret` says what came of it. */
bool call_succeeded(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX]);

/* The same for a call that may reach Lambda's Invoke API, which reports a
 * function's crash with status 200 and the header X-Amz-Function-Error. */
bool call_invoked(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX]);

/* Whether its status is 401 or 403: a verdict, and no failure. */
bool call_denied(const struct call *call);

#endif
