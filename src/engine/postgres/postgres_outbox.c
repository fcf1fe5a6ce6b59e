/* SPDX-License-Identifier: Apache-2.0 */
/* A row that commits late is simply still there at the next move, whatever its
 * ID. A move takes the lowest IDs that it sees, and whoever sees a transaction
 * also sees those that ended before it began, so their order is kept. It
 * deletes rows by their addresses, because IDs need not be unique or present.
 *
 * The statement's snapshot may be older than its locks. That is harmless: a
 * locked head row has its newest value, and DELETE skips what another move has
 * taken meanwhile.
 *
 * A failover can lose a move and keep its rows, which are then moved again. So
 * a row's identity becomes its idempotency key, by which nodes of any release
 * hide the repeat. The last header of a name counts, so a row's own key wins.
 */
#include "src/engine/postgres/postgres_outbox.h"

#include "base/cleanup.h"
#include "proto/engine/engine_record.h"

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

/* The table is still the one whose columns weir has looked up. */
#define KNOWN                                        \
    "(SELECT to_regclass($3::text) = $1::int8::oid " \
    "AND " POSTGRES_COLUMNS_SIGNATURE " = $4::int8)"

/* With `publish`, cells expect a channel where source_rules_key() puts it,
 * whatever the row says. $5 is source.segments then, and else 0. */
#define ROUTING_KEY                                                        \
    "CASE WHEN $5::int8 > 0 THEN '/' || array_to_string((string_to_array(" \
    " btrim(coalesce(nullif(f.channel, ''), (SELECT value"                 \
    "  FROM jsonb_each_text(f.headers) WHERE lower(key) = 'weir-channel'"  \
    "  LIMIT 1)), '/'), '/'))[1:$5], '/')"                                 \
    " ELSE coalesce(nullif(f.key, ''), f.channel) END"

#define BEFORE_DELETE "tgtype & 11 = 11"

/* The outbox is read only in the first part, where no other part's name can
 * hide it. */
#define MOVE(locking)                                                         \
    "WITH oldest AS MATERIALIZED ("                                           \
    " SELECT o.tableoid AS relation, o.ctid AS address, f.partition,"         \
    "  row_number() OVER w AS place, sum(@bytes) OVER w AS bytes,"            \
    "  CASE WHEN $2::int8 > 1 THEN textsend(left(coalesce(" ROUTING_KEY ","   \
    "   ''), 4096)) || int4send(0) END AS padded"                             \
    " FROM (SELECT o.tableoid, o.ctid, o.* FROM @only @outbox o WHERE " KNOWN \
    "  ORDER BY @order LIMIT 4096) o, LATERAL (SELECT @fields) f"             \
    " WINDOW w AS (ROWS UNBOUNDED PRECEDING)),"                               \
    "routed AS MATERIALIZED ("                                                \
    " SELECT relation, address, place, CASE WHEN $2 = 1 THEN 0"               \
    "  WHEN partition IS NOT NULL AND $5 = 0 THEN (partition % $2 + $2) % $2" \
    "  ELSE " MURMUR2 " END::int4 AS partition"                               \
    " FROM oldest WHERE place = 1 OR coalesce(bytes, 0) <= 8 << 20),"         \
    "locked AS MATERIALIZED ("                                                \
    " SELECT partition, last FROM @head"                                      \
    " WHERE partition = ANY (ARRAY(SELECT partition FROM routed))"            \
    " ORDER BY partition " locking "),"                                       \
    "taken AS MATERIALIZED ("                                                 \
    " SELECT * FROM routed JOIN locked USING (partition)),"                   \
    "moved AS ("                                                              \
    " DELETE FROM @only @outbox o USING taken t"                              \
    " WHERE o.ctid = ANY (ARRAY(SELECT address FROM taken))"                  \
    " AND o.ctid = t.address AND o.tableoid = t.relation"                     \
    " RETURNING t.partition AS target, t.last, t.place, @fields,"             \
    "  @identity AS identity),"                                               \
    "stored AS ("                                                             \
    " INSERT INTO @log (partition, number, channel, key, headers, payload)"   \
    " SELECT target,"                                                         \
    "  last + row_number() OVER (PARTITION BY target ORDER BY place),"        \
    "  channel, textsend(key),"                                               \
    "  ARRAY[textsend('" ENGINE_RECORD_IDEMPOTENCY "'), textsend(identity)]"  \
    "  || CASE WHEN headers <> '{}' THEN ARRAY("                              \
    "   SELECT textsend(unnest(ARRAY[h.key, h.value]))"                       \
    "   FROM jsonb_each_text(headers) h WHERE h.value IS NOT NULL) END,"      \
    "  textsend(coalesce(payload, ''))"                                       \
    " FROM moved RETURNING partition, number),"                               \
    "raised AS ("                                                             \
    " UPDATE @head h SET last = s.last"                                       \
    " FROM (SELECT partition, max(number) AS last FROM stored GROUP BY 1) s"  \
    " WHERE h.partition = s.partition"                                        \
    " AND h.partition = ANY (ARRAY(SELECT partition FROM locked)))"           \
    "SELECT " KNOWN ", count(*) < 4096"                                       \
    " AND count(*) = (SELECT count(*) FROM taken),"                           \
    " EXISTS (TABLE taken) AND NOT EXISTS (TABLE stored) AND EXISTS ("        \
    "  SELECT FROM pg_trigger WHERE tgrelid = $1::oid AND " BEFORE_DELETE ")" \
    " FROM oldest"

enum postgres_outcome postgres_outbox_move(const struct postgres_topic *topic,
                                           struct postgres_link *link,
                                           struct postgres_move *move)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {
        .sql = postgres_topic_sql(topic,
                                  move->wait ? MOVE("FOR UPDATE")
                                             : MOVE("FOR UPDATE SKIP LOCKED")),
        .lock_ms = LOCK_MS,
        .extra_ms = move->oldest_bytes / BYTES_PER_MS,
        .hash_joins = true};
    enum postgres_outcome outcome;

    postgres_values_number(&step.values, topic->oids[POSTGRES_OUTBOX]);
    postgres_values_number(&step.values, topic->partition_count);
    postgres_values_text(&step.values, topic->names[POSTGRES_OUTBOX]);
    postgres_values_number(&step.values, topic->columns.signature);
    postgres_values_number(&step.values, topic->outbox->segments);
    outcome = postgres_link_run(link, &step);
    if (outcome == POSTGRES_DONE) {
        move->altered = postgres_values_number_at(step.rows, 0, 0) == 0;
        move->complete =
            !move->altered && postgres_values_number_at(step.rows, 0, 1) != 0;
        move->kept = postgres_values_number_at(step.rows, 0, 2) != 0;
    }
    return outcome;
}
