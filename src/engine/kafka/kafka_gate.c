/* SPDX-License-Identifier: Apache-2.0 */
/* A broker's thread logs each response before it parses it, and holds no lock
 * then. librdkafka asks callbacks not to block, because that delays the
 * connection. Here that is the purpose: the client does nothing but fetch. */
#include "src/engine/kafka/kafka_gate.h"

#include "base/check.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_client.h"
#include "src/engine/kafka/kafka_loop.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#define NO_BROKER (-1)

/* Brokers that share a slot only cause each other a needless ENDED. */
#define BROKER_SLOTS 1021

/* As many as a source can have; see SOURCE_RULES_PARTITIONS_MAX. */
#define PARTITION_SLOTS 4096

/* A waiting thread sees no metadata, so after this long the topic may have been
 * replaced unnoticed. */
#define UNWATCHED_MS_MAX 10000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t progress = PTHREAD_COND_INITIALIZER;
static _Atomic uint64_t fills; /* how often the queue stopped being empty */
static uint64_t emptied;       /* of those fills; under `lock` */

static _Atomic uint64_t interruptions;
static _Atomic uint64_t last_interruption[BROKER_SLOTS];

static atomic_bool seen_brokers[BROKER_SLOTS];

static atomic_bool aborted[PARTITION_SLOTS];
static atomic_bool any_aborted;

static _Atomic uint64_t hidden[PARTITION_SLOTS]; /* offsets of transactions */
static atomic_bool counts_markers; /* the library's line was understood */

/* Each broker has its own thread. Set once its connection has fetched. */
static _Thread_local int32_t fetching_broker = NO_BROKER;

static void interrupt(int32_t broker)
{
    pthread_mutex_lock(&lock);
    last_interruption[(uint32_t)broker % BROKER_SLOTS] = interruptions + 1;
    interruptions++;
    pthread_mutex_unlock(&lock);
    kafka_loop_wake();
}

uint64_t kafka_gate_interruptions(void)
{
    return interruptions;
}

bool kafka_gate_interrupted(int32_t broker, uint64_t since)
{
    return last_interruption[(uint32_t)broker % BROKER_SLOTS] > since;
}

bool kafka_gate_watches(int32_t broker)
{
    return seen_brokers[(uint32_t)broker % BROKER_SLOTS];
}

bool kafka_gate_any_aborted(void)
{
    return any_aborted && atomic_exchange(&any_aborted, false);
}

bool kafka_gate_aborted(uint32_t partition)
{
    return atomic_exchange(&aborted[partition % PARTITION_SLOTS], false);
}

bool kafka_gate_accounts_for(uint32_t partition, uint64_t count)
{
    uint64_t used = smaller(hidden[partition % PARTITION_SLOTS], count);

    hidden[partition % PARTITION_SLOTS] -= used;
    return used == count || !counts_markers;
}

/* Adds the number that precedes `words` in the text. False: they are absent. */
static bool count_hidden(size_t slot, const char *text, const char *words)
{
    const char *end = strstr(text, words);
    const char *space =
        end != NULL ? memrchr(text, ' ', (size_t)(end - text)) : NULL;

    if (space != NULL) {
        hidden[slot] += strtoul(space, NULL, 10);
    }
    return space != NULL;
}

/* The line has "TOPIC [PARTITION]: Skipping N message(s) in aborted ...", or
 * "TOPIC [PARTITION] fetch queue (..., N ctrl msgs, ...)". */
static void note_transactions(const char *line)
{
    const char *bracket = strrchr(line, '[');
    size_t slot;

    if (bracket == NULL) {
        return;
    }
    slot = strtoul(bracket + 1, NULL, 10) % PARTITION_SLOTS;
    if (count_hidden(slot, bracket, " ctrl msgs, ")) {
        counts_markers = true;
    } else if (count_hidden(
                   slot, bracket, " message(s) in aborted transaction at ")) {
        aborted[slot] = true;
        if (!atomic_exchange(&any_aborted, true)) {
            kafka_loop_wake();
        }
    }
}

static void pass(int32_t broker)
{
    uint64_t start_ms = engine_program_now_ms();
    uint64_t ahead = fills;

    fetching_broker = broker;
    seen_brokers[(uint32_t)broker % BROKER_SLOTS] = true;
    pthread_mutex_lock(&lock);
    while (emptied < ahead) {
        pthread_cond_wait(&progress, &lock);
    }
    pthread_mutex_unlock(&lock);
    if (engine_program_now_ms() - start_ms > UNWATCHED_MS_MAX) {
        interrupt(broker);
    }
}

/* The line is "HOST:PORT/BROKER: Received FetchResponse (...)". */
static void on_log(const rd_kafka_t *handle,
                   int level,
                   const char *facility,
                   const char *line)
{
    const char *words = strstr(line, ": Received FetchResponse");
    const char *slash;

    kafka_client_on_log(handle, level, facility, line);
    if (words != NULL && strcmp(facility, "RECV") == 0 &&
        (slash = memrchr(line, '/', (size_t)(words - line))) != NULL) {
        pass((int32_t)strtol(slash + 1, NULL, 10));
    } else {
        note_transactions(line);
    }
}

static int on_close(int socket, void *context)
{
    (void)context;
    if (fetching_broker != NO_BROKER) {
        interrupt(fetching_broker);
        fetching_broker = NO_BROKER;
    }
    return close(socket);
}

void kafka_gate_install(rd_kafka_conf_t *conf)
{
    check(rd_kafka_conf_set(conf, "debug", "protocol,msg,topic", NULL, 0) == 0);
    rd_kafka_conf_set_log_cb(conf, on_log);
    rd_kafka_conf_set_closesocket_cb(conf, on_close);
}

static void on_fill(rd_kafka_t *handle, void *context)
{
    (void)handle, (void)context;
    fills++;
    kafka_loop_wake();
}

rd_kafka_queue_t *kafka_gate_queue(rd_kafka_t *handle)
{
    rd_kafka_queue_t *queue = rd_kafka_queue_new(handle);

    rd_kafka_queue_cb_event_enable(queue, on_fill, NULL);
    return queue;
}

static void release(uint64_t seen)
{
    pthread_mutex_lock(&lock);
    emptied = seen;
    pthread_cond_broadcast(&progress);
    pthread_mutex_unlock(&lock);
}

void kafka_gate_destroy_queue(rd_kafka_queue_t *queue)
{
    rd_kafka_queue_cb_event_enable(queue, NULL, NULL);
    rd_kafka_queue_destroy(queue);
    release(fills);
}

rd_kafka_message_t *kafka_gate_next(rd_kafka_queue_t *queue)
{
    uint64_t seen = fills;
    rd_kafka_message_t *message = rd_kafka_consume_queue(queue, 0);

    if (message == NULL) {
        release(seen);
    }
    return message;
}
