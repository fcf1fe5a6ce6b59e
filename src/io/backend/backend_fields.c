/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl reads "Name:" as "omit this header", and "Name;" as an empty one. */
#include "src/io/backend/backend_fields.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/bridge/signature.h"
#include "src/node/common/backend.h"

#include <string.h>

/* No version of libcurl adds "Expect" to a body of up to this size. */
#define SHORT_BODY_BYTES_MAX 1024

static void print_line(struct bytes line, struct buffer *out)
{
    struct bytes value = line;
    struct bytes name;

    if (!bytes_split(&value, ':', &name) || backend_header_reserved(name)) {
        return;
    }
    value = bytes_trim(value);
    buffer_append(out, name);
    buffer_text(out, value.len > 0 ? ": " : ";");
    buffer_append(out, value);
    buffer_u8(out, '\n');
}

void backend_fields_print(const struct call *call,
                          const char *token,
                          uint64_t unix_s,
                          struct buffer *out)
{
    const struct backend_options *o = &call->backend->options;
    struct bytes rest = buffer_view(&call->fields);
    char id[TEXT_UUID_LEN];
    bool typed = backend_has_header(o, bytes_text("content-type"));
    struct bytes line;

    text_uuid(call->id, id);
    signature_fields(&o->secrets,
                     o->single_signature,
                     bytes_of(id, sizeof(id)),
                     unix_s,
                     buffer_view(&call->body),
                     out);
    while (bytes_split(&rest, '\n', &line)) {
        struct bytes value = line;
        struct bytes name;

        if (bytes_split(&value, ':', &name) && !backend_has_header(o, name) &&
            (token == NULL || !bytes_equal_nocase(name, "authorization"))) {
            print_line(line, out);
            typed |= bytes_equal_nocase(name, "content-type");
        }
    }
    if (token != NULL) {
        buffer_text(out, "authorization: Bearer ");
        buffer_text(out, token);
        buffer_u8(out, '\n');
    }
    for (size_t i = 0; i < o->headers.count; i++) {
        print_line(bytes_text(o->headers.items[i]), out);
    }
    /* Each line costs libcurl a dozen comparisons, so these two come only when
     * needed. Its own type would claim a form, and "Expect" costs a round trip.
     */
    if (!typed) {
        buffer_text(out, "Content-Type:\n");
    }
    if (call->body.len > SHORT_BODY_BYTES_MAX) {
        buffer_text(out, "Expect:\n");
    }
}

void backend_fields_url(const struct call *call, struct buffer *out)
{
    struct bytes base = bytes_text(call->backend->options.url);

    base.len -= call->path != NULL && bytes_ends_with(base, bytes_text("/"));
    buffer_append(out, base);
    if (call->path != NULL) {
        buffer_text(out, call->path);
    }
    buffer_u8(out, '\0');
}

uint64_t backend_fields_date_ms(const struct call *call)
{
    AUTO_FREE char *text = texts_string(call_field(call, "date"));
    time_t date_s = curl_getdate(text, NULL);

    return date_s > 0 && date_s <= UINT32_MAX ? (uint64_t)date_s * 1000 : 0;
}

struct curl_slist *backend_fields_list(struct bytes lines)
{
    struct bytes rest = lines;
    struct curl_slist *list;
    struct bytes line;
    size_t count = 0;
    char *text;

    while (bytes_split(&rest, '\n', &line)) {
        count++;
    }
    list = alloc_raw(alloc_size(lines.len + 1, count, sizeof(*list)));
    text = (char *)(list + count);
    for (size_t i = 0; i < count; i++) {
        (void)bytes_split(&lines, '\n', &line);
        list[i].data = memcpy(text, line.data, line.len);
        list[i].next = i + 1 < count ? &list[i + 1] : NULL;
        text += line.len;
        *text++ = '\0';
    }
    return list;
}
