/* SPDX-License-Identifier: Apache-2.0 */
/* The program begins with what every command relies on. */
#include "base/texts.h"
#include "proto/key/api_key.h"
#include "src/cli/args/commands.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* In the order of COMMANDS. They begin in lower case, because the completion
 * script takes a paragraph that begins with a capital for the list's end. */
static const struct command_heading headings[] = {
    {&init_command, "run a node"},
    {&pub_command, "publish, read and erase events"},
    {&key_command, "manage keys, webhooks and handlers"},
    {&status_command, "monitor and diagnose"},
    {&status_cluster_command, "maintain a cluster"},
    {&dev_run_command, "use templates and AWS's tools"},
    {NULL, NULL},
};

const struct command main_command = {
    .name = "weir",
    .summary = "A self-hosted pub/sub server that speaks the AWS AppSync "
               "Events protocol.",
    .details =
        "To try weir, run 'weir serve --dev DIR'; it prints the next steps.\n"
        "You need 'weir dev' only for templates, the AWS SDKs or the AWS CLI.\n"
        "See 'weir COMMAND --help' for one command, or weir(1) for all of "
        "them.\n",
    .headings = headings,
};

#define ROW(name) &name,
static const struct command *const commands[] = {COMMANDS(ROW) NULL};

/* A standard descriptor that came closed would be given to the next file or
 * socket, and complaints written into that. */
static void open_standard(void)
{
    int fd = open("/dev/null", O_RDWR);

    while (fd >= 0 && fd <= STDERR_FILENO) {
        fd = open("/dev/null", O_RDWR);
    }
    if (fd >= 0) {
        close(fd);
    }
}

/* Whoever read our output has what it wanted, such as head. */
static bool reader_went_away(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO};

    return poll(&out, 1, 0) == 1 && (out.revents & (POLLERR | POLLHUP)) != 0;
}

/* Success is only what has been written. */
static int end(int status)
{
    bool flushed = fflush(stdout) == 0;
    const char *reason = flushed ? "some output was lost" : strerror(errno);

    if (status != 0 || (flushed && ferror(stdout) == 0) || reader_went_away()) {
        return status;
    }
    fprintf(stderr, "weir: cannot write to standard output: %s\n", reason);
    return 1;
}

/* Other users see a command line for as long as its process runs. The copies
 * that take the place of keys there are needed until it ends. */
static void hide_keys(int argc, char **argv)
{
    static struct texts copies;

    for (int i = 1; i < argc; i++) {
        char *word = argv[i];

        if (strstr(word, API_KEY_TEXT_PREFIX) != NULL ||
            strncmp(word, API_KEY_AWS_PREFIX, strlen(API_KEY_AWS_PREFIX)) ==
                0 ||
            strncmp(word, "--key=", strlen("--key=")) == 0 ||
            strcmp(argv[i - 1], "--key") == 0) {
            texts_add(&copies, bytes_text(word));
            argv[i] = copies.items[copies.count - 1];
            memset(word, '*', strlen(word));
        }
    }
}

int main(int argc, char **argv)
{
    hide_keys(argc, argv);
    open_standard();
    /* A reader that went away is an error of its write, not our end. */
    signal(SIGPIPE, SIG_IGN);
    return end(commands_run(commands, argc, argv));
}
