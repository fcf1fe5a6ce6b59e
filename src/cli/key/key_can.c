/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key can`: by the very code that a node decides with, or by a node. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/texts.h"
#include "proto/appsync/channel_name.h"
#include "proto/auth/imported_key.h"
#include "proto/auth/jwt.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "proto/key/rights.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/key/key_text.h"
#include "src/node/auth/grant.h"

#include <stdio.h>
#include <time.h>

static const struct options_entry entries[] = {
    {"url",
     "URL",
     "Ask the node at URL, which also checks issuers, namespaces and "
     "revocations. With this option, KEY may be a JWT or an authorizer's "
     "token.",
     false},
    {"ca",
     "FILE",
     "With https, trust the CA certificates in FILE (PEM).",
     false},
};

static int run(const struct options *o);

const struct command key_can_command = {
    .name = "weir key can",
    .brief = "Check whether a key has a permission.",
    .operands = "[URL] KEY|- OPERATION [CHANNEL]",
    .url_operand = 1,
    .url_flags = COMMAND_URL_OPTIONAL | COMMAND_URL_AMBIGUOUS,
    .operands_min = 2,
    .operands_max = 3,
    .summary =
        "Print yes, or print no with the reason and exit with status 1. "
        "OPERATION is connect, monitor or admin, or one of publish, subscribe, "
        "history, presence, erase and recheck followed by a CHANNEL. Without "
        "a URL on the command line, only the key's contents are checked.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int say_no(const char *reason)
{
    printf("no: ");
    say_text(stdout, bytes_text(reason));
    printf("\n");
    return 1;
}

static int ask_key(struct bytes text,
                   enum right right,
                   const struct channel_name *channel)
{
    CLEANUP(grant_done) struct grant grant = {0};
    struct api_key warrant;
    struct api_key key;
    const char *reason;
    int rc = key_text_check(text, &key, &warrant);

    if (imported_key_valid(text)) {
        return say_no("only a node knows whether an AWS AppSync key is "
                      "imported: add --url");
    }
    if (rc != 0) {
        return say_no(
            rc == RC_DENIED
                ? "the key's signature does not match its issuer"
                : "not a complete weir API key; to check a JWT, add --url");
    }
    grant_of_key(&grant, &key, key.warrant[0] != '\0' ? &warrant : NULL);
    reason = key.is_warrant
                 ? "this is a warrant, which can only be used to issue keys"
                 : grant_untimely(&grant, (uint64_t)time(NULL) * 1000);
    reason = reason != NULL ? reason : grant_lacks(&grant, right, channel);
    if (reason != NULL) {
        return say_no(reason);
    }
    printf("yes: %s is valid and has the %s permission%s\n",
           grant.id,
           rights_name(right),
           channel != NULL ? " on this channel" : "");
    return 0;
}

static int ask_node(const struct options *o,
                    struct bytes text,
                    enum right right,
                    const struct channel_name *channel)
{
    AUTO_FREE char *key = texts_string(text);
    const struct endpoint_arguments node = {
        .url = o->url,
        .key = key,
        .ca_file = options_value(o, "ca"),
        .token = !imported_key_valid(text) &&
                 !bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX))};
    CLEANUP(buffer_done) struct buffer answer = {0};
    char path[ENDPOINT_ASK_CAN_PATH_BYTES];
    AUTO_FREE char *reason = NULL;
    int status;

    endpoint_ask_can_path(right, channel, path);
    status =
        endpoint_ask_as(o->command, &node, path, bytes_of(NULL, 0), &answer);
    if (status != 0) {
        return status;
    }
    if (json_value_true(json_value_find(buffer_view(&answer), "allowed"))) {
        printf("yes: the node allows it\n");
        return 0;
    }
    reason = json_value_string(json_value_find(buffer_view(&answer), "reason"));
    return say_no(reason != NULL ? reason : "the server gave no reason");
}

static int run(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer room = {0};
    bool has_channel = o->operand_count == 3;
    struct channel_name channel = {0};
    struct bytes text;
    enum right right;

    if (!rights_parse(bytes_text(o->operands[1]), &right) ||
        (right < RIGHTS_OF_CHANNELS && !has_channel)) {
        return options_complain(o->command,
                                "expected connect, monitor or admin, or one of "
                                "publish, subscribe, history, presence, "
                                "erase and recheck followed by a channel");
    }
    if (right < RIGHTS_OF_CHANNELS &&
        (channel_name_parse_pattern(bytes_text(o->operands[2]), &channel) !=
             0 ||
         (right == RIGHT_PUBLISH && channel.wildcard))) {

        return options_refuse_channel(o->command, o->operands[2]);
    }
    text = key_text_read(o->operands[0], &room);
    if (room.overflowed) {
        return say_no(JWT_TOO_LONG);
    }
    return o->url != NULL
               ? ask_node(o, text, right, &channel)
               : ask_key(text, right, channel.len > 0 ? &channel : NULL);
}
