/* SPDX-License-Identifier: Apache-2.0 */
/* Values are integers and blobs; what a later weir puts behind them is let be.
 */
#include "src/node/sink/sink_record.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/sink/sink_event.h"

#include <stdio.h>
#include <string.h>

static const char *key_of(const struct sink_record *r,
                          const char *kind,
                          const char *id,
                          char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(
        ret, REGISTRY_KEY_BYTES_MAX, "%.8s/%s/%.64s", kind, r->name, id);
    return ret;
}

uint64_t sink_record_get(const struct sink_record *r,
                         const char *kind,
                         const char *id,
                         struct buffer *out)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    return registry_get(r->shard != NULL ? r->shard->options.registry
                                         : r->registry,
                        key_of(r, kind, id, key),
                        out);
}

bool sink_record_has(const struct sink_record *r,
                     const char *kind,
                     const char *id)
{
    return sink_record_get(r, kind, id, NULL) != 0;
}

void sink_record_put(const struct sink_record *r,
                     const char *kind,
                     const char *id,
                     struct bytes value)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    registry_put(r->shard->options.registry,
                 r->shard->now.wall_ms,
                 key_of(r, kind, id, key),
                 value);
}

void sink_record_remove(const struct sink_record *r,
                        const char *kind,
                        const char *id)
{
    sink_record_put(r, kind, id, bytes_of(NULL, 0));
}

bool sink_record_next(const struct sink_record *r,
                      const char *kind,
                      char id[REGISTRY_KEY_BYTES_MAX])
{
    char key[REGISTRY_KEY_BYTES_MAX];

    return registry_next(
        r->shard->options.registry, key_of(r, kind, "", key), id);
}

void sink_record_remove_all(const struct sink_record *r, const char *kind)
{
    char id[REGISTRY_KEY_BYTES_MAX] = "";

    do {
        sink_record_remove(r, kind, id);
    } while (sink_record_next(r, kind, id));
}

size_t sink_record_count(const struct sink_record *r, const char *kind)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    return registry_count(r->shard->options.registry, key_of(r, kind, "", key));
}

bool sink_record_any(const struct sink_record *r, const char *kind)
{
    char id[REGISTRY_KEY_BYTES_MAX] = "";

    return sink_record_next(r, kind, id);
}

static struct buffer new_value(void)
{
    return (struct buffer){.cap = REGISTRY_VALUE_BYTES_MAX};
}

const struct erasure_table *sink_record_erasures(const struct sink_record *r)
{
    const struct shard_options *o = &r->shard->options;

    erasure_table_follow(o->erasures, o->registry);
    return o->erasures;
}

struct config_sink *sink_record_config(const struct sink_record *r)
{
    const struct config_snapshot *config = r->shard->options.config;

    return config_sink_find(config->sinks, config->sink_count, r->name);
}

/* An added sink waits for its begin/ key, which may arrive later, and ends as
 * soon as it is removed. */
struct config_sink *sink_record_each(struct shard *shard,
                                     size_t *index,
                                     struct sink_record *ret)
{
    const struct config_snapshot *config = shard->options.config;

    while (*index < config->sink_count) {
        struct config_sink *s = config->sinks[(*index)++];

        ret->shard = shard;
        memcpy(ret->name, s->options.name, sizeof(ret->name));
        if (!s->added || (sink_record_has(ret, SINK_RECORD_BEGIN, "") &&
                          sink_record_has(ret, SINK_RECORD_DEFINITION, ""))) {
            return s;
        }
    }
    return NULL;
}

bool sink_record_placed(const struct sink_record *r)
{
    return sink_record_has(r, SINK_RECORD_BEGIN, "") ||
           sink_record_has(r, SINK_RECORD_CURSOR, "");
}

