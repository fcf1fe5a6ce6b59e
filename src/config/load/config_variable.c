/* SPDX-License-Identifier: Apache-2.0 */
/* From left to right, each $ once. */
#include "src/config/load/config_variable.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"
#include "src/config/settings/config_text.h"

#include <stdlib.h>

#define NAME_BYTES_MAX 128

/* As in a file, where a value ends before the next control character. */
static bool is_value(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] < ' ' || text.data[i] == 0x7f) {
            return false;
        }
    }
    return text_utf8_valid(text);
}

static int put_variable(struct bytes name, struct buffer *out, struct why *why)
{
    AUTO_FREE char *text = texts_string(name);
    const char *value;

    if (name.len == 0 || name.len > NAME_BYTES_MAX ||
        memchr(name.data, '\0', name.len) != NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "${NAME} needs the name of an environment variable; "
                       "write $${ for a literal ${");
    }
    value = getenv(text);
    if (value == NULL) {
        return why_set(
            why, RC_NOT_FOUND, "the environment variable %s is not set", text);
    }
    if (!is_value(bytes_text(value))) {
        return why_set(why,
                       RC_MALFORMED,
                       "the environment variable %s contains a control "
                       "character or is not UTF-8",
                       text);
    }
    buffer_text(out, value);
    return 0;
}

static int replace(struct bytes value, struct buffer *out, struct why *why)
{
    while (value.len > 0) {
        struct bytes taken;

        if (text_take_prefix(&value, "$${")) {
            buffer_text(out, "${");
        } else if (text_take_prefix(&value, "${")) {
            int rc;

            if (!bytes_contain_text(value, "}")) {
                return why_set(why, RC_MALFORMED, "'${' has no closing '}'");
            }
            check(bytes_split(&value, '}', &taken));
            rc = put_variable(taken, out, why);
            if (rc != 0) {
                return rc;
            }
        } else {
            check(bytes_take(&value, 1, &taken));
            buffer_append(out, taken);
        }
    }
    return 0;
}

int config_variable_replace(struct bytes *values,
                            size_t count,
                            struct buffer *texts,
                            struct why *why)
{
    size_t ends[CONFIG_TEXT_VALUES_MAX];
    struct bytes rest;

    check(count <= CONFIG_TEXT_VALUES_MAX && texts->len == 0);
    for (size_t i = 0; i < count; i++) {
        int rc = replace(values[i], texts, why);

        if (rc != 0) {
            return rc;
        }
        ends[i] = texts->len;
    }
    if (texts->overflowed) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "the value is too long after expanding variables");
    }
    rest = buffer_view(texts);
    for (size_t i = 0, start = 0; i < count; start = ends[i++]) {
        check(bytes_take(&rest, ends[i] - start, &values[i]));
    }
    return 0;
}
