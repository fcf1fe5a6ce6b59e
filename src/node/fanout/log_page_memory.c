/* SPDX-License-Identifier: Apache-2.0 */
/* A page keeps its memory from one read to the next. */
#include "base/check.h"
#include "src/node/fanout/log_page.h"

/* From one page to the next. */
#define TEXT_KEPT_BYTES_MAX ((size_t)512 << 10)

void log_page_memory_clear(struct log_page *page)
{
    page->bytes = 0;
    page->missed.count = 0;
    page->missed.earlier = page->missed.erased = false;
    page->next_break = (struct log_page_break){0};
    page->count = 0;
    page->run_place = UINT64_MAX;
    page->read_count = 0;
    page->corrupt = page->unsynced = page->stale = false;
    page->marks = (struct latest_marks){0};
    page->complete_place = 0;
    buffer_trim(&page->text, TEXT_KEPT_BYTES_MAX);
}

/* The records' bytes stand there in their order, and no longer move. There are
 * none when each record tells of what is gone. */
void log_page_memory_point(struct log_page *page)
{
    const uint8_t *at = page->text.data;

    check(!page->text.overflowed);
    if (at == NULL) {
        return;
    }
    for (size_t i = 0; i < page->count; i++) {
        struct log_page_record *record = &page->records[i];

        record->channel.data = at;
        record->content.data = at + record->channel.len;
        at = record->content.data + record->content.len;
    }
}
