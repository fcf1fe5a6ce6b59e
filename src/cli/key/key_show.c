/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key show`: needs neither a node nor the issuer's secret. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/rc.h"
#include "proto/appsync/channel_name.h"
#include "proto/auth/imported_key.h"
#include "proto/key/api_key.h"
#include "proto/key/rights.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/key/key_text.h"
#include "src/io/os/clock.h"
#include "src/io/os/issuer.h"

#include <inttypes.h>
#include <stdio.h>

static int run(const struct options *o);

const struct command key_show_command = {
    .name = "weir key show",
    .brief = "Print the contents of an API key.",
    .operands = "KEY|-",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Print the contents of an API key; - reads the key from "
               "standard input. Exits with status 1 if the signature does not "
               "match the key's issuer. To check whether a node accepts the "
               "key, use 'weir key can --url'.",
    .run = run,
};

static void print_grants(const char *label,
                         const struct channel_name *names,
                         size_t count)
{
    printf("%-11s ", label);
    for (size_t i = 0; i < count; i++) {
        struct bytes name = channel_name_view(&names[i]);

        printf("%s%.*s",
               i == 0 ? "" : " ",
               (int)name.len,
               (const char *)name.data);
    }
    printf("%s\n", count == 0 ? "nothing" : "");
}

static void print_time(const char *label, uint64_t time_s, const char *never)
{
    char text[TIMESTAMP_TEXT_BYTES_MAX];

    timestamp_print(time_s, text);
    printf("%-11s %s\n", label, time_s == 0 ? never : text);
}

static const char *validity(const struct api_key *key, uint64_t now_s)
{
    if (key->listed) {
        return "while its API lists it";
    }
    if (key->not_before_s > now_s) {
        return "not yet";
    }
    return key->expires_s != 0 && key->expires_s <= now_s ? "expired" : "yes";
}

/* What most keys do not say. */
static void print_bounds(const struct api_key *key)
{
    char delegate[ISSUER_PUBLIC_TEXT_BYTES];

    if (key->api[0] != '\0') {
        printf("%-11s %s\n", "api", key->api);
    }
    if (key->wildcard_denied) {
        printf("%-11s deny\n", "wildcard");
    }
    if (key->events_per_s > 0) {
        printf("%-11s %" PRIu64 " a second\n", "events", key->events_per_s);
    }
    if (key->bytes_per_s > 0) {
        printf("%-11s %" PRIu64 " a second\n", "bytes", key->bytes_per_s);
    }
    if (key->is_warrant) {
        issuer_print(key->delegate, delegate);
        printf("%-11s %s\n", "warrant for", delegate);
    }
}

static void print_key(const struct api_key *key, bool good, uint64_t now_s)
{
    char issuer[ISSUER_PUBLIC_TEXT_BYTES];

    issuer_print(key->issuer, issuer);
    printf("%-11s %s\n", "id", key->id);
    printf("%-11s %s\n", "issuer", issuer);
    printf("%-11s %s\n",
           "signature",
           good ? "good" : "BAD: not signed by that issuer");
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        const struct api_key_grants *grants = &key->grants[right];

        if (right <= RIGHT_SUBSCRIBE || grants->own || grants->count > 0) {
            print_grants(rights_name(right), grants->patterns, grants->count);
        }
    }
    print_bounds(key);
    printf("%-11s %s\n", "admin", key->admin ? "yes" : "no");
    printf("%-11s %s\n", "monitor", key->monitor || key->admin ? "yes" : "no");
    print_time("not before", key->not_before_s, "always");
    print_time(
        "expires", key->expires_s, key->listed ? "set by its API" : "never");
    printf("%-11s %s\n", "valid now", validity(key, now_s));
}

static void print_imported(struct bytes text)
{
    char id[IMPORTED_KEY_ID_BYTES];

    printf("%-11s %s\n", "id", imported_key_id(text, id));
    printf("%-11s AWS AppSync\n", "issuer");
    printf("%-11s set by 'weir key import'\n", "expires");
    printf("%-11s if imported; check with 'weir key can --url'\n", "valid now");
}

static int run(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer room;
    uint64_t now_s = clock_now().wall_ms / 1000;
    struct api_key warrant;
    struct api_key key;
    struct bytes text = key_text_read(o->operands[0], &room);
    int rc = key_text_check(text, &key, &warrant);

    if (imported_key_valid(text)) {
        print_imported(text);
        return 0;
    }
    if (rc == RC_MALFORMED) {
        fprintf(stderr,
                "weir key show: not a complete weir API key; to check a JWT, "
                "use 'weir key can --url'\n");
        return 1;
    }
    print_key(&key, rc == 0, now_s);
    if (key.warrant[0] != '\0') {
        printf("\n"
               "limited by this warrant:\n");
        print_key(&warrant, rc == 0, now_s);
    }
    return rc == 0 ? 0 : 1;
}
