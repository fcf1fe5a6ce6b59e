/* SPDX-License-Identifier: Apache-2.0 */
/* The header lines that libcurl is given for a call. */
#include "base/cleanup.h"
#include "src/io/backend/backend_fields.h"
#include "tests/lib/tap.h"

#define FIRST                                            \
    "webhook-id: 00000000-0000-0000-0000-000000000000\n" \
    "webhook-timestamp: 7\n"
#define LAST "Content-Type:\nExpect:\n"

static void expect(const char *own, const char *configured, const char *lines)
{
    CLEANUP(backend_options_done) struct backend_options options = {0};
    CLEANUP(call_table_done) struct call_table table;
    CLEANUP(buffer_done) struct buffer out = {.cap = 4096};
    struct bytes rest = bytes_text(configured);
    struct backend *backend;
    struct call *call;
    struct bytes line;

    while (bytes_split(&rest, '\n', &line)) {
        texts_add(&options.headers, line);
    }
    backend = backend_new("a", "b", &options);
    call_table_init(&table, 0);
    call = call_new(&table, backend, NULL, NULL);
    backend_unref(backend);
    buffer_text(&call->fields, own);
    backend_fields_print(call, NULL, 7, &out);
    buffer_u8(&out, '\0');
    tap_check(strcmp((char *)out.data, lines) == 0);
}

TAP_CASE(a_header_with_an_empty_value_is_sent)
{
    expect("ce-a: \nce-b:\n", "X-C: \t", FIRST "ce-a;\nce-b;\nX-C;\n" LAST);
}

TAP_CASE(a_configured_header_replaces_the_calls_own_in_any_case)
{
    expect("content-type: a/b\ncontent: c\n",
           "CONTENT-Type:d/e\nX: 1\nX: 2",
           FIRST "content: c\nCONTENT-Type: d/e\nX: 1\nX: 2\n" LAST);
}

TAP_CASE(nothing_replaces_the_framing_or_the_signature)
{
    expect("Content-Length: 1\nwebhook-id: 2\n",
           "Transfer-Encoding: chunked\nWebhook-Signature: 3",
           FIRST LAST);
}

TAP_MAIN()
