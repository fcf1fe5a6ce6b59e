/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key issue`: what the options grant, signed with the issuer's secret. */
#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"
#include "base/why.h"
#include "proto/appsync/channel_error.h"
#include "proto/key/api_key.h"
#include "proto/key/rights.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"
#include "src/node/auth/authority.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#define VALID_S (UINT64_C(365) * 24 * 3600) /* when nobody says */

static const struct options_entry issue_entries[] = {
    {"issuer",
     "FILE",
     "The issuer's private key, from 'weir key issuer'.",
     false},
    {"id",
     "ID",
     "Key ID shown in lists and logs: letters, digits, '.', '_' and '-' "
     "(default: random).",
     false},
    {"api",
     "ID",
     "API that the key is valid for (default: the default API).",
     false},
    {"publish",
     "PATTERN",
     "Allow publishing to a channel or a pattern such as /orders/*; * matches "
     "every channel.",
     true},
    {"subscribe",
     "PATTERN",
     "Allow subscribing to a channel or pattern.",
     true},
    {"history",
     "PATTERN",
     "Allow history and replay on a channel or pattern (default: same as "
     "--subscribe).",
     true},
    {"presence",
     "PATTERN",
     "Allow presence on a channel or pattern (default: same as --subscribe).",
     true},
    {"erase",
     "PATTERN",
     "Allow erasing the events of a channel or pattern. --admin includes this "
     "for every channel.",
     true},
    {"recheck",
     "PATTERN",
     "Allow rechecking access to a channel or pattern. --admin includes this "
     "for every channel.",
     true},
    {"no-history", NULL, "Deny history and replay.", false},
    {"no-presence", NULL, "Deny presence.", false},
    {"wildcard",
     "allow|deny",
     "Allow or deny reading, erasing and rechecking channels by wildcard.",
     false},
    {"events-per-second",
     "N",
     "Limit published events per second, per node.",
     false},
    {"bytes-per-second",
     "N",
     "Limit published bytes per second, per node.",
     false},
    {"for-issuer",
     "FILE",
     "Issue a warrant instead of a key. It lets the issuer whose public key is "
     "in FILE sign keys within these permissions, without any change to the "
     "nodes.",
     false},
    {"warrant", "FILE", "Warrant that authorizes this issuer to sign.", false},
    {"admin", NULL, "Allow administrative operations.", false},
    {"monitor",
     NULL,
     "Allow reading metrics, status, connections, channels and sinks, without "
     "payloads or secrets. --admin includes this.",
     false},
    {"valid", "DURATION", "Lifetime of the key, such as 30d.", false},
    {"expires",
     "TIME",
     "Expiry time: 2026-12-31, 2026-12-31T12:00:00Z, Unix seconds or never "
     "(default: in one year).",
     false},
    {"not-before", "TIME", "Time at which the key becomes valid.", false},
    {"out",
     "FILE",
     "Write the key to FILE, a new file that only its owner can read.",
     false},
};

static int run(const struct options *o);

const struct command key_issue_command = {
    .name = "weir key issue",
    .brief = "Issue an API key.",
    .operands = "",
    .summary =
        "Issue an API key and print it. Use 'weir key revoke' to revoke it.",
    .details = "Examples:\n"
               "  weir key issue --issuer issuer --publish '/orders/*' "
               "--valid 90d --out api-key\n"
               "  weir key issue --issuer issuer --id page --subscribe "
               "/news/today \\\n"
               "      --expires 2030-01-01\n"
               "  weir key issue --issuer issuer --id prometheus --monitor\n",
    COMMAND_OPTIONS(issue_entries),
    .run = run,
};

/* Add the patterns of the option that is named after `right` to `grants`. */
static int take_grants(const struct options *o,
                       enum right right,
                       struct api_key_grants *grants)
{
    const char *name = rights_name(right);
    const char *text;

    while ((text = options_value_at(o, name, grants->count)) != NULL) {
        if (grants->count == API_KEY_GRANTS_MAX) {
            return options_complain(
                o->command, "more than %d --%s", API_KEY_GRANTS_MAX, name);
        }
        if (channel_name_parse_grant(bytes_text(text),
                                     &grants->patterns[grants->count]) != 0) {
            return options_complain(
                o->command,
                "--%s: '%s' is neither a channel such as /orders/new nor a "
                "pattern such as /orders/*: " CHANNEL_ERROR_RULE,
                name,
                text);
        }
        grants->count++;
    }
    return 0;
}

static int take_times(const struct options *o,
                      uint64_t now_s,
                      struct api_key *key)
{
    const char *valid = options_value(o, "valid");
    const char *expires = options_value(o, "expires");
    bool never = expires != NULL && strcmp(expires, "never") == 0;
    uint64_t ms = 0;

    if (!option_number_time(o, "not-before", &key->not_before_s) ||
        (!never && !option_number_time(o, "expires", &key->expires_s)) ||
        !option_number_lifetime(o, &ms)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (valid != NULL && expires != NULL) {
        return options_complain(o->command,
                                "--valid and --expires cannot be combined");
    }
    if (valid != NULL) {
        key->expires_s = now_s + ms / 1000;
        key->issued_s = now_s;
    }
    if (valid == NULL && expires == NULL) {
        key->expires_s = larger(key->not_before_s, now_s) + VALID_S;
    }
    /* A date up to 1970 gives 0, which must not pass for "never". */
    if ((key->expires_s != 0 ||
         (expires != NULL && strchr(expires, '-') != NULL)) &&
        (key->expires_s <= now_s || key->expires_s <= key->not_before_s)) {
        return options_complain(o->command, "the key would never be valid");
    }
    return 0;
}

static bool is_id(const char *id)
{
    return strlen(id) <= API_KEY_ID_BYTES_MAX &&
           text_is_word(bytes_text(id), "._-");
}

static int take_id(const struct options *o, struct api_key *key)
{
    const char *id = options_value(o, "id");
    uint64_t number = 0;

    if (id == NULL) {
        check(getrandom(&number, sizeof(number), 0) == sizeof(number));
        snprintf(key->id, sizeof(key->id), "key-%016" PRIx64, number);
        return 0;
    }
    if (!is_id(id)) {
        return options_complain(
            o->command,
            "--id: expected 1 to %d letters, digits, '.', '_' and '-'",
            API_KEY_ID_BYTES_MAX);
    }
    snprintf(key->id, sizeof(key->id), "%s", id);
    return 0;
}

static int take_bounds(const struct options *o, struct api_key *key)
{
    static const char *const apart[][2] = {{"history", "no-history"},
                                           {"presence", "no-presence"},
                                           {"warrant", "for-issuer"}};
    const char *wildcard = options_value(o, "wildcard");

    for (size_t i = 0; i < sizeof(apart) / sizeof(apart[0]); i++) {
        if (options_has(o, apart[i][0]) && options_has(o, apart[i][1])) {
            return options_complain(o->command,
                                    "--%s and --%s cannot be combined",
                                    apart[i][0],
                                    apart[i][1]);
        }
    }
    key->grants[RIGHT_HISTORY].own =
        options_has(o, "history") || options_has(o, "no-history");
    key->grants[RIGHT_PRESENCE].own =
        options_has(o, "presence") || options_has(o, "no-presence");
    key->wildcard_denied = wildcard != NULL && strcmp(wildcard, "allow") != 0;
    if (key->wildcard_denied && strcmp(wildcard, "deny") != 0) {
        return options_complain(o->command,
                                "--wildcard: expected allow or deny");
    }
    return option_number(
               o, "events-per-second", 1, UINT32_MAX, &key->events_per_s) &&
                   option_number(
                       o, "bytes-per-second", 1, UINT32_MAX, &key->bytes_per_s)
               ? 0
               : OPTIONS_EXIT_USAGE;
}

static int take_warrant(const char *path,
                        const uint8_t secret[ISSUER_SECRET_BYTES],
                        struct api_key *key,
                        struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer file = {.cap = API_KEY_WARRANT_BYTES_MAX};
    struct api_key warrant;
    struct bytes text;
    int rc = file_read_text(path, &file, why);

    if (rc != 0) {
        return rc;
    }
    text = plain_text_trim(buffer_view(&file));
    if (api_key_read(text, &warrant) != 0 || !warrant.is_warrant ||
        memcmp(warrant.delegate,
               secret + crypto_sign_SEEDBYTES,
               API_KEY_ISSUER_BYTES) != 0) {
        return why_set(
            why, RC_DENIED, "'%s' is not a warrant for this issuer", path);
    }
    memcpy(key->warrant, text.data, text.len);
    return 0;
}

static int sign(const struct options *o,
                struct api_key *key,
                struct buffer *text,
                struct why *why)
{
    uint8_t secret[ISSUER_SECRET_BYTES];
    int rc = issuer_read_secret(options_value(o, "issuer"), secret, why);

    key->is_warrant = options_has(o, "for-issuer");
    if (rc == 0 && key->is_warrant) {
        rc = issuer_read_public(
            options_value(o, "for-issuer"), key->delegate, why);
    }
    if (rc == 0 && options_has(o, "warrant")) {
        rc = take_warrant(options_value(o, "warrant"), secret, key, why);
    }
    if (rc == 0) {
        authority_sign(key, secret, text);
    }
    sodium_memzero(secret, sizeof(secret));
    return rc;
}

static int take_api(const struct options *o, struct api_key *key)
{
    const char *id = options_value(o, "api");

    if (id == NULL || strcmp(id, API_ID_DEFAULT) == 0) {
        return 0;
    }
    if (!api_id_valid(bytes_text(id)) || options_has(o, "admin") ||
        options_has(o, "monitor")) {
        return options_complain(
            o->command,
            "--api: expected an API ID, without --admin or --monitor: "
            "such keys belong to the default API");
    }
    memcpy(key->api, id, API_ID_LEN);
    return 0;
}

static int take_key(const struct options *o,
                    uint64_t now_s,
                    struct api_key *key)
{
    int status = take_id(o, key);
    size_t count = 0;

    for (enum right right = 0; status == 0 && right < RIGHTS_OF_CHANNELS;
         right++) {
        status = take_grants(o, right, &key->grants[right]);
        count += key->grants[right].count;
    }
    if (status == 0) {
        status = take_bounds(o, key);
    }
    if (status == 0) {
        status = take_times(o, now_s, key);
    }
    if (status == 0) {
        status = take_api(o, key);
    }
    key->admin = options_has(o, "admin");
    key->monitor = options_has(o, "monitor");
    if (status == 0 && !key->admin && !key->monitor && count == 0) {
        return options_complain(o->command,
                                "the key would have no permissions: give "
                                "--publish, --subscribe, --monitor or --admin");
    }
    return status;
}

/* Print it or write its file; and say how long it is good, if nobody chose. */
static int hand_out(const struct options *o,
                    const struct api_key *key,
                    struct buffer *text)
{
    const char *path = options_value(o, "out");
    char end[TIMESTAMP_TEXT_BYTES_MAX];
    struct why why;

    buffer_u8(text, '\n');
    if (path == NULL) {
        (void)fwrite(text->data, 1, text->len, stdout);
    } else if (file_create(path, 0600, buffer_view(text), &why) != 0) {
        return options_fail(o, &why);
    }
    if (!options_has(o, "valid") && !options_has(o, "expires")) {
        timestamp_print(key->expires_s, end);
        say_line(o->command->name,
                 "the key is valid until %s; use --valid or --expires to "
                 "change that",
                 end);
    }
    return 0;
}

static int run(const struct options *o)
{
    AUTO_FREE struct api_key *key = alloc_zero(sizeof(*key));
    CLEANUP(buffer_done)
    struct buffer text = {.cap = API_KEY_TEXT_BYTES_MAX + 1};
    struct why why;
    int status;

    if (!options_has(o, "issuer")) {
        return options_complain(o->command, "missing --issuer FILE");
    }
    status = take_key(o, (uint64_t)time(NULL), key);
    if (status != 0) {
        return status;
    }
    if (sign(o, key, &text, &why) != 0) {
        return options_fail(o, &why);
    }
    if (text.len > API_KEY_TEXT_BYTES_MAX || text.overflowed) {
        why_set(
            &why,
            RC_TOO_LARGE,
            "the key would exceed %d characters: use fewer or wider patterns",
            API_KEY_TEXT_BYTES_MAX);
        return options_fail(o, &why);
    }
    return hand_out(o, key, &text);
}
