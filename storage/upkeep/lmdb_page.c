/* SPDX-License-Identifier: Apache-2.0 */
/* A page of a tree has a head, the offsets of its nodes, a gap, and the nodes.
 * A long value has pages of its own, which end with a gap. */
#include "storage/upkeep/lmdb_page.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAGIC UINT32_C(0xBEEFC0DE)
#define DATA_VERSION 1
#define PAGE_BRANCH 1
#define PAGE_LEAF 2
#define PAGE_OVERFLOW 4
#define NODE_OVERFLOWS 1
#define NODE_DATABASE 2
#define CHUNK_BYTES ((size_t)64 << 10)

struct page_head {
    size_t number;
    uint16_t unused;
    uint16_t flags;
    union {
        uint16_t gap[2];
        uint32_t page_count; /* of a long value */
    };
};

/* In a branch, `size` and `flags` hold the number of the child. */
struct node_head {
    uint32_t size;
    uint16_t flags;
    uint16_t key_len;
};

struct tree {
    uint32_t unused;
    uint16_t flags;
    uint16_t depth;
    size_t counts[4];
    size_t root;
};

struct meta_page {
    struct page_head head;
    uint32_t magic;
    uint32_t version;
    size_t map[2];
    struct tree trees[2];
    size_t last_page;
    size_t txn_id;
};

static int read_at(struct lmdb_file *f, uint64_t at, void *ret, size_t len)
{
    ssize_t n = pread(f->fd, ret, len, (off_t)at);

    return n == (ssize_t)len ? 0 : n < 0 ? errno : ENODATA;
}

static int write_at(struct lmdb_file *f, uint64_t at, void *from, size_t len)
{
    ssize_t n = pwrite(f->fd, from, len, (off_t)at);

    f->written = true;
    return n == (ssize_t)len ? 0 : n < 0 ? errno : ENOSPC;
}

/* Returns whether a byte has changed. */
static bool zero(uint8_t *bytes, size_t len)
{
    if (len == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0)) {
        return false;
    }
    memset(bytes, 0, len);
    return true;
}

int lmdb_page_wipe_bytes(struct lmdb_file *f, uint64_t from, uint64_t until)
{
    uint8_t chunk[CHUNK_BYTES];
    int error = 0;

    for (; error == 0 && from < until; from += CHUNK_BYTES) {
        size_t len = smaller(until - from, CHUNK_BYTES);

        error = read_at(f, from, chunk, len);
        if (error == 0 && zero(chunk, len)) {
            error = write_at(f, from, chunk, len);
        }
    }
    return error;
}

static int wipe_value_end(struct lmdb_file *f, size_t number, uint64_t size)
{
    uint64_t at = (uint64_t)number * f->page_bytes;
    struct page_head head;
    uint64_t count;
    int error = read_at(f, at, &head, sizeof(head));

    if (error == ENODATA ||
        (error == 0 && (head.number != number || head.flags != PAGE_OVERFLOW ||
                        head.page_count == 0))) {
        f->damaged_count++;
        return 0;
    }
    /* The value's last page, so that no damaged count reaches further. */
    size += sizeof(head);
    count = (size - 1) / f->page_bytes + 1;
    if (error == 0 && count == head.page_count) {
        error = lmdb_page_wipe_bytes(f, at + size, at + count * f->page_bytes);
    }
    if (error == 0) {
        page_set_add(
            f->clean, number, number + smaller(count, head.page_count));
        f->done_count++;
    }
    return error;
}

static size_t node_count(const uint8_t *page)
{
    struct page_head head;

    memcpy(&head, page, sizeof(head));
    return (head.gap[0] - sizeof(head)) / sizeof(uint16_t);
}

/* Returns the offset of the node's key. */
static size_t node_at(const uint8_t *page, size_t n, struct node_head *ret)
{
    uint16_t at;

    memcpy(&at, page + sizeof(struct page_head) + n * sizeof(at), sizeof(at));
    if (ret != NULL) {
        memcpy(ret, page + at, sizeof(*ret));
    }
    return at + sizeof(*ret);
}

/* Whether its gap lies between all of its offsets and all of its nodes. */
static bool is_sound(const struct lmdb_file *f,
                     const uint8_t *page,
                     size_t number,
                     unsigned depth)
{
    struct page_head head;
    size_t first = f->page_bytes;

    memcpy(&head, page, sizeof(head));
    if (head.number != number ||
        head.flags != (depth > 1 ? PAGE_BRANCH : PAGE_LEAF) ||
        head.gap[0] < sizeof(head) || head.gap[0] > head.gap[1] ||
        head.gap[1] > f->page_bytes) {
        return false;
    }
    for (size_t n = 0; n < node_count(page); n++) {
        size_t key_at = node_at(page, n, NULL);

        if (key_at > f->page_bytes) {
            return false;
        }
        first = smaller(first, key_at - sizeof(struct node_head));
    }
    return first == head.gap[1];
}

