/* SPDX-License-Identifier: Apache-2.0 */
/* One user of the crowd. The last digit of a subscription's ID is its index. */
#include "tests/bench/load_crowd.h"

#include "base/container/list.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "base/texts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define RETRY_NS UINT64_C(1000000000)
#define RETRY_DOUBLINGS_MAX 3
#define ORDER_START "{\\\"id\\\":["

static struct crowd *crowd_of(const struct crowd_user *u)
{
    return list_entry(u->client.load, struct crowd, load);
}

void load_user_channel(const struct crowd *all,
                       unsigned channel,
                       struct buffer *out)
{
    unsigned users = all->load.subscribers;

    if (all->readers > 0) {
        buffer_printf(out, "/orders/customer-%u", channel);
    } else if (channel < users) {
        buffer_printf(out, "/users/user-%u/inbox", all->first_user + channel);
    } else {
        bool chat = all->presence && channel - users < all->room_count;

        buffer_printf(out,
                      "/%s/%u-%u",
                      chat ? "chat" : "rooms",
                      all->first_user,
                      channel);
    }
}

/* An event is an array of its channel, its number and padding. An order is an
 * object of about 200 bytes, whose ID is an array of the first two. */
void load_user_event(const struct crowd *all,
                     unsigned channel,
                     unsigned number,
                     struct buffer *out)
{
    size_t start = out->len;

    if (all->readers > 0) {
        buffer_printf(
            out,
            ORDER_START
            "%u,%u],\\\"customer\\\":%u,"
            "\\\"state\\\":\\\"shipped\\\",\\\"region\\\":\\\"eu\\\","
            "\\\"total\\\":129.95,\\\"items\\\":[17,4,230],"
            "\\\"paid\\\":true,\\\"address\\\":{"
            "\\\"city\\\":\\\"Lisbon\\\",\\\"code\\\":\\\"1100-148\\\"},"
            "\\\"note\\\":\\\"Leave it at the door\\\"}",
            channel,
            number,
            channel);
        return;
    }
    buffer_printf(out, "[%u,%u", channel, number);
    while (out->len - start + 2 < all->load.event_bytes) {
        buffer_text(out, ",0");
    }
    buffer_text(out, "]");
}

static void add_channel(struct crowd_user *u, unsigned channel)
{
    u->subscriptions[u->subscription_count++].channel = channel;
}

/* Each of a user's rooms has different members. */
void load_user_init(struct crowd *all, struct crowd_user *u, unsigned number)
{
    unsigned users = all->load.subscribers;
    unsigned count = all->room_count;

    u->client.load = &all->load;
    u->client.role = LOAD_SUBSCRIBER;
    u->client.index = all->first_user + number;
    u->tab = splitmix_next(&all->random);
    add_channel(u, number);
    for (unsigned i = number + users; i < all->readers; i += users) {
        add_channel(u, i);
    }
    for (unsigned i = 0; all->readers == 0 && i < all->rooms; i++) {
        add_channel(
            u, users + i * count + (number + i * (number / count)) % count);
    }
    heap_node_init(&u->away);
    heap_insert(&all->away, &u->away, 0);
}

static void set_online(struct crowd_user *u, bool online)
{
    crowd_of(u)->online += (unsigned)online - (unsigned)u->online;
    u->online = online;
}

void load_user_disconnected(struct crowd_user *u, uint64_t absence_ns)
{
    struct crowd *all = crowd_of(u);
    uint64_t limit_ns = RETRY_NS << smaller(u->failures, RETRY_DOUBLINGS_MAX);

    set_online(u, false);
    u->failures++;
    u->confirmed = 0;
    heap_insert(&all->away,
                &u->away,
                load_socket_now_ns() + absence_ns +
                    splitmix_below(&all->random, limit_ns));
}

bool load_user_close_tab(struct crowd_user *u)
{
    struct crowd *all = crowd_of(u);
    bool complete = u->online;

    for (unsigned i = 0; complete && i < u->subscription_count; i++) {
        const struct crowd_subscription *s = &u->subscriptions[i];

        complete = s->first + s->received == all->channels[s->channel].sent;
    }
    if (!complete) {
        return false;
    }
    for (unsigned i = 0; i < u->subscription_count; i++) {
        struct crowd_subscription *s = &u->subscriptions[i];

        all->channels[s->channel].listeners--;
        buffer_done(&s->seen);
        free(s->cursor);
        *s = (struct crowd_subscription){.channel = s->channel};
    }
    u->tab = splitmix_next(&all->random);
    all->tabs++;
    set_online(u, false);
    load_socket_goodbye(&u->client);
    load_socket_flush(&u->client);
    return true;
}

