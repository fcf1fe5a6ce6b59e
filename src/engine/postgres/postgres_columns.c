/* SPDX-License-Identifier: Apache-2.0 */
/* A moved row is gone from the outbox. So whatever would make weir misread all
 * rows of a table is refused here, before the first move. */
#include "src/engine/postgres/postgres_columns.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/engine/engine_record.h"

#define FIELDS ENGINE_OUTBOX_HEADER
#define PATTERN_BYTES_MAX 16384
#define SEGMENT "[A-Za-z0-9-]+"

/* Transaction IDs are assigned at the first write, and command IDs count a
 * transaction's statements. */
#define WRITE_ORDER "age(o.xmin) DESC, o.cmin::text::int8, o.ctid"

enum { NAME, KIND, TYPE, SIGNATURE, REFERENCED, IDENTITY };

/* Kinds of types. */
enum { ABSENT, INTEGER = 'i', JSON = 'j', STRING = 's' };

static const char columns_sql[] =
    "SELECT attname::text, CASE WHEN base IN (20, 21, 23) THEN 'i'"
    "  WHEN base IN (114, 3802) THEN 'j' WHEN typcategory = 'S' THEN 's'"
    "  ELSE 'o' END, format_type(atttypid, NULL), " POSTGRES_COLUMNS_SIGNATURE
    ", EXISTS (SELECT FROM pg_constraint WHERE confrelid = $1::oid)"
    ", " POSTGRES_COLUMNS_IDENTITY
    " FROM pg_attribute JOIN pg_type t ON t.oid = atttypid,"
    " LATERAL (SELECT coalesce(nullif(typbasetype, 0), t.oid)) b(base)"
    " WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped";

static const struct {
    const char *name;  /* unless source.columns has another */
    const char *kinds; /* that it may have */
    const char *types; /* the same in words */
} defaults[FIELDS + 1] = {
    [ENGINE_OUTBOX_ORDER] = {"id", "iso", "a type that can be sorted"},
    [ENGINE_OUTBOX_CHANNEL] = {"channel", "iso", "text"},
    [ENGINE_OUTBOX_PAYLOAD] = {"payload", "js", "text, json or jsonb"},
    [ENGINE_OUTBOX_KEY] = {"key", "ijso", NULL},
    [ENGINE_OUTBOX_HEADERS] = {"headers", "j", "json or jsonb"},
    [ENGINE_OUTBOX_PARTITION] = {"partition", "i", "an integer"},
    [ENGINE_OUTBOX_HEADER] = {NULL, "ijso", NULL},
};

struct postgres_column {
    struct bytes name;
    char kind;
};

/* A literal or a placeholder of source.channel (source_channel.h). */
struct postgres_part {
    bool literal;
    bool hashed;
    struct bytes word; /* the literal, or such as "header" */
    struct bytes argument;
};

static bool next_part(const char **rest, struct postgres_part *ret)
{
    const char *at = *rest;
    size_t len = strcspn(at, *at == '{' ? "}" : "{");

    *ret = (struct postgres_part){.literal = *at != '{',
                                  .word = bytes_of(at, len)};
    *rest += len + (at[len] == '}');
    if (!ret->literal) {
        ret->argument = bytes_from(ret->word, 1);
        ret->hashed = bytes_ends_with(ret->argument, bytes_text("|segment"));
        ret->argument.len -= ret->hashed ? strlen("|segment") : 0;
        (void)bytes_split(&ret->argument, ':', &ret->word);
    }
    return len > 0;
}

bool postgres_columns_is_pattern(const char *pattern)
{
    bool valid = *pattern != '\0' && strlen(pattern) <= PATTERN_BYTES_MAX;
    struct postgres_part part;

    while (valid && next_part(&pattern, &part)) {
        valid =
            part.literal || (pattern[-1] == '}' &&
                             (part.argument.len == 0
                                  ? bytes_equal_text(part.word, "key")
                                  : bytes_equal_text(part.word, "header") ||
                                        (bytes_equal_text(part.word, "json") &&
                                         part.argument.data[0] == '/')));
    }
    return valid;
}

static const char *pattern_of(const struct engine_outbox *outbox)
{
    return outbox->channel != NULL ? outbox->channel
                                   : "{header:" ENGINE_RECORD_CHANNEL "}";
}

void postgres_columns_put_name(struct buffer *out,
                               struct bytes name,
                               const char *suffix)
{
    buffer_u8(out, '"');
    for (size_t i = 0; i < name.len; i++) {
        if (name.data[i] == '"') {
            buffer_u8(out, '"');
        }
        buffer_u8(out, name.data[i]);
    }
    buffer_printf(out, "%s\"", suffix);
}

