/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a log that another process writes to, and logs made of them. */
#include "storage/upkeep/log_copy.h"

#include "storage/index/index_latest.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_trap.h"
#include "storage/upkeep/log_compact.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_live.h"
#include "tests/lib/log_child.h"
#include "tests/lib/log_fixture.h"

#include <limits.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define OTHER UINT64_C(0x4560)
#define WAITING (OTHER + 1) /* its events need a copy */
#define EVENT_BYTES 50000
#define SIZE (UINT64_C(4) << 20)
#define ROUNDS 60 /* they take three quarters of the log */

/* What the node does when the copy has read its first part. */
enum command {
    APPEND = 1, /* one round */
    EVICT = 2,  /* two logs of rounds, which also supersede every value */
    TRIM = 4,   /* delete all that is no value */
    MOVE = 8,   /* give the pending events new places */
    DETACH = 16,
};

static void set_windows(struct log *log)
{
    static const char *const names[] = {"value", "busy", "quiet"};
    struct log_window windows[3];

    for (size_t n = 0; n < 3; n++) {
        windows[n] = (struct log_window){
            .name_space = bytes_text(names[n]),
            .channel = {.events_max = n == 0 ? 1 : INDEX_UNLIMITED,
                        .bytes_max = INDEX_UNLIMITED,
                        .share = 1,
                        .latest = n == 0},
            .age_max_ms = INDEX_UNLIMITED};
    }
    require(log_window_change(log, windows, 3, 0, NULL) == 0);
    require(log_latest_elect(log, NULL) == 0);
}

static void show(struct log *log, uint64_t origin)
{
    struct log_visible visible;

    log_visible_now(log, &visible);
    visible.all = false;
    visible.place = fixture_stat(log).last_place;
    require(vector_raise(&visible.vector, origin, log_seek_last(log, origin)));
    log_visible_set(log, &visible);
}

static struct event *append(struct log *log,
                            uint64_t origin,
                            const char *channel,
                            size_t len)
{
    static uint8_t content[EVENT_BYTES] = {'1'};
    static uint64_t sequence;
    struct event *e = event_new(bytes_text(channel), bytes_of(content, len));

    e->origin = origin;
    e->predecessor = log_seek_last(log, origin);
    e->sequence = ++sequence;
    require(log_append(log, &e, 1, NULL) == 0);
    return e;
}

/* Two origins take turns. One has only busy events, so that its stand-in moves
 * beyond the end of the copy. */
static void append_rounds(struct log *log, unsigned count)
{
    for (unsigned n = 0; n < count; n++) {
        uint64_t origin = n % 2 == 0 ? FIXTURE_ORIGIN : OTHER;
        char channel[32];

        snprintf(channel, sizeof(channel), "/value/%u", n % ROUNDS);
        event_unref(append(log, origin, "/busy/a", EVENT_BYTES));
        event_unref(append(log, FIXTURE_ORIGIN, channel, 1));
        if (n % 10 == 0) {
            event_unref(append(log, FIXTURE_ORIGIN, "/quiet/a", 1));
        }
        show(log, origin);
        show(log, FIXTURE_ORIGIN);
        require(log_trim(log, 0, 1000, NULL) >= 0);
    }
}

static void run_node(const char *dir, int end)
{
    struct log_options options = fixture_options(dir);
    struct event *pending[2];
    uint8_t command = 0;
    struct log *log;

    options.bytes_max = SIZE;
    log = fixture_open_with(&options);
    set_windows(log);
    event_unref(append(log, FIXTURE_ORIGIN, "/quiet/a", 1));
    append_rounds(log, ROUNDS);
    pending[0] = append(log, WAITING, "/quiet/b", 1);
    pending[1] = append(log, WAITING, "/quiet/b", 1);
    require(log_flush_journal(log) == 0);
    while (write(end, &command, 1) == 1 && read(end, &command, 1) == 1) {
        require(log_readers_oldest(log) == UINT64_MAX || command == DETACH);
        if (command & DETACH) {
            require(log_readers_detach(log, "a test", NULL) == 0);
        }
        if (command & MOVE) {
            require(log_move(log, pending, 2, NULL) == 0);
            show(log, WAITING);
        }
        append_rounds(log, command & EVICT ? 3 * ROUNDS : command & APPEND);
        if (command & TRIM) {
            (void)fixture_trim_all(log, UINT64_MAX);
        }
    }
    fixture_close(log);
    _exit(0);
}

