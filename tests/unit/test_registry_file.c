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