static void put_literal(struct buffer *out, struct bytes text)
{
    buffer_text(out, memchr(text.data, '\\', text.len) != NULL ? "E'" : "'");
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'' || text.data[i] == '\\') {
            buffer_u8(out, text.data[i]);
        }
        buffer_u8(out, text.data[i]);
    }
    buffer_u8(out, '\'');
}

/* Appends `sql`, with the column for each '?', and `text` for each '!'. */
static void put(struct buffer *out,
                const char *sql,
                struct bytes column,
                struct bytes text)
{
    for (; *sql != '\0'; sql++) {
        if (*sql == '!') {
            put_literal(out, text);
        } else if (*sql != '?') {
            buffer_u8(out, (uint8_t)*sql);
        } else if (column.len == 0) {
            buffer_text(out, "NULL");
        } else {
            buffer_text(out, "o.");
            postgres_columns_put_name(out, column, "");
        }
    }
}

/* A `required` column must exist and fit. Another is absent unless it does. */
static int find_column(const PGresult *rows,
                       const struct engine_outbox_column *wanted,
                       bool required,
                       struct postgres_column *ret,
                       struct why *why)
{
    const char *field = engine_outbox_field_name(wanted->field);
    struct bytes name = wanted->name;

    *ret = (struct postgres_column){0};
    for (int i = 0; i < PQntuples(rows); i++) {
        char kind = *PQgetvalue(rows, i, KIND);

        if (!bytes_equal(postgres_values_bytes_at(rows, i, NAME), name)) {
            continue;
        }
        if (strchr(defaults[wanted->field].kinds, kind) != NULL) {
            *ret = (struct postgres_column){name, kind};
        } else if (required) {
            return why_set(why,
                           RC_MALFORMED,
                           "its column \"%.*s\" is %s, but the %s must be %s",
                           (int)name.len,
                           name.data,
                           PQgetvalue(rows, i, TYPE),
                           field,
                           defaults[wanted->field].types);
        }
        return 0;
    }
    return required ? why_set(why,
                              RC_MALFORMED,
                              "it has no column \"%.*s\"; name the column of "
                              "the %s in source.columns",
                              (int)name.len,
                              name.data,
                              field)
                    : 0;
}

/* The item of source.columns for a field, or for the header `header`. */
static bool find_item(const struct engine_outbox *outbox,
                      enum engine_outbox_field field,
                      struct bytes header,
                      struct engine_outbox_column *ret)
{
    for (size_t i = 0; i < outbox->columns.count; i++) {
        if (engine_outbox_parse(outbox->columns.items[i], ret) &&
            ret->field == field && bytes_alike(ret->header, header)) {
            return true;
        }
    }
    return false;
}

static int find_fields(const PGresult *rows,
                       const struct engine_outbox *outbox,
                       struct postgres_column ret[FIELDS],
                       struct why *why)
{
    for (enum engine_outbox_field f = 0; f < FIELDS; f++) {
        struct engine_outbox_column item;
        bool given = find_item(outbox, f, (struct bytes){0}, &item);

        if (!given) {
            item = (struct engine_outbox_column){
                .field = f, .name = bytes_text(defaults[f].name)};
        }
        if (find_column(rows,
                        &item,
                        given ? item.name.len > 0 : f == ENGINE_OUTBOX_PAYLOAD,
                        &ret[f],
                        why) != 0) {
            return RC_MALFORMED;
        }
        /* An ID of another type is probably random. */
        if (!given && f == ENGINE_OUTBOX_ORDER && ret[f].kind != INTEGER) {
            ret[f] = (struct postgres_column){0};
        }
    }
    return 0;
}

static int check_pattern(const struct engine_outbox *outbox,
                         const struct postgres_column found[FIELDS],
                         struct why *why)
{
    const char *rest = pattern_of(outbox);
    struct engine_outbox_column item;
    struct postgres_part part;

