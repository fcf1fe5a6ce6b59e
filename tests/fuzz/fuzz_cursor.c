/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a cursor: what is taken for one prints as a text that reads as
 * the same. */
#include "base/check.h"
#include "proto/appsync/cursor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct vector v;
    struct vector again;
    struct cursor cursor;
    struct buffer text;

    if (cursor_parse(bytes_of(data, len), &v) != 0) {
        return 0;
    }
    buffer_init(&text, CURSOR_TEXT_MAX);
    cursor_print(&v, &text);
    check(!text.overflowed);
    check(cursor_parse(buffer_view(&text), &again) == 0);
    check(vector_equal(&v, &again));
    check(cursor_decode(bytes_of(data, len), &cursor) == 0);
    if (!cursor.folded) {
        vector_copy(&v, &cursor.at);
        vector_copy(&again, &cursor.snapshot);
        buffer_clear(&text);
        cursor_encode(&cursor, &text);
        check(cursor_decode(buffer_view(&text), &cursor) == 0);
        check(vector_equal(&v, &cursor.at));
        check(vector_equal(&again, &cursor.snapshot));
    }
    buffer_done(&text);
    return 0;
}
