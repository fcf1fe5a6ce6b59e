/* SPDX-License-Identifier: Apache-2.0 */
/* The tables are created in one transaction. Of several nodes that race, one
 * succeeds, and the others get a conflict and look again. */
#include "src/engine/postgres/postgres_topic.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/engine/common/engine_program.h"

#include <inttypes.h>

#define IDENTIFIER_BYTES_MAX 63 /* PostgreSQL cuts longer ones silently */
#define TABLE_BYTES_MAX (IDENTIFIER_BYTES_MAX - 5)
#define SQL_BYTES_MAX POSTGRES_COLUMNS_SQL_BYTES_MAX
#define FORMAT 1 /* as in outbox.sql */
#define OPEN_ATTEMPTS 3
#define CREATE_LOCK_MS 1000
#define ALTER_LOCK_MS 200 /* the application's inserts wait meanwhile */

static const uint8_t script[] = {
#include "src/engine/postgres/outbox.inc"
    0};

static const struct {
    const char *mark;
    const char *suffix;
    const char *columns; /* that it must have, as inspect_sql lists them */
} tables[POSTGRES_TABLES] = {
    {"@outbox", "", ""},
    {"@log",
     "_log",
     "channel text,headers bytea[],key bytea,number bigint,"
     "partition integer,payload bytea,time timestamp with time zone,"
     "unique_key text"},
    {"@head", "_head", "last bigint,partition integer,retention interval"},
};

enum { OID, PARTITIONED, DURABLE, COMPLETE, INDEXED, THEIR_FORMAT };

/* An unlogged table is emptied by a crash. Only the outbox, which has no fixed
 * columns, may be partitioned. */
static const char inspect_sql[] =
    "SELECT c.oid, c.relkind = 'p', c.relpersistence = 'p'"
    "  AND (c.relkind = 'r' OR c.relkind = 'p' AND t.columns IS NULL),"
    " ARRAY(SELECT attname || ' ' || format_type(atttypid, NULL)"
    "  FROM pg_attribute WHERE attrelid = c.oid AND NOT attisdropped)"
    "  @> string_to_array(coalesce(t.columns, ''), ','),"
    " EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid),"
    " substring(obj_description(c.oid, 'pg_class')"
    "  FROM '^weir format ([0-9]{1,9})')::bigint"
    " FROM unnest($1::text[], $2::text[])"
    "  WITH ORDINALITY t(name, columns, place)"
    " LEFT JOIN pg_class c ON c.oid = to_regclass(t.name) ORDER BY place";

static const char count_sql[] =
    "SELECT count(*), min(partition) = 0 AND max(partition) = count(*) - 1"
    " FROM @head";

/* Whether the table $1 has weir's constraint for another source than that of
 * the condition $2, and whether it has the one that refuses removals.
 * PostgreSQL rewrites a condition, but keeps its string constants in order. */
static const char outdated_sql[] =
    "SELECT bool_or(conname = 'channel_is_valid'"
    "  AND def LIKE 'COALESCE(%[^/]{51}''::text)), false)'"
    "  AND (SELECT count(DISTINCT ARRAY(SELECT m[1] FROM regexp_matches("
    "   replace(sql, chr(92), ''), $q$'[^']*'$q$, 'g') m)) > 1"
    "   FROM unnest(ARRAY[def, $2::text]) sql)),"
    " bool_or(conname = 'payload_is_json' AND def ~"
    "  '^.CASE concat.*THEN false[[:space:]]+ELSE [^ ]+ IS NOT NULL..END$')"
    " FROM pg_constraint, pg_get_expr(conbin, conrelid) def"
    " WHERE conrelid = $1::int8::oid";

/* For the columns of outdated_sql. The constraint on channels is not replaced:
 * other nodes, cells or namespaces may still use the earlier settings. */
static const char *const relax_sql[] = {
    "ALTER TABLE @outbox DROP CONSTRAINT IF EXISTS channel_is_valid",
    "ALTER TABLE @outbox DROP CONSTRAINT payload_is_json, ADD CONSTRAINT"
    " payload_is_json CHECK (concat(payload) = '' OR"
    " nullif(concat(payload), '')::json IS NOT NULL) NOT VALID"};

static bool is_identifier(struct bytes name, size_t bytes_max)
{
    for (size_t i = 0; i < name.len; i++) {
        if (name.data[i] < ' ' || name.data[i] == '.') {
            return false;
        }
    }
    return name.len > 0 && name.len <= bytes_max && text_utf8_valid(name);
}

int postgres_topic_init(struct postgres_topic *topic,
                        struct bytes name,
                        struct why *why)
{
    bool qualified = bytes_contain_text(name, ".");
    struct bytes schema = {0};

