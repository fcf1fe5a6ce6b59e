/* SPDX-License-Identifier: Apache-2.0 */
/* The load generator's connections. They go to loopback only, so TLS does not
 * verify the server. */
#include "tests/bench/load.h"

#include "base/check.h"
#include "proto/ws/ws_frame.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define READ_BYTES (256 * 1024)
#define QUOTED_BYTES_MAX 300
#define SOURCE_ADDRESSES 250
#define CODE_GOING_AWAY 1001

void load_socket_fail(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    fputs("load: ", stderr);
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    _exit(1);
}

void load_socket_unexpected(struct bytes response)
{
    load_socket_fail("unexpected response: %.*s",
                     (int)(response.len < QUOTED_BYTES_MAX ? response.len
                                                           : QUOTED_BYTES_MAX),
                     (const char *)response.data);
}

uint64_t load_socket_now_ns(void)
{
    struct timespec t;

    check(clock_gettime(CLOCK_MONOTONIC, &t) == 0);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static void watch(struct load_client *c, int operation, bool blocked)
{
    struct epoll_event event = {.events = EPOLLIN | (blocked ? EPOLLOUT : 0),
                                .data.ptr = c};

    if (operation == EPOLL_CTL_ADD || blocked != c->blocked) {
        check(epoll_ctl(c->load->epoll, operation, c->fd, &event) == 0);
    }
    c->blocked = blocked;
}

static void begin_tls(struct load_client *c)
{
    struct load *l = c->load;

    if (l->tls_context == NULL) {
        l->tls_context = SSL_CTX_new(TLS_client_method());
        check(l->tls_context != NULL);
        /* The system's configuration may prefer a much slower group than
         * browsers use, and that would hide all other costs. */
        check(SSL_CTX_set1_groups_list(l->tls_context,
                                       (char[]){"X25519:P-256"}) == 1);
        /* Chrome's first choice; OpenSSL's is AES-256. */
        check(SSL_CTX_set_ciphersuites(l->tls_context,
                                       "TLS_AES_128_GCM_SHA256") == 1);
        check(SSL_CTX_set_min_proto_version(l->tls_context, TLS1_3_VERSION));
        SSL_CTX_set_read_ahead(l->tls_context, 1);
        SSL_CTX_set_mode(l->tls_context,
                         SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                             SSL_MODE_RELEASE_BUFFERS);
    }
    c->tls = SSL_new(l->tls_context);
    check(c->tls != NULL && SSL_set_fd(c->tls, c->fd) == 1);
    SSL_set_connect_state(c->tls);
    c->awaits_greeting = l->protocol->greets_publishers &&
                         c->role == LOAD_PUBLISHER && !l->websocket;
}

/* One address has too few ephemeral ports for a crowd. */
static bool bind_source(const struct load_client *c)
{
    const struct sockaddr_in source = {
        .sin_family = AF_INET,
        .sin_addr.s_addr =
            htonl(INADDR_LOOPBACK + 1 + c->index % SOURCE_ADDRESSES)};
    const int on = 1;

    return setsockopt(
               c->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on)) ==
               0 &&
           bind(c->fd, (const void *)&source, sizeof(source)) == 0;
}

void load_socket_connect(struct load_client *c)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)c->port),
                                        .sin_addr.s_addr =
                                            htonl(INADDR_LOOPBACK)};
    /* A reset leaves no port in TIME_WAIT for the next run. */
    const struct linger reset = {.l_onoff = 1};
    const int on = 1;

    buffer_init(&c->in, LOAD_BUFFER_MAX);
    buffer_init(&c->out, LOAD_BUFFER_MAX);
    bench_frames_init(&c->frames);
    c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (c->fd < 0 ||
        setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
        setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) != 0 ||
        (c->load->protocol->reconnects && !bind_source(c)) ||
        (connect(c->fd, (const void *)&address, sizeof(address)) != 0 &&
         errno != EINPROGRESS)) {
        load_socket_fail(
            "cannot open connection %u: %s", c->index + 1, strerror(errno));
    }
    if (c->load->tls) {
        begin_tls(c);
    }
    watch(c, EPOLL_CTL_ADD, true);
}

