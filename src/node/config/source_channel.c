/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns are short, so each record parses its pattern again. */
#include "src/node/config/source_channel.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"

#include <string.h>

#define NAME_BYTES_MAX 255 /* of a header or a member */

enum part_kind {
    PART_INVALID,
    PART_TEXT,
    PART_KEY,
    PART_SUBJECT,
    PART_HEADER,
    PART_JSON,
};

struct part {
    enum part_kind kind;
    struct bytes text; /* the literal, the header's name or the pointer */
};

/* A channel that is being put together. */
struct draft {
    size_t len; /* beyond the room if the text did not fit */
    char text[CHANNEL_NAME_BYTES_MAX];
};

static void append(struct draft *d, struct bytes text)
{
    if (text.len > 0 && d->len + text.len <= sizeof(d->text)) {
        memcpy(d->text + d->len, text.data, text.len);
    }
    d->len += text.len;
}

static bool parse(const struct draft *d, struct channel_name *ret)
{
    return d->len <= sizeof(d->text) &&
           channel_name_parse(bytes_of(d->text, d->len), ret) == 0;
}

static bool take_prefix(struct bytes *text, const char *prefix)
{
    struct bytes head;

    return bytes_starts_with(*text, bytes_text(prefix)) &&
           bytes_take(text, strlen(prefix), &head);
}

static bool is_pointer(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '~' &&
            (i + 1 == text.len ||
             (text.data[i + 1] != '0' && text.data[i + 1] != '1'))) {
            return false;
        }
    }
    return text.len > 0 && text.data[0] == '/';
}

static struct part placeholder(struct bytes text)
{
    enum part_kind kind = PART_INVALID;

    if (bytes_equal_text(text, "key")) {
        kind = PART_KEY;
    } else if (bytes_equal_text(text, "subject")) {
        kind = PART_SUBJECT;
    } else if (take_prefix(&text, "header:")) {
        kind = text.len > 0 ? PART_HEADER : PART_INVALID;
    } else if (take_prefix(&text, "json:") && is_pointer(text)) {
        kind = PART_JSON;
    }
    return (struct part){text.len <= NAME_BYTES_MAX ? kind : PART_INVALID,
                         text};
}

/* Splits the next part off a pattern that is not empty. */
static struct part next_part(const char **rest)
{
    const char *at = *rest;
    size_t len = strcspn(at, *at == '{' ? "}" : "{");

    *rest += len;
    if (*at != '{') {
        return (struct part){PART_TEXT, bytes_of(at, len)};
    }
    if (at[len] != '}') {
        return (struct part){.kind = PART_INVALID};
    }
    (*rest)++;
    return placeholder(bytes_of(at + 1, len - 1));
}

/* Whether the text before the first placeholder leaves the namespace possible.
 */
static bool may_be_in(const char *pattern, struct bytes name)
{
    const char *first = pattern + (*pattern == '/');
    struct bytes fixed = bytes_of(first, strcspn(first, "/{"));

    return first[fixed.len] == '{' ? bytes_starts_with(name, fixed)
                                   : bytes_equal(name, fixed);
}

int source_channel_check(const char *pattern,
                         struct bytes name_space,
                         struct why *why)
{
    struct bytes name = channel_name_without_api(name_space);
    struct draft sample = {0};
    struct channel_name channel;

    if (pattern == NULL) {
        return 0;
    }
    for (const char *rest = pattern; *rest != '\0';) {
        struct part part = next_part(&rest);

        if (part.kind == PART_INVALID) {
            return why_set(why,
                           RC_MALFORMED,
                           "source.channel '%s' has an invalid placeholder: "
                           "use {key}, {subject}, {header:NAME} or "
                           "{json:/pointer}",
                           pattern);
        }
        append(&sample, part.kind == PART_TEXT ? part.text : bytes_text("x"));
    }
    if (!parse(&sample, &channel)) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.channel '%s' cannot yield a channel, which has "
                       "1 to 5 segments of up to 50 letters, digits and '-'",
                       pattern);
    }
    if (!may_be_in(pattern, name)) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.channel '%s' must begin with its namespace, "
                       "/%.*s",
                       pattern,
                       (int)name.len,
                       (const char *)name.data);
    }
    return 0;
}

