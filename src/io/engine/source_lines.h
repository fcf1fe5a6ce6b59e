/* SPDX-License-Identifier: Apache-2.0 */
/* The log lines of one source. They give positions as the engine's own tools
 * do, so a Kafka offset is the record's number minus one. */
#ifndef IO_ENGINE_SOURCE_LINES_H
#define IO_ENGINE_SOURCE_LINES_H

#include "base/why.h"
#include "src/node/source/source_reader.h"

/* Zeroed at first; the owner keeps the first two fields current. */
struct source_lines {
    const struct source_rules *source;
    bool counts_from_zero;

    /* The reasons in the last of these lines. */
    char failed[WHY_BYTES_MAX];
    char stopped[WHY_BYTES_MAX];

    /* Bad records and gaps get lines of their own only up to a limit. */
    uint64_t minute_ms;
    unsigned written; /* in the minute that began then */
    uint64_t summary_ms;
    struct source_lines_rest {
        uint64_t records;
        struct source_news last; /* its reason is a constant */
    } bad, gaps;
};

void source_lines_tell(struct source_lines *l,
                       const struct source_news *news,
                       uint64_t now_ms);

/* Summarizes what got no line, if that is due; MOMENT_NEVER: at once. */
void source_lines_tick(struct source_lines *l, uint64_t now_ms);

#endif
