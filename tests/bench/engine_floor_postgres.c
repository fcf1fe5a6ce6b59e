/* SPDX-License-Identifier: Apache-2.0 */
/* libpq alone at its fastest, which is a binary COPY, on the log table of an
 * existing topic. It prints records per second.
 *
 *     engine_floor_postgres write|read SERVER TOPIC COUNT BYTES
 *
 * It uses partition 0, and logs in to the server of the end-to-end tests
 * unless PGUSER, PGPASSWORD and PGDATABASE say otherwise. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"

#include <endian.h>
#include <inttypes.h>
#include <libpq-fe.h>
#include <stdio.h>
#include <time.h>

#define BYTES_MAX ((size_t)1 << 20)
#define CHANNELS 1000
#define TEXT_BYTES_MAX 512

static PGconn *connection;

static void require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr,
                      "engine_floor_postgres: cannot %s: %s\n",
                      what,
                      PQerrorMessage(connection));
        exit(1);
    }
}

/* The first field of the result, if there is one. */
static uint64_t expect(PGresult *result, ExecStatusType status)
{
    uint64_t number = 0;

    require(PQresultStatus(result) == status, "run a statement");
    if (PQntuples(result) > 0) {
        (void)text_decimal(bytes_text(PQgetvalue(result, 0, 0)), &number);
    }
    PQclear(result);
    return number;
}

static void put_field(struct buffer *row, const void *data, size_t len)
{
    uint32_t length = htobe32((uint32_t)len);

    buffer_append(row, bytes_of(&length, sizeof(length)));
    buffer_append(row, bytes_of(data, len));
}

static void send_data(const void *data, size_t len)
{
    require(PQputCopyData(connection, data, (int)len) == 1, "send");
}

static void write_records(const char *topic, uint64_t count, size_t bytes)
{
    static const char header[19] = "PGCOPY\n\377\r\n";
    CLEANUP(buffer_done) struct buffer value;
    CLEANUP(buffer_done) struct buffer row;
    char text[TEXT_BYTES_MAX];
    uint64_t last;

    buffer_init(&value, 2 * BYTES_MAX);
    buffer_init(&row, 2 * BYTES_MAX);
    buffer_printf(&value, "\"%0*d\"", (int)bytes - 2, 0);
    (void)snprintf(text,
                   sizeof(text),
                   "BEGIN; UPDATE \"%s_head\" SET last = last + %" PRIu64
                   " WHERE partition = 0 RETURNING last",
                   topic,
                   count);
    last = expect(PQexec(connection, text), PGRES_TUPLES_OK);
    (void)snprintf(text,
                   sizeof(text),
                   "COPY \"%s_log\" (partition, number, channel, payload) "
                   "FROM STDIN (FORMAT binary)",
                   topic);
    (void)expect(PQexec(connection, text), PGRES_COPY_IN);
    send_data(header, sizeof(header));
    for (uint64_t i = 0; i < count; i++) {
        uint64_t number = htobe64(last - count + 1 + i);

        (void)snprintf(
            text, sizeof(text), "/%s/c%" PRIu64, topic, i % CHANNELS);
        buffer_clear(&row);
        buffer_append(&row, bytes_of("\0\4", 2));
        put_field(&row, "\0\0\0\0", 4);
        put_field(&row, &number, sizeof(number));
        put_field(&row, text, strlen(text));
        put_field(&row, value.data, value.len);
        send_data(row.data, row.len);
    }
    send_data("\377\377", 2);
    require(PQputCopyEnd(connection, NULL) == 1, "send");
    (void)expect(PQgetResult(connection), PGRES_COMMAND_OK);
    (void)expect(PQexec(connection, "COMMIT"), PGRES_COMMAND_OK);
}

static void read_records(const char *topic, uint64_t count)
{
    char text[TEXT_BYTES_MAX];
    uint64_t messages = 0;
    char *row;

    (void)snprintf(text,
                   sizeof(text),
                   "COPY (SELECT number, time, channel, key, headers, payload "
                   "FROM \"%s_log\" WHERE partition = 0 ORDER BY number "
                   "LIMIT %" PRIu64 ") TO STDOUT (FORMAT binary)",
                   topic,
                   count);
    (void)expect(PQexec(connection, text), PGRES_COPY_OUT);
    for (; PQgetCopyData(connection, &row, 0) > 0; messages++) {
        PQfreemem(row);
    }
    (void)expect(PQgetResult(connection), PGRES_COMMAND_OK);
    require(messages == count + 1, "find that many records"); /* a trailer */
}

static double now_s(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    char url[TEXT_BYTES_MAX];
    uint64_t count;
    uint64_t bytes;
    double begin_s;

    if (argc != 6 ||
        (strcmp(argv[1], "write") != 0 && strcmp(argv[1], "read") != 0) ||
        !text_is_word(bytes_text(argv[3]), "_-") ||
        !text_decimal(bytes_text(argv[4]), &count) || count == 0 ||
        !text_decimal(bytes_text(argv[5]), &bytes) || bytes < 3 ||
        bytes > BYTES_MAX) {
        (void)fputs("usage: engine_floor_postgres write|read SERVER TOPIC "
                    "COUNT BYTES\n",
                    stderr);
        return 2;
    }
    (void)setenv("PGUSER", "weir", 0);
    (void)setenv("PGPASSWORD", "pg-s3cret-word", 0);
    (void)snprintf(url, sizeof(url), "postgresql://%s", argv[2]);
    connection = PQconnectdb(url);
    require(PQstatus(connection) == CONNECTION_OK, "connect");
    begin_s = now_s();
    if (strcmp(argv[1], "write") == 0) {
        write_records(argv[3], count, bytes);
    } else {
        read_records(argv[3], count);
    }
    printf("%.0f records/s\n", (double)count / (now_s() - begin_s));
    PQfinish(connection);
    return 0;
}
