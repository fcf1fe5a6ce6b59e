/* SPDX-License-Identifier: Apache-2.0 */
/* librdkafka's mock cluster for the end-to-end tests:
 *
 *     kafka_mock PORT PORT PORT
 *
 * Each line of standard input is a command, and gets one line with the
 * library's name of the result. The program ends with its input.
 *
 *     create TOPIC PARTITIONS       topic-error TOPIC CODE
 *     leader TOPIC PARTITION BROKER request-error - API_KEY CODE
 *     up - BROKER                   down - BROKER
 *     delay - BROKER MILLISECONDS   private - 0|1
 *
 * The mock can neither delete nor trim, so the test copies the data into a new
 * cluster on the same ports. That cluster starts private: it accepts only the
 * test's own address, so that weir never sees half of the data. */
#include <arpa/inet.h>
#include <errno.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BROKERS 3
#define TEST_ADDRESS (INADDR_LOOPBACK + 1)
#define API_KEY_METADATA 3

static char **ports;
static atomic_bool is_private = true;

/* These two replace the C library's functions for the mock, which has no
 * setting for its ports. */
__attribute__((visibility("default"))) int bind(int fd,
                                                __CONST_SOCKADDR_ARG address,
                                                socklen_t len)
{
    struct sockaddr_in chosen = *address.__sockaddr_in__;

    if (chosen.sin_port == 0 && *ports != NULL) {
        chosen.sin_port = htons((uint16_t)strtol(*ports++, NULL, 10));
    }
    return (int)syscall(SYS_bind, fd, &chosen, len);
}

__attribute__((visibility("default"))) int accept(int fd,
                                                  __SOCKADDR_ARG address,
                                                  socklen_t *len)
{
    struct sockaddr_in *peer = address.__sockaddr_in__;
    int accepted = (int)syscall(SYS_accept4, fd, peer, len, SOCK_NONBLOCK);

    if (accepted >= 0 && is_private &&
        ntohl(peer->sin_addr.s_addr) != TEST_ADDRESS) {
        close(accepted);
        errno = ECONNABORTED;
        return -1;
    }
    return accepted;
}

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
    } else if (strcmp(command, "private") == 0) {
        is_private = a != 0;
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

int main(int argc, char **argv)
{
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_mock_cluster_t *cluster;
    char line[512];

    if (argc != 1 + BROKERS) {
        return 2;
    }
    ports = argv + 1;
    rd_kafka_conf_set_log_cb(conf, NULL);
    cluster = rd_kafka_mock_cluster_new(
        rd_kafka_new(RD_KAFKA_PRODUCER, conf, line, sizeof(line)), BROKERS);

    /* Only version 4 lets a client decline the creation of a topic. */
    if (cluster == NULL ||
        rd_kafka_mock_set_apiversion(cluster, API_KEY_METADATA, 0, 4) != 0) {
        _exit(1);
    }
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
