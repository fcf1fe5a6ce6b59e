/* SPDX-License-Identifier: Apache-2.0 */
/* `weir init`: the configuration is written last, so that where there is one,
 * all that it names is there. */
#include "base/text.h"
#include "base/texts.h"
#include "src/cli/args/commands.h"

#include "base/cleanup.h"
#include "src/cli/args/options.h"
#include "src/cli/setup/key_file.h"
#include "src/config/load/settings_doubts.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"

#include <sodium.h>
#include <stdlib.h>
#include <time.h>

#define KEY_DAYS 365
#define DAY_S UINT64_C(86400)
#define URL "http://127.0.0.1:%s"

static int run(const struct options *o);

static const struct options_entry entries[] = {
    {"jwt", "ISSUER", "Accept users' JWTs, signed with jwt.secret.", false},
    {"origin", "ORIGIN", "Allow only pages from these origins.", true},
    {"node", "HOST", "A node of the cluster; name this one first.", true},
};

const struct command init_command = {
    .name = "weir init",
    .brief = "Create a configuration, an issuer and initial keys.",
    .operands = "DIR",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Set up a node in DIR, which is created if missing. Writes "
               "weir.conf, an issuer, and three API keys valid for one year: "
               "admin-key for administration, monitor-key for metrics and "
               "status, and key for publishing and "
               "subscribing on all channels. Existing files are never changed.",
    .details = "Example:\n"
               "  weir init node && weir serve --config node/weir.conf\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

/* The whole path of `given`, which weir.conf and a shell can have in quotes. */
static int find(const char *given, char *ret, struct why *why)
{
    int rc = file_make_directory(given, why);

    if (rc != 0) {
        return rc;
    }
    if (realpath(given, ret) == NULL) {
        return why_set(why, RC_IO, "cannot find '%s'", given);
    }
    if (!text_utf8_valid(bytes_text(ret))) {
        return why_set(
            why,
            RC_MALFORMED,
            "the path of '%s' is not UTF-8, which weir.conf requires",
            given);
    }
    for (const char *c = ret; *c != '\0'; c++) {
        if (*c == '"' || *c == '\'' || *c == '\\' || (uint8_t)*c < ' ' ||
            *c == 0x7f) {
            return why_set(
                why,
                RC_MALFORMED,
                "the path of '%s' contains a quote, a backslash or a control "
                "character, which weir.conf does not support",
                given);
        }
    }
    return 0;
}

static int make_key(const char *dir,
                    const char *issuer,
                    const char *name,
                    enum right role,
                    struct why *why)
{
    struct api_key key = {
        .admin = role == RIGHT_ADMIN,
        .monitor = role == RIGHT_MONITOR,
        .expires_s = (uint64_t)time(NULL) + KEY_DAYS * DAY_S,
    };
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, name, path, why);

    (void)snprintf(key.id, sizeof(key.id), "%s", name);
    return rc != 0 || file_exists(path)
               ? rc
               : key_file_make(
                     path, issuer, !rights_of_operator(role), &key, why);
}

/* As a value in weir.conf, where ${ would begin a variable. */
static char *escape_variables(const char *path)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 2 * strlen(path)};

    for (const char *c = path; *c != '\0'; c++) {
        buffer_text(&text, c[0] == '$' && c[1] == '{' ? "$" : "");
        buffer_u8(&text, (uint8_t)*c);
    }
    return texts_string(buffer_view(&text));
}

/* A secret that the user has put there stays. */
static int make_secret(const char *dir, struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    uint8_t secret[32];
    char hex[2 * sizeof(secret) + 1];
    int rc = file_join(dir, "jwt.secret", path, why);

    randombytes_buf(secret, sizeof(secret));
    sodium_bin2hex(hex, sizeof(hex), secret, sizeof(secret));
    return rc != 0 || file_exists(path)
               ? rc
               : file_create(path, 0600, bytes_text(hex), why);
}

/* The node runs as a service, and serves clients only over TLS. Its address
 * limit has room for 500 users with all of their connections. */
static void print_cluster(const struct options *o, struct buffer *text)
{
    const char *host = options_value(o, "node");

    buffer_printf(text,
                  "search_working_directory = false\n"
                  "data_dir = \"/var/lib/weir\"\n"
                  "listen = none # no plain HTTP\n"
                  "admin.listen = 127.0.0.1:8090 # the console\n"
                  "limits.address_connections_max = 10000\n\n"
                  "tls.listen = \"%s:8443\"\n"
                  "tls { certificate = cert.pem; key = key.pem }\n\n"
                  "cluster.listen = \"%s:7946\"\n"
                  "cluster.secret_file = secret\n"
                  "cluster.join = [",
                  host,
                  host);
    for (size_t i = 0; (host = options_value_at(o, "node", i)); i++) {
        buffer_printf(text, "%s\"%s:7946\"", i == 0 ? "" : ", ", host);
    }
    buffer_text(text, "]\n");
}

