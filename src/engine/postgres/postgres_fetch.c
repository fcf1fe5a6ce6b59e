/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers are consecutive, and trimming removes a prefix. So a missing record
 * was deleted if an earlier one still exists, and is trimmed otherwise. */
#include "src/engine/postgres/postgres_fetch.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"

#define RECORDS_MAX 8192
#define SMALL_BYTES_MAX 1024
#define EPOCH_MS UINT64_C(946684800000) /* timestamps count from 2000 */

/* What the log has before a READ's position. */
enum { NOTHING_BEFORE, RECORD_BEFORE, OTHER_HISTORY };

enum { PARTITION, BEFORE, NUMBER, TIME, BYTES, CHANNEL, KEY, HEADERS, PAYLOAD };

/* Each partition yields at least one row. The fields of a record with more than
 * $7 bytes stay on the server. */
#define FETCH_SQL                                                              \
    "SELECT r.partition::int4, before, number, time, bytes,"                   \
    " CASE WHEN bytes <= $7::int8 THEN channel END,"                           \
    " CASE WHEN bytes <= $7 THEN key END,"                                     \
    " CASE WHEN bytes <= $7 THEN headers END,"                                 \
    " CASE WHEN bytes <= $7 THEN payload END"                                  \
    " FROM unnest($1::int8[], $2::int8[], $3::int8[], $4::int8[],"             \
    "  $5::timestamptz[]) r(partition, next, last, most, sent_time)"           \
    " LEFT JOIN LATERAL (SELECT CASE WHEN h.last < r.last"                     \
    "   OR h.tableoid <> $6::int8::oid THEN 2 ELSE coalesce(("                 \
    "   SELECT CASE WHEN number = r.next - 1 AND time <> r.sent_time"          \
    "   THEN 2 ELSE 1 END FROM @log WHERE partition = r.partition"             \
    "   AND number < r.next ORDER BY number DESC LIMIT 1), 0) END::int2"       \
    "  FROM @head h WHERE partition = r.partition LIMIT 1) b(before) ON true"  \
    " LEFT JOIN LATERAL (SELECT number, time, channel, key, headers, payload," \
    "   octet_length(payload)::int8 + coalesce(octet_length(key), 0)"          \
    "   + coalesce(octet_length(channel), 0)"                                  \
    "   + coalesce(octet_length(array_send(headers)) - 20, 0) AS bytes"        \
    "  FROM @log WHERE partition = r.partition"                                \
    "  AND number BETWEEN r.next AND r.last"                                   \
    "  ORDER BY number LIMIT r.most) l ON true"

/* Small records are bounded by their count. Only large ones need the running
 * sum, which costs the server half as much again. */
static const char small_sql[] = FETCH_SQL;
static const char large_sql[] =
    "SELECT * FROM (SELECT *, sum(CASE WHEN bytes <= $7 THEN bytes::int4"
    " ELSE 0 END) OVER (ROWS UNBOUNDED PRECEDING) AS total"
    " FROM (" FETCH_SQL ") f) s WHERE total <= 4 << 20";

void postgres_fetch_end(struct postgres_fetch *fetch,
                        uint32_t partition,
                        const char *reason)
{
    struct postgres_read *read = &fetch->reads[partition];

    if (read->active) {
        read->active = false;
        engine_program_report(
            ENGINE_FRAME_ENDED, partition, read->serial, "%s", reason);
    }
}

/* False: no READ is behind. */
static bool put_ranges(const struct postgres_fetch *fetch,
                       uint32_t partition_count,
                       struct postgres_values *values)
{
    struct buffer *partitions = postgres_values_array(values, POSTGRES_BIGINT);
    struct buffer *nexts = postgres_values_array(values, POSTGRES_BIGINT);
    struct buffer *lasts = postgres_values_array(values, POSTGRES_BIGINT);
    struct buffer *counts = postgres_values_array(values, POSTGRES_BIGINT);
    struct buffer *times = postgres_values_array(values, POSTGRES_TIMESTAMPTZ);
    uint64_t room = RECORDS_MAX;

    for (uint32_t i = 0; i < partition_count && room > 0; i++) {
        uint32_t partition = (fetch->turn + i) % partition_count;
        const struct postgres_read *read = &fetch->reads[partition];
        uint64_t count = smaller(read->last + 1 - read->next, room);

        if (!read->active || read->next > read->last) {
            continue;
        }
        room -= count;
        postgres_values_push_number(partitions, partition);
        postgres_values_push_number(nexts, read->next);
        postgres_values_push_number(lasts, read->last);
        postgres_values_push_number(counts, count);
        if (read->sent_time != 0) {
            postgres_values_push_number(times, read->sent_time);
        } else {
            postgres_values_push_bytes(times, (struct bytes){0});
        }
    }
    return room < RECORDS_MAX;
}