    *topic = (struct postgres_topic){0};
    if ((qualified && !(bytes_split(&name, '.', &schema) &&
                        is_identifier(schema, IDENTIFIER_BYTES_MAX))) ||
        !is_identifier(name, TABLE_BYTES_MAX)) {
        return why_set(why, RC_MALFORMED, POSTGRES_TOPIC_RULE);
    }
    for (size_t i = 0; i < POSTGRES_TABLES; i++) {
        CLEANUP(buffer_done) struct buffer text = {.cap = SQL_BYTES_MAX};

        if (qualified) {
            postgres_columns_put_name(&text, schema, "");
            buffer_u8(&text, '.');
        }
        postgres_columns_put_name(&text, name, tables[i].suffix);
        topic->names[i] = texts_string(buffer_view(&text));
    }
    return 0;
}

void postgres_topic_done(struct postgres_topic *topic)
{
    for (size_t i = 0; i < POSTGRES_TABLES; i++) {
        free(topic->names[i]);
    }
    postgres_columns_done(&topic->columns);
}

/* One pass, because a name may itself contain a mark. */
static char *expand(const struct postgres_topic *topic,
                    const struct postgres_shape *shape,
                    const char *sql)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = SQL_BYTES_MAX};
    struct bytes rest = bytes_text(sql);
    struct bytes plain;
    const struct engine_outbox unknown = {0};
    const struct engine_outbox *outbox =
        topic->outbox != NULL ? topic->outbox : &unknown;

    while (bytes_take(&rest, strcspn((const char *)rest.data, "@"), &plain)) {
        size_t i = 0;

        buffer_append(&out, plain);
        while (i < POSTGRES_TABLES &&
               !text_take_prefix(&rest, tables[i].mark)) {
            i++;
        }
        if (i < POSTGRES_TABLES) {
            buffer_text(&out, topic->names[i]);
        } else if (text_take_prefix(&rest, "@only")) {
            buffer_text(&out, topic->partitioned ? "" : "ONLY");
        } else if (text_take_prefix(&rest, "@fields")) {
            buffer_text(&out, topic->columns.fields);
        } else if (text_take_prefix(&rest, "@identity")) {
            buffer_text(&out, topic->columns.identity);
        } else if (text_take_prefix(&rest, "@bytes")) {
            buffer_text(&out, topic->columns.bytes);
        } else if (text_take_prefix(&rest, "@order")) {
            buffer_text(&out, topic->columns.order);
        } else if (text_take_prefix(&rest, "@constraints")) {
            if (shape->unconstrained) {
                rest = bytes_text(strstr((const char *)rest.data, "@end"));
            }
        } else if (text_take_prefix(&rest, "@end")) {
            continue;
        } else if (text_take_prefix(&rest, "@channel")) {
            postgres_columns_put_check(&out, outbox);
        } else if (text_take_prefix(&rest, "@removals")) {
            buffer_text(&out, outbox->latest ? "true" : "false");
        } else if (text_take_prefix(&rest, "@partitions")) {
            buffer_decimal(&out, larger(shape->partition_count, 1));
        } else if (!text_take_prefix(&rest, "@retention")) {
            break;
        } else if (shape->retention_ms == 0) {
            buffer_text(&out, "NULL");
        } else {
            buffer_printf(
                &out, "interval '%" PRIu64 " ms'", shape->retention_ms);
        }
    }
    check(rest.len == 0 && !out.overflowed);
    return texts_string(buffer_view(&out));
}

char *postgres_topic_sql(const struct postgres_topic *topic, const char *sql)
{
    return expand(topic, &(struct postgres_shape){0}, sql);
}

char *postgres_topic_script(const struct postgres_topic *topic,
                            const struct postgres_shape *shape)
{
    return expand(topic, shape, (const char *)script);
}

static enum postgres_outcome create_tables(const struct postgres_topic *topic,
                                           struct postgres_link *link,
                                           const struct postgres_shape *shape)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.lock_ms = CREATE_LOCK_MS};
    AUTO_FREE char *statements = postgres_topic_script(topic, shape);
    CLEANUP(buffer_done) struct buffer sql = {.cap = 2 * SQL_BYTES_MAX};
    enum postgres_outcome outcome;

    buffer_text(&sql, "DO E'BEGIN\n");
    for (const char *at = statements; *at != '\0'; at++) {
        if (*at == '\'' || *at == '\\') {
            buffer_u8(&sql, (uint8_t)*at);
        }
        buffer_u8(&sql, (uint8_t)*at);
    }
    buffer_text(&sql, "END'");
    step.sql = texts_string(buffer_view(&sql));
    outcome = postgres_link_run(link, &step);
    if (outcome != POSTGRES_DONE) {
        (void)why_wrap(&link->why,
                       RC_IO,
                       "weir cannot create the missing tables of %s "
                       "(weir-postgres --sql prints the statements)",
                       topic->names[POSTGRES_OUTBOX]);
    } else {
        engine_program_tell(ENGINE_FRAME_CREATED,
                            "the tables of the topic %s",
                            topic->names[POSTGRES_OUTBOX]);
    }
    return outcome;
}