static void subscribe(struct crowd *all, struct crowd_user *u)
{
    struct buffer *m = &all->load.message;
    uint64_t random = u->tab;
    uint8_t id[16];

    for (unsigned i = 0; i < u->subscription_count; i++) {
        const struct crowd_subscription *s = &u->subscriptions[i];

        splitmix_uuid(&random, id);
        id[15] = (uint8_t)i;
        buffer_text(m, "{\"type\":\"subscribe\",\"id\":\"");
        buffer_uuid(m, id);
        buffer_text(m, "\",\"channel\":\"");
        if (all->filters) {
            buffer_printf(
                m, "/orders/*\",\"filter\":{\"customer\":[%u]}", s->channel);
        } else {
            load_user_channel(all, s->channel, m);
            buffer_text(m, "\"");
        }
        if (all->readers > 0) {
            buffer_text(m, ",\"live\":true,\"progress\":true");
        }
        if (s->cursor != NULL) {
            buffer_printf(m, ",\"replay\":{\"after\":\"%s\"}", s->cursor);
        } else if (all->cursors) {
            buffer_text(m, ",\"cursor\":true");
        }
        if (i == 1 && all->presence && all->watch) {
            buffer_printf(m, ",\"presence\":{\"id\":\"%" PRIx64 "\"}", u->tab);
        }
        load_appsync_send(&u->client);
    }
}

/* The text between the first `opening` and the next quote. */
static struct bytes text_after(struct bytes message, const char *opening)
{
    size_t len = strlen(opening);
    const uint8_t *at = memmem(message.data, message.len, opening, len);
    struct bytes rest, text;

    if (at == NULL) {
        load_socket_unexpected(message);
    }
    rest = bytes_from(message, (size_t)(at - message.data) + len);
    if (!bytes_split(&rest, '"', &text) || text.len == 0) {
        load_socket_unexpected(message);
    }
    return text;
}

/* Returns the message's subscription, which takes the message's cursor. */
static struct crowd_subscription *advance(struct crowd_user *u,
                                          struct bytes message,
                                          const char *cursor_opening)
{
    struct bytes id = text_after(message, "\"id\":\"");
    size_t index = load_socket_number(bytes_from(id, id.len - 1));
    struct crowd_subscription *s;

    if (index >= u->subscription_count) {
        load_socket_unexpected(message);
    }
    s = &u->subscriptions[index];
    if (crowd_of(u)->cursors) {
        free(s->cursor);
        s->cursor = texts_string(text_after(message, cursor_opening));
    }
    return s;
}

static void confirm(struct crowd_user *u)
{
    if (++u->confirmed == u->subscription_count) {
        u->failures = 0;
        set_online(u, true);
    }
}

static void on_subscribed(struct crowd_user *u, struct bytes message)
{
    struct crowd_subscription *s = advance(u, message, "\"cursor\":\"");
    struct crowd *all = crowd_of(u);

    if (!s->listens) {
        s->listens = true;
        s->first = all->channels[s->channel].sent;
        all->channels[s->channel].listeners++;
        buffer_init(&s->seen, LOAD_BUFFER_MAX);
    }
    if (all->readers == 0) {
        confirm(u);
    }
}

static void on_data(struct crowd_user *u, struct bytes message)
{
    struct crowd_subscription *s = advance(u, message, "\"cursor\":\"");
    struct crowd *all = crowd_of(u);
    struct bytes rest = text_after(message,
                                   all->readers > 0 ? "\"event\":\"" ORDER_START
                                                    : "\"event\":\"[");
    struct bytes channel;
    size_t number;

    if (!s->listens || !bytes_split(&rest, ',', &channel) ||
        load_socket_number(channel) != s->channel ||
        load_socket_number(rest) >= all->channels[s->channel].sent) {
        load_socket_unexpected(message);
    }
    number = load_socket_number(rest);
    if (number < s->first) {
        return;
    }
    while (s->seen.len <= number - s->first) {
        buffer_u8(&s->seen, 0);
    }
    if (s->seen.data[number - s->first] != 0) {
        all->repeated++;
    } else {
        s->seen.data[number - s->first] = 1;
        s->received++;
        all->load.delivered++;
    }
}

void load_user_frame(struct load_client *c, struct bytes message)
{
    struct crowd_user *u = list_entry(c, struct crowd_user, client);
    struct bytes type = text_after(message, "\"type\":\"");
    struct crowd *all = crowd_of(u);

    if (bytes_equal_text(type, "data")) {
        on_data(u, message);
    } else if (bytes_equal_text(type, "presence")) {
        all->presences++;
    } else if (bytes_equal_text(type, "subscribe_success")) {
        on_subscribed(u, message);
    } else if (bytes_equal_text(type, "live")) {
        confirm(u);
    } else if (bytes_equal_text(type, "progress")) {
        (void)advance(u, message, "\"cursor\":\"");
    } else if (bytes_equal_text(type, "connection_ack")) {
        subscribe(all, u);
    } else if (bytes_equal_text(type, "gap")) {
        (void)advance(u, message, "\"to\":\"");
        all->gaps++;
    } else if (!bytes_equal_text(type, "ka")) {
        if (all->errors++ == 0) {
            fprintf(stderr,
                    "load: first error: %.*s\n",
                    (int)message.len,
                    (const char *)message.data);
        }
        load_socket_goodbye(c);
    }
}
