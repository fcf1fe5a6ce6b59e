/* SPDX-License-Identifier: Apache-2.0 */
/* The table of retired settings. */
#include "src/config/settings/settings_retired.h"

#include "base/rc.h"

static const struct settings_retired table[] = {
    {.name = "compatibility",
     .warning = "every cluster has the same defaults",
     .current = "auto"},
    /* Without the setting, clients that work today would get 403. */
    {.name = "cors.other_origins",
     .warning = "the node refuses origins that are not allowed",
     .unsafe = "serve",
     .remedy = "list every origin, as in cors.allowed_origins = "
               "[https://app.example.org]"},
    {.name = "keys.on_expiry",
     .warning = "connections end when their key expires"},
    {.name = "metrics.aliases",
     .warning = "a counter has only the name that ends with _total",
     .current = "false"},
    {.name = "search_working_directory",
     .warning = "a relative path starts at the directory of this file",
     .current = "false"},
    {.name = "tls.record_layer",
     .warning = "OpenSSL frames the records, so a connection takes more memory",
     .current = "openssl"},
    {.name = "websocket.late_errors",
     .warning = "a client without extensions gets a close instead of an error",
     .current = "false"},
    {.name = "websocket.resume_long_ids",
     .warning = "a subscription resumes if its id is long and looks random",
     .current = "true"},
};

const struct settings_retired *settings_retired_find(struct bytes name)
{
    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        if (bytes_equal_text(name, table[i].name)) {
            return &table[i];
        }
    }
    return NULL;
}

bool settings_retired_has_section(const char *prefix)
{
    bool any = false;

    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        any |= bytes_starts_with(bytes_text(table[i].name), bytes_text(prefix));
    }
    return any;
}

int settings_retired_check(const struct settings_retired *retired,
                           struct bytes value,
                           struct why *why)
{
    if (retired->unsafe == NULL || !bytes_equal_text(value, retired->unsafe)) {
        return 0;
    }
    return why_set(
        why,
        RC_MALFORMED,
        "%s: '%s' is no longer supported; delete the setting, and %s",
        retired->name,
        retired->unsafe,
        retired->remedy);
}
