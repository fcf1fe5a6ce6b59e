/* SPDX-License-Identifier: Apache-2.0 */
/* Sockets are polled (poller.h) and read and written directly: a uv_tcp_t is
 * large, and uv_write() holds on to buffers that the owner wants to own. */
#include "src/io/net/stream.h"

#include "base/check.h"
#include "base/container/list.h"
#include "base/rc.h"
#include "proto/proxy/proxy_preface.h"
#include "src/io/net/socket_option.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define PLAIN_BYTES (64 * 1024)

static _Thread_local uint8_t input[STREAM_READ_BYTES_MAX];
static _Thread_local uint8_t plain_input[PLAIN_BYTES];
static _Thread_local uint8_t cipher_output[STREAM_CIPHER_BYTES_MAX];

/* Whether there is something to do once the kernel takes bytes. */
static bool awaits_room(const struct stream *s)
{
    return s->connecting || s->blocked || s->error != 0 ||
           (s->tls != NULL && tls_unsent(s->tls)->len > 0);
}

/* An accepted stream is polled by edges, so it need not leave the poller while
 * it is shelved. That ends for good as soon as input could go unreported. */
static void set_poll(struct stream *s)
{
    bool read = s->reading && !s->connecting && !s->peer_done;
    unsigned events =
        (read ? POLLER_READ : 0U) | (awaits_room(s) ? POLLER_WRITE : 0U);

    if (events != (s->shelved ? 0 : POLLER_READ)) {
        s->edge = false;
    }
    events = s->dead ? 0 : s->edge ? POLLER_READ | POLLER_EDGE : events;
    if (!s->closed && events != s->entry.events) {
        check(poller_wait_for(&s->entry, events) == 0);
    }
}

static void fail(struct stream *s, int rc, int error)
{
    s->error = error != 0 ? error : ECONNRESET;
    s->dead = true;
    s->events->ended(s, rc);
}

static void peer_done(struct stream *s)
{
    s->peer_done = true;
    s->events->ended(s, RC_CLOSED);
}

static size_t send_some(struct stream *s, struct bytes bytes)
{
    ssize_t n = send(s->entry.fd, bytes.data, bytes.len, MSG_NOSIGNAL);

    if (n >= 0) {
        return (size_t)n;
    }
    if (errno != EAGAIN && errno != EINTR) {
        s->error = errno;
    }
    return 0;
}

/* What was encrypted goes out first; true when all of it has. */
static bool flush_cipher(struct stream *s)
{
    struct buffer *cipher = tls_unsent(s->tls);

    tls_pull(s->tls, cipher);
    while (cipher->len > 0) {
        size_t sent = send_some(s, buffer_view(cipher));

        if (sent == 0) {
            return false;
        }
        buffer_consume(cipher, sent);
        tls_pull(s->tls, cipher);
    }
    buffer_done(cipher);
    return true;
}

/* Encrypts the start of `bytes` and sends it; returns how much that was. Only
 * ciphertext that the kernel does not take is copied to the connection. */
static size_t send_records(struct stream *s, struct bytes bytes)
{
    struct buffer cipher = {.data = cipher_output,
                            .capacity = sizeof(cipher_output),
                            .cap = sizeof(cipher_output)};
    size_t taken, sent;

    if (tls_send(s->tls, bytes, &cipher, &taken) != 0) {
        s->error = EPROTO;
        return 0;
    }
    sent = send_some(s, buffer_view(&cipher));
    if (sent < cipher.len) {
        buffer_append(tls_unsent(s->tls),
                      bytes_from(buffer_view(&cipher), sent));
    }
    return taken;
}

/* While ciphertext waits here, the last encrypted byte is not reported as
 * taken. Otherwise the owner would consider its output sent, and might close.
 */
static size_t send_tls(struct stream *s, struct bytes bytes)
{
    size_t total = s->withheld ? 1 : 0;

    while (total < bytes.len && s->error == 0 &&
           (tls_unsent(s->tls)->len == 0 || flush_cipher(s))) {
        total += send_records(s, bytes_from(bytes, total));
    }
    s->withheld = total > 0 && tls_unsent(s->tls)->len > 0;
    return s->withheld ? total - 1 : total;
}

