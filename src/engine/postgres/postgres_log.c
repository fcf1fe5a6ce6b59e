/* SPDX-License-Identifier: Apache-2.0 */
/* A record gets its time under the head lock, so times rise with numbers and
 * the primary key serves for searching and trimming too. */
#include "src/engine/postgres/postgres_log.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"

#define UNIQUE_BYTES_MAX 2000 /* an index entry holds about 2,700 */
#define TIME_MS_MAX UINT64_C(253402300799999) /* the end of the year 9999 */
#define TRIM_PERIOD_MS 5000
#define TRIM_LOCK_MS 100

/* The result has a bigint for each record, which is negative for a repeat. It
 * is small, so the server never waits for weir to read it. `partition + 0`
 * keeps the planner from the primary key. */
static const char append_sql[] =
    "WITH locked AS MATERIALIZED ("
    " SELECT partition, last FROM @head WHERE partition = ANY ($3::int8[])"
    " AND tableoid = $1::int8::oid"
    " AND (SELECT max(partition) + 1 FROM @head) = $2::int8"
    " ORDER BY partition FOR UPDATE),"
    "given AS MATERIALIZED ("
    " SELECT r.*, CASE WHEN r.unique_key IS NOT NULL THEN ("
    "  SELECT number FROM @log l WHERE l.unique_key = r.unique_key"
    "  AND l.partition + 0 = r.partition) END AS earlier"
    " FROM unnest($3, $4::text[], $5::bytea[], $6::text[], $7::text[],"
    "  $8::bytea[]) WITH ORDINALITY"
    "  r(partition, channel, key, unique_key, headers, payload, place)),"
    "numbered AS MATERIALIZED ("
    " SELECT g.*, last + count(*) FILTER (WHERE earlier IS NULL) OVER ("
    "  PARTITION BY g.partition ORDER BY place ROWS UNBOUNDED PRECEDING)"
    "  AS number FROM given g JOIN locked USING (partition)),"
    "stored AS ("
    " INSERT INTO @log"
    "  (partition, number, channel, key, unique_key, headers, payload)"
    " SELECT partition, number, channel, key, unique_key, headers::bytea[],"
    "  coalesce(payload, '') FROM numbered WHERE earlier IS NULL),"
    "raised AS ("
    " UPDATE @head h SET last = n.last"
    " FROM (SELECT partition, max(number) AS last FROM numbered GROUP BY 1) n"
    " WHERE h.partition = n.partition"
    " AND h.partition = ANY (ARRAY(SELECT partition FROM locked)))"
    "SELECT string_agg(int8send(coalesce(-earlier, number)), '' ORDER BY place)"
    " FROM numbered";

/* A binary search for the first number that no older record follows. */
static const char find_sql[] =
    "WITH RECURSIVE search(low, high) AS ("
    " SELECT coalesce((SELECT min(number) FROM @log WHERE partition = "
    "$1::int8),"
    "  last + 1), last + 1 FROM @head WHERE partition = $1"
    " UNION ALL SELECT CASE WHEN older THEN middle + 1 ELSE low END,"
    "  CASE WHEN older THEN high ELSE middle END"
    " FROM search, LATERAL (SELECT (low + high) / 2) m(middle)"
    " LEFT JOIN LATERAL (SELECT extract(epoch FROM time) * 1000 < $2::int8"
    "  FROM @log WHERE partition = $1 AND number >= middle"
    "  ORDER BY number LIMIT 1) l(older) ON true WHERE low < high)"
    "SELECT max(low) FROM search";

/* It walks each partition up to its first young record, so it removes only a
 * prefix. The advisory lock (the first key is "weir") keeps cells apart. The
 * result says whether a limit was reached. */
