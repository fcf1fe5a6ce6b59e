/* SPDX-License-Identifier: Apache-2.0 */
/* The properties are described in librdkafka's CONFIGURATION.md. */
#include "src/engine/kafka/kafka_client.h"

#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "config.h"
#include "proto/engine/engine_options.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_loop.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SOCKET_TIMEOUT_MS_MIN 2000
#define NEW_CONNECTION_MS 2000
#define MASKED_BYTES_MIN 3
#define POLICY_MS 10000
#define POLICY_DENIED_MS 600000      /* a broker logs each denial */
#define SCRAM_VERSION_MIN 0x02060100 /* of librdkafka, for Kafka 4 */
#define NO_TOPIC_ID " AAAAAAAAAAAAAAAAAAAAAA"

struct property {
    const char *name;
    const char *value;
};

static const struct property common_defaults[] = {
    {"client.id", "weir"},
    {"client.software.name", "weir"},
    {"client.software.version", PACKAGE_VERSION},
    {"reconnect.backoff.max.ms", "1000"},
    {"sasl.mechanism", "PLAIN"},
    {"socket.keepalive.enable", "true"},
    {"socket.nagle.disable", "true"},
    {"topic.metadata.refresh.fast.interval.ms", "100"},
    {NULL, NULL},
};

static const struct property consumer_defaults[] = {
    /* A response is decompressed whole, so its size decides the memory. A
     * broker still sends a larger batch, alone. */
    {"fetch.max.bytes", "262144"},
    {"max.partition.fetch.bytes", "262144"},
    /* A new READ waits for the fetch that is under way. */
    {"fetch.wait.max.ms", "50"},
    {"fetch.error.backoff.ms", "100"},
    {NULL, NULL},
};

static const struct property producer_defaults[] = {
    {"batch.size", "262144"},
    {"linger.ms", "1"},
    {"message.max.bytes", "1048576"}, /* ENGINE_RECORD_BYTES_MAX */
    {"queue.buffering.max.kbytes", "262144"},
    {"queue.buffering.max.messages", "1000000"},
    {NULL, NULL},
};

static const struct property consumer_fixed[] = {
    {"allow.auto.create.topics", "false"},
    {"auto.offset.reset", "error"},
    {"enable.auto.commit", "false"},
    {"enable.auto.offset.store", "false"},
    {"enable.partition.eof", "true"},
    {"isolation.level", "read_committed"},
    /* kafka_gate.h limits the queue instead. */
    {"queued.max.messages.kbytes", "2097151"},
    {"queued.min.messages", "10000000"},
    {NULL, NULL},
};

static const struct property producer_fixed[] = {
    {"acks", "all"},
    {"allow.auto.create.topics", "false"},
    /* Otherwise later records would overtake one that has failed. */
    {"enable.gapless.guarantee", "true"},
    {"enable.idempotence", "true"},
    {NULL, NULL},
};

static void set(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    check(value == NULL ||
          rd_kafka_conf_set(conf, name, value, NULL, 0) == RD_KAFKA_CONF_OK);
}

void kafka_client_set_number(rd_kafka_conf_t *conf,
                             const char *name,
                             uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%" PRIu64, value);
    set(conf, name, text);
}

static void set_all(rd_kafka_conf_t *conf, const struct property *table)
{
    for (; table->name != NULL; table++) {
        set(conf, table->name, table->value);
    }
}

/* The library's own sentence would repeat the value. */
static int set_option(rd_kafka_conf_t *conf,
                      const char *option,
                      struct why *why)
{
    const char *equals = strchr(option, '=');
    AUTO_FREE char *name =
        texts_string(bytes_of(option, (size_t)(equals - option)));
    char ignored[WHY_BYTES_MAX];
    rd_kafka_conf_res_t result =
        rd_kafka_conf_set(conf, name, equals + 1, ignored, sizeof(ignored));

    if (result == RD_KAFKA_CONF_OK || strcmp(name, "token_file") == 0) {
        return 0;
    }
    return why_set(why,
                   RC_MALFORMED,
                   "librdkafka %s the option '%s'",
                   result == RD_KAFKA_CONF_UNKNOWN ? "does not know"
                                                   : "rejects the value of",
                   name);
}

