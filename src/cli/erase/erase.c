/* SPDX-License-Identifier: Apache-2.0 */
/* weir erase. It lists erasures, or stores those of its operands or a file. */
#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/json/json_value.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/client/endpoint_series.h"
#include "src/cli/inspect/fetch.h"
#include "src/io/os/clock.h"
#include "src/io/os/file.h"
#include "src/node/erasure/erasure_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

/* The erasures that one `weir erase` stores, the nodes that have not confirmed
 * them, and the wait until all have.
 *
 * The wait polls in rounds, and drops each erasure once it is complete. */

/* One erasure. */
struct erase_item {
    struct bytes text; /* its line of the file */
    size_t line;
    char *status_path; /* NULL: it is not stored, or it is complete */
};

struct erase_job {
    const struct options *options;
    struct endpoint endpoint;
    struct buffer file;
    struct erase_item *items;
    size_t count;
    size_t stored;
    size_t not_found;      /* identifiers */
    uint64_t round_end_ms; /* from then on, an incomplete erasure ends it */
    struct buffer pending; /* a line of JSON for each node */
    struct buffer outage;  /* why the last poll had no result */
    char *warning;         /* the first */
    char *cell;            /* NULL: the cluster has no control topic */
    bool failed;           /* a line or a request */
    bool stopped;          /* by an error that other requests would have too */
};

#define POLL_MS 200
#define POLL_REQUEST_MS 10000
#define POLL_CONNECTIONS 4

static void job_done(struct erase_job *e)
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

/* Print the error, unless the job has stopped already. Returns false, which
 * ends a series (endpoint_series.h). */
