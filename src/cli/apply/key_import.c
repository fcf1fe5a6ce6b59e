/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key import`: one request to POST /control/keys. */
#include "src/cli/args/commands.h"

#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/input/timestamp.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/io/os/file.h"

#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define TEXT_BYTES_MAX 16384

static const struct options_entry entries[] = {
    {"api",
     "API",
     "ID or name of the key's API (default: the default API).",
     false},
    {"expires",
     "TIME",
     "Expiry time: 2026-12-31, 2026-12-31T12:00:00Z or Unix seconds.",
     false},
    {"valid", "DURATION", "Lifetime from now, such as 365d.", false},
    {"from", "FILE", "Read the key to import from FILE.", false},
    {"description", "TEXT", "Description shown in lists of keys.", false},
    {"json", NULL, "Print the result as JSON.", false},
    ENDPOINT_OPTIONS,
};

static int run(const struct options *o);

const struct command key_import_command = {
    .name = "weir key import",
    .brief = "Accept an existing AWS AppSync API key.",
    .operands = "[URL] [KEY|-]",
    .url_operand = 1,
    .url_flags = COMMAND_URL_ADMIN | COMMAND_URL_AMBIGUOUS,
    .operands_max = 1,
    .summary = "Make an API accept a da2- key that AWS AppSync issued; - reads "
               "it from standard input. The cluster stores only its hash. "
               "Either --expires or --valid is required; import the key again "
               "to change its expiry. Requires an admin key.",
    .details = "Example:\n"
               "  weir key import --api shop --valid 365d - < aws-key\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int add_expiry(const struct options *o, struct buffer *body)
{
    uint64_t end_s = (uint64_t)time(NULL);
    uint64_t valid_ms = 0;

    if (options_has(o, "expires") == options_has(o, "valid")) {
        return options_complain(
            o->command, "expected either --expires TIME or --valid DURATION");
    }
    if (!option_number_time(o, "expires", &end_s) ||
        !option_number_lifetime(o, &valid_ms)) {
        return OPTIONS_EXIT_USAGE;
    }
    json_edit_number(body, "expires", end_s + valid_ms / 1000);
    return 0;
}

static int add_key(const struct options *o, struct buffer *body)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = TEXT_BYTES_MAX};
    const char *file = options_value(o, "from");
    struct bytes key;
    struct why why;
    int rc = 0;

    if ((file == NULL) == (o->operand_count == 0)) {
        return options_complain(
            o->command,
            "expected one of KEY, - for standard input, and --from FILE");
    }
    if (file != NULL) {
        rc = file_read_text(file, &text, &why);
    } else if (strcmp(o->operands[0], "-") == 0) {
        rc = file_read_text_fd(STDIN_FILENO, "standard input", &text, &why);
    } else {
        buffer_text(&text, o->operands[0]);
    }
    if (rc != 0) {
        return options_fail(o, &why);
    }
    key = plain_text_trim(buffer_view(&text));
    if (!imported_key_valid(key)) {
        return options_complain(
            o->command, "expected one AWS AppSync key: " IMPORTED_KEY_FORM);
    }
    json_edit_string(body, "key", key);
    return 0;
}

static void print_result(struct bytes result)
{
    static const char *const names[] = {"id", "api", "action"};
    char expires[TIMESTAMP_TEXT_BYTES_MAX];

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        printf("%-11s ", names[i]);
        say_text(stdout, json_value_inside(json_value_find(result, names[i])));
        printf("\n");
    }
    timestamp_print(json_value_number_at(result, "expires"), expires);
    printf("%-11s %s\n", "expires", expires);
}

static int run(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer body = {.cap = TEXT_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer result = {0};
    int status;

    buffer_u8(&body, '{');
    status = add_expiry(o, &body);
    status = status != 0 ? status : add_key(o, &body);
    if (status != 0) {
        return status;
    }
    json_edit_text(&body, "api", options_value(o, "api"));
    json_edit_text(&body, "description", options_value(o, "description"));
    buffer_u8(&body, '}');
    if (body.overflowed) {
        return options_complain(o->command,
                                "--api or --description is too long");
    }
    status = endpoint_ask(o, "/control/keys", buffer_view(&body), &result);
    if (status == 0 && options_has(o, "json")) {
        say_json_line(buffer_view(&result));
    } else if (status == 0) {
        print_result(buffer_view(&result));
    }
    return status;
}