/* The cursor as a worker wrote it, even if a rewind has outdated it. */
static bool stored_cursor(const struct sink_record *r,
                          struct sink_cursor *ret,
                          struct buffer *tail)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    struct bytes rest;
    struct bytes at;

    ret->delivered = ret->gaps = ret->success_ms = ret->ledger = 0;
    ret->values = ret->sources = 0;
    ret->passed = NULL;
    (void)sink_record_get(r, SINK_RECORD_CURSOR, "", &value);
    rest = buffer_view(&value);
    if (!bytes_take_u64(&rest, &ret->begin) ||
        !bytes_take_u64(&rest, &ret->delivered) ||
        !bytes_take_u64(&rest, &ret->gaps) || !bytes_take_blob(&rest, &at)) {
        return false;
    }
    (void)(bytes_take_u64(&rest, &ret->success_ms) &&
           bytes_take_u64(&rest, &ret->ledger) &&
           bytes_take_u64(&rest, &ret->values) &&
           bytes_take_u64(&rest, &ret->sources));
    if (tail != NULL) {
        buffer_append(tail, rest);
    }
    return cursor_parse(at, &ret->at) == 0;
}

bool sink_record_cursor(const struct sink_record *r, struct sink_cursor *ret)
{
    CLEANUP(buffer_done) struct buffer begin = new_value();
    uint64_t version = sink_record_get(r, SINK_RECORD_BEGIN, "", &begin);

    if (stored_cursor(r, ret, NULL) && ret->begin == version) {
        return true;
    }
    ret->begin = version;
    return cursor_parse(buffer_view(&begin), &ret->at) == 0;
}

void sink_record_passed(const struct sink_record *r,
                        const struct sink_options *options,
                        struct sink_passed *ret)
{
    CLEANUP(buffer_done) struct buffer tail = new_value();
    struct sink_cursor cursor;
    bool stored = stored_cursor(r, &cursor, &tail);
    struct bytes rest = buffer_view(&tail);
    struct bytes at;
    struct bytes except;
    uint64_t channels;

    ret->channels = sink_record_channels(options);
    ret->except = new_value();
    if (stored &&
        cursor.begin == sink_record_get(r, SINK_RECORD_BEGIN, "", NULL) &&
        bytes_take_u64(&rest, &channels) && channels == ret->channels &&
        bytes_take_blob(&rest, &at) && bytes_take_blob(&rest, &except) &&
        cursor_parse(at, &ret->at) == 0) {
        buffer_append(&ret->except, except);
    } else {
        ret->at.count = 0;
    }
}

void sink_record_put_cursor(const struct sink_record *r,
                            const struct sink_cursor *cursor)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    CLEANUP(buffer_done) struct buffer at = new_value();

    cursor_print(&cursor->at, &at);
    buffer_u64(&value, cursor->begin);
    buffer_u64(&value, cursor->delivered);
    buffer_u64(&value, cursor->gaps);
    buffer_blob(&value, buffer_view(&at));
    buffer_u64(&value, cursor->success_ms);
    buffer_u64(&value, cursor->ledger);
    buffer_u64(&value, cursor->values);
    buffer_u64(&value, cursor->sources);
    if (cursor->passed != NULL) {
        buffer_clear(&at);
        cursor_print(&cursor->passed->at, &at);
        buffer_u64(&value, cursor->passed->channels);
        buffer_blob(&value, buffer_view(&at));
        buffer_blob(&value, buffer_view(&cursor->passed->except));
    }
    sink_record_put(r, SINK_RECORD_CURSOR, "", buffer_view(&value));
}

void sink_record_put_begin(const struct sink_record *r, const struct vector *at)
{
    CLEANUP(buffer_done) struct buffer value = new_value();

    cursor_print(at, &value);
    sink_record_put(r, SINK_RECORD_BEGIN, "", buffer_view(&value));
}

uint64_t sink_record_channels(const struct sink_options *o)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    uint64_t hash = 0;

    sink_options_patterns(o, patterns);
    for (size_t i = 0; i < o->channels.count; i++) {
        hash += hash_checksum(channel_name_view(&patterns[i]));
    }
    return hash;
}

void sink_record_ledger(const struct sink_record *r,
                        const struct sink_options *options,
                        const struct sink_cursor *cursor,
                        struct sink_ledger *ret)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    uint64_t version = sink_record_get(r, SINK_RECORD_LEDGER, "", &value);
    uint64_t channels = sink_record_channels(options);
    struct sink_cursor stored;
    bool worked = stored_cursor(r, &stored, NULL);

    if (!worked) {
        sink_ledger_start(ret, &cursor->at);
    } else if (version != stored.ledger ||
               !vector_covers(&stored.at, &cursor->at) ||
               !sink_ledger_parse(buffer_view(&value), ret) ||
               ret->channels != channels) {
        sink_ledger_forget(ret, &cursor->at);
    }
    ret->channels = channels;
    sink_ledger_resume(ret, &cursor->at);
}

