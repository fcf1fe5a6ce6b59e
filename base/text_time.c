/* SPDX-License-Identifier: Apache-2.0 */
/* Prints and parses UTC times, without the C library's time zones. */
#include "base/text.h"

#define TIME_SECONDS_MAX UINT64_C(253402300799) /* 9999-12-31T23:59:59Z */

/* Two digits, and what stands behind. */
static char *put(char *at, unsigned value, char behind)
{
    at[0] = (char)('0' + value / 10);
    at[1] = (char)('0' + value % 10);
    at[2] = behind;
    return at + 3;
}

/* Years are counted from March, so that the leap day is the last of its year,
 * and in eras of 400, which are equally long. */
static char *put_date(char *at, uint64_t days)
{
    unsigned shifted = (unsigned)days + 719468; /* from March 1st of year 0 */
    unsigned era = shifted / 146097;
    unsigned day = shifted % 146097;
    unsigned year =
        (day - day / 1460 + day / 36524 - day / 146096) / 365; /* of its era */
    unsigned month;

    day -= 365 * year + year / 4 - year / 100;
    month = (5 * day + 2) / 153;
    day -= (153 * month + 2) / 5;
    year += 400 * era + (month >= 10);
    at = put(at, year / 100, ' ') - 1;
    at = put(at, year % 100, '-');
    at = put(at, month < 10 ? month + 3 : month - 9, '-');
    return put(at, day + 1, 'T');
}

void text_time(uint64_t ms, char out[TEXT_TIME_LEN])
{
    uint64_t seconds =
        ms / 1000 < TIME_SECONDS_MAX ? ms / 1000 : TIME_SECONDS_MAX;
    unsigned of_day = (unsigned)(seconds % 86400);
    char *at = put_date(out, seconds / 86400);

    at = put(at, of_day / 3600, ':');
    at = put(at, of_day / 60 % 60, ':');
    at = put(at, of_day % 60, '.');
    *at++ = (char)('0' + ms % 1000 / 100);
    (void)put(at, (unsigned)(ms % 100), 'Z');
}

/* Days from the first of March of the year 0 to that of `year`. */
static uint64_t days_before(uint64_t year)
{
    return 365 * year + year / 4 - year / 100 + year / 400;
}

/* `len` digits and what stands behind them, unless that is '\0'. */
static bool take_digits(struct bytes *text,
                        size_t len,
                        char behind,
                        uint64_t *ret)
{
    struct bytes digits;

    if (!bytes_take(text, len, &digits) || !text_decimal(digits, ret)) {
        return false;
    }
    if (behind == '\0') {
        return true;
    }
    return bytes_take(text, 1, &digits) && digits.data[0] == (uint8_t)behind;
}

/* Up to the last digit; the rest counts for nothing. */
static bool take_fraction(struct bytes *text, uint64_t *ret_ms)
{
    uint64_t unit = 100;

    *ret_ms = 0;
    if (text->len == 0 || text->data[0] != '.') {
        return true;
    }
    *text = bytes_from(*text, 1);
    if (text->len == 0 || text->data[0] == 'Z') {
        return false;
    }
    for (; text->len > 0 && text->data[0] >= '0' && text->data[0] <= '9';
         *text = bytes_from(*text, 1), unit /= 10) {
        *ret_ms += unit * (text->data[0] - '0');
    }
    return true;
}

/* What is printed again must be the same text; that refuses the 30th of
 * February and all its kin. */
bool text_time_parse(struct bytes text, uint64_t *ret_ms)
{
    const struct bytes whole = text;
    uint64_t year, month, day, hour, minute, second, ms;
    char again[TEXT_TIME_LEN];
    size_t seconds_len = sizeof("2026-01-31T12:00:00") - 1;

    if (!take_digits(&text, 4, '-', &year) ||
        !take_digits(&text, 2, '-', &month) ||
        !take_digits(&text, 2, 'T', &day) ||
        !take_digits(&text, 2, ':', &hour) ||
        !take_digits(&text, 2, ':', &minute) ||
        !take_digits(&text, 2, '\0', &second) || !take_fraction(&text, &ms) ||
        !bytes_equal_text(text, "Z") || year < 1970 || month < 1 || day < 1) {
        return false;
    }
    if (month < 3) {
        year--;
        month += 12;
    }
    day += days_before(year) + (153 * (month - 3) + 2) / 5 - 1 - 719468;
    ms += 1000 * (86400 * day + 3600 * hour + 60 * minute + second);
    text_time(ms, again);
    *ret_ms = ms;
    return memcmp(again, whole.data, seconds_len) == 0;
}
