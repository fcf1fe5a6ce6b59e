/* SPDX-License-Identifier: Apache-2.0 */
/* What a node knows about the key sets of its providers: the text of each set,
 * when it is fetched next, and whether a token that matches none of its keys is
 * invalid or may have a key that the node has not seen yet.
 *
 * All shards share the store under its guard. The shard that claims a fetch
 * performs it, and every shard copies the result (key_set.h). A token with a
 * known key takes no lock: its shard only compares key_store_edition().
 *
 * Times are monotonic milliseconds. */
#ifndef NODE_MODE_KEY_STORE_H
#define NODE_MODE_KEY_STORE_H

#include "base/buffer.h"
#include "base/guard.h"

/* The longest time that a request waits for the next fetch to begin. */
#define KEY_STORE_HOLD_MS_MAX 5000

/* Limits for each group of entries that tokens can name freely. */
#define KEY_STORE_GROUP_MAX 1024
#define KEY_STORE_UNPROVEN_MAX 32

struct key_store;
struct key_store_entry;

struct key_store *key_store_new(struct guard guard);

/* Accepts NULL. All entries must be closed. */
void key_store_free(struct key_store *store);

/* Grows whenever a fetch ends. Takes no lock. */
uint64_t key_store_edition(const struct key_store *store);

/* An entry exists while any shard has it open. NULL: it is new and `group`,
 * which is not 0, is at a limit. An entry is unproven until key_store_prove()
 * says that its keys have verified a token. */
struct key_store_entry *key_store_open_in(struct key_store *store,
                                          uint64_t group,
                                          uint64_t source);
void key_store_close(struct key_store_entry *entry);
void key_store_prove(struct key_store_entry *entry);

/* A shard's last look at an entry. Starts zeroed. */
struct key_store_view {
    uint32_t finished; /* the number of the last fetch that ended */
    uint32_t version;  /* of the text; 0: there is none */
    uint64_t due_ms;   /* when to call key_store_claim(); MOMENT_NEVER */
};

/* Update `view`, and append the text to `ret_text` if its version changed. */
void key_store_follow(struct key_store_entry *entry,
                      struct key_store_view *view,
                      struct buffer *ret_text);

/* True: a fetch is due and the caller must perform it, then call
 * key_store_finish(). Updates `view->due_ms` in either case. */
bool key_store_claim(struct key_store_entry *entry,
                     struct key_store_view *view,
                     uint64_t now_ms);

struct key_store_result {
    struct bytes text; /* len 0: the fetch failed, and the old text stays */
    uint64_t refresh_ms;
    uint64_t refresh_min_ms;
    bool retry; /* after a failure, even if no token asks for it */
};

void key_store_finish(struct key_store_entry *entry,
                      const struct key_store_result *result,
                      uint64_t now_ms);

enum key_store_verdict {
    KEY_STORE_WAIT,        /* ask again when the next fetch has ended */
    KEY_STORE_INVALID,     /* keys fetched after the token arrived reject it */
    KEY_STORE_TOO_SOON,    /* unknown: refresh_min_ms forbids a fetch now */
    KEY_STORE_UNREACHABLE, /* unknown: the last fetch failed */
};

/* Decide about a token that no key in `view` verifies, and schedule a fetch if
 * one could help. `token` is a hash of its text. `*fetch` belongs to the
 * request: 0 at first, then the number of the first fetch that begins after the
 * request arrived. */
enum key_store_verdict key_store_miss(struct key_store_entry *entry,
                                      struct key_store_view *view,
                                      uint64_t token,
                                      uint32_t *fetch,
                                      uint64_t now_ms);

#endif
