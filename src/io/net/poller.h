/* SPDX-License-Identifier: Apache-2.0 */
/* Watches the sockets of a libuv loop through one epoll instance, which the
 * loop polls. A uv_poll_t for each socket would take 160 bytes, four system
 * calls to start and two for each change; an entry here takes 16 bytes, and one
 * call for either.
 *
 * A loop's poller exists while it has entries or is held. As with libuv's
 * handles, only entries that wait for something keep the loop running. Use a
 * poller and its entries on their loop's thread only.
 *
 * weir also reads and writes the sockets itself, because uv_write() holds on to
 * buffers. It does not send with io-uring, which saved 0 to 8 % of a send on
 * Linux 7.3 and needs an exception in the sandbox. Other kernels may gain
 * more. */
#ifndef IO_NET_POLLER_H
#define IO_NET_POLLER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

enum {
    POLLER_READ = 1,
    POLLER_WRITE = 2,
    POLLER_ERROR = 4, /* reported alone, and never asked for */

    /* With POLLER_READ: report input only once, when it arrives, or when the
     * events change. A report has this flag if a short read may leave something
     * behind, such as the end of the input. */
    POLLER_EDGE = 8,
};

struct poller;
struct poller_entry;

struct poller_calls {
    /* Some of the events that it waits for have occurred. Without POLLER_EDGE,
     * they are reported in every turn of the loop for as long as they hold. */
    void (*ready)(struct poller_entry *e, unsigned events);

    /* After poller_close(): the memory is the owner's again. */
    void (*closed)(struct poller_entry *e);
};

struct poller_entry {
    union {
        struct poller *poller;
        struct poller_entry *next_closed; /* after poller_close() */
    };
    int fd;
    uint8_t events;
};

/* While an entry is served: whether many others are ready too, or the turn has
 * used its time for input (base/step.h). */
bool poller_is_behind(const struct poller_entry *e);

/* The loop's poller, which is created if there is none. NULL, with errno: the
 * system has no descriptor for it. */
struct poller *poller_hold(uv_loop_t *loop);
void poller_release(struct poller *p);

/* Take over `fd`, which is non-blocking, and wait for `events`. Returns 0, or
 * the errno with which the system refused; `fd` is then still the caller's.
 * All entries of a loop have the same `calls`. */
int poller_open(struct poller_entry *e,
                uv_loop_t *loop,
                int fd,
                unsigned events,
                const struct poller_calls *calls);

/* Wait for these events instead of the previous ones. Returns 0, or the errno
 * with which the system refused; the entry is then unchanged. */
int poller_wait_for(struct poller_entry *e, unsigned events);

/* Close the descriptor. Only `closed` follows, at the end of the loop's turn.
 */
void poller_close(struct poller_entry *e);

/* Of an entry that is not closed. */
uv_loop_t *poller_loop(const struct poller_entry *e);

#endif
