/* SPDX-License-Identifier: Apache-2.0 */
/* Prints and parses RFC 3339 times, without the C library's time zones. */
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

/* Days from March 1st of the year -400 to the first of a month from 1 to 13. */
static uint64_t days_before(uint64_t year, uint64_t month)
{
    year += 400 - (month < 3);
    return 365 * year + year / 4 - year / 100 + year / 400 +
           (153 * ((month + 9) % 12) + 2) / 5;
}

static bool take_any(struct bytes *text, const char *set)
{
    bool found = text->len > 0 && text->data[0] != 0 &&
                 strchr(set, text->data[0]) != NULL;

    *text = found ? bytes_from(*text, 1) : *text;
    return found;
}

static bool take_digits(struct bytes *text, size_t len, uint64_t *ret)
{
    struct bytes digits;

    return bytes_take(text, len, &digits) && text_decimal(digits, ret);
}

/* Digits beyond milliseconds are ignored. */
static bool take_fraction(struct bytes *text, uint64_t *ms)
{
    uint64_t unit = 100;

    for (; text->len > 0 && text->data[0] >= '0' && text->data[0] <= '9';
         *text = bytes_from(*text, 1), unit /= 10) {
        *ms += unit * (text->data[0] - '0');
    }
    return unit < 100;
}

/* Convert `ms` to UTC. A space is a plus sign that a query did not escape. */
static bool take_offset(struct bytes *text, uint64_t *ms)
{
    bool west = take_any(text, "-");
    uint64_t hours, minutes;

    if (!(west || take_any(text, "+ ")) || !take_digits(text, 2, &hours)) {
        return false;
    }
    (void)take_any(text, ":");
    if (!take_digits(text, 2, &minutes) || hours > 23 || minutes > 59) {
        return false;
    }
    minutes += 60 * hours;
    *ms = west ? *ms + 60000 * minutes : *ms - 60000 * minutes;
    return true;
}

bool text_time_parse(struct bytes text, uint64_t *ret_ms)
{
    const uint64_t epoch_ms = 86400000 * days_before(1970, 1);
    uint64_t year, month, day, hour, minute, second, ms;

    if (!take_digits(&text, 4, &year) || !take_any(&text, "-") ||
        !take_digits(&text, 2, &month) || !take_any(&text, "-") ||
        !take_digits(&text, 2, &day) || !take_any(&text, "Tt ") ||
        !take_digits(&text, 2, &hour) || !take_any(&text, ":") ||
        !take_digits(&text, 2, &minute) || !take_any(&text, ":") ||
        !take_digits(&text, 2, &second) || month < 1 || month > 12 || day < 1 ||
        day > days_before(year, month + 1) - days_before(year, month) ||
        hour > 23 || minute > 59 || second > 60) {
        return false;
    }
    day += days_before(year, month) - 1;
    second -= second == 60; /* Unix time repeats a second for a leap second */
    ms = 1000 * (86400 * day + 3600 * hour + 60 * minute + second);
    if ((take_any(&text, ".") && !take_fraction(&text, &ms)) ||
        !(take_any(&text, "Zz") || take_offset(&text, &ms)) || text.len > 0) {
        return false;
    }
    *ret_ms = ms > epoch_ms ? ms - epoch_ms : 0;
    return true;
}
