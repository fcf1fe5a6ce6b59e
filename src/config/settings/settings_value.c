/* SPDX-License-Identifier: Apache-2.0 */
/* What each type of setting accepts, and how it is shown. */
#include "src/config/settings/settings_value.h"

#include "base/address.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/input/duration.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/auth/claim_pattern.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void settings_value_print(const struct settings_entry *entry,
                          uint64_t value,
                          char ret[SETTINGS_VALUE_BYTES_MAX])
{
    static const char *const units[] = {"", "K", "M", "G"};
    size_t unit = 0;

    if (entry->type == SETTINGS_DURATION) {
        duration_print(value, ret);
        return;
    }
    while (entry->type == SETTINGS_SIZE && value > 0 && value % 1024 == 0 &&
           unit < 3) {
        value /= 1024;
        unit++;
    }
    snprintf(
        ret, SETTINGS_VALUE_BYTES_MAX, "%" PRIu64 "%s", value, units[unit]);
}

void settings_value_print_bounds(const struct settings_entry *entry,
                                 struct buffer *out)
{
    static const char *const words[] = {
        [SETTINGS_BOOL] = "true or false",
        [SETTINGS_NUMBER] = "number",
        [SETTINGS_SIZE] = "size",
        [SETTINGS_DURATION] = "time",
        [SETTINGS_CHOICE] = "one of ",
        [SETTINGS_SET] = "list of ",
        [SETTINGS_TEXT] = "text",
        [SETTINGS_LIST] = "list, at most ",
        [SETTINGS_ADDRESS] = "HOST:PORT",
    };
    char least[SETTINGS_VALUE_BYTES_MAX];
    char most[SETTINGS_VALUE_BYTES_MAX];

    buffer_text(out, words[entry->type]);
    if (entry->type == SETTINGS_NUMBER || entry->type == SETTINGS_SIZE ||
        entry->type == SETTINGS_DURATION) {
        settings_value_print(entry, entry->least, least);
        settings_value_print(entry, entry->most, most);
        buffer_printf(
            out, ", %s%s to %s", entry->or_zero ? "0 or " : "", least, most);
    } else if (entry->type == SETTINGS_LIST) {
        buffer_decimal(out, entry->most);
    } else if (entry->choices != NULL) {
        buffer_append(out, bytes_trim(bytes_text(entry->choices)));
    }
}

/* The sizes that unsigned fields have. */
union number {
    uint16_t two;
    uint32_t four;
    uint64_t eight;
};

uint64_t settings_value_number(const struct settings_entry *entry,
                               const void *target)
{
    union number n;

    check(entry->size <= sizeof(n));
    memcpy(&n, (const char *)target + entry->offset, entry->size);
    return entry->size == sizeof(n.two)    ? n.two
           : entry->size == sizeof(n.four) ? n.four
                                           : n.eight;
}

static void number_store(const struct settings_entry *entry,
                         void *target,
                         uint64_t value)
{
    union number n = {.eight = value};

    if (entry->size == sizeof(n.two)) {
        n.two = (uint16_t)value;
    } else if (entry->size == sizeof(n.four)) {
        n.four = (uint32_t)value;
    }
    memcpy((char *)target + entry->offset, &n, entry->size);
    check(settings_value_number(entry, target) == value);
}

static int malformed(struct bytes text, const char *expects, struct why *why)
{
    return why_set(why,
                   RC_MALFORMED,
                   "'%.*s' is not %s",
                   (int)(text.len > 100 ? 100 : text.len),
                   (const char *)text.data,
                   expects);
}

/* A number, size or duration, within its bounds. */
static int assign_number(const struct settings_entry *entry,
                         void *target,
                         struct bytes text,
                         struct why *why)
{
    char bound[SETTINGS_VALUE_BYTES_MAX];
    uint64_t value = 0;