void load_socket_close(struct load_client *c)
{
    SSL_free(c->tls);
    c->tls = NULL;
    check(close(c->fd) == 0);
    buffer_done(&c->in);
    buffer_done(&c->out);
    bench_frames_done(&c->frames);
    c->open = c->upgrading = c->websocket = c->closing = c->ended = false;
}

void load_socket_goodbye(struct load_client *c)
{
    if (!c->closing) {
        ws_frame_append_close(
            &c->out, CODE_GOING_AWAY, bytes_text(""), &c->load->mask_state);
    }
    c->closing = true;
}

bool load_socket_retries(struct load_client *c, struct bytes response)
{
    bool retries = c->load->protocol->reconnects &&
                   (bytes_starts_with(response, bytes_text("HTTP/1.1 429")) ||
                    bytes_starts_with(response, bytes_text("HTTP/1.1 5")));

    c->ended |= retries;
    return retries;
}

/* The bytes that a read or write moved; 0 if it has to wait. */
static size_t moved(struct load_client *c, ssize_t result)
{
    int error;

    if (result > 0) {
        return (size_t)result;
    }
    error = c->tls == NULL ? 0 : SSL_get_error(c->tls, (int)result);
    if (c->tls == NULL
            ? result < 0 && errno == EAGAIN
            : error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        return 0;
    }
    if (c->load->protocol->reconnects) {
        c->ended = true;
        return 0;
    }
    load_socket_fail("a connection to port %u ended: %s",
                     c->port,
                     error == SSL_ERROR_SSL ? "TLS failed"
                     : result == 0          ? "the server closed it"
                                            : strerror(errno));
}

void load_socket_flush(struct load_client *c)
{
    check(!c->out.overflowed);
    if (c->out.len > 0) {
        ssize_t n = c->tls != NULL
                        ? SSL_write(c->tls, c->out.data, (int)c->out.len)
                        : send(c->fd, c->out.data, c->out.len, 0);

        buffer_consume(&c->out, moved(c, n));
    }
    watch(c, EPOLL_CTL_MOD, c->out.len > 0);
}

void load_socket_send(struct load_client *c)
{
    struct load *l = c->load;

    if (c->websocket) {
        ws_frame_append(
            &c->out, WS_FRAME_TEXT, buffer_view(&l->message), &l->mask_state);
    } else {
        buffer_append(&c->out, buffer_view(&l->message));
    }
    buffer_clear(&l->message);
}

void load_socket_upgrade(struct load_client *c,
                         const char *path,
                         const char *fields)
{
    buffer_printf(&c->out,
                  "GET %s HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n"
                  "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                  "Sec-WebSocket-Version: 13\r\n"
                  "Sec-WebSocket-Key: d2VpciBsb2FkIGNsaWVudA==\r\n%s\r\n",
                  path,
                  c->port,
                  fields);
    c->upgrading = true;
}

static bool take_until(struct bytes *rest, const char *end, struct bytes *ret)
{
    size_t len = strlen(end);
    const uint8_t *found =
        rest->len == 0 ? NULL : memmem(rest->data, rest->len, end, len);

    if (found == NULL) {
        return false;
    }
    *ret = bytes_of(rest->data, (size_t)(found - rest->data));
    *rest = bytes_from(*rest, ret->len + len);
    return true;
}

bool load_socket_line(struct bytes *rest, struct bytes *ret)
{
    struct bytes after = *rest;

    if (!bytes_split(&after, '\n', ret) || ret->len == rest->len) {
        return false;
    }
    *ret = bytes_chomp(*ret);
    *rest = after;
    return true;
}

size_t load_socket_number(struct bytes text)
{
    size_t number = 0;

    for (size_t i = 0;
         i < text.len && text.data[i] >= '0' && text.data[i] <= '9';
         i++) {
        number = number * 10 + (size_t)(text.data[i] - '0');
    }
    return number;
}

