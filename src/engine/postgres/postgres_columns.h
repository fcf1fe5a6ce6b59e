/* SPDX-License-Identifier: Apache-2.0 */
/* The columns of an outbox, as parts of SQL statements. The table belongs to
 * the application, so weir reads the columns that it finds and ignores others.
 * For a table that weir creates, this also states what makes a row's channel
 * valid. */
#ifndef ENGINE_POSTGRES_POSTGRES_COLUMNS_H
#define ENGINE_POSTGRES_POSTGRES_COLUMNS_H

#include "src/engine/postgres/postgres_link.h"

#define POSTGRES_COLUMNS_SQL_BYTES_MAX ((size_t)16 << 20)

/* A hash of the names and types of the columns of the table with the OID $1. */
#define POSTGRES_COLUMNS_SIGNATURE                                           \
    "(SELECT hashtextextended(string_agg(attname || ' ' || atttypid, ','"    \
    " ORDER BY attnum), 0) FROM pg_attribute WHERE attrelid = $1::int8::oid" \
    " AND attnum > 0)"

/* The text of an expression that identifies a row `o` of that table, on a
 * standby too. A promoted standby can reuse a lost row's transaction ID and
 * address, so every column counts, even one that weir discards. A huge value is
 * left out, and the text of a time would depend on the server's time zone. */
#define POSTGRES_COLUMNS_IDENTITY                                         \
    "(SELECT $$concat('row-', o.xmin, '-', to_hex(hashtextextended("      \
    "ARRAY[o.tableoid::text, o.ctid::text$$ || string_agg(format("        \
    " CASE WHEN atttypid = 'timestamptz'::regtype"                        \
    " THEN ', extract(epoch FROM o.%1$I)::text'"                          \
    " ELSE ', CASE WHEN pg_column_size(o.%1$I) < 262144 THEN"             \
    " hashtextextended(o.%1$I::text COLLATE \"C\", 0)::text END' END,"    \
    " attname), '' ORDER BY attnum) || ']::text, 0)))' FROM pg_attribute" \
    " WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped)"

/* The expressions call the outbox `o`. */
struct postgres_columns {
    char *fields;   /* channel, key, headers, partition and payload, with AS */
    char *identity; /* see POSTGRES_COLUMNS_IDENTITY */
    char *bytes;    /* about the size of the payload, without reading it */
    char *order;    /* for ORDER BY */
    uint64_t signature;
};

/* Looks up the table `oid`. POSTGRES_FAILED: it lacks a column that the source
 * needs, or it is `unproven` and may not be an outbox at all. */
enum postgres_outcome postgres_columns_find(struct postgres_columns *columns,
                                            struct postgres_link *link,
                                            uint64_t oid,
                                            const struct engine_outbox *outbox,
                                            bool unproven);
void postgres_columns_done(struct postgres_columns *columns);

/* Whether the placeholders of a source.channel are those of an outbox. */
bool postgres_columns_is_pattern(const char *pattern);

/* The condition that a row of outbox.sql has a channel of the source. */
void postgres_columns_put_check(struct buffer *out,
                                const struct engine_outbox *outbox);

/* `name` and `suffix` as one quoted identifier. */
void postgres_columns_put_name(struct buffer *out,
                               struct bytes name,
                               const char *suffix);

#endif
