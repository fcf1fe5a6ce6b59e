/* SPDX-License-Identifier: Apache-2.0 */
/* librdkafka's mock cluster for the end-to-end tests. It prints its brokers'
 * addresses. Each line of standard input is then a command, and gets one line
 * with the library's name of the result. The program ends with its input.
 *
 *     create TOPIC PARTITIONS       topic-error TOPIC CODE
 *     leader TOPIC PARTITION BROKER request-error - API_KEY CODE
 *     up - BROKER                   down - BROKER
 *     delay - BROKER MILLISECONDS */
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BROKERS 3
#define API_KEY_METADATA 3

static rd_kafka_resp_err_t run(rd_kafka_mock_cluster_t *cluster,
                               const char *command,
                               const char *topic,
                               int a,
                               int b)
{
    if (strcmp(command, "create") == 0) {
        return rd_kafka_mock_topic_create(cluster, topic, a, BROKERS);
    }
    if (strcmp(command, "leader") == 0) {
        return rd_kafka_mock_partition_set_leader(cluster, topic, a, b);
    }
    if (strcmp(command, "up") == 0) {
        return rd_kafka_mock_broker_set_up(cluster, a);
    }
    if (strcmp(command, "down") == 0) {
        return rd_kafka_mock_broker_set_down(cluster, a);
    }
    if (strcmp(command, "delay") == 0) {
        return rd_kafka_mock_broker_set_rtt(cluster, a, b);
    }
    if (strcmp(command, "topic-error") == 0) {
        rd_kafka_mock_topic_set_error(cluster, topic, a);
    } else if (strcmp(command, "request-error") == 0) {
        rd_kafka_mock_push_request_errors(cluster, (int16_t)a, 1, b);
    } else {
        return RD_KAFKA_RESP_ERR__INVALID_ARG;
    }
    return RD_KAFKA_RESP_ERR_NO_ERROR;
}

static const char *next_word(char **rest)
{
    const char *word = strsep(rest, " \n");

    return word != NULL ? word : "";
}

int main(void)
{
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_mock_cluster_t *cluster;
    char line[512];

    rd_kafka_conf_set_log_cb(conf, NULL);
    cluster = rd_kafka_mock_cluster_new(
        rd_kafka_new(RD_KAFKA_PRODUCER, conf, line, sizeof(line)), BROKERS);

    /* Only version 4 lets a client decline the creation of a topic. */
    if (cluster == NULL ||
        rd_kafka_mock_set_apiversion(cluster, API_KEY_METADATA, 0, 4) != 0) {
        _exit(1);
    }
    (void)puts(rd_kafka_mock_cluster_bootstraps(cluster));
    (void)fflush(stdout);
    while (fgets(line, sizeof(line), stdin) != NULL) {
        char *rest = line;
        const char *command = next_word(&rest);
        const char *topic = next_word(&rest);
        int a = (int)strtol(next_word(&rest), NULL, 10);
        int b = (int)strtol(next_word(&rest), NULL, 10);

        (void)puts(rd_kafka_err2name(run(cluster, command, topic, a, b)));
        (void)fflush(stdout);
    }
    _exit(0);
}
