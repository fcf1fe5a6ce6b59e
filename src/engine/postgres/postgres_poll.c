/* SPDX-License-Identifier: Apache-2.0 */
/* A probe notices new records in the log at once. For the outbox it has only
 * the server's count of inserts, which a busy session updates once a second,
 * so polls continue at a slower pace while anything commits in the database. */
#include "src/engine/postgres/postgres_poll.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"

/* A poll that reads more pages is costly. */
#define CHEAP_PAGES 100
#define CHEAP_PAGES_PER_PARTITION 4
#define COSTLY_PAUSE_MS_MAX 5000 /* else a millisecond for each page */

enum {
    SAME_TABLES,
    OLDEST,
    OLDEST_BYTES,
    PARTITION,
    LAST,
    FIRST,
    PAGES,
};

enum { SNAPSHOT, INSERTS, LOG_CHANGED };

/* A running count. An outbox may be a partitioned table. */
#define PAGES_READ                                                   \
    "(SELECT sum(pg_stat_get_xact_blocks_fetched(relid))::int8"      \
    " FROM (SELECT relid::oid FROM pg_partition_tree($2::int8::oid)" \
    "  UNION ALL VALUES ($2::oid), ($4::int8::oid), ($5::int8::oid)) r)"

/* The row of the last partition has the pages that the statement has read. */
static const char poll_sql[] =
    "SELECT t.same, hashtextextended(o.ctid::text || o.xmin::text, 0), @bytes,"
    " h.partition, h.last,"
    " CASE WHEN $7::int8 = 1 THEN coalesce((SELECT min(number) FROM @log l"
    "  WHERE l.partition = h.partition), h.last + 1) END,"
    " CASE WHEN $7 = 1 AND h.partition + 1 = $6::int8"
    "  THEN " PAGES_READ " - t.pages END"
    " FROM (SELECT CASE WHEN $7::int8 = 1 THEN " PAGES_READ " END,"
    "  to_regclass($1::text) = $2::oid AND to_regclass($3::text) = $4::oid"
    "  AND (SELECT tableoid = $5::oid AND partition + 1 = $6::int8"
    "   FROM @head ORDER BY partition DESC LIMIT 1) OFFSET 0) t(pages, same)"
    " LEFT JOIN (SELECT o.ctid, o.xmin, o.* FROM @only @outbox o"
    "  ORDER BY @order LIMIT 1) o ON true"
    " LEFT JOIN @head h ON h.partition = ANY ($8::int8[])";

/* The snapshot changes whenever a transaction that has written ends. */
static const char probe_sql[] =
    "SELECT hashtextextended(txid_current_snapshot()::text, 0),"
    " (SELECT sum(pg_stat_get_tuples_inserted(relid))::int8"
    "  FROM (SELECT relid::oid FROM pg_partition_tree($1::int8::oid)"
    "   UNION ALL VALUES ($1::oid)) r),"
    " EXISTS (SELECT FROM unnest($2::int8[], $3::int8[])"
    "  WITH ORDINALITY b(low, high, place)"
    "  WHERE (SELECT true FROM @log l WHERE l.partition = b.place - 1"
    "   AND l.number > b.high LIMIT 1)"
    "  OR b.low <= b.high AND (SELECT true FROM @log l"
    "   WHERE l.partition = b.place - 1 AND l.number = b.low LIMIT 1) IS NULL)";

static void take_head(struct postgres_poll *poll, const PGresult *rows, int row)
{
    uint32_t p = (uint32_t)postgres_values_number_at(rows, row, PARTITION) %
                 POSTGRES_TOPIC_PARTITIONS_MAX;
    uint64_t last = postgres_values_number_at(rows, row, LAST);

    if (last != poll->lasts[p]) {
        poll->active_ms = poll->polled_ms;
    }
    poll->lasts[p] = last;
    poll->firsts[p] = postgres_values_number_at(rows, row, FIRST);
    if (!PQgetisnull(rows, row, PAGES)) {
        poll->pages = postgres_values_number_at(rows, row, PAGES);
    }
}

