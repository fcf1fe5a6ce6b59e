/* SPDX-License-Identifier: Apache-2.0 */
/* An array is its number of dimensions, a flag, the element type, the length
 * and lower bound of each dimension, and then each element after its length. */
#include "src/engine/postgres/postgres_values.h"

#include "base/check.h"

#define VALUE_BYTES_MAX ((size_t)64 << 20)
#define ARRAY_LENGTH_AT 12
#define NULL_LENGTH UINT32_MAX

static void encode(uint8_t *out, uint64_t number, size_t len)
{
    for (; len > 0; number >>= 8) {
        out[--len] = (uint8_t)number;
    }
}

static void put(struct buffer *out, uint64_t number, size_t len)
{
    uint8_t bytes[8];

    encode(bytes, number, len);
    buffer_append(out, bytes_of(bytes, len));
}

uint64_t postgres_values_decode(struct bytes bytes)
{
    uint64_t number = 0;

    for (size_t i = 0; i < bytes.len; i++) {
        number = number << 8 | bytes.data[i];
    }
    return number;
}

void postgres_values_done(struct postgres_values *values)
{
    while (values->count > 0) {
        buffer_done(&values->items[--values->count]);
    }
}

static struct buffer *add(struct postgres_values *values)
{
    check(values->count < POSTGRES_VALUES_MAX);
    buffer_init(&values->items[values->count], VALUE_BYTES_MAX);
    return &values->items[values->count++];
}

void postgres_values_number(struct postgres_values *values, uint64_t number)
{
    put(add(values), number, 8);
}

void postgres_values_text(struct postgres_values *values, const char *text)
{
    buffer_text(add(values), text);
}

struct buffer *postgres_values_array(struct postgres_values *values,
                                     enum postgres_type type)
{
    const uint32_t head[] = {1, 1, type, 0, 1};
    struct buffer *array = add(values);

    for (size_t i = 0; i < sizeof(head) / sizeof(head[0]); i++) {
        put(array, head[i], 4);
    }
    return array;
}

static void begin_element(struct buffer *array, size_t len)
{
    uint8_t *length = array->data + ARRAY_LENGTH_AT;

    encode(length, postgres_values_decode(bytes_of(length, 4)) + 1, 4);
    put(array, len, 4);
}

void postgres_values_push_number(struct buffer *array, uint64_t number)
{
    begin_element(array, 8);
    put(array, number, 8);
}

void postgres_values_push_bytes(struct buffer *array, struct bytes bytes)
{
    begin_element(array, bytes.len > 0 ? bytes.len : NULL_LENGTH);
    buffer_append(array, bytes);
}

struct bytes postgres_values_bytes_at(const PGresult *rows, int row, int field)
{
    return bytes_of(PQgetvalue(rows, row, field),
                    (size_t)PQgetlength(rows, row, field));
}

uint64_t postgres_values_number_at(const PGresult *rows, int row, int field)
{
    return postgres_values_decode(postgres_values_bytes_at(rows, row, field));
}

struct bytes postgres_values_elements(struct bytes array)
{
    struct bytes part;

    if (!bytes_take(&array, 4, &part) ||
        !bytes_take(&array, 8 + 8 * postgres_values_decode(part), &part)) {
        return (struct bytes){0};
    }
    return array;
}

bool postgres_values_next(struct bytes *elements, struct bytes *ret)
{
    uint64_t len;

    if (!bytes_take(elements, 4, ret)) {
        return false;
    }
    len = postgres_values_decode(*ret);
    return bytes_take(elements, len == NULL_LENGTH ? 0 : len, ret);
}
