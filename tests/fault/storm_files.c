/* SPDX-License-Identifier: Apache-2.0 */
/* What the test does to the log's files, and what it looks for in them. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "storage/log/log_state.h"
#include "tests/fault/storm.h"
#include "tests/lib/log_fixture.h"

#include <fcntl.h>

struct log_file {
    int fd; /* -1: there is none */
    uint8_t *bytes;
    size_t len;
};

static void file_done(struct log_file *f)
{
    if (f->fd >= 0) {
        close(f->fd);
    }
    free(f->bytes);
}

static struct log_file read_file(struct storm *p, const char *name, size_t len)
{
    AUTO_FREE char *path = log_directory_path(p->log, name);
    struct log_file f = {open(path, O_RDWR | O_CLOEXEC), alloc_raw(len + 1), 0};

    if (f.fd >= 0) {
        tap_equal(read(f.fd, f.bytes, len), len);
        f.len = len;
    }
    return f;
}

/* No commit is interrupted here, so LMDB never writes beyond its last page. */
static struct log_file read_data(struct storm *p)
{
    struct log_file f = read_file(p, "data.mdb", log_grow_used(p->log));

    tap_check(f.len > 0);
    return f;
}

/* A restart forgets a damaged event that is pending or a partition's last, and
 * no peer sends it again here. So these stay intact. */
void storm_damage(struct storm *p)
{
    size_t count = p->disk.base.count > 0 && storm_below(p, 2) == 0
                       ? p->disk.base.count
                       : storm_record_count(p);
    struct disk_record *r;

    if (!p->mix.damages || count == 0) {
        return;
    }
    r = storm_record_at(p, storm_below(p, count));
    if (r->damaged || r->sequence > vector_get(&p->visible, r->origin) ||
        r->sequence == vector_get(&p->visible, p->origins[STORM_PARTITION])) {
        return;
    }
    tap_equal(log_flush_journal(p->log), 0);
    disk_damage(&p->disk, r, splitmix_next(&p->random));
    storm_event(p, r->sequence)->was_damaged = p->damaged = true;
}

static void count_texts(struct log_file f, unsigned copies[STORM_EVENTS_MAX])
{
    const uint8_t *end = f.bytes + f.len;

    for (const uint8_t *at = f.bytes;
         (at = memchr(at, '#', (size_t)(end - at))) != NULL &&
         end - at >= STORM_TEXT_BYTES - 1;
         at++) {
        char digits[5] = "";
        char *rest;
        size_t number = strtoul(memcpy(digits, at + 1, 4), &rest, 16);

        if (rest == digits + 4 && number < STORM_EVENTS_MAX &&
            memcmp(at + 5, digits, 4) == 0) {
            copies[number]++;
        }
    }
    file_done(&f);
}

/* A second copy of a record would outlive its later erasure, because a wipe
 * only visits the pages that have changed. */
static void search_files(struct storm *p, bool allows_copies)
{
    unsigned copies[STORM_EVENTS_MAX] = {0};

    count_texts(read_data(p), copies);
    count_texts(read_file(p, "journal", p->log->journal.bytes), copies);
    for (size_t n = 0; n < p->event_count; n++) {
        const struct storm_event *e = &p->events[n];

        storm_expect(p,
                     copies[n] == 0 || e->held_step + 1 >= p->wipe_step,
                     "the text of a removed record stays in the files");
        storm_expect(p,
                     copies[n] <= 1 || allows_copies,
                     "an old copy of a record stays in the files");
        storm_expect(p,
                     copies[n] > 0 || e->held_step + 1 < p->step ||
                         e->was_damaged ||
                         e->event->content.len < STORM_TEXT_BYTES,
                     "the text of a stored event is not in the files");
    }
}

/* Some wipes pause, so that other steps run between their phases. */
void storm_wipe(struct storm *p)
{
    bool allows_copies = true;
    uint64_t steps =
        storm_below(p, 4) == 0 ? 1 + storm_below(p, 3) : UINT64_MAX;

    if (p->wipe.phase == LOG_WIPE_DONE || storm_below(p, 4) == 0) {
        log_wipe_begin(p->log, &p->wipe);
        allows_copies = !p->rewritten;
        p->wipe_step = p->step;
        p->rewritten = false;
    }
    for (; p->wipe.phase != LOG_WIPE_DONE && steps > 0; steps--) {
        tap_equal(log_wipe_step(p->log, &p->wipe, NULL), 0);
    }
    if (p->wipe.phase == LOG_WIPE_DONE) {
        tap_equal(p->wipe.damaged_count, 0);
        search_files(p, allows_copies);
    }
}