/* The column `channel` comes last, so that it overrides any header. */
static void take_headers(const PGresult *rows,
                         int row,
                         struct buffer *headers,
                         struct engine_record *record)
{
    struct bytes channel = postgres_values_bytes_at(rows, row, CHANNEL);
    struct bytes rest =
        postgres_values_elements(postgres_values_bytes_at(rows, row, HEADERS));
    struct bytes name;
    struct bytes value;

    buffer_clear(headers);
    while (postgres_values_next(&rest, &name) &&
           postgres_values_next(&rest, &value)) {
        engine_record_add_header(headers, name, value);
    }
    record->headers = buffer_view(headers);
    if (channel.len > 0 &&
        !(engine_record_header(record, ENGINE_RECORD_CHANNEL, &value) &&
          bytes_equal(value, channel))) {
        engine_record_add_header(
            headers, bytes_text(ENGINE_RECORD_CHANNEL), channel);
        record->headers = buffer_view(headers);
    }
}

static void send_row(struct postgres_fetch *fetch,
                     uint32_t partition,
                     const PGresult *rows,
                     int row,
                     struct buffer *headers)
{
    struct postgres_read *read = &fetch->reads[partition];
    uint64_t number = postgres_values_number_at(rows, row, NUMBER);
    struct engine_record record = {
        .too_large = PQgetisnull(rows, row, PAYLOAD),
        .key = postgres_values_bytes_at(rows, row, KEY),
        .value = postgres_values_bytes_at(rows, row, PAYLOAD)};

    read->sent_time = postgres_values_number_at(rows, row, TIME);
    if (number != read->next) {
        engine_program_send(&(struct engine_frame){
            .kind = ENGINE_FRAME_PASSED,
            .partition = partition,
            .serial = read->serial,
            .number = number > 0 ? number - 1 : read->last,
            .last = ENGINE_FRAME_DELETED});
    }
    if (number == 0) {
        read->next = read->last + 1;
        return;
    }
    read->next = number + 1;
    record.time_ms = (read->sent_time + EPOCH_MS * 1000) / 1000;
    take_headers(rows, row, headers, &record);
    engine_program_record(partition, read->serial, number, &record);
}

/* `row` is the partition's first. */
static void check_start(struct postgres_fetch *fetch,
                        uint32_t partition,
                        const PGresult *rows,
                        int row)
{
    uint64_t before = postgres_values_number_at(rows, row, BEFORE);
    uint64_t number = postgres_values_number_at(rows, row, NUMBER);

    if (before == OTHER_HISTORY) {
        postgres_fetch_end(fetch, partition, "the log table was replaced");
    } else if (before == NOTHING_BEFORE &&
               (number == 0 || number != fetch->reads[partition].next)) {
        postgres_fetch_end(fetch, partition, "the position was trimmed");
    }
}

/* A fetch of small records is used up to its first large one. */
static void send_rows(struct postgres_fetch *fetch,
                      uint32_t partition_count,
                      const PGresult *rows)
{
    CLEANUP(buffer_done)
    struct buffer headers = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    bool small_only = !fetch->large;

    fetch->large = false;
    for (int i = 0; i < PQntuples(rows); i++) {
        uint32_t partition =
            (uint32_t)postgres_values_number_at(rows, i, PARTITION) %
            partition_count;

        fetch->large |=
            postgres_values_number_at(rows, i, BYTES) > SMALL_BYTES_MAX;
        if (fetch->large && small_only) {
            return;
        }
        if (i == 0 || partition + 1 != fetch->turn) {
            check_start(fetch, partition, rows, i);
        }
        if (fetch->reads[partition].active) {
            send_row(fetch, partition, rows, i, &headers);
        }
        fetch->turn = partition + 1;
    }
}

enum postgres_outcome postgres_fetch_run(struct postgres_fetch *fetch,
                                         const struct postgres_topic *topic,
                                         struct postgres_link *link,
                                         bool *ret_behind)
{
    CLEANUP(postgres_link_step_done) struct postgres_step step = {0};
    enum postgres_outcome outcome;

    *ret_behind = put_ranges(fetch, topic->partition_count, &step.values);
    if (!*ret_behind) {
        return POSTGRES_DONE;
    }
    step.sql = postgres_topic_sql(topic, fetch->large ? large_sql : small_sql);
    postgres_values_number(&step.values, topic->oids[POSTGRES_HEAD]);
    postgres_values_number(
        &step.values, fetch->large ? ENGINE_RECORD_BYTES_MAX : SMALL_BYTES_MAX);
    outcome = postgres_link_run(link, &step);
    if (outcome == POSTGRES_DONE) {
        send_rows(fetch, topic->partition_count, step.rows);
    }
    return outcome;
}
