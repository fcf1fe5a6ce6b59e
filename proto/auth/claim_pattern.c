/* SPDX-License-Identifier: Apache-2.0 */
/* From the left, one call deeper for each place. */
#include "proto/auth/claim_pattern.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/appsync/channel_name.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

/* Arrays in several places multiply. */
#define STEPS_MAX 1024

struct claim_filling {
    struct bytes claims;
    enum right right;
    struct buffer *rights;
    struct buffer text;
    unsigned steps;
};

/* Append what stands before the next place, and split that off. False: there is
 * none, and all was appended. */
static bool take_place(struct bytes *rest,
                       struct buffer *out,
                       struct bytes *ret_name)
{
    const uint8_t *at = memmem(rest->data, rest->len, "${", 2);
    size_t len = at != NULL ? (size_t)(at - rest->data) : rest->len;

    if (!bytes_contain_text(bytes_from(*rest, len), "}")) {
        buffer_append(out, *rest);
        return false;
    }
    buffer_append(out, bytes_of(rest->data, len));
    *rest = bytes_from(*rest, len + 2);
    return bytes_split(rest, '}', ret_name);
}

bool claim_pattern_valid(struct bytes pattern)
{
    CLEANUP(buffer_done) struct buffer text;
    struct channel_name parsed;
    struct bytes name;
    size_t behind = 0;

    buffer_init(&text, pattern.len + 1);
    while (pattern.len > 0 && take_place(&pattern, &text, &name)) {
        if (name.len == 0 ||
            (behind > 0 && !bytes_contain_text(
                               bytes_from(buffer_view(&text), behind), "/"))) {
            return false;
        }
        buffer_u8(&text, 'x');
        behind = text.len;
    }
    return channel_name_parse_grant(buffer_view(&text), &parsed) == 0;
}

static void add(struct bytes text, enum right right, struct buffer *rights)
{
    struct channel_name pattern;

    if (channel_name_parse_grant(text, &pattern) == 0) {
        rights_add(rights, right, &pattern);
    }
}

static void fill(struct claim_filling *f, struct bytes rest);

static void put(struct claim_filling *f, struct bytes value, struct bytes rest)
{
    AUTO_FREE char *string = json_value_string(value);
    struct bytes segment = string != NULL ? bytes_text(string) : value;
    size_t len = f->text.len;
    struct channel_name alone;
    uint64_t number;

    if ((string != NULL || text_decimal(value, &number)) &&
        channel_name_parse(segment, &alone) == 0 &&
        alone.namespace_len == segment.len) {
        buffer_append(&f->text, segment);
        fill(f, rest);
        f->text.len = len;
    }
}

static void fill(struct claim_filling *f, struct bytes rest)
{
    AUTO_FREE char *claim = NULL;
    struct bytes value;
    struct json j;

    if (rest.len == 0 || !take_place(&rest, &f->text, &value)) {
        check(!f->text.overflowed);
        add(buffer_view(&f->text), f->right, f->rights);
        return;
    }
    claim = texts_string(value);
    value = json_value_find(f->claims, claim);
    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        put(f, value, rest);
        return;
    }
    while (f->steps++ < STEPS_MAX && json_value_item(&j, &value)) {
        put(f, value, rest);
    }
}

void claim_pattern_fill(struct bytes pattern,
                        struct bytes claims,
                        enum right right,
                        struct buffer *rights)
{
    struct claim_filling f = {
        .claims = claims, .right = right, .rights = rights};

    buffer_init(&f.text, pattern.len + CHANNEL_NAME_BYTES_MAX);
    fill(&f, pattern);
    buffer_done(&f.text);
}

void claim_pattern_list(struct bytes value,
                        enum right right,
                        struct buffer *rights)
{
    AUTO_FREE char *all = json_value_string(value);
    struct bytes rest = bytes_text(all != NULL ? all : "");
    struct bytes item;
    struct json j;
    bool array = json_value_open(&j, value, JSON_ARRAY_BEGIN);

    while (bytes_split(&rest, ' ', &item)) {
        add(item, right, rights);
    }
    while (array && json_value_item(&j, &item)) {
        AUTO_FREE char *one = json_value_string(item);

        add(bytes_text(one != NULL ? one : ""), right, rights);
    }
}
