/* SPDX-License-Identifier: Apache-2.0 */
/* What is published becomes durable in its order and comes back to every
 * shard, whatever the log says to it. */
#include "proto/appsync/client_msg.h"
#include "src/io/log/log_thread.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/commit/publish.h"
#include "tests/lib/fault_io.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/publishes.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <time.h>

#define SHARDS 2
#define BATCHES_MAX 1024

static struct node {
    const char *dir;
    struct log *log;
    struct log_thread *thread;
    struct intake intake;
    struct metrics metrics;
    uv_loop_t loop;
    struct mailbox mailboxes[SHARDS];
    const struct mail *mail[SHARDS]; /* the next letter, and how many wait */
    size_t mail_count[SHARDS];
    struct batch *batches[BATCHES_MAX]; /* taken: they stay until the end */
    size_t batch_count;
    int silent; /* where its complaints go; 0: to standard error */
} n;

static void on_mail(void *context)
{
    (void)context; /* the cases take the mail themselves */
}

/* A node whose thread is yet to start. */
static void prepare(const char *dir, uint64_t age_max_ms)
{
    struct log_thread_options options = {.intake = &n.intake,
                                         .shard_count = SHARDS,
                                         .metrics = &n.metrics,
                                         .age_max_ms = age_max_ms,
                                         .quorum_timeout_ms = 60000};

    memset(&n, 0, sizeof(n));
    n.dir = dir;
    n.intake.bytes_max = SIZE_MAX;
    n.log = fixture_open(dir);
    options.log = n.log;
    tap_equal(uv_loop_init(&n.loop), 0);
    for (int i = 0; i < SHARDS; i++) {
        tap_equal(mailbox_init(&n.mailboxes[i], &n.loop, on_mail, NULL), 0);
    }
    n.thread = log_thread_new(&options);
}

static void start(void)
{
    static struct mailbox *const shards[SHARDS] = {&n.mailboxes[0],
                                                   &n.mailboxes[1]};

    log_thread_start(n.thread, shards);
}

static void begin_in(const char *dir)
{
    prepare(dir, 0);
    start();
}

static void begin(void)
{
    begin_in(fixture_dir());
}

static void stop(void)
{
    log_thread_stop(n.thread);
    n.thread = NULL;
}

/* Whether a shard has a letter that was not taken yet. */
static bool has_mail(int shard)
{
    if (n.mail_count[shard] == 0) {
        n.mail_count[shard] = mailbox_take(&n.mailboxes[shard], &n.mail[shard]);
    }
    return n.mail_count[shard] > 0;
}

static void sleep_ms(long ms)
{
    struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

    (void)nanosleep(&t, NULL);
}

#define await(condition)                                                   \
    do {                                                                   \
        for (unsigned i = 0; i < tap_response_ms() && !(condition); i++) { \
            sleep_ms(1);                                                   \
        }                                                                  \
        tap_check(condition);                                              \
    } while (0)

static struct batch *next_batch(int shard)
{
    struct batch *batch;

    await(has_mail(shard));
    tap_equal(n.mail[shard]->kind, MAIL_BATCH);
    batch = n.mail[shard]->content;
    n.mail[shard]++;
    n.mail_count[shard]--;
    tap_check(n.batch_count < BATCHES_MAX);
    n.batches[n.batch_count++] = batch;
    return batch;
}

/* The next, which came alone. */
static struct batch *only_batch(int shard)
{
    struct batch *batch = next_batch(shard);

    tap_equal(n.mail_count[shard], 0);
    return batch;
}

static void end(void)
{
    stop();
    for (int i = 0; i < SHARDS; i++) {
        while (has_mail(i)) {
            (void)next_batch(i);
        }
        mailbox_close(&n.mailboxes[i]);
    }
    for (size_t i = 0; i < n.batch_count; i++) {
        batch_unref(n.batches[i]);
    }
    uv_run(&n.loop, UV_RUN_DEFAULT);
    for (int i = 0; i < SHARDS; i++) {
        mailbox_done(&n.mailboxes[i]);
    }
    tap_equal(uv_loop_close(&n.loop), 0);
    log_close(n.log);
    if (n.silent > 0) {
        logger_init(STDERR_FILENO, LOGGER_INFO);
        close(n.silent);
    }
    tap_equal(atomic_load(&n.intake.bytes), 0);
}

