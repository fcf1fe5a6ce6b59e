/* SPDX-License-Identifier: Apache-2.0 */
/* A record's value must pass the checks of a published event. */
#include "src/node/source/source_record.h"

#include "base/hash.h"
#include "proto/appsync/client_msg.h"
#include "src/node/config/source_channel.h"

/* A schema registry's serializers put a zero and a schema ID before a value. */
#define REGISTRY_BYTES 5

static const char too_large[] =
    "the record is too large: an event has at most 240 KB";
static const char too_deep[] = "the value is JSON that is nested too deeply";

/* How other values begin. No JSON text begins like one of these. */
static const struct {
    struct bytes start;
    const char *reason;
} framings[] = {
    {BYTES_LITERAL("\0"),
     "the value has a schema registry's framing, but no JSON object, array or "
     "string follows; weir cannot read Avro or Protobuf"},
    {BYTES_LITERAL("\3\0"),
     "the value has the AWS Glue Schema Registry's framing, and is not JSON"},
    {BYTES_LITERAL("\3\5"),
     "the value has the AWS Glue Schema Registry's framing, and is not JSON"},
    {BYTES_LITERAL("\xc3\1"), "the value is an Avro object, and not JSON"},
    {BYTES_LITERAL("Obj\1"), "the value is an Avro container, and not JSON"},
    {BYTES_LITERAL("\x1f\x8b"), "the value is gzip data, and not JSON"},
};

/* Numbers and leading spaces stay framed, because Avro can look like them: it
 * writes the integer 25 as "2", and the string "12345" as "\n12345". */
static struct bytes unframed(struct bytes value)
{
    uint8_t first = value.len > REGISTRY_BYTES && value.data[0] == 0
                        ? value.data[REGISTRY_BYTES]
                        : 0;

    return first > ' ' && first != '-' && (first < '0' || first > '9')
               ? bytes_from(value, REGISTRY_BYTES)
               : value;
}

/* `framed` is the value as the engine has it. */
static const char *value_fault(const struct engine_record *record,
                               struct bytes framed)
{
    enum problem problem = record->too_large
                               ? PROBLEM_EVENT_TOO_LARGE
                               : client_msg_event_problem(record->value);

    if (problem == PROBLEM_NONE) {
        return NULL;
    }
    if (problem == PROBLEM_EVENT_TOO_LARGE) {
        return too_large;
    }
    if (problem == PROBLEM_EVENT_TOO_DEEP) {
        return too_deep;
    }
    for (size_t i = 0; i < sizeof(framings) / sizeof(framings[0]); i++) {
        if (bytes_starts_with(framed, framings[i].start)) {
            return framings[i].reason;
        }
    }
    return record->value.len == 0 ? "the record has no value (a tombstone)"
                                  : "the value is not JSON";
}

/* A key that no publisher could have given is ignored; the event is good. */
static struct bytes key_of(const struct engine_record *record)
{
    struct bytes key;

    if (!engine_record_header(record, ENGINE_RECORD_IDEMPOTENCY, &key) ||
        key.len > EVENT_KEY_BYTES_MAX) {
        return bytes_of(NULL, 0);
    }
    for (size_t i = 0; i < key.len; i++) {
        if (key.data[i] <= ' ' || key.data[i] > '~') {
            return bytes_of(NULL, 0);
        }
    }
    return key;
}

/* Another value does not make the record bad, because cells of an older release
 * deliver it. */
static bool ends_stream(const struct engine_record *record)
{
    struct bytes value;

    return engine_record_header(record, ENGINE_RECORD_END, &value) &&
           bytes_equal_nocase(value, "true");
}

struct event *source_record_event(const struct source_rules *rules,
                                  struct bytes body,
                                  const char **ret_reason)
{
    struct engine_record record;
    struct channel_name channel;
    struct bytes framed;
    struct event *event;

    if (!engine_record_take(&body, &record)) {
        *ret_reason = "the engine program sent a malformed record";
        return NULL;
    }
    if (rules->options.latest && record.value.len == 0) {
        record.value = bytes_text("null");
    }
    framed = record.value;
    record.value = unframed(framed);
    *ret_reason = value_fault(&record, framed);
    if (*ret_reason != NULL) {
        return NULL;
    }
    *ret_reason = source_channel_expand(rules->options.channel,
                                        bytes_text(rules->name_space),
                                        &record,
                                        &channel);
    if (*ret_reason != NULL) {
        return NULL;
    }
    event = event_new_keyed(
        channel_name_view(&channel), record.value, key_of(&record));
    event->time_ms = record.time_ms;
    event->end = ends_stream(&record);
    return event;
}

bool source_record_is_loss(const char *reason)
{
    return reason == too_large || reason == too_deep;
}

bool source_record_misplaced(const struct source_rules *rules,
                             const struct event *event,
                             uint32_t partition)
{
    struct channel_name channel;
    struct channel_name room;

    if (!rules->options.publish) {
        return false;
    }
    channel_name_of(event->channel, &channel);
    return source_rules_partition(rules,
                                  channel_name_view(channel_name_unscoped(
                                      &channel, &room))) != partition;
}

bool source_record_shares_key(const struct source_rules *rules,
                              const struct event *event)
{
    struct channel_name scoped;
    struct channel_name room;
    struct bytes channel;

    if (!rules->options.publish) {
        return false;
    }
    channel_name_of(event->channel, &scoped);
    channel = channel_name_view(channel_name_unscoped(&scoped, &room));
    return source_rules_key(rules, channel).len < channel.len;
}

uint64_t source_record_digest(const struct event *event)
{
    uint64_t digest = hash_seeded(event->channel, event->time_ms);

    return hash_seeded(event->content, hash_seeded(event->key, digest));
}
