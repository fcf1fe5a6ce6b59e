/* SPDX-License-Identifier: Apache-2.0 */
/* weir erase. It lists erasures, or stores those of its operands or a file. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/channel_error.h"
#include "proto/appsync/query.h"
#include "proto/json/json_value.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/client/endpoint_series.h"
#include "src/cli/erase/erase_job.h"
#include "src/cli/inspect/fetch.h"
#include "src/io/os/file.h"
#include "src/node/erasure/erasure_text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define WAIT_S_DEFAULT 70
#define WAIT_S_MAX 86400
#define REQUEST_MS 30000 /* a frozen peer delays each of three steps */
#define CONNECTIONS 32   /* the node saves concurrent erasures together */
#define FILE_BYTES_MAX ((size_t)256 << 20)
#define LINE_BYTES_MAX ((size_t)32 << 10)
#define OTHER_LINES_MAX 10
#define OTHER_BYTES_MAX ((size_t)1 << 20)
#define FIRST_IDENTIFIER 2 /* among the operands */

static const struct options_entry entries[] = {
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
    (void)query_encode(bytes_text(operands[1]), true, path);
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
                 e->options->operands[1]);
    }
}

static bool finish_erase(void *context,
                         size_t index,
                         int status,
                         struct bytes text)
{
    struct erase_job *e = context;
    size_t count = identifiers_of(e, index);

    if (status == 405) {
        text = bytes_text("the server does not accept DELETE. It probably "
                          "runs an older release: ask an upgraded node");
    }
    if (status != 200) {
        (void)erase_job_stop(e, text);
        if (status == 401 || status == 403) {
            (void)endpoint_ask_explain(
                &e->endpoint, RIGHT_ERASE, e->options->operands[1]);
        }
        return false;
    }
    if (!erase_job_stored(e, index, text)) {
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
    if (o->operand_count < 2 || text_is_uuid(bytes_text(o->operands[1]))) {
        return options_complain(o->command, "missing CHANNEL");
    }
    if (channel_name_parse_pattern(bytes_text(o->operands[1]), &channel) != 0) {
        char room[CHANNEL_ERROR_BYTES_MAX];

        return options_complain(
            o->command, "%s", channel_error(bytes_text(o->operands[1]), room));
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
    e->items = alloc_zero(e->count * sizeof(*e->items));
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
    return status == 200 ? erase_job_stored(e, index, text)
                         : erase_job_stop(e, text);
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

/* Whether other text clearly outweighs the lines that look like erasures. A
 * list with some damaged lines is still a list. */
static bool is_foreign(struct bytes text)
{
    size_t lines_left = OTHER_LINES_MAX;
    size_t bytes_left = OTHER_BYTES_MAX;
    struct bytes line;

    while (bytes_split(&text, '\n', &line)) {
        if (line.len <= LINE_BYTES_MAX &&
            bytes_contain_text(line, "\"identifiers\"") &&
            bytes_contain_text(line, "\"cursor\"")) {
            lines_left++;
            bytes_left += line.len;
        } else if (line.len >= bytes_left ||
                   (plain_text_trim(line).len > 0 && lines_left-- == 0)) {
            return true;
        } else {
            bytes_left -= line.len + 1;
        }
    }
    return false;
}

static int decode_list(struct bytes saved, struct buffer *ret, struct why *why)
{
    int rc;

    buffer_done(ret);
    buffer_init(ret, 2 * FILE_BYTES_MAX); /* UTF-16 can grow by half */
    rc = plain_text_decode(saved, ret, why);
    return rc == 0 && is_foreign(buffer_view(ret))
               ? why_set(why,
                         RC_MALFORMED,
                         "this is not a list of erasures; expected the output "
                         "of --list")
               : rc;
}

/* The input may never end, so it is checked whenever it has doubled. */
static int read_list(const char *path, struct buffer *ret, struct why *why)
{
    bool piped = strcmp(path, "-") == 0;
    const char *name = piped ? "standard input" : path;
    CLEANUP(file_close)
    int fd = piped ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    CLEANUP(buffer_done) struct buffer saved = {.cap = FILE_BYTES_MAX};
    uint8_t some[16384];
    size_t checked = 1;
    ssize_t n = 1;
    int rc = 0;

    if (fd < 0) {
        return file_failed(why, "open", name);
    }
    while (rc == 0 && n != 0) {
        if ((n = read(fd, some, sizeof(some))) < 0 && errno != EINTR) {
            return file_failed(why, "read", name);
        }
        buffer_append(&saved, bytes_of(some, n > 0 ? (size_t)n : 0));
        if (saved.overflowed) {
            rc = why_set(
                why, RC_TOO_LARGE, "it is larger than %zu bytes", saved.cap);
        } else if (n == 0 ||
                   (saved.len > 2 * checked && saved.len < saved.cap / 4)) {
            /* A read can end inside a unit of UTF-16. */
            checked = saved.len - (n == 0 ? 0 : saved.len % 2);
            rc = decode_list(bytes_of(saved.data, checked), ret, why);
        }
    }
    return rc == 0 ? 0
                   : why_wrap(why, rc, "nothing was applied from '%s'", name);
}

/* A bad line does not keep the others from being applied. */
static void apply_file(struct erase_job *e, const char *name)
{
    struct why why;
    size_t total;

    if (read_list(name, &e->file, &why) != 0) {
        (void)erase_job_stop(e, bytes_text(why.text));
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

        fetch_init(&f, o, o->operands[0], "/erasures");
        fetch_parameter(&f, "next", next);
        status = fetch_one(&f, bytes_of(NULL, 0));
        page = buffer_view(&f.response);
        json_value_items(&j, json_value_find(page, "erasures"));
        while (status == 0 && json_value_item(&j, &item)) {
            say_json(stdout, item);
            (void)putchar('\n');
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

    if (lists + applies + (o->operand_count > 1) > 1) {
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
    CLEANUP(erase_job_done)
    struct erase_job e = {.options = o,
                          .pending.cap = HTTP_CLIENT_ANSWER_BYTES_MAX,
                          .outage.cap = HTTP_CLIENT_ANSWER_BYTES_MAX};
    struct endpoint_arguments arguments = endpoint_arguments(o, o->operands[0]);
    uint64_t timeout_s = WAIT_S_DEFAULT;
    struct why why;

    if (check_usage(o) != 0 ||
        !option_number(o, "timeout", 1, WAIT_S_MAX, &timeout_s)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (options_has(o, "list")) {
        return list(o);
    }
    if (endpoint_init(&e.endpoint, &arguments, &why) != 0) {
        return options_complain(o->command, "%s", why.text);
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
    erase_job_print_pending(&e, "warning: ");
    if (options_has(o, "wait")) {
        erase_job_wait(&e, timeout_s);
    }
    return e.failed ? 1 : 0;
}

const struct command erase_command = {
    .name = "weir erase",
    .brief = "Erase stored events on all nodes.",
    .summary = "Erase the events so far of CHANNEL, which may be a wildcard "
               "such as '/chat/*', or only those with the given identifiers. "
               "This cannot be undone. Requires the erase permission; --list "
               "and --apply require an admin key.",
    .details = "Quote shell variables: an empty IDENTIFIER is an error, but "
               "without any, the\nwhole channel is erased.\n",
    .operands = "[URL] [CHANNEL [IDENTIFIER...]]",
    .operands_min = 1,
    .operands_max = SIZE_MAX,
    .url_operand = 1,
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .run = run,
};