static void restart(void)
{
    const char *dir = n.dir;

    end();
    begin_in(dir);
}

static void publish(struct publish *p)
{
    struct list publishes;

    list_init(&publishes);
    list_push_back(&publishes, &p->node);
    log_inbox_publish(log_thread_inbox(n.thread), &publishes);
    tap_check(list_empty(&publishes));
}

/* Of client `number`, `count` events of `len` bytes. */
static void publish_as(unsigned copies,
                       uint64_t number,
                       size_t count,
                       size_t len)
{
    struct publish *p = publish_of(&n.intake, 0, number, count, len);

    p->copies = copies;
    publish(p);
}

static void publish_events(uint64_t number, size_t count, size_t len)
{
    publish_as(1, number, count, len);
}

static void publish_early(uint64_t number, size_t count, size_t len)
{
    struct publish *p = publish_of(&n.intake, 0, number, count, len);

    p->early = true;
    publish(p);
}

static struct publish *answer_of(struct batch *batch)
{
    tap_check(!list_empty(&batch->answers[0]));
    return list_entry(batch->answers[0].next, struct publish, node);
}

TAP_CASE(a_publish_is_in_the_log_when_it_comes_back)
{
    struct batch *batch;
    struct log_stat stat;
    uint64_t origin;
    uint64_t sequence;

    begin();
    publish_events(1, 3, 10);
    batch = only_batch(0);
    stat = fixture_stat(n.log);

    tap_equal(batch->event_count, 3);
    tap_equal(stat.event_count, 3);
    tap_equal(batch->events[0]->place, stat.first_place);
    tap_equal(batch->events[2]->place, stat.last_place);
    tap_equal(answer_of(batch)->problem, PROBLEM_NONE);
    tap_check(event_from_uuid(
        answer_of(batch)->items[2].outcome.identifier, &origin, &sequence));
    tap_equal(origin, FIXTURE_ORIGIN);
    tap_equal(sequence, stat.last_sequence);
    end();
}

TAP_CASE(every_shard_gets_the_same_batch)
{
    begin();
    publish_events(1, 1, 10);
    tap_check(only_batch(0) == only_batch(1));
    end();
}

TAP_CASE(what_waits_together_is_one_transaction)
{
    prepare(fixture_dir(), 0);
    for (uint64_t i = 0; i < 100; i++) {
        publish_events(i, 2, 10);
    }
    start();
    tap_equal(only_batch(0)->event_count, 200);
    tap_equal(n.metrics.log_transactions, 1);
    tap_equal(n.metrics.log_transaction_events, 200);
    tap_equal(n.metrics.events, 200);
    end();
}

TAP_CASE(publishes_keep_their_order)
{
    struct batch *batch;
    uint64_t number = 0;

    prepare(fixture_dir(), 0);
    for (uint64_t i = 0; i < 50; i++) {
        publish_events(i, 1, 10 + i);
    }
    start();
    batch = only_batch(0);
    list_each(node, &batch->answers[0])
    {
        tap_equal(list_entry(node, struct publish, node)->client_id, number);
        tap_equal(batch->events[number]->content.len, 10 + number);
        number++;
    }
    tap_equal(number, 50);
    end();
}

TAP_CASE(publishing_an_empty_list_does_nothing)
{
    struct list none;

    begin();
    list_init(&none);
    log_inbox_publish(log_thread_inbox(n.thread), &none);
    stop();
    tap_equal(n.metrics.log_transactions, 0);
    end();
}

static struct batch *publish_keyed(const char *key)
{
    struct publish *p =
        publish_new(0, 1, bytes_text("op"), CLIENT_MSG_EVENTS_MAX);

    add_event(p, bytes_text("1"), key);
    publish(charged_to(&n.intake, p));
    return only_batch(0);
}

