/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a log that another process writes to, and logs made of them. */
#include "storage/upkeep/log_copy.h"

#include "tests/lib/log_child.h"
#include "tests/lib/log_fixture.h"

#include <sys/socket.h>
#include <sys/stat.h>

#define OTHER UINT64_C(0x4560)
#define EVENT_BYTES 100000
#define SIZE (UINT64_C(16) << 20)

/* The node beside: it fills its log, and for each byte that comes appends as
 * many events, which have to be taken. */
static void write_beside(const char *dir, int end)
{
    struct log_options options = fixture_options(dir);
    uint64_t next = 1;
    uint8_t count = 20;
    struct log *log;

    options.bytes_max = SIZE;
    log = fixture_open_with(&options);
    while (next < 400) {
        fixture_append(log, next, count, EVENT_BYTES);
        fixture_trim_all(log, 0);
        next += count;
    }
    require(write(end, &count, 1) == 1);
    while (read(end, &count, 1) == 1) {
        fixture_append(log, next, count, EVENT_BYTES);
        fixture_trim_all(log, 0);
        next += count;
        require(write(end, &count, 1) == 1);
    }
    require(fixture_stat(log).window_bytes > SIZE / 10 * 9);
    fixture_close(log);
    _exit(0);
}

struct beside {
    struct log *log; /* as others see it */
    struct log_options options;
    pid_t node;
    int end;
    uint8_t appends; /* with each part */
    const char *copy;
    size_t bytes; /* of this part */
    size_t parts;
};

static void begin(struct beside *b)
{
    int ends[2];
    uint8_t ready;

    b->options = (struct log_options){.dir = fixture_dir(), .read_only = true};
    tap_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    b->node = fork();
    if (b->node == 0) {
        close(ends[0]);
        write_beside(b->options.dir, ends[1]);
    }
    close(ends[1]);
    b->end = ends[0];
    tap_equal(read(b->end, &ready, 1), 1);
    b->log = fixture_open_with(&b->options);
}

static void end(struct beside *b)
{
    int status;

    log_close(b->log);
    close(b->end);
    tap_equal(waitpid(b->node, &status, 0), b->node);
    tap_equal(status, 0);
}

/* The node appends while each part is written. */
static enum event_blank take(void *context,
                             uint64_t place,
                             const struct record *record)
{
    struct beside *b = context;
    bool ends = (b->bytes += record->whole.len) >= LOG_COPY_PART_BYTES;
    uint8_t count = ends ? b->appends : 0;

    (void)place;
    b->bytes = ends ? 0 : b->bytes;
    b->parts += ends;
    if (count > 0) {
        tap_equal(write(b->end, &count, 1), 1);
        tap_equal(read(b->end, &count, 1), 1);
    }
    return EVENT_NOT_BLANK;
}

static int copy(struct beside *b)
{
    char path[300];

    b->copy = fixture_dir();
    b->bytes = b->parts = 0;
    tap_equal(mkdir(b->copy, 0700), 0);
    snprintf(path, sizeof(path), "%s/data.mdb", b->copy);
    return log_copy(b->log, path, take, b, NULL);
}

TAP_CASE(a_copy_has_what_there_was_when_it_began)
{
    struct beside b = {.appends = 1};
    struct fixture_found found;
    struct log *log;
    uint64_t last;

    begin(&b);
    last = fixture_stat(b.log).last_place;
    tap_equal(copy(&b), 0);
    tap_check(b.parts > 10);
    end(&b);
    log = fixture_open(b.copy);
    found = fixture_read_all(log);
    tap_check(found.count > 100);
    tap_equal(found.last_place, last);
    tap_equal(found.wrong + found.gaps, 0);
    fixture_close(log);
}

TAP_CASE(a_slow_copy_fails_and_the_node_refuses_no_events)
{
    struct beside b = {.appends = 20};

    begin(&b);
    tap_equal(copy(&b), RC_IO);
    tap_check(b.parts > 1);
    tap_equal(log_error_detached(b.log, NULL), RC_IO);
    log_close(b.log);
    b.log = fixture_open_with(&b.options);
    b.appends = 0;
    tap_equal(copy(&b), 0);
    end(&b);
}

TAP_CASE(a_copy_that_cannot_be_written_names_its_file)
{
    struct beside b = {0};
    char path[300];
    struct why why;

    begin(&b);
    snprintf(path, sizeof(path), "%s/data.mdb", fixture_dir());
    tap_check(log_copy(b.log, path, take, &b, &why) != 0);
    tap_check(strstr(why.text, path) != NULL);
    end(&b);
}

TAP_CASE(a_renamed_log_is_another_node_with_the_same_events)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);

    log_reserve(log, 2000);
    fixture_append(log, 1011, 1, 100);
    tap_equal(log_copy_rename(log, OTHER, NULL), 0);
    log_close(log);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).origin, OTHER);
    tap_equal(log_reserved(log), 0);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 1011);
    tap_equal(log_seek_last(log, OTHER), 0);
    fixture_put_of(log, OTHER, 0, 500, 100);
    tap_equal(fixture_stat(log).event_count, 12);
    fixture_close(log);
}

TAP_MAIN()
