/* SPDX-License-Identifier: Apache-2.0 */
/* weir-postgres: the reader of a topic or the writer of an engine, for a node.
 * With --sql, it prints the statements that create a topic's tables. */
#include "base/cleanup.h"
#include "base/text.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_reader.h"
#include "src/engine/postgres/postgres_topic.h"
#include "src/engine/postgres/postgres_writer.h"

#include <stdio.h>

#define RETENTION_MS (UINT64_C(24) * 60 * 60 * 1000)

/* "/NAME", which goes into a regular expression. */
static bool is_name_space(const char *text)
{
    return text[0] == '/' && text_is_word(bytes_text(text + 1), "-");
}

static int print_sql(int argc, char **argv)
{
    CLEANUP(postgres_topic_done) struct postgres_topic topic = {0};
    AUTO_FREE char *script = NULL;
    struct engine_outbox outbox = {0};
    bool unchecked = strcmp(argv[argc - 1], "--no-constraints") == 0;
    uint64_t count = 1;

    argc -= unchecked;
    if (argc < 3 || argc > 6 ||
        (argc > 3 && !text_decimal(bytes_text(argv[3]), &count)) ||
        (argc > 4 && !is_name_space(argv[4])) ||
        (argc > 5 && !postgres_columns_is_pattern(argv[5])) || count < 1 ||
        count > POSTGRES_TOPIC_PARTITIONS_MAX) {
        (void)fprintf(stderr,
                      "usage: weir-postgres --sql TOPIC [PARTITIONS "
                      "[/NAMESPACE [PATTERN]]] [--no-constraints], "
                      "with 1 to %d partitions, and "
                      "the pattern of source.channel\n",
                      POSTGRES_TOPIC_PARTITIONS_MAX);
        return 2;
    }
    if (postgres_topic_init(&topic, bytes_text(argv[2]), NULL) != 0) {
        (void)fputs("weir-postgres: " POSTGRES_TOPIC_RULE "\n", stderr);
        return 2;
    }
    outbox.name_space = argc > 4 ? argv[4] + 1 : NULL;
    outbox.channel = argc > 5 ? argv[5] : NULL;
    topic.outbox = &outbox;
    script = postgres_topic_script(
        &topic,
        &(struct postgres_shape){(uint32_t)count, RETENTION_MS, unchecked});
    if (fputs(script, stdout) < 0 || fflush(stdout) != 0) {
        perror("weir-postgres: cannot write the statements");
        return 1;
    }
    return 0;
}

int main(int argc, char **argv)
{
    const struct engine_open *open;

    if (argc > 1 && strcmp(argv[1], "--sql") == 0) {
        return print_sql(argc, argv);
    }
    open = engine_program_open(argc, argv, ENGINE_POSTGRES);
    if (open->topic != NULL) {
        postgres_reader_run(open);
    }
    postgres_writer_run(&open->settings);
}
