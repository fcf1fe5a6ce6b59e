/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard knows of one resumable subscription: the position that its
 * client has confirmed, the positions that await a pong, and what its record
 * says. An entry outlives its subscription until the last pong has come. */
#ifndef NODE_RESUME_RESUME_ENTRY_H
#define NODE_RESUME_RESUME_ENTRY_H

#include "base/container/list.h"
#include "cluster/resume/resume_record.h"

struct client;
struct replay_start;
struct scope;
struct shard;
struct subscription;

/* Unanswered pings for one subscription. */
#define RESUME_ENTRY_PROBES_MAX 4

/* An authorizer adds the same `weir-resume` value to each subscribe, so those
 * of a connection to one channel have consecutive keys. */
#define RESUME_ENTRY_VALUE_KEYS 4

/* Of one user on one channel. A subscribe reads them all. */
#define RESUME_ENTRY_SIBLINGS_MAX 64

/* Which of those two limits keeps an entry from a key. */
enum resume_entry_crowded : uint8_t {
    RESUME_ENTRY_UNCROWDED,
    RESUME_ENTRY_CROWDED_VALUE,
    RESUME_ENTRY_CROWDED_USER,
};

/* How far a client has read. It is immutable, and subscriptions that keep up
 * share one. Its vectors are made by cursor_compact(). */
struct resume_position {
    size_t references;
    struct vector *at;
    const struct vector *snapshot; /* empty unless the client is within one */
};

struct resume_entry {
    struct list node; /* in its session */
    struct client *client;
    struct subscription *subscription; /* NULL: it has ended */
    struct scope *scope;         /* only its origins count in a position */
    struct resume_record record; /* as last written */
    struct resume_position *confirmed;
    struct resume_position *probes[RESUME_ENTRY_PROBES_MAX]; /* oldest first */
    uint32_t pings[RESUME_ENTRY_PROBES_MAX]; /* the number of each one's ping */
    uint64_t probed_place; /* after_place at the last probe, if it was live */
    uint8_t probe_count;
    uint8_t rounds_ended; /* since its subscription ended */
    enum resume_entry_crowded crowded;
    bool unprotected; /* a limit leaves it without a record */
    bool moved;       /* `confirmed` is ahead of the record */
    bool displaced;   /* its record is gone, or is not the highest claim */
    bool asked;       /* its record has a question */
    bool responded;   /* a pong has come since this was last cleared */
};

/* A new position with one reference, another reference, and one less. The last
 * accepts NULL. */
struct resume_position *resume_entry_position(const struct vector *at,
                                              const struct vector *snapshot);
struct resume_position *resume_entry_ref(struct resume_position *p);
void resume_entry_unref(struct resume_position *p);

/* The entry of a subscription that begins at `start`. The caller links it, and
 * sets its record. */
struct resume_entry *resume_entry_new(struct subscription *s,
                                      const struct replay_start *start);
void resume_entry_free(struct resume_entry *e); /* and unlink it */

/* Note how far the subscription has been sent events. `walked` is the shard's
 * position. Returns true if the client must answer ping number `ping` to
 * confirm that. Only a `final` probe replaces another when there is no room. */
bool resume_entry_probe(struct resume_entry *e,
                        struct resume_position *walked,
                        uint32_t ping,
                        bool final);

/* Take back what the client has confirmed beyond its shard's position. */
void resume_entry_rewind(struct resume_entry *e);

/* The client has answered that ping, and so has received the earlier ones. */
void resume_entry_pong(struct resume_entry *e, uint32_t ping);

/* Whether the client has confirmed all that `p` covers. */
bool resume_entry_covers(const struct resume_entry *e,
                         const struct resume_position *p);

/* Have the next probe send a ping, even if no event has been sent. */
void resume_entry_challenge(struct resume_entry *e);

uint64_t resume_entry_next_claim(struct shard *shard, uint64_t above);

/* Make `record` this shard's, with a higher claim than its key has. That is
 * `weak`, unless 0, if the key has no other. */
void resume_entry_claim(struct shard *shard,
                        struct resume_record *record,
                        uint64_t weak);

/* Whether its key's record is its own. */
bool resume_entry_owns(const struct resume_entry *e);

/* Whether an open subscription of the client has that key. */
bool resume_entry_uses(const struct client *c, struct resume_key key);

/* Move a value's first key to the first unused one. False: there is none. */
bool resume_entry_value_key(const struct client *c, struct resume_key *key);

/* Whether the key's group has no room for another sibling. */
bool resume_entry_is_crowded(const struct shard *shard, struct resume_key key);

/* The limit that leaves a principal no room for another record, or NULL. */
const char *resume_entry_limit(const struct shard *shard, uint64_t principal);

/* The same for an entry without a record, which is `unprotected` unless the
 * result is NULL. */
const char *resume_entry_admit(struct resume_entry *e);

/* As resume_record_put() and resume_record_get(). A record has one list of
 * entries for a position and the vector of its snapshot (cursor_join()), so a
 * shard writes and reads positions only with these two. */
void resume_entry_store(const struct shard *shard,
                        const struct resume_record *record,
                        const struct vector *at,
                        const struct vector *snapshot);
enum resume_record_age resume_entry_load(const struct shard *shard,
                                         struct resume_key key,
                                         struct resume_record *ret,
                                         struct vector *ret_at,
                                         struct vector *ret_snapshot);

/* Write its record, with the confirmed position. */
void resume_entry_write(struct resume_entry *e, enum resume_record_state state);

#endif
