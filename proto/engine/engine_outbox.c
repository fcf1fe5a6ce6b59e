/* SPDX-License-Identifier: Apache-2.0 */
/* Only the database knows which columns exist, so weir-postgres checks that. */
#include "proto/engine/engine_outbox.h"

#include "base/text.h"

#define NAME_BYTES_MAX 63 /* of a column in PostgreSQL */
#define HEADER_BYTES_MAX 255

static const char *const fields[] = {
    [ENGINE_OUTBOX_ORDER] = "order",
    [ENGINE_OUTBOX_CHANNEL] = "channel",
    [ENGINE_OUTBOX_PAYLOAD] = "payload",
    [ENGINE_OUTBOX_KEY] = "key",
    [ENGINE_OUTBOX_HEADERS] = "headers",
    [ENGINE_OUTBOX_PARTITION] = "partition",
    [ENGINE_OUTBOX_HEADER] = "header",
};

const char *engine_outbox_field_name(enum engine_outbox_field field)
{
    return fields[field];
}

bool engine_outbox_parse(const char *item, struct engine_outbox_column *ret)
{
    struct bytes rest = bytes_text(item);
    struct bytes left;
    struct bytes field;
    bool has_header;

    *ret = (struct engine_outbox_column){0};
    if (!text_utf8_valid(rest) || !bytes_contain_text(rest, "=") ||
        !bytes_split(&rest, '=', &left)) {
        return false;
    }
    has_header = bytes_contain_text(left, ":");
    if (!bytes_split(&left, ':', &field)) {
        return false;
    }
    ret->header = bytes_trim(left);
    ret->name = bytes_trim(rest);
    while (!bytes_equal_text(bytes_trim(field), fields[ret->field])) {
        if (ret->field++ == ENGINE_OUTBOX_HEADER) {
            return false;
        }
    }
    return ret->field == ENGINE_OUTBOX_HEADER
               ? ret->header.len > 0 && ret->header.len <= HEADER_BYTES_MAX
               : !has_header;
}

/* NULL: the item is good. */
static const char *item_fault(const struct texts *columns, size_t index)
{
    struct engine_outbox_column item;
    struct engine_outbox_column earlier;

    if (!engine_outbox_parse(columns->items[index], &item)) {
        return "is not FIELD=COLUMN, where FIELD is order, channel, payload, "
               "key, headers, partition or header:NAME";
    }
    if (item.name.len > NAME_BYTES_MAX) {
        return "names a column of more than 63 bytes";
    }
    if (item.name.len == 0 && (item.field == ENGINE_OUTBOX_PAYLOAD ||
                               item.field == ENGINE_OUTBOX_HEADER)) {
        return "needs a column";
    }
    for (size_t i = 0; i < index; i++) {
        if (engine_outbox_parse(columns->items[i], &earlier) &&
            earlier.field == item.field &&
            bytes_alike(earlier.header, item.header)) {
            return "repeats a field";
        }
    }
    return NULL;
}

int engine_outbox_check(const struct texts *columns, struct why *why)
{
    for (size_t i = 0; i < columns->count; i++) {
        const char *fault = item_fault(columns, i);

        if (fault != NULL) {
            return why_set(why,
                           RC_MALFORMED,
                           "source.columns: '%.100s' %s",
                           columns->items[i],
                           fault);
        }
    }
    return 0;
}

bool engine_outbox_moves_alike(struct engine_outbox a, struct engine_outbox b)
{
    bool alike = a.segments == b.segments && a.latest == b.latest &&
                 a.columns.count == b.columns.count;

    for (size_t i = 0; alike && i < a.columns.count; i++) {
        alike = strcmp(a.columns.items[i], b.columns.items[i]) == 0;
    }
    return alike;
}
