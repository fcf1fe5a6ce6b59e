/* SPDX-License-Identifier: Apache-2.0 */
/* Settings go by name and as text, so releases with different settings can
 * compare those that both have. */
#include "src/node/cell/cell_announce.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "proto/json/json_value.h"
#include "src/node/config/cell_list.h"

#include <inttypes.h>
#include <stdio.h>

#define LISTED_MS UINT64_C(3600000)
#define URLS_BYTES_MAX ((size_t)16 << 10)

/* With these, SOURCE_RULES_TAKEN_MAX sources of a usual size fit an entry. */
#define SOURCES_BYTES_MAX (REGISTRY_VALUE_BYTES_MAX - 2 * URLS_BYTES_MAX)
#define SETTING_BYTES_MAX 256

static void put_text(struct buffer *out, const char *name, const char *value)
{
    const char *text = value != NULL ? value : "";

    buffer_blob(out, bytes_text(name));
    buffer_blob(out, bytes_of(text, smaller(strlen(text), SETTING_BYTES_MAX)));
}

static void put_number(struct buffer *out, const char *name, uint64_t value)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%" PRIu64, value);
    put_text(out, name, text);
}

static void put_list(struct buffer *out,
                     const char *name,
                     const struct texts *list)
{
    char text[SETTING_BYTES_MAX + 1] = "";

    for (size_t i = 0; i < list->count; i++) {
        size_t len = strlen(text);

        (void)snprintf(text + len,
                       sizeof(text) - len,
                       "%s%s",
                       i > 0 ? ", " : "",
                       list->items[i]);
    }
    put_text(out, name, text);
}

/* Those that decide which events a cell has, and their names. */
static void put_settings(const struct source_options *o, struct buffer *out)
{
    put_text(out, "source.topic", o->topic);
    put_text(out, "source.channel", o->channel);
    put_list(out, "source.columns", &o->columns);
    put_text(out, "source.publish", o->publish ? "true" : "false");
    put_number(out, "source.partitions", o->partitions);
    put_number(out, "source.segments", o->segments);
    put_number(out, "source.generation", o->generation);
    put_text(
        out, "source.begin", o->begin == SOURCE_BEGIN_NOW ? "now" : "window");
    put_text(out,
             "source.on_divergence",
             o->on_divergence == SOURCE_DIVERGENCE_STOP ? "stop" : "continue");
    put_text(out, "keep", o->latest ? "latest" : "all");
}

static void put_source(const struct source_rules *s, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer one = {.cap = SOURCES_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer settings = {.cap = SOURCES_BYTES_MAX};
    uint8_t taken[SOURCE_RULES_PARTITIONS_MAX / 8] = {0};

    for (size_t i = 0; i < s->count; i++) {
        taken[i / 8] |= (uint8_t)(s->partitions[i].taken << i % 8);
    }
    put_settings(&s->options, &settings);
    buffer_blob(&one, bytes_text(s->name_space));
    buffer_u64(&one, cell_list_layout(s));
    buffer_u32(&one, (uint32_t)s->count);
    buffer_blob(&one, bytes_of(taken, (s->count + 7) / 8));
    buffer_blob(&one, buffer_view(&settings));
    if (out->len + sizeof(uint32_t) + one.len <= out->cap) {
        buffer_blob(out, buffer_view(&one));
    }
}

static void put_url(struct bytes url, struct buffer *out)
{
    if (out->len + 1 + url.len <= out->cap) {
        buffer_text(out, out->len > 0 ? " " : "");
        buffer_append(out, url);
    }
}

void cell_announce_describe(const struct cell_options *options,
                            const struct config_snapshot *config,
                            struct bytes node_urls,
                            struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer urls = {.cap = URLS_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer sources = {.cap = SOURCES_BYTES_MAX};
    struct bytes item;
    struct json j;

    for (size_t i = 0; i < options->urls.count; i++) {
        put_url(bytes_text(options->urls.items[i]), &urls);
    }
    json_value_items(&j, json_value_find(node_urls, "urls"));
    while (options->urls.count == 0 && json_value_item(&j, &item)) {
        put_url(json_value_inside(item), &urls);
    }
    for (size_t i = 0; i < config->source_count; i++) {
        put_source(config->sources[i]->source, &sources);
    }
    buffer_u8(out, options->catalog);
    buffer_blob(out, buffer_view(&urls));
    buffer_blob(out, buffer_view(&sources));
}

static void remove_cells(struct registry *r, uint64_t wall_ms, bool all)
{
    CLEANUP(cell_list_done) struct cell_list list = cell_list_read(r, wall_ms);
    char key[REGISTRY_KEY_BYTES_MAX];

    for (size_t i = 0; i < list.count; i++) {
        const struct cell *cell = &list.cells[i];

        if (all || (!cell->live && cell->time_ms + LISTED_MS < wall_ms)) {
            (void)snprintf(key,
                           sizeof(key),
                           CELL_LIST_PREFIX "%.*s",
                           (int)cell->name.len,
                           (const char *)cell->name.data);
            registry_put(r, wall_ms, key, bytes_of(NULL, 0));
        }
    }
}

void cell_announce_sweep(struct registry *r, uint64_t wall_ms)
{
    remove_cells(r, wall_ms, false);
}

void cell_announce_forget(struct registry *r, uint64_t wall_ms)
{
    remove_cells(r, wall_ms, true);
}
