/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl reads "Name:" as "omit this header", and "Name;" as an empty one. */
#include "src/io/backend/backend_fields.h"

#include "base/text.h"
#include "proto/bridge/signature.h"
#include "src/node/common/backend.h"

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
    struct bytes line;

    text_uuid(call->id, id);
    signature_fields(&o->secrets,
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
    buffer_text(out, "Content-Type:\n"); /* libcurl's would claim a form */
    buffer_text(out, "Expect:\n");       /* libcurl's would cost a round trip */
}
