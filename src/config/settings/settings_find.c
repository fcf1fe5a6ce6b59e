/* SPDX-License-Identifier: Apache-2.0 */
/* A section is what stands before the dot in the names of a table. */
#include "src/config/settings/settings_find.h"

#include "base/cleanup.h"
#include "base/input/meant.h"
#include "base/rc.h"
#include "base/texts.h"
#include "src/config/settings/settings_value.h"

#include <string.h>

const struct settings_entry *settings_find(const struct settings_table *table,
                                           const char *name,
                                           struct why *why)
{
    const struct settings_entry *entry = settings_table_find(table, name);
    char question[MEANT_QUESTION_BYTES_MAX];
    struct meant m;

    if (entry != NULL) {
        return entry;
    }
    meant_begin(&m, bytes_text(name));
    for (size_t i = 0; i < table->count; i++) {
        meant_offer(&m, bytes_text(table->entries[i].name));
    }
    meant_question(&m, "", question);
    (void)why_set(why,
                  RC_NOT_FOUND,
                  "unknown setting '%s'%s%s%s",
                  name,
                  table->of[0] == '\0'               ? ""
                  : table == &settings_titled_engine ? " of an "
                                                     : " of a ",
                  table->of,
                  question);
    return NULL;
}

int settings_find_section(const struct settings_table *table,
                          struct bytes name,
                          const char *elsewhere,
                          struct why *why)
{
    char question[MEANT_QUESTION_BYTES_MAX] = "";
    bool may_be = elsewhere[0] == '\0';
    const char *of = may_be ? table->of : "";
    struct meant m;

    meant_begin(&m, name);
    for (size_t i = 0;
         table == &settings_table_node && settings_titled_all[i] != NULL;
         i++) {
        meant_offer(&m, bytes_text(settings_titled_all[i]->of));
    }
    if (settings_table_has_roles(table)) {
        meant_offer(&m, bytes_text(settings_titled_role.of));
    }
    for (size_t i = 0; i < table->count; i++) {
        const char *whole = table->entries[i].name;
        const char *dot = strrchr(whole, '.');

        if (dot != NULL) {
            struct bytes section = bytes_of(whole, (size_t)(dot - whole));

            if (may_be && bytes_equal(section, name)) {
                return 0;
            }
            meant_offer(&m, section);
        }
    }
    if (may_be || settings_table_has_roles(table)) {
        meant_question(&m, "", question);
    }
    return why_set(why,
                   RC_NOT_FOUND,
                   "unknown section '%.*s'%s%s%s",
                   (int)name.len,
                   (const char *)name.data,
                   of[0] == '\0'                      ? elsewhere
                   : table == &settings_titled_engine ? " in an "
                                                      : " in a ",
                   of,
                   question);
}

int settings_find_set(const struct settings_table *table,
                      void *target,
                      const char *text,
                      const struct settings_entry **ret,
                      struct why *why)
{
    size_t len = strcspn(text, "=");
    AUTO_FREE char *name = texts_string(bytes_of(text, len));
    const struct settings_entry *entry;
    struct bytes value;
    int rc;

    if (text[len] != '=') {
        return why_set(why, RC_MALFORMED, "'%s' is not NAME=VALUE", text);
    }
    entry = settings_find(table, name, why);
    if (entry == NULL) {
        return RC_NOT_FOUND;
    }
    if (ret != NULL) {
        *ret = entry;
    }
    value = bytes_text(text + len + 1);
    rc = settings_table_is_list(entry) && value.len == 0
             ? settings_value_assign(entry, target, NULL, 0, why)
             : settings_value_assign_text(entry, target, value, why);
    return rc == 0 ? 0 : why_wrap(why, rc, "%s", name);
}