TAP_CASE(an_event_whose_key_the_log_has_is_answered_with_its_name)
{
    struct batch *first;
    struct batch *second;

    begin();
    first = publish_keyed("k");
    second = publish_keyed("k");

    tap_equal(first->event_count, 1);
    tap_equal(second->event_count, 0);
    tap_equal(answer_of(second)->problem, PROBLEM_NONE);
    tap_equal(memcmp(answer_of(first)->items[0].outcome.identifier,
                     answer_of(second)->items[0].outcome.identifier,
                     16),
              0);
    tap_equal(fixture_stat(n.log).event_count, 1);
    tap_equal(n.metrics.events, 1);
    tap_equal(n.metrics.events_repeated, 1);
    end();
}

TAP_CASE(a_publish_of_refused_events_comes_back_without_a_transaction)
{
    struct publish *p =
        publish_new(0, 1, bytes_text("op"), CLIENT_MSG_EVENTS_MAX);
    struct batch *batch;

    begin();
    add_refused(p);
    publish(charged_to(&n.intake, p));
    batch = only_batch(0);

    tap_equal(batch->event_count, 0);
    tap_equal(answer_of(batch)->problem, PROBLEM_NONE);
    tap_equal(n.metrics.log_transactions, 0);
    end();
}

TAP_CASE(stopping_finishes_what_waits)
{
    begin();
    for (uint64_t i = 0; i < 500; i++) {
        publish_events(i, 1, 10);
    }
    stop();
    tap_equal(fixture_stat(n.log).event_count, 500);
    end();
}

TAP_CASE(fewer_events_than_wait_for_copies_do_not_gather_for_ever)
{
    const struct log_cluster cluster = {.reach = 2};

    prepare(fixture_dir(), 0);
    log_inbox_cluster(log_thread_inbox(n.thread), &cluster);
    start();
    for (uint64_t number = 1; number <= 3; number++) {
        publish_as(2, number, number == 1 ? 5 : 1, 10);
        await(n.metrics.log_transaction_events >= 4 + number);
        tap_equal(n.metrics.log_transaction_events, 4 + number);
    }
    end();
}

TAP_CASE(after_slow_writes_a_peers_batch_gathers_while_copies_are_awaited)
{
    static struct log_inbox in;
    struct intake intake = {.bytes_max = SIZE_MAX};
    uint64_t now_ms = clock_now().mono_ms;

    log_inbox_init(&in);
    in.cluster.reach = 2;
    log_inbox_store(&in,
                    batch_new_skip(&intake, 1, event_origin_of(8, 2), 1, 2));
    log_inbox_written(&in, now_ms - 20);
    tap_equal(log_inbox_due_ms(&in, 1), 0);
    log_inbox_written(&in, now_ms - 20);
    tap_check(in.hold_until_ms >= now_ms + 15);
    in.hold_until_ms += 3600000; /* so that it outlasts this test */
    tap_equal(log_inbox_due_ms(&in, 1), in.hold_until_ms);
    tap_equal(log_inbox_due_ms(&in, 0), 0);
    log_inbox_store(&in,
                    batch_new_skip(&intake, 1, event_origin_of(8, 1), 1, 2));
    tap_equal(log_inbox_due_ms(&in, 1), 0);
    log_inbox_done(&in);
}

TAP_CASE(origins_that_are_gone_are_pruned_and_every_shard_is_told)
{
    const size_t count = LOG_ORIGINS_KEPT + 5;
    const uint64_t first = 0x10000;
    uint64_t *nodes = alloc_zero(sizeof(nodes[0]));
    struct vector have;

    prepare(fixture_dir(), 0);
    for (size_t i = 0; i < count; i++) {
        fixture_put_of(n.log, first + EVENT_COPIES_MAX * i, 0, i + 1, 30);
    }
    tap_equal(log_trim(n.log, UINT64_MAX, count, NULL), (int)count);
    nodes[0] = first; /* a member's stay */
    start();
    log_inbox_prune(log_thread_inbox(n.thread), nodes, 1);
    for (int shard = 0; shard < SHARDS; shard++) {
        const struct batch *batch = only_batch(shard);

        log_seek_vector(n.log, &have);
        tap_check(vector_equal(batch->have, &have));
    }
    tap_check(have.count <= LOG_ORIGINS_KEPT + 2);
    tap_check(vector_knows(&have, first));
    tap_check(!vector_knows(&have, first + EVENT_COPIES_MAX));
    end();
}

