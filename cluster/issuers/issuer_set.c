/* SPDX-License-Identifier: Apache-2.0 */
/* A set that only grows, but for its bounds: of each issuer the greater entry
 * stays. */
#include "cluster/issuers/issuer_set.h"

#include "base/check.h"
#include "base/container/array.h"
#include "base/larger.h"

static bool is_believed(const struct issuer_set_entry *e)
{
    return e->changes % 2 == 1;
}

static int compare_keys(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, ISSUER_SET_KEY_BYTES);
}

/* Where the key is, or would be. */
static size_t slot_of(const struct issuer_set *s, const uint8_t *key)
{
    size_t low = 0;
    size_t high = s->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (compare_keys(s->entries[middle].key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const struct issuer_set_entry *find(const struct issuer_set *s,
                                           const uint8_t *key)
{
    size_t slot = slot_of(s, key);

    return slot < s->count && compare_keys(s->entries[slot].key, key) == 0
               ? &s->entries[slot]
               : NULL;
}

/* Whether `a`, of two that are both believed or both withdrawn, is the first to
 * make room. The same on all nodes. */
static bool goes_before(const struct issuer_set_entry *a,
                        const struct issuer_set_entry *b)
{
    bool older = a->order != b->order ? a->order < b->order
                                      : compare_keys(a->key, b->key) < 0;

    return is_believed(a) ? !older : older;
}

static void take_out(struct issuer_set *s, size_t slot)
{
    ARRAY_REMOVE(s->entries, s->count--, slot);
    s->edition++;
}

/* Make room for `e` among its like; false: there is none for it. */
static bool make_room(struct issuer_set *s, const struct issuer_set_entry *e)
{
    size_t most =
        is_believed(e) ? ISSUER_SET_BELIEVED_MAX : ISSUER_SET_WITHDRAWN_MAX;
    size_t first = s->count;
    size_t like = 0;

    for (size_t i = 0; i < s->count; i++) {
        if (is_believed(&s->entries[i]) == is_believed(e)) {
            like++;
            if (first == s->count ||
                goes_before(&s->entries[i], &s->entries[first])) {
                first = i;
            }
        }
    }
    if (like < most) {
        return true;
    }
    if (goes_before(e, &s->entries[first])) {
        return false;
    }
    take_out(s, first);
    return true;
}

static void put_in(struct issuer_set *s, const struct issuer_set_entry *e)
{
    size_t slot;

    if (!make_room(s, e)) {
        return;
    }
    slot = slot_of(s, e->key);
    ARRAY_OPEN(s->entries, s->count++, slot);
    s->entries[slot] = *e;
    s->edition++;
}

/* Of two entries for one issuer the one with more changes holds, then the one
 * that was made first. */
static void join(struct issuer_set *s, const struct issuer_set_entry *theirs)
{
    const struct issuer_set_entry *ours = find(s, theirs->key);

    if (ours != NULL) {
        if (ours->changes > theirs->changes ||
            (ours->changes == theirs->changes &&
             ours->order <= theirs->order)) {
            return;
        }
        take_out(s, (size_t)(ours - s->entries));
    }
    put_in(s, theirs);
}

enum issuer_set_state issuer_set_state(const struct issuer_set *s,
                                       const uint8_t key[ISSUER_SET_KEY_BYTES])
{
    const struct issuer_set_entry *e = find(s, key);

    if (e == NULL) {
        return ISSUER_SET_UNKNOWN;
    }
    return is_believed(e) ? ISSUER_SET_BELIEVED : ISSUER_SET_WITHDRAWN;
}

static void change(struct issuer_set *s, const uint8_t *key, uint64_t order)
{
    const struct issuer_set_entry *e = find(s, key);
    struct issuer_set_entry changed = {.changes = 1, .order = order};

    memcpy(changed.key, key, sizeof(changed.key));
    if (e != NULL) {
        changed.changes = e->changes + 1;
    }
    join(s, &changed);
}

static bool names(struct bytes keys, const uint8_t *key)
{
    for (size_t at = 0; at < keys.len; at += ISSUER_SET_KEY_BYTES) {
        if (compare_keys(keys.data + at, key) == 0) {
            return true;
        }
    }
    return false;
}

void issuer_set_configure(struct issuer_set *s,
                          uint64_t wall_ms,
                          struct bytes before,
                          struct bytes now)
{
    uint64_t order = wall_ms + 1;

    check(before.len % ISSUER_SET_KEY_BYTES == 0);
    check(now.len % ISSUER_SET_KEY_BYTES == 0);
    for (size_t i = 0; i < s->count; i++) {
        order = larger(order, s->entries[i].order + 1);
    }
    for (size_t at = 0; at < before.len; at += ISSUER_SET_KEY_BYTES) {
        const uint8_t *key = before.data + at;

        if (!names(now, key) &&
            issuer_set_state(s, key) == ISSUER_SET_BELIEVED) {
            change(s, key, order);
        }
    }
    for (size_t at = 0; at < now.len; at += ISSUER_SET_KEY_BYTES) {
        const uint8_t *key = now.data + at;
        enum issuer_set_state state = issuer_set_state(s, key);

        if (state == ISSUER_SET_UNKNOWN ||
            (state == ISSUER_SET_WITHDRAWN && !names(before, key))) {
            change(s, key, order);
        }
    }
}

void issuer_set_write(const struct issuer_set *s, struct buffer *out)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct issuer_set_entry *e = &s->entries[i];

        buffer_append(out, bytes_of(e->key, sizeof(e->key)));
        buffer_u64(out, e->changes);
        buffer_u64(out, e->order);
    }
}

static bool read_entry(struct bytes *rest, struct issuer_set_entry *ret)
{
    if (!bytes_take_copy(rest, sizeof(ret->key), ret->key) ||
        !bytes_take_u64(rest, &ret->changes) ||
        !bytes_take_u64(rest, &ret->order)) {
        return false;
    }
    /* What is at its end could not be changed any more. */
    return ret->changes > 0 && ret->changes < UINT64_MAX &&
           ret->order < UINT64_MAX;
}

int issuer_set_merge(struct issuer_set *s, struct bytes other)
{
    struct bytes rest = other;
    struct issuer_set_entry e;

    if (other.len > ISSUER_SET_BYTES_MAX) {
        return RC_MALFORMED;
    }
    while (rest.len > 0) {
        if (!read_entry(&rest, &e)) {
            return RC_MALFORMED;
        }
    }
    while (other.len > 0 && read_entry(&other, &e)) {
        join(s, &e);
    }
    return 0;
}

void issuer_set_believed(const struct issuer_set *s, struct buffer *out)
{
    for (size_t i = 0; i < s->count; i++) {
        if (is_believed(&s->entries[i])) {
            buffer_append(out,
                          bytes_of(s->entries[i].key, ISSUER_SET_KEY_BYTES));
        }
    }
}
