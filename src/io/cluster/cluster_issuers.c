/* SPDX-License-Identifier: Apache-2.0 */
/* Written as often as it changes, which is seldom. */
#include "src/io/cluster/cluster_issuers.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "src/io/os/clock.h"
#include "src/io/os/issuer.h"
#include "src/io/os/logger.h"

#include <assert.h>

#define FORMAT 1
#define SUM_BYTES 8
#define FILE_BYTES_MAX ((size_t)1 << 20)
#define SAVE_RETRY_MS 5000

static_assert(ISSUER_SET_KEY_BYTES == ISSUER_PUBLIC_BYTES, "Ed25519");

/* RC_CORRUPT, RC_UNSUPPORTED. */
static int parse(struct bytes file,
                 struct issuer_set *ret_set,
                 struct bytes *ret_named)
{
    struct bytes rest;
    uint32_t format;
    uint32_t len;
    uint64_t sum;

    if (file.len < SUM_BYTES) {
        return RC_CORRUPT;
    }
    rest = bytes_from(file, file.len - SUM_BYTES);
    file.len -= SUM_BYTES;
    if (!bytes_take_u64(&rest, &sum) || sum != hash_checksum(file) ||
        !bytes_take_u32(&file, &format)) {
        return RC_CORRUPT;
    }
    if (format > FORMAT) {
        return RC_UNSUPPORTED;
    }
    if (format != FORMAT || !bytes_take_u32(&file, &len) ||
        len % ISSUER_SET_KEY_BYTES != 0 || !bytes_take(&file, len, ret_named)) {
        return RC_CORRUPT;
    }
    return issuer_set_merge(ret_set, file) == 0 ? 0 : RC_CORRUPT;
}

static void save(struct cluster_issuers *i)
{
    CLEANUP(buffer_done) struct buffer file;
    struct why why;

    buffer_init(&file, FILE_BYTES_MAX);
    if (!i->unsaved || clock_now().mono_ms < i->save_due_ms) {
        return;
    }
    buffer_u32(&file, FORMAT);
    buffer_u32(&file, (uint32_t)i->named.len);
    buffer_append(&file, i->named);
    issuer_set_write(&i->set, &file);
    buffer_u64(&file, hash_checksum(buffer_view(&file)));
    check(!file.overflowed);
    if (file_write(i->path, 0600, buffer_view(&file), &why) == 0) {
        i->unsaved = false;
    } else {
        i->save_due_ms = clock_now().mono_ms + SAVE_RETRY_MS;
        logger_line(LOGGER_KEYS_NOT_KEPT, "reason=\"%s\"", why.text);
    }
}

/* Say which of those that the configuration names are not believed, unless they
 * were in the same state `before`; NULL: nothing was said yet. */
static void tell_refused(struct bytes named,
                         const struct issuer_set *now,
                         const struct issuer_set *before)
{
    for (size_t at = 0; at < named.len; at += ISSUER_SET_KEY_BYTES) {
        const uint8_t *key = named.data + at;
        enum issuer_set_state state = issuer_set_state(now, key);
        char text[ISSUER_PUBLIC_TEXT_BYTES];

        if (state == ISSUER_SET_BELIEVED ||
            (before != NULL && issuer_set_state(before, key) == state)) {
            continue;
        }
        issuer_print(key, text);
        if (state == ISSUER_SET_WITHDRAWN) {
            logger_line(LOGGER_KEYS_WITHDRAWN, "issuer=%s", text);
        } else {
            logger_line(LOGGER_KEYS_ISSUERS,
                        "issuer=%s believed=%d",
                        text,
                        ISSUER_SET_BELIEVED_MAX);
        }
    }
}

static void keep_named(struct cluster_issuers *i, struct bytes named)
{
    check(named.len <= sizeof(i->names));
    if (named.len > 0) {
        memcpy(i->names, named.data, named.len);
    }
    i->named = bytes_of(i->names, named.len);
}

int cluster_issuers_open(struct cluster_issuers *i,
                         const char *data_dir,
                         struct bytes named,
                         struct why *why)
{
    CLEANUP(buffer_done) struct buffer file;
    struct bytes before = {0};
    uint64_t edition;
    int rc;

    buffer_init(&file, FILE_BYTES_MAX);
    keep_named(i, named);
    rc = file_join(data_dir, CLUSTER_ISSUERS_FILE, i->path, why);
    if (rc == 0 && file_exists(i->path)) {
        rc = file_read(i->path, &file, why);
        if (rc == 0) {
            rc = parse(buffer_view(&file), &i->set, &before);
        }
        if (rc == RC_UNSUPPORTED) {
            rc = file_too_new(why, i->path);
        } else if (rc == RC_CORRUPT) {
            rc = why_set(why,
                         RC_CORRUPT,
                         "the issuer list '%s' is damaged: remove it, and the "
                         "node starts with the issuers in its configuration",
                         i->path);
        }
    }
    if (rc != 0) {
        return rc;
    }
    edition = i->set.edition;
    issuer_set_configure(&i->set, clock_now().wall_ms, before, named);
    i->unsaved = i->set.edition != edition || !bytes_equal(before, named);
    save(i);
    tell_refused(named, &i->set, NULL);
    return 0;
}

void cluster_issuers_name(struct cluster_issuers *i,
                          struct issuer_set *set,
                          struct bytes named)
{
    issuer_set_configure(set, clock_now().wall_ms, i->named, named);
    i->unsaved |= !bytes_equal(i->named, named);
    keep_named(i, named);
}

bool cluster_issuers_follow(struct cluster_issuers *i,
                            const struct issuer_set *heard)
{
    bool changed = heard->edition != i->set.edition;

    if (changed) {
        tell_refused(i->named, heard, &i->set);
        i->set = *heard;
        i->unsaved = true;
    }
    save(i);
    return changed;
}
