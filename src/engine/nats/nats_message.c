/* SPDX-License-Identifier: Apache-2.0 */
/* Received headers are parsed here. libnats 3.4 takes the line after an empty
 * value for that value, or rejects all headers, and so would lose the channel
 * of a valid record. */
#include "src/engine/nats/nats_message.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/engine/engine_frame.h"

#define KEY_HEADER "weir-key"
#define UNIQUE_HEADER "Nats-Msg-Id"
#define HEAD_BYTES_MAX ((size_t)64 << 20)
#define ACK_TOKENS_SHORT 9
#define ACK_TOKENS_LONG 11

static const struct bytes own_prefix = BYTES_LITERAL("weir-");
static const struct bytes version = BYTES_LITERAL("NATS/1.0");

/* libnats has no call for the unparsed headers. It stores the subject, reply,
 * headers and data in one block, each followed by a NUL. */
bool nats_message_head(natsMsg *message, struct bytes *ret)
{
    const char *reply = natsMsg_GetReply(message);
    const char *before = reply != NULL ? reply : natsMsg_GetSubject(message);
    const char *start = before + strlen(before) + 1;
    size_t len = (uintptr_t)natsMsg_GetData(message) - (uintptr_t)start;
    AUTO_FREE const char **names = NULL;
    int count;

    *ret = bytes_of(NULL, 0);
    if (len == 0) {
        return natsMsgHeader_Keys(message, &names, &count) == NATS_NOT_FOUND;
    }
    if (len > HEAD_BYTES_MAX) {
        return false;
    }
    *ret = bytes_of(start, len - 1);
    return bytes_starts_with(*ret, version);
}

/* The reply is $JS.ACK.stream.consumer.attempt.number.delivery.time.pending.
 * Its long form has a domain and an account before the stream. */
bool nats_message_parse(natsMsg *message, struct nats_message *ret)
{
    const char *text = natsMsg_GetReply(message);
    struct bytes reply = bytes_text(text != NULL ? text : "");
    struct bytes rest = reply;
    struct bytes tokens[ACK_TOKENS_LONG];
    size_t n = 0;

    while (n < ACK_TOKENS_LONG && bytes_split(&rest, '.', &tokens[n])) {
        n++;
    }
    if ((n != ACK_TOKENS_SHORT && n != ACK_TOKENS_LONG) ||
        !bytes_equal_text(tokens[1], "ACK") ||
        !text_decimal(tokens[n - 4], &ret->number) ||
        !text_decimal(tokens[n - 3], &ret->delivery) ||
        !text_decimal(tokens[n - 2], &ret->time_ms) ||
        !text_decimal(tokens[n - 1], &ret->pending) ||
        !nats_message_head(message, &ret->head)) {
        return false;
    }
    ret->consumer = tokens[n - 6];
    ret->time_ms /= 1000000;
    ret->subject = bytes_text(natsMsg_GetSubject(message));
    ret->value = bytes_of(natsMsg_GetData(message),
                          (size_t)natsMsg_GetDataLength(message));
    ret->bytes = ret->subject.len + reply.len + ret->head.len + ret->value.len;
    return true;
}

static struct bytes decoded(struct bytes text, struct buffer *out)
{
    if (text.len == 0 || memchr(text.data, '%', text.len) == NULL) {
        return text;
    }
    buffer_clear(out);
    for (size_t i = 0; i < text.len; i++) {
        uint64_t byte = text.data[i];

        if (byte == '%' && text.len - i > 2 &&
            text_hex_u64(bytes_of(text.data + i + 1, 2), &byte)) {
            i += 2;
        } else {
            byte = text.data[i];
        }
        buffer_u8(out, (uint8_t)byte);
    }
    return buffer_view(out);
}

struct engine_record nats_message_record(const struct nats_message *message)
{
    static struct buffer headers = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    static struct buffer key = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    static struct buffer scratch = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    struct engine_record record = {.time_ms = message->time_ms,
                                   .subject = message->subject,
                                   .value = message->value};
    struct bytes rest = message->head;
    struct bytes line;
    struct bytes name;

    buffer_clear(&headers);
    (void)bytes_split(&rest, '\n', &line);
    while (bytes_split(&rest, '\n', &line)) {
        size_t len = line.len;

        if (!bytes_split(&line, ':', &name) || name.len == len) {
            continue;
        }
        line = bytes_trim(bytes_chomp(line));
        if (bytes_equal_nocase(name, KEY_HEADER)) {
            record.key = decoded(line, &key);
        } else if (bytes_starts_with(name, own_prefix)) {
            engine_record_add_header(&headers, name, decoded(line, &scratch));
        } else {
            engine_record_add_header(&headers, name, line);
        }
    }
    record.headers = buffer_view(&headers);
    return record;
}

/* Whether a header would lose this byte. The server also overlooks Nats-Msg-Id
 * if that text occurs earlier in the headers. */
static bool is_unsafe(struct bytes value, size_t i)
{
    static const struct bytes unique = BYTES_LITERAL(UNIQUE_HEADER);
    uint8_t byte = value.data[i];

    return byte < ' ' || (byte == ' ' && (i == 0 || i == value.len - 1)) ||
           (byte == 'N' && bytes_starts_with(bytes_from(value, i), unique));
}

static bool add_header(natsMsg *message,
                       struct bytes name,
                       struct bytes value,
                       bool encode,
                       size_t *bytes)
{
    static struct buffer text = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};

    if (!text_is_word(name, "!#$%&'*+-.^_`|~")) {
        return false;
    }
    buffer_clear(&text);
    buffer_append(&text, name);
    buffer_u8(&text, 0);
    for (size_t i = 0; i < value.len; i++) {
        uint8_t byte = value.data[i];

        if (!is_unsafe(value, i) && !(encode && (byte == '%' || byte > '~'))) {
            buffer_u8(&text, byte);
        } else if (encode) {
            buffer_printf(&text, "%%%02X", byte);
        } else {
            return false;
        }
    }
    buffer_u8(&text, 0);
    if (text.overflowed) {
        return false;
    }

    /* The line has ": " and CR LF where `text` has two NULs. */
    *bytes += text.len + 2;
    return natsMsgHeader_Add(message,
                             (const char *)text.data,
                             (const char *)text.data + name.len + 1) == NATS_OK;
}

static bool add_own(natsMsg *message,
                    const char *name,
                    struct bytes value,
                    size_t *bytes)
{
    return value.len == 0 ||
           add_header(message, bytes_text(name), value, true, bytes);
}

natsMsg *nats_message_new(const struct engine_record *record,
                          const char *subject,
                          const char *reply,
                          size_t *ret_bytes)
{
    struct bytes rest = record->headers;
    natsMsg *message = NULL;
    struct bytes name;
    struct bytes value;
    size_t bytes = 0;
    bool good;

    check(natsMsg_Create(&message,
                         subject,
                         reply,
                         (const char *)record->value.data,
                         (int)record->value.len) == NATS_OK);
    good = add_own(message, KEY_HEADER, record->key, &bytes) &&
           add_own(message, UNIQUE_HEADER, record->unique, &bytes);
    while (good && engine_record_next_header(&rest, &name, &value)) {
        good = add_header(
            message, name, value, bytes_starts_with(name, own_prefix), &bytes);
    }
    if (!good) {
        natsMsg_Destroy(message);
        return NULL;
    }
    *ret_bytes = record->value.len + (bytes > 0 ? version.len + 4 + bytes : 0);
    return message;
}
