/* SPDX-License-Identifier: Apache-2.0 */
/* The programs check topics too, but only once the node runs. */
#include "src/config/settings/settings_engine.h"

#include "base/address.h"
#include "base/alloc.h"
#include "base/input/meant.h"
#include "base/text.h"
#include "proto/engine/engine_options.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_value.h"

#include <stdlib.h>
#include <string.h>

int settings_engine_add(struct settings *s,
                        struct bytes name,
                        void **ret,
                        struct why *why)
{
    struct engine_settings e = {0};

    if (name.len >= sizeof(e.name) || !text_is_word(name, "_-")) {
        return why_set(why,
                       RC_MALFORMED,
                       "the name of an engine must be 1 to %d letters, digits, "
                       "'_' and '-'",
                       ENGINE_SETTINGS_NAME_BYTES_MAX);
    }
    memcpy(e.name, name.data, name.len);
    if (settings_engine_find(s->engines, s->engine_count, e.name, NULL) !=
        NULL) {
        return why_set(why, RC_EXISTS, "engine '%s' is defined twice", e.name);
    }
    if (s->engine_count == ENGINE_SETTINGS_COUNT_MAX) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "more than %d engines",
                       ENGINE_SETTINGS_COUNT_MAX);
    }
    settings_value_begin(&settings_titled_engine, &e);
    s->engines = alloc_array_resize(s->engines, s->engine_count + 1, sizeof(e));
    s->engines[s->engine_count] = e;
    *ret = &s->engines[s->engine_count++];
    return 0;
}

void settings_engine_free_all(struct settings *s)
{
    for (size_t i = 0; i < s->engine_count; i++) {
        engine_settings_done(&s->engines[i]);
    }
    free(s->engines);
}

const struct engine_settings *settings_engine_find(
    const struct engine_settings *engines,
    size_t count,
    const char *name,
    struct why *why)
{
    char question[MEANT_QUESTION_BYTES_MAX];
    struct meant m;

    meant_begin(&m, bytes_text(name));
    for (size_t i = 0; i < count; i++) {
        if (strcmp(engines[i].name, name) == 0) {
            return &engines[i];
        }
        meant_offer(&m, bytes_text(engines[i].name));
    }
    meant_question(&m, "", question);
    (void)why_set(why,
                  RC_NOT_FOUND,
                  "the node's configuration file defines no engine '%.100s'%s",
                  name,
                  question);
    return NULL;
}

static int check_servers(const struct engine_settings *e, struct why *why)
{
    struct address address;

    if (e->servers.count == 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "servers: required; list the HOST:PORT of at least one "
                       "server");
    }
    for (size_t i = 0; i < e->servers.count; i++) {
        const char *text = e->servers.items[i];

        if (address_parse(bytes_text(text), &address, NULL) != 0 ||
            address.port == 0) {
            return why_set(why,
                           RC_MALFORMED,
                           "servers: item %zu is not HOST:PORT%s",
                           i + 1,
                           text[strcspn(text, "/@")] != '\0'
                               ? "; instead of a URL, use the settings tls, "
                                 "user, password and database"
                               : "");
        }
    }
    return 0;
}

int settings_engine_check(const struct engine_settings *e, struct why *why)
{
    if (e->database != NULL && e->kind != ENGINE_POSTGRES) {
        return why_set(
            why, RC_MALFORMED, "database: allowed only with kind = postgres");
    }
    if (e->ca_file != NULL && !e->tls) {
        return why_set(why, RC_MALFORMED, "ca_file: needs tls = true");
    }
    if (e->password != NULL && e->password_file != NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "password_file: set either password or password_file");
    }
    return check_servers(e, why) != 0 ? RC_MALFORMED
                                      : engine_options_check(e, why);
}

/* PostgreSQL's names have 63 bytes, and weir appends "_head" to a table's. */
static bool is_table(const char *topic)
{
    const char *dot = strchr(topic, '.');
    const char *table = dot != NULL ? dot + 1 : topic;

    return (dot == NULL || (dot > topic && dot - topic <= 63)) &&
           table[0] != '\0' && strlen(table) <= 58 &&
           strchr(table, '.') == NULL;
}

/* NULL: the name is valid. A stream's name may get "-4095" appended. */
static const char *topic_rule(enum engine_kind kind, const char *topic)
{
    bool plain = strlen(topic) <= 249 && text_is_word(bytes_text(topic), "_-.");

    if (kind == ENGINE_POSTGRES) {
        return is_table(topic) ? NULL
                               : "TABLE or SCHEMA.TABLE, with at most 58 bytes "
                                 "in the table's name and 63 in the schema's";
    }
    if (kind == ENGINE_NATS) {
        return plain && strchr(topic, '.') == NULL
                   ? NULL
                   : "the name of a JetStream stream, not a subject: 1 to 249 "
                     "letters, digits, '_' and '-'";
    }
    return plain && strcmp(topic, ".") != 0 && strcmp(topic, "..") != 0
               ? NULL
               : "1 to 249 letters, digits, '.', '_' and '-'";
}

int settings_engine_check_use(const struct engine_settings *engines,
                              size_t count,
                              const char *section,
                              const char *name,
                              const char *topic,
                              struct why *why)
{
    const struct engine_settings *e =
        settings_engine_find(engines, count, name, why);
    const char *rule;

    if (e == NULL) {
        return why_wrap(why, RC_MALFORMED, "%sengine", section);
    }
    rule = topic_rule(e->kind, topic);
    return rule == NULL ? 0
                        : why_set(why,
                                  RC_MALFORMED,
                                  "%stopic: '%.100s' is not valid for engine "
                                  "'%s'; expected %s",
                                  section,
                                  topic,
                                  name,
                                  rule);
}

int settings_engine_check_source(const struct engine_settings *e,
                                 const struct source_options *source,
                                 struct why *why)
{
    const char *pattern = source->channel;

    if (e->kind != ENGINE_POSTGRES && source->columns.count > 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.columns: needs an engine with kind = postgres");
    }
    if (e->kind == ENGINE_NATS || pattern == NULL ||
        !bytes_contain_text(bytes_text(pattern), "{subject")) {
        return 0;
    }
    return why_set(why,
                   RC_MALFORMED,
                   "source.channel: {subject} needs an engine with kind = "
                   "nats; use {key}, {header:NAME} or {json:/pointer}");
}
