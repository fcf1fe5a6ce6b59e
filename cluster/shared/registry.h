/* SPDX-License-Identifier: Apache-2.0 */
/* The registry: a small map from keys to values of which every node has a copy,
 * and which any may change. Of two values of a key the one with the later stamp
 * holds, by a hybrid logical clock; a removal is a value too. So all who have
 * heard the same have the same, and what is written after something was heard
 * wins over it, whatever the clocks say.
 *
 * Each change here, made or heard, has the next edition. A link or a file
 * follows the registry by remembering an edition: there is no queue, and what
 * was changed twice meanwhile is told once. Changes are told in their order.
 *
 * The first byte of a key may say more:
 *
 *     ~   fleeting: told to other nodes, and kept by no file
 *     .   this node's own: kept, and told to nobody
 *     =   whole: who follows has these keys only as they once stood together,
 *         however many pieces of news that takes
 *
 * For any thread, by its guard.
 *
 * These modules define the keys and their values, in which a *blob* is a 4-byte
 * length and that many bytes:
 *
 * - Sinks: src/node/sink/sink_record
 * - Erasures and earlier windows: erasure and floor in src/node/erasure
 * - The catalog: src/config/catalog/resource
 * - Confirmed events: src/node/delivery/confirm
 * - Rechecks: src/node/auth/recheck_log
 * - Downtimes: src/node/scope/downtime
 * - Undeclared namespaces and upgrades: undeclared and rollout in
 *   src/node/config
 * - Sources: src/node/config/source_history, and source_digest and source_aged
 *   in src/node/source
 *
 * Each write of the file ends with the key ".manifest" (storage/manifest.h).
 *
 * A release keeps and passes on keys that it does not know, and ignores extra
 * fields at the end of a value, so new keys and fields need no new version. */
#ifndef CLUSTER_SHARED_REGISTRY_H
#define CLUSTER_SHARED_REGISTRY_H

#include "base/buffer.h"
#include "base/guard.h"

#define REGISTRY_KEY_BYTES_MAX 128
#define REGISTRY_VALUE_BYTES_MAX (248 * 1024)
#define REGISTRY_NEWS_BYTES_MAX (252 * 1024)

#define REGISTRY_HELD_BYTES_MAX ((size_t)256 << 20) /* see registry_hear() */

/* So many removals are remembered, and as many of keys that are whole. What was
 * removed before them comes back with a node that was away for all that time.
 */
#define REGISTRY_REMOVALS_MAX 16384

/* Peers compare their keys in so many groups (registry_feed.h). */
#define REGISTRY_BUCKETS 4096

struct registry;

struct registry *registry_new(uint64_t node, struct guard guard);
void registry_free(struct registry *r); /* accepts NULL */

/* Have `value`, which is copied, from now on; len 0 removes. */
void registry_put(struct registry *r,
                  uint64_t wall_ms,
                  const char *key,
                  struct bytes value);

/* The same, unless `version` is given and differs from what registry_get()
 * would return. False: it differs. */
bool registry_put_if(struct registry *r,
                     uint64_t wall_ms,
                     const char *key,
                     struct bytes value,
                     const uint64_t *version);

/* The same with many at once, "blob key, blob value" each. They have one stamp,
 * and a checksum of them all in the place of the node, so they win or lose
 * alike against others that were made so, also at the same stamp. What is
 * `first` gives way to every other value and removal, and to what was first
 * before. */
void registry_put_all(struct registry *r,
                      uint64_t wall_ms,
                      struct bytes changes,
                      bool first);

/* Append all keys that begin with `prefix` and have a value, in that form and
 * in the order of bytes, as they stand at one moment. */
void registry_copy(struct registry *r, const char *prefix, struct buffer *out);

/* Append, in that form, the keys that begin with `prefix` and changed after
 * `*edition`, which is advanced. A removed key has an empty value. Returns
 * false if the changes are not known, because `*edition` is 0 or a removal was
 * forgotten: `out` then has what registry_copy() gives, and the caller starts
 * over. */
