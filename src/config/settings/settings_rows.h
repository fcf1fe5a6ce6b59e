/* SPDX-License-Identifier: Apache-2.0 */
/* How rows are written, for the two files that have them: what each type of
 * setting leaves out of its own. */
#ifndef CONFIG_SETTINGS_SETTINGS_ROWS_H
#define CONFIG_SETTINGS_SETTINGS_ROWS_H

#include "proto/bridge/signature.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_table.h"
#include "src/node/common/backend.h"
#include "src/node/config/auth_rules.h"

#define K UINT64_C(1024)
#define M (1024 * K)
#define G (1024 * M)
#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* clang-format off */
/* `...` is the sentence and, where it is so, AGAIN: it is read again while the
 * node runs. */
#define AGAIN .again = true
#define ENTRY(type, name, field, initial, least, most, choices, ...) \
    {name, type, offsetof(OWNER, field), sizeof(((OWNER *)NULL)->field), \
     initial, least, most, choices, .help = __VA_ARGS__}
#define BOOL(name, field, initial, ...) \
    ENTRY(SETTINGS_BOOL, name, field, initial, 0, 0, NULL, __VA_ARGS__)
#define NUMBER(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_NUMBER, name, field, initial, least, most, NULL, __VA_ARGS__)
#define SIZE(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_SIZE, name, field, initial, least, most, NULL, __VA_ARGS__)
#define DURATION(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_DURATION, name, field, initial, least, most, NULL, \
          __VA_ARGS__)
#define CHOICE(name, field, initial, choices, ...) \
    ENTRY(SETTINGS_CHOICE, name, field, initial, 0, 0, choices, __VA_ARGS__)
#define TEXT(name, field, initial, ...) \
    ENTRY(SETTINGS_TEXT, name, field, initial, 0, 0, NULL, __VA_ARGS__)
#define LIST(name, field, initial, most, ...) \
    ENTRY(SETTINGS_LIST, name, field, initial, 0, most, NULL, __VA_ARGS__)
#define PATH(...) TEXT(__VA_ARGS__, .path = true)
#define PATHS(...) LIST(__VA_ARGS__, .path = true)
#define ADDRESS(name, field, initial, ...) \
    ENTRY(SETTINGS_ADDRESS, name, field, initial, 0, 0, NULL, __VA_ARGS__)

#define API AGAIN, .scope = SETTINGS_OF_API
#define EITHER AGAIN, .scope = SETTINGS_OF_EITHER
#define INSTEAD(word) .instead = word
#define OPTIONAL .optional = true
#define PATTERNS(name, field, initial, ...) \
    LIST(name, field, initial, SETTINGS_LIST_MAX, __VA_ARGS__, OPTIONAL, \
         .patterns = true)
#define MODE_WORD(name, row) #name " "
#define MODES(name, field, initial, ...) \
    ENTRY(SETTINGS_SET, name, field, initial, 0, 0, AUTH_MODE_MAP(MODE_WORD), \
          __VA_ARGS__)

#define TABLE(of, entries, type) \
    {of, entries, sizeof(entries) / sizeof((entries)[0]), sizeof(struct type)}

/* What all backends have alike; `in` stands before each name, and `...` is
 * AGAIN or API. */
#define BACKEND(...) BACKEND_FROM(10, __VA_ARGS__)
#define BACKEND_FROM(timeout_ms_min, in, b, concurrency, ...) \
    TEXT(in "url", b.url, "", \
         "HTTP or HTTPS URL of the backend.", __VA_ARGS__), \
    DURATION(in "timeout", b.timeout_ms, "10s", timeout_ms_min, \
             BACKEND_TIMEOUT_MS_MAX, \
             "Timeout for a request, including the complete response.", \
             __VA_ARGS__), \
    NUMBER(in "concurrency_max", b.concurrency_max, concurrency, 1, \
           BACKEND_CONCURRENCY_MAX, \
           "Maximum number of concurrent requests.", __VA_ARGS__), \
    LIST(in "headers", b.headers, "", BACKEND_HEADERS_MAX, \
         "Headers added to each request, as Name: value.", __VA_ARGS__), \
    PATHS(in "secret_files", b.secret_files, "", SIGNATURE_SECRETS_MAX, \
         "Files that each contain a signing secret. Requests are signed with " \
         "every secret, in the Standard Webhooks " \
         "format.", __VA_ARGS__, INSTEAD("secrets")), \
    LIST(in "secrets", b.secrets, "", SIGNATURE_SECRETS_MAX, \
         "Signing secrets given directly, preferably as ${NAME} environment " \
         "variables.", __VA_ARGS__), \
    BOOL(in "single_signature", b.single_signature, "false", \
         "Sign only with the text of a secret that is hexadecimal or base64 " \
         "without whsec_, and not also with its decoded bytes.", __VA_ARGS__), \
    BACKEND_AUTH(in, b.auth, __VA_ARGS__)

