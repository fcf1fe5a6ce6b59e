/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a configuration file: whatever it says, either it is taken, and
 * every value is within its bounds, or a sentence names the line. */
#include "base/check.h"
#include "src/config/load/settings_file.h"
#include "src/config/settings/settings_value.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_bounds(const struct settings *s)
{
    const struct settings_table *table = &settings_table_node;

    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];

        if (entry->type == SETTINGS_NUMBER || entry->type == SETTINGS_SIZE ||
            entry->type == SETTINGS_DURATION) {
            uint64_t value = settings_value_number(entry, s);

            check(value >= entry->least || (value == 0 && entry->or_zero));
            check(value <= entry->most ||
                  (value == SETTINGS_UNSET && entry->optional));
        }
    }
    check(s->namespace_count > 0);
    check(s->namespace_count <= NAMESPACE_COUNT_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *exact = malloc(size); /* so that reading past it is seen */
    struct settings s;
    struct why why = {""};

    check(exact != NULL || size == 0);
    if (size > 0) {
        memcpy(exact, data, size);
    }
    check(setenv("V", "8", 1) == 0);
    settings_init(&s);
    if (settings_file_parse(&s, "f", bytes_of(exact, size), NULL, &why) == 0) {
        check_bounds(&s);
    } else {
        check(strncmp(why.text, "f:", 2) == 0);
        check(strtoul(why.text + 2, NULL, 10) <= size + 1);
    }
    settings_done(&s);
    free(exact);
    return 0;
}
