/* SPDX-License-Identifier: Apache-2.0 */
/* The header lines that libcurl is given for a call. */
#include "base/cleanup.h"
#include "src/io/backend/backend_fields.h"
#include "tests/lib/tap.h"

#include <stdlib.h>

#define FIRST                                            \
    "webhook-id: 00000000-0000-0000-0000-000000000000\n" \
    "webhook-timestamp: 7\n"
#define LAST "Content-Type:\n"

static void expect_sized(const char *own,
                         const char *configured,
                         size_t body_bytes,
                         const char *lines)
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
    while (call->body.len < body_bytes) {
        buffer_u8(&call->body, 0);
    }
    backend_fields_print(call, NULL, 7, &out);
    buffer_u8(&out, '\0');
    tap_check(strcmp((char *)out.data, lines) == 0);
}

static void expect(const char *own, const char *configured, const char *lines)
{
    expect_sized(own, configured, 0, lines);
}

TAP_CASE(a_header_with_an_empty_value_is_sent)
{
    expect("ce-a: \nce-b:\n", "X-C: \t", FIRST "ce-a;\nce-b;\nX-C;\n" LAST);
}

TAP_CASE(a_configured_header_replaces_the_calls_own_in_any_case)
{
    expect("content-type: a/b\ncontent: c\n",
           "CONTENT-Type:d/e\nX: 1\nX: 2",
           FIRST "content: c\nCONTENT-Type: d/e\nX: 1\nX: 2\n");
}

TAP_CASE(nothing_replaces_the_framing_or_the_signature)
{
    expect("Content-Length: 1\nwebhook-id: 2\n",
           "Transfer-Encoding: chunked\nWebhook-Signature: 3",
           FIRST LAST);
}

TAP_CASE(libcurls_own_headers_are_suppressed_only_where_it_would_send_them)
{
    expect("Content-type: a/b\n", "", FIRST "Content-type: a/b\n");
    expect("content-type:\n", "", FIRST "content-type;\n");
    expect_sized("", "", 1024, FIRST LAST);
    expect_sized("", "", 1025, FIRST LAST "Expect:\n");
}

TAP_CASE(each_line_is_an_item_of_the_list)
{
    struct curl_slist *list = backend_fields_list(bytes_text("a: 1\nb;\n"));

    tap_check(strcmp(list->data, "a: 1") == 0);
    tap_check(strcmp(list->next->data, "b;") == 0);
    tap_check(list->next->next == NULL);
    free(list);
}

TAP_MAIN()
