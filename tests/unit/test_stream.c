/* SPDX-License-Identifier: Apache-2.0 */
/* src/io/net/stream: two ends on one loop, and what each is told. */
#include "src/io/net/stream.h"

#include "tests/lib/peer.h"
#include "tests/lib/tap.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <unistd.h>

#define BLOCK_BYTES (1024 * 1024)

struct end {
    struct stream stream;
    struct buffer received;
    bool opened;
    bool arrived;
    bool writable;
    bool ended;
    int ended_rc;
    bool closed;
    bool deaf;          /* wants nothing */
    struct end *victim; /* is closed when this one receives */
};

static uv_loop_t loop;
static struct end ours;
static struct end theirs;

static struct end *end_of(struct stream *s)
{
    return (struct end *)(void *)s;
}

static void on_opened(struct stream *s)
{
    end_of(s)->opened = true;
}

static void on_received(struct stream *s, struct bytes bytes)
{
    buffer_append(&end_of(s)->received, bytes);
    end_of(s)->arrived = true;
    if (end_of(s)->victim != NULL) {
        stream_close(&end_of(s)->victim->stream);
    }
}

static bool wants_read(struct stream *s)
{
    return !end_of(s)->deaf;
}

static void on_writable(struct stream *s)
{
    end_of(s)->writable = true;
}

static void on_ended(struct stream *s, int rc)
{
    end_of(s)->ended = true;
    end_of(s)->ended_rc = rc;
}

static void on_closed(struct stream *s)
{
    end_of(s)->closed = true;
}

static const struct stream_events events = {
    .read_bytes = STREAM_READ_BYTES_MAX,
    .opened = on_opened,
    .received = on_received,
    .wants_read = wants_read,
    .writable = on_writable,
    .ended = on_ended,
    .closed = on_closed,
};

/* `ours` connects to `theirs`. */
static void begin(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(at);
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    ours = theirs = (struct end){0};
    buffer_init(&ours.received, PEER_BYTES_MAX);
    buffer_init(&theirs.received, PEER_BYTES_MAX);
    tap_equal(uv_loop_init(&loop), 0);
    tap_equal(bind(listener, (struct sockaddr *)&at, len), 0);
    tap_equal(listen(listener, 1), 0);
    tap_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
    tap_equal(stream_connect(
                  &ours.stream, &loop, (struct sockaddr *)&at, len, &events),
              0);
    tap_check(peer_await(&loop, &ours.opened));
    tap_check(stream_accept(&theirs.stream,
                            &loop,
                            accept4(listener, NULL, NULL, SOCK_NONBLOCK),
                            &events));
    stream_read(&theirs.stream, true);
    close(listener);
}

static void close_end(struct end *end)
{
    if (!end->stream.closed) {
        stream_close(&end->stream);
    }
}

static void end_both(void)
{
    close_end(&ours);
    close_end(&theirs);
    peer_end_loop(&loop);
    tap_check(ours.closed && theirs.closed);
    buffer_done(&ours.received);
    buffer_done(&theirs.received);
}

/* Send until the kernel takes no more; how much it took. */
static size_t fill(struct end *end)
{
    static uint8_t block[BLOCK_BYTES];
    size_t all = 0;
    size_t taken;

    do {
        taken = stream_send(&end->stream, bytes_of(block, sizeof(block)));
        all += taken;
    } while (taken == sizeof(block));
    return all;
}

TAP_CASE(what_one_end_sends_the_other_receives)
{
    begin();
    tap_equal(stream_send(&ours.stream, bytes_text("ping")), 4);
    tap_check(peer_await(&loop, &theirs.arrived));
    tap_equal_text(buffer_view(&theirs.received), "ping");
    end_both();
}

TAP_CASE(who_took_less_than_all_says_when_there_is_room)
{
    size_t sent;

    begin();
    theirs.deaf = true;
    sent = fill(&ours);
    tap_check(!ours.writable);
    theirs.deaf = false;
    stream_read(&theirs.stream, true);
    tap_check(peer_await(&loop, &ours.writable));
    while (theirs.received.len < sent) {
        theirs.arrived = false;
        tap_check(peer_await(&loop, &theirs.arrived));
    }
    tap_equal(theirs.received.len, sent);
    end_both();
}

