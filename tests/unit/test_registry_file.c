/* SPDX-License-Identifier: Apache-2.0 */
/* The registry's file: cut anywhere, damaged anywhere, and used for long. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/rc.h"
#include "cluster/shared/registry.h"
#include "src/io/cluster/registry_file.h"
#include "src/io/os/file.h"
#include "tests/lib/tap.h"

#include <string.h>
#include <unistd.h>

static struct registry_file file;
static const char *dir;

static int reopen(void)
{
    registry_free(file.registry);
    return registry_file_open(
        &file, dir, registry_new(8, (struct guard){0}), NULL);
}

static void keep(const char *key, struct bytes value)
{
    registry_put(file.registry, 1, key, value);
    tap_check(
        !registry_is_kept(file.registry, registry_edition(file.registry)));
    tap_equal(registry_file_save(&file, NULL), 0);
    tap_check(registry_is_kept(file.registry, registry_edition(file.registry)));
}

/* Returns where the second piece begins. */
static size_t two_pieces(void)
{
    size_t first;

    if (dir != NULL) {
        (void)unlink(file.path);
    }
    dir = tap_temp_dir();
    tap_equal(reopen(), 0);
    keep("~fleeting", bytes_text("0"));
    tap_check(!file_exists(file.path));
    keep("a", bytes_text("1"));
    first = file.bytes;
    keep("b", bytes_text("2"));
    return first;
}

TAP_CASE(what_a_crash_has_cut_short_is_passed_over_and_not_written_behind)
{
    size_t first = two_pieces();
    size_t all = file.bytes;

    for (size_t len = all - 1; len > first; len--) {
        tap_equal(truncate(file.path, (off_t)len), 0);
        tap_equal(reopen(), 0);
        tap_equal(truncate(file.path, (off_t)all), 0); /* zeros */
        tap_equal(reopen(), 0);
        tap_equal(registry_count(file.registry, ""), 1);
    }
    keep("c", bytes_text("3"));
    tap_equal(reopen(), 0);
    tap_equal(registry_count(file.registry, ""), 2);
}

TAP_CASE(damage_is_not_taken_for_that)
{
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, 4096);
    (void)two_pieces();
    tap_equal(file_read(file.path, &text, NULL), 0);
    for (size_t i = 0; i < text.len; i++) {
        text.data[i] ^= 0x40;
        tap_equal(file_write(file.path, 0600, buffer_view(&text), NULL), 0);
        tap_equal(reopen(), RC_CORRUPT);
        text.data[i] ^= 0x40;
    }
}

#define SECTOR 512

/* A node's file with a key for each write: "a", "b" and so on. `ends` gets the
 * file's length after each. */
static void write_as_node(const size_t *sizes,
                          size_t count,
                          size_t *ends,
                          struct buffer *ret)
{
    static struct manifest manifest = {.node = 8};
    uint8_t value[4 * SECTOR];

    memset(value, 'x', sizeof(value));
    (void)two_pieces();
    file.manifest = &manifest;
    file.rewrite = true;
    for (size_t i = 0; i < count; i++) {
        keep((char[]){'k', (char)('a' + i), 0}, bytes_of(value, sizes[i]));
        ends[i] = file.bytes;
    }
    tap_equal(file_read(file.path, ret, NULL), 0);
}

/* Reopen `text` without those sectors, of which bit 0 is the one with `from`.
 * The bytes before `from` stay. */
static int lose(struct bytes text, size_t from, unsigned sectors)
{
    CLEANUP(buffer_done) struct buffer torn = {.cap = 1 << 20};

    buffer_append(&torn, text);
    for (size_t i = from; i < torn.len; i++) {
        if (sectors >> (i / SECTOR - from / SECTOR) & 1) {
            torn.data[i] = 0;
        }
    }
    tap_equal(file_write(file.path, 0600, buffer_view(&torn), NULL), 0);
    return reopen();
}

TAP_CASE(the_last_append_may_lose_any_of_its_sectors)
{
    for (size_t first = 1; first < SECTOR; first += 97) {
        CLEANUP(buffer_done) struct buffer text = {.cap = 1 << 20};
        size_t ends[2];

        write_as_node((size_t[]){first, 3 * SECTOR}, 2, ends, &text);
        for (unsigned sectors = 1; sectors < 32; sectors++) {
            tap_equal(lose(buffer_view(&text), ends[0], sectors), 0);
            tap_check(registry_get(file.registry, "ka", NULL));
            tap_check(!(sectors & 7) ||
                      !registry_get(file.registry, "kb", NULL));
        }
    }
}

TAP_CASE(zeros_before_the_last_append_are_damage)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1 << 20};
    size_t ends[3];

    write_as_node(
        (size_t[]){3 * SECTOR, 3 * SECTOR, 3 * SECTOR}, 3, ends, &text);
    for (size_t at = SECTOR; at < ends[1]; at += SECTOR) {
        tap_equal(lose(buffer_view(&text), at, 1), RC_CORRUPT);
    }
    /* The last append is also cut short. */
    tap_equal(lose(bytes_of(text.data, ends[1] + 1), ends[0], 1), RC_CORRUPT);
    /* The first write was no append. */
    tap_equal(lose(bytes_of(text.data, ends[0]), SECTOR, 1), RC_CORRUPT);
}

TAP_CASE(a_changed_byte_in_the_last_append_is_damage)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1 << 20};
    size_t ends[2];

    write_as_node((size_t[]){1, 1}, 2, ends, &text);
    for (size_t i = ends[0]; i < ends[1]; i++) {
        text.data[i] ^= 0x40;
        tap_equal(lose(buffer_view(&text), 0, 0), RC_CORRUPT);
        text.data[i] ^= 0x40;
    }
}

TAP_CASE(a_newer_version_is_not_reported_as_damage)
{
    (void)two_pieces();
    tap_equal(
        file_write(file.path, 0600, bytes_text("weir registry 2\nx"), NULL), 0);
    tap_equal(reopen(), RC_UNSUPPORTED);
}

TAP_CASE(it_stays_small_and_comes_back_when_it_is_taken_away)
{
    static const uint8_t large[100000];

    (void)two_pieces();
    for (size_t i = 0; i < 40; i++) {
        keep("large", bytes_of(large, sizeof(large)));
        tap_check(file.bytes < 15 * sizeof(large));
    }
    tap_equal(unlink(file.path), 0);
    keep("a", bytes_text(""));
    tap_equal(reopen(), 0);
    tap_equal(registry_count(file.registry, ""), 2);
}

TAP_MAIN()
