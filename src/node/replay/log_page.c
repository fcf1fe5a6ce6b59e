/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a page that need no log: its memory, and the rule for gaps. */
#include "src/node/replay/log_page.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/node/delivery/eligibility.h"

#include <stdlib.h>

/* Far more than a request allows. */
#define TEXT_BYTES_MAX ((size_t)64 << 20)

/* A page keeps no more text memory than this for the next read. */
#define TEXT_KEPT_BYTES_MAX ((size_t)512 << 10)

void log_page_init(struct log_page *page)
{
    *page = (struct log_page){0};
    buffer_init(&page->text, TEXT_BYTES_MAX);
}

void log_page_done(struct log_page *page)
{
    free(page->records);
    buffer_done(&page->text);
    *page = (struct log_page){0};
}

bool log_page_is_gap(bool cursors,
                     const struct replay_position *position,
                     enum event_state state,
                     uint64_t place)
{
    const struct eligibility_reader reader = {
        .since_place = position->since_place,
        .only_retained = position->only_retained,
        .cursors = cursors};

    return eligibility_of(reader, state, place) == ELIGIBILITY_GAP;
}

void log_page_clear(struct log_page *page)
{
    page->bytes = 0;
    page->missed.count = 0;
    page->missed.earlier = page->missed.erased = false;
    page->next_break = (struct log_page_break){0};
    page->count = 0;
    page->run_place = UINT64_MAX;
    page->read_count = page->filtered_bytes = 0;
    page->corrupt = page->unsynced = page->stale = false;
    page->marks = (struct latest_marks){0};
    page->complete_place = 0;
    buffer_trim(&page->text, TEXT_KEPT_BYTES_MAX);
}

struct log_page_record *log_page_add(struct log_page *page,
                                     const struct log_page_record *record,
                                     enum event_state state,
                                     bool with_text)
{
    struct log_page_record *added;

    if (page->count == page->capacity) {
        page->capacity = page->capacity * 2 + 64;
        page->records = alloc_array_resize(
            page->records, page->capacity, sizeof(page->records[0]));
    }
    added = &page->records[page->count++];
    *added = (struct log_page_record){.place = record->place,
                                      .origin = record->origin,
                                      .sequence = record->sequence,
                                      .predecessor = record->predecessor,
                                      .time_ms = record->time_ms,
                                      .key_digest = record->key_digest,
                                      .end = record->end,
                                      .state = state};
    if (with_text) {
        added->channel.len = record->channel.len;
        added->content.len = record->content.len;
        buffer_append(&page->text, record->channel);
        buffer_append(&page->text, record->content);
    }
    return added;
}

/* The text has the records' bytes in their order. It has no memory if the page
 * has never held an event. */
void log_page_finish(struct log_page *page)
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
