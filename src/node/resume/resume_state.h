/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of this folder share. */
#ifndef NODE_RESUME_RESUME_STATE_H
#define NODE_RESUME_RESUME_STATE_H

#include "base/event/event.h"
#include "base/moment.h"
#include "src/node/replay/replay_find.h"
#include "src/node/resume/resume_entry.h"

/* A subscribe on its way to an entry (resume_claim.h). */
struct resume_claim {
    uint64_t window_ms; /* of the namespace */
    uint64_t stamp;     /* unique in its shard */
    bool random;        /* its id or value identifies the client */
    bool by_value;
    bool by_user;
    bool may_lack_values; /* even if it finds its own record */
    bool replays;         /* its start needs a replay in any case */

    /* Those of a value, or its id's own, sibling and taken keys. */
    struct resume_key keys[RESUME_ENTRY_VALUE_KEYS];
    size_t key_count;

    /* See resume_denial.h. */
    bool follows_recheck;
    struct resume_key barrier; /* its principal is 0 if there can be none */
    uint64_t denied_ms;        /* the time of the barrier, or 0 */

    /* During its lookup. */
    struct list node; /* in its session */
    struct subscription *subscription;
    uint64_t ticket;
    bool provided; /* see resume_session_provide() */

    /* Also then: compact copies in the memory that follows the claim. `start`
     * ends with the entries of `at`, so its snapshot must be read from here. */
    const struct replay_start *start;
    const struct vector *snapshot;

    struct resume_key key; /* of its record */
    enum resume_entry_crowded crowded;
    enum resume_record_age age; /* of the record that it replaces */
    struct resume_record earlier;

    /* With resume_by = user (resume_user.h). */
    bool takes_sibling; /* `earlier` is one */
    bool waits;         /* to see whether an open sibling is lost */
    bool may_be_new;    /* so it is due the events since its own start */
};

static inline uint64_t resume_weak_claim(const struct resume_claim *claim)
{
    return RESUME_RECORD_WEAK - event_sequence_ms(claim->stamp);
}

/* Whether a barrier of that time invalidates the record. */
static inline bool resume_is_barred(const struct resume_record *r,
                                    uint64_t denied_ms)
{
    return denied_ms > resume_record_claim_ms(r);
}

/* A connection that has had a resumable subscription. */
struct resume_session {
    struct list node; /* in the table */
    struct client *client;
    struct list entries;

    /* While it has lookups, or its output is held back. */
    struct list waiting_node;
    struct list claims;
    uint64_t awaited_edition;
    uint64_t held_ms;
    uint64_t held_until_ms;
};

/* One for each shard. Its deadlines are on the monotonic clock. */
struct resume_table {
    uint64_t owner;
    uint64_t last_claim;
    struct list sessions;
    struct list waiting;
    uint64_t poll_ms;
    struct list questions; /* resume_user.h */

    /* The last two are NULL while there is no session. */
    uint64_t round_ms;
    struct moment marked;
    struct resume_position *mark;      /* as last written */
    struct resume_position *next_mark; /* what the last round asked for */
    struct resume_position *walked;    /* a copy of the shard's vector */

    /* A round can take several ticks. */
    struct resume_position *began; /* `walked` at its start; NULL: none runs */
    struct list unvisited;         /* sessions, which are not in `sessions` */
    bool noticed;                  /* `notices` had changed */

    uint64_t notices; /* of the store, at the last round */
    bool calm;        /* every entry follows the mark, and awaits nothing */

    uint64_t sweep_ms;
};

#endif
