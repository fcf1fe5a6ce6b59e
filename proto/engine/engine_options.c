/* SPDX-License-Identifier: Apache-2.0 */
/* The table has the libraries' aliases too. */
#include "proto/engine/engine_options.h"

#include "base/cleanup.h"

#include <string.h>

#define NAME_CHARACTERS \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
#define GUARANTEES "weir's guarantees depend on it"

static const struct {
    enum engine_kind kind;
    const char *names; /* separated by spaces */
    const char *reason;
} refused[] = {
    {ENGINE_KAFKA,
     "acks request.required.acks enable.idempotence enable.gapless.guarantee "
     "retries message.send.max.retries max.in.flight "
     "max.in.flight.requests.per.connection queuing.strategy partitioner "
     "delivery.report.only.error transactional.id isolation.level "
     "auto.offset.reset enable.partition.eof allow.auto.create.topics "
     "test.mock.num.brokers api.version.request enabled_events log.queue "
     "statistics.interval.ms queued.max.messages.kbytes queued.min.messages",
     GUARANTEES},
    {ENGINE_KAFKA,
     "group.id group.instance.id enable.auto.commit auto.commit.enable "
     "enable.auto.offset.store offset.store.method offset.store.path",
     "weir keeps its position in its own log, and joins no consumer group"},
    {ENGINE_KAFKA, "debug log_level", "the library's log could show secrets"},
    {ENGINE_KAFKA, "plugin.library.paths", "a plugin could change any record"},
    {ENGINE_KAFKA, "bootstrap.servers metadata.broker.list", "set servers"},
    {ENGINE_KAFKA, "message.timeout.ms delivery.timeout.ms", "set timeout"},
    {ENGINE_KAFKA,
     "security.protocol",
     "set tls, and for SASL set user or the option sasl.mechanism"},
    {ENGINE_KAFKA, "sasl.username", "set user"},
    {ENGINE_KAFKA, "sasl.password", "set password"},
    {ENGINE_POSTGRES,
     "target_session_attrs replication client_encoding",
     GUARANTEES},
    {ENGINE_POSTGRES, "host hostaddr port service", "set servers"},
    {ENGINE_POSTGRES, "sslmode requiressl gssencmode", "set tls"},
    {ENGINE_POSTGRES, "sslrootcert", "set ca_file"},
    {ENGINE_POSTGRES, "user", "set user"},
    {ENGINE_POSTGRES, "password", "set password"},
    {ENGINE_POSTGRES, "dbname", "set database"},
};

/* What PostgreSQL's option `options` must not set for the session. */
static const char *const session_parameters[] = {"synchronous_commit",
                                                 "transaction_isolation",
                                                 "transaction_read_only",
                                                 "session_replication_role",
                                                 "client_encoding",
                                                 NULL};

/* libnats has no options by name, so weir-nats defines these. */
static const char *const nats_names[] = {"token",
                                         "credentials_file",
                                         "nkey_file",
                                         "cert_file",
                                         "key_file",
                                         "domain",
                                         "replicas",
                                         "max_bytes",
                                         NULL};

/* librdkafka accepts a topic's options with and without this prefix. */
static struct bytes name_of(const char *option)
{
    option += strncmp(option, "topic.", 6) == 0 ? 6 : 0;
    return bytes_of(option, strcspn(option, "="));
}

static int check_name(enum engine_kind kind, struct bytes name, struct why *why)
{
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        struct bytes rest = bytes_text(refused[i].names);
        struct bytes word;

        while (refused[i].kind == kind && bytes_split(&rest, ' ', &word)) {
            AUTO_FREE char *text = texts_string(word);

            if (bytes_equal_nocase(name, text)) {
                return why_set(why,
                               RC_MALFORMED,
                               "options: %s is not allowed: %s",
                               text,
                               refused[i].reason);
            }
        }
    }
    return 0;
}