static bool job_stop(struct erase_job *e, struct bytes sentence)
{
    if (!e->stopped) {
        say_sentence(e->options->command->name, sentence);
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

/* Print a line that begins with `prefix` for each pending node. */
static void job_print_pending(const struct erase_job *e, const char *prefix)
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

/* Take the response that has stored item `index`. False: the job stops. */
static bool job_stored(struct erase_job *e, size_t index, struct bytes response)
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
        return job_stop(e,
                        bytes_text("the server's response is not an erasure"));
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
        return job_stop(e, text);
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

/* Wait until every stored erasure is complete, or fail and print why. */
static void job_wait(struct erase_job *e, uint64_t timeout_s)
{
    uint64_t deadline_ms = clock_now().mono_ms + timeout_s * 1000;

    for (bool first = true; !e->stopped && keep_incomplete(e) > 0;
         first = false) {
        if (!first && clock_now().mono_ms >= deadline_ms) {
            say_line(e->options->command->name,
                     "the erasure is not complete after %" PRIu64
                     " s; it stays in force",
                     timeout_s);
            job_print_pending(e, "");
            e->failed = true;
            if (e->outage.len > 0) {
                (void)job_stop(e, buffer_view(&e->outage));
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
                                      .connections_max = POLL_CONNECTIONS,
                                      .prepare = prepare_status,
                                      .finish = finish_status,
                                      .timeout_ms = POLL_REQUEST_MS,
                                      .context = e});
    }
    if (!e->failed && e->stored > 0) {
        print_complete(e);
    }
}

#define WAIT_S_DEFAULT 70
#define WAIT_S_MAX 86400
#define REQUEST_MS 30000 /* a frozen peer delays each of three steps */
#define CONNECTIONS 32   /* the node saves concurrent erasures together */
#define FILE_BYTES_MAX ((size_t)256 << 20)
#define LINE_BYTES_MAX ((size_t)32 << 10)
#define FIRST_IDENTIFIER 1 /* among the operands */

static const struct options_entry entries[] = {
    {"all", NULL, "Erase all events so far of CHANNEL.", false},
    {"wait",
     NULL,
     "Return when every node has removed the events from its disk. It does "
     "not wait for other cells.",
     false},
    {"timeout",
     "SECONDS",
     "With --wait, fail after this time (default 70).",
     false},
    {"list", NULL, "Print all erasures, one JSON object per line.", false},
    {"apply",
     "FILE",
     "Apply the output of --list; - is standard input.",
     false},
    ENDPOINT_OPTIONS,
};

/* Erasing */

static size_t identifiers_of(const struct erase_job *e, size_t index)
{
    return smaller(e->options->operand_count - FIRST_IDENTIFIER -
                       index * ERASURE_IDENTIFIERS_MAX,
                   ERASURE_IDENTIFIERS_MAX);
}

static struct bytes prepare_erase(void *context,
                                  size_t index,
                                  struct buffer *path)
{
    const struct erase_job *e = context;
    const char *const *operands = e->options->operands;
    size_t first = FIRST_IDENTIFIER + index * ERASURE_IDENTIFIERS_MAX;

    buffer_text(path, "/event?channel=");
    (void)query_encode(bytes_text(operands[0]), true, path);
    for (size_t n = 0; n < identifiers_of(e, index); n++) {
        buffer_printf(path, "&identifier=%s", operands[first + n]);
    }
    return bytes_of(NULL, 0);
}

/* This is no failure, because the event may simply have left the log. */
static void warn_not_found(struct erase_job *e, struct bytes response)
{
    struct bytes item;
    struct json j;

    (void)fflush(stdout);
    json_value_items(&j, json_value_find(response, "not_found"));
    for (; json_value_item(&j, &item); e->not_found++) {
        item = json_value_inside(item);
        say_line(e->options->command->name,
                 "warning: no node found %.*s in %s; 'weir explain' shows "
                 "an event's channel",
                 (int)item.len,
                 (const char *)item.data,
                 e->options->operands[0]);
    }
}

static bool finish_erase(void *context,
                         size_t index,
                         int status,
                         struct bytes text)
{
    struct erase_job *e = context;
    size_t count = identifiers_of(e, index);

    if (status != 200) {
        (void)job_stop(e, text);
        if (status == 401 || status == 403) {
            (void)endpoint_ask_explain(
                &e->endpoint, RIGHT_ERASE, e->options->operands[0]);
        }
        return false;
    }
    if (!job_stored(e, index, text)) {
        return false;
    }
    printf("Erasure ");
    say_text(stdout, json_value_inside(json_value_find(text, "id")));
    if (count == 0) {
        printf(" covers all events so far");
    } else {
        printf(" covers %zu identifier%s", count, count == 1 ? "" : "s");
    }
    printf(" in ");
    say_text(stdout, json_value_inside(json_value_find(text, "channel")));
    printf(".\n");
    warn_not_found(e, text);
    return true;
}

/* All are checked first, so that a mistake erases nothing. */
static int check_operands(const struct options *o)
{
    struct channel_name channel;
    struct vector_entry event;

    /* An identifier would pass for a channel of one segment. */
    if (o->operand_count < 1 || text_is_uuid(bytes_text(o->operands[0]))) {
        return options_complain(o->command, "missing CHANNEL");
    }
    if (channel_name_parse_pattern(bytes_text(o->operands[0]), &channel) != 0) {

        return options_refuse_channel(o->command, o->operands[0]);
    }
    /* A script's list of identifiers can be empty. */
    if (options_has(o, "all") == (o->operand_count > FIRST_IDENTIFIER)) {
        return options_complain(o->command,
                                "give either the identifiers of the events, or "
                                "--all to erase the whole channel");
    }
    for (size_t n = FIRST_IDENTIFIER; n < o->operand_count; n++) {
        if (!erasure_text_identifier(bytes_text(o->operands[n]), &event)) {
            return options_complain(o->command,
                                    "'%s' is not an event's identifier, which "
                                    "is the UUID in the response to a publish",
                                    o->operands[n]);
        }
    }
    return 0;
}

static void erase_operands(struct erase_job *e)
{
    size_t identifiers = e->options->operand_count - FIRST_IDENTIFIER;

    e->count = 1 + (larger(identifiers, 1) - 1) / ERASURE_IDENTIFIERS_MAX;
    e->items = alloc_array_zero(e->count, sizeof(*e->items));
    endpoint_series_run(&e->endpoint,
                        &(struct endpoint_series){.method = "DELETE",
                                                  .count = e->count,
                                                  .connections_max = 1,
                                                  .prepare = prepare_erase,
                                                  .finish = finish_erase,
                                                  .timeout_ms = REQUEST_MS,
                                                  .context = e});
}

/* Applying */

static void refuse_line(struct erase_job *e, size_t line, struct bytes sentence)
{
    say_line(e->options->command->name,
             "line %zu: %.*s",
             line,
             (int)sentence.len,
             (const char *)sentence.data);
    e->failed = true;
}

static struct bytes prepare_apply(void *context,
                                  size_t index,
                                  struct buffer *path)
{
    buffer_text(path, "/erasures");
    return ((const struct erase_job *)context)->items[index].text;
}

static bool finish_apply(void *context,
                         size_t index,
                         int status,
                         struct bytes text)
{
    struct erase_job *e = context;

    if (status == 400) {
        refuse_line(e, e->items[index].line, text);
        return true;
    }
    return status == 200 ? job_stored(e, index, text) : job_stop(e, text);
}

/* Returns how many lines are not blank. The valid ones become items. */
static size_t split_lines(struct erase_job *e)
{
    struct bytes rest = buffer_view(&e->file);
    struct buffer items = {.cap = SIZE_MAX / 4};
    struct erase_item item = {0};
    size_t total = 0;

    while (bytes_split(&rest, '\n', &item.text)) {
        item.line++;
        item.text = plain_text_trim(item.text);
        total += item.text.len > 0;
        if (item.text.len > LINE_BYTES_MAX) {
            refuse_line(e, item.line, bytes_text("too long for an erasure"));
        } else if (json_valid(item.text)) {
            buffer_append(&items, bytes_of(&item, sizeof(item)));
            e->count++;
        } else if (item.text.len > 0) {
            refuse_line(e,
                        item.line,
                        bytes_text("not valid JSON; expected one erasure per "
                                   "line, as --list prints them"));
        }
    }
    e->items = (void *)items.data;
    return total;
}

/* A list with some damaged lines is still a list. */
static int read_list(const char *path, struct buffer *ret, struct why *why)
{
    int rc;

    buffer_init(ret, FILE_BYTES_MAX);
    rc = strcmp(path, "-") == 0
             ? file_read_text_fd(STDIN_FILENO, "standard input", ret, why)
             : file_read_text(path, ret, why);
    if (rc == 0 && plain_text_trim(buffer_view(ret)).len > 0 &&
        !bytes_contain_text(buffer_view(ret), "\"identifiers\"")) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "this is not a list of erasures; expected the output of "
                     "--list");
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "nothing was applied");
}

