/* SPDX-License-Identifier: Apache-2.0 */
/* What it costs a shard to authorize a publish that it has parsed, and to hold
 * it against limits: the thread's CPU time, the best of several rounds. With a
 * name, only that, once, for valgrind --tool=callgrind
 * --toggle-collect=measured whose count is of COUNT times. */
#include "base/check.h"
#include "base/container/list.h"
#include "base/guard.h"
#include "base/larger.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/common/limiter.h"
#include "src/node/config/namespace.h"
#include "src/node/config/shard_options.h"
#include "src/node/mode/mode.h"
#include "src/node/shard/shard.h"
#include "tests/lib/auth_world.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define COUNT 1000
#define ROUNDS 15
#define MEMBERS "\"channel\":\"/default/ann/a\",\"events\":[\"1\"]"

enum kind {
    KEY,
    JWT,
    LAMBDA,
    SIGV4,
    FIRST_JWT,
    FIRST_SIGV4,
    USUAL,
    ALL,
    KINDS
};

static const char *const names[] = {"key",
                                    "jwt",
                                    "lambda",
                                    "sigv4",
                                    "first-jwt",
                                    "first-sigv4",
                                    "limits-usual",
                                    "limits-all"};

static struct auth_world a;
static struct buffer texts[COUNT];
static struct client_msg msgs[COUNT];
static struct channel_name channel;
static struct client *client;

static void make(enum kind kind, size_t i)
{
    static unsigned number;
    struct buffer *out = &texts[i];

    buffer_done(out);
    buffer_init(out, AUTH_WORLD_TEXT_BYTES);
    buffer_text(out,
                "{\"type\":\"publish\",\"id\":\"p\"," MEMBERS
                ",\"authorization\":{");
    if (kind == SIGV4 || kind == FIRST_SIGV4) {
        auth_world_sign(&a, number++, "{" MEMBERS "}", out);
    } else if (kind == JWT || kind == FIRST_JWT) {
        buffer_text(out, "\"authorization\":\"");
        auth_world_token(&a, number++, UINT32_MAX, out);
        buffer_text(out, "\"");
    } else if (kind == LAMBDA) {
        buffer_printf(out, "\"authorization\":\"good-%064zu\"", i);
    } else {
        buffer_printf(out, "\"x-api-key\":\"%s\"", a.w->key);
    }
    buffer_text(out, "}}");
    check(client_msg_parse(
              buffer_view(out), 5, &a.w->shard->scratch, &msgs[i]) == 0);
}

static struct authorization auth;

static enum problem ask(size_t i)
{
    return authorize_ask(client,
                         &(struct mode_ask){.right = RIGHT_PUBLISH,
                                            .channel = &channel,
                                            .msg = &msgs[i]},
                         &auth);
}

static void remember(size_t i)
{
    struct list calls;

    list_init(&calls);
    client->pauses = 0;
    while (ask(i) == PROBLEM_PENDING) {
        shard_take_calls(a.w->shard, &calls);
        auth_world_answer(&a, list_entry(calls.next, struct call, node), 200);
    }
}

void measured(enum kind kind, size_t count);
__attribute__((noinline)) void measured(enum kind kind, size_t count)
{
    for (size_t i = 0; i < COUNT; i++) {
        check((kind >= USUAL
                   ? limit_publish(client, &auth, &channel, msgs, LIMITER_TRY)
                   : ask(i % count)) == PROBLEM_NONE);
    }
}

static uint64_t cpu_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static uint64_t round_ns(enum kind kind)
{
    static const struct limiter_rates wide = {100000000, 100000000};
    const struct namespace_rules rules = {.rates = wide};
    struct shard_limits *limits = &a.w->options.limits;
    size_t count = kind == FIRST_JWT || kind == FIRST_SIGV4 ? COUNT : 8;
    uint64_t begin_ns;

    for (size_t i = 0; i < count; i++) {
        make(kind, i);
        remember(count == COUNT ? 0 : i);
    }
    limits->connection_publishes_per_s = wide.events_per_s;
    if (kind == ALL) {
        limits->key = limits->address = wide;
        auth.rules = &rules;
    }
    begin_ns = cpu_ns();
    measured(kind, count);
    return cpu_ns() - begin_ns;
}

static void lock(void *mutex)
{
    pthread_mutex_lock(mutex);
}

static void unlock(void *mutex, bool changed)
{
    (void)changed;
    pthread_mutex_unlock(mutex);
}

int main(int argc, char **argv)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

    auth_world_init(&a);
    a.w->shard->options.limiter =
        limiter_new(1, (struct guard){&mutex, lock, unlock});
    client = shard_world_websocket(a.w)->client;
    check(channel_name_parse(bytes_text("/default/ann/a"), &channel) == 0);
    for (enum kind kind = 0; kind < KINDS; kind++) {
        int rounds = argc == 1 ? ROUNDS : strcmp(argv[1], names[kind]) == 0;
        uint64_t best_ns = UINT64_MAX;

        for (int i = 0; i < rounds; i++) {
            best_ns = smaller(best_ns, round_ns(kind));
        }
        if (rounds > 0) {
            printf("%-13s %8.3f us\n",
                   names[kind],
                   (double)best_ns / COUNT / 1000);
        }
    }
    return 0;
}
