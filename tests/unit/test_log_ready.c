/* SPDX-License-Identifier: Apache-2.0 */
/* A start waits for the events that can become visible, for a limited time. */
#include "src/io/log/log_ready.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#define TWO_COPIES UINT64_C(0x10001)
#define THREE_COPIES UINT64_C(0x10002)

static struct {
    struct log *log;
    struct log_visible visible;
    struct log_ready ready;
    struct mailbox mailbox;
    uv_loop_t loop;
} n;

static void on_mail(void *context)
{
    (void)context; /* the cases take the mail themselves */
}

static void show(uint64_t origin, uint64_t sequence)
{
    (void)vector_raise(&n.visible.vector, origin, sequence);
    log_visible_set(n.log, &n.visible);
}

/* At the time 0, with one pending event of each origin. */
static void begin(size_t reach)
{
    memset(&n, 0, sizeof(n));
    n.log = fixture_open(fixture_dir());
    tap_equal(uv_loop_init(&n.loop), 0);
    tap_equal(mailbox_init(&n.mailbox, &n.loop, on_mail, NULL), 0);
    fixture_put_of(n.log, TWO_COPIES, 0, 1, 30);
    fixture_put_of(n.log, THREE_COPIES, 0, 1, 30);
    log_visible_set(n.log, &n.visible);
    n.ready.reach = reach;
    log_ready_begin(&n.ready, n.log, &n.mailbox, 0);
}

static size_t mail_at(uint64_t now_ms)
{
    const struct mail *mail;

    log_ready_step(&n.ready, n.log, now_ms);
    return mailbox_take(&n.mailbox, &mail);
}

static void end(void)
{
    mailbox_close(&n.mailbox);
    uv_run(&n.loop, UV_RUN_DEFAULT);
    mailbox_done(&n.mailbox);
    tap_equal(uv_loop_close(&n.loop), 0);
    fixture_close(n.log);
}

TAP_CASE(the_stored_events_are_awaited_and_later_ones_are_not)
{
    begin(3);
    fixture_put_of(n.log, TWO_COPIES, 1, 2, 30);
    tap_equal(mail_at(1), 0);
    show(TWO_COPIES, 1);
    tap_equal(mail_at(2), 0);
    show(THREE_COPIES, 1);
    tap_equal(mail_at(3), 1);
    tap_equal(mail_at(4), 0);
    end();
}

TAP_CASE(events_that_cannot_get_their_copies_are_not_awaited)
{
    begin(2);
    tap_equal(mail_at(1), 0);
    show(TWO_COPIES, 1);
    tap_equal(mail_at(2), 1);
    end();
}

TAP_CASE(the_loss_of_the_last_peer_ends_the_wait)
{
    begin(2);
    tap_equal(mail_at(1), 0);
    n.ready.reach = 1;
    tap_equal(mail_at(2), 1);
    end();
}

TAP_CASE(copies_that_never_come_delay_the_start_for_a_limited_time)
{
    begin(3);
    tap_equal(mail_at(LOG_READY_WAIT_MS_MAX - 1), 0);
    tap_equal(mail_at(LOG_READY_WAIT_MS_MAX), 1);
    end();
}

TAP_MAIN()
