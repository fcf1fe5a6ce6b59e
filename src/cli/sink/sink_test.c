/* SPDX-License-Identifier: Apache-2.0 */
/* `weir sink test`: the action "test" of POST /sinks. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/node/config/sink_options.h"

#include <inttypes.h>
#include <stdio.h>

/* The node responds only when the sink's request has ended. */
#define TIMEOUT_MS (BACKEND_TIMEOUT_MS_MAX + 10000)

static void print_result(const char *name, struct bytes result, bool delivered)
{
    AUTO_FREE char *reason =
        json_value_string(json_value_find(result, "reason"));
    uint64_t status = 0;
    uint64_t time_ms = 0;

    (void)text_decimal(json_value_find(result, "status"), &status);
    (void)text_decimal(json_value_find(result, "time_ms"), &time_ms);
    printf("%s: %s", name, delivered ? "delivered" : "failed");
    if (delivered) {
        printf(" with status %" PRIu64, status);
    }
    printf(" after %" PRIu64 " ms", time_ms);
    if (!delivered && reason != NULL) {
        printf(": ");
        say_text(stdout, bytes_text(reason));
    }
}

static int run(const struct options *o)
{
    CLEANUP(buffer_done)
    struct buffer request = {.cap = SINK_DEFINITION_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer result = {0};
    bool delivered;
    int status;

    buffer_text(&request, "{\"action\":\"test\",\"name\":");
    json_value_quote(bytes_text(o->operands[1]), &request);
    buffer_u8(&request, '}');
    status = endpoint_ask_within(o,
                                 o->operands[0],
                                 "/sinks",
                                 buffer_view(&request),
                                 TIMEOUT_MS,
                                 &result);
    if (status != 0) {
        return status;
    }
    delivered = json_value_type(json_value_find(buffer_view(&result),
                                                "delivered")) == JSON_TRUE;
    if (options_has(o, "json")) {
        say_json(stdout, buffer_view(&result));
    } else {
        print_result(o->operands[1], buffer_view(&result), delivered);
    }
    printf("\n");
    return delivered ? 0 : 1;
}

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"json", NULL, "Print JSON.", false},
};

const struct command sink_test_command = {
    .name = "weir sink test",
    .brief = "Send a sample event to a sink's endpoint.",
    .summary = "Send a sample event to a sink's endpoint. The node sends one "
               "request as the sink would, and the sink's position does not "
               "change. The exit status is 1 unless the response is a 2xx.",
    .operands = "[URL] NAME",
    .operands_min = 2,
    .operands_max = 2,
    .url_operand = 1,
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .run = run,
};