uint64_t sink_record_put_ledger(const struct sink_record *r,
                                struct sink_ledger *ledger,
                                uint64_t version)
{
    CLEANUP(buffer_done) struct buffer value = new_value();

    if (!ledger->changed &&
        sink_record_get(r, SINK_RECORD_LEDGER, "", NULL) == version) {
        return version;
    }
    ledger->changed = false;
    sink_ledger_print(ledger, &value);
    check(!value.overflowed);
    sink_record_put(r, SINK_RECORD_LEDGER, "", buffer_view(&value));
    return sink_record_get(r, SINK_RECORD_LEDGER, "", NULL);
}

void sink_record_totals(const struct sink_record *r, uint64_t ret[SINK_TOTALS])
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    struct bytes rest;

    (void)sink_record_get(r, SINK_RECORD_TOTALS, "", &value);
    rest = buffer_view(&value);
    for (size_t i = 0; i < SINK_TOTALS; i++) {
        if (!bytes_take_u64(&rest, &ret[i])) {
            ret[i] = 0;
        }
    }
}

void sink_record_raise_totals(const struct sink_record *r,
                              uint64_t totals[SINK_TOTALS])
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    uint64_t stored[SINK_TOTALS];
    bool raised = false;

    sink_record_totals(r, stored);
    for (size_t i = 0; i < SINK_TOTALS; i++) {
        raised |= totals[i] > stored[i];
        totals[i] = larger(totals[i], stored[i]);
        buffer_u64(&value, totals[i]);
    }
    if (raised) {
        sink_record_put(r, SINK_RECORD_TOTALS, "", buffer_view(&value));
    }
}

/* Into `size` bytes that are zero. */
static bool take_text(struct bytes *rest, char *ret, size_t size)
{
    struct bytes text;

    if (!bytes_take_blob(rest, &text)) {
        return false;
    }
    memcpy(ret, text.data, smaller(text.len, size - 1));
    return true;
}

static void take_blockers(struct bytes rest, struct sink_lease *ret)
{
    for (; ret->blocker_count < SINK_RECORD_BLOCKERS_MAX;
         ret->blocker_count++) {
        struct sink_blocker *b = &ret->blockers[ret->blocker_count];

        if (!take_text(&rest, b->id, sizeof(b->id)) ||
            !take_text(&rest, b->channel, sizeof(b->channel)) ||
            !bytes_take_u16(&rest, &b->status) ||
            !bytes_take_u64(&rest, &b->failures)) {
            return;
        }
    }
}

uint64_t sink_record_lease(const struct sink_record *r, struct sink_lease *ret)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    uint64_t version = sink_record_get(r, SINK_RECORD_LEASE, "", &value);
    struct bytes rest = buffer_view(&value);
    struct bytes blockers;

    *ret = (struct sink_lease){0};
    if (bytes_take_u64(&rest, &ret->node) &&
        bytes_take_u64(&rest, &ret->lag_ms) &&
        take_text(&rest, ret->failure, sizeof(ret->failure)) &&
        bytes_take_u64(&rest, &ret->retry_after_ms) &&
        bytes_take_u64(&rest, &ret->next_try_ms) &&
        bytes_take_u64(&rest, &ret->blocked_count) &&
        bytes_take_blob(&rest, &blockers)) {
        take_blockers(blockers, ret);
        (void)bytes_take_u64(&rest, &ret->next_try_at_ms);
    }
    return version;
}

void sink_record_put_lease(const struct sink_record *r,
                           const struct sink_lease *lease)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    CLEANUP(buffer_done) struct buffer blockers = new_value();

    for (size_t i = 0; i < lease->blocker_count; i++) {
        buffer_blob(&blockers, bytes_text(lease->blockers[i].id));
        buffer_blob(&blockers, bytes_text(lease->blockers[i].channel));
        buffer_u16(&blockers, lease->blockers[i].status);
        buffer_u64(&blockers, lease->blockers[i].failures);
    }
    buffer_u64(&value, lease->node);
    buffer_u64(&value, lease->lag_ms);
    buffer_blob(&value, bytes_text(lease->failure));
    buffer_u64(&value, lease->retry_after_ms);
    buffer_u64(&value, lease->next_try_ms);
    buffer_u64(&value, lease->blocked_count);
    buffer_blob(&value, buffer_view(&blockers));
    buffer_u64(&value, lease->next_try_at_ms);
    sink_record_put(r, SINK_RECORD_LEASE, "", buffer_view(&value));
}

