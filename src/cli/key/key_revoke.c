/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key revoke` and `weir key revoked`: one request each to a node. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/text.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/environment.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/key/key_text.h"

#include <inttypes.h>
#include <stdio.h>

#define URL_OPTION                                                           \
    {                                                                        \
        "url", "URL", "URL of any node in the cluster (default: WEIR_URL).", \
            false                                                            \
    }

static const struct options_entry revoke_entries[] = {
    URL_OPTION,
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
    {"force", NULL, "Revoke even above limits.revocations_max.", false},
    {"undo", NULL, "Cancel the revocation.", false},
};

static int run_revoke(const struct options *o);

const struct command key_revoke_command = {
    .name = "weir key revoke",
    .brief = "Revoke a credential on all nodes.",
    .operands = "KEY|ID|-",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Revoke one key, warrant or JWT on all nodes, and close the "
               "connections and subscriptions that use it. An ID revokes every "
               "matching credential: keys and warrants with that ID, tokens "
               "with that sub or jti, an access key, or a certificate name. "
               "Requires an admin key.",
    .entries = revoke_entries,
    .entry_count = sizeof(revoke_entries) / sizeof(revoke_entries[0]),
    .run = run_revoke,
};

static const struct options_entry list_entries[] = {
    URL_OPTION,
    ENDPOINT_OPTIONS,
};

static int run_list(const struct options *o);

const struct command key_revoke_list_command = {
    .name = "weir key revoked",
    .brief = "List revocations.",
    .operands = "",
    .summary = "List the revocations known to a node. Requires an admin key.",
    .entries = list_entries,
    .entry_count = sizeof(list_entries) / sizeof(list_entries[0]),
    .run = run_list,
};

static int ask(const struct options *o, struct bytes body, struct buffer *ret)
{
    const char *url = options_has(o, "url")
                          ? options_value(o, "url")
                          : environment_value(ENVIRONMENT_URL);

    return url != NULL ? endpoint_ask(o, url, "/revocations", body, ret)
                       : options_complain(o->command, "missing --url URL");
}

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
    const char *until = options_value(o, "until");
    uint64_t until_s;
    int status;

    buffer_init(&body, 8 * room.cap);
    buffer_printf(&body, "{\"%s\":", whole ? "credential" : "id");
    json_value_quote(text, &body);
    if (until != NULL && !timestamp_parse(bytes_text(until), &until_s)) {
        return options_complain(
            o->command,
            "--until: '%s' is not a time such as 2026-12-31T12:00:00Z",
            until);
    }
    if (until != NULL) {
        buffer_printf(&body, ",\"until\":%" PRIu64, until_s);
    }
    buffer_text(&body, options_has(o, "force") ? ",\"force\":true" : "");
    buffer_text(&body, options_has(o, "undo") ? ",\"undo\":true}" : "}");
    status = ask(o, buffer_view(&body), &answer);
    if (status == 0) {
        print(buffer_view(&answer), options_has(o, "undo"));
    }
    return status;
}

static int run_list(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status = ask(o, bytes_of(NULL, 0), &answer);
    struct bytes item;
    struct json j;

    (void)json_value_open(&j,
                          json_value_find(buffer_view(&answer), "revocations"),
                          JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &item)) {
        print(item, false);
    }
    return status;
}
