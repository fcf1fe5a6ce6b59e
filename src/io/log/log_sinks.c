/* SPDX-License-Identifier: Apache-2.0 */
/* An old cursor only keeps more. */
#include "src/io/log/log_sinks.h"

#include "base/alloc.h"
#include "src/node/config/apis.h"
#include "src/node/sink/sink_record.h"

#include <stdlib.h>

struct log_sink {
    const struct config_sink *sink;
    struct channel_name pattern;
    struct vector *cursor; /* compact; NULL: it has not begun */
};

void log_sinks_done(struct log_sinks *s)
{
    for (size_t n = 0; n < s->count; n++) {
        free(s->items[n].cursor);
    }
    free(s->items);
    config_snapshot_unref(s->config);
    memset(s, 0, sizeof(*s));
}

static void add_patterns(struct log_sinks *s, const struct config_sink *sink)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    sink_options_patterns(&sink->options, patterns);
    for (size_t n = 0; n < sink->options.channels.count; n++) {
        if (!apis_has_history(s->config,
                              channel_name_namespace(&patterns[n]))) {
            s->items =
                alloc_resize(s->items, (s->count + 1) * sizeof(*s->items));
            s->items[s->count++] = (struct log_sink){sink, patterns[n], NULL};
        }
    }
}

void log_sinks_configure(struct log_sinks *s,
                         struct config_snapshot *config,
                         struct registry *registry)
{
    (void)config_snapshot_ref(config);
    log_sinks_done(s);
    s->config = config;
    for (size_t n = 0; n < config->sink_count; n++) {
        if (config->sinks[n]->error == NULL) {
            add_patterns(s, config->sinks[n]);
        }
    }
    log_sinks_follow(s, registry);
}

void log_sinks_follow(struct log_sinks *s, struct registry *registry)
{
    if (s->count == 0 || s->edition == registry_edition(registry)) {
        return;
    }
    s->edition = registry_edition(registry);
    for (size_t n = 0; n < s->count; n++) {
        struct log_sink *item = &s->items[n];
        struct sink_record record = {.registry = registry};
        struct sink_cursor cursor;

        memcpy(record.name, item->sink->options.name, sizeof(record.name));
        free(item->cursor);
        item->cursor = sink_record_cursor(&record, &cursor)
                           ? vector_compact(&cursor.at)
                           : NULL;
    }
}

bool log_sinks_owed(void *context, const struct record *record)
{
    const struct log_sinks *s = context;

    for (size_t n = 0; n < s->count; n++) {
        const struct log_sink *item = &s->items[n];

        if (item->cursor != NULL &&
            vector_get(item->cursor, record->origin) < record->sequence &&
            channel_name_covers(channel_name_view(&item->pattern),
                                record->channel)) {
            return true;
        }
    }
    return false;
}
