/* SPDX-License-Identifier: Apache-2.0 */
/* Which settings are told of, though they are allowed. */
#include "src/config/load/settings_doubts.h"

#include "src/config/load/settings_file.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <sys/resource.h>

#define ISSUER                                                                 \
    "keys.issuers = weirpublic1_6HrQEWB3KvbG0tdP-dFBm1JvUHA7h6k8rGNpJ8ijDS8\n" \
    "limits.connections_max = 1\n"

static char told[4096];

static void tell(const char *setting, const char *reason)
{
    size_t len = strlen(told);

    snprintf(told + len, sizeof(told) - len, "%s: %s\n", setting, reason);
}

static const char *doubts(const char *text)
{
    struct settings s;

    told[0] = '\0';
    settings_init(&s);
    tap_equal(settings_file_parse(&s, "f", bytes_text(text), NULL, NULL), 0);
    settings_doubts_tell(&s, false, tell);
    settings_done(&s);
    return told;
}

static void expect_none(const char *text)
{
    tap_equal_text(bytes_text(doubts(text)), "");
}

static void expect_origin(const char *origin, const char *words)
{
    char text[512];

    snprintf(text,
             sizeof(text),
             ISSUER "cors.allowed_origins = [\"https://a.example\", \"%s\"]",
             origin);
    if (words == NULL) {
        expect_none(text);
        return;
    }
    tap_check(strstr(doubts(text), words) != NULL);
    tap_check(strstr(told, "cors.allowed_origins: the origin") == told);
    tap_check(strchr(told, '\n') == told + strlen(told) - 1);
}

TAP_CASE(settings_doubts_nodes_that_no_key_opens)
{
    expect_none(ISSUER);
    expect_none("limits.connections_max = 1\nkeys.issuer_files = f");
    tap_check(strstr(doubts(""), "keys.issuers: no issuer is") == told);
    expect_none("limits.connections_max = 1\n"
                "cluster { listen = 127.0.0.1:1; secret_file = s }");
}

TAP_CASE(settings_doubts_origins_that_no_page_has)
{
    expect_origin("*", NULL);
    expect_origin("null", NULL);
    expect_origin("http://a.example:8080", NULL);
    expect_origin("http://a.example:443", NULL);
    expect_origin("http://[::1]:8080", NULL);
    expect_origin("chrome-extension://abc", NULL);
    expect_origin("https://a.example/", "without a '/'");
    expect_origin("https://a.example/app", "without a '/'");
    expect_origin("a.example", "must begin with a scheme");
    expect_origin("https://*.example", "cannot be part of an origin");
    expect_origin("https://A.example", "lower case");
    expect_origin("https://a.example:443", "scheme's default port");
    expect_origin("http://a.example:80", "scheme's default port");
}

TAP_CASE(settings_doubts_more_connections_than_descriptors)
{
    struct rlimit few = {.rlim_cur = 256, .rlim_max = 256};

    tap_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    expect_none(ISSUER "shards = 1");
    tap_check(strstr(doubts("keys.issuer_files = f\nshards = 1"),
                     "limits.connections_max: lowered to 146 by the open-file "
                     "limit of 256") == told);
}

TAP_MAIN()
