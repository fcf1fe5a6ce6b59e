/* SPDX-License-Identifier: Apache-2.0 */
/* Read backwards, so that a quote which a client left open hides nothing. */
#include "proto/proxy/forwarded.h"

static struct bytes take_last(struct bytes *rest, char separator)
{
    size_t at = rest->len;
    bool quoted = false;
    struct bytes last;

    for (; at > 0 && (quoted || rest->data[at - 1] != separator); at--) {
        quoted ^= rest->data[at - 1] == '"' &&
                  (!quoted || at < 2 || rest->data[at - 2] != '\\');
    }
    last = bytes_trim(bytes_from(*rest, at));
    rest->len = at > 0 ? at - 1 : 0;
    return last;
}

static struct bytes parameter(struct bytes element, const char *wanted)
{
    while (element.len > 0) {
        struct bytes value = take_last(&element, ';');
        struct bytes name;

        if (bytes_split(&value, '=', &name) &&
            bytes_equal_nocase(name, wanted)) {
            return value.len > 1 && value.data[0] == '"'
                       ? bytes_of(value.data + 1, value.len - 2)
                       : value;
        }
    }
    return element;
}

bool forwarded_walk(enum forwarded_field field,
                    struct bytes value,
                    const struct ip_network *trusted,
                    size_t trusted_count,
                    struct ip *ret)
{
    while (value.len > 0) {
        struct bytes hop = take_last(&value, ',');

        *ret = (struct ip){{0}};
        if (!ip_parse_authority(
                field == FORWARDED_X ? hop : parameter(hop, "for"), ret) ||
            !ip_within(ret, trusted, trusted_count)) {
            return false;
        }
    }
    return true;
}

struct bytes forwarded_host(enum forwarded_field field, struct bytes value)
{
    struct bytes first = {0};

    while (value.len > 0) {
        first = take_last(&value, ',');
    }
    return field == FORWARDED_X ? first : parameter(first, "host");
}
