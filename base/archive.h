/* SPDX-License-Identifier: Apache-2.0 */
/* An archive is a set of items that is too large for memory. This is the view
 * that cores have of it; storage/archive keeps it in a file. An item is a
 * string of bytes that never changes, from which its time, its ID and its
 * search terms follow. A list of items is a blob for each.
 *
 * Any thread may read, and one thread writes. A read that fails is reported by
 * the archive's owner, and finds nothing. */
#ifndef BASE_ARCHIVE_H
#define BASE_ARCHIVE_H

#include "base/buffer.h"
#include "base/why.h"

#define ARCHIVE_TIME_MAX ((UINT64_C(1) << 47) - 1)
#define ARCHIVE_ITEM_BYTES_MAX ((size_t)64 << 10)
#define ARCHIVE_SUMMARY_BYTES_MAX 4096
#define ARCHIVE_PAGE_BYTES_MAX ((size_t)192 << 10)

/* A *span* is the 4.4 minutes whose times differ only in so many low bits. */
#define ARCHIVE_SPAN_BITS 18

/* Items are ordered by these. Zeroed, it is before the first. */
struct archive_position {
    uint64_t time_ms; /* above ARCHIVE_TIME_MAX: after the last */
    uint64_t checksum;
};

/* Returns the item's time, and appends its ID and then its terms as u64 to
 * `keys`, unless that is NULL. */
typedef uint64_t archive_describe(struct bytes item, struct buffer *keys);

/* It must not use the archive. */
typedef bool archive_match(void *context, struct bytes item);

struct archive_search {
    enum { ARCHIVE_TERM, ARCHIVE_ID } by;
    uint64_t key;
    uint64_t since_ms; /* older items are left out */

    /* Gets the items of a key newest first, and rarely another item. True ends
     * the search. NULL: the first item ends it. */
    archive_match *match;
    void *context;
};

struct archive {
    _Atomic uint64_t bytes;        /* in use; 0: it has never had an item */
    _Atomic uint64_t newest_ms;    /* no item is later */
    _Atomic uint64_t forgotten_ms; /* every forgotten item was earlier */

    bool (*has)(struct archive *a, struct bytes item);

    /* Whether any item matched. */
    bool (*search)(struct archive *a, const struct archive_search *s);

    /* Raise `*id` to the lowest ID from there on. RC_NOT_FOUND, RC_IO. */
    int (*next_id)(struct archive *a, uint64_t *id);

    /* Raise `*span` to the next one that has items. Its sum changes with them.
     * False: there is none. */
    bool (*next_span)(struct archive *a, uint64_t *span, uint64_t *ret_sum);

    /* Append a page of the items from `*at` to the end of its span, and advance
     * `*at`. RC_IO. */
    int (*read_span)(struct archive *a,
                     struct archive_position *at,
                     struct buffer *items);

    /* Append a summary of the next items from a position on. */
    void (*summarize)(struct archive *a,
                      struct archive_position from,
                      struct buffer *out);

    /* Append a page of the items that the archive with this summary may lack,
     * and say from where to summarize next. RC_MALFORMED, RC_IO. */
    int (*compare)(struct archive *a,
                   struct bytes summary,
                   struct buffer *items,
                   struct archive_position *ret_next);

    /* Store and sync all of these items or none. RC_NO_SPACE, RC_IO,
     * RC_MALFORMED. */
    int (*add)(struct archive *a, struct bytes items, struct why *why);

    /* Delete some of the items from before a time, oldest first. `keeps`, which
     * may be NULL, exempts an item until the archive is opened again. Returns
     * how many items it has examined, or an error as above. */
    int (*forget)(struct archive *a,
                  uint64_t before_ms,
                  archive_match *keeps,
                  void *context,
                  struct why *why);
};

#endif
