/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key revoke` and `weir key revoked`: one request each to a node. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/input/timestamp.h"
#include "base/text.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/imported_key.h"
#include "proto/auth/jwt.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/key/key_text.h"
#include "src/io/os/file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static const struct options_entry revoke_entries[] = {
    ENDPOINT_OPTIONS,
    {"token",
     NULL,
     "Treat the argument as an authorizer token, not an ID.",
     false},
    {"until",
     "TIME",
     "When the revocation ends: 2026-12-31, 2026-12-31T12:00:00Z or Unix "
     "seconds (default: when the key expires; never for an ID).",
     false},
    {"force",
     NULL,
     "Revoke even above limits.revocations_max, or if the argument looks like "
     "a mistake.",
     false},
    {"undo", NULL, "Cancel the revocation.", false},
};

static int run_revoke(const struct options *o);

const struct command key_revoke_command = {
    .name = "weir key revoke",
    .brief = "Revoke a credential on all nodes.",
    .operands = "[URL] KEY|ID|-",
    .url_operand = 1,
    .url_flags = COMMAND_URL_AMBIGUOUS,
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Revoke one key, warrant or JWT on all nodes, and close the "
               "connections and subscriptions that use it. An ID revokes every "
               "matching credential: keys and warrants with that ID, tokens "
               "with that sub or jti, an authorizer's user, an access key, or "
               "a certificate name. Requires an admin key.",
    COMMAND_OPTIONS(revoke_entries),
    .run = run_revoke,
};

static const struct options_entry list_entries[] = {
    ENDPOINT_OPTIONS,
};

static int run_list(const struct options *o);

const struct command key_revoke_list_command = {
    .name = "weir key revoked",
    .brief = "List revocations.",
    .operands = "[URL]",
    .url_operand = 1,
    .summary = "List the revocations known to a node. Requires an admin key.",
    COMMAND_OPTIONS(list_entries),
    .run = run_list,
};

static void print(struct bytes revocation, bool undone)
{
    AUTO_FREE char *id = json_value_string(json_value_find(revocation, "id"));
    char until[TIMESTAMP_TEXT_BYTES_MAX];
    uint64_t until_s;

    say_text(stdout, bytes_text(id != NULL ? id : "?"));
    printf(bytes_equal_text(json_value_find(revocation, "all"), "true")
               ? " (all credentials with this ID)"
               : " (one credential)");
    if (undone) {
        printf(" is no longer revoked\n");
    } else if (text_decimal(json_value_find(revocation, "until"), &until_s)) {
        timestamp_print(until_s, until);
        printf(" is revoked until %s\n", until);
    } else {
        printf(" is revoked\n");
    }
}

/* A user may have the name of a directory, and a key that of its own file. */
static bool is_path(const char *word)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = JWT_BYTES_MAX};
    struct api_key key;
    struct stat status;
    struct why why;

    if (strcmp(word, "-") == 0 || stat(word, &status) != 0) {
        return false;
    }
    if (!S_ISREG(status.st_mode)) {
        return strchr(word, '/') != NULL;
    }
    return file_read_text(word, &text, &why) != 0 ||
           api_key_read(plain_text_trim(buffer_view(&text)), &key) != 0 ||
           strcmp(key.id, word) != 0;
}

static int run_revoke(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    CLEANUP(buffer_wipe) struct buffer room;
    CLEANUP(buffer_wipe) struct buffer body;
    struct bytes text =
        credentials_bearer(key_text_read(o->operands[0], &room));
    bool whole = options_has(o, "token") || imported_key_valid(text) ||
                 bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX)) ||
                 credentials_like_jwt(text);
    uint64_t until_s = 0;
    int status;

    buffer_init(&body, 8 * room.cap);
    if (!whole && !options_has(o, "force") && !options_has(o, "undo") &&
        is_path(o->operands[0])) {
        say_line(key_revoke_command.name,
                 "nothing was revoked: the argument names a file. To revoke "
                 "the key in it, run 'weir key revoke - < FILE'. If it is an "
                 "ID, add --force");
        return OPTIONS_EXIT_USAGE;
    }
    buffer_printf(&body, "{\"%s\":", whole ? "credential" : "id");
    json_value_quote(text, &body);
    if (!option_number_time(o, "until", &until_s)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (options_has(o, "until")) {
        buffer_printf(&body, ",\"until\":%" PRIu64, until_s);
    }
    buffer_text(&body, options_has(o, "force") ? ",\"force\":true" : "");
    buffer_text(&body, options_has(o, "undo") ? ",\"undo\":true}" : "}");
    status = endpoint_ask(o, "/revocations", buffer_view(&body), &answer);
    if (status == 0) {
        print(buffer_view(&answer), options_has(o, "undo"));
    }
    return status;
}

static int run_list(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status = endpoint_ask(o, "/revocations", bytes_of(NULL, 0), &answer);
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(buffer_view(&answer), "revocations"));
    while (json_value_item(&j, &item)) {
        print(item, false);
    }
    return status;
}
