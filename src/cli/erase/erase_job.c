/* SPDX-License-Identifier: Apache-2.0 */
/* The wait polls in rounds, and drops each erasure once it is complete. */
#include "src/cli/erase/erase_job.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/appsync/query.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_series.h"
#include "src/io/os/clock.h"

#include <inttypes.h>
#include <stdlib.h>

#define POLL_MS 200
#define REQUEST_MS 10000
#define CONNECTIONS 4

void erase_job_done(struct erase_job *e)
{
    for (size_t n = 0; n < e->count; n++) {
        free(e->items[n].status_path);
    }
    free(e->items);
    free(e->warning);
    free(e->cell);
    buffer_done(&e->file);
    buffer_done(&e->pending);
    buffer_done(&e->outage);
    endpoint_done(&e->endpoint);
}

bool erase_job_stop(struct erase_job *e, struct bytes sentence)
{
    if (!e->stopped) {
        say_line(e->options->command->name,
                 "%.*s",
                 (int)sentence.len,
                 (const char *)sentence.data);
    }
    e->failed = e->stopped = true;
    return false;
}

static void note_pending(struct erase_job *e, struct bytes response)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(response, "pending"));
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *node = json_value_string(json_value_find(item, "node"));

        if (node == NULL ||
            !bytes_contain_text(buffer_view(&e->pending), node)) {
            json_value_line(item, &e->pending);
            buffer_u8(&e->pending, '\n');
        }
    }
}

void erase_job_print_pending(const struct erase_job *e, const char *prefix)
{
    struct bytes rest = buffer_view(&e->pending);
    struct bytes item;

    while (bytes_split(&rest, '\n', &item)) {
        AUTO_FREE char *node = json_value_string(json_value_find(item, "node"));
        AUTO_FREE char *message =
            json_value_string(json_value_find(item, "message"));

        say_line(e->options->command->name,
                 "%snode %s %s: %s",
                 prefix,
                 node != NULL ? node : "?",
                 json_value_is(json_value_find(item, "reason"), "unsupported")
                     ? "cannot erase and still serves the events"
                     : "has not confirmed",
                 message != NULL ? message : "it did not respond");
    }
}

bool erase_job_stored(struct erase_job *e, size_t index, struct bytes response)
{
    CLEANUP(buffer_done)
    struct buffer path = {.cap = ENDPOINT_SERIES_PATH_BYTES};
    struct bytes id = json_value_inside(json_value_find(response, "id"));

    buffer_text(&path, "/event/erasure?channel=");
    (void)query_encode(
        json_value_inside(json_value_find(response, "channel")), true, &path);
    buffer_text(&path, "&id=");
    (void)query_encode(id, false, &path);
    buffer_u8(&path, '\0');
    if (!json_valid(response) || id.len == 0 || path.overflowed) {
        return erase_job_stop(
            e, bytes_text("the server's response is not an erasure"));
    }
    e->items[index].status_path = alloc_text((const char *)path.data);
    e->stored++;
    note_pending(e, response);
    if (e->warning == NULL) {
        e->warning = json_value_string(json_value_find(response, "warning"));
    }
    return true;
}

static struct bytes prepare_status(void *context,
                                   size_t index,
                                   struct buffer *path)
{
    buffer_text(path, ((struct erase_job *)context)->items[index].status_path);
    return bytes_of(NULL, 0);
}

/* A round polls several incomplete erasures, so that they can share a scrub. A
 * node that restarts or is overloaded is asked again in the next round. */
static bool finish_status(void *context,
                          size_t index,
                          int status,
                          struct bytes text)
{
    struct erase_job *e = context;

    if (status == 0 || status == 429 || status >= 500) {
        buffer_clear(&e->outage);
        buffer_append(&e->outage, text);
        return false;
    }
    if (status != 200) {
        return erase_job_stop(e, text);
    }
    if (!json_value_true(json_value_find(text, "complete"))) {
        note_pending(e, text);
        return clock_now().mono_ms < e->round_end_ms;
    }
    if (e->cell == NULL) {
        e->cell = json_value_string(json_value_find(text, "cell"));
    }
    free(e->items[index].status_path);
    e->items[index].status_path = NULL;
    return true;
}

/* Keep the items that are still to be polled, and return how many. */
static size_t keep_incomplete(struct erase_job *e)
{
    size_t kept = 0;

    for (size_t n = 0; n < e->count; n++) {
        if (e->items[n].status_path != NULL) {
            e->items[kept++] = e->items[n];
        }
    }
    e->count = kept;
    return kept;
}

static void print_complete(const struct erase_job *e)
{
    printf("Every node");
    if (e->cell != NULL) {
        printf(" of cell ");
        say_text(stdout, bytes_text(e->cell));
    }
    if (e->not_found > 0) {
        printf(" has applied the erasure, but %zu identifier%s not found.\n",
               e->not_found,
               e->not_found == 1 ? " was" : "s were");
    } else {
        printf(" has removed the events from its disk.\n");
    }
    if (e->cell != NULL) {
        printf("The other cells get the erasure through the control topic, and "
               "were not checked.\n");
    }
}

void erase_job_wait(struct erase_job *e, uint64_t timeout_s)
{
    uint64_t deadline_ms = clock_now().mono_ms + timeout_s * 1000;

    for (bool first = true; !e->stopped && keep_incomplete(e) > 0;
         first = false) {
        if (!first && clock_now().mono_ms >= deadline_ms) {
            say_line(e->options->command->name,
                     "the erasure is not complete after %" PRIu64
                     " s; it stays in force",
                     timeout_s);
            erase_job_print_pending(e, "");
            e->failed = true;
            if (e->outage.len > 0) {
                (void)erase_job_stop(e, buffer_view(&e->outage));
            }
            return;
        }
        uv_sleep(first ? 0 : POLL_MS);
        e->round_end_ms = clock_now().mono_ms + POLL_MS;
        buffer_clear(&e->pending);
        buffer_clear(&e->outage);
        endpoint_series_run(
            &e->endpoint,
            &(struct endpoint_series){.method = "GET",
                                      .count = e->count,
                                      .connections_max = CONNECTIONS,
                                      .prepare = prepare_status,
                                      .finish = finish_status,
                                      .timeout_ms = REQUEST_MS,
                                      .context = e});
    }
    if (!e->failed && e->stored > 0) {
        print_complete(e);
    }
}
