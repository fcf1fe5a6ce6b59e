/* SPDX-License-Identifier: Apache-2.0 */
/* Lengths of time as people write them: 500ms, 15s, 5min, 24h, 30d. */
#ifndef BASE_INPUT_DURATION_H
#define BASE_INPUT_DURATION_H

#include "base/bytes.h"

#define DURATION_TEXT_BYTES_MAX 32

/* Numbers with units from weeks down to milliseconds: "5m", "1.5h", "1h30m",
 * "7 days". Only 0 needs no unit. False for a fraction of a millisecond. */
bool duration_parse(struct bytes text, uint64_t *ret_ms);

/* In the largest unit that divides it, as duration_parse() reads it: "90s",
 * "2min"; "0". */
void duration_print(uint64_t ms, char ret[DURATION_TEXT_BYTES_MAX]);

#endif
