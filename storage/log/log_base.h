/* SPDX-License-Identifier: Apache-2.0 */
/* One origin's records in the *base* of the log: the values and removals that
 * trimming has passed and left in place. The events between them are gone, so
 * the origin's marks cannot find them. An entry takes 16 to 32 bytes. A plain
 * value; a log's is under its known_lock. */
#ifndef STORAGE_LOG_LOG_BASE_H
#define STORAGE_LOG_LOG_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct log_base_entry {
    uint64_t sequence;
    uint64_t place;
};

/* Zeroed, it is empty. */
struct log_base {
    struct log_base_entry *entries; /* ascending */
    size_t count;
    size_t capacity;
    size_t removed; /* of `count`; these still lead a search the right way */
};

void log_base_done(struct log_base *b);
void log_base_add(struct log_base *b, uint64_t sequence, uint64_t place);

/* The record has left. One that is not listed is no error. */
void log_base_remove(struct log_base *b, uint64_t sequence);

/* A place up to which no record is beyond `sequence`, and which is not beyond
 * the first that is; UINT64_MAX: there is none. */
uint64_t log_base_seek(const struct log_base *b, uint64_t sequence);

/* The first record beyond `sequence` that has not left; zeroed: none. */
struct log_base_entry log_base_next(const struct log_base *b,
                                    uint64_t sequence);

/* The last entry at or before `place`, and the first behind it; zeroed: there
 * is none. Their records may have left. */
void log_base_around(const struct log_base *b,
                     uint64_t place,
                     struct log_base_entry ret[2]);

/* The highest sequence at or before `place`; 0: none. */
uint64_t log_base_sequence(const struct log_base *b, uint64_t place);

/* The highest sequence up to `sequence` that has an entry, or 0. */
uint64_t log_base_last(const struct log_base *b, uint64_t sequence);

/* Drop the entries from `sequence` on, whose events take new places. */
void log_base_rewind(struct log_base *b, uint64_t sequence);

#endif
