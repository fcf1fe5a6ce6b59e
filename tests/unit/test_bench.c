/* SPDX-License-Identifier: Apache-2.0 */
/* src/cli/bench, src/cli/command/pub, src/cli/command/sub: command lines that
 * are refused, with the status of a wrong command line, before anything is
 * sent. */
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "tests/lib/peer.h"
#include "tests/lib/tap.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#define WORDS_MAX 16
#define COMPLAINT_BYTES_MAX 4096

static char complaint[COMPLAINT_BYTES_MAX];

/* The text is valid until the next call. */
static const char *closed_url(const char *scheme)
{
    static char url[64];

    snprintf(url, sizeof(url), "%s127.0.0.1:%u", scheme, peer_closed_port());
    return url;
}

/* Run a command and keep what it writes to standard error. */
static int run(const struct command *command, const char *first, va_list words)
{
    char *argv[WORDS_MAX + 1];
    char *owned[WORDS_MAX]; /* parsing changes argv */
    char name[] = "weir";
    char path[512];
    const struct command *const all[] = {command, NULL};
    int saved = dup(STDERR_FILENO);
    int argc = 0;
    int status;
    int fd;
    ssize_t len;

    argv[argc++] = name;
    for (const char *word = first; word != NULL;
         word = va_arg(words, const char *)) {
        tap_check(argc < WORDS_MAX);
        argv[argc] = owned[argc] = strdup(word);
        argc++;
    }
    argv[argc] = NULL;
    snprintf(path, sizeof(path), "%s/stderr", tap_temp_dir());
    fd = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
    tap_check(fd >= 0 && saved >= 0);
    fflush(stderr);
    dup2(fd, STDERR_FILENO);
    status = commands_run(all, argc, argv);
    fflush(stderr);
    dup2(saved, STDERR_FILENO);
    close(saved);
    len = pread(fd, complaint, sizeof(complaint) - 1, 0);
    complaint[len < 0 ? 0 : len] = '\0';
    close(fd);
    for (int i = 1; i < argc; i++) {
        free(owned[i]);
    }
    return status;
}

static void refused(const struct command *command,
                    const char *sentence,
                    const char *first,
                    ...)
{
    va_list words;
    int status;

    va_start(words, first);
    status = run(command, first, words);
    va_end(words);
    tap_equal(status, OPTIONS_EXIT_USAGE);
    tap_check(strstr(complaint, sentence) != NULL);
    tap_check(strstr(complaint, "--help") != NULL);
}

TAP_CASE(pub_wants_a_url_and_a_channel)
{
    refused(&pub_command, "missing URL", NULL);
    refused(&pub_command, "too few", closed_url("http://"), NULL);
}

TAP_CASE(pub_refuses_what_is_no_url)
{
    refused(&pub_command, "must begin", closed_url(""), "/a/b", "1", NULL);
}

TAP_CASE(pub_refuses_options_that_it_does_not_have)
{
    refused(&pub_command,
            "unknown option '--count'",
            closed_url("http://"),
            "/a/b",
            "--count",
            "1",
            NULL);
}

TAP_CASE(sub_wants_a_url_and_a_channel)
{
    refused(&sub_command, "too few", closed_url("http://"), NULL);
}

TAP_CASE(sub_counts_from_one)
{
    refused(&sub_command,
            "--count takes a number from 1",
            closed_url("http://"),
            "/a/b",
            "--count",
            "0",
            NULL);
}

TAP_CASE(sub_refuses_a_ca_that_is_not_there)
{
    refused(&sub_command,
            "/nonexistent.pem",
            closed_url("https://"),
            "/a/b",
            "--key",
            "k",
            "--ca",
            "/nonexistent.pem",
            NULL);
}

TAP_CASE(bench_wants_a_measurement_that_it_knows)
{
    refused(&bench_command,
            "unknown benchmark 'latency'",
            "latency",
            closed_url("http://"),
            NULL);
    refused(&bench_command, "missing URL", "fanout", NULL);
}

TAP_CASE(bench_refuses_options_of_another_measurement)
{
    refused(&bench_command,
            "--rate applies to 'fanout', not to 'publish'",
            "publish",
            closed_url("http://"),
            "--rate",
            "50",
            NULL);
    refused(&bench_command,
            "--connections applies to 'idle', not to 'fanout'",
            "fanout",
            closed_url("http://"),
            "--connections",
            "50",
            NULL);
}

TAP_CASE(bench_refuses_numbers_beyond_its_limits)
{
    refused(&bench_command,
            "--size takes a number from 64",
            "fanout",
            closed_url("http://"),
            "--size",
            "63",
            NULL);
    refused(&bench_command,
            "--window takes a number from 1 to 1024",
            "publish",
            closed_url("http://"),
            "--window",
            "1025",
            NULL);
}

TAP_CASE(bench_refuses_a_transport_that_it_does_not_know)
{
    refused(&bench_command,
            "http, ws or nchan",
            "publish",
            closed_url("http://"),
            "--transport",
            "sse",
            NULL);
}

TAP_CASE(bench_refuses_a_channel_that_is_too_long)
{
    char prefix[256] = {0};

    memset(prefix, 'c', 201);
    refused(&bench_command,
            "longer than 200",
            "fanout",
            closed_url("http://"),
            "--channel",
            prefix,
            NULL);
}

TAP_MAIN()
