/* SPDX-License-Identifier: Apache-2.0 */
/* The supervisor is a socket of the test's, the shard a mailbox. */
#include "src/io/server/server_supervisor.h"

#include "src/io/os/supervisor.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct world {
    uv_loop_t loop;
    struct mailbox mailbox;
    struct server_shards shards;
    struct server_supervisor supervisor;
    unsigned asked;
    int fd;
    char heard[200];
};

static void on_mail(void *context)
{
    struct world *w = context;
    const struct mail *mail;
    size_t count = mailbox_take(&w->mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        tap_equal(mail[i].kind, MAIL_ALIVE);
        w->asked++;
    }
}

/* A name that is in no directory, and goes with the socket. */
static void begin(struct world *w, const char *watchdog_us)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    socklen_t len = sizeof(at);
    char name[sizeof(at.sun_path) + 1] = "@";

    *w = (struct world){.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)};
    tap_equal(bind(w->fd, (struct sockaddr *)&at, sizeof(sa_family_t)), 0);
    tap_equal(getsockname(w->fd, (struct sockaddr *)&at, &len), 0);
    memcpy(name + 1,
           at.sun_path + 1,
           len - offsetof(struct sockaddr_un, sun_path) - 1);
    setenv("NOTIFY_SOCKET", name, 1);
    setenv("WATCHDOG_USEC", watchdog_us, 1);
    unsetenv("WATCHDOG_PID");
    tap_equal(uv_loop_init(&w->loop), 0);
    tap_equal(mailbox_init(&w->mailbox, &w->loop, on_mail, w), 0);
    w->shards.count = 1;
    w->shards.mailboxes[0] = &w->mailbox;
    server_supervisor_init(&w->supervisor, &w->loop, &w->shards);
}

static void end(struct world *w)
{
    server_supervisor_close(&w->supervisor);
    mailbox_close(&w->mailbox);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    mailbox_done(&w->mailbox);
    tap_equal(uv_loop_close(&w->loop), 0);
    close(w->fd);
}

/* The next datagram, or "" when there is none. */
static const char *heard(struct world *w)
{
    ssize_t len = recv(w->fd, w->heard, sizeof(w->heard) - 1, 0);

    w->heard[len > 0 ? len : 0] = '\0';
    return w->heard;
}

#define hears(w, wanted) tap_equal_text(bytes_text(heard(w)), wanted)

TAP_CASE(a_node_lives_once_its_shards_have_answered)
{
    struct world w;

    begin(&w, "4000");
    server_supervisor_ready(&w.supervisor);
    hears(&w, "READY=1");
    while (w.asked == 0) {
        uv_run(&w.loop, UV_RUN_ONCE);
    }
    usleep(10000);
    uv_run(&w.loop, UV_RUN_NOWAIT);
    tap_equal(w.asked, 1);
    hears(&w, "");
    server_supervisor_alive(&w.supervisor);
    hears(&w, "WATCHDOG=1");
    while (w.asked == 1) {
        uv_run(&w.loop, UV_RUN_ONCE);
    }
    hears(&w, "");
    end(&w);
}

TAP_CASE(a_node_that_stops_lives_without_its_shards)
{
    struct world w;

    begin(&w, "4000");
    server_supervisor_ready(&w.supervisor);
    hears(&w, "READY=1");
    server_supervisor_stopping(&w.supervisor, 1500);
    hears(&w, "STOPPING=1\nEXTEND_TIMEOUT_USEC=1500000");
    uv_run(&w.loop, UV_RUN_ONCE);
    hears(&w, "WATCHDOG=1");
    tap_equal(w.asked, 0);
    end(&w);
}

TAP_CASE(who_does_not_wait_for_a_sign_of_life_gets_none)
{
    struct world w;

    begin(&w, "4000");
    setenv("WATCHDOG_PID", "1", 1);
    server_supervisor_ready(&w.supervisor);
    hears(&w, "READY=1");
    tap_check(!uv_is_active((const uv_handle_t *)&w.supervisor.timer));
    end(&w);
}

TAP_CASE(a_socket_that_nobody_reads_does_no_harm)
{
    struct world w;

    begin(&w, "0");
    close(w.fd);
    server_supervisor_ready(&w.supervisor);
    w.fd = -1;
    unsetenv("NOTIFY_SOCKET");
    server_supervisor_ready(&w.supervisor);
    end(&w);
}

/* Returns the number of datagrams that fill the socket. */
static unsigned fill(void)
{
    unsigned count = 0;

    while (supervisor_tell("STATUS=busy")) {
        count++;
    }
    return count;
}

static void hears_in_time(struct world *w, const char *start)
{
    while (heard(w)[0] == '\0') {
        uv_run(&w->loop, UV_RUN_ONCE);
    }
    tap_check(bytes_starts_with(bytes_text(w->heard), bytes_text(start)));
}

TAP_CASE(messages_that_find_the_socket_full_come_later_and_in_order)
{
    struct world w;
    unsigned count;

    begin(&w, "0");
    count = fill();
    server_supervisor_ready(&w.supervisor);
    server_supervisor_reloading(&w.supervisor);
    server_supervisor_reloaded(&w.supervisor);
    w.supervisor.awaited = 1;
    server_supervisor_alive(&w.supervisor);
    server_supervisor_stopping(&w.supervisor, 1500);
    while (count-- > 0) {
        hears(&w, "STATUS=busy");
    }
    hears_in_time(&w, "READY=1");
    hears_in_time(&w, "RELOADING=1\nMONOTONIC_USEC=");
    hears_in_time(&w, "READY=1");
    hears_in_time(&w, "STOPPING=1\nEXTEND_TIMEOUT_USEC=1500000");
    hears_in_time(&w, "WATCHDOG=1");
    hears(&w, "");
    end(&w);
}

TAP_CASE(a_reload_during_the_start_or_the_stop_does_not_claim_readiness)
{
    struct world w;

    begin(&w, "0");
    server_supervisor_reloading(&w.supervisor);
    server_supervisor_reloaded(&w.supervisor);
    hears(&w, "");
    server_supervisor_ready(&w.supervisor);
    hears(&w, "READY=1");
    server_supervisor_stopping(&w.supervisor, 1);
    hears(&w, "STOPPING=1\nEXTEND_TIMEOUT_USEC=1000");
    server_supervisor_reloading(&w.supervisor);
    server_supervisor_reloaded(&w.supervisor);
    hears(&w, "");
    end(&w);
}

TAP_MAIN()