size_t stream_send(struct stream *s, struct bytes bytes)
{
    size_t taken = 0;

    check(!s->closed && !s->opening);
    if (bytes.len > 0 && s->error == 0) {
        taken = s->tls != NULL ? send_tls(s, bytes) : send_some(s, bytes);
    }
    if (s->error != 0) {
        taken = bytes.len;
    }
    s->blocked = taken < bytes.len;
    if (awaits_room(s)) {
        set_poll(s);
    }
    return taken;
}

static void open_done(struct stream *s)
{
    s->opening = false;
    s->events->opened(s);
}

/* Decrypt and pass on, a buffer at a time. */
static void receive_tls(struct stream *s, struct bytes cipher)
{
    struct buffer plain = {.data = plain_input,
                           .capacity = sizeof(plain_input),
                           .cap = sizeof(plain_input)};
    size_t used;
    int rc;

    do {
        buffer_clear(&plain);
        rc = tls_receive(s->tls, cipher, &plain, &used);
        cipher = bytes_from(cipher, used);
        if (s->opening && tls_handshake_done(s->tls)) {
            open_done(s);
        }
        if (plain.len > 0 && !s->closed) {
            s->events->received(s, buffer_view(&plain));
        }
    } while (rc == 0 && !s->closed && cipher.len > 0 &&
             (used > 0 || plain.len > 0));
    if (s->closed) {
        return;
    }
    (void)flush_cipher(s);
    if (rc == RC_MALFORMED) {
        fail(s, rc, EPROTO);
    } else if (rc != 0) {
        peer_done(s);
    }
}

/* It is left with the kernel until it is whole, which wakes us for more of it,
 * or for the end. */
static void receive_preface(struct stream *s)
{
    ssize_t n = recv(s->entry.fd, input, PROXY_PREFACE_BYTES_MAX, MSG_PEEK);
    struct proxy_preface preface;
    int wanted;
    int rc;

    s->edge = false;
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    rc = n < s->preface_min
             ? RC_CLOSED
             : proxy_preface_parse(bytes_of(input, (size_t)n), &preface);
    wanted = rc == RC_AGAIN ? (int)n + 1 : 1;
    if (wanted != s->preface_min) {
        socket_option_set(s->entry.fd, SOL_SOCKET, SO_RCVLOWAT, wanted);
    }
    if (rc == RC_AGAIN) {
        s->preface_min = (uint16_t)wanted;
    } else if (rc != 0 || recv(s->entry.fd, input, preface.len, 0) !=
                              (ssize_t)preface.len) {
        fail(s, RC_IO, EPROTO);
    } else {
        s->preface_min = 0;
        if (preface.relayed) {
            s->events->relayed(s, &preface.source);
        }
    }
}

static void receive(struct stream *s)
{
    ssize_t n = recv(s->entry.fd, input, s->events->read_bytes, 0);

    if (n <= 0 || (size_t)n == s->events->read_bytes) {
        s->edge = false; /* more may be waiting */
    }
    if (n > 0 && s->tls != NULL) {
        receive_tls(s, bytes_of(input, (size_t)n));
    } else if (n > 0) {
        s->events->received(s, bytes_of(input, (size_t)n));
    } else if (n == 0) {
        peer_done(s);
    } else if (errno != EAGAIN && errno != EINTR) {
        fail(s, RC_IO, errno);
    }
}

static void finish_shut(struct stream *s)
{
    s->shutting = false;
    (void)shutdown(s->entry.fd, SHUT_WR);
}

static void write_on(struct stream *s)
{
    if (s->tls != NULL && !flush_cipher(s)) {
        return;
    }
    if (s->shutting) {
        finish_shut(s);
    }
    if (s->blocked) {
        s->blocked = false;
        s->events->writable(s);
    }
}

