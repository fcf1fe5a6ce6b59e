/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing is appended behind what may be torn: after a start, and after a
 * failure, the file is written anew. */
#include "src/io/cluster/registry_file.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/rc.h"
#include "cluster/shared/registry.h"

#include <fcntl.h>
#include <unistd.h>

#define FILE_BYTES_MAX (SIZE_MAX / 4)
#define SLACK_BYTES ((size_t)1 << 20)

static const struct bytes first_line = BYTES_LITERAL("weir registry 1\n");

const struct registry_file_kind registry_file_main = {
    .name = REGISTRY_FILE_NAME,
    .damaged = "which stores APIs, sinks and revocations, is damaged: move it "
               "away, and the node fetches it from its peers; a standalone "
               "node then keeps only what its configuration defines, and its "
               "sinks start over",
};

const struct registry_file_kind registry_file_resume = {
    .name = "resume",
    .damaged = "which holds the positions of resumable subscriptions, is "
               "damaged: move it away; a cluster node then gets the positions "
               "from its peers, and on a single node those subscriptions "
               "start with new events",
};

/* RC_AGAIN: the file ends within it. */
static int take_piece(struct bytes *rest, struct bytes *ret_news)
{
    uint32_t turned;
    uint32_t len;
    uint64_t sum;

    if (!bytes_take_u32(rest, &turned) || !bytes_take_u32(rest, &len)) {
        return RC_AGAIN;
    }
    if (turned != ~len) {
        return RC_CORRUPT;
    }
    if (!bytes_take(rest, len, ret_news) || !bytes_take_u64(rest, &sum)) {
        return RC_AGAIN;
    }
    return sum == hash_checksum(*ret_news) ? 0 : RC_CORRUPT;
}

/* Some file systems grow a file before its bytes are there, which read as zeros
 * then. */
static bool is_torn(struct bytes rest)
{
    struct bytes news;

    while (rest.len > 0 && rest.data[rest.len - 1] == 0) {
        rest.len--;
    }
    return take_piece(&rest, &news) == RC_AGAIN;
}

static bool merge(struct registry *registry, struct bytes rest)
{
    CLEANUP(buffer_done) struct buffer held;
    struct bytes news;

    buffer_init(&held, REGISTRY_HELD_BYTES_MAX);
    if (!bytes_take(&rest, first_line.len, &news) ||
        !bytes_equal(news, first_line)) {
        return false;
    }
    for (;;) {
        struct bytes from = rest;

        if (take_piece(&rest, &news) != 0) {
            return is_torn(from);
        }
        if (registry_hear(registry, &held, news) != 0) {
            return false;
        }
    }
}

int registry_file_open(struct registry_file *f,
                       const struct registry_file_kind *kind,
                       const char *data_dir,
                       struct registry *registry,
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer file;
    int rc;

    *f = (struct registry_file){.registry = registry};
    buffer_init(&file, FILE_BYTES_MAX);
    rc = file_join(data_dir, kind->name, f->path, why);
    if (rc != 0 || !file_exists(f->path)) {
        return rc;
    }
    rc = file_read(f->path, &file, why);
    if (rc == 0 &&
        file_names_newer_version(buffer_view(&file), "weir registry ", 1)) {
        return file_too_new(why, f->path);
    }
    if (rc == 0 && !merge(registry, buffer_view(&file))) {
        rc = why_set(why, RC_CORRUPT, "'%s', %s", f->path, kind->damaged);
    }
    f->edition = registry_edition(registry);
    registry_kept(registry, f->edition);
    return rc;
}

static void gather(struct registry *registry,
                   uint64_t *edition,
                   struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer news;

    buffer_init(&news, REGISTRY_NEWS_BYTES_MAX);
    while (registry_news(registry, edition, false, &news)) {
        buffer_u32(out, ~(uint32_t)news.len);
        buffer_blob(out, buffer_view(&news));
        buffer_u64(out, hash_checksum(buffer_view(&news)));
    }
}

/* What goes wrong here is found out by writing it anew. */
static bool append(const char *path, struct bytes bytes)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    bool good = fd >= 0 &&
                write(fd, bytes.data, bytes.len) == (ssize_t)bytes.len &&
                fdatasync(fd) == 0;

    if (fd >= 0) {
        close(fd);
    }
    return good;
}

int registry_file_save(struct registry_file *f, struct why *why)
{
    CLEANUP(buffer_done) struct buffer pieces;
    uint64_t edition = f->edition;
    bool anew = f->bytes == 0 ||
                f->bytes > 2 * registry_bytes(f->registry) + SLACK_BYTES;
    int rc = 0;

    buffer_init(&pieces, FILE_BYTES_MAX);
    gather(f->registry, &edition, &pieces);
    if (f->rewrite ||
        (pieces.len > 0 && (anew || !append(f->path, buffer_view(&pieces))))) {
        f->bytes = 0;
        edition = 0;
        buffer_clear(&pieces);
        buffer_append(&pieces, first_line);
        gather(f->registry, &edition, &pieces);
        rc = file_write(f->path, 0600, buffer_view(&pieces), why);
    }
    if (rc == 0) {
        f->bytes += pieces.len;
        f->edition = edition;
        f->rewrite = false;
        registry_kept(f->registry, edition);
    }
    return rc;
}
