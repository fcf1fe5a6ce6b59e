/* SPDX-License-Identifier: Apache-2.0 */
/* An erasure as a JSON object, as doc/reference/erasure.md describes it. The
 * object has all of the erasure, so another cluster or a restored node can
 * apply it. */
#ifndef NODE_ERASURE_ERASURE_TEXT_H
#define NODE_ERASURE_ERASURE_TEXT_H

#include "src/node/erasure/erasure.h"

/* Append the members, to an object that is open. Without `whole`, only those
 * that say what was asked for. */
void erasure_text_print(const struct erasure *e,
                        bool whole,
                        struct buffer *out);

/* Read a whole one, whose views then point into `room`. The caller frees `room`
 * also after an error. Returns NULL, or the name of a member that is missing or
 * malformed. */
const char *erasure_text_read(struct bytes object,
                              struct buffer *room,
                              struct erasure *ret);

/* Append the pattern of "api" and "channel". False: they are malformed. */
bool erasure_text_pattern(struct bytes object, struct buffer *out);

/* The event that an identifier names. False: it can name none. */
bool erasure_text_identifier(struct bytes text, struct vector_entry *ret);

#endif
