/* SPDX-License-Identifier: Apache-2.0 */
/* The list has the URLs of every cell that serves the channels, so that a
 * client can leave a dead one before its announcement expires. */
#include "src/node/client/referral.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/url.h"
#include "proto/json/json.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/cell_list.h"
#include "src/node/scope/scope.h"

#include <stdio.h>

#define URLS_MAX 128
#define URL_BYTES_MAX 512

/* The path selects the API, because its host names differ between cells. */
static void add_url(struct referral *r, struct bytes given, const char *api)
{
    char authority[URL_AUTHORITY_BYTES_MAX];
    char text[URL_BYTES_MAX];
    struct url url;
    struct why why;

    text_copy(given, text, sizeof(text));
    if (r->count == URLS_MAX || url_parse(text, &url, &why) != 0) {
        return;
    }
    url_authority(&url, authority);
    buffer_printf(&r->urls,
                  "%s\"%s://",
                  r->count++ > 0 ? "," : "",
                  url.tls ? "https" : "http");
    json_escape(bytes_text(authority), &r->urls);
    buffer_printf(&r->urls, "%s%s\"", api[0] != '\0' ? API_ID_PATH : "", api);
}

static void add_cell(struct referral *r,
                     const struct cell *cell,
                     const char *api)
{
    struct bytes rest = cell->urls;
    struct bytes url;

    while (bytes_split(&rest, ' ', &url)) {
        add_url(r, url, api);
    }
}

/* A bit for each pattern that the cell serves; NULL is this one. */
static uint32_t served(const struct config_snapshot *config,
                       const struct cell *cell,
                       const struct channel_name *patterns,
                       size_t pattern_count)
{
    struct problem_words unused;
    uint32_t bits = 0;

    for (size_t i = 0; i < pattern_count; i++) {
        if (cell != NULL
                ? scope_served_by(config, &patterns[i], cell)
                : !scope_wrong_cell(config, &patterns[i], 1, &unused)) {
            bits |= UINT32_C(1) << i;
        }
    }
    return bits;
}

static void list_cells(struct referral *r,
                       const struct client *client,
                       const struct channel_name *patterns,
                       size_t pattern_count)
{
    const struct shard_options *o = &client->shard->options;
    CLEANUP(cell_list_done)
    struct cell_list list =
        cell_list_read(o->registry, client->shard->now.wall_ms);
    uint32_t all = (UINT32_C(1) << pattern_count) - 1;
    uint32_t anywhere = served(o->config, NULL, patterns, pattern_count);

    buffer_init(&r->urls, URLS_MAX * 6 * URL_BYTES_MAX);
    buffer_text(&r->urls, "[");
    for (size_t i = 0; i < list.count; i++) {
        const struct cell *cell = &list.cells[i];
        uint32_t bits = served(o->config, cell, patterns, pattern_count);

        /* This cell's own announcement can be older than its settings. */
        if (bytes_equal_text(cell->name, o->config->cell_name)) {
            continue;
        }
        anywhere |= bits;
        if (bits == all) {
            add_cell(r, cell, shard_api_of(client)->api.id);
        }
    }
    buffer_text(&r->urls, "]");
    buffer_u8(&r->urls, 0);
    if (r->count > 0 || anywhere != all) {
        r->words.urls = (const char *)r->urls.data;
    }
}

bool referral_find(struct referral *r,
                   const struct client *client,
                   const struct channel_name *patterns,
                   size_t pattern_count)
{
    const struct shard_options *o = &client->shard->options;

    if (!scope_wrong_cell(o->config, patterns, pattern_count, &r->words)) {
        return false;
    }
    if (o->config->cell_name != NULL) {
        list_cells(r, client, patterns, pattern_count);
    }
    return true;
}

void referral_done(struct referral *r)
{
    buffer_done(&r->urls);
}
