/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing is appended behind what may be torn: after a start, and after a
 * failure, the file is written anew. */
#include "src/io/cluster/registry_file.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/rc.h"
#include "cluster/shared/registry.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define FILE_BYTES_MAX (SIZE_MAX / 4)
#define MANIFEST_KEY ".manifest"
#define MANIFEST_PIECE_BYTES \
    (2 * 8 + 2 * 4 + sizeof(MANIFEST_KEY) - 1 + MANIFEST_WORDS * 8)
#define SECTOR_BYTES 512
#define READ_BYTES ((size_t)256 << 10)
#define SLACK_BYTES ((size_t)1 << 20)

static const struct bytes first_line = BYTES_LITERAL(REGISTRY_FILE_FIRST_LINE);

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

/* The number of the write that `piece` ends, or 0. */
static uint64_t write_ended_by(struct bytes piece)
{
    uint64_t stamp;

    return piece.len == MANIFEST_PIECE_BYTES &&
                   bytes_contain_text(piece, MANIFEST_KEY) &&
                   bytes_take_u64(&piece, &stamp)
               ? stamp
               : 0;
}

/* Whether nothing in `rest` shows a later write than the one with that number.
 */
static bool is_last_write(struct bytes rest, uint64_t number)
{
    for (struct bytes piece; rest.len > 0; rest = bytes_from(rest, 1)) {
        struct bytes after = rest;

        if (take_piece(&after, &piece) == 0 && write_ended_by(piece) != 0) {
            return write_ended_by(piece) == number && after.len == 0;
        }
    }
    return true;
}

/* Some file systems grow a file before its bytes are there, and any sector of
 * the append may then read as zeros. `rest` begins with the first bad piece,
 * and `written` is the last complete write. It is 0 within the first one, which
 * a rename has made atomic, and for a release that wrote no manifests. */
static bool is_torn(struct bytes rest, uint64_t written)
{
    static const uint8_t zeros[SECTOR_BYTES];
    struct bytes start = rest;
    struct bytes news;

    while (start.len > 0 && start.data[start.len - 1] == 0) {
        start.len--;
    }
    return take_piece(&start, &news) == RC_AGAIN ||
           (written > 0 &&
            (rest.data[0] == 0 ||
             memmem(rest.data, rest.len, zeros, sizeof(zeros)) != NULL) &&
            is_last_write(rest, written + 1));
}

/* Give `take` the whole pieces at the start of `in`, and remove those. */
static bool take_pieces(struct buffer *in,
                        int (*take)(void *context, struct bytes piece),
                        void *context,
                        uint64_t *written)
{
    struct bytes rest = buffer_view(in);
    struct bytes news;
    size_t used = 0;

    while (take_piece(&rest, &news) == 0) {
        if (take(context, news) != 0) {
            return false;
        }
        *written = larger(*written, write_ended_by(news));
        used = in->len - rest.len;
    }
    buffer_consume(in, used);
    return true;
}

/* Returns as read(). */
static ssize_t read_more(int fd, struct buffer *in)
{
    uint8_t *room = buffer_reserve(in, READ_BYTES);
    ssize_t n = TEMP_FAILURE_RETRY(read(fd, room, READ_BYTES));

    buffer_advance(in, n > 0 ? (size_t)n : 0);
    return n;
}

