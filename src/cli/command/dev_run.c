/* SPDX-License-Identifier: Apache-2.0 */
/* `weir dev` and `weir dev env`. The node writes what applications need into
 * its data directory, and holds a lock on that file while it runs. */
#include "src/cli/args/commands.h"

#include "base/cleanup.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/json/json_walk.h"
#include "src/cli/args/environment.h"
#include "src/cli/args/say.h"
#include "src/cli/command/dev.h"
#include "src/cli/command/serve.h"
#include "src/config/catalog/resource.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define ADMIN_LISTEN "127.0.0.1:8090"
#define FILE_NAME "data/environment.json"
#define TEXT_BYTES_MAX 65536
#define WAIT_S 30
#define LOOK_US 20000

static const struct options_entry entries[] = {
    {"dir",
     "DIR",
     "Node directory (default: weir/dev in the user's cache directory).",
     false},
    {"json", NULL, "Print one JSON object instead of shell exports.", false},
    /* From here on they are those of weir serve. */
    {"admin-listen",
     "HOST:PORT",
     "Control plane address (default: " ADMIN_LISTEN ").",
     false},
    {"listen", "HOST:PORT", "See 'weir serve --help'.", false},
    {"tls-listen", "HOST:PORT", "Likewise.", false},
    {"replay", "DURATION", "Likewise.", false},
    {"config", "FILE", "Likewise.", false},
    {"set", "NAME=VALUE", "Likewise.", true},
};

static int run(const struct options *o);
static int run_env(const struct options *o);

