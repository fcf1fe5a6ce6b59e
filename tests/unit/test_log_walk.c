/* SPDX-License-Identifier: Apache-2.0 */
/* Printing a log beside a node that works on it. */
#include "src/cli/log/log_walk.h"

#include "tests/lib/log_fixture.h"

#include <pthread.h>
#include <unistd.h>

#define OTHER 88
#define EVENTS 800

struct walker {
    struct log *log;
    int out; /* standard output as it was, and is again when all is printed */
    int rc;
};

static void *walk(void *context)
{
    struct walker *walker = context;
    struct log_walk w;

    w = (struct log_walk){.log = walker->log, .left = UINT64_MAX};
    w.print = w.content = true;
    walker->rc = log_walk_events(&w, bytes_of(NULL, 0), NULL);
    fflush(stdout);
    dup2(walker->out, STDOUT_FILENO);
    return NULL;
}

static size_t count_lines(int fd)
{
    char taken[4096];
    size_t lines = 0;
    ssize_t n;

    while ((n = read(fd, taken, sizeof(taken))) > 0) {
        for (ssize_t i = 0; i < n; i++) {
            lines += taken[i] == '\n';
        }
    }
    return lines;
}

/* It is moved while the page that it was printed in waits for its reader. */
TAP_CASE(an_event_that_is_moved_while_the_log_is_printed_is_printed_once)
{
    struct walker walker = {.log = fixture_open(fixture_dir()),
                            .out = dup(STDOUT_FILENO)};
    struct event *event = fixture_event(1, 100);
    pthread_t thread;
    size_t lines;
    char first;
    int ends[2];

    event->origin = OTHER;
    tap_equal(log_append(walker.log, &event, 1, NULL), 0);
    for (uint64_t n = 0; n < EVENTS; n += 40) {
        fixture_append(walker.log, 1 + n, 40, 1000);
    }
    tap_equal(pipe(ends), 0);
    fflush(stdout);
    tap_check(dup2(ends[1], STDOUT_FILENO) >= 0);
    close(ends[1]);
    tap_equal(pthread_create(&thread, NULL, walk, &walker), 0);
    tap_equal(read(ends[0], &first, 1), 1);
    tap_equal(log_move(walker.log, &event, 1, NULL), 0);
    lines = count_lines(ends[0]);
    pthread_join(thread, NULL);
    close(ends[0]);
    close(walker.out);
    tap_equal(event->place, EVENTS + 2);
    tap_equal(walker.rc, 0);
    tap_equal(lines, EVENTS + 1);
    event_unref(event);
    fixture_close(walker.log);
}

TAP_MAIN()