/* Mechanisms such as OAUTHBEARER need no user. */
static bool uses_sasl(const struct engine_settings *settings)
{
    return settings->user != NULL || settings->password != NULL ||
           engine_options_token_file(settings) != NULL ||
           engine_options_has(settings, "sasl.mechanism");
}

/* The OAUTHBEARER token of the option token_file. Another program renews that
 * file, so it is read again every few seconds.
 * The token is opaque to weir. Its stated lifetime only makes the library ask
 * again; the broker judges when it expires. */

/* The library's error event after a failure contains these words. */
#define KAFKA_TOKEN_FAILED "token_file is unusable"

#define TOKEN_BYTES_MAX ((size_t)64 << 10)
#define LIFETIME_S 4

/* The library needs a callback, but yields an event instead of calling it. */
static void on_refresh(rd_kafka_t *handle, const char *config, void *context)
{
    (void)handle, (void)config, (void)context;
}

/* Returns NULL, or what is wrong. A FIFO must not block the program. */
static const char *read_text(const char *path,
                             struct buffer *ret,
                             struct why *cause)
{
    CLEANUP(buffer_wipe)
    struct buffer saved = {.cap = PLAIN_TEXT_SAVED_BYTES_MAX(ret->cap) + 1};
    uint8_t *room = buffer_reserve(&saved, saved.cap);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t len = fd >= 0 ? read(fd, room, saved.cap) : -1;
    const char *problem = len < 0 ? strerrordesc_np(errno) : NULL;
    int rc;

    if (fd >= 0) {
        close(fd);
    }
    if (len < 0) {
        return problem;
    }

    /* A program may have written the token with its terminating NUL. */
    saved.len = (size_t)len;
    while (saved.len > 0 && room[saved.len - 1] <= ' ') {
        saved.len--;
    }
    rc = (size_t)len == saved.cap
             ? RC_TOO_LARGE
             : plain_text_decode(buffer_view(&saved), ret, cause);
    if (rc == RC_TOO_LARGE) {
        return "it is larger than 64 KB";
    }
    return rc != 0 ? cause->text : NULL;
}

static const char *read_token(const char *path, char *ret, struct why *cause)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = TOKEN_BYTES_MAX};
    const char *problem = read_text(path, &text, cause);
    struct bytes token = plain_text_trim(buffer_view(&text));

    if (problem != NULL || token.len == 0) {
        return problem != NULL ? problem : "it is empty";
    }
    memcpy(ret, token.data, token.len);
    ret[token.len] = '\0';
    return text_is_word(token, "-._~+/=")
               ? NULL
               : "it must hold one bearer token, and nothing else";
}

/* Responds to that event. After a failure, the library keeps the last token. */
static int kafka_token_renew(rd_kafka_t *handle,
                             const char *path,
                             struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer room = {.cap = TOKEN_BYTES_MAX + 1};
    char ignored[WHY_BYTES_MAX];
    const char *problem;
    struct why cause;
    char *token;

    token = (char *)buffer_reserve(&room, TOKEN_BYTES_MAX + 1);
    problem = read_token(path, token, &cause);
    if (problem == NULL && rd_kafka_oauthbearer_set_token(
                               handle,
                               token,
                               ((int64_t)time(NULL) + LIFETIME_S) * 1000,
                               "weir",
                               NULL,
                               0,
                               ignored,
                               sizeof(ignored)) != 0) {
        problem = "librdkafka rejects the token";
    }
    if (problem == NULL) {
        return 0;
    }
    (void)why_set(
        why, RC_IO, "cannot use the token_file '%s': %s", path, problem);

    /* Otherwise the library would never ask again. */
    (void)rd_kafka_oauthbearer_set_token_failure(handle, KAFKA_TOKEN_FAILED);
    return RC_IO;
}

