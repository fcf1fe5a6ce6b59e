/* SPDX-License-Identifier: Apache-2.0 */
/* A user behaves like aws-amplify with a JWT: it has no cursors, and responds
 * to pings. The last byte of a subscription's ID is its kind. The members of a
 * room are spread evenly over the cluster. */
#include "tests/bench/million.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/splitmix.h"
#include "src/cli/bench/bench_frames.h"
#include "tests/lib/user_token.h"

#include <stdio.h>
#include <stdlib.h>

#define MESSAGE_BYTES_MAX 4096
#define HAS_TYPE(message, type) \
    bytes_starts_with(message, bytes_text("{\"type\":\"" type "\""))

enum { TEXT = 1, CLOSE = 8, PING = 9, PONG = 10 };

struct user {
    struct million_client client;
    struct bench_frames frames;
    uint64_t tab; /* the seed of its IDs; 0: it has left */
    uint32_t next[MILLION_SUBSCRIPTIONS]; /* event of each channel */
    unsigned confirmed;                   /* subscriptions */
    bool upgraded;
    bool may_close;
};

struct channel {
    uint32_t sent;
    uint32_t listeners;
};

struct million_counts million_users_counts;

static struct user *users;
static struct channel *channels[MILLION_SUBSCRIPTIONS];
static unsigned room_count;
static struct buffer message = {.cap = MESSAGE_BYTES_MAX};

static unsigned number_of(const struct user *u)
{
    return (unsigned)(u - users);
}

static unsigned channel_number(unsigned user, enum million_subscription kind)
{
    return kind == MILLION_INBOX  ? user
           : kind == MILLION_NEWS ? 0
                                  : user % room_count;
}

static struct channel *channel_of(unsigned user, enum million_subscription kind)
{
    return &channels[kind][channel_number(user, kind)];
}

void million_users_channel(unsigned user,
                           enum million_subscription kind,
                           struct buffer *out)
{
    static const char *const prefixes[] = {
        "/users/user-", "/chat/", "/rooms/", "/news/"};

    buffer_printf(out,
                  "%s%07u%s",
                  prefixes[kind],
                  channel_number(user, kind),
                  kind == MILLION_INBOX ? "/inbox" : "");
}

/* The mask is zero. */
static void send_frame(const struct user *u,
                       unsigned opcode,
                       struct bytes payload)
{
    uint8_t head[8] = {(uint8_t)(0x80 | opcode), (uint8_t)(0x80 | payload.len)};
    bool is_long = payload.len >= 126;

    if (is_long) {
        head[1] = 0x80 | 126;
        head[2] = (uint8_t)(payload.len >> 8);
        head[3] = (uint8_t)payload.len;
    }
    million_sockets_send(&u->client, bytes_of(head, is_long ? 8 : 6));
    million_sockets_send(&u->client, payload);
}

/* Valid until the next call. */
static struct bytes authorization(const struct user *u)
{
    static struct buffer text = {.cap = MESSAGE_BYTES_MAX};
    char name[24];

    snprintf(name, sizeof(name), "user-%07u", number_of(u));
    buffer_clear(&text);
    buffer_text(&text, "{\"host\":\"127.0.0.1\",\"Authorization\":\"");
    user_token(name, &text);
    buffer_text(&text, "\"}");
    return buffer_view(&text);
}

static void subscribe(const struct user *u)
{
    struct bytes credential = authorization(u);
    uint64_t random = u->tab;
    uint8_t id[16];

    for (unsigned kind = 0; kind < MILLION_SUBSCRIPTIONS; kind++) {
        splitmix_uuid(&random, id);
        id[15] = (uint8_t)kind;
        buffer_clear(&message);
        buffer_text(&message, "{\"type\":\"subscribe\",\"id\":\"");
        buffer_uuid(&message, id);
        buffer_text(&message, "\",\"channel\":\"");
        million_users_channel(number_of(u), kind, &message);
        if (kind == MILLION_CHAT) {
            buffer_printf(&message,
                          "\",\"presence\":{\"id\":\"%016llx\"}",
                          (unsigned long long)u->tab);
        } else {
            buffer_text(&message, "\"");
        }
        buffer_text(&message, ",\"authorization\":");
        buffer_append(&message, credential);
        buffer_text(&message, "}");
        send_frame(u, TEXT, buffer_view(&message));
    }
}

static _Noreturn void refuse(const struct user *u, struct bytes bytes)
{
    million_cluster_fail("user %u did not expect %.*s",
                         number_of(u),
                         (int)bytes.len,
                         (const char *)bytes.data);
}

/* The number that begins `skip` bytes after `opening`. */
static unsigned long number_after(const struct user *u,
                                  struct bytes payload,
                                  const char *opening,
                                  size_t skip)
{
    const char *at =
        memmem(payload.data, payload.len, opening, strlen(opening));

    if (at == NULL) {
        refuse(u, payload);
    }
    return strtoul(at + strlen(opening) + skip, NULL, 10);
}

/* An event is an array of its channel's number, its own, and padding. A resume
 * may repeat events. */
