/* SPDX-License-Identifier: Apache-2.0 */
/* The parameters and results of statements, in PostgreSQL's binary format. */
#ifndef ENGINE_POSTGRES_POSTGRES_VALUES_H
#define ENGINE_POSTGRES_POSTGRES_VALUES_H

#include "base/buffer.h"

#include <libpq-fe.h>

#define POSTGRES_VALUES_MAX 8

/* The OIDs of element types. */
enum postgres_type {
    POSTGRES_BYTEA = 17,
    POSTGRES_BIGINT = 20,
    POSTGRES_TEXT = 25,
    POSTGRES_TIMESTAMPTZ = 1184,
};

/* $1, $2 and so on, which the statement must cast. Zeroed, there are none. */
struct postgres_values {
    struct buffer items[POSTGRES_VALUES_MAX];
    int count;
};

void postgres_values_done(struct postgres_values *values);

/* Each adds a parameter. A number is a bigint, and an array begins empty. */
void postgres_values_number(struct postgres_values *values, uint64_t number);
void postgres_values_text(struct postgres_values *values, const char *text);
struct buffer *postgres_values_array(struct postgres_values *values,
                                     enum postgres_type type);

/* Each adds an element to an array. Empty bytes become NULL. */
void postgres_values_push_number(struct buffer *array, uint64_t number);
void postgres_values_push_bytes(struct buffer *array, struct bytes bytes);

/* A field of a result. NULL is empty, or 0. A number may be an integer of any
 * size, a boolean or a timestamp. */
struct bytes postgres_values_bytes_at(const PGresult *rows, int row, int field);
uint64_t postgres_values_number_at(const PGresult *rows, int row, int field);

/* The value of big-endian bytes. */
uint64_t postgres_values_decode(struct bytes bytes);

/* The elements of an array in a result, and the next of them. */
struct bytes postgres_values_elements(struct bytes array);
bool postgres_values_next(struct bytes *elements, struct bytes *ret);

#endif