    while (next_part(&rest, &part)) {
        bool is_key = bytes_equal_text(part.word, "key");
        bool is_channel =
            bytes_equal_nocase(part.argument, ENGINE_RECORD_CHANNEL);
        enum engine_outbox_field field = is_key       ? ENGINE_OUTBOX_KEY
                                         : is_channel ? ENGINE_OUTBOX_CHANNEL
                                                      : ENGINE_OUTBOX_HEADERS;

        /* With "channel=", rows name their channel in `headers`. */
        if (is_channel && found[field].kind == ABSENT &&
            find_item(outbox, field, (struct bytes){0}, &item)) {
            field = ENGINE_OUTBOX_HEADERS;
        }
        if (part.literal || bytes_equal_text(part.word, "json") ||
            found[field].kind != ABSENT ||
            find_item(outbox, ENGINE_OUTBOX_HEADER, part.argument, &item)) {
            continue;
        }
        if (is_channel) {
            return why_set(why,
                           RC_MALFORMED,
                           "it has no column \"channel\"; name one in "
                           "source.columns, or set source.channel");
        }
        return why_set(why,
                       RC_MALFORMED,
                       "it has no column for a placeholder of source.channel; "
                       "add \"%s%.*s=COLUMN\" to source.columns",
                       is_key ? "key" : "header:",
                       (int)part.argument.len,
                       part.argument.data);
    }
    return 0;
}

/* Somebody may have named a table of lasting data, for weir to watch. */
static int check_purpose(const PGresult *rows,
                         const struct engine_outbox *outbox,
                         const struct postgres_column found[FIELDS],
                         struct why *why)
{
    if (postgres_values_number_at(rows, 0, REFERENCED) != 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "a foreign key refers to it; if weir may delete its "
                       "rows, run the statements of weir-postgres --sql");
    }
    if (found[ENGINE_OUTBOX_CHANNEL].kind == ABSENT &&
        outbox->columns.count == 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "it has no column \"channel\"; if weir may delete its "
                       "rows, set source.columns, such as to "
                       "[\"payload=payload\"]");
    }
    return 0;
}

static int put_fields(struct buffer *out,
                      const PGresult *rows,
                      const struct engine_outbox *outbox,
                      const struct postgres_column found[FIELDS],
                      struct why *why)
{
    static const char *const sql[FIELDS] = {
        [ENGINE_OUTBOX_ORDER] = "",
        [ENGINE_OUTBOX_CHANNEL] = "?::text AS channel, ",
        [ENGINE_OUTBOX_PAYLOAD] = "?::text AS payload, ",
        [ENGINE_OUTBOX_KEY] = "?::text AS key, ",
        [ENGINE_OUTBOX_HEADERS] = "",
        [ENGINE_OUTBOX_PARTITION] = "?::int8 AS partition, ",
    };
    const struct bytes none = {0};

    for (size_t f = 0; f < FIELDS; f++) {
        put(out, sql[f], found[f].name, none);
    }
    put(out,
        "CASE WHEN jsonb_typeof(?::jsonb) = 'object' THEN ?::jsonb"
        " ELSE '{}' END",
        found[ENGINE_OUTBOX_HEADERS].name,
        none);
    for (size_t i = 0; i < outbox->columns.count; i++) {
        struct engine_outbox_column item;
        struct postgres_column column;

        if (!engine_outbox_parse(outbox->columns.items[i], &item) ||
            item.field != ENGINE_OUTBOX_HEADER) {
            continue;
        }
        if (find_column(rows, &item, true, &column, why) != 0) {
            return RC_MALFORMED;
        }
        put(out, " || jsonb_build_object(!, ?::text)", item.name, item.header);
    }
    buffer_text(out, " AS headers");
    return 0;
}

static char *with_column(const char *sql, struct postgres_column column)
{
    CLEANUP(buffer_done)
    struct buffer out = {.cap = POSTGRES_COLUMNS_SQL_BYTES_MAX};

    put(&out, sql, column.name, (struct bytes){0});
    return texts_string(buffer_view(&out));
}

