/* SPDX-License-Identifier: Apache-2.0 */
/* What a node says of its sinks, for people, on standard output. */
#ifndef CLI_SINK_SINK_PRINT_H
#define CLI_SINK_SINK_PRINT_H

#include "base/bytes.h"
#include "base/text.h"

void sink_print_table(struct bytes answer);
void sink_print_one(struct bytes answer);

/* A page of parked events, a line each; `after` becomes the last one's
 * identifier. False: there is none behind it. */
bool sink_print_parked(struct bytes answer, char after[TEXT_UUID_LEN + 1]);

/* What a rewind of that sink did, and whether the log reaches that far. */
void sink_print_rewind(const char *name, struct bytes answer);

#endif