static const char trim_sql[] =
    "WITH RECURSIVE expired(partition, number, before, place, bytes) AS ("
    " SELECT partition, 0::int8, now() - retention, NULL::tid, 0 FROM @head"
    " WHERE retention IS NOT NULL AND tableoid = $1::int8::oid"
    " AND (SELECT pg_try_advisory_xact_lock(2003134834, $1::oid::int4))"
    " UNION ALL SELECT e.partition, l.number, before, l.ctid, l.bytes"
    " FROM expired e, LATERAL ("
    "  SELECT number, time, ctid, pg_column_size(payload) AS bytes FROM @log"
    "  WHERE partition = e.partition AND number > e.number"
    "  AND tableoid = $2::int8::oid ORDER BY number LIMIT 1) l"
    " WHERE l.time < before),"
    "chosen AS MATERIALIZED ("
    " SELECT place, sum(bytes) OVER (ROWS UNBOUNDED PRECEDING) - bytes"
    "  < 32 << 20 AS fits"
    " FROM (SELECT * FROM expired WHERE number > 0 LIMIT 5000) e),"
    "removed AS (DELETE FROM @log"
    " WHERE ctid = ANY (ARRAY(SELECT place FROM chosen WHERE fits)))"
    "SELECT count(*) = 5000 OR NOT bool_and(fits) FROM chosen";

/* Every server encoding can store this as text. */
static bool is_ascii(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == 0 || text.data[i] > 127) {
            return false;
        }
    }
    return true;
}

bool postgres_log_accepts_unique(struct bytes unique)
{
    return unique.len <= UNIQUE_BYTES_MAX && is_ascii(unique);
}

static int compare_uniques(const struct postgres_entry *a,
                           const struct postgres_entry *b)
{
    if (a->partition != b->partition) {
        return a->partition < b->partition ? -1 : 1;
    }
    return bytes_compare(a->record.unique, b->record.unique);
}

static int compare_places(const void *left, const void *right, void *entries)
{
    const struct postgres_entry *all = entries;
    size_t a = *(const size_t *)left;
    size_t b = *(const size_t *)right;
    int order = compare_uniques(&all[a], &all[b]);

    return order != 0 ? order : (a > b) - (a < b);
}

/* The statement does not see its own rows, so it gets each `unique` once. */
static void route(struct postgres_entry *entries, size_t count, uint32_t parts)
{
    AUTO_FREE size_t *places = alloc_array(count, sizeof(*places));
    size_t n = 0;

    for (size_t i = 0; i < count; i++) {
        entries[i].partition =
            engine_record_partition(entries[i].record.key, parts);
        entries[i].original = NULL;
        if (entries[i].record.unique.len > 0) {
            places[n++] = i;
        }
    }
    qsort_r(places, n, sizeof(*places), compare_places, entries);
    for (size_t i = 1; i < n; i++) {
        if (compare_uniques(&entries[places[i - 1]], &entries[places[i]]) ==
            0) {
            entries[places[i]].original = &entries[places[i - 1]];
        }
    }
}

/* An element of an array literal, after `separator`. */
static void put_hex(struct buffer *out, char separator, struct bytes bytes)
{
    static const uint8_t digits[] = "0123456789abcdef";

    buffer_u8(out, (uint8_t)separator);
    buffer_text(out, "\\\\x");
    for (size_t i = 0; i < bytes.len; i++) {
        buffer_u8(out, digits[bytes.data[i] >> 4]);
        buffer_u8(out, digits[bytes.data[i] & 15]);
    }
}

/* The column `channel` has the header weir-channel. `headers` has all headers,
 * unless that is the only one. */
static void push_headers(struct buffer *channels,
                         struct buffer *headers,
                         const struct engine_record *record)
{
    CLEANUP(buffer_done)
    struct buffer literal = {.cap = 4 * ENGINE_RECORD_BYTES_MAX};
    struct bytes rest = record->headers;
    struct bytes channel = {0};
    struct bytes name;
    struct bytes value;

    if (!engine_record_header(record, ENGINE_RECORD_CHANNEL, &channel) ||
        !is_ascii(channel)) {
        channel.len = 0;
    }
    while (engine_record_next_header(&rest, &name, &value)) {
        if (literal.len > 0 || rest.len > 0 || channel.len == 0 ||
            !bytes_equal_text(name, ENGINE_RECORD_CHANNEL)) {
            put_hex(&literal, literal.len > 0 ? ',' : '{', name);
            put_hex(&literal, ',', value);
        }
    }
    buffer_text(&literal, literal.len > 0 ? "}" : "");
    postgres_values_push_bytes(channels, channel);
    postgres_values_push_bytes(headers, buffer_view(&literal));
}

