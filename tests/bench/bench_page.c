/* SPDX-License-Identifier: Apache-2.0 */
/* What a page of the log costs a shard, from reading it to its clients' output:
 *     valgrind --tool=callgrind --toggle-collect=read_pages \
 *         tests/bench/bench_page channel
 * and `wildcard`, `sparse`, `history`, `few`. Prints what it read. */
#include "base/check.h"
#include "src/io/log/log_page_read.h"
#include "src/node/client/shard_state.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/replay_world.h"

#define EVENTS 12000
#define CONTENT_BYTES 128
#define REQUESTS 100

static struct log *log_of_events(void)
{
    static const char *const channels[] = {
        "/default/a", "/default/b", "/other/y"};
    struct log *log = fixture_open(fixture_dir());
    uint64_t sequence = 0;

    while (sequence < EVENTS) {
        struct event *events[FIXTURE_BATCH_MAX];

        for (size_t i = 0; i < FIXTURE_BATCH_MAX; i++) {
            char text[CONTENT_BYTES + 1];
            int len = snprintf(text,
                               sizeof(text),
                               "{\"user\":\"somebody\",\"n\":%d,\"text\":\"",
                               (int)sequence);

            memset(text + len, 'x', sizeof(text) - (size_t)len);
            memcpy(text + CONTENT_BYTES - 2, "\"}", 2);
            events[i] = event_new(bytes_text(channels[sequence % 10 / 3 % 3]),
                                  bytes_of(text, CONTENT_BYTES));
            events[i]->origin = FIXTURE_ORIGIN;
            events[i]->predecessor = sequence;
            events[i]->sequence = ++sequence;
        }
        check(log_append(log, events, FIXTURE_BATCH_MAX, NULL) == 0);
        for (size_t i = 0; i < FIXTURE_BATCH_MAX; i++) {
            event_unref(events[i]);
        }
    }
    return log;
}

__attribute__((noinline)) static size_t read_pages(struct shard_world *w,
                                                   struct log *log)
{
    struct log_page_request request;
    size_t count = 0;

    while (shard_next_page(w->shard, &request)) {
        log_page_read(log, LOG_PAGE_LIMITS(LOG_SEEK_SLACK), &request, &w->page);
        (void)shard_page_read(w->shard, w->now, &w->page);
        count++;
    }
    return count;
}

static void settle(struct shard_world *w, struct log *log)
{
    do {
        (void)shard_world_turn(w);
    } while (read_pages(w, log) > 0);
}

static void ask(struct shard_world *w, struct log *log, const char *what)
{
    struct shard_peer *p;

    if (strcmp(what, "history") == 0) {
        p = shard_world_connect(w);
        for (int i = 0; i < REQUESTS; i++) {
            replay_ask(p, "channel=/default/*&limit=100");
            settle(w, log);
        }
        return;
    }
    p = shard_world_websocket(w);
    if (strcmp(what, "few") != 0) {
        replay_subscribe(p,
                         strcmp(what, "channel") == 0    ? "/default/a"
                         : strcmp(what, "wildcard") == 0 ? "/default/*"
                                                         : "/other/*",
                         "\"replay\":{\"all\":true}");
        settle(w, log);
        return;
    }
    for (int i = 0; i < REQUESTS; i++) {
        replay_subscribe(p, "/default/a", "\"replay\":{\"last\":3}");
        settle(w, log);
        shard_peer_unsubscribe(p, "s");
        settle(w, log);
    }
}

int main(int argc, char **argv)
{
    struct log *log = log_of_events();
    struct shard_world *w = shard_world_over(log);

    check(argc == 2);
    w->pages_per_turn = 0;
    ask(w, log, argv[1]);
    printf("%llu pages, %llu records, %llu events\n",
           (unsigned long long)w->metrics.replay_pages,
           (unsigned long long)w->metrics.replay_records,
           (unsigned long long)w->metrics.deliveries);
    shard_world_free(w);
    log_close(log);
    return 0;
}
