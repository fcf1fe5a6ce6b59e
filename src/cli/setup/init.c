/* SPDX-License-Identifier: Apache-2.0 */
/* `weir init`: the configuration is written last, so that where there is one,
 * all that it names is there. */
#include "base/text.h"
#include "base/texts.h"
#include "src/cli/args/commands.h"

#include "base/cleanup.h"
#include "proto/appsync/url.h"
#include "proto/proxy/ip.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/setup/key_file.h"
#include "src/config/load/settings_doubts.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"

#include <sodium.h>
#include <stdlib.h>
#include <time.h>

#define KEY_DAYS 365
#define DAY_S UINT64_C(86400)
#define URL "http://127.0.0.1:%s"

#define USUAL_SETTINGS                                                        \
    "\ncluster.when_isolated = disconnect # once it has peers\n\n"            \
    "# Limits for each user, but not for API keys. Other limits follow from " \
    "these.\n"                                                                \
    "limits.user_connections_max = 20\n"                                      \
    "limits.user_limit { events = 100; period = 10s }\n"                      \
    "# log.bytes_max = 1G # sets the users' daily quota too\n\n"              \
    "# The first segment of a channel, such as /default/room, is its "        \
    "namespace.\n"                                                            \
    "namespace \"default\" {\n"                                               \
    "    # user_limit.bytes_per_day = 20M # a quota of its own\n"             \
    "}\n"

static int run(const struct options *o);