static enum postgres_outcome poll_tables(struct postgres_poll *poll,
                                         const struct postgres_fetch *fetch,
                                         const struct postgres_topic *topic,
                                         struct postgres_link *link,
                                         bool all_bounds)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, poll_sql)};
    struct buffer *partitions;
    enum postgres_outcome outcome;

    for (size_t i = POSTGRES_OUTBOX; i <= POSTGRES_LOG; i++) {
        postgres_values_text(&step.values, topic->names[i]);
        postgres_values_number(&step.values, topic->oids[i]);
    }
    postgres_values_number(&step.values, topic->oids[POSTGRES_HEAD]);
    postgres_values_number(&step.values, topic->partition_count);
    postgres_values_number(&step.values, all_bounds);
    partitions = postgres_values_array(&step.values, POSTGRES_BIGINT);
    for (uint32_t p = 0; p < topic->partition_count; p++) {
        if (all_bounds || fetch->reads[p].active) {
            postgres_values_push_number(partitions, p);
        }
    }
    outcome = postgres_link_run(link, &step);
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    if (postgres_values_number_at(step.rows, 0, SAME_TABLES) == 0) {
        (void)why_set(&link->why,
                      RC_IO,
                      "the tables of %s were replaced",
                      topic->names[POSTGRES_OUTBOX]);
        return POSTGRES_FAILED;
    }
    poll->polled_ms = engine_program_now_ms();
    poll->outbox_filled = !PQgetisnull(step.rows, 0, OLDEST);
    poll->oldest = postgres_values_number_at(step.rows, 0, OLDEST);
    poll->oldest_bytes = postgres_values_number_at(step.rows, 0, OLDEST_BYTES);
    poll->active_ms = poll->outbox_filled ? poll->polled_ms : poll->active_ms;
    for (int i = 0; i < PQntuples(step.rows); i++) {
        if (!PQgetisnull(step.rows, i, PARTITION)) {
            take_head(poll, step.rows, i);
        }
    }
    return POSTGRES_DONE;
}

/* The pause between polls that their cost calls for. It grows with the idle
 * time, so that a steady flow of rows is not delayed. */
static uint64_t costly_pause_ms(const struct postgres_poll *poll,
                                const struct postgres_topic *topic)
{
    uint64_t cheap = CHEAP_PAGES + CHEAP_PAGES_PER_PARTITION *
                                       (uint64_t)topic->partition_count;
    uint64_t idle_ms = engine_program_now_ms() - poll->active_ms;

    return poll->pages <= cheap || poll->outbox_filled
               ? 0
               : smaller(smaller(poll->pages, idle_ms / 2),
                         COSTLY_PAUSE_MS_MAX);
}

static enum postgres_outcome probe(struct postgres_poll *poll,
                                   const struct postgres_topic *topic,
                                   struct postgres_link *link,
                                   bool overdue,
                                   bool *ret_needed)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, probe_sql)};
    struct buffer *firsts;
    struct buffer *lasts;
    enum postgres_outcome outcome;
    uint64_t snapshot;
    uint64_t inserts;

    postgres_values_number(&step.values, topic->oids[POSTGRES_OUTBOX]);
    firsts = postgres_values_array(&step.values, POSTGRES_BIGINT);
    lasts = postgres_values_array(&step.values, POSTGRES_BIGINT);
    for (uint32_t p = 0; p < topic->partition_count; p++) {
        postgres_values_push_number(firsts, poll->firsts[p]);
        postgres_values_push_number(lasts, poll->lasts[p]);
    }
    outcome = postgres_link_run(link, &step);
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    snapshot = postgres_values_number_at(step.rows, 0, SNAPSHOT);
    inserts = postgres_values_number_at(step.rows, 0, INSERTS);
    *ret_needed = !poll->probed ||
                  (snapshot != poll->snapshot &&
                   (overdue || inserts != poll->inserts ||
                    postgres_values_number_at(step.rows, 0, LOG_CHANGED) != 0));
    if (*ret_needed) {
        poll->snapshot = snapshot;
        poll->inserts = inserts;
    }
    return POSTGRES_DONE;
}

static void update_reads(const struct postgres_poll *poll,
                         struct postgres_fetch *fetch,
                         uint32_t partition_count)
{
    for (uint32_t p = 0; p < partition_count; p++) {
        struct postgres_read *read = &fetch->reads[p];

        if (poll->lasts[p] < read->last) {
            postgres_fetch_end(fetch, p, "the log table was set back");
        } else if (read->next > poll->lasts[p] + 1) {
            postgres_fetch_end(fetch, p, "the position is beyond the end");
        }
        read->last = poll->lasts[p];
    }
}

enum postgres_outcome postgres_poll_run(struct postgres_poll *poll,
                                        struct postgres_fetch *fetch,
                                        const struct postgres_topic *topic,
                                        struct postgres_link *link,
                                        bool all_bounds)
{
    uint64_t pause_ms = costly_pause_ms(poll, topic);
    bool probing = pause_ms > POSTGRES_POLL_MS_MAX;
    enum postgres_outcome outcome = POSTGRES_DONE;
    bool needed = true;

    if (probing) {
        outcome = probe(poll,
                        topic,
                        link,
                        engine_program_now_ms() >= poll->polled_ms + pause_ms,
                        &needed);
    }
    if (outcome == POSTGRES_DONE && needed) {
        outcome = poll_tables(poll, fetch, topic, link, all_bounds || probing);
    }
    poll->probed = probing && outcome == POSTGRES_DONE;
    if (outcome == POSTGRES_DONE) {
        update_reads(poll, fetch, topic->partition_count);
    }
    return outcome;
}
