/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing of an exchange is stored, so restores and crashes cannot mislead it.
 */
#include "cluster/shared/registry_archive.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_table.h"

#define OFFER_TICKS 4

enum { OFFER, SUMMARY, PAGE };

void registry_archive_attach(struct registry *r, struct registry_archive *a)
{
    r->archive = a;
}

struct registry_archive *registry_archive_of(const struct registry *r)
{
    return r->archive;
}

void registry_archive_drop(struct registry *r,
                           const char *key,
                           uint64_t edition)
{
    struct registry_entry *e;

    guard_lock(&r->guard);
    e = registry_table_find(r, bytes_text(key));
    if (e != NULL && e->edition <= edition && e->value.len > 0) {
        uint64_t deleted = r->deleted_edition;

        r->archived_edition = larger(r->archived_edition, e->edition);
        registry_table_delete(r, e);
        r->deleted_edition = deleted; /* followers of other keys continue */
    }
    guard_unlock(&r->guard, false);
}

uint64_t registry_archive_edition(struct registry *r)
{
    uint64_t edition;

    guard_lock(&r->guard);
    edition = r->archived_edition;
    guard_unlock(&r->guard, false);
    return edition;
}

/* An error ends the exchange, so that the peer can start. The archive's owner
 * reports a failed read. */
static void write_page(struct registry_exchange *x,
                       struct archive *a,
                       struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer items = {.cap = ARCHIVE_PAGE_BYTES_MAX};
    struct archive_position next = {0};

    if (a->compare(a, bytes_of(x->summary, x->summary_len), &items, &next) !=
        0) {
        next.time_ms = UINT64_MAX;
    }
    x->summary_len = 0;
    x->offered = next.time_ms <= ARCHIVE_TIME_MAX;
    buffer_u8(out, PAGE);
    buffer_u64(out, next.time_ms);
    buffer_u64(out, next.checksum);
    buffer_append(out, buffer_view(&items));
}

static bool has_news(const struct registry_exchange *x,
                     const struct registry_feed *feed)
{
    return !x->offered && x->ticks >= OFFER_TICKS &&
           (feed->missed ||
            x->fetched_count != feed->registry->archive->fetched_count);
}

bool registry_archive_next(struct registry_exchange *x,
                           struct registry_feed *feed,
                           bool may_offer,
                           struct buffer *out)
{
    const struct registry_archive *a = feed->registry->archive;

    buffer_clear(out);
    if (may_offer && (!x->began || has_news(x, feed))) {
        x->began = true;
        x->ticks = 0;
        x->fetched_count = a->fetched_count;
        x->offered = a->items->bytes > 0;
        feed->missed = false;
        if (x->offered) {
            buffer_u8(out, OFFER);
            return true;
        }
    }
    if (x->summary_len > 0) {
        write_page(x, a->items, out);
    } else if (x->wants &&
               a->fetched_bytes < REGISTRY_ARCHIVE_FETCHED_BYTES_MAX) {
        uint64_t from_ms = a->needed_from_ms(feed->registry);

        if (from_ms > x->from.time_ms) {
            x->from = (struct archive_position){from_ms, 0};
        }
        x->wants = false;
        buffer_u8(out, SUMMARY);
        a->items->summarize(a->items, x->from, out);
    }
    return out->len > 0;
}

static int take_page(struct registry_exchange *x,
                     struct registry *r,
                     struct bytes page)
{
    struct bytes item;

    if (!bytes_take_u64(&page, &x->from.time_ms) ||
        !bytes_take_u64(&page, &x->from.checksum)) {
        return RC_MALFORMED;
    }
    while (page.len > 0) {
        if (!bytes_take_blob(&page, &item) ||
            item.len > ARCHIVE_ITEM_BYTES_MAX) {
            return RC_MALFORMED;
        }
        r->archive->take(r, item);
    }
    x->wants = x->from.time_ms <= ARCHIVE_TIME_MAX;
    return 0;
}

int registry_archive_hear(struct registry_exchange *x,
                          struct registry *r,
                          struct bytes message)
{
    uint8_t kind;

    if (r->archive == NULL || !bytes_take_u8(&message, &kind)) {
        return RC_MALFORMED;
    }
    if (kind == OFFER) {
        x->wants = true;
        x->from = (struct archive_position){0};
    } else if (kind == SUMMARY) {
        if (!x->offered || message.len == 0 ||
            message.len > sizeof(x->summary)) {
            return RC_MALFORMED;
        }
        memcpy(x->summary, message.data, message.len);
        x->summary_len = message.len;
    }
    return kind == PAGE ? take_page(x, r, message) : 0;
}