static void set_connection(rd_kafka_conf_t *conf,
                           const struct engine_settings *settings)
{
    static const char *const protocols[2][2] = {
        {"plaintext", "ssl"},
        {"sasl_plaintext", "sasl_ssl"},
    };
    CLEANUP(buffer_done)
    struct buffer servers = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};

    for (size_t i = 0; i < settings->servers.count; i++) {
        buffer_printf(
            &servers, "%s%s", i > 0 ? "," : "", settings->servers.items[i]);
    }
    buffer_u8(&servers, 0);
    set(conf, "bootstrap.servers", (const char *)servers.data);
    set(conf,
        "security.protocol",
        protocols[uses_sasl(settings)][settings->tls]);
    set(conf, "ssl.ca.location", settings->ca_file);
    set(conf, "sasl.username", settings->user);
    set(conf, "sasl.password", settings->password);
    if (engine_options_token_file(settings) != NULL) {
        set(conf, "sasl.mechanism", "OAUTHBEARER");
        rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, on_refresh);
    }

    /* After this time the library drops the connection to a silent broker. */
    kafka_client_set_number(
        conf,
        "socket.timeout.ms",
        larger(settings->timeout_ms, SOCKET_TIMEOUT_MS_MIN));
}

/* The line has "Disconnected... (after Nms in state UP". */
static bool was_closed_at_once(const char *line)
{
    static const char after[] = " (after ";
    const char *age = strstr(line, after);

    return age != NULL && strstr(line, ": Disconnected") != NULL &&
           strstr(age, "ms in state UP") != NULL &&
           strtoul(age + strlen(after), NULL, 10) < NEW_CONNECTION_MS;
}

/* The library's metadata API has neither epochs nor topic IDs. */
void kafka_client_on_log(const rd_kafka_t *handle,
                         int level,
                         const char *facility,
                         const char *line)
{
    struct kafka_client *client = rd_kafka_opaque(handle);
    const char *ids = strstr(line, " changed id from ");

    (void)level, (void)facility;
    if ((ids != NULL && strstr(ids, NO_TOPIC_ID) == NULL) ||
        strstr(line, ": ignoring outdated metadata update ") != NULL) {
        client->stale = true;
        kafka_loop_wake();
    } else if (was_closed_at_once(line) && !uses_sasl(client->settings)) {
        client->may_need_login = true;
        kafka_loop_wake();
    }
}

rd_kafka_conf_t *kafka_client_conf(const struct engine_settings *settings,
                                   rd_kafka_type_t type,
                                   struct why *why)
{
    bool producer = type == RD_KAFKA_PRODUCER;
    rd_kafka_conf_t *conf;

    if (engine_options_check_names(settings, why) != 0) {
        return NULL;
    }
    conf = rd_kafka_conf_new();
    set(conf, "debug", "topic");
    rd_kafka_conf_set_log_cb(conf, kafka_client_on_log);
    rd_kafka_conf_set_events(
        conf, RD_KAFKA_EVENT_ERROR | (producer ? RD_KAFKA_EVENT_DR : 0));
    set_all(conf, common_defaults);
    set_all(conf, producer ? producer_defaults : consumer_defaults);
    set_connection(conf, settings);
    for (size_t i = 0; i < settings->options.count; i++) {
        if (set_option(conf, settings->options.items[i], why) != 0) {
            rd_kafka_conf_destroy(conf);
            return NULL;
        }
    }
    set_all(conf, producer ? producer_fixed : consumer_fixed);

    /* For a consumer this is only a floor for fetch.max.bytes. */
    set(conf, "message.max.bytes", producer ? NULL : "1000");
    return conf;
}

/* Masking a number or a flag would only garble addresses and durations. */
static bool may_be_secret(const char *option, const char *value)
{
    return strlen(value) >= MASKED_BYTES_MIN && strcmp(value, "true") != 0 &&
           strcmp(value, "false") != 0 &&
           (value[strspn(value, "0123456789")] != '\0' ||
            strstr(option, "password") != NULL ||
            strstr(option, "secret") != NULL);
}

/* Some of the library's sentences quote an option's value. */
static void quote(const struct engine_settings *settings,
                  const char *text,
                  struct why *ret)
{
    (void)why_set(ret, RC_IO, "%s", text);
    for (size_t i = 0; i < settings->options.count; i++) {
        const char *option = settings->options.items[i];
        const char *value = strchr(option, '=') + 1;
        size_t len = strlen(value);
        char *at = ret->text;

        while (may_be_secret(option, value) &&
               (at = strstr(at, value)) != NULL) {
            memset(at, '*', MASKED_BYTES_MIN);
            memmove(at + MASKED_BYTES_MIN, at + len, strlen(at + len) + 1);
            at += MASKED_BYTES_MIN;
        }
    }
}