int registry_file_read(const char *path,
                       const char *damaged,
                       int (*take)(void *context, struct bytes piece),
                       void *context,
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer in = {.cap = FILE_BYTES_MAX};
    CLEANUP(file_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read_more(fd, &in) : -1;
    bool good = bytes_starts_with(buffer_view(&in), first_line);
    uint64_t written = 0;

    if (file_names_newer_version(buffer_view(&in), "weir registry ", 1)) {
        return file_too_new(why, path);
    }
    buffer_consume(&in, good ? first_line.len : 0);
    for (; good && n > 0; n = read_more(fd, &in)) {
        good = take_pieces(&in, take, context, &written);
    }
    if (n < 0) {
        return file_failed(why, fd < 0 ? "open" : "read", path);
    }
    return good && is_torn(buffer_view(&in), written)
               ? 0
               : why_set(why, RC_CORRUPT, "'%s', %s", path, damaged);
}

struct registry_load {
    struct registry *registry;
    struct buffer held;
};

static int merge(void *context, struct bytes piece)
{
    struct registry_load *load = context;

    return registry_hear(load->registry, &load->held, piece);
}

int registry_file_open(struct registry_file *f,
                       const char *data_dir,
                       struct registry *registry,
                       struct why *why)
{
    struct registry_load load = {registry, {.cap = REGISTRY_HELD_BYTES_MAX}};
    int rc;

    *f = (struct registry_file){.registry = registry};
    rc = file_join(data_dir, REGISTRY_FILE_NAME, f->path, why);
    if (rc != 0 || !file_exists(f->path)) {
        return rc;
    }
    rc = registry_file_read(f->path,
                            "the registry, is damaged; see 'weir log --check'",
                            merge,
                            &load,
                            why);
    buffer_done(&load.held);
    f->edition = registry_edition(registry);
    registry_kept(registry, f->edition);
    return rc;
}

void registry_file_frame(struct buffer *out, struct bytes piece)
{
    buffer_u32(out, ~(uint32_t)piece.len);
    buffer_blob(out, piece);
    buffer_u64(out, hash_checksum(piece));
}

/* The entry's stamp rises, so that an earlier release keeps the last one. */
void registry_file_frame_manifest(struct buffer *out,
                                  const struct manifest *m,
                                  enum manifest_file file)
{
    CLEANUP(buffer_done) struct buffer entry = {.cap = FILE_BYTES_MAX};
    uint64_t words[MANIFEST_WORDS];

    buffer_u64(&entry, m->writes[file] + 1);
    buffer_u64(&entry, m->node);
    buffer_blob(&entry, bytes_text(MANIFEST_KEY));
    buffer_blob(&entry, manifest_encode(m, file, m->writes[file] + 1, words));
    registry_file_frame(out, buffer_view(&entry));
}

int registry_file_take_manifest(void *manifest, struct bytes piece)
{
    struct bytes key;
    struct bytes value;

    while (bytes_take(&piece, 2 * sizeof(uint64_t), &value) &&
           bytes_take_blob(&piece, &key) && bytes_take_blob(&piece, &value)) {
        if (bytes_equal_text(key, MANIFEST_KEY)) {
            manifest_decode(value, manifest);
        }
    }
    return 0;
}

static void gather(const struct registry_file *f,
                   uint64_t *edition,
                   struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer news;

    buffer_init(&news, REGISTRY_NEWS_BYTES_MAX);
    while (registry_news(f->registry, edition, false, &news)) {
        registry_file_frame(out, buffer_view(&news));
    }
    if (f->manifest != NULL && (out->len > 0 || f->touch)) {
        registry_file_frame_manifest(out, f->manifest, MANIFEST_REGISTRY);
    }
}

/* What goes wrong here is found out by writing it anew. */
static bool append(const char *path, struct bytes bytes)
{
    CLEANUP(file_close) int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);

    return fd >= 0 && write(fd, bytes.data, bytes.len) == (ssize_t)bytes.len &&
           fdatasync(fd) == 0;
}

int registry_file_save(struct registry_file *f, struct why *why)
{
    CLEANUP(buffer_done) struct buffer pieces;
    uint64_t edition = f->edition;
    bool anew = f->bytes == 0 ||
                f->bytes > 2 * registry_bytes(f->registry) + SLACK_BYTES;
    int rc = 0;

    buffer_init(&pieces, FILE_BYTES_MAX);
    gather(f, &edition, &pieces);
    if (f->rewrite ||
        (pieces.len > 0 && (anew || !append(f->path, buffer_view(&pieces))))) {
        f->bytes = 0;
        edition = 0;
        buffer_clear(&pieces);
        buffer_append(&pieces, first_line);
        gather(f, &edition, &pieces);
        rc = file_write(f->path, 0600, buffer_view(&pieces), why);
    }
    if (rc == 0 && pieces.len > 0 && f->manifest != NULL) {
        f->manifest->writes[MANIFEST_REGISTRY]++;
    }
    if (rc == 0) {
        f->bytes += pieces.len;
        f->edition = edition;
        f->rewrite = f->touch = false;
        registry_kept(f->registry, edition);
    }
    return rc;
}