static int make_config(const struct options *o,
                       const char *dir,
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SIZE_MAX / 4};
    const char *origin;
    AUTO_FREE char *value = escape_variables(dir);
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, "weir.conf", path, why);

    buffer_text(&text,
                "# weir.conf(5) explains all settings; weir serve "
                "--sample-config prints them.\n");
    if (options_has(o, "node")) {
        print_cluster(o, &text);
    } else {
        buffer_printf(
            &text, "data_dir = \"%s/data\"\nlisten = 127.0.0.1:8080\n", value);
    }
    buffer_printf(&text,
                  "cluster.when_isolated = disconnect # once it has peers\n\n"
                  "# Trusted issuers. To issue a key: weir key issue --issuer "
                  "'%s/issuer'\n"
                  "keys {\n"
                  "    issuer_files = [\"%s/issuer.pub\"]\n"
                  "}\n\n"
                  "# The limits for each user do not apply to API keys.\n"
                  "limits.user_connections_max = 20\n"
                  "limits.user_subscribes_per_minute = 1000\n"
                  "limits.user_history_bytes_per_second = 1M\n\n"
                  "# The first segment of a channel, such as /default/room, is "
                  "its namespace.\n"
                  "namespace \"default\" {\n"
                  "    user_limit { events = 100; bytes = 1M; period = 10s; "
                  "bytes_per_day = 20M }\n"
                  "}\n",
                  dir,
                  value);
    for (size_t i = 0; (origin = options_value_at(o, "origin", i)); i++) {
        buffer_text(&text, i == 0 ? "\ncors.allowed_origins = [" : ", ");
        buffer_printf(&text, "\"%s\"", origin);
    }
    buffer_text(&text, options_has(o, "origin") ? "]\n" : "");
    if (rc == 0 && options_has(o, "jwt")) {
        buffer_printf(&text,
                      "\nauth {\n"
                      "    connect = [API_KEY, OPENID_CONNECT]\n"
                      "    publish = [API_KEY, OPENID_CONNECT]\n"
                      "    subscribe = [API_KEY, OPENID_CONNECT]\n"
                      "    oidc \"app\" { # HS256, with iss, sub and exp\n"
                      "        issuer = \"%s\"\n"
                      "        secret_files = [\"%s/jwt.secret\"]\n"
                      "        subscribe = [\"/default/${sub|segment}\", "
                      "\"/default/shared/*\"]\n"
                      "        # publish = [\"/default/shared/*\"]\n"
                      "    }\n}\n",
                      options_value(o, "jwt"),
                      value);
        rc = make_secret(dir, why);
    }
    rc = rc == 0 ? file_create(path, 0644, buffer_view(&text), why) : rc;
    return rc == 0 ? 0
                   : why_wrap(why, rc, "only the issuer and keys are set up");
}

static int run(const struct options *o)
{
    char dir[FILE_PATH_BYTES_MAX];
    char issuer[FILE_PATH_BYTES_MAX];
    const char *port = options_has(o, "node") ? "8090" : "8080";
    struct why why;
    int rc;

    for (size_t i = 0; i < o->given_count; i++) {
        const char *name = o->given[i].entry->name;
        const char *value = o->given[i].value;
        const char *fault =
            strcmp(name, "origin") == 0 ? settings_doubts_origin(value) : NULL;

        if (!text_is_word(bytes_text(value), "-._~:/@[]*")) {
            fault = "expected letters, digits or -._~:/@[]*";
        } else if (strcmp(name, "node") == 0 && strchr(value, ':') != NULL &&
                   !bytes_ends_with(bytes_text(value), bytes_text("]"))) {
            fault = "expected a host without a port, or [IPv6]";
        }
        if (fault != NULL) {
            return options_complain(o->command, "--%s: %s", name, fault);
        }
    }
    rc = find(o->operands[0], dir, &why);
    rc = rc != 0 ? rc : file_join(dir, "issuer", issuer, &why);
    rc = rc != 0 || file_exists(issuer) ? rc : issuer_create(issuer, &why);
    rc = rc != 0 ? rc : make_key(dir, issuer, "admin-key", RIGHT_ADMIN, &why);
    rc = rc != 0 ? rc
                 : make_key(dir, issuer, "monitor-key", RIGHT_MONITOR, &why);
    rc = rc != 0 ? rc : make_key(dir, issuer, "key", RIGHT_PUBLISH, &why);
    rc = rc != 0 ? rc : make_config(o, dir, &why);
    if (rc != 0) {
        return options_fail(o, &why);
    }
    printf("The configuration is written. Its keys are valid for %d days:\n"
           "  weir serve --config '%s/weir.conf'\n"
           "  weir sub --key-file '%s/key' " URL " '/default/*'\n"
           "  weir pub --key-file '%s/key' " URL " /default/room '\"hello\"'\n",
           KEY_DAYS,
           dir,
           dir,
           port,
           dir,
           port);
    return 0;
}
