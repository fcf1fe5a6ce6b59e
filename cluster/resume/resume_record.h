/* SPDX-License-Identifier: Apache-2.0 */
/* The record of a resumable subscription, as a shard reads and writes it.
 *
 * An *owner* is one run of one shard. It takes a subscription over with a
 * higher claim, so a late write for an old connection cannot replace the record
 * of a new one. Within a claim, the later stamp wins. A removal is a version of
 * the record, and stays until every copy from before it has expired.
 *
 * A *mark* is a position that all following subscriptions of an owner have
 * confirmed. The owner rewrites the records of the others before it moves the
 * mark, so events cause no writes for clients that keep up.
 *
 * A position is a version vector. That of a record lists only its
 * subscription's scope (scope.h). Times are Unix milliseconds.
 *
 * With resume_by = user, the high 40 bits of `subscription` depend only on the
 * channel. Such *siblings* form a group, which has the same homes. */
#ifndef CLUSTER_RESUME_RESUME_RECORD_H
#define CLUSTER_RESUME_RESUME_RECORD_H

#include "cluster/resume/resume_types.h"

enum resume_record_age {
    RESUME_RECORD_MISSING, /* or removed */
    RESUME_RECORD_VALID,
    RESUME_RECORD_EXPIRED,
};

/* Write a record, unless its key has a higher claim. Only its owner writes an
 * open one, and must end or remove it later. */
void resume_record_put(struct resume_store *s,
                       const struct resume_record *record,
                       const struct vector *at);
void resume_record_remove(struct resume_store *s,
                          uint64_t wall_ms,
                          const struct resume_record *record);
void resume_record_put_mark(struct resume_store *s,
                            uint64_t wall_ms,
                            uint64_t owner,
                            const struct vector *at);

/* Read this node's copy. `ret_at`, unless NULL, includes the mark if the record
 * follows it. A missing record has the claim of its removal, or 0. */
enum resume_record_age resume_record_get(struct resume_store *s,
                                         uint64_t wall_ms,
                                         struct resume_key key,
                                         struct resume_record *ret,
                                         struct vector *ret_at);

struct resume_siblings {
    size_t count;
    bool flooded; /* the group has too many recent removals to take another */
    struct resume_key keys[RESUME_RECORD_GROUP_MAX];
};

/* The records in the group of `key`, without the removed ones. */
void resume_record_siblings(struct resume_store *s,
                            struct resume_key key,
                            struct resume_siblings *ret);

/* Ask whether that record's client is connected, unless somebody has. `asker`
 * is a stamp. The owner answers when its client responds to a ping. */
void resume_record_ask(struct resume_store *s,
                       struct resume_key key,
                       uint64_t asker);
void resume_record_answer(struct resume_store *s, struct resume_key key);

/* The asker that has no answer; UINT64_MAX if there is none. */
uint64_t resume_record_asker(struct resume_store *s, struct resume_key key);

/* The time of the principal's latest claim that this node knows, or 0. */
uint64_t resume_record_claimed_ms(struct resume_store *s, uint64_t principal);

/* The limit that leaves a principal no room for another record, or NULL. A
 * `principal_max` of 0 does not limit the number of its records. */
const char *resume_record_limit(struct resume_store *s,
                                uint64_t principal,
                                size_t principal_max);

#endif
