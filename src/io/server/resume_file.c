/* SPDX-License-Identifier: Apache-2.0 */
/* The state can be large, so it is written one piece at a time. */
#include "src/io/server/resume_file.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/step.h"
#include "cluster/resume/resume_format.h"
#include "src/io/cluster/registry_file.h"

#include <fcntl.h>
#include <unistd.h>

#define SLACK_BYTES ((size_t)1 << 20)

static int take(void *store, struct bytes piece)
{
    return resume_format_load(store, piece);
}

int resume_file_open(struct resume_file *f,
                     const char *data_dir,
                     struct resume_store *store,
                     struct manifest *manifest,
                     struct why *why)
{
    uint64_t format;
    int rc;

    *f = (struct resume_file){
        .store = store, .manifest = manifest, .draft.fd = -1};
    rc = file_join(data_dir, RESUME_FILE_NAME, f->path, why);
    if (rc == 0 && file_exists(f->path)) {
        rc = registry_file_read(f->path,
                                "the resume state, is damaged; move it away",
                                take,
                                store,
                                why);
    }
    format = resume_format_loaded(store);
    if (rc == 0 && format > RESUME_FORMAT) {
        rc = file_too_new(why, f->path);
    }
    return rc != 0 ? rc
                   : file_remove_temporaries(data_dir, RESUME_FILE_NAME, why);
}

/* Syncs every step but the last, which leaves little for the caller's sync.
 * Only a start reads the file, so a large one also leaves the page cache. The
 * kernel would otherwise free all of its pages in the turn that replaces it.
 * Returns false and sets errno if it fails. */
static bool write_pieces(struct resume_file *f, int fd)
{
    CLEANUP(buffer_done) struct buffer piece = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    size_t until = f->closing ? SIZE_MAX : f->bytes + STEP_RESUME_FILE_BYTES;

    buffer_text(&out, f->bytes == 0 ? REGISTRY_FILE_FIRST_LINE : "");
    for (f->unfinished = true; f->unfinished && f->bytes < until;
         buffer_clear(&out)) {
        f->unfinished = resume_format_next(f->store, &piece);
        registry_file_frame(&out, buffer_view(&piece));
        if (!f->unfinished) {
            registry_file_frame_manifest(&out, f->manifest, MANIFEST_RESUME);
        }
        if (file_write_fd(fd, buffer_view(&out)) != 0) {
            return false;
        }
        f->bytes += out.len;
    }
    if (f->unfinished && fdatasync(fd) != 0) {
        return false;
    }
    if (f->bytes >= STEP_RESUME_FILE_BYTES && !f->closing) {
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    }
    return true;
}

/* Writing the file anew reports what goes wrong here. */
static bool append(struct resume_file *f)
{
    CLEANUP(file_close) int fd = open(f->path, O_WRONLY | O_APPEND | O_CLOEXEC);

    return fd >= 0 && write_pieces(f, fd) &&
           (f->unfinished || fdatasync(fd) == 0);
}

int resume_file_step(struct resume_file *f, struct why *why)
{
    size_t bytes_max =
        SLACK_BYTES + (f->closing ? f->first_bytes
                                  : larger(2 * f->first_bytes,
                                           resume_store_stat(f->store).bytes));
    int rc = 0;

    if (f->draft.fd < 0 &&
        ((!f->unfinished &&
          resume_format_begin(f->store, f->bytes > bytes_max)) ||
         (!append(f) && resume_format_begin(f->store, true)))) {
        f->bytes = 0;
        rc = file_draft_open(&f->draft, f->path, why);
    }
    if (f->draft.fd >= 0) {
        bool written = write_pieces(f, f->draft.fd);

        if (!written || !f->unfinished) {
            rc = file_draft_finish(&f->draft, f->path, 0600, written, why);
        }
        f->first_bytes = f->bytes;
    }
    f->unfinished &= rc == 0;
    if (rc == 0 && !f->unfinished) {
        f->manifest->writes[MANIFEST_RESUME]++;
        resume_format_saved(f->store);
    }
    return rc;
}

int resume_file_save(struct resume_file *f, struct why *why)
{
    int rc;

    do {
        rc = resume_file_step(f, why);
    } while (f->unfinished);
    return rc;
}