static void on_data(struct user *u, struct bytes payload)
{
    unsigned long kind = number_after(u, payload, "\"id\":\"", 35);
    unsigned long channel = number_after(u, payload, "\"event\":\"[", 0);
    unsigned long number = number_after(u, payload, "\"event\":\"[", 8);

    if (kind >= MILLION_SUBSCRIPTIONS || number > u->next[kind] ||
        channel != channel_number(number_of(u), (unsigned)kind)) {
        refuse(u, payload);
    }
    if (number == u->next[kind]) {
        u->next[kind]++;
        million_users_counts.delivered++;
    }
}

static void on_subscribed(struct user *u, struct bytes payload)
{
    million_users_counts.online += ++u->confirmed == MILLION_SUBSCRIPTIONS;
    if (number_after(u, payload, "\"id\":\"", 35) == MILLION_CHAT) {
        million_users_counts.members +=
            number_after(u, payload, "\"count\":", 0);
    }
}

static void on_frame(void *context, unsigned opcode, struct bytes payload)
{
    struct user *u = context;

    if (opcode == PING || (opcode == CLOSE && u->may_close)) {
        send_frame(u, opcode == PING ? PONG : CLOSE, payload);
    } else if (HAS_TYPE(payload, "data")) {
        on_data(u, payload);
    } else if (HAS_TYPE(payload, "subscribe_success")) {
        on_subscribed(u, payload);
    } else if (HAS_TYPE(payload, "connection_ack")) {
        subscribe(u);
    } else if (!HAS_TYPE(payload, "ka") && !HAS_TYPE(payload, "presence") &&
               !u->may_close) {
        refuse(u, payload);
    }
}

static void on_bytes(struct million_client *c, struct bytes bytes)
{
    struct user *u = list_entry(c, struct user, client);

    if (u->upgraded) {
        check(bench_frames_receive(&u->frames, bytes, on_frame, u) == 0);
    } else if (bytes_starts_with(bytes, bytes_text("HTTP/1.1 101 "))) {
        u->upgraded = true;
        send_frame(u, TEXT, bytes_text("{\"type\":\"connection_init\"}"));
    } else {
        refuse(u, bytes);
    }
}

static void on_closed(struct million_client *c)
{
    struct user *u = list_entry(c, struct user, client);

    if (!u->may_close) {
        million_cluster_fail("user %u has lost its connection", number_of(u));
    }
    million_users_counts.connected--;
    million_users_counts.online -= u->confirmed == MILLION_SUBSCRIPTIONS;
    bench_frames_done(&u->frames);
}

void million_users_init(unsigned total)
{
    users = alloc_zero(total * sizeof(users[0]));
    room_count = total / MILLION_ROOM_SIZE;
    for (unsigned kind = 0; kind < MILLION_SUBSCRIPTIONS; kind++) {
        channels[kind] = alloc_zero(total * sizeof(struct channel));
    }
}

static void open_tab(struct user *u)
{
    static uint64_t random = 2;

    u->tab = splitmix_next(&random) | 1;
    for (unsigned kind = 0; kind < MILLION_SUBSCRIPTIONS; kind++) {
        struct channel *c = channel_of(number_of(u), kind);

        u->next[kind] = c->sent;
        c->listeners++;
    }
}

void million_users_connect(unsigned user, struct million_node *n)
{
    struct user *u = &users[user];

    check(u->client.fd == 0);
    if (u->tab == 0) {
        open_tab(u);
    }
    u->client = (struct million_client){0, on_bytes, on_closed};
    u->confirmed = 0;
    u->upgraded = u->may_close = false;
    bench_frames_init(&u->frames);
    million_sockets_connect(&u->client, n, user);
    million_users_counts.connected++;
    buffer_clear(&message);
    buffer_text(&message,
                "GET /event/realtime HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                "Upgrade: websocket\r\nConnection: Upgrade\r\n"
                "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                "Sec-WebSocket-Version: 13\r\n"
                "Sec-WebSocket-Protocol: aws-appsync-event-ws, header-");
    buffer_base64url(&message, authorization(u));
    buffer_text(&message, "\r\n\r\n");
    million_sockets_send(&u->client, buffer_view(&message));
}

void million_users_expect_close(unsigned user)
{
    users[user].may_close = true;
}

void million_users_leave(unsigned user)
{
    struct user *u = &users[user];

    for (unsigned kind = 0; u->tab != 0 && kind < MILLION_SUBSCRIPTIONS;
         kind++) {
        channel_of(user, kind)->listeners--;
    }
    u->tab = 0;
    u->may_close = true;
    if (u->client.fd != 0) {
        million_sockets_close(&u->client);
        on_closed(&u->client);
    }
}

void million_users_publish(unsigned user,
                           enum million_subscription kind,
                           struct million_requests publishers[2])
{
    struct channel *c = channel_of(user, kind);
    unsigned number = channel_number(user, kind);

    buffer_clear(&message);
    buffer_text(&message, "{\"channel\":\"");
    million_users_channel(user, kind, &message);
    buffer_printf(&message,
                  "\",\"events\":[\"[%7u,%u%110s]\"]}%c",
                  number,
                  c->sent++,
                  "",
                  '\0');
    million_requests_send(
        &publishers[number % 2], "/event", (const char *)message.data);
    million_users_counts.due += c->listeners;
}
