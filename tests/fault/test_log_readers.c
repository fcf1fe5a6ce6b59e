/* SPDX-License-Identifier: Apache-2.0 */
/* Another process holds a read transaction of LMDB and never ends it. */
#include "storage/log/log_readers.h"

#include "tests/lib/log_child.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/log_reader.h"

#include <fcntl.h>
#include <lmdb.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define BATCH 5
#define EVENT_BYTES 100000

struct node {
    struct log *log;
    uint64_t next;
    unsigned detached;
    unsigned failed;
};

static void on_detach(const char *reason, const struct why *error, void *node)
{
    struct node *n = node;

    (void)reason;
    n->detached += error == NULL;
    n->failed += error != NULL;
}

static void open_node(struct node *n, const char *dir)
{
    struct log_options options = fixture_options(dir);

    options.bytes_max = 4 << 20;
    options.on_detach = on_detach;
    options.context = n;
    *n = (struct node){.log = fixture_open_with(&options), .next = 1};
}

/* The log must accept every batch. */
static void publish(struct node *n, unsigned batches)
{
    for (; batches > 0; batches--, n->next += BATCH) {
        fixture_append(n->log, n->next, BATCH, EVENT_BYTES);
        fixture_trim_all(n->log, 0);
    }
}

TAP_CASE(the_oldest_reader_is_a_living_one_of_another_process)
{
    const char *dir = fixture_dir();
    struct reader first;
    struct reader second;
    struct node n;

    open_node(&n, dir);
    tap_equal(log_readers_oldest(n.log), UINT64_MAX);
    first = start_reader(dir);
    publish(&n, 1);
    second = start_reader(dir);
    tap_check(first.txn_id < second.txn_id);
    tap_equal(log_readers_oldest(n.log), first.txn_id);
    end_reader(first);
    tap_equal(log_readers_oldest(n.log), second.txn_id);
    tap_equal(log_readers_detach(n.log, "a test", NULL), 0);
    tap_equal(log_readers_oldest(n.log), UINT64_MAX);
    first = start_reader(dir);
    tap_equal(log_readers_oldest(n.log), first.txn_id);
    end_reader(first);
    end_reader(second);
    fixture_close(n.log);
}

/* Whether another process sees that this one uses the table and is alive. */
static bool holds_its_locks(const char *dir)
{
    struct flock in_use = {.l_type = F_WRLCK, .l_len = 1};
    struct flock alive = {.l_type = F_WRLCK, .l_start = getpid(), .l_len = 1};
    pid_t child = fork();
    int status;

    if (child == 0) {
        int fd = chdir(dir) == 0 ? open("lock.mdb", O_RDWR) : -1;

        _exit(fcntl(fd, F_GETLK, &in_use) != 0 || in_use.l_type == F_UNLCK ||
              fcntl(fd, F_GETLK, &alive) != 0 || alive.l_type == F_UNLCK);
    }
    return waitpid(child, &status, 0) == child && status == 0;
}

/* The limit rises by one, so each open() of a reopening fails in turn. */
static void reopen_at_each_limit(struct node *n, const char *dir)
{
    uint64_t oldest = log_readers_oldest(n->log);
    struct rlimit before;
    int rc = RC_AGAIN;

    require(getrlimit(RLIMIT_NOFILE, &before) == 0);
    for (struct rlimit few = {0, before.rlim_max}; rc != 0; few.rlim_cur++) {
        struct why why;

        require(setrlimit(RLIMIT_NOFILE, &few) == 0);
        rc = log_readers_reopen(n->log, &why);
        require(setrlimit(RLIMIT_NOFILE, &before) == 0);
        require(rc == 0 || strstr(why.text, "Too many open files") != NULL);
        tap_check(holds_its_locks(dir));
        tap_equal(log_readers_oldest(n->log), oldest);
        fixture_append(n->log, n->next, 1, 100);
        tap_equal(fixture_read_all(n->log).count, n->next++);
    }
}

