/* SPDX-License-Identifier: Apache-2.0 */
/* What the log thread spends on publishes, with a real log. tests/bench/budget
 * counts its instructions. For a profile, in the second thread's file:
 *     valgrind --tool=callgrind --separate-threads=yes \
 *         tests/bench/bench_commit 100
 * The number counts transactions, each with 50 publishes of one event. */
#include "base/check.h"
#include "src/io/log/log_thread.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/publishes.h"

#define PUBLISHERS 50
#define CHANNELS 100
#define CONTENT_BYTES 128
#define TRANSACTIONS_MAX 1000

static struct mailbox mailbox;

/* They are freed at the end. Otherwise the threads would race for the last
 * reference, and the log thread's count would vary. */
static struct batch *batches[TRANSACTIONS_MAX];
static size_t batch_count;

static void on_mail(void *context)
{
    const struct mail *mail;
    size_t count = mailbox_take(&mailbox, &mail);
    uint64_t *stored = context;

    for (size_t i = 0; i < count; i++) {
        struct batch *batch = mail[i].content;

        check(mail[i].kind == MAIL_BATCH && batch_count < TRANSACTIONS_MAX);
        *stored += batch->event_count;
        batches[batch_count++] = batch;
    }
}

static void publish_all(struct log_thread *thread,
                        struct intake *intake,
                        uint64_t first)
{
    struct list publishes;

    list_init(&publishes);
    for (uint64_t n = first; n < first + PUBLISHERS; n++) {
        struct publish *p = publish_new(0, n % PUBLISHERS, bytes_text("id"), 1);
        char content[CONTENT_BYTES + 1];
        char channel[32];

        (void)snprintf(
            content, sizeof(content), "\"%0*d\"", CONTENT_BYTES - 2, (int)n);
        (void)snprintf(
            channel, sizeof(channel), "/default/room-%d", (int)(n % CHANNELS));
        publish_add(p,
                    bytes_text(channel),
                    bytes_text(content),
                    bytes_of(NULL, 0),
                    PROBLEM_NONE,
                    NULL);
        list_push_back(&publishes, &charged_to(intake, p)->node);
    }
    log_inbox_publish(log_thread_inbox(thread), &publishes);
}

int main(int argc, char **argv)
{
    static struct intake intake = {.bytes_max = SIZE_MAX};
    static struct metrics metrics;
    const struct log_thread_options options = {.log =
                                                   fixture_open(fixture_dir()),
                                               .intake = &intake,
                                               .shard_count = 1,
                                               .metrics = &metrics,
                                               .quorum_timeout_ms = 60000};
    struct log_thread *thread = log_thread_new(&options);
    struct mailbox *const shards[] = {&mailbox};
    uint64_t stored = 0;
    uv_loop_t loop;

    check(argc == 2 && uv_loop_init(&loop) == 0);
    check(mailbox_init(&mailbox, &loop, on_mail, &stored) == 0);
    log_thread_start(thread, shards);
    for (long left = strtol(argv[1], NULL, 10); left > 0; left--) {
        uint64_t wanted = stored + PUBLISHERS;

        publish_all(thread, &intake, stored);
        while (stored < wanted) {
            (void)uv_run(&loop, UV_RUN_ONCE);
        }
    }
    log_thread_stop(thread);
    while (batch_count > 0) {
        batch_unref(batches[--batch_count]);
    }
    printf("%llu publishes\n", (unsigned long long)stored);
    log_close(options.log);
    mailbox_close(&mailbox);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    mailbox_done(&mailbox);
    check(uv_loop_close(&loop) == 0);
    return 0;
}
