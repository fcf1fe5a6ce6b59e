/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns are short, so each record parses its pattern again. */
#include "src/node/config/source_channel.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/auth/claim.h"
#include "proto/json/json_value.h"

#include <string.h>

#define NAME_BYTES_MAX 255 /* of a header or a member */
#define TOKENS_MAX 255     /* that a pattern can name in a subject */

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
    bool mapped;

    /* The tokens of a subject, counted from 1. */
    uint64_t first;
    uint64_t last; /* 0: to the end */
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

/* "2", "2-3" or "2-". */
static bool parse_tokens(struct bytes text, struct part *part)
{
    struct bytes first = text;

    if (bytes_contain_text(text, "-")) {
        (void)bytes_split(&text, '-', &first);
    }
    return text_decimal(first, &part->first) && part->first > 0 &&
           part->first <= TOKENS_MAX &&
           (text.len == 0 ||
            (text_decimal(text, &part->last) && part->last >= part->first &&
             part->last <= TOKENS_MAX));
}

static struct part placeholder(struct bytes text)
{
    struct part part = {.mapped = claim_take_mapping(&text), .first = 1};

    if (bytes_equal_text(text, "key")) {
        part.kind = PART_KEY;
    } else if (bytes_equal_text(text, "subject")) {
        part.kind = PART_SUBJECT;
    } else if (text_take_prefix(&text, "subject:")) {
        part.kind = parse_tokens(text, &part) ? PART_SUBJECT : PART_INVALID;
    } else if (text_take_prefix(&text, "header:")) {
        part.kind = text.len > 0 ? PART_HEADER : PART_INVALID;
    } else if (text_take_prefix(&text, "json:") && is_pointer(text)) {
        part.kind = PART_JSON;
    }
    part.kind = text.len <= NAME_BYTES_MAX ? part.kind : PART_INVALID;
    part.text = text;
    return part;
}

/* Splits the next part off a pattern that is not empty. */
static struct part next_part(const char **rest)
{
    const char *at = *rest;
    size_t len = strcspn(at, *at == '{' ? "}" : "{");

    *rest += len;
    if (*at != '{') {
        return (struct part){.kind = PART_TEXT, .text = bytes_of(at, len)};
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
    const char *rest = first + fixed.len;

    return *rest == '{'
               ? bytes_starts_with(name, fixed) && !next_part(&rest).mapped
               : bytes_equal(name, fixed);
}

static void append_mapped(struct draft *d, struct bytes text)
{
    char segment[CLAIM_SEGMENT_LEN];

    claim_segment(text, segment);
    append(d, bytes_of(segment, sizeof(segment)));
}

/* The shortest text that the part can yield. */
static void append_sample(struct draft *d, struct part part)
{
    if (part.kind == PART_TEXT) {
        append(d, part.text);
    } else if (part.mapped) {
        append_mapped(d, part.text);
    } else {
        append(d, bytes_text("x"));
        for (uint64_t i = part.first; i < part.last; i++) {
            append(d, bytes_text("/x"));
        }
    }
}

int source_channel_check(const char *pattern,
                         struct bytes name_space,
                         struct why *why)
{
    struct bytes name = channel_name_without_api(name_space);
    struct draft sample = {0};
    struct channel_name channel;
    bool mapped = false;

    if (pattern == NULL) {
        return 0;
    }
    for (const char *rest = pattern; *rest != '\0';) {
        struct part part = next_part(&rest);

        if (part.kind == PART_INVALID) {
            return why_set(why,
                           RC_MALFORMED,
                           "source.channel '%s' has an invalid placeholder: "
                           "use {key}, {header:NAME}, {json:/pointer}, "
                           "{subject} or its tokens from 1, such as "
                           "{subject:2} or {subject:2-}; each can end with "
                           "|segment",
                           pattern);
        }
        append_sample(&sample, part);
        mapped |= part.mapped;
    }
    if (!parse(&sample, &channel)) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.channel '%s' cannot yield a channel, which has "
                       "1 to 5 segments of up to 50 letters, digits and '-'%s",
                       pattern,
                       mapped ? "; |segment takes 40 of them" : "");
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

static struct bytes text_of_json(struct bytes value, struct buffer *scratch)
{
    struct json_token token;
    struct json reader;

    json_init(&reader, value);
    token = json_next(&reader);
    if (token.type == JSON_STRING) {
        return json_text(token, scratch);
    }
    return token.type == JSON_NUMBER ? token.raw : bytes_of(NULL, 0);
}

static struct bytes header_of(const struct engine_record *record,
                              struct bytes name)
{
    char text[NAME_BYTES_MAX + 1];
    struct bytes value;

    memcpy(text, name.data, name.len);
    text[name.len] = '\0';
    return engine_record_header(record, text, &value) ? value
                                                      : bytes_of(NULL, 0);
}

/* Empty if the subject lacks one of the part's tokens. */
static struct bytes tokens_of(struct bytes subject, struct part part)
{
    uint64_t token = 1;
    size_t from = 0;
    size_t to = 0;

    for (; to < subject.len; to++) {
        if (subject.data[to] != '.') {
            continue;
        }
        if (token == part.last) {
            break;
        }
        from = ++token == part.first ? to + 1 : from;
    }
    return token < part.first || token < part.last || to == from
               ? bytes_of(NULL, 0)
               : bytes_of(subject.data + from, to - from);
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
    CLEANUP(buffer_done) struct buffer scratch = {.cap = record->value.len};
    const char *lack = "source.channel is invalid";
    struct bytes text = bytes_of(NULL, 0);

    switch (part.kind) {
    case PART_KEY:
        text = record->key;
        lack = "the record has no key";
        break;
    case PART_SUBJECT:
        text = tokens_of(record->subject, part);
        lack = record->subject.len == 0
                   ? "the record has no subject"
                   : "the subject has fewer tokens than source.channel needs";
        break;
    case PART_HEADER:
        text = header_of(record, part.text);
        lack = "the record lacks the header that names its channel";
        break;
    case PART_JSON:
        text = text_of_json(value_at(record->value, part.text), &scratch);
        lack = "the value has no string or number where source.channel points";
        break;
    case PART_TEXT:
        text = part.text;
        break;
    case PART_INVALID:
        break;
    }
    if (part.mapped && text.len > 0) {
        append_mapped(d, text);
    } else if (part.kind == PART_SUBJECT) {
        append_subject(d, text);
    } else {
        append(d, text);
    }
    return lack;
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
               "to 5 segments of up to 50 letters, digits and '-'; in "
               "source.channel, {...|segment} takes any text";
    }
    return bytes_equal(channel_name_namespace(ret), name_space)
               ? NULL
               : "the record's channel is in another namespace";
}
