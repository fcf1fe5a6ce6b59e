/* SPDX-License-Identifier: Apache-2.0 */
/* Every value is bounded before it is written, so a question always fits. */
#include "src/node/survey/survey_query.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define NAME_SHOWN_BYTES_MAX 40
#define FAULT_BYTES_MAX 256
#define HEX_DIGITS "0123456789abcdefABCDEF"

static void refuse(struct client *client, struct bytes name, struct bytes fault)
{
    if (name.len == 0 || name.len > NAME_SHOWN_BYTES_MAX ||
        !text_is_word(name, "_-")) {
        name = bytes_text("?");
    }
    (void)http_answer_refuse(client,
                             PROBLEM_QUERY_MALFORMED,
                             "The parameter '%.*s' %.*s",
                             (int)name.len,
                             (const char *)name.data,
                             (int)fault.len,
                             (const char *)fault.data);
}

enum problem survey_query_refuse(struct client *client,
                                 const char *name,
                                 const char *fault)
{
    refuse(client, bytes_text(name), bytes_text(fault));
    return PROBLEM_NONE;
}

void survey_query_add(struct buffer *question,
                      const char *name,
                      const char *format,
                      ...)
{
    char value[64];
    va_list arguments;

    if (json_value_find(buffer_view(question), name).len > 0) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(value, sizeof(value), format, arguments);
    va_end(arguments);
    question->len--; /* the closing brace */
    json_edit_value(question, name, bytes_text(value));
    buffer_u8(question, '}');
}

static bool is_valid(const struct survey_query_parameter *p, struct bytes value)
{
    struct channel_name channel;
    uint64_t number;

    switch (p->type) {
    case SURVEY_QUERY_NUMBER:
        return text_decimal(value, &number) && number >= p->min &&
               number <= p->max;
    case SURVEY_QUERY_HEX:
        return value.len == p->max && text_is_made_of(value, HEX_DIGITS);
    case SURVEY_QUERY_UUID:
        return text_is_uuid(value);
    case SURVEY_QUERY_CHANNEL:
        return channel_name_parse_grant(value, &channel) == 0;
    case SURVEY_QUERY_API:
        return bytes_equal_text(value, API_ID_DEFAULT) || api_id_valid(value);
    case SURVEY_QUERY_USER:
        return value.len <= GRANT_USER_BYTES_MAX && text_utf8_valid(value);
    case SURVEY_QUERY_TEXT:
        break;
    }
    return p->valid(value);
}

static void write_member(const struct survey_query_parameter *p,
                         struct bytes value,
                         struct buffer *out)
{
    struct channel_name channel;

    json_edit_name(out, bytes_text(p->name));
    if (p->type == SURVEY_QUERY_NUMBER) {
        buffer_decimal(out, json_value_number(value)); /* no leading zeros */
    } else if (p->type == SURVEY_QUERY_HEX || p->type == SURVEY_QUERY_UUID) {
        buffer_u8(out, '"');
        buffer_lower(out, value);
        buffer_u8(out, '"');
    } else if (p->type == SURVEY_QUERY_CHANNEL) {
        (void)channel_name_parse_grant(value, &channel);
        json_value_quote(channel_name_view(&channel), out);
    } else {
        json_value_quote(value, out);
    }
}

static void write_rule(const struct survey_query_parameter *p,
                       struct buffer *fault)
{
    buffer_text(fault, "must be ");
    if (p->type == SURVEY_QUERY_NUMBER) {
        buffer_printf(
            fault, "a number from %" PRIu64 " to %" PRIu64, p->min, p->max);
    } else if (p->type == SURVEY_QUERY_CHANNEL) {
        buffer_text(fault, "a channel, or a wildcard such as /chat/*");
    } else if (p->type == SURVEY_QUERY_API) {
        buffer_text(fault, "the ID of an API, or " API_ID_DEFAULT);
    } else if (p->type == SURVEY_QUERY_USER) {
        buffer_printf(fault, "1 to %d bytes of UTF-8", GRANT_USER_BYTES_MAX);
    } else {
        buffer_text(fault, p->wanted);
    }
}

static void write_unknown(const struct survey_query_parameter *table,
                          struct buffer *fault)
{
    buffer_printf(fault, "is unknown: use %s", table->name);
    for (table++; table->name != NULL; table++) {
        buffer_text(fault, table[1].name != NULL ? ", " : " or ");
        buffer_text(fault, table->name);
    }
}

/* A query while it is read. */
struct query_reader {
    const struct survey_query_parameter *table;
    uint32_t given; /* a bit for each row */
    struct buffer *question;
    struct buffer *fault; /* empty until a parameter is wrong */
};

static void take(struct query_reader *r, struct bytes name, struct bytes value)
{
    const struct survey_query_parameter *p = r->table;
    uint32_t bit = 1;

    for (; p->name != NULL && !bytes_equal_text(name, p->name); p++) {
        bit <<= 1;
    }
    if (p->name == NULL) {
        write_unknown(r->table, r->fault);
    } else if ((r->given & bit) != 0) {
        buffer_text(r->fault, "is given twice");
    } else if (value.len == 0 || memchr(value.data, 0, value.len) != NULL ||
               !is_valid(p, value)) {
        write_rule(p, r->fault);
    } else {
        r->given |= bit;
        write_member(p, value, r->question);
    }
}

/* Of the first parameter, without decoding it. */
static struct bytes first_name(struct bytes query)
{
    struct bytes parameter = {0};
    struct bytes name = {0};

    for (bool more = true; more && parameter.len == 0;) {
        more = bytes_split(&query, '&', &parameter);
    }
    (void)bytes_split(&parameter, '=', &name);
    return name;
}

bool survey_query_read(struct client *client,
                       const struct survey_query_parameter *table,
                       struct buffer *question)
{
    struct bytes rest = http_request_query(client->request);
    CLEANUP(buffer_done) struct buffer decoded = {.cap = rest.len + 1};
    CLEANUP(buffer_done) struct buffer fault = {.cap = FAULT_BYTES_MAX};
    struct query_reader r = {table, 0, question, &fault};
    struct bytes name = {0};

    buffer_init(question, SURVEY_QUESTION_BYTES_MAX);
    buffer_u8(question, '{');
    for (int rc = 0; rc == 0 && fault.len == 0;) {
        struct bytes raw = rest;
        struct bytes value;

        rc = query_next(&rest, &decoded, &name, &value);
        if (rc == 0) {
            take(&r, name, value);
        } else if (rc != RC_NOT_FOUND) {
            name = first_name(raw);
            buffer_text(&fault, "has an invalid percent escape");
        }
    }
    for (size_t i = 0; fault.len == 0 && table[i].name != NULL; i++) {
        if (table[i].required && (r.given >> i & 1) == 0) {
            name = bytes_text(table[i].name);
            buffer_text(&fault, "is missing, and ");
            write_rule(&table[i], &fault);
        }
    }
    buffer_u8(question, '}');
    if (fault.len > 0) {
        refuse(client, name, buffer_view(&fault));
    }
    return fault.len == 0;
}
