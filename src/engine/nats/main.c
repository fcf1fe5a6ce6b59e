/* SPDX-License-Identifier: Apache-2.0 */
/* weir-nats: the reader or the writer for NATS JetStream. One thread holds all
 * state, and waits for the node and for nats_link. */
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_publish.h"
#include "src/engine/nats/nats_reader.h"
#include "src/engine/nats/nats_writer.h"

#include <poll.h>

#define TICK_MS 100
#define FRAMES_MAX 256 /* before responses get their turn */

/* True: more frames may be buffered. */
static bool take_frames(bool reads)
{
    struct engine_frame frame;

    for (size_t i = 0; i < FRAMES_MAX; i++) {
        if (nats_writer_full()) {
            return true;
        }
        if (!engine_program_receive(0, &frame)) {
            return false;
        }
        if (reads) {
            nats_reader_frame(&frame);
        } else {
            nats_writer_frame(&frame);
        }
    }
    return true;
}

static int tick_period_ms(void)
{
    return nats_writer_busy() ? NATS_WRITER_TICK_MS : TICK_MS;
}

static void wait_for_input(int link_fd, bool more)
{
    bool full = nats_writer_full();
    struct pollfd fds[] = {{.fd = link_fd, .events = POLLIN},
                           {.fd = ENGINE_PROGRAM_FD, .events = POLLIN}};

    (void)poll(fds, full ? 1 : 2, more && !full ? 0 : tick_period_ms());
}

int main(int argc, char **argv)
{
    const struct engine_open *open =
        engine_program_open(argc, argv, ENGINE_NATS);
    bool reads = open->topic != NULL;
    static struct nats_options options;
    uint64_t ticked_ms = 0;
    int link_fd;

    nats_options_parse(&open->settings, &options);
    link_fd = nats_call_start(&options);
    if (reads) {
        nats_reader_start(open, &options);
    } else {
        nats_writer_start(&options);
    }
    for (;;) {
        bool changed =
            nats_call_receive(reads ? nats_reader_message : natsMsg_Destroy);
        bool more = take_frames(reads);
        uint64_t now_ms = engine_program_now_ms();

        if (changed || now_ms - ticked_ms >= (uint64_t)tick_period_ms()) {
            ticked_ms = now_ms;
            nats_call_tick();
            (reads ? nats_reader_tick : nats_writer_tick)();
        }
        nats_publish_run();
        nats_call_flush();
        engine_program_flush();
        wait_for_input(link_fd, more);
    }
}