static void put_entries(struct postgres_values *values,
                        const struct postgres_entry *entries,
                        size_t count)
{
    struct buffer *partitions = postgres_values_array(values, POSTGRES_BIGINT);
    struct buffer *channels = postgres_values_array(values, POSTGRES_TEXT);
    struct buffer *keys = postgres_values_array(values, POSTGRES_BYTEA);
    struct buffer *uniques = postgres_values_array(values, POSTGRES_TEXT);
    struct buffer *headers = postgres_values_array(values, POSTGRES_TEXT);
    struct buffer *payloads = postgres_values_array(values, POSTGRES_BYTEA);

    for (const struct postgres_entry *e = entries; e < entries + count; e++) {
        if (e->original == NULL) {
            postgres_values_push_number(partitions, e->partition);
            push_headers(channels, headers, &e->record);
            postgres_values_push_bytes(keys, e->record.key);
            postgres_values_push_bytes(uniques, e->record.unique);
            postgres_values_push_bytes(payloads, e->record.value);
        }
    }
}

/* False: the statement found no head rows, and so stored nothing. */
static bool take_numbers(struct bytes numbers,
                         struct postgres_entry *entries,
                         size_t count)
{
    for (struct postgres_entry *e = entries; e < entries + count; e++) {
        struct bytes bytes;
        int64_t number;

        if (e->original != NULL) {
            number = -(int64_t)e->original->result.number;
        } else if (bytes_take(&numbers, 8, &bytes)) {
            number = (int64_t)postgres_values_decode(bytes);
        } else {
            return false;
        }
        e->result.outcome =
            number < 0 ? ENGINE_WRITE_REPEATED : ENGINE_WRITE_STORED;
        e->result.number = (uint64_t)llabs(number);
    }
    return true;
}

enum postgres_outcome postgres_log_append(const struct postgres_topic *topic,
                                          struct postgres_link *link,
                                          struct postgres_entry *entries,
                                          size_t count,
                                          uint64_t lock_ms)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, append_sql),
                                 .lock_ms = lock_ms,
                                 .hash_joins = true};
    enum postgres_outcome outcome;

    route(entries, count, topic->partition_count);
    postgres_values_number(&step.values, topic->oids[POSTGRES_HEAD]);
    postgres_values_number(&step.values, topic->partition_count);
    put_entries(&step.values, entries, count);
    outcome = postgres_link_run(link, &step);
    if (outcome == POSTGRES_DONE &&
        !take_numbers(
            postgres_values_bytes_at(step.rows, 0, 0), entries, count)) {
        (void)why_set(&link->why,
                      RC_IO,
                      "the table %s was replaced",
                      topic->names[POSTGRES_HEAD]);
        return POSTGRES_FAILED;
    }
    return outcome;
}

enum postgres_outcome postgres_log_find(const struct postgres_topic *topic,
                                        struct postgres_link *link,
                                        uint32_t partition,
                                        uint64_t time_ms,
                                        uint64_t *ret)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, find_sql)};
    enum postgres_outcome outcome;

    postgres_values_number(&step.values, partition);
    postgres_values_number(&step.values, smaller(time_ms, TIME_MS_MAX));
    outcome = postgres_link_run(link, &step);
    *ret = outcome == POSTGRES_DONE ? postgres_values_number_at(step.rows, 0, 0)
                                    : 0;
    return outcome;
}

void postgres_log_trim(struct postgres_topic *topic, struct postgres_link *link)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.lock_ms = TRIM_LOCK_MS};
    enum postgres_outcome outcome;

    if (engine_program_now_ms() < topic->trim_at_ms) {
        return;
    }
    step.sql = postgres_topic_sql(topic, trim_sql);
    postgres_values_number(&step.values, topic->oids[POSTGRES_HEAD]);
    postgres_values_number(&step.values, topic->oids[POSTGRES_LOG]);
    outcome = postgres_link_run(link, &step);
    if (outcome != POSTGRES_DONE) {
        engine_program_tell(ENGINE_FRAME_TROUBLE,
                            "weir cannot trim the table %s: %s",
                            topic->names[POSTGRES_LOG],
                            link->why.text);
    }
    if (outcome != POSTGRES_DONE ||
        postgres_values_number_at(step.rows, 0, 0) == 0) {
        topic->trim_at_ms = engine_program_now_ms() + TRIM_PERIOD_MS;
    }
}
