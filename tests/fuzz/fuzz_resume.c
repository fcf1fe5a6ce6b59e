/* SPDX-License-Identifier: Apache-2.0 */
/* A frame of resume state, or a piece of its file: whatever a store has taken,
 * a restarted store has the same number of records. */
#include "cluster/resume/resume_link.h"
#include "tests/lib/resume_disk.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void receive(struct bytes frame, bool from_file)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 48 << 10};
    CLEANUP(buffer_done) struct buffer file = {0};
    struct resume_store *s = resume_store_new(8, 1, (struct guard){0});
    struct resume_store *again = resume_store_new(8, 2, (struct guard){0});
    struct resume_peer *p;

    if (from_file) {
        (void)resume_format_load(s, frame);
        (void)resume_format_loaded(s);
    }
    p = resume_link_open(s, 16);
    if (!from_file) {
        (void)resume_link_receive(s, p, frame);
    }
    while (resume_link_next(s, p, &out)) {
        check(!out.overflowed);
    }
    resume_link_close(s, p);
    resume_disk_save(s, &file);
    resume_disk_load(again, &file);
    check(resume_store_stat(again).records == resume_store_stat(s).records);
    resume_store_free(again);
    resume_store_free(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* A longer frame can exceed RESUME_RECORD_GROUP_MAX. */
    struct bytes frame = bytes_of(data, size < 8192 ? size : 8192);

    receive(frame, true);
    receive(frame, false);
    return 0;
}
