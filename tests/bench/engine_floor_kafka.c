/* SPDX-License-Identifier: Apache-2.0 */
/* librdkafka alone at its fastest, as the floor for a source and a sink:
 *
 *     engine_floor_kafka write|read SERVER TOPIC COUNT BYTES
 *
 * It prints records per second. `write` gives the partitions of an existing
 * topic JSON values of BYTES in turn, each with the header weir-channel:
 * /TOPIC/cN, where N is the partition. `read` starts at the beginning of all
 * partitions. The time until the first metadata is not counted. */
#include <librdkafka/rdkafka.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_MS 60000
#define BATCH_COUNT 1000
#define VALUE_BYTES_MIN 8

static long handled;

static _Noreturn void die(const char *reason)
{
    (void)fprintf(stderr, "engine_floor_kafka: %s\n", reason);
    _exit(1);
}

static void must(rd_kafka_resp_err_t error)
{
    if (error != 0) {
        die(rd_kafka_err2str(error));
    }
}

static double now_s(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void on_delivery(rd_kafka_t *client,
                        const rd_kafka_message_t *message,
                        void *context)
{
    (void)client, (void)context;
    must(message->err);
    handled++;
}

static rd_kafka_t *connect_to(const char *server, bool writing)
{
    const char *const properties[][2] = {
        {"bootstrap.servers", server},
        {"allow.auto.create.topics", "false"},
        {"socket.nagle.disable", "true"},
        {"log_level", "3"},
        {"enable.idempotence", "true"},
        {"fetch.wait.max.ms", "10"},
        /* A full queue would stop the fetching for a second. */
        {"queued.min.messages", "10000000"},
        {"queued.max.messages.kbytes", "2097151"},
    };
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_t *client;
    char error[512];

    for (size_t i = 0; i < sizeof(properties) / sizeof(*properties); i++) {
        if (rd_kafka_conf_set(conf,
                              properties[i][0],
                              properties[i][1],
                              error,
                              sizeof(error)) != RD_KAFKA_CONF_OK) {
            die(error);
        }
    }
    rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    client = rd_kafka_new(writing ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER,
                          conf,
                          error,
                          sizeof(error));
    if (client == NULL) {
        die(error);
    }
    return client;
}

static int count_partitions(rd_kafka_t *client, rd_kafka_topic_t *topic)
{
    const rd_kafka_metadata_t *metadata;
    int count;

    must(rd_kafka_metadata(client, 0, topic, &metadata, TIMEOUT_MS));
    must(metadata->topics[0].err);
    count = metadata->topics[0].partition_cnt;
    rd_kafka_metadata_destroy(metadata);
    return count;
}

static rd_kafka_resp_err_t produce(rd_kafka_t *client,
                                   rd_kafka_topic_t *topic,
                                   int partition,
                                   char *value,
                                   size_t bytes)
{
    char channel[300];

    (void)snprintf(channel,
                   sizeof(channel),
                   "/%s/c%d",
                   rd_kafka_topic_name(topic),
                   partition);
    return rd_kafka_producev(client,
                             RD_KAFKA_V_RKT(topic),
                             RD_KAFKA_V_PARTITION(partition),
                             RD_KAFKA_V_VALUE(value, bytes),
                             RD_KAFKA_V_HEADER("weir-channel", channel, -1),
                             RD_KAFKA_V_END);
}

/* Both return their seconds. */
static double write_all(rd_kafka_t *client,
                        rd_kafka_topic_t *topic,
                        long count,
                        size_t bytes)
{
    int partitions = count_partitions(client, topic);
    char *value = malloc(bytes + 1);
    double start_s;

    if (value == NULL) {
        die("out of memory");
    }
    (void)snprintf(
        value, bytes + 1, "{\"v\":\"%0*d", (int)bytes - VALUE_BYTES_MIN, 0);
    (void)snprintf(value + bytes - 2, 3, "\"}");
    (void)sleep(1); /* the library requests its producer ID after 500 ms */
    start_s = now_s();
    for (long i = 0; i < count;) {
        rd_kafka_resp_err_t error =
            produce(client, topic, (int)(i % partitions), value, bytes);

        if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL) {
            (void)rd_kafka_poll(client, 1);
        } else {
            must(error);
            i++;
        }
    }
    must(rd_kafka_flush(client, TIMEOUT_MS));
    free(value);
    return now_s() - start_s;
}

static double read_all(rd_kafka_t *client, rd_kafka_topic_t *topic, long count)
{
    int partitions = count_partitions(client, topic);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    rd_kafka_message_t *messages[BATCH_COUNT];
    double start_s = now_s();

    for (int p = 0; p < partitions; p++) {
        if (rd_kafka_consume_start_queue(
                topic, p, RD_KAFKA_OFFSET_BEGINNING, queue) != 0) {
            must(rd_kafka_last_error());
        }
    }
    while (handled < count) {
        long left = count - handled;
        ssize_t n = rd_kafka_consume_batch_queue(
            queue,
            TIMEOUT_MS,
            messages,
            left < BATCH_COUNT ? left : BATCH_COUNT);

        if (n <= 0) {
            die("the topic has fewer records than COUNT");
        }
        for (ssize_t i = 0; i < n; i++) {
            must(messages[i]->err);
            rd_kafka_message_destroy(messages[i]);
        }
        handled += n;
    }
    return now_s() - start_s;
}

int main(int argc, char **argv)
{
    bool writing = argc == 6 && strcmp(argv[1], "write") == 0;
    bool reading = argc == 6 && strcmp(argv[1], "read") == 0;
    long count = argc == 6 ? strtol(argv[4], NULL, 10) : 0;
    long bytes = argc == 6 ? strtol(argv[5], NULL, 10) : 0;
    rd_kafka_topic_t *topic;
    rd_kafka_t *client;
    double seconds;

    if (!(writing || reading) || count < 1 || bytes < VALUE_BYTES_MIN) {
        die("usage: write|read SERVER TOPIC COUNT BYTES, with 8 bytes or more");
    }
    client = connect_to(argv[2], writing);
    topic = rd_kafka_topic_new(client, argv[3], NULL);
    if (topic == NULL) {
        must(rd_kafka_last_error());
    }
    seconds = writing ? write_all(client, topic, count, (size_t)bytes)
                      : read_all(client, topic, count);
    (void)printf("%.0f\n", (double)handled / seconds);
    _exit(fflush(stdout) != 0);
}