static void turn_a_few_times(void)
{
    for (int i = 0; i < 10; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
}

TAP_CASE(nothing_is_read_for_who_wants_nothing_until_he_asks)
{
    begin();
    theirs.deaf = true;
    (void)stream_send(&ours.stream, bytes_text("later"));
    turn_a_few_times();
    tap_check(!theirs.arrived);
    theirs.deaf = false;
    stream_read(&theirs.stream, true);
    tap_check(peer_await(&loop, &theirs.arrived));
    end_both();
}

static void shelve_theirs(const char *input)
{
    theirs.stream.shelved = theirs.deaf = true;
    (void)stream_send(&ours.stream, bytes_text(input));
    turn_a_few_times();
}

static void unshelve_theirs(void)
{
    theirs.stream.shelved = theirs.deaf = false;
    stream_read_now(&theirs.stream);
}

TAP_CASE(a_shelved_stream_stays_in_the_poller)
{
    unsigned before;

    begin();
    before = theirs.stream.entry.events;
    shelve_theirs("a");
    tap_check(!theirs.arrived);
    tap_equal(theirs.stream.entry.events, before);
    unshelve_theirs();
    tap_equal(theirs.stream.entry.events, before);
    theirs.arrived = false;
    (void)stream_send(&ours.stream, bytes_text("b"));
    tap_check(peer_await(&loop, &theirs.arrived));
    tap_equal_text(buffer_view(&theirs.received), "ab");
    end_both();
}

TAP_CASE(an_end_that_came_while_it_was_shelved_is_reported)
{
    begin();
    shelve_theirs("last words");
    stream_shut(&ours.stream);
    turn_a_few_times();
    unshelve_theirs();
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal_text(buffer_view(&theirs.received), "last words");
    end_both();
}

TAP_CASE(an_end_that_comes_with_input_is_reported)
{
    begin();
    (void)stream_send(&ours.stream, bytes_text("last words"));
    stream_shut(&ours.stream);
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal_text(buffer_view(&theirs.received), "last words");
    end_both();
}

TAP_CASE(input_that_one_read_leaves_behind_is_read_too)
{
    struct stream_events small = events;

    begin();
    small.read_bytes = 2;
    theirs.stream.events = &small;
    (void)stream_send(&ours.stream, bytes_text("abcde"));
    turn_a_few_times();
    tap_equal_text(buffer_view(&theirs.received), "abcde");
    end_both();
}

TAP_CASE(input_behind_urgent_data_is_read_too)
{
    begin();
    tap_equal(send(ours.stream.entry.fd, "ab!", 3, MSG_OOB), 3);
    (void)stream_send(&ours.stream, bytes_text("cd"));
    turn_a_few_times();
    tap_equal_text(buffer_view(&theirs.received), "abcd");
    end_both();
}

TAP_CASE(who_has_said_all_can_still_be_answered)
{
    begin();
    stream_shut(&ours.stream);
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal(theirs.ended_rc, RC_CLOSED);
    tap_equal(stream_send(&theirs.stream, bytes_text("bye")), 3);
    tap_check(peer_await(&loop, &ours.arrived));
    tap_equal_text(buffer_view(&ours.received), "bye");
    end_both();
}

/* Ends the connection so that the other end's system says that it broke. */
static void reset(struct end *end)
{
    const struct linger at_once = {.l_onoff = 1, .l_linger = 0};

    tap_equal(setsockopt(end->stream.entry.fd,
                         SOL_SOCKET,
                         SO_LINGER,
                         &at_once,
                         sizeof(at_once)),
              0);
    stream_close(&end->stream);
}

TAP_CASE(what_came_before_a_reset_is_read_first)
{
    begin();
    (void)stream_send(&ours.stream, bytes_text("last words"));
    reset(&ours);
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal_text(buffer_view(&theirs.received), "last words");
    tap_equal(theirs.ended_rc, RC_IO);
    tap_equal(theirs.stream.error, ECONNRESET);
    end_both();
}

TAP_CASE(what_a_shelved_stream_got_before_a_reset_is_read_first)
{
    begin();
    shelve_theirs("last words");
    reset(&ours);
    turn_a_few_times();
    unshelve_theirs();
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal_text(buffer_view(&theirs.received), "last words");
    end_both();
}

TAP_CASE(a_reset_ends_also_who_does_not_read)
{
    begin();
    theirs.deaf = true;
    (void)stream_send(&ours.stream, bytes_text("unread"));
    reset(&ours);
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal(theirs.ended_rc, RC_IO);
    tap_check(!theirs.arrived);
    end_both();
}

TAP_CASE(what_is_sent_to_nobody_is_taken_and_the_end_is_an_event)
{
    begin();
    reset(&ours);
    tap_equal(stream_send(&theirs.stream, bytes_text("hello?")), 6);
    tap_check(!theirs.ended);
    tap_check(peer_await(&loop, &theirs.ended));
    tap_equal(theirs.ended_rc, RC_IO);
    end_both();
}

TAP_CASE(who_has_an_event_may_close)
{
    begin();
    (void)stream_send(&ours.stream, bytes_text("x"));
    tap_check(peer_await(&loop, &theirs.arrived));
    stream_close(&theirs.stream);
    tap_check(peer_await(&loop, &theirs.closed));
    tap_check(peer_await(&loop, &ours.ended));
    end_both();
}

TAP_CASE(a_stream_closed_by_another_gets_no_event_of_the_same_turn)
{
    begin();
    ours.victim = &theirs;
    theirs.victim = &ours;
    (void)stream_send(&ours.stream, bytes_text("x"));
    (void)stream_send(&theirs.stream, bytes_text("y"));
    while (!ours.closed && !theirs.closed) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    tap_check(ours.arrived != theirs.arrived);
    end_both();
}

TAP_CASE(only_streams_that_wait_for_something_keep_the_loop_running)
{
    begin();
    stream_read(&ours.stream, false);
    tap_check(uv_loop_alive(&loop) != 0);
    stream_read(&theirs.stream, false);
    tap_equal(uv_loop_alive(&loop), 0);
    stream_read(&ours.stream, true);
    tap_check(uv_loop_alive(&loop) != 0);
    end_both();
}

TAP_CASE(what_cannot_be_connected_to_says_so_at_once_or_later)
{
    struct sockaddr_in nowhere = {.sin_family = AF_INET,
                                  .sin_port = htons(peer_closed_port()),
                                  .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct stream stream;

    /* A truncated address makes connect() fail at once. */
    begin();
    tap_check(stream_connect(&stream,
                             &loop,
                             (struct sockaddr *)&nowhere,
                             sizeof(nowhere.sin_family),
                             &events) != 0);
    end_both();

    begin();
    close_end(&ours);
    tap_check(peer_await(&loop, &ours.closed));
    ours = (struct end){0};
    tap_equal(stream_connect(&ours.stream,
                             &loop,
                             (struct sockaddr *)&nowhere,
                             sizeof(nowhere),
                             &events),
              0);
    tap_check(peer_await(&loop, &ours.ended));
    tap_equal(ours.stream.error, ECONNREFUSED);
    tap_check(!ours.opened);
    end_both();
}

TAP_MAIN()
