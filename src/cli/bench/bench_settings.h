/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir bench` was asked to do. An option that means nothing in a mode is
 * refused there, so what the others leave has its default. */
#ifndef CLI_BENCH_BENCH_SETTINGS_H
#define CLI_BENCH_BENCH_SETTINGS_H

#include "src/cli/bench/bench_channel.h"
#include "src/cli/client/endpoint.h"

#define BENCH_SETTINGS_CONNECTIONS_MAX 60000 /* what a peer's ports allow */
#define BENCH_SETTINGS_WINDOW_MAX 1024

/* What is measured: src/cli/bench/bench_modes.h. */
enum bench_settings_mode {
    BENCH_SETTINGS_FANOUT,
    BENCH_SETTINGS_PUBLISH,
    BENCH_SETTINGS_IDLE,
    BENCH_SETTINGS_REPLAY,
};

/* How publishers publish. */
enum bench_settings_transport {
    BENCH_SETTINGS_HTTP,  /* POST /event */
    BENCH_SETTINGS_WS,    /* publish messages */
    BENCH_SETTINGS_NCHAN, /* POST /pub?id=CHANNEL with the bare event */
};

struct bench_settings {
    enum bench_settings_mode mode;
    enum bench_settings_transport transport;
    const struct endpoint *endpoint;
    /* Channels are this, "-" and a number. */
    char channel[BENCH_CHANNEL_PREFIX_BYTES_MAX + 1];
    uint64_t connections; /* subscribers; publishers when publishing */
    uint64_t channels;
    uint64_t window; /* outstanding: end to end, or for each publisher */
    uint64_t events; /* of the past that is replayed */
    uint64_t rate;   /* events a second; 0: as the window allows */
    uint64_t size;   /* bytes of an event */
    uint64_t seconds;
    uint64_t warmup;     /* seconds */
    uint64_t server_pid; /* 0: not known */
    bool subscribed;     /* publishing: each channel has a subscriber */
    bool json;
};

/* What the options say, but for the endpoint; returns 0, or the exit status
 * after a complaint. */
int bench_settings_read(const struct options *o, struct bench_settings *ret);

/* Whether events are published in the measured time. */
static inline bool bench_settings_measures_publishes(
    const struct bench_settings *s)
{
    return s->mode == BENCH_SETTINGS_FANOUT ||
           s->mode == BENCH_SETTINGS_PUBLISH;
}

/* As it is called on the command line. */
const char *bench_settings_mode_name(enum bench_settings_mode mode);

#endif
