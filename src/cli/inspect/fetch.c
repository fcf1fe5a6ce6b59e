/* SPDX-License-Identifier: Apache-2.0 */
/* A list's pages are joined into one response, so that a table is aligned
 * across them and --json prints one object. */
#include "src/cli/inspect/fetch.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"

#include <inttypes.h>
#include <stdlib.h>

#define UNBOUNDED (SIZE_MAX / 4)
#define PAGE_ITEMS_MAX 1000
#define LIST_ITEMS_DEFAULT 1000
#define LIST_ITEMS_MAX 1000000

/* The pages so far. Its buffers are the insides of JSON arrays and objects. */
struct fetch_pages {
    struct buffer items;
    struct buffer missing;
    struct buffer others;
    uint64_t count;
    char *next; /* NULL: the list has ended */
};

void fetch_init(struct fetch *f, const struct options *o, const char *path)
{
    *f = (struct fetch){.options = o, .limit = LIST_ITEMS_DEFAULT};
    buffer_init(&f->path, UNBOUNDED);
    buffer_text(&f->path, path);
}

void fetch_done(struct fetch *f)
{
    buffer_done(&f->path);
    buffer_done(&f->response);
}

void fetch_parameter(struct fetch *f, const char *name, const char *value)
{
    if (value != NULL) {
        buffer_printf(&f->path,
                      "%c%s=",
                      bytes_contain_text(buffer_view(&f->path), "?") ? '&'
                                                                     : '?',
                      name);
        (void)query_encode(bytes_text(value), false, &f->path);
    }
}

void fetch_option(struct fetch *f, const char *name)
{
    fetch_parameter(f, name, options_value(f->options, name));
}

static int request(struct fetch *f, struct bytes body)
{
    struct bytes response;
    int status;

    buffer_done(&f->response);
    buffer_u8(&f->path, 0);
    f->path.len--;
    status = endpoint_ask(
        f->options, (const char *)f->path.data, body, &f->response);
    response = buffer_view(&f->response);
    if (status == 0 && (!json_valid(response) ||
                        json_value_type(response) != JSON_OBJECT_BEGIN)) {
        say_line(f->options->command->name,
                 "the server's response is not a JSON object");
        return 1;
    }
    return status;
}

static void warn_of_missing(const struct fetch *f)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(buffer_view(&f->response), "missing"));
    while (!f->quiet && json_value_item(&j, &item)) {
        AUTO_FREE char *node = json_value_string(json_value_find(item, "node"));
        AUTO_FREE char *message =
            json_value_string(json_value_find(item, "message"));

        say_line(f->options->command->name,
                 "warning: the result lacks node %s: %s",
                 node != NULL ? node : "?",
                 message != NULL ? message : "it did not respond");
    }
}

int fetch_one(struct fetch *f, struct bytes body)
{
    int status = request(f, body);

    if (status == 0) {
        warn_of_missing(f);
    }
    return status;
}

/* False: another request would not make progress. A page may be empty. */
static bool add_page(struct fetch_pages *pages, struct bytes page)
{
    static const char *const joined[] = {"items", "next", "missing", NULL};
    AUTO_FREE char *before = pages->next;
    struct bytes item;
    struct json j;

    if (before == NULL) {
        json_edit_others(&pages->others, page, joined);
    }
    pages->count +=
        json_edit_items(&pages->items, json_value_find(page, "items"));
    for (json_value_items(&j, json_value_find(page, "missing"));
         json_value_item(&j, &item);) {
        AUTO_FREE char *node = json_value_string(json_value_find(item, "node"));

        if (node == NULL ||
            !bytes_contain_text(buffer_view(&pages->missing), node)) {
            json_edit_item(&pages->missing, item);
        }
    }
    pages->next = json_value_string(json_value_find(page, "next"));
    return pages->next != NULL &&
           (before == NULL || strcmp(before, pages->next) != 0);
}

static void join(const struct fetch_pages *pages, struct buffer *out)
{
    buffer_done(out);
    buffer_init(out, UNBOUNDED);
    buffer_text(out, "{\"items\":[");
    buffer_append(out, buffer_view(&pages->items));
    buffer_u8(out, ']');
    json_edit_text(out, "next", pages->next);
    buffer_text(out, pages->others.len > 0 ? "," : "");
    buffer_append(out, buffer_view(&pages->others));
    buffer_text(out, ",\"missing\":[");
    buffer_append(out, buffer_view(&pages->missing));
    buffer_text(out, "]}");
}

int fetch_list(struct fetch *f)
{
    struct fetch_pages pages = {.items.cap = UNBOUNDED,
                                .missing.cap = UNBOUNDED,
                                .others.cap = UNBOUNDED};
    const char *after = options_value(f->options, "after");
    uint64_t limit = f->limit;
    size_t path_len = f->path.len;
    int status;

    if (!option_number(f->options, "limit", 1, LIST_ITEMS_MAX, &limit)) {
        return OPTIONS_EXIT_USAGE;
    }
    do {
        char number[24];

        (void)snprintf(number,
                       sizeof(number),
                       "%" PRIu64,
                       (uint64_t)smaller(limit - pages.count, PAGE_ITEMS_MAX));
        fetch_parameter(f, "limit", number);
        fetch_parameter(f, "after", pages.next != NULL ? pages.next : after);
        status = request(f, bytes_of(NULL, 0));
        f->path.len = path_len;
    } while (status == 0 && add_page(&pages, buffer_view(&f->response)) &&
             pages.count < limit);
    if (status == 0) {
        join(&pages, &f->response);
        warn_of_missing(f);
    }
    buffer_done(&pages.items);
    buffer_done(&pages.missing);
    buffer_done(&pages.others);
    free(pages.next);
    return status;
}

bool fetch_print_json(const struct fetch *f)
{
    if (!options_has(f->options, "json")) {
        return false;
    }
    say_json_line(buffer_view(&f->response));
    return true;
}

void fetch_print_more(const struct fetch *f)
{
    AUTO_FREE char *next =
        json_value_string(json_value_find(buffer_view(&f->response), "next"));

    if (next != NULL) {
        (void)fflush(stdout);
        say_line(f->options->command->name,
                 "more items follow: raise --limit, or add --after '%s'",
                 next);
    }
}
