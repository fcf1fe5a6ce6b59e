/* SPDX-License-Identifier: Apache-2.0 */
/* Each function reads one kind of value and words its usage error. */
#include "src/cli/args/option_number.h"

#include "base/check.h"
#include "base/input/duration.h"
#include "base/input/timestamp.h"
#include "base/text.h"

#include <inttypes.h>

static bool parse(const struct options *o, const char *name, uint64_t *ret)
{
    const char *kind = options_find(o->command, bytes_text(name))->argument;
    struct bytes text = bytes_text(options_value(o, name));

    if (strcmp(kind, "SECONDS") == 0 && duration_parse(text, ret) &&
        *ret % 1000 == 0) {
        *ret /= 1000;
        return true;
    }
    return strcmp(kind, "BYTES") == 0 ? text_size(text, ret)
                                      : text_decimal(text, ret);
}

bool option_number(const struct options *o,
                   const char *name,
                   uint64_t least,
                   uint64_t most,
                   uint64_t *number)
{
    const char *text = options_value(o, name);
    uint64_t value;

    check(least <= most);
    if (text == NULL) {
        return true;
    }
    if (!parse(o, name, &value) || value < least || value > most) {
        (void)options_complain(o->command,
                               "--%s takes a number from %" PRIu64
                               " to %" PRIu64 ", not '%s'",
                               name,
                               least,
                               most,
                               text);
        return false;
    }
    *number = value;
    return true;
}

bool option_number_lifetime(const struct options *o, uint64_t *ms)
{
    const char *text = options_value(o, "valid");

    if (text == NULL || (duration_parse(bytes_text(text), ms) && *ms >= 1000)) {
        return true;
    }
    (void)options_complain(
        o->command,
        "--valid: '%s' is not a duration such as 90s, 24h or 30d",
        text);
    return false;
}

bool option_number_time(const struct options *o,
                        const char *name,
                        uint64_t *seconds)
{
    const char *text = options_value(o, name);
    uint64_t ms = *seconds * 1000;

    if (text != NULL && !timestamp_parse(bytes_text(text), &ms)) {
        (void)options_complain(o->command,
                               "--%s: '%s' is not a time such as 2026-12-31, "
                               "2026-12-31T12:00:00Z or Unix seconds",
                               name,
                               text);
        return false;
    }
    *seconds = ms / 1000;
    return true;
}