TAP_CASE(a_thread_that_was_never_started_can_be_stopped)
{
    prepare(fixture_dir(), 0);
    stop();
    log_thread_stop(NULL);
    end();
}

TAP_CASE(a_burst_of_the_largest_events_is_taken_in_several_transactions)
{
    enum { PUBLISHES = 20 };
    size_t count = 0;

    prepare(fixture_dir(), 0);
    for (uint64_t i = 0; i < PUBLISHES; i++) {
        publish_events(i, CLIENT_MSG_EVENTS_MAX, CLIENT_MSG_EVENT_BYTES_MAX);
    }
    start();
    stop();

    tap_equal(n.metrics.log_failures, 0);
    tap_equal(n.metrics.events, PUBLISHES * CLIENT_MSG_EVENTS_MAX);
    for (; has_mail(0); count++) {
        tap_equal(answer_of(next_batch(0))->problem, PROBLEM_NONE);
    }
    tap_check(count > 1);
    end();
}

/* A node that is to complain, to nobody. */
static void begin_silently(void)
{
    int fd = open("/dev/null", O_WRONLY | O_CLOEXEC);

    tap_check(fd >= 0);
    logger_init(fd, LOGGER_INFO);
    begin();
    n.silent = fd;
}

TAP_CASE(a_batch_that_the_log_refuses_comes_back_failed_and_the_next_is_taken)
{
    struct batch *batch;

    begin_silently();
    publish_events(1, 2, LOG_RECORD_BYTES_MAX + 1);
    batch = only_batch(0);
    tap_equal(batch->event_count, 0);
    tap_equal(answer_of(batch)->problem, PROBLEM_STORAGE);
    tap_equal(n.metrics.log_failures, 1);

    publish_events(2, 1, 10);
    batch = only_batch(0);
    tap_equal(answer_of(batch)->problem, PROBLEM_NONE);
    tap_equal(batch->event_count, 1);
    tap_equal(batch->events[0]->predecessor, 0);
    end();
}

TAP_CASE(sequences_go_on_after_a_restart)
{
    const struct event *event;
    uint64_t last;

    begin();
    publish_events(1, 1, 10);
    stop();
    last = fixture_stat(n.log).last_sequence;
    restart();

    publish_events(2, 1, 10);
    event = only_batch(0)->events[0];
    tap_equal(event->predecessor, last);
    tap_check(event->sequence > last);
    tap_equal(event->place, 2);
    end();
}

TAP_CASE(events_over_the_age_limit_leave_while_nothing_is_published)
{
    prepare(fixture_dir(), 1);
    start();
    publish_events(1, 5, 10);
    (void)only_batch(0);
    await(fixture_stat(n.log).event_count == 0);
    stop();
    tap_equal(n.metrics.log_trimmed, 5);
    tap_equal(n.metrics.log_events, 0);
    end();
}

TAP_CASE(without_an_age_limit_they_stay)
{
    begin();
    publish_events(1, 5, 10);
    (void)only_batch(0);
    /* The idle trimming, which comes after a second, also counts. */
    await(n.metrics.log_events > 0);
    stop();
    tap_equal(n.metrics.log_events, 5);
    tap_equal(n.metrics.log_trimmed, 0);
    end();
}

enum { THREADS = 4, ROUNDS = 100 };

static void *publish_many(void *first)
{
    for (uint64_t i = 0; i < ROUNDS; i++) {
        publish_events(*(const uint64_t *)first + i, 1, 10);
    }
    return NULL;
}

