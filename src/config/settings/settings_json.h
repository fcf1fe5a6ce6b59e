/* SPDX-License-Identifier: Apache-2.0 */
/* Settings as the catalog has them: a JSON object, by their dotted names.
 *
 *     {"age_max":"1h","on_publish.fail":"open",
 *      "auth.oidc":{"main":{"issuer":"shop","jwks":{"keys":[...]}}}}
 *
 * Numbers and truths may stand without quotes, and a section as an object. None
 * names a file, which would be another on each node, and is not for whoever
 * sends them to read: `jwks` is a URL, or the keys. */
#ifndef CONFIG_SETTINGS_SETTINGS_JSON_H
#define CONFIG_SETTINGS_SETTINGS_JSON_H

#include "base/buffer.h"
#include "base/why.h"
#include "src/config/settings/settings_table.h"

/* Set in `target` what `object`, which need not be there, says, with `section`
 * before each name. A provider
 * that is there already is changed. RC_MALFORMED, with the setting's name. */
int settings_json_read(const struct settings_table *table,
                       const char *section,
                       struct bytes object,
                       void *target,
                       struct why *why);

/* The same with one setting and its JSON value. */
int settings_json_set(const struct settings_table *table,
                      const char *name,
                      struct bytes value,
                      void *target,
                      struct why *why);

/* The same with a resource's spec: first its member "settings", then its tags.
 * A tag "weir:NAME" is a setting, with its value as on a command line. */
int settings_json_spec(const struct settings_table *table,
                       struct bytes spec,
                       void *target,
                       struct why *why);

/* RC_MALFORMED for a tag that is no "weir:NAME" but was evidently meant as one.
 * For new tags only: a stored resource with such a tag must keep working. */
int settings_json_check_tag(const struct settings_table *table,
                            const char *name,
                            struct why *why);

/* Append a setting's value, or an object of settings, as it is stored: compact,
 * and with each duration, size and time in the spelling that stored resources
 * have, so that an unchanged file changes none of them. */
void settings_json_normalize(const char *name,
                             struct bytes value,
                             struct buffer *out);

/* The NAME of a tag "weir:NAME", or "" for any other tag. */
const char *settings_json_tag_name(const char *tag);

/* Append an object with the settings that differ from their defaults. An API's
 * limits are left out, because a file sets them for its node only. */
void settings_json_print(const struct settings_table *table,
                         const void *target,
                         struct buffer *out);

#endif
