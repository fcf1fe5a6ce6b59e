/* SPDX-License-Identifier: Apache-2.0 */
/* What a command line may leave out of a time. */
#include "base/input/timestamp.h"

#include "base/text.h"

#include <stdio.h>

#define SECONDS_MAX UINT64_C(253402300799) /* 9999-12-31T23:59:59Z */
#define DATE_LEN 10
#define FULL_LEN 20

bool timestamp_parse(struct bytes text, uint64_t *ret_s)
{
    char full[TIMESTAMP_TEXT_BYTES_MAX];
    uint64_t ms;

    if (text_decimal(text, &ms)) {
        *ret_s = ms <= SECONDS_MAX ? ms : *ret_s;
        return ms <= SECONDS_MAX;
    }
    if (text.len != DATE_LEN && text.len != FULL_LEN) {
        return false;
    }
    snprintf(full,
             sizeof(full),
             "%.*s%s",
             (int)text.len,
             (const char *)text.data,
             text.len == DATE_LEN ? "T00:00:00Z" : "");
    if (!text_time_parse(bytes_text(full), &ms)) {
        return false;
    }
    *ret_s = ms / 1000;
    return true;
}

/* Remove Z or an offset from the end of `text`. */
static bool take_zone(struct bytes *text, int64_t *ret_ahead_ms)
{
    size_t len = text->data[text->len - 3] == ':' ? 6 : 5;
    struct bytes zone = bytes_from(*text, text->len - len);
    uint64_t minutes;
    uint64_t hours;

    if (bytes_equal_nocase(bytes_from(*text, text->len - 1), "z")) {
        text->len--;
        *ret_ahead_ms = 0;
        return true;
    }
    if ((zone.data[0] != '+' && zone.data[0] != '-') ||
        !text_decimal(bytes_from(bytes_of(zone.data, 3), 1), &hours) ||
        !text_decimal(bytes_from(zone, len - 2), &minutes) || hours > 23 ||
        minutes > 59) {
        return false;
    }
    text->len -= len;
    *ret_ahead_ms = (int64_t)(hours * 60 + minutes) *
                    (zone.data[0] == '+' ? 60000 : -60000);
    return true;
}

bool timestamp_parse_ms(struct bytes text, uint64_t *ret_ms)
{
    char local[2 * TIMESTAMP_TEXT_BYTES_MAX];
    char *second = local + FULL_LEN - 3;
    int64_t ahead_ms;
    uint64_t ms;

    if (text.len < FULL_LEN || text.len >= sizeof(local) ||
        !take_zone(&text, &ahead_ms)) {
        return false;
    }
    memcpy(local, text.data, text.len);
    local[text.len] = 'Z';
    if (local[DATE_LEN] == ' ' || local[DATE_LEN] == 't') {
        local[DATE_LEN] = 'T';
    }
    if (text.len >= FULL_LEN - 1 && memcmp(second, "60", 2) == 0) {
        second[0] = '5'; /* Unix time repeats a second for a leap second */
        second[1] = '9';
    }
    if (!text_time_parse(bytes_of(local, text.len + 1), &ms) ||
        (int64_t)ms < ahead_ms) {
        return false;
    }
    *ret_ms = (uint64_t)((int64_t)ms - ahead_ms);
    return true;
}

void timestamp_print(uint64_t seconds, char ret[TIMESTAMP_TEXT_BYTES_MAX])
{
    text_time((seconds < SECONDS_MAX ? seconds : SECONDS_MAX) * 1000, ret);
    memcpy(ret + FULL_LEN - 1, "Z", sizeof("Z"));
}

void timestamp_print_ms(uint64_t ms, char ret[TIMESTAMP_TEXT_BYTES_MAX])
{
    text_time(ms, ret);
    ret[TEXT_TIME_LEN] = '\0';
}