bool registry_copy_since(struct registry *r,
                         const char *prefix,
                         uint64_t *edition,
                         struct buffer *out);

/* The same for two prefixes at one moment, for keys that can move to the
 * archive (registry_archive.h). It also starts over if one has moved unseen. */
bool registry_copy_both_since(struct registry *r,
                              const char *first,
                              const char *second,
                              uint64_t *edition,
                              struct buffer *out);

/* Put the value in place of what `out` holds, unless that is NULL. Returns a
 * number that is the same on all nodes and another with each change; 0: there
 * is no value. */
uint64_t registry_get(struct registry *r, const char *key, struct buffer *out);

/* A value that is one number, as buffer_u64() writes it. A value that is
 * missing or shorter reads as 0. */
uint64_t registry_get_u64(struct registry *r, const char *key);
void registry_put_u64(struct registry *r,
                      uint64_t wall_ms,
                      const char *key,
                      uint64_t number);

/* Move `name` on to the next, in the order of bytes, that is a key with a value
 * when `prefix` stands before it; "" is before the first. False: none is. */
bool registry_next(struct registry *r,
                   const char *prefix,
                   char name[REGISTRY_KEY_BYTES_MAX]);

/* How many such names there are. */
size_t registry_count(struct registry *r, const char *prefix);

/* The number and memory of the keys that begin with `prefix` and have a value.
 * Only the first call walks them; the registry then keeps both figures current.
 * `prefix` is a constant, and at most REGISTRY_USAGES_MAX are in use. */
#define REGISTRY_USAGES_MAX 4
struct registry_usage {
    struct bytes prefix;
    size_t count;
    size_t bytes;
};
struct registry_usage registry_usage(struct registry *r, const char *prefix);

/* Whether there are `count` or more. It counts no further. */
bool registry_reaches(struct registry *r, const char *prefix, size_t count);

/* Delete a key from this copy only. Another node may tell of it again. */
void registry_forget(struct registry *r, const char *key);

/* Whether a removal that came after the key's last change may have been
 * forgotten. For a key that is not there, whether any may. */
bool registry_forgot_since(struct registry *r, const char *key);

/* The memory that it takes, about. */
size_t registry_bytes(struct registry *r);

uint64_t registry_edition(const struct registry *r);

/* Put changes behind `*edition` in place of what `out` holds, up to
 * REGISTRY_NEWS_BYTES_MAX, and move it on; from 0, that comes to all there is.
 * They are for a `link`, or for a file. False: there are none. Each is
 *     u64 stamp, u64 node, blob key, blob value      (buffer_blob())
 * While keys that are whole remain to be told, the first is a removal of
 * "~more" at stamp 0, which changes nothing. No value has stamp 0. */
bool registry_news(struct registry *r,
                   uint64_t *edition,
                   bool link,
                   struct buffer *out);

/* Whether a key that begins with `prefix` has changed behind `*edition`, which
 * is moved on. */
bool registry_changed(struct registry *r,
                      const char *prefix,
                      uint64_t *edition);

/* Take such news. RC_MALFORMED: what stood before the fault is taken. */
int registry_merge(struct registry *r, struct bytes news);

/* The same with one piece after the other from one teller: those that say
 * "~more" wait in `held`, a buffer of REGISTRY_HELD_BYTES_MAX, for the one that
 * does not. RC_MALFORMED, RC_TOO_LARGE. */
int registry_hear(struct registry *r, struct buffer *held, struct bytes news);

/* The same from the peer of the feed with that ID (registry_feed.h). */
int registry_hear_from(struct registry *r,
                       uint32_t feed,
                       struct buffer *held,
                       struct bytes news);

/* Whoever keeps it says up to which edition it is on disk, and anybody asks. */
void registry_kept(struct registry *r, uint64_t edition);
bool registry_is_kept(const struct registry *r, uint64_t edition);

#endif
