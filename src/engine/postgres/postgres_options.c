/* SPDX-License-Identifier: Apache-2.0 */
/* Of two parameters with the same name libpq uses the last, so the defaults
 * come before the user's options. */
#include "src/engine/postgres/postgres_options.h"

#include "base/address.h"
#include "base/cleanup.h"
#include "proto/engine/engine_options.h"

#include <stdio.h>
#include <unistd.h>

/* Keeps libpq from looking for a file in a home directory. */
#define NO_FILE "/dev/null/none"
#define LIST_BYTES_MAX ((size_t)64 << 10)

static const char *const defaults[][2] = {
    {"application_name", "weir"},
    {"client_encoding", "UTF8"},
    {"connect_timeout", "3"},
    {"gssencmode", "disable"},
    {"passfile", NO_FILE},
    {"sslcert", NO_FILE},
    {"sslpassword", "none"}, /* OpenSSL would prompt on the node's socket */
    {"target_session_attrs", "read-write"},
    {"keepalives_idle", "10"},
    {"keepalives_interval", "5"},
    {"keepalives_count", "3"},
};

/* libpq 15 cannot use the system's trust store by itself. */
static const char *system_bundle(void)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"};

    for (size_t i = 0; i < sizeof(bundles) / sizeof(bundles[0]); i++) {
        if (access(bundles[i], R_OK) == 0) {
            return bundles[i];
        }
    }
    return bundles[0];
}

static void add(struct postgres_options *o, const char *name, const char *value)
{
    if (value != NULL) {
        texts_add(&o->names, bytes_text(name));
        texts_add(&o->values, bytes_text(value));
    }
}

static int add_server(struct postgres_options *o,
                      const char *server,
                      struct why *why)
{
    struct address address;
    char port[8];

    if (address_parse(bytes_text(server), &address, why) != 0) {
        return why_wrap(why, RC_MALFORMED, "engine.servers");
    }
    (void)snprintf(port, sizeof(port), "%u", address.port);
    add(o, "host", address.host);
    add(o, "port", port);
    return 0;
}

static void add_options(struct postgres_options *o, const struct texts *options)
{
    bool revocations = false;

    for (size_t i = 0; i < options->count; i++) {
        const char *option = options->items[i];
        const char *equals = strchr(option, '=');
        AUTO_FREE char *name =
            texts_string(bytes_of(option, (size_t)(equals - option)));

        revocations |=
            bytes_starts_with(bytes_text(name), bytes_text("sslcrl"));
        add(o, name, equals + 1);
    }
    add(o, "sslcrl", revocations ? NULL : NO_FILE);
}

int postgres_options_make(const struct engine_settings *settings,
                          size_t server,
                          struct postgres_options *ret,
                          struct why *why)
{
    *ret = (struct postgres_options){0};
    if (engine_options_check_names(settings, why) != 0) {
        return RC_MALFORMED;
    }
    for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
        add(ret, defaults[i][0], defaults[i][1]);
    }

    /* The sandbox hides the user database, where libpq finds its default. */
    add(ret, "user", settings->user != NULL ? settings->user : "weir");
    add(ret, "password", settings->password);
    add(ret, "dbname", settings->database);
    add(ret, "sslmode", settings->tls ? "verify-full" : "disable");
    if (settings->tls) {
        add(ret,
            "sslrootcert",
            settings->ca_file != NULL ? settings->ca_file : system_bundle());
    }
    add_options(ret, &settings->options);
    return add_server(ret, settings->servers.items[server], why);
}

void postgres_options_done(struct postgres_options *options)
{
    texts_done(&options->names);
    texts_done(&options->values);
}

/* The length of the option's value that `text` begins with, up to a quote. */
static size_t secret_length(const struct texts *options, const char *text)
{
    for (size_t i = 0; i < options->count; i++) {
        const char *value = strchr(options->items[i], '=');
        size_t len = value != NULL ? strlen(++value) : 0;

        if (len > 0 && strncmp(text, value, len) == 0 && text[len] == '"') {
            return len;
        }
    }
    return 0;
}

void postgres_options_explain(const struct engine_settings *settings,
                              const char *message,
                              struct why *why)
{
    CLEANUP(buffer_done) struct buffer line = {.cap = LIST_BYTES_MAX};
    struct bytes text;

    for (const char *at = message; *at != '\0'; at++) {
        size_t secret =
            *at == '"' ? secret_length(&settings->options, at + 1) : 0;

        if (secret > 0) {
            buffer_text(&line, "\"***");
            at += secret;
        } else if ((uint8_t)*at > ' ') {
            buffer_u8(&line, (uint8_t)*at);
        } else if ((uint8_t)at[1] > ' ') {
            buffer_u8(&line, ' ');
        }
    }
    buffer_u8(&line, '\0');
    text = buffer_view(&line);
    (void)why_set(why, RC_IO, "%.*s", (int)text.len, text.data);
}
