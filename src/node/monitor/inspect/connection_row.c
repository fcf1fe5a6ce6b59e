/* SPDX-License-Identifier: Apache-2.0 */
/* Members that do not apply are left out. */
#include "src/node/monitor/inspect/connection_row.h"

#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "src/node/client/pace.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/survey/survey_list.h"

#define TIME_DIGITS 12
#define HASH_DIGITS 12

/* Room for one subscription with every byte of its texts escaped, and for the
 * end of the item. */
#define LAST_BYTES_MAX 8192

/* The time, a hash that differs between shards and kinds, and a number that
 * keeps the records of one millisecond in their order. */
void connection_row_order(const struct shard *shard,
                          const struct client_record *record,
                          char ret[CONNECTION_ROW_ORDER_LEN])
{
    bool open = record->kind == CLIENT_RECORD_OPEN;
    uint64_t which[] = {record->kind, open ? record->client_id : 0};

    text_hex_digits(
        ~(open ? record->opened_ms : record->ended_ms), TIME_DIGITS, ret);
    text_hex_digits(
        hash_seeded(bytes_of(which, sizeof(which)), shard->options.seed),
        HASH_DIGITS,
        ret + TIME_DIGITS);
    text_hex_digits(open ? 0 : ~record->number,
                    CONNECTION_ROW_ORDER_LEN - TIME_DIGITS - HASH_DIGITS,
                    ret + TIME_DIGITS + HASH_DIGITS);
}

static void print_text(const char *name, struct bytes text, struct buffer *out)
{
    if (text.len > 0) {
        json_edit_string(out, name, text);
    }
}

static void print_user(struct bytes user, uint8_t mode, struct buffer *out)
{
    if (user.len > 0) {
        print_text("user", user, out);
        json_edit_text(out, "mode", auth_rules_mode_name((enum auth_mode)mode));
    }
}

static void print_channel(struct bytes pattern, struct buffer *out)
{
    json_edit_name(out, bytes_text("channel"));
    buffer_u8(out, '"');
    channel_name_print(pattern, out);
    buffer_text(out, bytes_ends_with(pattern, bytes_text("/")) ? "*\"" : "\"");
}

/* A filter lists the values of events, which a monitor may not see. */
static void print_subscription(const struct connection_subscription *s,
                               bool admin,
                               struct buffer *out)
{
    struct bytes filter = filter_text(s->limits.filter);

    json_edit_item_object(out);
    print_text("id", s->id, out);
    print_channel(s->pattern, out);
    print_user(s->user, s->mode, out);
    if (filter.len > 0) {
        json_edit_string(
            out, "filter", admin ? filter : bytes_text("(hidden)"));
    }
    if (s->interval_ms > 0) {
        json_edit_number(out, "interval_ms", s->interval_ms);
    }
    json_edit_text(out, "state", s->replaying ? "replaying" : "live");
    json_edit_number(out, "subscribed_ms", s->began_ms);
    buffer_text(out, ",\"position\":\"");
    buffer_decimal(out, s->position);
    buffer_u8(out, '"');
    json_edit_number(out, "behind", s->behind);
    if (s->replaying) {
        json_edit_number(out, "replaying_ms", s->replaying_ms);
    }
    buffer_u8(out, '}');
}

/* Of the credential that keeps it open. */
static void print_expiry(const struct client *c, struct buffer *out)
{
    const struct grant_terms *terms = lease_terms(&c->lease);

    if (!client_is_ws(c) && !list_empty(&c->subscriptions)) {
        terms = lease_terms(
            &list_entry(c->subscriptions.next, struct subscription, client_node)
                 ->lease);
    }
    if (terms != NULL && terms->end_ms != MOMENT_NEVER) {
        json_edit_number(out, "expires_ms", terms->end_ms);
    }
}

static void print_connection(const struct shard *shard,
                             const struct connection_item *item,
                             bool admin,
                             struct buffer *out)
{
    const struct client_record *r = item->record;
    uint64_t until_ms = r->ended_ms != 0 ? r->ended_ms : shard->now.wall_ms;
    size_t n = 0;

    json_edit_number(out, "opened_ms", r->opened_ms);
    json_edit_number(out, "age_ms", until_ms - smaller(r->opened_ms, until_ms));
    if (item->client != NULL) {
        const char *limit = pace_limit(item->client);

        print_expiry(item->client, out);
        json_edit_text(out, "paced_by", limit);
    }
    if (r->code != 0) {
        json_edit_number(out, "code", r->code);
    }
    json_edit_number(out, "unsent_bytes", r->unsent_bytes);
    json_edit_number(out, "subscription_count", r->count);
    buffer_text(out, ",\"subscriptions\":[");
    while (n < item->count &&
           out->len + LAST_BYTES_MAX <= SURVEY_LIST_BYTES_MAX) {
        print_subscription(&item->subscriptions[n++], admin, out);
    }
    buffer_u8(out, ']');
    json_edit_number(
        out, "subscriptions_omitted", item->omitted + item->count - n);
}

static void print_refusal(const struct client_record *r, struct buffer *out)
{
    json_edit_number(out, "first_ms", r->opened_ms);
    json_edit_number(out, "count", r->count);
    json_edit_text(out, "operation", r->operation);
    if (r->channel.len > 0) {
        print_channel(r->channel, out);
    }
}

static const char *state_of(const struct client_record *r)
{
    if (r->kind == CLIENT_RECORD_OPEN) {
        return r->reason != NULL ? "closing" : "open";
    }
    if (r->kind == CLIENT_RECORD_CLOSED) {
        return "closed";
    }
    if (r->kind == CLIENT_RECORD_PACED) {
        return "paced";
    }
    return r->kind == CLIENT_RECORD_UNSUBSCRIBED ? "unsubscribed" : "refused";
}

void connection_row_print(const struct shard *shard,
                          const struct connection_item *item,
                          const char order[CONNECTION_ROW_ORDER_LEN],
                          bool admin,
                          struct buffer *out)
{
    const struct client_record *r = item->record;
    char address[IP_TEXT_BYTES_MAX];
    uint8_t id[16];

    client_uuid_of(shard, r->client_id, id);
    ip_print(&r->address, address);
    buffer_u8(out, '{');
    print_text("order", bytes_of(order, CONNECTION_ROW_ORDER_LEN), out);
    json_edit_uuid(out, "id", id);
    json_edit_text(out, "state", state_of(r));
    json_edit_text(out, "transport", r->transport);
    json_edit_hex(out, "node", shard->options.node);
    json_edit_text(out, "address", address);
    print_user(r->user, r->mode, out);
    json_edit_text(out, "api", r->api[0] != '\0' ? r->api : API_ID_DEFAULT);
    if (r->reason != NULL) {
        json_edit_number(out, "ended_ms", r->ended_ms);
        json_edit_text(out, "reason", r->reason);
        print_text("message", r->message, out);
    }
    if (r->operation != NULL) {
        print_refusal(r, out);
    } else {
        print_connection(shard, item, admin, out);
    }
    buffer_u8(out, '}');
}