struct beside {
    struct log *log; /* as others see it */
    pid_t node;
    int end;
    uint8_t command;
    struct log_copy copy;
};

static void begin(struct beside *b)
{
    const struct log_options options = {.dir = fixture_dir(),
                                        .read_only = true};
    int ends[2];
    uint8_t ready;

    tap_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    b->node = fork();
    if (b->node == 0) {
        close(ends[0]);
        run_node(options.dir, ends[1]);
    }
    close(ends[1]);
    b->end = ends[0];
    tap_equal(read(b->end, &ready, 1), 1);
    b->log = fixture_open_with(&options);
    set_windows(b->log);
}

static void end(struct beside *b)
{
    int status;

    log_close(b->log);
    close(b->end);
    tap_equal(waitpid(b->node, &status, 0), b->node);
    tap_equal(status, 0);
}

static void send_command(struct beside *b)
{
    if (b->command != 0) {
        tap_equal(write(b->end, &b->command, 1), 1);
        tap_equal(read(b->end, &b->command, 1), 1);
        b->command = 0;
    }
}

static enum event_blank stall(void *context,
                              uint64_t place,
                              const struct record *record)
{
    (void)place;
    (void)record;
    send_command(context);
    return EVENT_NOT_BLANK;
}

static size_t count_of(struct log *log, const char *channel)
{
    uint64_t places[2 * ROUNDS];

    return index_on_disk(
        log_index(log), bytes_text(channel), 0, places, 2 * ROUNDS);
}

/* Returns the copy, which must have the vector, the values and the pending
 * events of its start. */
static struct log *copy_during(struct beside *b, uint8_t command)
{
    static const uint64_t origins[] = {FIXTURE_ORIGIN, OTHER, WAITING};
    static char path[300];
    const char *dir = fixture_dir();
    struct log *log;

    *b = (struct beside){
        .command = command,
        .copy = {.filter = stall, .filter_context = b, .path = path}};
    begin(b);
    tap_equal(mkdir(dir, 0700), 0);
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    tap_equal(log_copy(b->log, &b->copy, NULL), 0);
    log = fixture_open(dir);
    set_windows(log);
    for (size_t n = 0; n < 3; n++) {
        tap_equal(log_seek_last(log, origins[n]),
                  log_seek_last(b->log, origins[n]));
        tap_check(!log_origin_find(log, origins[n])->set_back);
    }
    tap_equal(log->last_place, b->log->last_place);
    end(b);
    tap_equal(
        index_latest_usage(log_index(log), bytes_text("/value/0"), NULL).count,
        ROUNDS);
    tap_equal(count_of(log, "/quiet/b"), 2);
    tap_equal(vector_get(&log->visible.vector, WAITING), 0);
    return log;
}

/* Whether a reader of the channel lacks events of the origin after `sequence`.
 */
static bool lacks(struct log *log,
                  const char *channel,
                  uint64_t origin,
                  uint64_t sequence)
{
    struct vector after = {.count = 1, .entries = {{VECTOR_FLOOR, UINT64_MAX}}};

    tap_check(vector_set(&after, origin, sequence));
    return log_check_lacks(log, bytes_text(channel), &after);
}

static void expect_only_last_of_other(struct log *log)
{
    uint64_t missing = log_origin_find(log, OTHER)->last.predecessor;

    tap_check(lacks(log, "/busy/a", OTHER, missing - 1));
    tap_check(!lacks(log, "/busy/a", OTHER, missing));
}

TAP_CASE(a_copy_has_what_there_was_when_it_began_even_if_it_is_detached)
{
    struct beside b;
    struct log *log = copy_during(&b, DETACH | MOVE | APPEND);

    tap_equal(count_of(log, "/busy/a"), ROUNDS);
    tap_equal(b.copy.missed_count, 0);
    tap_check(!lacks(log, "/busy/a", OTHER, 0));
    fixture_close(log);
}