    if (entry->type == SETTINGS_NUMBER && !text_decimal(text, &value)) {
        return malformed(text, "a number", why);
    }
    if (entry->type == SETTINGS_SIZE && !text_size(text, &value)) {
        return malformed(text, "a size in bytes, such as 64K, 8M or 2G", why);
    }
    if (entry->type == SETTINGS_DURATION && !duration_parse(text, &value)) {
        return malformed(
            text, "a duration, such as 500ms, 15s, 5min, 24h or 30d", why);
    }
    if ((value < entry->least && (value > 0 || !entry->or_zero)) ||
        value > entry->most) {
        bool small = value < entry->least;

        settings_value_print(entry, small ? entry->least : entry->most, bound);
        return why_set(why,
                       RC_TOO_LARGE,
                       "%.*s is %s than %s",
                       (int)text.len,
                       (const char *)text.data,
                       small ? "smaller" : "larger",
                       bound);
    }
    number_store(entry, target, value);
    return 0;
}

static int assign_choices(const struct settings_entry *entry,
                          void *target,
                          const struct bytes *values,
                          size_t count,
                          struct why *why)
{
    uint64_t index = 0;
    uint64_t set = 0;

    for (size_t i = 0; i < count; i++) {
        struct bytes rest = bytes_text(entry->choices);
        struct bytes choice;
        bool more;

        index = 0;
        while ((more = bytes_split(&rest, ' ', &choice)) &&
               !bytes_equal(values[i], choice)) {
            index++;
        }
        if (!more) {
            return why_set(why,
                           RC_MALFORMED,
                           "'%.*s' is not one of: %s",
                           (int)(values[i].len > 100 ? 100 : values[i].len),
                           (const char *)values[i].data,
                           entry->choices);
        }
        set |= UINT64_C(1) << index;
    }
    number_store(entry, target, entry->type == SETTINGS_SET ? set : index);
    return 0;
}

static size_t text_bytes_max(const struct settings_entry *entry)
{
    return entry->text_bytes_max > 0 && !entry->path
               ? entry->text_bytes_max
               : SETTINGS_VALUE_TEXT_BYTES_MAX;
}

static int assign_text(const struct settings_entry *entry,
                       struct bytes text,
                       const char **ret,
                       struct why *why)
{
    size_t most = entry->most > 0 ? entry->most : text_bytes_max(entry);

    if (text.len == 0) {
        return why_set(why, RC_MALFORMED, "the value is empty");
    }
    if (text.len > most) {
        return why_set(why, RC_TOO_LARGE, "the value exceeds %zu bytes", most);
    }
    free((void *)(uintptr_t)*ret);
    *ret = texts_string(text);
    return 0;
}

/* With none, a file turns off a default, and an override an earlier value. */
static int assign_address(struct bytes text,
                          struct address *ret,
                          struct why *why)
{
    if (bytes_equal_text(text, "none")) {
        *ret = (struct address){0};
        return 0;
    }
    return address_parse(text, ret, why);
}

static int assign_list(const struct settings_entry *entry,
                       const struct bytes *values,
                       size_t count,
                       struct texts *ret,
                       struct why *why)
{
    if (count > entry->most) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "%zu items exceed the limit of %" PRIu64,
                       count,
                       entry->most);
    }
    for (size_t i = 0; i < count; i++) {
        if (values[i].len == 0 || values[i].len > text_bytes_max(entry)) {
            return why_set(why,
                           RC_MALFORMED,
                           "item %zu is empty or exceeds %zu bytes",
                           i + 1,
                           text_bytes_max(entry));
        }
        if (entry->patterns && !claim_pattern_valid(values[i])) {
            return malformed(
                values[i],
                "a channel or pattern with at most one ${CLAIM} per segment; "
                "${CLAIM|segment} takes 40 of a segment's 50 characters",
                why);
        }
    }
    texts_done(ret);
    texts_give(ret);
    for (size_t i = 0; i < count; i++) {
        texts_add(ret, values[i]);
    }
    return 0;
}

int settings_value_assign(const struct settings_entry *entry,
                          void *target,
                          const struct bytes *values,
                          size_t value_count,
                          struct why *why)
{
    void *field = (char *)target + entry->offset;

