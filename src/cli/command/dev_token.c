/* SPDX-License-Identifier: Apache-2.0 */
/* `weir dev token`: signs a token with Cognito's claims (user_pool.h). It reads
 * the node's directory, so the node need not be running. */
#include "src/cli/args/commands.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/environment.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/command/dev.h"
#include "src/io/os/issuer.h"
#include "src/node/mode/user_pool.h"

#include <sodium.h>
#include <stdio.h>
#include <time.h>

#define VALID_MS_DEFAULT 3600000

static const struct options_entry entries[] = {
    {"sub", "USER", "The user's ID. Required.", false},
    {"groups", "GROUP,...", "The user's groups.", true},
    {"username", "NAME", "The user's name (default: the ID).", false},
    {"use",
     "access|id",
     "Kind of token (default: access, which aws-amplify sends).",
     false},
    {"client-id",
     "ID",
     "App client, which the API then checks (default: one that every API "
     "accepts).",
     false},
    {"claim",
     "NAME=TEXT",
     "Add or replace a claim. NAME:=JSON sets a value that is not a string.",
     true},
    {"valid", "DURATION", "Lifetime of the token (default: 1h).", false},
    {"dir",
     "DIR",
     "Node directory (default: that of the node whose 'weir dev env' is in "
     "effect, or else that of 'weir dev').",
     false},
};

static int run(const struct options *o);

const struct command dev_token_command = {
    .name = "weir dev token",
    .brief = "Print a user pool token that the node accepts.",
    .operands = "",
    .summary = "Print a token with the claims of an Amazon Cognito user. A "
               "development node accepts it for every user pool that an API "
               "names by ID. A production node never does.",
    .details =
        "Example:\n"
        "  weir dev token --sub ann --groups staff --claim custom:team=red\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static const char *value_or(const struct options *o,
                            const char *name,
                            const char *fallback)
{
    return options_has(o, name) ? options_value(o, name) : fallback;
}

static int check_options(const struct options *o, uint64_t *ret_valid_ms)
{
    const char *use = value_or(o, "use", "access");

    if (!options_has(o, "sub")) {
        return options_complain(o->command, "missing --sub USER");
    }
    for (size_t i = 0; i < o->given_count; i++) {
        struct bytes value = bytes_text(o->given[i].value);
        const char *name = o->given[i].entry->name;

        if (value.len == 0 && strcmp(name, "groups") != 0) {
            return options_complain(o->command, "--%s is empty", name);
        }
        if (!text_utf8_valid(value) && strcmp(name, "dir") != 0) {
            return options_complain(o->command, "--%s is not UTF-8", name);
        }
    }
    if (strcmp(use, "access") != 0 && strcmp(use, "id") != 0) {
        return options_complain(o->command, "--use: expected access or id");
    }
    *ret_valid_ms = VALID_MS_DEFAULT;
    return option_number_lifetime(o, ret_valid_ms) ? 0 : OPTIONS_EXIT_USAGE;
}

static void add_uuid(struct buffer *out, const char *name)
{
    uint8_t id[16];

    randombytes_buf(id, sizeof(id));
    id[6] = (uint8_t)((id[6] & 0x0f) | 0x40); /* version 4 (RFC 9562) */
    id[8] = (uint8_t)((id[8] & 0x3f) | 0x80);
    json_edit_uuid(out, name, id);
}

/* Cognito omits the claim for a user without groups. */
static void add_groups(const struct options *o, struct buffer *out)
{
    CLEANUP(texts_done) struct texts groups = {0};

    for (size_t i = 0; options_value_at(o, "groups", i) != NULL; i++) {
        struct bytes rest = bytes_text(options_value_at(o, "groups", i));
        struct bytes group;

        while (bytes_split(&rest, ',', &group)) {
            group = plain_text_trim(group);
            if (group.len > 0) {
                texts_add(&groups, group);
            }
        }
    }
    if (groups.count > 0) {
        json_edit_list(out, "cognito:groups", &groups);
    }
}

static void print_standard_claims(const struct options *o,
                                  uint64_t valid_ms,
                                  struct buffer *out)
{
    const char *sub = options_value(o, "sub");
    const char *use = value_or(o, "use", "access");
    bool is_id = strcmp(use, "id") == 0;
    uint64_t now_s = (uint64_t)time(NULL);