const struct command dev_run_command = {
    .name = "weir dev",
    .brief = "Stand in for AppSync Events and its control plane locally.",
    .operands = "",
    .summary = "Run 'weir serve --dev' with a control plane and a default "
               "directory. Print shell exports that point applications, AWS "
               "SDKs and weir commands at the node.",
    .details = "  env      Print the exports of a running node.\n"
               "  token    Print a user pool token that the node accepts.\n"
               "  trust    Trust the node's CA certificate on this machine.\n"
               "  untrust  Stop trusting the node's CA certificate.\n\n"
               "Example:\n"
               "  weir dev >/dev/null & eval \"$(weir dev env)\"\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

const struct command dev_run_env_command = {
    .name = "weir dev env",
    .brief = "Print the exports of a running node.",
    .operands = "",
    .summary = "Wait up to 30 seconds for the 'weir dev' node to be ready, "
               "then print its shell exports.",
    .entries = entries,
    .entry_count = 2,
    .run = run_env,
};

struct dev_run {
    const struct options *options;
    char dir[FILE_PATH_BYTES_MAX];
    char file[FILE_PATH_BYTES_MAX];
};

/* As a whole path: what is printed is for other directories, too. */
static int find_dir(const struct options *o,
                    struct dev_run *ret,
                    struct why *why)
{
    const char *given = options_value(o, "dir");
    AUTO_FREE char *here = getcwd(NULL, 0);
    int rc = given == NULL ? dev_home(ret->dir, why)
             : given[0] == '/' || here == NULL
                 ? file_join("", given + (given[0] == '/'), ret->dir, why)
                 : file_join(here, given, ret->dir, why);

    ret->options = o;
    return rc != 0 ? rc : file_join(ret->dir, FILE_NAME, ret->file, why);
}

static void print(const struct options *o, struct bytes object)
{
    JSON_WALK(m, object);

    if (options_has(o, "json") || !m.is_object) {
        say_json_line(object);
        return;
    }
    while (json_walk_next(&m)) {
        AUTO_FREE char *text = json_value_string(m.value);

        printf("export %s=", m.name);
        dev_print_quoted(text != NULL ? text : "");
        printf("\n");
    }
}

static void add_credentials(const struct serve_options *o, struct buffer *out)
{
    const struct auth_accounts *keys = &o->settings.api.rules->access_keys;
    CLEANUP(buffer_wipe) struct buffer key = {.cap = TEXT_BYTES_MAX};
    struct why why;

    if (file_read_text(o->dev.api_key, &key, &why) != 0) {
        say_line(dev_run_command.name, "%s", why.text);
    }
    json_edit_string(out,
                     environment_entries[ENVIRONMENT_API_KEY].name,
                     bytes_chomp(buffer_view(&key)));
    if (keys->count > 0) {
        json_edit_text(out, "AWS_ACCESS_KEY_ID", keys->items[0].id);
        json_edit_string(out, "AWS_SECRET_ACCESS_KEY", keys->items[0].secret);
    }
}

static void ready(void *context,
                  const struct serve_options *o,
                  const struct address at[SERVER_PORTS])
{
    CLEANUP(buffer_wipe) struct buffer out = {.cap = TEXT_BYTES_MAX};
    char urls[SERVER_PORTS][ADDRESS_URL_BYTES_MAX];
    struct address reachable[SERVER_PORTS];
    const struct dev_run *r = context;
    struct why why;

    for (enum server_port port = 0; port < SERVER_PORTS; port++) {
        /* No certificate covers 0.0.0.0, and Windows cannot connect to it. */
        reachable[port] = at[port];
        if (strcmp(at[port].host, "0.0.0.0") == 0) {
            (void)snprintf(
                reachable[port].host, sizeof(at[port].host), "127.0.0.1");
        }
        (void)serve_options_url(o, reachable, port, urls[port]);
    }
    buffer_printf(
        &out, "{\"APPSYNC_EVENTS_ENDPOINT\":\"%s/event\"", urls[SERVER_TLS]);
    json_edit_text(&out, "AWS_REGION", RESOURCE_REGION);
    json_edit_text(&out, "AWS_DEFAULT_REGION", RESOURCE_REGION);
    json_edit_text(&out, "AWS_ENDPOINT_URL_APPSYNC", urls[SERVER_ADMIN]);
    json_edit_text(&out, "NODE_EXTRA_CA_CERTS", o->dev.ca);
    json_edit_text(&out, environment_entries[ENVIRONMENT_CA].name, o->dev.ca);
    json_edit_text(
        &out, environment_entries[ENVIRONMENT_URL].name, urls[SERVER_PLAIN]);
    json_edit_text(&out,
                   environment_entries[ENVIRONMENT_ADMIN_URL].name,
                   urls[SERVER_ADMIN]);
    add_credentials(o, &out);
    buffer_u8(&out, '}');
    /* The descriptor stays open, and so the lock, until the process ends. */
    if (file_write(r->file, 0600, buffer_view(&out), &why) != 0 ||
        (flock(open(r->file, O_RDONLY | O_CLOEXEC), LOCK_EX) != 0 &&
         file_failed(&why, "lock", r->file) != 0)) {
        say_line(dev_run_command.name, "%s", why.text);
    }
    print(r->options, buffer_view(&out));
}

/* What goes wrong here is told when the directory itself is made. */
static void make_parents(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
}

static int run(const struct options *o)
{
    struct command as_serve = serve_command;
    struct options serve = {.command = &as_serve};
    struct dev_run r;
    struct why why;
    int status;

    if (find_dir(o, &r, &why) != 0) {
        return options_fail(o, &why);
    }
    make_parents(r.dir);
    as_serve.name = o->command->name;
    status = options_add(&serve, "dev", r.dir);
    if (status == 0 && !options_has(o, "admin-listen")) {
        status = options_add(&serve, "admin-listen", ADMIN_LISTEN);
    }
    for (size_t i = 0; status == 0 && i < o->given_count; i++) {
        if (o->given[i].entry >= &entries[2]) {
            status =
                options_add(&serve, o->given[i].entry->name, o->given[i].value);
        }
    }
    return status != 0 ? status : serve_run(&serve, ready, &r);
}

static int run_env(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = TEXT_BYTES_MAX};
    struct dev_run r;
    struct why why;
    int rc = find_dir(o, &r, &why);

    for (unsigned waited_us = 0; rc == 0 && !file_is_locked(r.file);
         waited_us += LOOK_US) {
        if (waited_us >= WAIT_S * 1000000) {
            rc = why_set(&why,
                         RC_NOT_FOUND,
                         "no 'weir dev' node is running in '%s'",
                         r.dir);
        }
        (void)usleep(LOOK_US);
    }
    if (rc != 0 || file_read(r.file, &text, &why) != 0) {
        return options_fail(o, &why);
    }
    print(o, buffer_view(&text));
    return 0;
}
