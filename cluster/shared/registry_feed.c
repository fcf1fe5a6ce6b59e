/* SPDX-License-Identifier: Apache-2.0 */
/* A bucket's digest is the sum of its entries' hashes, which registry_table
 * updates with each change. A comparison therefore reads no values.
 *
 * The question and its response are the frames COMPARE and COMPARED. A node
 * asks twice a second while it has unverified entries, so a change passes a
 * missing link or a dead author in about half a second for each hop. */
#include "cluster/shared/registry_feed.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/rc.h"
#include "cluster/shared/registry_table.h"

#include <string.h>

static const struct bytes more = REGISTRY_TABLE_MORE;

static bool has_bucket(const uint8_t *set, uint16_t bucket)
{
    return (set[bucket / 8] & (1U << (bucket % 8))) != 0;
}

static void add_bucket(uint8_t *set, uint16_t bucket)
{
    set[bucket / 8] |= (uint8_t)(1U << (bucket % 8));
}

void registry_feed_prepare(struct registry *r)
{
    guard_lock(&r->guard);
    if (r->digests == NULL) {
        r->digests = alloc_array_zero(REGISTRY_BUCKETS, sizeof(r->digests[0]));
        list_each(node, &r->editions)
        {
            registry_table_share(r, registry_table_at(node));
        }
    }
    guard_unlock(&r->guard, false);
}

void registry_feed_begin(struct registry_feed *f, struct registry *r)
{
    guard_lock(&r->guard);
    check(r->digests != NULL);
    r->last_feed = r->last_feed % UINT32_MAX + 1;
    *f = (struct registry_feed){
        .registry = r, .id = r->last_feed, .opened = r->edition};
    guard_unlock(&r->guard, false);
}

enum need { NEED_NONE, NEED_COMPARE, NEED_SEND };

static enum need need_of(const struct registry_feed *f,
                         const struct registry_entry *e)
{
    bool is_new = e->edition > f->opened;

    if (!registry_table_is_told(e, true) || (is_new && e->feed == f->id)) {
        return NEED_NONE;
    }
    if (is_new && e->feed == 0) {
        return NEED_SEND;
    }
    if (e->edition > f->compared) {
        return NEED_COMPARE;
    }
    return has_bucket(f->differs, e->bucket) ? NEED_SEND : NEED_NONE;
}

/* Append entries to `out`, which holds `more`. */
static enum registry_feed_state fill(struct registry_feed *f,
                                     size_t unasked_max,
                                     struct buffer *out)
{
    struct registry *r = f->registry;

    for (struct list *node = registry_table_after(r, f->passed);
         node != &r->editions;
         node = node->next) {
        const struct registry_entry *e = registry_table_at(node);
        size_t size = registry_table_size_of(e);
        enum need need = need_of(f, e);
        bool compares =
            need == NEED_COMPARE && f->unasked_bytes + size > unasked_max;
        bool full = need != NEED_NONE && out->len > more.len &&
                    out->len + size > REGISTRY_FEED_PIECE_BYTES;

        if (compares || full) {
            registry_table_bookmark(r, node);
            return compares ? REGISTRY_FEED_UNVERIFIED : REGISTRY_FEED_SENDING;
        }
        if (need != NEED_NONE) {
            registry_table_write(e, out);
        }
        f->unasked_bytes += need == NEED_COMPARE ? size : 0;
        f->passed = e->edition;
    }
    f->passed = r->edition;
    f->unasked_bytes = 0;
    return REGISTRY_FEED_CURRENT;
}

bool registry_feed_next(struct registry_feed *f,
                        size_t unasked_max,
                        struct buffer *out)
{
    struct registry *r = f->registry;
    bool complete;
    bool sends;

    if (f->passed == r->edition) {
        f->state = REGISTRY_FEED_CURRENT;
        return false;
    }
    buffer_clear(out);
    buffer_append(out, more);
    guard_lock(&r->guard);
    f->missed |= f->passed < r->archived_edition;
    f->state = fill(f, unasked_max, out);
    complete = f->passed >= r->whole_edition;
    guard_unlock(&r->guard, false);
    check(!out->overflowed);
    /* If the last whole keys were skipped, an empty piece ends the wait. */
    sends = out->len > more.len || (f->held && complete);
    if (complete) {
        buffer_consume(out, more.len);
    }
    if (sends) {
        f->held = !complete;
    }
    return sends;
}

bool registry_feed_owes_own(const struct registry_feed *f)
{
    return f->passed < f->registry->own_edition;
}

bool registry_feed_owes_rule(const struct registry_feed *f)
{
    return f->passed < f->registry->rule_edition;
}

void registry_feed_ask(struct registry_feed *f, struct buffer *out)
{
    struct registry *r = f->registry;
    uint8_t listed[REGISTRY_BUCKETS / 8] = {0};

    check(f->state == REGISTRY_FEED_UNVERIFIED && f->asked == 0);
    buffer_clear(out);
    guard_lock(&r->guard);
    for (struct list *node = registry_table_after(r, f->passed);
         node != &r->editions;
         node = node->next) {
        const struct registry_entry *e = registry_table_at(node);

        if (need_of(f, e) == NEED_COMPARE && !has_bucket(listed, e->bucket)) {
            add_bucket(listed, e->bucket);
            buffer_u16(out, e->bucket);
            buffer_u64(out, r->digests[e->bucket]);
        }
    }
    f->asked = r->edition;
    guard_unlock(&r->guard, false);
    check(!out->overflowed);
}

static bool take_bucket(struct bytes *rest, uint16_t *ret)
{
    return bytes_take_u16(rest, ret) && *ret < REGISTRY_BUCKETS;
}

int registry_feed_respond(struct registry *r,
                          struct bytes question,
                          struct buffer *out)
{
    bool good = true;

    buffer_clear(out);
    guard_lock(&r->guard);
    while (good && question.len > 0) {
        uint16_t bucket;
        uint64_t digest;

        good = take_bucket(&question, &bucket) &&
               bytes_take_u64(&question, &digest);
        if (good && digest != r->digests[bucket]) {
            buffer_u16(out, bucket);
        }
    }
    guard_unlock(&r->guard, false);
    return good && !out->overflowed ? 0 : RC_MALFORMED;
}

int registry_feed_take_response(struct registry_feed *f, struct bytes response)
{
    uint16_t bucket;

    if (f->asked == 0) {
        return RC_MALFORMED;
    }
    memset(f->differs, 0, sizeof(f->differs));
    while (response.len > 0) {
        if (!take_bucket(&response, &bucket)) {
            return RC_MALFORMED;
        }
        add_bucket(f->differs, bucket);
    }
    f->compared = f->asked;
    f->asked = 0;
    return 0;
}
