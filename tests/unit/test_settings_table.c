/* SPDX-License-Identifier: Apache-2.0 */
/* What holds of every row. */
#include "src/config/settings/settings_table.h"

#include "tests/lib/tap.h"

#include <string.h>

TAP_CASE(settings_have_each_name_once_and_sections_together)
{
    const struct settings_entry *table = settings_table_node.entries;
    size_t count = settings_table_node.count;

    for (size_t i = 0; i < count; i++) {
        size_t section = strcspn(table[i].name, ".");
        size_t runs = 1;

        for (size_t j = i + 1; j < count; j++) {
            tap_check(strcmp(table[i].name, table[j].name) != 0);
            if (strncmp(table[i].name, table[j].name, section + 1) == 0) {
                tap_equal(j, i + runs);
                runs++;
            }
        }
        tap_check(strchr(table[i].help, '.') != NULL);
    }
}

TAP_MAIN()
