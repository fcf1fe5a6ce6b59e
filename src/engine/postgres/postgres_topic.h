/* SPDX-License-Identifier: Apache-2.0 */
/* The three tables of a topic (outbox.sql): their names, their creation, and
 * the proof that weir can use them. */
#ifndef ENGINE_POSTGRES_POSTGRES_TOPIC_H
#define ENGINE_POSTGRES_POSTGRES_TOPIC_H

#include "src/engine/postgres/postgres_columns.h"

#define POSTGRES_TOPIC_PARTITIONS_MAX 4096
#define POSTGRES_TOPIC_RULE                                                 \
    "a PostgreSQL topic must be TABLE or SCHEMA.TABLE, with 1 to 58 bytes " \
    "in TABLE and no control characters"

enum postgres_table {
    POSTGRES_OUTBOX,
    POSTGRES_LOG,
    POSTGRES_HEAD,
    POSTGRES_TABLES,
};

struct postgres_topic {
    char *names[POSTGRES_TABLES]; /* quoted */

    /* For a reader. A writer has NULL, and never touches the outbox. */
    const struct engine_outbox *outbox;
    struct postgres_columns columns;

    /* From postgres_topic_open(). A statement that changes a table compares its
     * OID, so that it leaves another table of the same name alone. */
    uint64_t oids[POSTGRES_TABLES];
    uint32_t partition_count; /* 0: not open */
    bool partitioned;         /* the outbox is a partitioned table */

    uint64_t trim_at_ms; /* see postgres_log_trim() */
};

/* What a new topic gets. */
struct postgres_shape {
    uint32_t partition_count; /* 0: one */
    uint64_t retention_ms;    /* 0: for ever */
    bool unconstrained;       /* the outbox accepts bad rows */
};

/* `name` is TABLE or SCHEMA.TABLE, exactly as spelled. RC_MALFORMED. */
int postgres_topic_init(struct postgres_topic *topic,
                        struct bytes name,
                        struct why *why);
void postgres_topic_done(struct postgres_topic *topic);

/* `sql` with the names in place of @outbox, @log and @head, and the parts of
 * `columns` in place of @fields, @bytes and @order, for free(). "@only @outbox"
 * leaves out tables that inherit from the outbox, but not its partitions. */
char *postgres_topic_sql(const struct postgres_topic *topic, const char *sql);

/* The statements that create the tables, for free(). */
char *postgres_topic_script(const struct postgres_topic *topic,
                            const struct postgres_shape *shape);

/* Checks the tables. If `create` is not NULL, creates them if none exists, and
 * for a reader also if only the outbox does. With source.columns the outbox
 * must exist; without, an outbox that is new to weir must be empty. */
enum postgres_outcome postgres_topic_open(struct postgres_topic *topic,
                                          struct postgres_link *link,
                                          const struct postgres_shape *create);

/* Updates `columns` for a reader. */
enum postgres_outcome postgres_topic_find_columns(struct postgres_topic *topic,
                                                  struct postgres_link *link);

/* For a reader: removes what weir's constraints demand only because of an
 * earlier namespace, pattern or `keep`. A failure leaves the topic usable. */
enum postgres_outcome postgres_topic_relax(const struct postgres_topic *topic,
                                           struct postgres_link *link);

#endif
