/* SPDX-License-Identifier: Apache-2.0 */
/* Each mode has its own idea of what is usual. */
#include "src/cli/bench/bench_settings.h"

#include "proto/appsync/replay_request.h"
#include "src/cli/args/option_number.h"
#include "src/cli/bench/bench_event.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define CHANNELS_MAX 100000
#define RATE_MAX 1000000
#define SECONDS_MAX 86400

/* How many connections there are is asked by the word that fits the mode. */
static const struct {
    const char *name;
    const char *connections;
    struct bench_settings initial;
} modes[] = {
    [BENCH_SETTINGS_FANOUT] = {"fanout",
                               "subscribers",
                               {.connections = 1000,
                                .channels = 1,
                                .window = 16}},
    [BENCH_SETTINGS_PUBLISH] = {"publish",
                                "publishers",
                                {.connections = 50,
                                 .channels = 100,
                                 .window = 1}},
    [BENCH_SETTINGS_IDLE] = {"idle",
                             "connections",
                             {.connections = 10000,
                              .channels = 1,
                              .window = 1}},
    [BENCH_SETTINGS_REPLAY] =
        {"replay",
         "subscribers",
         {.connections = 10, .channels = 1, .window = 64, .events = 100000}},
};

#define MODE_COUNT (sizeof(modes) / sizeof(modes[0]))

const char *bench_settings_mode_name(enum bench_settings_mode mode)
{
    return modes[mode].name;
}

/* An option given in a mode in which it means nothing is a mistake. */
static int misplaced(const struct options *o, enum bench_settings_mode mode)
{
    static const struct {
        const char *name;
        enum bench_settings_mode mode;
        enum bench_settings_mode also;
    } only[] = {
        {"subscribers", BENCH_SETTINGS_FANOUT, BENCH_SETTINGS_REPLAY},
        {"events", BENCH_SETTINGS_REPLAY, BENCH_SETTINGS_REPLAY},
        {"rate", BENCH_SETTINGS_FANOUT, BENCH_SETTINGS_FANOUT},
        {"publishers", BENCH_SETTINGS_PUBLISH, BENCH_SETTINGS_PUBLISH},
        {"channels", BENCH_SETTINGS_PUBLISH, BENCH_SETTINGS_PUBLISH},
        {"subscribed", BENCH_SETTINGS_PUBLISH, BENCH_SETTINGS_PUBLISH},
        {"connections", BENCH_SETTINGS_IDLE, BENCH_SETTINGS_IDLE},
    };

    for (size_t i = 0; i < sizeof(only) / sizeof(only[0]); i++) {
        if (only[i].mode != mode && only[i].also != mode &&
            options_has(o, only[i].name)) {
            return options_complain(o->command,
                                    "--%s applies to '%s', not to '%s'",
                                    only[i].name,
                                    modes[only[i].mode].name,
                                    modes[mode].name);
        }
    }
    return 0;
}

static bool take_numbers(const struct options *o, struct bench_settings *s)
{
    return option_number(o,
                         modes[s->mode].connections,
                         1,
                         BENCH_SETTINGS_CONNECTIONS_MAX,
                         &s->connections) &&
           option_number(o, "channels", 1, CHANNELS_MAX, &s->channels) &&
           option_number(
               o, "window", 1, BENCH_SETTINGS_WINDOW_MAX, &s->window) &&
           option_number(o, "rate", 1, RATE_MAX, &s->rate) &&
           option_number(o, "events", 1, REPLAY_LAST_MAX, &s->events) &&
           option_number(o,
                         "size",
                         BENCH_EVENT_BYTES_MIN,
                         BENCH_EVENT_BYTES_MAX,
                         &s->size) &&
           option_number(o, "seconds", 1, SECONDS_MAX, &s->seconds) &&
           option_number(o, "warmup", 0, SECONDS_MAX, &s->warmup) &&
           option_number(o, "server-pid", 1, INT32_MAX, &s->server_pid);
}

static int take_transport(const struct options *o, struct bench_settings *s)
{
    static const char *const names[] = {
        [BENCH_SETTINGS_HTTP] = "http",
        [BENCH_SETTINGS_WS] = "ws",
        [BENCH_SETTINGS_NCHAN] = "nchan",
    };
    const char *name = options_value(o, "transport");

    if (name == NULL) {
        return 0;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(names[i], name) == 0) {
            s->transport = (enum bench_settings_transport)i;
            return 0;
        }
    }
    return options_complain(
        o->command, "--transport must be http, ws or nchan, not '%s'", name);
}

/* Channels that no run before had, unless they are named: a namespace may begin
 * each subscription with the last events. */
static int take_channel(const struct options *o, struct bench_settings *s)
{
    const char *channel = options_value(o, "channel");

    if (channel == NULL) {
        (void)snprintf(s->channel,
                       sizeof(s->channel),
                       "/default/bench-%08" PRIx32,
                       randombytes_random());
        return 0;
    }
    if (strlen(channel) > BENCH_CHANNEL_PREFIX_BYTES_MAX) {
        return options_complain(o->command,
                                "--channel is longer than %d characters",
                                BENCH_CHANNEL_PREFIX_BYTES_MAX);
    }
    memcpy(s->channel, channel, strlen(channel) + 1);
    return 0;
}

int bench_settings_read(const struct options *o, struct bench_settings *ret)
{
    size_t mode = 0;
    int status;

    while (mode < MODE_COUNT && strcmp(modes[mode].name, o->operands[0]) != 0) {
        mode++;
    }
    if (mode == MODE_COUNT) {
        return options_complain(
            o->command,
            "unknown benchmark '%s': use fanout, publish, idle or replay",
            o->operands[0]);
    }
    *ret = modes[mode].initial;
    ret->mode = (enum bench_settings_mode)mode;
    ret->size = 128;
    ret->seconds = 5;
    ret->warmup = 1;
    ret->subscribed = options_has(o, "subscribed");
    ret->json = options_has(o, "json");
    status = misplaced(o, ret->mode);
    if (status == 0) {
        status = take_transport(o, ret);
    }
    if (status == 0) {
        status = take_channel(o, ret);
    }
    return status != 0 ? status : take_numbers(o, ret) ? 0 : OPTIONS_EXIT_USAGE;
}
