/* SPDX-License-Identifier: Apache-2.0 */
/* What a node knows of issuers when it starts again. */
#include "base/hash.h"
#include "src/io/cluster/cluster_issuers.h"

#include "src/io/os/file.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static const uint8_t memory[] = "an issuer that was named at firstanother one, "
                                "which came afterwards..";
#define FIRST bytes_of(memory, ISSUER_SET_KEY_BYTES)
#define SECOND bytes_of(memory + ISSUER_SET_KEY_BYTES, ISSUER_SET_KEY_BYTES)
#define BOTH bytes_of(memory, 2 * (size_t)ISSUER_SET_KEY_BYTES)
#define NONE bytes_of(NULL, 0)

/* A data directory of its own for each case. */
static const char *directory(const char *name)
{
    static char path[FILE_PATH_BYTES_MAX];

    tap_equal(file_join(tap_temp_dir(), name, path, NULL), 0);
    tap_equal(file_make_directory(path, NULL), 0);
    return path;
}

static void start(struct cluster_issuers *i,
                  const char *dir,
                  struct bytes named)
{
    struct why why;

    *i = (struct cluster_issuers){0};
    if (cluster_issuers_open(i, dir, named, &why) != 0) {
        tap_fail(__FILE__, __LINE__, why.text);
    }
}

static enum issuer_set_state state(const struct cluster_issuers *i,
                                   struct bytes key)
{
    return issuer_set_state(&i->set, key.data);
}

TAP_CASE(alone_what_the_configuration_names_is_believed_and_no_more)
{
    static struct cluster_issuers i;
    const char *dir = directory("alone");

    start(&i, dir, BOTH);
    tap_equal(state(&i, FIRST), ISSUER_SET_BELIEVED);
    start(&i, dir, SECOND);
    tap_equal(state(&i, FIRST), ISSUER_SET_WITHDRAWN);
    tap_equal(state(&i, SECOND), ISSUER_SET_BELIEVED);
    start(&i, dir, BOTH);
    tap_equal(state(&i, FIRST), ISSUER_SET_BELIEVED);
}

TAP_CASE(what_others_said_is_known_after_a_restart)
{
    static struct cluster_issuers i;
    static struct issuer_set heard;
    const char *dir = directory("heard");

    start(&i, dir, FIRST);
    heard = i.set;
    tap_check(!cluster_issuers_follow(&i, &heard));
    issuer_set_configure(&heard, 0, FIRST, SECOND);
    tap_check(cluster_issuers_follow(&i, &heard));
    tap_check(!cluster_issuers_follow(&i, &heard));
    start(&i, dir, FIRST);
    tap_equal(state(&i, FIRST), ISSUER_SET_WITHDRAWN);
    tap_equal(state(&i, SECOND), ISSUER_SET_BELIEVED);
}

TAP_CASE(what_cannot_be_written_is_kept_in_memory_and_written_later)
{
    static struct cluster_issuers i;
    static struct issuer_set heard;
    const char *dir = directory("late");
    char path[FILE_PATH_BYTES_MAX];

    start(&i, dir, NONE);
    (void)snprintf(i.path, sizeof(i.path), "%s/later/issuers", dir);
    issuer_set_configure(&heard, 0, NONE, FIRST);
    tap_check(cluster_issuers_follow(&i, &heard));
    tap_check(i.unsaved);
    (void)snprintf(path, sizeof(path), "%s/later", dir);
    tap_equal(file_make_directory(path, NULL), 0);
    i.save_due_ms = 0;
    tap_check(!cluster_issuers_follow(&i, &heard));
    tap_check(!i.unsaved);
    start(&i, path, NONE);
    tap_equal(state(&i, FIRST), ISSUER_SET_BELIEVED);
}

TAP_CASE(a_damaged_file_is_not_passed_over)
{
    static struct cluster_issuers i;
    const char *dir = directory("damaged");
    char path[FILE_PATH_BYTES_MAX];
    struct buffer file;
    struct why why;

    start(&i, dir, BOTH);
    memcpy(path, i.path, sizeof(path));
    buffer_init(&file, 4096);
    tap_equal(file_read(path, &file, &why), 0);
    for (size_t at = 0; at < file.len; at += 5) {
        file.data[at] ^= 1;
        tap_equal(file_write(path, 0600, buffer_view(&file), &why), 0);
        file.data[at] ^= 1;
        i = (struct cluster_issuers){0};
        tap_equal(cluster_issuers_open(&i, dir, BOTH, &why), RC_CORRUPT);
        tap_check(strstr(why.text, path) != NULL);
    }
    tap_equal(file_write(path, 0600, bytes_of(file.data, 7), &why), 0);
    i = (struct cluster_issuers){0};
    tap_equal(cluster_issuers_open(&i, dir, BOTH, &why), RC_CORRUPT);
    buffer_done(&file);
}

TAP_CASE(a_newer_format_is_not_reported_as_damage)
{
    static struct cluster_issuers i;
    const char *dir = directory("newer");
    struct buffer file = {.cap = 64};
    struct why why;

    start(&i, dir, BOTH);
    buffer_u32(&file, 2);
    buffer_u64(&file, hash_checksum(buffer_view(&file)));
    tap_equal(file_write(i.path, 0600, buffer_view(&file), &why), 0);
    i = (struct cluster_issuers){0};
    tap_equal(cluster_issuers_open(&i, dir, BOTH, &why), RC_UNSUPPORTED);
    tap_check(strstr(why.text, "newer format") != NULL);
    buffer_done(&file);
}

TAP_MAIN()