/* NULL: weir can use the table. */
static const char *table_fault(const PGresult *rows, int table)
{
    if (postgres_values_number_at(rows, table, OID) == 0) {
        return "is missing";
    }
    if (postgres_values_number_at(rows, table, DURABLE) == 0) {
        return "is unlogged or not an ordinary table, so weir leaves it alone";
    }
    if (postgres_values_number_at(rows, table, COMPLETE) == 0) {
        return "exists but is not weir's, so weir leaves it alone; choose "
               "another topic, or compare it with weir-postgres --sql";
    }

    /* A dump has the keys after all rows. Before then the log is incomplete,
     * and its missing records would look trimmed. */
    if (table == POSTGRES_LOG &&
        postgres_values_number_at(rows, table, INDEXED) == 0) {
        return "has no primary key; if it is being restored, weir continues "
               "when that is done";
    }
    return NULL;
}

/* POSTGRES_CONFLICT: weir cannot use all tables. `ret_creatable`: the reason is
 * that the log and the head are missing. */
static enum postgres_outcome inspect(struct postgres_topic *topic,
                                     struct postgres_link *link,
                                     bool *ret_creatable)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = alloc_text(inspect_sql)};
    struct buffer *names = postgres_values_array(&step.values, POSTGRES_TEXT);
    struct buffer *columns = postgres_values_array(&step.values, POSTGRES_TEXT);
    enum postgres_outcome outcome;
    uint64_t format;

    for (size_t i = 0; i < POSTGRES_TABLES; i++) {
        postgres_values_push_bytes(names, bytes_text(topic->names[i]));
        postgres_values_push_bytes(columns, bytes_text(tables[i].columns));
    }
    outcome = postgres_link_run(link, &step);
    *ret_creatable = false;
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    for (int i = 0; i < POSTGRES_TABLES; i++) {
        topic->oids[i] = postgres_values_number_at(step.rows, i, OID);
    }
    topic->partitioned =
        postgres_values_number_at(step.rows, POSTGRES_OUTBOX, PARTITIONED) != 0;
    format = postgres_values_number_at(step.rows, POSTGRES_HEAD, THEIR_FORMAT);
    if (format > FORMAT) {
        (void)why_set(&link->why,
                      RC_IO,
                      "the table %s has the newer format %" PRIu64
                      ", so weir leaves it alone; upgrade weir-postgres",
                      topic->names[POSTGRES_HEAD],
                      format);
        return POSTGRES_FAILED;
    }
    for (int i = 0; i < POSTGRES_TABLES; i++) {
        const char *fault = table_fault(step.rows, i);

        if (fault != NULL) {
            *ret_creatable = topic->oids[i] == 0 &&
                             topic->oids[POSTGRES_LOG] == 0 &&
                             topic->oids[POSTGRES_HEAD] == 0;
            (void)why_set(
                &link->why, RC_IO, "the table %s %s", topic->names[i], fault);
            return POSTGRES_CONFLICT;
        }
    }
    return POSTGRES_DONE;
}

enum postgres_outcome postgres_topic_find_columns(struct postgres_topic *topic,
                                                  struct postgres_link *link)
{
    enum postgres_outcome outcome =
        postgres_columns_find(&topic->columns,
                              link,
                              topic->oids[POSTGRES_OUTBOX],
                              topic->outbox,
                              topic->oids[POSTGRES_HEAD] == 0);

    if (outcome == POSTGRES_FAILED) {
        (void)why_wrap(&link->why,
                       RC_IO,
                       "weir leaves the table %s alone",
                       topic->names[POSTGRES_OUTBOX]);
    }
    return outcome;
}

static enum postgres_outcome alter(const struct postgres_topic *topic,
                                   struct postgres_link *link,
                                   const char *sql)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, sql),
                                 .lock_ms = ALTER_LOCK_MS};
    enum postgres_outcome outcome = postgres_link_run(link, &step);

    if (outcome == POSTGRES_DONE) {
        engine_program_tell(ENGINE_FRAME_WARNING,
                            "a constraint for other settings would refuse good "
                            "rows, so weir ran %s",
                            step.sql);
    } else {
        (void)why_wrap(&link->why,
                       RC_IO,
                       "a constraint for other settings refuses good rows, and "
                       "weir cannot run %s",
                       step.sql);
    }
    return outcome;
}