/* The server ignores letter case and backslashes, and reads '-' as '_'. */
static int check_session(const char *option, struct why *why)
{
    AUTO_FREE char *text = texts_string(bytes_text(option));
    size_t len = 0;

    for (const char *c = option; *c != '\0'; c++) {
        if (*c >= 'A' && *c <= 'Z') {
            text[len++] = (char)(*c - 'A' + 'a');
        } else if (*c != '\\') {
            text[len++] = (char)(*c == '-' ? '_' : *c);
        }
    }
    for (size_t i = 0; session_parameters[i] != NULL; i++) {
        if (bytes_contain_text(bytes_of(text, len), session_parameters[i])) {
            return why_set(why,
                           RC_MALFORMED,
                           "options: setting %s is not allowed: " GUARANTEES,
                           session_parameters[i]);
        }
    }
    return 0;
}

static int check_nats(const char *option, size_t index, struct why *why)
{
    struct bytes name = bytes_of(option, strcspn(option, "="));

    for (size_t i = 0; nats_names[i] != NULL; i++) {
        if (bytes_equal_text(name, nats_names[i])) {
            return 0;
        }
    }
    return why_set(why,
                   RC_MALFORMED,
                   "options: item %zu is unknown; NATS has token, "
                   "credentials_file, nkey_file, cert_file, key_file, domain, "
                   "replicas and max_bytes",
                   index + 1);
}

static int check_item(const struct engine_settings *e,
                      size_t index,
                      struct why *why)
{
    const char *option = e->options.items[index];
    size_t len = strspn(option, NAME_CHARACTERS);
    struct bytes name = name_of(option);

    if (len == 0 || option[len] != '=') {
        return why_set(why,
                       RC_MALFORMED,
                       "options: item %zu is not NAME=VALUE, without spaces "
                       "around the name",
                       index + 1);
    }
    for (size_t i = 0; i < index; i++) {
        if (bytes_equal(name, name_of(e->options.items[i]))) {
            return why_set(why,
                           RC_MALFORMED,
                           "options: items %zu and %zu set the same option",
                           i + 1,
                           index + 1);
        }
    }
    return e->kind == ENGINE_NATS ? check_nats(option, index, why)
                                  : check_name(e->kind, name, why);
}

static const char *value_of(const struct engine_settings *e, const char *prefix)
{
    for (size_t i = 0; i < e->options.count; i++) {
        if (strncmp(e->options.items[i], prefix, strlen(prefix)) == 0) {
            return e->options.items[i] + strlen(prefix);
        }
    }
    return NULL;
}

bool engine_options_has(const struct engine_settings *e, const char *prefix)
{
    return value_of(e, prefix) != NULL;
}

const char *engine_options_token_file(const struct engine_settings *e)
{
    return e->kind == ENGINE_KAFKA ? value_of(e, "token_file=") : NULL;
}

int engine_options_check_names(const struct engine_settings *e, struct why *why)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < e->options.count; i++) {
        rc = check_item(e, i, why);
    }
    if (rc == 0 && engine_options_token_file(e) != NULL &&
        (e->user != NULL || e->password != NULL ||
         value_of(e, "sasl.oauthbearer.method=") != NULL ||
         (value_of(e, "sasl.mechanism") != NULL &&
          value_of(e, "sasl.mechanism=OAUTHBEARER") == NULL &&
          value_of(e, "sasl.mechanisms=OAUTHBEARER") == NULL))) {
        return why_set(
            why,
            RC_MALFORMED,
            "options: token_file excludes user, password, "
            "sasl.oauthbearer.method and any sasl.mechanism but OAUTHBEARER");
    }
    return rc;
}

int engine_options_check(const struct engine_settings *e, struct why *why)
{
    int rc = engine_options_check_names(e, why);

    for (size_t i = 0; rc == 0 && i < e->options.count; i++) {
        const char *option = e->options.items[i];

        if (e->kind == ENGINE_POSTGRES &&
            bytes_equal_text(name_of(option), "options")) {
            rc = check_session(option, why);
        }
    }
    return rc;
}