    if (value_count != 1 && !settings_table_is_list(entry)) {
        return why_set(why, RC_MALFORMED, "expected one value, not a list");
    }
    switch (entry->type) {
    case SETTINGS_BOOL:
        return plain_text_boolean(values[0], field)
                   ? 0
                   : malformed(values[0], "true or false", why);
    case SETTINGS_NUMBER:
    case SETTINGS_SIZE:
    case SETTINGS_DURATION:
        return assign_number(entry, target, values[0], why);
    case SETTINGS_CHOICE:
    case SETTINGS_SET:
        return assign_choices(entry, target, values, value_count, why);
    case SETTINGS_TEXT:
        return assign_text(entry, values[0], field, why);
    case SETTINGS_ADDRESS:
        return assign_address(values[0], field, why);
    case SETTINGS_LIST:
        return assign_list(entry, values, value_count, field, why);
    }
    check_unreachable();
}

int settings_value_assign_text(const struct settings_entry *entry,
                               void *target,
                               struct bytes text,
                               struct why *why)
{
    struct bytes items[SETTINGS_LIST_MAX + 1];
    size_t count = 0;

    /* One too many is left to the setting to refuse. */
    for (bool more = true; more && count <= SETTINGS_LIST_MAX;) {
        const uint8_t *comma = !settings_table_is_list(entry) || text.len == 0
                                   ? NULL
                                   : memchr(text.data, ',', text.len);

        more = comma != NULL;
        items[count] =
            more ? bytes_of(text.data, (size_t)(comma - text.data)) : text;
        text = bytes_from(text, items[count++].len + (more ? 1 : 0));
    }
    return settings_value_assign(entry, target, items, count, why);
}

static bool keep_text(const char **text, const char *from)
{
    bool same = *text == NULL || from == NULL ? *text == from
                                              : strcmp(*text, from) == 0;

    if (!same) {
        free((void *)(uintptr_t)*text);
        *text = from == NULL ? NULL : alloc_text(from);
    }
    return !same;
}

static bool keep_list(struct texts *list, const struct texts *from)
{
    bool same = list->count == from->count;

    for (size_t i = 0; same && i < list->count; i++) {
        same = strcmp(list->items[i], from->items[i]) == 0;
    }
    if (!same) {
        texts_done(list);
        *list = texts_copy(from);
    }
    return !same;
}

bool settings_value_keep(const struct settings_entry *entry,
                         void *target,
                         const void *from)
{
    void *field = (char *)target + entry->offset;
    const void *kept = (const char *)from + entry->offset;
    const struct address *at = field;
    const struct address *kept_at = kept;
    bool same;

    if (entry->type == SETTINGS_TEXT) {
        return keep_text(field, *(const char *const *)kept);
    }
    if (entry->type == SETTINGS_LIST) {
        return keep_list(field, kept);
    }
    same =
        entry->type == SETTINGS_ADDRESS
            ? strcmp(at->host, kept_at->host) == 0 && at->port == kept_at->port
            : memcmp(field, kept, entry->size) == 0;
    memcpy(field, kept, entry->size);
    return !same;
}

void settings_value_begin(const struct settings_table *table, void *target)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];
        struct bytes initial = bytes_text(entry->initial);

        if (!settings_table_has(table, entry)) {
            continue;
        }
        if (entry->optional && entry->type >= SETTINGS_NUMBER &&
            entry->type <= SETTINGS_DURATION) {
            number_store(entry, target, SETTINGS_UNSET);
        } else if (initial.len > 0) {
            check(settings_value_assign(entry, target, &initial, 1, NULL) == 0);
        }
    }
}

void settings_value_free(const struct settings_table *table, void *target)
{
    for (size_t i = 0; i < table->count; i++) {
        if (!settings_table_has(table, &table->entries[i])) {
            continue;
        }
        void *field = (char *)target + table->entries[i].offset;

        if (table->entries[i].type == SETTINGS_TEXT) {
            free(*(void **)field);
        } else if (table->entries[i].type == SETTINGS_LIST) {
            texts_done(field);
        }
    }
}