TAP_CASE(events_that_are_evicted_meanwhile_are_a_gap_only_in_their_namespace)
{
    struct beside b;
    struct log *log = copy_during(&b, MOVE | EVICT);

    tap_check(count_of(log, "/busy/a") < ROUNDS / 2);
    tap_equal(b.copy.missed_count, ROUNDS - count_of(log, "/busy/a"));
    tap_equal(count_of(log, "/quiet/a"), 1 + ROUNDS / 10);
    expect_only_last_of_other(log);
    tap_check(lacks(log, "/busy/a", FIXTURE_ORIGIN, 2 * ROUNDS));
    tap_check(!lacks(log, "/quiet/a", OTHER, 0));
    tap_check(!lacks(log, "/quiet/a", FIXTURE_ORIGIN, 0));
    fixture_close(log);
}

TAP_CASE(events_that_are_trimmed_meanwhile_are_a_gap_but_values_stay)
{
    struct beside b;
    struct log *log = copy_during(&b, MOVE | EVICT | TRIM);

    tap_check(b.copy.missed_count > ROUNDS / 2);
    tap_check(lacks(log, "/quiet/a", FIXTURE_ORIGIN, 2 * ROUNDS));
    expect_only_last_of_other(log);
    fixture_close(log);
}

/* An overwritten page can cause this signal, but does not always. */
static int crash_detached(struct log *log, MDB_cursor *cursor, void *context)
{
    (void)log;
    (void)cursor;
    send_command(context);
    return raise(SIGSEGV);
}

TAP_CASE(a_reader_continues_after_a_crash_on_overwritten_pages)
{
    struct beside b = {0};
    struct log_live live;

    begin(&b);
    log_live_init(&live, b.log);
    for (int n = 0; n < 2; n++) {
        b.command = DETACH;
        tap_equal(log_live_try(&live, crash_detached, &b, NULL), RC_AGAIN);
        tap_equal(log_live_read(&live, NULL), 0);
        tap_check(live.part.len >= LOG_PART_BYTES);
    }
    log_live_done(&live);
    end(&b);
}

static void crash(void *context)
{
    (void)context;
    (void)raise(SIGABRT);
}

static void exit_with_zero(int number)
{
    (void)number;
    _exit(0);
}

static void crash_attached(const char *dir)
{
    (void)signal(SIGABRT, exit_with_zero);
    (void)log_trap_open(dir, crash, NULL);
    _exit(1);
}

TAP_CASE(the_crash_of_an_attached_reader_is_not_hidden)
{
    log_child(crash_attached, fixture_of_ten());
}

TAP_CASE(a_copy_that_cannot_be_written_names_its_file)
{
    struct log *log = fixture_open_with(
        &(struct log_options){.dir = fixture_of_ten(), .read_only = true});
    char path[300];
    struct why why;

    snprintf(path, sizeof(path), "%s/data.mdb", fixture_dir());
    tap_check(log_copy(log, &(struct log_copy){.path = path}, &why) != 0);
    tap_check(strstr(why.text, path) != NULL);
    log_close(log);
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

/* A restore opens every copy with the smallest budget. Opening makes room if
 * the file can grow, so here the disk has only a part of the reserve. */
TAP_CASE(a_log_above_its_budget_and_without_free_pages_is_renamed)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);
    struct rlimit before;
    struct stat file;
    char path[PATH_MAX];
    int rc;

    for (uint64_t n = 1; log_grow_used(log) < LOG_MAP_BYTES(SIZE); n += 40) {
        fixture_append(log, n, 40, EVENT_BYTES);
    }
    log_close(log);
    tap_equal(log_compact(&(struct log_compact){.dir = options.dir}, NULL), 0);
    options.bytes_max = LOG_BYTES_MIN;
    snprintf(path, sizeof(path), "%s/data.mdb", options.dir);
    tap_equal(stat(path, &file), 0);
    file.st_size += LOG_BYTES_MIN / 2;
    tap_equal(truncate(path, file.st_size), 0);
    signal(SIGXFSZ, SIG_IGN);
    tap_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    tap_equal(
        setrlimit(RLIMIT_FSIZE,
                  &(struct rlimit){(rlim_t)file.st_size, before.rlim_max}),
        0);
    log = fixture_open_with(&options);
    rc = log_copy_rename(log, OTHER, NULL);
    tap_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    tap_equal(rc, 0);
    log_close(log);
}

TAP_MAIN()