/* The rows of a struct namespace_user_limit. The last three arguments continue
 * the help texts, and say what 0 means. */
#define USER_LIMIT(in, l, no_events, no_bytes, no_quota) \
    NUMBER(in "user_limit.events", l.events, "0", 0, 1000000, \
           "Events that one user may publish to a namespace in each period, " \
           "on each node. API keys are exempt. " no_events, AGAIN), \
    SIZE(in "user_limit.bytes", l.bytes, "0", 0, 8 * G, \
         "Bytes that one user may publish to a namespace in each period, on " \
         "each node. API keys are exempt. " no_bytes, AGAIN), \
    DURATION(in "user_limit.period", l.period_ms, "1s", 1 * SECOND, 1 * HOUR, \
             "Time in which a user's allowance of events and bytes refills. " \
             "A user can spend all of it at once.", AGAIN), \
    SIZE(in "user_limit.bytes_per_day", l.bytes_per_day, "0", 0, \
         NAMESPACE_QUOTA_MAX, \
         "Bytes of the log that one user's events in a namespace may take in " \
         "a day, on each node. API keys are exempt. 8G means no limit. " \
         no_quota, AGAIN)
#define INHERITED "With 0, limits.user_limit applies."

#define PEM(name, field, ...) \
    ENTRY(SETTINGS_TEXT, name, field, "", 0, BACKEND_AUTH_PEM_BYTES_MAX, NULL, \
          __VA_ARGS__)
#define BACKEND_AUTH(in, a, ...) \
    PATH(in "client_certificate_file", a.certificate_file, "", \
         "PEM file with a TLS client certificate and its intermediate " \
         "certificates.", __VA_ARGS__, INSTEAD("client_certificate")), \
    PATH(in "client_key_file", a.key_file, "", \
         "PEM file with the client certificate's unencrypted private key.", \
         __VA_ARGS__, INSTEAD("client_key")), \
    PEM(in "client_certificate", a.certificate, \
        "The client certificate given directly, as PEM text.", __VA_ARGS__), \
    PEM(in "client_key", a.key, \
        "The private key given directly, as PEM text.", __VA_ARGS__), \
    TEXT(in "oauth.token_url", a.oauth.token_url, "", \
         "OAuth 2 token endpoint. If set, requests carry an access token " \
         "from the client credentials grant.", __VA_ARGS__), \
    TEXT(in "oauth.client_id", a.oauth.id, "", \
         "OAuth client ID.", __VA_ARGS__), \
    PATH(in "oauth.client_secret_file", a.client_secret_file, "", \
         "File that contains the OAuth client secret.", __VA_ARGS__, \
         INSTEAD("oauth.client_secret")), \
    TEXT(in "oauth.client_secret", a.oauth.secret, "", \
         "The client secret given directly, preferably as a ${NAME} " \
         "environment variable.", __VA_ARGS__), \
    CHOICE(in "oauth.client_auth", a.oauth.method, "basic", OAUTH_METHODS, \
           "Whether the client ID and secret are sent in the Authorization " \
           "header (basic) or in the body (post).", __VA_ARGS__), \
    TEXT(in "oauth.scope", a.oauth.scope, "", \
         "Scopes to request, separated by spaces.", __VA_ARGS__), \
    TEXT(in "oauth.audience", a.oauth.audience, "", \
         "Audience to request, for providers that need one.", __VA_ARGS__)

/* clang-format on */

#endif