bool load_socket_response(struct bytes *rest, struct bytes *ret_body)
{
    struct bytes after = *rest;
    struct bytes head, line, name;
    size_t length = 0;

    if (!take_until(&after, "\r\n\r\n", &head)) {
        return false;
    }
    if (!bytes_starts_with(head, bytes_text("HTTP/1.1 2"))) {
        load_socket_unexpected(*rest);
    }
    while (bytes_split(&head, '\n', &line)) {
        if (bytes_split(&line, ':', &name) &&
            bytes_equal_nocase(name, "content-length")) {
            length = load_socket_number(bytes_trim(line));
        }
    }
    if (!bytes_take(&after, length, ret_body)) {
        return false;
    }
    *rest = after;
    return true;
}

void load_socket_parse(struct load_client *c, struct bytes bytes)
{
    bool buffered = c->in.len > 0;

    if (buffered) {
        buffer_append(&c->in, bytes);
        bytes = buffer_view(&c->in);
    }
    while (bytes.len > 0 && c->load->protocol->parse(c, &bytes)) {
    }
    if (buffered) {
        buffer_consume(&c->in, c->in.len - bytes.len);
    } else if (bytes.len > 0) {
        buffer_append(&c->in, bytes);
    }
    check(!c->in.overflowed);
}

static void on_frame(void *context, unsigned opcode, struct bytes payload)
{
    struct load_client *c = context;

    if (c->closing) {
        return;
    }
    if (opcode == WS_FRAME_PING) {
        ws_frame_append(&c->out, WS_FRAME_PONG, payload, &c->load->mask_state);
    } else if (opcode == WS_FRAME_CLOSE && c->load->protocol->reconnects) {
        load_socket_goodbye(c);
    } else if (opcode == WS_FRAME_CLOSE) {
        load_socket_fail(
            "the server closed a WebSocket with code %d",
            payload.len < 2 ? 1005 : payload.data[0] << 8 | payload.data[1]);
    } else {
        c->load->protocol->on_frame(c, payload);
    }
}

/* Returns the end of `bytes` that follows the response to the upgrade. */
static struct bytes finish_upgrade(struct load_client *c, struct bytes bytes)
{
    struct bytes rest, head;

    buffer_append(&c->in, bytes);
    rest = buffer_view(&c->in);
    if (load_socket_retries(c, rest) || !take_until(&rest, "\r\n\r\n", &head)) {
        return bytes_of(NULL, 0);
    }
    if (!bytes_starts_with(head, bytes_text("HTTP/1.1 101"))) {
        load_socket_unexpected(buffer_view(&c->in));
    }
    buffer_done(&c->in);
    c->upgrading = false;
    c->websocket = true;
    c->load->protocol->on_upgrade(c);
    return bytes_from(bytes, bytes.len - rest.len);
}

/* Returns whether anything was read. */
static bool receive(struct load_client *c)
{
    static uint8_t space[READ_BYTES];
    ssize_t n = c->tls != NULL ? SSL_read(c->tls, space, sizeof(space))
                               : recv(c->fd, space, sizeof(space), 0);
    struct bytes bytes = bytes_of(space, moved(c, n));

    c->load->now_ns = load_socket_now_ns();
    if (c->upgrading) {
        bytes = finish_upgrade(c, bytes);
    }
    if (bytes.len == 0) {
        return n > 0;
    }
    if (!c->websocket) {
        load_socket_parse(c, bytes);
    } else if (bench_frames_receive(&c->frames, bytes, on_frame, c) != 0) {
        load_socket_fail("a WebSocket frame is fragmented or too large");
    }
    return true;
}

static void skip_greeting(struct load_client *c)
{
    char text[1024];
    ssize_t n = recv(c->fd, text, sizeof(text), 0);

    if (n == 0 || (n < 0 && errno != EAGAIN)) {
        load_socket_fail("port %u sent no greeting", c->port);
    }
    c->awaits_greeting = n < 0 || text[n - 1] != '\n';
}

void load_socket_serve(struct load_client *c)
{
    if (c->awaits_greeting) {
        skip_greeting(c);
    }
    if (c->open) {
        /* epoll does not report what OpenSSL has read ahead. */
        while (receive(c) && c->tls != NULL && SSL_has_pending(c->tls)) {
        }
    } else if (c->tls == NULL || (!c->awaits_greeting &&
                                  moved(c, SSL_do_handshake(c->tls)) > 0)) {
        c->open = true;
        c->load->protocol->on_open(c);
    }
    load_socket_flush(c);
}