TAP_CASE(publishes_of_many_threads_all_come_back_those_of_each_in_order)
{
    pthread_t threads[THREADS];
    uint64_t first[THREADS];
    uint64_t next[THREADS] = {0};
    size_t answers = 0;

    begin();
    for (uint64_t i = 0; i < THREADS; i++) {
        first[i] = i * ROUNDS;
        tap_equal(pthread_create(&threads[i], NULL, publish_many, &first[i]),
                  0);
    }
    while (answers < THREADS * ROUNDS) {
        const struct batch *batch = next_batch(0);

        list_each(node, &batch->answers[0])
        {
            uint64_t id = list_entry(node, struct publish, node)->client_id;

            tap_equal(id % ROUNDS, next[id / ROUNDS]);
            next[id / ROUNDS]++;
            answers++;
        }
    }
    for (int i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
    }
    tap_equal(n.metrics.events, THREADS * ROUNDS);
    end();
}

/* In a process of its own: publish while every sync fails. */
static _Noreturn void fail_to_sync(int said)
{
    const struct fault fault = {
        .error = EIO, .kind = FAULT_BEFORE, .stays = true};

    logger_init(said, LOGGER_INFO);
    start();
    fault_io_arm(&fault);
    publish_events(1, 1, 10);
    sleep_ms(10000);
    _exit(42); /* it goes on */
}

TAP_CASE(a_failed_sync_ends_the_process_before_anything_is_answered)
{
    struct pollfd mail = {.events = POLLIN};
    char line[512] = {0};
    int said[2];
    int status = 0;
    pid_t child;

    prepare(fixture_dir(), 0);
    tap_equal(pipe(said), 0);
    fflush(stdout);
    child = fork();
    tap_check(child >= 0);
    if (child == 0) {
        fail_to_sync(said[1]);
    }
    close(said[1]);
    tap_equal(waitpid(child, &status, 0), child);
    tap_check(WIFEXITED(status));
    tap_equal(WEXITSTATUS(status), 1);
    tap_check(read(said[0], line, sizeof(line) - 1) > 0);
    tap_check(strstr(line, " error log.failed reason=") != NULL);
    close(said[0]);
    mail.fd = n.mailboxes[0].fd; /* which the two processes share */
    tap_equal(poll(&mail, 1, 0), 0);
    end();
}

TAP_CASE(memory_is_answered_before_its_events_come_once_names_are_reserved)
{
    struct batch *batch;

    begin();
    /* Nothing is reserved yet. */
    publish_early(1, 2, 10);
    batch = only_batch(0);
    tap_equal(batch->event_count, 2);
    tap_equal(answer_of(batch)->client_id, 1);
    tap_check(fixture_stat(n.log).reserved > fixture_stat(n.log).last_sequence);

    publish_early(2, 2, 10);
    publish_events(3, 1, 10);
    for (size_t events = 0, answers = 0; events < 3 || answers < 2;) {
        batch = next_batch(0);
        if (!list_empty(&batch->answers[0])) {
            answers++;
            tap_equal(answer_of(batch)->client_id == 2,
                      batch->event_count == 0);
        }
        events += batch->event_count;
    }
    tap_equal(n.metrics.events_lost, 0);
    end();
}

TAP_CASE(a_name_that_was_answered_from_memory_is_not_given_again)
{
    uint64_t reserved;

    begin();
    publish_early(1, 2, 10);
    (void)only_batch(0);
    stop();
    reserved = fixture_stat(n.log).reserved;
    restart();

    publish_events(1, 1, 10);
    tap_check(only_batch(0)->events[0]->sequence > reserved);
    end();
}

TAP_CASE(what_was_answered_from_memory_and_refused_is_counted)
{
    begin_silently();
    publish_early(1, 2, 10);
    (void)only_batch(0);
    publish_early(2, 2, LOG_RECORD_BYTES_MAX + 1);
    stop();
    tap_equal(n.metrics.events_lost, 2);
    tap_equal(n.metrics.log_failures, 1);
    tap_equal(fixture_stat(n.log).event_count, 2);
    end();
}

TAP_MAIN()