static struct bytes item_at(struct bytes array, const char *token)
{
    struct bytes item;
    struct json reader;
    uint64_t index;

    if (text_decimal(bytes_text(token), &index) &&
        (token[0] != '0' || token[1] == '\0') &&
        json_value_open(&reader, array, JSON_ARRAY_BEGIN)) {
        while (json_value_item(&reader, &item)) {
            if (index-- == 0) {
                return item;
            }
        }
    }
    return bytes_of(NULL, 0);
}

static struct bytes value_at(struct bytes value, struct bytes pointer)
{
    for (size_t i = 0; i < pointer.len && value.len > 0;) {
        char token[NAME_BYTES_MAX + 1];
        size_t len = 0;

        for (i++; i < pointer.len && pointer.data[i] != '/'; i++) {
            token[len] = (char)pointer.data[i];
            if (token[len] == '~' && pointer.data[++i] == '1') {
                token[len] = '/';
            }
            len++;
        }
        token[len] = '\0';
        value = json_value_type(value) == JSON_ARRAY_BEGIN
                    ? item_at(value, token)
                    : json_value_find(value, token);
    }
    return value;
}

static void append_json(struct draft *d, struct bytes value)
{
    CLEANUP(buffer_done) struct buffer scratch;
    struct json_token token;
    struct json reader;

    buffer_init(&scratch, value.len);
    json_init(&reader, value);
    token = json_next(&reader);
    if (token.type == JSON_STRING) {
        append(d, json_text(token, &scratch));
    } else if (token.type == JSON_NUMBER) {
        append(d, token.raw);
    }
}

static void append_header(struct draft *d,
                          const struct engine_record *record,
                          struct bytes name)
{
    char text[NAME_BYTES_MAX + 1];
    struct bytes value;

    memcpy(text, name.data, name.len);
    text[name.len] = '\0';
    if (engine_record_header(record, text, &value)) {
        append(d, value);
    }
}

static void append_subject(struct draft *d, struct bytes subject)
{
    size_t from = d->len;

    append(d, subject);
    for (size_t i = from; d->len <= sizeof(d->text) && i < d->len; i++) {
        if (d->text[i] == '.') {
            d->text[i] = '/';
        }
    }
}

/* Returns what to say if the part has added nothing. */
static const char *append_part(struct draft *d,
                               struct part part,
                               const struct engine_record *record)
{
    switch (part.kind) {
    case PART_KEY:
        append(d, record->key);
        return "the record has no key";
    case PART_SUBJECT:
        append_subject(d, record->subject);
        return "the record has no subject";
    case PART_HEADER:
        append_header(d, record, part.text);
        return "the record lacks the header that names its channel";
    case PART_JSON:
        append_json(d, value_at(record->value, part.text));
        return "the value has no string or number where source.channel points";
    case PART_TEXT:
        append(d, part.text);
        break;
    case PART_INVALID:
        break;
    }
    return "source.channel is invalid";
}

const char *source_channel_expand(const char *pattern,
                                  struct bytes name_space,
                                  const struct engine_record *record,
                                  struct channel_name *ret)
{
    const char *rest =
        pattern != NULL ? pattern : "{header:" ENGINE_RECORD_CHANNEL "}";
    struct bytes api = channel_name_api(name_space);
    char id[API_ID_LEN + 1] = "";
    struct draft draft;

    draft.len = 0;
    while (*rest != '\0') {
        size_t before = draft.len;
        const char *lack = append_part(&draft, next_part(&rest), record);

        if (draft.len == before) {
            return pattern != NULL
                       ? lack
                       : "the record has no header " ENGINE_RECORD_CHANNEL
                         " (in an outbox, no channel), and source.channel is "
                         "not set";
        }
    }
    if (api.len > 0) {
        memcpy(id, api.data, API_ID_LEN);
    }
    if (!parse(&draft, ret) || !channel_name_scope(ret, id)) {
        return "the record's channel is not a valid channel name: it needs 1 "
               "to 5 segments of up to 50 letters, digits and '-'";
    }
    return bytes_equal(channel_name_namespace(ret), name_space)
               ? NULL
               : "the record's channel is in another namespace";
}