static const struct options_entry entries[] = {
    {"jwt", "ISSUER", "Accept users' JWTs, signed with jwt.secret.", false},
    {"origin", "ORIGIN", "Allow only pages from these origins.", true},
    {"node", "HOST", "A node of the cluster, including this one.", true},
    {"proxy", "ADDRESS", "Trust the proxy at this address or network.", true},
    {"url", "URL", "The cluster's public URL, for use with --node.", false},
    {"issuer", "FILE", "Trust this public key, and create no keys.", true},
    {"minimal", NULL, "Write no limits and no namespace.", false},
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

static int make_keys(const char *dir, struct why *why)
{
    char issuer[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, "issuer", issuer, why);

    rc = rc != 0 || file_exists(issuer) ? rc : issuer_create(issuer, NULL, why);
    rc = rc != 0 ? rc : make_key(dir, issuer, "admin-key", RIGHT_ADMIN, why);
    rc =
        rc != 0 ? rc : make_key(dir, issuer, "monitor-key", RIGHT_MONITOR, why);
    return rc != 0 ? rc : make_key(dir, issuer, "key", RIGHT_PUBLISH, why);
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

/* All values of the option `name`, if it is given, as a list after `start`. */
static void print_list(const struct options *o,
                       const char *name,
                       const char *start,
                       struct buffer *text)
{
    const char *port = strcmp(name, "node") == 0 ? ":7946" : "";
    const char *value;

    for (size_t i = 0; (value = options_value_at(o, name, i)); i++) {
        buffer_printf(text, "%s\"%s%s\"", i == 0 ? start : ", ", value, port);
    }
    buffer_text(text, options_has(o, name) ? "]\n" : "");
}

/* The first node that is this machine, or else the first of all. Debian maps a
 * machine's own name to 127.0.1.1, which no peer can reach. For such a name,
 * `ret_route` gets this machine's address on the route to a peer. */
static const char *find_own(const struct options *o,
                            struct gossip_address *ret_route)
{
    char bare[ADDRESS_HOST_BYTES_MAX + 1];
    const char *own = NULL;
    const char *host;
    bool hidden = false;
    struct ip ip;

    for (size_t i = 0; (host = options_value_at(o, "node", i)); i++) {
        struct cluster_place place = cluster_address_locate(
            sscanf(host, "[%255[^]]", bare) == 1 ? bare : host, true);

        if (place.local && own == NULL) {
            own = host;
            hidden =
                place.loopback && !ip_parse_authority(bytes_text(host), &ip);
        } else if (!place.local && place.source.port != 0) {
            *ret_route = place.source;
        }
    }
    ret_route->port = hidden && ret_route->port != 0 ? 7946 : 0;
    host = own != NULL ? own : options_value(o, "node");
    say_line("weir init",
             own != NULL ? "the files are for this machine, the node %s"
                         : "warning: no --node is an address of this machine, "
                           "so the files are for %s",
             host);
    return host;
}

/* The node runs as a service, and serves clients only over TLS. Its address
 * limit has room for 500 users with all of their connections, and does not
 * apply to a trusted proxy. */
static void print_cluster(const struct options *o, struct buffer *text)
{
    struct gossip_address route = {.port = 0};
    const char *host = find_own(o, &route);
    char listen[ADDRESS_TEXT_BYTES_MAX];

    (void)snprintf(listen, sizeof(listen), "%s:7946", host);
    if (route.port != 0) {
        cluster_address_print(&route, listen);
    }
    buffer_printf(text,
                  "data_dir = \"/var/lib/weir\"\n"
                  "listen = none # no plain HTTP\n"
                  "admin.listen = 127.0.0.1:8090 # the console\n"
                  "limits.address_connections_max = 10000\n\n"
                  "tls.listen = \"%s:8443\"\n"
                  "tls { certificate = cert.pem; key = key.pem }\n\n"
                  "cluster.listen = \"%s\"\n"
                  "cluster.secret_file = secret\n",
                  route.port == 0    ? host
                  : listen[0] == '[' ? "[::]"
                                     : "0.0.0.0",
                  listen);
    print_list(o, "node", "cluster.join = [", text);
    print_list(o, "url", "cluster.urls = [", text);
    if (route.port != 0 && !options_has(o, "url")) {
        buffer_printf(text, "cluster.urls = [\"https://%s:8443\"]\n", host);
    }
}

static int make_config(const struct options *o,
                       const char *dir,
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SIZE_MAX / 4};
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
    print_list(o, "issuer", "keys.issuer_files = [", &text);
    if (!options_has(o, "issuer")) {
        buffer_printf(&text,
                      "\n# Trusted issuers. To issue a key: weir key issue "
                      "--issuer '%s/issuer'\n"
                      "keys {\n"
                      "    issuer_files = [\"%s/issuer.pub\"]\n"
                      "}\n",
                      dir,
                      value);
    }
    buffer_text(&text, options_has(o, "minimal") ? "" : USUAL_SETTINGS);
    print_list(o, "origin", "\ncors.allowed_origins = [", &text);
    print_list(o, "proxy", "\nproxies.trusted = [", &text);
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
    return rc == 0 || options_has(o, "issuer")
               ? rc
               : why_wrap(why, rc, "only the issuer and keys are set up");
}

static int run(const struct options *o)
{
    char dir[FILE_PATH_BYTES_MAX];
    const char *port = options_has(o, "node") ? "8090" : "8080";
    struct ip_network network;
    struct url url;
    struct why why;
    int rc;

    for (size_t i = 0; i < o->given_count; i++) {
        const char *name = o->given[i].entry->name;
        const char *value = o->given[i].value;
        const char *fault =
            strcmp(name, "origin") == 0 ? settings_doubts_origin(value) : NULL;

        if (value != NULL && !text_is_word(bytes_text(value), "-._~:/@[]*")) {
            return options_complain(o->command,
                                    "--%s: expected letters, digits or "
                                    "-._~:/@[]*, but the value is '%s'",
                                    name,
                                    value);
        }
        if (strcmp(name, "node") == 0 && strchr(value, ':') != NULL &&
            !bytes_ends_with(bytes_text(value), bytes_text("]"))) {
            fault = "expected a host without a port, or [IPv6]";
        } else if (strcmp(name, "proxy") == 0 &&
                   !ip_network_parse(bytes_text(value), &network)) {
            fault = "expected an IP address, or a network such as 10.0.0.0/8";
        } else if (strcmp(name, "url") == 0 && !options_has(o, "node")) {
            fault = "requires --node";
        } else if (strcmp(name, "url") == 0 && url_parse(value, &url, &why)) {
            fault = why.text;
        }
        if (fault != NULL) {
            return options_complain(o->command, "--%s: %s", name, fault);
        }
    }
    rc = find(o->operands[0], dir, &why);
    rc = rc != 0 || options_has(o, "issuer") ? rc : make_keys(dir, &why);
    rc = rc != 0 ? rc : make_config(o, dir, &why);
    if (rc != 0) {
        return options_fail(o, &why);
    }
    if (options_has(o, "issuer")) {
        return 0;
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
