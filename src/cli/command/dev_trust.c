/* SPDX-License-Identifier: Apache-2.0 */
/* `weir dev trust`: has this machine believe a development node's authority. */
#include "src/cli/args/commands.h"

#include "base/cleanup.h"
#include "src/cli/args/options.h"
#include "src/cli/command/dev.h"
#include "src/cli/setup/trust.h"
#include "src/io/tls/certificate.h"

#include <stdio.h>

static const struct options_entry entries[] = {
    {"browsers",
     NULL,
     "Change only the browsers, not the system trust store, even as root.",
     false},
};

static int run_trust(const struct options *o);
static int run(const struct options *o);

const struct command dev_trust_command = {
    .name = "weir dev trust",
    .brief = "Trust the node's CA certificate on this machine.",
    .operands = "[DIR]",
    .operands_max = 1,
    .summary =
        "Add the CA certificate of a 'weir serve --dev DIR' or 'weir dev' node "
        "to the trust stores of Chromium and Firefox and, when run as root, of "
        "the system. The CA, DIR/dev/ca.pem, can sign only for this machine, "
        "private networks and the node's host.",
    COMMAND_OPTIONS(entries),
    .run = run_trust,
};

const struct command dev_trust_undo_command = {
    .name = "weir dev untrust",
    .brief = "Stop trusting the node's CA certificate.",
    .operands = "[DIR]",
    .operands_max = 1,
    .summary = "Remove the CA certificate that 'weir dev trust DIR' added.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

/* The authority of the node in `dir`: its file and its name. */
static int find(const char *dir,
                char *ret_file,
                char *ret_name,
                struct why *why)
{
    CLEANUP(buffer_done) struct buffer pem = {.cap = CERTIFICATE_PEM_BYTES_MAX};
    int rc = file_join(dir, "dev/ca.pem", ret_file, why);

    if (rc == 0) {
        rc = file_read_text(ret_file, &pem, why);
    }
    if (rc != 0) {
        return why_wrap(why, rc, "run 'weir serve --dev' first to create a CA");
    }
    if (!certificate_name(buffer_view(&pem), ret_name) ||
        strncmp(ret_name, DEV_AUTHORITY, strlen(DEV_AUTHORITY)) != 0 ||
        strchr(ret_name, '/') != NULL) {
        return why_set(
            why,
            RC_MALFORMED,
            "'%s' is not a CA certificate created by 'weir serve --dev'",
            ret_file);
    }
    return 0;
}

static int run(const struct options *o)
{
    char file[FILE_PATH_BYTES_MAX];
    char home[FILE_PATH_BYTES_MAX];
    char name[CERTIFICATE_NAME_BYTES_MAX];
    struct trust t = {.who = o->command->name,
                      .name = name,
                      .file = file,
                      .removes = o->command == &dev_trust_undo_command,
                      .browsers_only = options_has(o, "browsers")};
    struct why why;

    if ((o->operand_count == 0 && dev_home(home, &why) != 0) ||
        find(o->operand_count > 0 ? o->operands[0] : home, file, name, &why) !=
            0) {
        return options_fail(o, &why);
    }
    trust_change(&t);
    return t.failed ? 1 : 0;
}

static int run_trust(const struct options *o)
{
    int status = run(o);

    printf("Restart running browsers to apply the change.\n");
    return status;
}
