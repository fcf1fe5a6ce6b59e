/* SPDX-License-Identifier: Apache-2.0 */
/* A row that commits late is simply still there at the next move, whatever its
 * ID. A move takes the lowest IDs that it sees, and whoever sees a transaction
 * also sees those that ended before it began, so their order is kept.
 *
 * The statement's snapshot may be older than its locks. That is harmless: a
 * locked head row has its newest value, and DELETE skips what another move has
 * taken meanwhile. */
#include "src/engine/postgres/postgres_outbox.h"

#include "base/cleanup.h"

#define LOCK_MS 200
#define BYTES_PER_MS 5000 /* a huge row gets the time that it needs */

/* engine_record_partition() of `padded`, which is the key and four zeros. */
#define TIMES_FACTOR " * 1540483477 & 4294967295"
#define WORD                                                 \
    "(get_byte(padded, at) + get_byte(padded, at + 1) * 256" \
    " + get_byte(padded, at + 2) * 65536"                    \
    " + get_byte(padded, at + 3) * 16777216::int8)"
#define MURMUR2                                                           \
    "(WITH RECURSIVE state(at, hash) AS ("                                \
    "  SELECT 0, 2538058380 # (length(padded) - 4)"                       \
    "  UNION ALL SELECT at + 4, (hash" TIMES_FACTOR ")"                   \
    "   # ((word # (word >> 24))" TIMES_FACTOR ")"                        \
    "  FROM state, LATERAL (SELECT " WORD TIMES_FACTOR ") w(word)"        \
    "  WHERE at + 8 <= length(padded))"                                   \
    " SELECT ((mixed # (mixed >> 15)) & 2147483647) % $2 FROM state,"     \
    "  LATERAL (SELECT CASE WHEN at + 4 = length(padded) THEN hash"       \
    "   ELSE (hash # " WORD ")" TIMES_FACTOR " END) t(whole),"            \
    "  LATERAL (SELECT (whole # (whole >> 13))" TIMES_FACTOR ") m(mixed)" \
    " WHERE at + 8 > length(padded))"

/* The outbox is read only in the first part, where no other part's name can
 * hide it. */
#define MOVE(locking)                                                        \
    "WITH oldest AS MATERIALIZED ("                                          \
    " SELECT id, partition, row_number() OVER w AS place,"                   \
    "  sum(octet_length(payload)) OVER w AS bytes,"                          \
    "  CASE WHEN $2::int8 > 1 THEN textsend(left(coalesce(nullif(key, ''),"  \
    "   channel, ''), 4096)) || int4send(0) END AS padded"                   \
    " FROM (SELECT * FROM @outbox WHERE tableoid = $1::int8::oid"            \
    "  ORDER BY id LIMIT 4096) o WINDOW w AS (ORDER BY id)),"                \
    "routed AS MATERIALIZED ("                                               \
    " SELECT id, CASE WHEN $2 = 1 THEN 0"                                    \
    "  WHEN partition IS NOT NULL THEN (partition % $2 + $2) % $2"           \
    "  ELSE " MURMUR2 " END::int4 AS partition"                              \
    " FROM oldest WHERE place = 1 OR bytes <= 8 << 20),"                     \
    "locked AS MATERIALIZED ("                                               \
    " SELECT partition, last FROM @head"                                     \
    " WHERE partition = ANY (ARRAY(SELECT partition FROM routed))"           \
    " ORDER BY partition " locking "),"                                      \
    "taken AS MATERIALIZED ("                                                \
    " SELECT * FROM routed JOIN locked USING (partition)),"                  \
    "moved AS ("                                                             \
    " DELETE FROM @outbox WHERE id = ANY (ARRAY(SELECT id FROM taken))"      \
    " RETURNING id, channel, key, headers, payload),"                        \
    "stored AS ("                                                            \
    " INSERT INTO @log (partition, number, channel, key, headers, payload)"  \
    " SELECT partition,"                                                     \
    "  last + row_number() OVER (PARTITION BY partition ORDER BY id),"       \
    "  channel, textsend(key),"                                              \
    "  CASE WHEN jsonb_typeof(headers) = 'object' THEN ARRAY("               \
    "   SELECT textsend(unnest(ARRAY[h.key, h.value]))"                      \
    "   FROM jsonb_each_text(headers) h WHERE h.value IS NOT NULL) END,"     \
    "  textsend(coalesce(payload, ''))"                                      \
    " FROM moved JOIN taken USING (id) RETURNING partition, number)"         \
    "UPDATE @head h SET last = s.last"                                       \
    " FROM (SELECT partition, max(number) AS last FROM stored GROUP BY 1) s" \
    " WHERE h.partition = s.partition"                                       \
    " AND h.partition = ANY (ARRAY(SELECT partition FROM locked))"

enum postgres_outcome postgres_outbox_move(const struct postgres_topic *topic,
                                           struct postgres_link *link,
                                           bool wait,
                                           uint64_t oldest_bytes)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {
        .sql = postgres_topic_sql(
            topic, wait ? MOVE("FOR UPDATE") : MOVE("FOR UPDATE SKIP LOCKED")),
        .lock_ms = LOCK_MS,
        .extra_ms = oldest_bytes / BYTES_PER_MS,
        .hash_joins = true};

    postgres_values_number(&step.values, topic->oids[POSTGRES_OUTBOX]);
    postgres_values_number(&step.values, topic->partition_count);
    return postgres_link_run(link, &step);
}
