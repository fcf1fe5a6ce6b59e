/* SPDX-License-Identifier: Apache-2.0 */
/* The program's connection to the writable server.
 *
 * A *step* is one statement in a transaction of its own. The statement and its
 * COMMIT are sent together, so no lock is held while the server waits for weir.
 * A step sets what it relies on for its own transaction, so neither the
 * server's defaults nor a connection pooler can weaken it. */
#ifndef ENGINE_POSTGRES_POSTGRES_LINK_H
#define ENGINE_POSTGRES_POSTGRES_LINK_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"
#include "src/engine/postgres/postgres_values.h"

#define POSTGRES_LINK_PREPARED_MAX 256

enum postgres_outcome {
    POSTGRES_DONE,     /* committed and durable */
    POSTGRES_BUSY,     /* rolled back; another attempt may succeed */
    POSTGRES_CONFLICT, /* rolled back, because a name or key exists */
    POSTGRES_REJECTED, /* rolled back, because of the data */
    POSTGRES_FAILED,   /* rolled back, for a reason that will last */
    POSTGRES_LOST,     /* the connection is closed; it may have committed */
};

struct postgres_link {
    const struct engine_settings *settings;

    /* Called during every wait, and when the node has sent something. Returns
     * the milliseconds until it must be called again. NULL: frames wait. */
    uint64_t (*on_wait)(void *context);
    void *context;

    PGconn *connection; /* NULL: not connected */
    struct why why;     /* of the last failure; it quotes no data */

    uint64_t prepared[POSTGRES_LINK_PREPARED_MAX]; /* hashes of statements */
    size_t prepared_count;
    bool unprepared; /* a pooler does not keep prepared statements */
};

struct postgres_step {
    char *sql; /* owned */
    struct postgres_values values;
    uint64_t lock_ms;  /* the longest wait for a lock; 0: the step's limit */
    uint64_t extra_ms; /* added to the step's time limit */

    /* The statement joins its own intermediate results, whose size the planner
     * underestimates. */
    bool hash_joins;

    PGresult *rows; /* with POSTGRES_DONE */
};

/* Connects unless the link is connected. POSTGRES_DONE, POSTGRES_BUSY, or
 * POSTGRES_FAILED if the settings or the password are at fault. */
enum postgres_outcome postgres_link_connect(struct postgres_link *link);

/* Whether the link is connected. It notices a server that has closed it. */
bool postgres_link_is_up(struct postgres_link *link);

/* Waits until the node sends something, or for at most `wait_ms`. */
void postgres_link_idle(uint64_t wait_ms);

enum postgres_outcome postgres_link_run(struct postgres_link *link,
                                        struct postgres_step *step);
void postgres_link_step_done(struct postgres_step *step);

#endif