static void on_event(rd_kafka_t *handle, void *context)
{
    (void)handle;
    (void)context;
    kafka_loop_wake();
}

bool kafka_client_start(struct kafka_client *client,
                        rd_kafka_conf_t *conf,
                        rd_kafka_type_t type,
                        struct why *why)
{
    char error[WHY_BYTES_MAX];

    if (conf == NULL) {
        return false;
    }
    rd_kafka_conf_set_opaque(conf, client);
    client->handle = rd_kafka_new(type, conf, error, sizeof(error));
    if (client->handle == NULL) {
        rd_kafka_conf_destroy(conf);
        quote(client->settings, error, why);
        (void)why_wrap(why, RC_MALFORMED, "librdkafka rejects the settings");
        return false;
    }
    client->events = rd_kafka_queue_get_main(client->handle);
    rd_kafka_queue_cb_event_enable(client->events, on_event, NULL);
    kafka_loop_wake(); /* for an event that came before the callback */
    return true;
}

void kafka_client_stop(struct kafka_client *client, rd_kafka_topic_t *topic)
{
    if (topic != NULL) {
        rd_kafka_topic_destroy(topic);
    }
    rd_kafka_queue_destroy(client->events);
    rd_kafka_destroy(client->handle);
    client->handle = NULL;
    client->stale = false;
}

/* Older versions repeat their nonce in the last message of SCRAM. Kafka 4
 * rejects that in the same words as a wrong password. */
static void explain_login(struct kafka_client *client)
{
    if (rd_kafka_version() < SCRAM_VERSION_MIN &&
        (engine_options_has(client->settings, "sasl.mechanism=SCRAM") ||
         engine_options_has(client->settings, "sasl.mechanisms=SCRAM"))) {
        (void)why_wrap(
            &client->last_error,
            RC_IO,
            "SCRAM with Kafka 4 needs librdkafka 2.6.1 or later, but this is "
            "%s; with an older Kafka, check the password",
            rd_kafka_version_str());
    }
}

static void report(struct kafka_client *client, rd_kafka_event_t *event)
{
    rd_kafka_resp_err_t error = rd_kafka_event_error(event);
    const char *advice;

    /* These only repeat the failures of single brokers, writes or the token. */
    if (rd_kafka_event_error_is_fatal(event) ||
        error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN ||
        strstr(rd_kafka_event_error_string(event), KAFKA_TOKEN_FAILED) !=
            NULL) {
        return;
    }
    quote(client->settings,
          rd_kafka_event_error_string(event),
          &client->last_error);

    /* The library took the first bytes of another protocol for a length, and
     * advises a higher limit. */
    if ((advice = strstr(client->last_error.text, "Invalid response size")) !=
            NULL &&
        strstr(advice, " in state UP") == NULL) {
        struct why first = client->last_error;

        (void)why_set(&client->last_error,
                      RC_IO,
                      "%.*sthe server is not a Kafka broker, or needs TLS",
                      (int)(advice - client->last_error.text),
                      first.text);
    }

    if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION) {
        explain_login(client);
    }

    /* A cluster works while some of its brokers are down. If the loss of one
     * has any consequence, the report of that includes this error. */
    if (error == RD_KAFKA_RESP_ERR__TRANSPORT ||
        error == RD_KAFKA_RESP_ERR__RESOLVE ||
        error == RD_KAFKA_RESP_ERR__TIMED_OUT) {
        return;
    }
    engine_program_tell(ENGINE_FRAME_TROUBLE, "%s", client->last_error.text);
}

/* The last token may still be valid, so a failure alone is no TROUBLE. */
static void renew_token(struct kafka_client *client)
{
    const char *path = engine_options_token_file(client->settings);
    bool had_failed = client->token_error.text[0] != '\0';

    if (path == NULL ||
        kafka_token_renew(client->handle, path, &client->token_error) == 0) {
        client->token_error.text[0] = '\0';
    } else if (!had_failed) {
        engine_program_tell(
            ENGINE_FRAME_WARNING, "%s", client->token_error.text);
    }
}