enum postgres_outcome postgres_columns_find(struct postgres_columns *columns,
                                            struct postgres_link *link,
                                            uint64_t oid,
                                            const struct engine_outbox *outbox,
                                            bool unproven)
{
    CLEANUP(postgres_link_step_done)
    struct postgres_step step = {.sql = alloc_text(columns_sql)};
    CLEANUP(buffer_done)
    struct buffer fields = {.cap = POSTGRES_COLUMNS_SQL_BYTES_MAX};
    struct postgres_column found[FIELDS];
    struct postgres_column order;
    enum postgres_outcome outcome;
    struct why *why = &link->why;

    postgres_values_number(&step.values, oid);
    outcome = postgres_link_run(link, &step);
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    if (find_fields(step.rows, outbox, found, why) != 0 ||
        check_pattern(outbox, found, why) != 0 ||
        put_fields(&fields, step.rows, outbox, found, why) != 0 ||
        (unproven && check_purpose(step.rows, outbox, found, why) != 0)) {
        return POSTGRES_FAILED;
    }
    postgres_columns_done(columns);
    columns->fields = texts_string(buffer_view(&fields));
    columns->identity =
        texts_string(postgres_values_bytes_at(step.rows, 0, IDENTITY));
    columns->signature = postgres_values_number_at(step.rows, 0, SIGNATURE);

    /* Only the compressed size of JSON is known without expanding it. */
    columns->bytes = with_column(found[ENGINE_OUTBOX_PAYLOAD].kind == JSON
                                     ? "pg_column_size(?) * 16::int8"
                                     : "octet_length(?::text)::int8",
                                 found[ENGINE_OUTBOX_PAYLOAD]);
    order = found[ENGINE_OUTBOX_ORDER];
    columns->order = with_column(order.kind == INTEGER  ? "?"
                                 : order.kind == ABSENT ? WRITE_ORDER
                                                        : "?, " WRITE_ORDER,
                                 order);
    return POSTGRES_DONE;
}

void postgres_columns_done(struct postgres_columns *columns)
{
    free(columns->fields);
    free(columns->identity);
    free(columns->bytes);
    free(columns->order);
    *columns = (struct postgres_columns){0};
}

/* The text at a JSON pointer, or its type. */
static void put_pointer(struct buffer *out,
                        const char *function,
                        struct bytes pointer)
{
    CLEANUP(buffer_done)
    struct buffer token = {.cap = POSTGRES_COLUMNS_SQL_BYTES_MAX};

    buffer_printf(out, "%s(nullif(concat(payload), '')::json", function);
    for (size_t i = 1; i <= pointer.len; i++) {
        if (i == pointer.len || pointer.data[i] == '/') {
            put(out,
                ", !",
                (struct bytes){0},
                token.len > 0 ? buffer_view(&token) : bytes_text(""));
            buffer_clear(&token);
        } else if (pointer.data[i] == '~' && i + 1 < pointer.len) {
            buffer_u8(&token, pointer.data[++i] == '1' ? '/' : '~');
        } else {
            buffer_u8(&token, pointer.data[i]);
        }
    }
    buffer_u8(out, ')');
}

static void put_placeholder(struct buffer *out, struct postgres_part part)
{
    const struct bytes none = {0};

    if (bytes_equal_text(part.word, "key")) {
        buffer_text(out, "key");
    } else if (bytes_equal_text(part.word, "json")) {
        buffer_text(out, "CASE WHEN json_typeof(");
        put_pointer(out, "json_extract_path", part.argument);
        buffer_text(out, ") IN ('string', 'number') THEN ");
        put_pointer(out, "json_extract_path_text", part.argument);
        buffer_text(out, " END");
    } else {
        buffer_text(out, "coalesce(");
        if (bytes_equal_nocase(part.argument, ENGINE_RECORD_CHANNEL)) {
            buffer_text(out, "nullif(channel, ''), ");
        }
        put(out,
            "headers ->> !,\n"
            "            lower(headers::text)::jsonb ->> lower(!))",
            none,
            part.argument);
    }
}

/* The channel of a row, or NULL if a placeholder is empty. */
static void put_channel(struct buffer *out, const struct engine_outbox *outbox)
{
    const char *rest = pattern_of(outbox);
    struct postgres_part part;

    buffer_u8(out, '(');
    while (next_part(&rest, &part)) {
        if (part.literal) {
            put_literal(out, part.word);
        } else {
            buffer_text(out, part.hashed ? "CASE WHEN " : "nullif(");
            put_placeholder(out, part);
            buffer_text(
                out, part.hashed ? " <> '' THEN repeat('0', 40) END" : ", '')");
        }
        buffer_text(out, *rest != '\0' ? " || " : "");
    }
    buffer_u8(out, ')');
}

/* One expression with a bound on each segment would take PostgreSQL several
 * times as long as these two. */
void postgres_columns_put_check(struct buffer *out,
                                const struct engine_outbox *outbox)
{
    bool known = outbox->name_space != NULL;

    buffer_text(out, "coalesce(\n        ");
    put_channel(out, outbox);
    buffer_printf(out,
                  "\n            ~ '^/?%s(/" SEGMENT "){0,4}/?$' AND\n        ",
                  known ? outbox->name_space : SEGMENT);
    put_channel(out, outbox);
    buffer_printf(out,
                  "\n            !~ '(^|/)-|-(/|$)|[^/]{51}', %s)",
                  known ? "false" : "true");
}
