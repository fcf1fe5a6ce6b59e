/* SPDX-License-Identifier: Apache-2.0 */
/* Moments as text, in UTC (RFC 3339): 2026-01-31T12:00:00Z. */
#ifndef BASE_INPUT_TIMESTAMP_H
#define BASE_INPUT_TIMESTAMP_H

#include "base/bytes.h"

#define TIMESTAMP_TEXT_BYTES_MAX 32

/* What text_time_parse() takes, Unix seconds, or a date such as "2026-01-31",
 * which begins at midnight in UTC. */
bool timestamp_parse(struct bytes text, uint64_t *ret_ms);

/* If `text` is an RFC 3339 time in another form than stored settings have,
 * write it in UTC and return true. */
bool timestamp_normalize(const char *text, char ret[TIMESTAMP_TEXT_BYTES_MAX]);

/* As timestamp_parse() reads it; past 9999, its last second. */
void timestamp_print(uint64_t seconds, char ret[TIMESTAMP_TEXT_BYTES_MAX]);

/* With milliseconds: 2026-01-31T12:00:00.000Z. */
void timestamp_print_ms(uint64_t ms, char ret[TIMESTAMP_TEXT_BYTES_MAX]);

#endif