/* A branch, or a run of consecutive leaves. */
struct wipe_visit {
    size_t number;
    size_t count;
    unsigned depth; /* 1: a leaf */
    bool main;      /* of the database that lists the others */
};

static int wipe_pages(struct lmdb_file *f, const struct wipe_visit *v);

/* The recursion is as deep as the main tree and one other. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static int wipe_tree(struct lmdb_file *f, const struct tree *tree, bool is_main)
{
    const struct wipe_visit root = {tree->root, 1, tree->depth, is_main};

    return tree->depth == 0 || page_set_has(f->clean, tree->root)
               ? 0
               : wipe_pages(f, &root);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static int wipe_values(struct lmdb_file *f,
                       const struct wipe_visit *v,
                       const uint8_t *page)
{
    int error = 0;

    for (size_t n = 0; error == 0 && n < node_count(page); n++) {
        struct node_head node;
        size_t at = node_at(page, n, &node);
        struct tree tree;
        size_t number;

        at += node.key_len;
        if (node.flags == NODE_OVERFLOWS &&
            at + sizeof(number) <= f->page_bytes) {
            memcpy(&number, page + at, sizeof(number));
            if (!page_set_has(f->clean, number)) {
                error = wipe_value_end(f, number, node.size);
            }
        } else if (v->main) {
            if (node.flags != NODE_DATABASE || node.size != sizeof(tree) ||
                at + sizeof(tree) > f->page_bytes) {
                return ENOTSUP;
            }
            memcpy(&tree, page + at, sizeof(tree));
            error = wipe_tree(f, &tree, false);
        }
    }
    return error;
}

static size_t child_of(const uint8_t *page, size_t n)
{
    struct node_head node;

    (void)node_at(page, n, &node);
    return (size_t)((uint64_t)node.flags << 32 | node.size);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static int wipe_children(struct lmdb_file *f,
                         const struct wipe_visit *v,
                         const uint8_t *page)
{
    int error = 0;

    for (size_t n = 0; error == 0 && n < node_count(page);) {
        struct wipe_visit run = {child_of(page, n++), 1, v->depth - 1, v->main};

        if (page_set_has(f->clean, run.number)) {
            continue;
        }
        while (run.depth == 1 && n < node_count(page) &&
               run.count * f->page_bytes < CHUNK_BYTES &&
               child_of(page, n) == run.number + run.count &&
               !page_set_has(f->clean, run.number + run.count)) {
            run.count++;
            n++;
        }
        error = f->done_count < f->done_max ? wipe_pages(f, &run) : EAGAIN;
    }
    return error;
}

/* The pages share one read and one write, which halves the cost of a wipe. The
 * bytes between their gaps are written back unchanged. */
static int wipe_gaps(struct lmdb_file *f,
                     const struct wipe_visit *v,
                     uint8_t *pages)
{
    const uint64_t at = (uint64_t)v->number * f->page_bytes;
    size_t from = v->count * f->page_bytes;
    size_t until = 0;
    int error = read_at(f, at, pages, from);

    for (size_t n = 0; error == 0 && n < v->count; n++) {
        uint8_t *page = pages + n * f->page_bytes;
        struct page_head head;

        memcpy(&head, page, sizeof(head));
        if (is_sound(f, page, v->number + n, v->depth) &&
            zero(page + head.gap[0], head.gap[1] - head.gap[0])) {
            from = smaller(from, n * f->page_bytes + head.gap[0]);
            until = n * f->page_bytes + head.gap[1];
        }
    }
    return until == 0 ? error
                      : write_at(f, at + from, pages + from, until - from);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static int wipe_pages(struct lmdb_file *f, const struct wipe_visit *v)
{
    AUTO_FREE uint8_t *pages = alloc_array(v->count, f->page_bytes);
    int error = wipe_gaps(f, v, pages);

    if (error == ENODATA) {
        f->damaged_count += v->count;
        return 0;
    }
    for (size_t n = 0; error == 0 && n < v->count; n++) {
        const uint8_t *page = pages + n * f->page_bytes;
        size_t damaged_before = f->damaged_count;

        if (!is_sound(f, page, v->number + n, v->depth)) {
            f->damaged_count++;
            continue;
        }
        error =
            v->depth > 1 ? wipe_children(f, v, page) : wipe_values(f, v, page);
        if (error == 0 && f->damaged_count == damaged_before) {
            page_set_add(f->clean, v->number + n, v->number + n + 1);
            f->done_count++;
        }
    }
    return error;
}

int lmdb_page_wipe_trees(struct lmdb_file *f, size_t txn_id)
{
    struct meta_page meta;
    int error = read_at(f, txn_id % 2 * f->page_bytes, &meta, sizeof(meta));

    if (error == 0 && (meta.magic != MAGIC || meta.version != DATA_VERSION ||
                       meta.txn_id != txn_id)) {
        return ENOTSUP;
    }
    error = error != 0 ? error : wipe_tree(f, &meta.trees[0], false);
    return error != 0 ? error : wipe_tree(f, &meta.trees[1], true);
}
