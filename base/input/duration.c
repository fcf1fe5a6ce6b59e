/* SPDX-License-Identifier: Apache-2.0 */
/* One table of units serves both ways. */
#include "base/input/duration.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>

#define DECIMALS_MAX 9

static const struct {
    const char *name; /* as it is printed */
    uint64_t ms;
    const char *spellings;
} units[] = {
    {NULL, 604800000, "w week weeks"}, /* stored settings have days */
    {"d", 86400000, "d day days"},
    {"h", 3600000, "h hr hrs hour hours"},
    {"min", 60000, "m min mins minute minutes"},
    {"s", 1000, "s sec secs second seconds"},
    {"ms", 1, "ms msec millisecond milliseconds"},
};

#define UNIT_COUNT (sizeof(units) / sizeof(units[0]))

/* Take the leading digits, or everything before the next digit. */
static struct bytes take_run(struct bytes *text, bool digits)
{
    struct bytes run = bytes_of(text->data, 0);

    while (run.len < text->len &&
           (run.data[run.len] >= '0' && run.data[run.len] <= '9') == digits) {
        run.len++;
    }
    *text = bytes_from(*text, run.len);
    return run;
}

/* 0: there is no such unit. Capitals are refused, since M may mean months. */
static uint64_t unit_ms(struct bytes name)
{
    for (size_t i = 0; i < UNIT_COUNT; i++) {
        struct bytes rest = bytes_text(units[i].spellings);

        for (struct bytes word; bytes_split(&rest, ' ', &word);) {
            if (bytes_equal(word, name)) {
                return units[i].ms;
            }
        }
    }
    return 0;
}

/* Add one number with its unit, which must be smaller than `*unit`. */
static bool take_term(struct bytes *text, uint64_t *unit, uint64_t *sum)
{
    struct bytes digits = take_run(text, true);
    struct bytes name = take_run(text, false);
    struct bytes decimals = bytes_text("0");
    uint64_t whole, part, scale = 1, previous = *unit;

    if (bytes_equal_text(name, ".")) {
        decimals = take_run(text, true);
        name = take_run(text, false);
    }
    for (size_t i = 0; i < decimals.len; i++) {
        scale *= 10;
    }
    *unit = unit_ms(bytes_trim(name));
    return *unit > 0 && *unit < previous && decimals.len <= DECIMALS_MAX &&
           text_decimal(digits, &whole) && text_decimal(decimals, &part) &&
           part * *unit % scale == 0 &&
           !__builtin_mul_overflow(whole, *unit, &whole) &&
           !__builtin_add_overflow(*sum, whole, sum) &&
           !__builtin_add_overflow(*sum, part * *unit / scale, sum);
}

bool duration_parse(struct bytes text, uint64_t *ret_ms)
{
    uint64_t number, unit = UINT64_MAX, sum = 0;
    bool zero = text_decimal(text, &number) && number == 0;
    bool good = text.len > 0;

    while (good && !zero && text.len > 0) {
        good = take_term(&text, &unit, &sum);
    }
    if (good) {
        *ret_ms = sum;
    }
    return good;
}

void duration_print(uint64_t ms, char ret[DURATION_TEXT_BYTES_MAX])
{
    size_t i = 0;

    while (units[i].name == NULL || ms % units[i].ms != 0) {
        i++;
    }
    snprintf(ret,
             DURATION_TEXT_BYTES_MAX,
             "%" PRIu64 "%s",
             ms / units[i].ms,
             ms > 0 ? units[i].name : "");
}