TAP_CASE(reopening_without_descriptors_keeps_the_log_its_locks_and_its_readers)
{
    const char *dir = fixture_dir();
    struct reader reader;
    struct node n;

    open_node(&n, dir);
    reopen_at_each_limit(&n, dir);
    reader = start_reader(dir);
    reopen_at_each_limit(&n, dir);
    tap_equal(log_readers_detach(n.log, "a test", NULL), 0);
    reopen_at_each_limit(&n, dir);
    end_reader(reader);
    fixture_close(n.log);
}

TAP_CASE(reopening_does_not_trust_a_table_that_another_process_created)
{
    const char *dir = fixture_dir();
    char path[300];
    struct node n;

    open_node(&n, dir);
    tap_equal(log_readers_reopen(n.log, NULL), 0);
    (void)snprintf(path, sizeof(path), "%s/lock.mdb", dir);
    for (int i = 0; i < 2; i++) {
        require(unlink(path) == 0);
        end_reader(start_reader(dir));
        publish(&n, 1);
        tap_equal(log_readers_reopen(n.log, NULL), 0);
        tap_check(holds_its_locks(dir));
        tap_equal(fixture_read_all(n.log).count, n.next - 1);
    }
    fixture_close(n.log);
}

/* Each reader stays stuck while the next one starts. */
static void outlast_readers(struct node *n, const char *dir, unsigned batches)
{
    struct reader readers[3];
    uint64_t count;

    publish(n, 12);
    count = fixture_stat(n->log).event_count;
    for (unsigned i = 0; i < 3; i++) {
        struct fixture_found found;

        readers[i] = start_reader(dir);
        publish(n, 1);
        require(n->detached == i);
        publish(n, batches);
        require(n->detached == i + 1 && n->failed == 0);
        found = fixture_read_all(n->log);
        require(found.count + 1 >= count && found.wrong + found.gaps == 0);
    }
    for (unsigned i = 0; i < 3; i++) {
        end_reader(readers[i]);
    }
}

TAP_CASE(a_stuck_reader_costs_no_events_and_no_appends)
{
    const char *dir = fixture_dir();
    struct node n;

    open_node(&n, dir);
    outlast_readers(&n, dir, 40);
    fixture_close(n.log);
}

TAP_CASE(the_log_still_uses_its_journal_after_a_stuck_reader)
{
    const char *dir = fixture_dir();
    struct reader reader;
    struct node n;

    open_node(&n, dir);
    reader = start_reader(dir);
    publish(&n, 60);
    fixture_append(n.log, n.next, 1, 100);
    tap_check(log_append_waits(n.log));
    end_reader(reader);
    fixture_close(n.log);
}

static void on_a_full_disk(const char *dir)
{
    char path[300];
    struct node n;
    int fd;

    require(mkdir(dir, 0700) == 0);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", dir, "tmpfs", 0, "size=12m") != 0) {
        _exit(LOG_CHILD_LEFT_OUT);
    }
    open_node(&n, dir);
    publish(&n, 20);
    snprintf(path, sizeof(path), "%s/filler", dir);
    fd = open(path, O_WRONLY | O_CREAT, 0600);
    require(fd >= 0);
    outlast_readers(&n, dir, 20);
    while (write(fd, path, sizeof(path)) > 0) {
    }
    require(log_readers_detach(n.log, "a test", NULL) == 0);
    publish(&n, 20);
    fixture_close(n.log);
}

TAP_CASE(readers_are_detached_on_a_full_disk)
{
    log_child(on_a_full_disk, fixture_dir());
}

TAP_CASE(a_failure_to_detach_changes_nothing_and_is_reported_once)
{
    const char *dir = fixture_dir();
    struct reader reader;
    char path[300];
    struct node n;

    open_node(&n, dir);
    reader = start_reader(dir);
    snprintf(path, sizeof(path), "%s/data.mdb-lock", dir);
    tap_equal(mkdir(path, 0700), 0);
    tap_equal(log_readers_detach(n.log, "a test", NULL), RC_IO);
    tap_equal(log_readers_detach(n.log, "a test", NULL), RC_IO);
    tap_equal(n.failed, 1);
    tap_equal(log_readers_oldest(n.log), reader.txn_id);
    publish(&n, 1);
    tap_equal(rmdir(path), 0);
    tap_equal(log_readers_detach(n.log, "a test", NULL), 0);
    end_reader(reader);
    fixture_close(n.log);
}

TAP_MAIN()
