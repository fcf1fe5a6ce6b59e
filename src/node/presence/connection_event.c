/* SPDX-License-Identifier: Apache-2.0 */
/* Events of the node's own, published as a client's are. */
#include "src/node/presence/connection_event.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/texts.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/json/json_edit.h"
#include "proto/key/api_key.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/refusals.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/config/namespace.h"
#include "src/node/delivery/subscription.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CHANNEL "/" NAMESPACE_SYSTEM "/connections"
#define EVENT_BYTES_MAX 4096
#define CODE_NO_GOODBYE 1006

struct connection_note {
    char key_id[API_KEY_ID_BYTES_MAX + 1];
    char api[API_ID_LEN + 1];
    uint16_t code;
    char *reason; /* NULL: no goodbye was said */
};

static void lose(struct shard *shard, uint64_t told, enum problem problem)
{
    shard->connection_events_lost += told + 1;
    shard_count(shard, connection_events_lost, 1);
    shard_tell(
        shard, SHARD_CONNECTION_LOST, CHANNEL, problem_message_http(problem));
}

/* Its id is how many lost ones it was to tell of. */
static void on_published(void *owner, const struct publish *publish)
{
    uint64_t told;

    if (publish->problem != PROBLEM_NONE) {
        memcpy(&told, publish->id, sizeof(told));
        lose(owner, told, publish->problem);
    }
}

static void begin(const struct client *client,
                  const char *type,
                  struct buffer *out)
{
    char address[IP_TEXT_BYTES_MAX];
    uint8_t id[16];

    ip_print(&client->address, address);
    client_uuid(client, id);
    buffer_init(out, EVENT_BYTES_MAX);
    buffer_printf(out, "{\"type\":\"%s\",\"connection\":\"", type);
    buffer_uuid(out, id);
    buffer_printf(out,
                  "\",\"transport\":\"%s\",\"node\":\"%016" PRIx64
                  "\",\"address\":\"%s\",\"key\":\"%s\"",
                  client_is_ws(client) ? "websocket" : "sse",
                  client->shard->options.node,
                  address,
                  client->note->key_id);
    if (client->note->api[0] != '\0') {
        buffer_printf(out, ",\"api\":\"%s\"", client->note->api);
    }
}

/* Ends the text, and frees it. */
static void publish(struct shard *shard, struct buffer *text)
{
    uint64_t told = shard->connection_events_lost;
    struct channel_name channel;
    struct client_msg msg;
    enum problem problem;

    shard->connection_events_lost = 0;
    if (told > 0) {
        buffer_printf(text, ",\"lost\":%" PRIu64, told);
    }
    buffer_u8(text, '}');
    check(!text->overflowed);
    check(channel_name_parse(bytes_text(CHANNEL), &channel) == 0);
    client_msg_clear(&msg);
    msg.id = bytes_of(&told, sizeof(told));
    msg.events[msg.event_count++] = buffer_view(text);
    problem = publish_accept_own(
        shard->publishes, shard->now, &channel, &msg, on_published, shard);
    if (problem != PROBLEM_NONE && problem != PROBLEM_NAMESPACE_UNKNOWN) {
        lose(shard, told, problem);
    }
    buffer_done(text);
}

void connection_event_connected(struct client *client,
                                const struct grant *grant)
{
    struct shard *shard = client->shard;
    struct buffer text;

    if (namespace_table_find(shard->options.rules.namespaces,
                             bytes_text(NAMESPACE_SYSTEM)) == NULL) {
        return;
    }
    client->note = alloc_zero(sizeof(*client->note));
    memcpy(client->note->key_id, grant->id, sizeof(client->note->key_id));
    memcpy(client->note->api, shard_api_of(client)->api.id, API_ID_LEN);
    begin(client, "connected", &text);
    publish(shard, &text);
}

void connection_event_subscription(const struct subscription *s,
                                   const char *type)
{
    for (size_t i = 0; s->client->note != NULL && i < s->link_count; i++) {
        struct bytes topic = s->links[i].topic->node.key;
        struct buffer text;

        begin(s->client, type, &text);
        buffer_text(&text, ",\"channel\":\"");
        channel_name_print(topic, &text);
        buffer_text(&text,
                    bytes_ends_with(topic, bytes_text("/")) ? "*\"" : "\"");
        if (s->id_len > 0) {
            json_edit_string(&text, "subscription", subscription_id(s));
        }
        publish(s->client->shard, &text);
    }
}

void connection_event_goodbye(struct client *client,
                              uint16_t code,
                              struct bytes reason)
{
    if (client->note != NULL && client->note->reason == NULL) {
        client->note->code = code;
        client->note->reason = texts_string(reason);
    }
}

void connection_event_disconnected(struct client *client)
{
    struct buffer text;

    if (client->note == NULL) {
        return;
    }
    connection_event_goodbye(
        client, CODE_NO_GOODBYE, bytes_text("the connection has ended"));
    begin(client, "disconnected", &text);
    json_edit_number(&text, "code", client->note->code);
    json_edit_text(&text, "reason", client->note->reason);
    publish(client->shard, &text);
    free(client->note->reason);
    free(client->note);
    client->note = NULL;
}