void kafka_client_check_policy(struct kafka_client *client,
                               const char *topic,
                               int32_t broker)
{
    rd_kafka_ConfigResource_t *resource;
    rd_kafka_AdminOptions_t *options;
    char ignored[WHY_BYTES_MAX];

    if (broker < 0 || engine_program_now_ms() < client->policy_due_ms) {
        return;
    }
    client->policy_due_ms = engine_program_now_ms() + POLICY_MS;
    resource = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
    options = rd_kafka_AdminOptions_new(client->handle,
                                        RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS);
    (void)rd_kafka_AdminOptions_set_broker(
        options, broker, ignored, sizeof(ignored));
    rd_kafka_DescribeConfigs(
        client->handle, &resource, 1, options, client->events);
    rd_kafka_AdminOptions_destroy(options);
    rd_kafka_ConfigResource_destroy(resource);
}

/* A request that fails otherwise is simply repeated when it is due. */
static void take_policy(struct kafka_client *client, rd_kafka_event_t *event)
{
    size_t count = 0;
    const rd_kafka_ConfigResource_t **resources =
        rd_kafka_DescribeConfigs_result_resources(event, &count);
    const rd_kafka_ConfigEntry_t **entries;

    if (count != 1) {
        return;
    }
    if (rd_kafka_ConfigResource_error(resources[0]) ==
        RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
        if (!client->policy_denied) {
            engine_program_tell(ENGINE_FRAME_WARNING,
                                "weir cannot check whether the topic '%s' is "
                                "compacted: its user lacks the DescribeConfigs "
                                "permission",
                                rd_kafka_ConfigResource_name(resources[0]));
        }
        client->policy = KAFKA_POLICY_UNKNOWN;
        client->policy_denied = true;
        client->policy_due_ms = engine_program_now_ms() + POLICY_DENIED_MS;
    }
    entries = rd_kafka_ConfigResource_configs(resources[0], &count);
    for (size_t i = 0; i < count; i++) {
        const char *value = rd_kafka_ConfigEntry_value(entries[i]);

        if (value != NULL && strcmp(rd_kafka_ConfigEntry_name(entries[i]),
                                    "cleanup.policy") == 0) {
            client->policy = strstr(value, "compact") != NULL
                                 ? KAFKA_POLICY_COMPACT
                                 : KAFKA_POLICY_DELETE;
        }
    }
}

rd_kafka_event_t *kafka_client_poll(struct kafka_client *client)
{
    rd_kafka_event_t *event;

    /* Newer versions of the library give no error event for this, so an earlier
     * error would otherwise stay the last one. */
    if (atomic_exchange(&client->may_need_login, false)) {
        (void)why_set(&client->last_error,
                      RC_IO,
                      "a broker closed a new connection, and might require "
                      "SASL authentication");
    }
    while (client->handle != NULL &&
           (event = rd_kafka_queue_poll(client->events, 0)) != NULL) {
        if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_DR) {
            return event;
        }
        if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_ERROR) {
            report(client, event);
        } else if (rd_kafka_event_type(event) ==
                   RD_KAFKA_EVENT_OAUTHBEARER_TOKEN_REFRESH) {
            renew_token(client);
        } else if (rd_kafka_event_type(event) ==
                   RD_KAFKA_EVENT_DESCRIBECONFIGS_RESULT) {
            take_policy(client, event);
        }
        rd_kafka_event_destroy(event);
    }
    return NULL;
}

void kafka_client_explain(const struct kafka_client *client, struct why *why)
{
    struct why first = *why;

    if (client->token_error.text[0] != '\0') {
        (void)why_set(
            why, RC_IO, "%s; %s", first.text, client->token_error.text);
    } else if (client->last_error.text[0] != '\0') {
        (void)why_set(why,
                      RC_IO,
                      "%s; the last error was: %s",
                      first.text,
                      client->last_error.text);
    } else if (client->settings->servers.count > 0) {
        (void)why_set(why,
                      RC_IO,
                      "%s; the first of the servers is %s",
                      first.text,
                      client->settings->servers.items[0]);
    }
}