void sink_record_id(const struct event *event, char ret[TEXT_UUID_LEN + 1])
{
    uint8_t id[16];

    event_uuid(event->origin, event->sequence, id);
    text_uuid(id, ret);
    ret[TEXT_UUID_LEN] = '\0';
}

static struct event *unless_erased(const struct sink_record *r,
                                   struct event *event,
                                   bool latest)
{
    if (event != NULL &&
        erasure_table_covers_event(sink_record_erasures(r), event)) {
        struct event *instead = latest ? sink_event_null(event) : NULL;

        event_unref(event);
        return instead;
    }
    return event;
}

struct event *sink_record_read(const struct sink_record *r,
                               struct bytes text,
                               bool latest)
{
    return unless_erased(r, sink_event_parse(text), latest);
}

struct event *sink_record_parked(const struct sink_record *r,
                                 const char *id,
                                 struct sink_parking *ret)
{
    CLEANUP(buffer_done) struct buffer value = new_value();

    (void)sink_record_get(r, SINK_RECORD_PARKED, id, &value);
    return unless_erased(r, sink_parked_parse(buffer_view(&value), ret), false);
}

void sink_record_put_parked(const struct sink_record *r,
                            const struct event *event,
                            const struct sink_parking *parking)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    char id[TEXT_UUID_LEN + 1];

    sink_parked_print(event, parking, &value);
    check(!value.overflowed);
    sink_record_id(event, id);
    sink_record_put(r, SINK_RECORD_PARKED, id, buffer_view(&value));
}

bool sink_record_can_park(const struct sink_record *r,
                          const char *id,
                          size_t count_max)
{
    return sink_record_has(r, SINK_RECORD_PARKED, id) ||
           (sink_record_count(r, SINK_RECORD_PARKED) < count_max &&
            registry_usage(r->shard->options.registry, SINK_RECORD_PARKED "/")
                    .bytes < SINK_RECORD_BYTES_MAX);
}

/* Each entry is an identifier and a u64 time, the oldest first. */
void sink_record_put_dropped(const struct sink_record *r, struct bytes ids)
{
    const size_t size_max =
        SINK_RECORD_DROPPED_MAX * (TEXT_UUID_LEN + sizeof(uint64_t));
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX};
    struct bytes id;

    (void)sink_record_get(r, SINK_RECORD_DROPPED, "", &value);
    while (bytes_take(&ids, TEXT_UUID_LEN, &id)) {
        buffer_append(&value, id);
        buffer_u64(&value, r->shard->now.wall_ms);
    }
    buffer_consume(&value, value.len - smaller(value.len, size_max));
    sink_record_put(r, SINK_RECORD_DROPPED, "", buffer_view(&value));
}

uint64_t sink_record_dropped(const struct sink_record *r, const char *id)
{
    CLEANUP(buffer_done) struct buffer value = new_value();
    uint64_t found_ms = 0;
    uint64_t time_ms;
    struct bytes rest;
    struct bytes own;

    (void)sink_record_get(r, SINK_RECORD_DROPPED, "", &value);
    rest = buffer_view(&value);
    while (bytes_take(&rest, TEXT_UUID_LEN, &own) &&
           bytes_take_u64(&rest, &time_ms)) {
        found_ms = bytes_equal_text(own, id) ? time_ms : found_ms;
    }
    return found_ms;
}

void sink_record_unpark(const struct sink_record *r, const struct event *event)
{
    char id[TEXT_UUID_LEN + 1];

    sink_record_id(event, id);
    if (sink_record_has(r, SINK_RECORD_RETRY, id)) {
        sink_record_remove(r, SINK_RECORD_RETRY, id);
    }
    if (sink_record_has(r, SINK_RECORD_PARKED, id)) {
        sink_record_remove(r, SINK_RECORD_PARKED, id);
    }
}