/* A bad line does not keep the others from being applied. */
static void apply_file(struct erase_job *e, const char *name)
{
    struct why why;
    size_t total;

    if (read_list(name, &e->file, &why) != 0) {
        (void)job_stop(e, bytes_text(why.text));
        return;
    }
    total = split_lines(e);
    endpoint_series_run(
        &e->endpoint,
        &(struct endpoint_series){.method = "POST",
                                  .count = e->count,
                                  .connections_max = CONNECTIONS,
                                  .prepare = prepare_apply,
                                  .finish = finish_apply,
                                  .timeout_ms = REQUEST_MS,
                                  .context = e});
    printf("Applied %zu of %zu erasures.\n", e->stored, total);
}

/* The command */

static int list(const struct options *o)
{
    AUTO_FREE char *next = NULL;
    int status;

    do {
        CLEANUP(fetch_done) struct fetch f;
        struct bytes page;
        struct bytes item;
        struct json j;

        fetch_init(&f, o, "/erasures");
        fetch_parameter(&f, "next", next);
        status = fetch_one(&f, bytes_of(NULL, 0));
        page = buffer_view(&f.response);
        json_value_items(&j, json_value_find(page, "erasures"));
        while (status == 0 && json_value_item(&j, &item)) {
            say_json_line(item);
        }
        free(next);
        next = json_value_string(json_value_find(page, "next"));
    } while (status == 0 && next != NULL);
    return status;
}

static int check_usage(const struct options *o)
{
    bool lists = options_has(o, "list");
    bool applies = options_has(o, "apply");

    if (lists + applies + (o->operand_count > 0 || options_has(o, "all")) > 1) {
        return options_complain(o->command,
                                "give only one of CHANNEL, --list and --apply");
    }
    if (options_has(o, "wait") ? lists : options_has(o, "timeout")) {
        return options_complain(o->command,
                                lists ? "--list does not wait"
                                      : "--timeout requires --wait");
    }
    return lists || applies ? 0 : check_operands(o);
}

static int run(const struct options *o)
{
    CLEANUP(job_done)
    struct erase_job e = {.options = o,
                          .pending.cap = HTTP_CLIENT_ANSWER_BYTES_MAX,
                          .outage.cap = HTTP_CLIENT_ANSWER_BYTES_MAX};
    uint64_t timeout_s = WAIT_S_DEFAULT;

    if (check_usage(o) != 0 ||
        !option_number(o, "timeout", 1, WAIT_S_MAX, &timeout_s)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (options_has(o, "list")) {
        return list(o);
    }
    if (!endpoint_open(&e.endpoint, o)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (options_has(o, "apply")) {
        apply_file(&e, options_value(o, "apply"));
    } else {
        erase_operands(&e);
    }
    (void)fflush(stdout);
    if (e.warning != NULL) {
        say_line(o->command->name, "warning: %s", e.warning);
    }
    job_print_pending(&e, "warning: ");
    if (options_has(o, "wait")) {
        job_wait(&e, timeout_s);
    }
    return e.failed ? 1 : 0;
}

const struct command erase_command = {
    .name = "weir erase",
    .brief = "Erase stored events on all nodes.",
    .summary = "Erase the events of CHANNEL that have the given identifiers, "
               "or with --all every event so far. CHANNEL may be a wildcard "
               "such as '/chat/*'. This cannot be undone. Requires the erase "
               "permission; --list and --apply require an admin key.",
    .operands = "[URL] [CHANNEL [IDENTIFIER...]]",
    .operands_max = SIZE_MAX,
    .url_operand = 1,
    COMMAND_OPTIONS(entries),
    .run = run,
};