    buffer_u8(out, '{');
    json_edit_text(out, "sub", sub);
    add_groups(o, out);
    json_edit_text(out, "iss", USER_POOL_DEV_ISSUER);
    json_edit_text(out,
                   is_id ? "cognito:username" : "username",
                   value_or(o, "username", sub));
    json_edit_text(out,
                   is_id ? "aud" : "client_id",
                   value_or(o, "client-id", USER_POOL_DEV_CLIENT));
    json_edit_text(out, "token_use", use);
    if (!is_id) {
        json_edit_text(out, "scope", "aws.cognito.signin.user.admin");
    }
    json_edit_number(out, "auth_time", now_s);
    json_edit_number(out, "iat", now_s);
    json_edit_number(out, "exp", now_s + valid_ms / 1000);
    add_uuid(out, "jti");
    add_uuid(out, "origin_jti");
    add_uuid(out, "event_id");
    buffer_u8(out, '}');
}

/* Apply one --claim to the object in `claims`. */
static int set_claim(const struct options *o,
                     const char *given,
                     struct buffer *claims)
{
    size_t len = strcspn(given, "=");
    bool is_json = len > 0 && given[len - 1] == ':';
    AUTO_FREE char *name = texts_string(bytes_of(given, len - is_json));
    const char *const replaced[] = {name, NULL};
    struct buffer next = {.cap = claims->cap};

    if (given[len] == '\0' || name[0] == '\0' ||
        (is_json && !json_valid(bytes_text(given + len + 1)))) {
        return options_complain(
            o->command,
            "--claim: '%s' is neither NAME=TEXT nor NAME:=JSON",
            given);
    }
    if (strcmp(name, "iss") == 0) {
        return options_complain(
            o->command,
            "--claim: iss cannot be set, because it marks a development token");
    }
    buffer_u8(&next, '{');
    json_edit_others(&next, buffer_view(claims), replaced);
    if (is_json) {
        json_edit_value(&next, name, bytes_text(given + len + 1));
    } else {
        json_edit_text(&next, name, given + len + 1);
    }
    buffer_u8(&next, '}');
    next.overflowed |= claims->overflowed;
    buffer_done(claims);
    *claims = next;
    return 0;
}

/* `weir dev env` exports the path of the CA, which is in the directory. */
static char *dir_of_environment(void)
{
    static const struct bytes tail = BYTES_LITERAL("/dev/ca.pem");
    const char *ca = environment_value(ENVIRONMENT_CA);

    return ca != NULL && bytes_ends_with(bytes_text(ca), tail)
               ? texts_string(bytes_of(ca, strlen(ca) - tail.len))
               : NULL;
}

static int read_secret(const struct options *o,
                       uint8_t ret[ISSUER_SECRET_BYTES],
                       struct why *why)
{
    AUTO_FREE char *exported = dir_of_environment();
    const char *dir = value_or(o, "dir", exported);
    char home[FILE_PATH_BYTES_MAX];
    struct dev dev;
    int rc = dir == NULL ? dev_home(home, why) : 0;

    rc = rc != 0 ? rc : dev_paths(dir != NULL ? dir : home, &dev, why);
    if (rc != 0) {
        return rc;
    }
    rc = issuer_read_secret(dev.issuer, ret, why);
    return rc == RC_NOT_FOUND
               ? why_wrap(why, rc, "run 'weir dev' first, or pass its --dir")
               : rc;
}

static int run(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer claims = {.cap = JWT_BYTES_MAX};
    CLEANUP(buffer_wipe) struct buffer text = {.cap = JWT_BYTES_MAX};
    uint8_t secret[ISSUER_SECRET_BYTES];
    uint64_t valid_ms = 0;
    struct jwt token;
    struct why why;
    int status = check_options(o, &valid_ms);

    if (status != 0) {
        return status;
    }
    check(sodium_init() >= 0);
    print_standard_claims(o, valid_ms, &claims);
    for (size_t i = 0; options_value_at(o, "claim", i) != NULL; i++) {
        status = set_claim(o, options_value_at(o, "claim", i), &claims);
        if (status != 0) {
            return status;
        }
    }
    if (read_secret(o, secret, &why) != 0) {
        return options_fail(o, &why);
    }
    user_pool_sign(buffer_view(&claims), secret, &text);
    sodium_memzero(secret, sizeof(secret));
    if (claims.overflowed || text.overflowed) {
        return options_complain(o->command, JWT_TOO_LONG);
    }
    if (!jwt_parse(buffer_view(&text), &token)) {
        return options_complain(o->command, "%s", token.fault);
    }
    printf("%.*s\n", (int)text.len, (const char *)text.data);
    return 0;
}
