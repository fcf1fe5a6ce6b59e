/* SPDX-License-Identifier: Apache-2.0 */
/* What the commands show to people: nothing that came from a server, a peer or
 * a file reaches a terminal but as visible text (base/printable). */
#ifndef CLI_ARGS_SAY_H
#define CLI_ARGS_SAY_H

#include "base/buffer.h"

#include <stdio.h>

/* "WHO: a sentence" on standard error, a line that leaves in one write. */
void say_line(const char *who, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same for a sentence that is complete. */
void say_sentence(const char *who, struct bytes sentence);

/* Text of any number of lines, each as visible text; no line end is added. */
void say_text(FILE *to, struct bytes text);

/* JSON, on one line, as JSON; what is none, as text. */
void say_json(FILE *to, struct bytes json);

/* The same on standard output, with a line end. */
void say_json_line(struct bytes json);

/* Append any text as a JSON string that is safe to show. */
void say_quote(struct bytes text, struct buffer *out);

#endif