/* What the system says has become of the connection. */
static int find_error(const struct stream *s)
{
    socklen_t len = sizeof(int);
    int error = 0;

    return getsockopt(s->entry.fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0
               ? error
               : errno;
}

static void finish_connect(struct stream *s)
{
    int error = find_error(s);

    if (error != 0) {
        fail(s, RC_IO, error);
        return;
    }
    s->connecting = false;
    if (s->tls == NULL) {
        open_done(s);
    } else {
        (void)flush_cipher(s);
    }
}

/* What came before the connection broke is read first. */
static void read_on(struct stream *s, bool broken)
{
    bool wants = !s->peer_done &&
                 (s->events->wants_read == NULL || s->events->wants_read(s));

    if (wants && s->preface_min > 0) {
        receive_preface(s);
    } else if (wants) {
        receive(s);
    } else if (broken) {
        fail(s, RC_IO, find_error(s));
    } else {
        s->reading = false;
    }
}

static void on_ready(struct poller_entry *e, unsigned events)
{
    struct stream *s = list_entry(e, struct stream, entry);
    /* A shelved stream learns of an error after its input has been read. */
    bool broken = events == POLLER_ERROR && (s->reading || !s->edge);

    if (events != POLLER_READ) {
        s->edge = false;
    }
    if (s->connecting) {
        finish_connect(s);
        set_poll(s);
        return;
    }
    if ((events & POLLER_WRITE) != 0 && s->error == 0) {
        write_on(s);
    }
    if (s->closed) {
        return;
    }
    if (s->error != 0) {
        fail(s, RC_IO, s->error);
    } else if (broken || (s->reading && (events & POLLER_READ) != 0)) {
        read_on(s, broken);
    }
    set_poll(s);
}

static void on_closed(struct poller_entry *e)
{
    struct stream *s = list_entry(e, struct stream, entry);

    tls_free(s->tls);
    s->events->closed(s);
}

/* 0, or an errno; the descriptor is then closed. */
static int begin(struct stream *s,
                 uv_loop_t *loop,
                 int fd,
                 const struct stream_events *events,
                 unsigned first)
{
    static const struct poller_calls calls = {on_ready, on_closed};
    int error;

    check(events->read_bytes > 0);
    check(events->read_bytes <= STREAM_READ_BYTES_MAX);
    *s = (struct stream){.events = events, .edge = (first & POLLER_EDGE) != 0};
    error = poller_open(&s->entry, loop, fd, first, &calls);
    if (error != 0) {
        close(fd);
    }
    return error;
}

static void send_at_once(int fd)
{
    socket_option_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
}

bool stream_adopt(struct stream *s,
                  uv_loop_t *loop,
                  int fd,
                  const struct stream_events *events)
{
    return begin(s, loop, fd, events, POLLER_READ | POLLER_EDGE) == 0;
}

bool stream_accept(struct stream *s,
                   uv_loop_t *loop,
                   int fd,
                   const struct stream_events *events)
{
    send_at_once(fd);
    return stream_adopt(s, loop, fd, events);
}

int stream_connect(struct stream *s,
                   uv_loop_t *loop,
                   const struct sockaddr *to,
                   socklen_t to_len,
                   const struct stream_events *events)
{
    int fd =
        socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int error;

    if (fd < 0) {
        return errno;
    }
    if (connect(fd, to, to_len) != 0 && errno != EINPROGRESS) {
        error = errno;
        close(fd);
        return error;
    }
    send_at_once(fd);
    error = begin(s, loop, fd, events, POLLER_WRITE);
    if (error == 0) {
        s->connecting = s->opening = s->reading = true;
    }
    return error;
}

void stream_expect_preface(struct stream *s)
{
    s->preface_min = 1;
}

void stream_encrypt(struct stream *s,
                    struct tls_context *context,
                    const char *host)
{
    s->tls = tls_new(context, host);
    buffer_init(tls_unsent(s->tls), STREAM_CIPHER_BYTES_MAX);
}

void stream_read(struct stream *s, bool read)
{
    s->reading = read;
    set_poll(s);
}

void stream_read_now(struct stream *s)
{
    s->reading = true;
    if (!s->dead) {
        on_ready(&s->entry, POLLER_READ);
    }
}

void stream_shut(struct stream *s)
{
    if (s->tls != NULL) {
        tls_close(s->tls);
        s->shutting = !flush_cipher(s);
    }
    if (!s->shutting) {
        finish_shut(s);
    }
    set_poll(s);
}

void stream_close(struct stream *s)
{
    check(!s->closed);
    s->closed = true;
    poller_close(&s->entry);
}