enum postgres_outcome postgres_topic_relax(const struct postgres_topic *topic,
                                           struct postgres_link *link)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = alloc_text(outdated_sql)};
    AUTO_FREE char *wanted = postgres_topic_sql(topic, "@channel");
    const bool applies[] = {topic->outbox->name_space != NULL,
                            topic->outbox->latest};
    enum postgres_outcome outcome;

    postgres_values_number(&step.values, topic->oids[POSTGRES_OUTBOX]);
    postgres_values_text(&step.values, wanted);
    outcome = postgres_link_run(link, &step);
    for (int i = 0; outcome == POSTGRES_DONE && i < 2; i++) {
        if (applies[i] && postgres_values_number_at(step.rows, 0, i) != 0) {
            outcome = alter(topic, link, relax_sql[i]);
        }
    }
    return outcome;
}

/* The rows may be lasting data, which releases before 0.16.0 left alone. */
static enum postgres_outcome require_empty(const struct postgres_topic *topic,
                                           struct postgres_link *link)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {
        .sql = postgres_topic_sql(topic, "SELECT FROM @outbox LIMIT 1")};
    enum postgres_outcome outcome = postgres_link_run(link, &step);

    if (outcome != POSTGRES_DONE || PQntuples(step.rows) == 0) {
        return outcome;
    }
    (void)why_set(&link->why,
                  RC_IO,
                  "weir leaves the table %s alone: it already has rows; if "
                  "weir may delete them as it reads them, set source.columns, "
                  "such as to [\"payload=payload\"]",
                  topic->names[POSTGRES_OUTBOX]);
    return POSTGRES_FAILED;
}

/* Only a reader can tell whether an existing table is fit to be an outbox. */
static enum postgres_outcome complete_tables(struct postgres_topic *topic,
                                             struct postgres_link *link,
                                             const struct postgres_shape *shape)
{
    bool mapped = topic->outbox != NULL && topic->outbox->columns.count > 0;
    enum postgres_outcome outcome;

    /* A table of weir's shape would make the application's migration fail. */
    if (topic->oids[POSTGRES_OUTBOX] == 0 && mapped) {
        (void)why_wrap(&link->why,
                       RC_IO,
                       "with source.columns, weir does not create the outbox");
        return POSTGRES_FAILED;
    }
    if (topic->oids[POSTGRES_OUTBOX] == 0) {
        return create_tables(topic, link, shape);
    }
    if (topic->outbox == NULL) {
        return POSTGRES_FAILED;
    }
    outcome = mapped ? POSTGRES_DONE : require_empty(topic, link);
    if (outcome == POSTGRES_DONE) {
        outcome = postgres_topic_find_columns(topic, link);
    }
    return outcome == POSTGRES_DONE ? create_tables(topic, link, shape)
                                    : outcome;
}

static enum postgres_outcome count_partitions(struct postgres_topic *topic,
                                              struct postgres_link *link)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = postgres_topic_sql(topic, count_sql)};
    enum postgres_outcome outcome = postgres_link_run(link, &step);
    uint64_t count;

    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    count = postgres_values_number_at(step.rows, 0, 0);
    if (count > POSTGRES_TOPIC_PARTITIONS_MAX ||
        postgres_values_number_at(step.rows, 0, 1) == 0) {
        (void)why_set(&link->why,
                      RC_IO,
                      "the table %s must have 1 to %d rows, with partitions "
                      "that count from 0",
                      topic->names[POSTGRES_HEAD],
                      POSTGRES_TOPIC_PARTITIONS_MAX);
        return POSTGRES_FAILED;
    }
    topic->partition_count = (uint32_t)count;
    return POSTGRES_DONE;
}

enum postgres_outcome postgres_topic_open(struct postgres_topic *topic,
                                          struct postgres_link *link,
                                          const struct postgres_shape *create)
{
    topic->partition_count = 0;
    for (int i = 0; i < OPEN_ATTEMPTS; i++) {
        bool creatable;
        enum postgres_outcome outcome = inspect(topic, link, &creatable);

        if (outcome == POSTGRES_DONE) {
            if (topic->outbox != NULL) {
                outcome = postgres_topic_find_columns(topic, link);
            }
            return outcome == POSTGRES_DONE ? count_partitions(topic, link)
                                            : outcome;
        }
        if (creatable && create != NULL) {
            outcome = complete_tables(topic, link, create);
        }
        if (outcome != POSTGRES_DONE && outcome != POSTGRES_CONFLICT) {
            return outcome == POSTGRES_REJECTED ? POSTGRES_FAILED : outcome;
        }
    }
    return POSTGRES_FAILED;
}
