/* SPDX-License-Identifier: Apache-2.0 */
/* The file of a resume store in a buffer, which may be zeroed at first. Each
 * load and each save checks the store's invariants. */
#ifndef TESTS_LIB_RESUME_DISK_H
#define TESTS_LIB_RESUME_DISK_H

#include "base/check.h"
#include "base/cleanup.h"
#include "cluster/resume/resume_format.h"
#include "cluster/resume/resume_private.h"
#include "cluster/resume/resume_record.h"
#include "cluster/resume/resume_store.h"
#include "tests/lib/resume_check.h"

static inline void resume_disk_load(struct resume_store *s,
                                    const struct buffer *file)
{
    check(resume_format_load(s, buffer_view(file)) == 0);
    (void)resume_format_loaded(s);
    resume_check(s);
}

static inline void resume_disk_save(struct resume_store *s, struct buffer *file)
{
    CLEANUP(buffer_done) struct buffer piece = {.cap = SIZE_MAX / 4};

    if (resume_store_unsaved(s) == RESUME_STORE_SAVED) {
        return;
    }
    file->cap = SIZE_MAX / 4;
    if (resume_format_begin(s, false)) {
        buffer_clear(file);
    }
    for (bool more = true; more;) {
        more = resume_format_next(s, &piece);
        buffer_append(file, buffer_view(&piece));
    }
    resume_format_saved(s);
    resume_check(s);
}

/* For a store with one record. */
static inline struct resume_key resume_disk_only_key(struct resume_store *s)
{
    size_t slot = 0;

    check(s->copy_count == 1);
    while (s->slots[slot] == NULL) {
        slot++;
    }
    return s->slots[slot]->version.record.key;
}

#endif
