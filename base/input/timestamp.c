/* SPDX-License-Identifier: Apache-2.0 */
/* What a command line may leave out of a time. */
#include "base/input/timestamp.h"

#include "base/text.h"

#define SECONDS_MAX UINT64_C(253402300799) /* 9999-12-31T23:59:59Z */
#define DATE_LEN 10
#define FULL_LEN 20

bool timestamp_parse(struct bytes text, uint64_t *ret_ms)
{
    char midnight[] = "YYYY-MM-DDT00:00:00Z";
    uint64_t seconds;

    if (text_decimal(text, &seconds) && seconds <= SECONDS_MAX) {
        *ret_ms = seconds * 1000;
        return true;
    }
    if (text.len == DATE_LEN) {
        memcpy(midnight, text.data, DATE_LEN);
        text = bytes_text(midnight);
    }
    return text_time_parse(text, ret_ms);
}

bool timestamp_normalize(const char *text, char ret[TIMESTAMP_TEXT_BYTES_MAX])
{
    uint64_t ms;

    if (!text_time_parse(bytes_text(text), &ms)) {
        return false;
    }
    timestamp_print_ms(ms, ret);
    return strchr(text, 'Z') == NULL || memcmp(text, ret, FULL_LEN - 1) != 0;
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
