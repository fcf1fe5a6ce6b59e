/* SPDX-License-Identifier: Apache-2.0 */
/* A librdkafka client from an engine's settings, and its errors as sentences.
 * The library's log is not shown; its error events become TROUBLE, unless
 * they only say that a broker is unreachable.
 *
 * From 2.1 on, the library ignores metadata with a lower leader epoch than it
 * has seen. After a topic is recreated or restored, it can therefore use the
 * old leader and epoch for good. Such a client is *stale*, and its owner
 * replaces it. A broker whose metadata lags causes a needless replacement. */
#ifndef ENGINE_KAFKA_KAFKA_CLIENT_H
#define ENGINE_KAFKA_KAFKA_CLIENT_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

#include <librdkafka/rdkafka.h>
#include <stdatomic.h>

struct kafka_client {
    const struct engine_settings *settings;
    rd_kafka_t *handle;       /* NULL: not started */
    rd_kafka_queue_t *events; /* wakes kafka_loop_wait() */
    struct why last_error;    /* explains why no broker responds */
    struct why token_error;   /* empty unless token_file is unusable */
    atomic_bool stale;
    atomic_bool may_need_login; /* from the log, for last_error */

    /* See kafka_client_check_policy(). */
    enum {
        KAFKA_POLICY_UNKNOWN,
        KAFKA_POLICY_DELETE,
        KAFKA_POLICY_COMPACT
    } policy;
    uint64_t policy_due_ms;
    bool policy_denied;
};

/* The defaults, then `options`, then what weir's promises rest on. NULL: an
 * option is invalid or reserved. */
rd_kafka_conf_t *kafka_client_conf(const struct engine_settings *settings,
                                   rd_kafka_type_t type,
                                   struct why *why);

/* Sets a property that is known to be valid. */
void kafka_client_set_number(rd_kafka_conf_t *conf,
                             const char *name,
                             uint64_t value);

/* The default log callback, which marks a client as stale. Any other must call
 * it, and keep the debug context "topic". */
void kafka_client_on_log(const rd_kafka_t *handle,
                         int level,
                         const char *facility,
                         const char *line);

/* Takes `conf`, and returns false if that is NULL. The client becomes the
 * handle's opaque pointer. */
bool kafka_client_start(struct kafka_client *client,
                        rd_kafka_conf_t *conf,
                        rd_kafka_type_t type,
                        struct why *why);

/* Also destroys `topic`, unless that is NULL. It joins the library's threads,
 * which may be resolving a name. The client can then be started again. */
void kafka_client_stop(struct kafka_client *client, rd_kafka_topic_t *topic);

/* Asks a broker for the cleanup policy of the client's one topic, if that is
 * due. Nothing waits for the response, which kafka_client_poll() takes. */
void kafka_client_check_policy(struct kafka_client *client,
                               const char *topic,
                               int32_t broker);

/* Reports the waiting errors, and returns the next delivery report or NULL. */
rd_kafka_event_t *kafka_client_poll(struct kafka_client *client);

/* Adds the client's last error, or else a server, to a sentence about a missing
 * response. */
void kafka_client_explain(const struct kafka_client *client, struct why *why);

#endif
