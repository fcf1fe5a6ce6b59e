/* SPDX-License-Identifier: Apache-2.0 */
/* Links, files and the control topic keep the order of a writer's entries. Any
 * other order would only cause a needless recheck of everything. */
#include "src/node/auth/recheck_log.h"

#include "base/cleanup.h"
#include "proto/appsync/channel_name.h"

#include <inttypes.h>
#include <stdio.h>

#define FLAG_EVERY_API 1
#define FLAG_IMPLIED 2

struct recheck_entry {
    uint64_t node;
    uint64_t number;
    uint64_t wall_ms; /* only selects the ring to remove */
    struct recheck recheck;
};

struct recheck_writer {
    struct map_node by_node;
    uint64_t node;
    uint64_t seen;    /* the highest number before the current changes */
    uint64_t highest; /* and with them */
    uint64_t wall_ms;
};

struct recheck_slot {
    char key[REGISTRY_KEY_BYTES_MAX];
    uint64_t version;
    uint64_t number; /* 0: it has no entry */
};

struct recheck_search {
    struct registry *registry;
    const struct recheck_writer *oldest;
};

bool recheck_log_is_pattern(struct bytes text)
{
    CLEANUP(buffer_done) struct buffer unscoped = {.cap = text.len};
    struct channel_name name;

    channel_name_print(text, &unscoped);
    return text.len == 0 ||
           (text.data[0] == '/' &&
            channel_name_parse_pattern(buffer_view(&unscoped), &name) == 0 &&
            text.len + (name.wildcard ? 0 : 2) <= CHANNEL_NAME_BYTES_MAX &&
            bytes_equal(channel_name_view(&name), buffer_view(&unscoped)));
}

static bool decode(struct bytes value, struct recheck_entry *ret)
{
    uint8_t flags = 0;
    bool good = bytes_take_u64(&value, &ret->node) &&
                bytes_take_u64(&value, &ret->number) &&
                bytes_take_u64(&value, &ret->wall_ms) &&
                bytes_take_u8(&value, &flags) &&
                bytes_take_blob(&value, &ret->recheck.api) &&
                bytes_take_blob(&value, &ret->recheck.user) &&
                bytes_take_blob(&value, &ret->recheck.pattern);

    ret->recheck.every_api = (flags & FLAG_EVERY_API) != 0;
    ret->recheck.implied = (flags & FLAG_IMPLIED) != 0;
    return good && ret->number < INT64_MAX &&
           recheck_log_is_pattern(ret->recheck.pattern);
}

static struct recheck_writer *find(const struct recheck_log *log, uint64_t node)
{
    return (void *)map_find(&log->writers, bytes_of(&node, sizeof(node)));
}

void recheck_log_done(struct recheck_log *log)
{
    map_delete_all(&log->writers);
}

/* Take the next readable entry of `changes`. */
static bool take(struct bytes *changes,
                 struct recheck_entry *ret,
                 bool *unreadable)
{
    struct bytes key;
    struct bytes value;

    while (bytes_take_blob(changes, &key) && bytes_take_blob(changes, &value)) {
        if (decode(value, ret)) {
            return true;
        }
        *unreadable |= value.len > 0;
    }
    return false;
}

bool recheck_log_follow(struct recheck_log *log,
                        struct registry *r,
                        void (*apply)(void *context, const struct recheck *),
                        void *context)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX / 4};
    bool only_new =
        registry_copy_since(r, RECHECK_LOG_PREFIX, &log->edition, &changes);
    struct recheck_entry e;
    uint64_t expected = 0;
    uint64_t found = 0;
    struct recheck everything = {.every_api = true, .implied = true};
    bool missed = false;

    for (struct bytes rest = buffer_view(&changes); take(&rest, &e, &missed);) {
        struct recheck_writer *w = find(log, e.node);

        if (w == NULL) {
            w = map_add(
                &log->writers, sizeof(*w), bytes_of(&e.node, sizeof(e.node)));
            w->node = e.node;
        }
        everything.implied &= e.recheck.implied;
        found += e.number > w->seen;
        if (e.number > w->highest) {
            expected += e.number - w->highest;
            w->highest = e.number;
            w->wall_ms = e.wall_ms;
        }
    }
    missed |= found != expected;

    /* A writer that has lost its last entries uses their numbers again. */
    for (struct bytes rest = buffer_view(&changes);
         !missed && take(&rest, &e, &missed);) {
        if (only_new || e.number > find(log, e.node)->seen) {
            apply(context, &e.recheck);
        }
    }
    for (struct bytes rest = buffer_view(&changes); take(&rest, &e, &missed);) {
        struct recheck_writer *w = find(log, e.node);

        w->seen = w->highest;
    }
    if (missed) {
        apply(context, &everything);
    }
    return !missed;
}

/* The slot that this number uses. */
static struct recheck_slot slot_of(struct registry *r,
                                   uint64_t node,
                                   uint64_t number)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct recheck_slot slot;
    struct recheck_entry e;

    (void)snprintf(slot.key,
                   sizeof(slot.key),
                   RECHECK_LOG_PREFIX "%016" PRIx64 "/%03" PRIx64,
                   node,
                   number % RECHECK_LOG_RING);
    slot.version = registry_get(r, slot.key, &text);
    slot.number = decode(buffer_view(&text), &e) ? e.number : 0;
    return slot;
}

static void keep_oldest(struct map_node *node, void *context)
{
    const struct recheck_writer *w = (void *)node;
    struct recheck_search *s = context;

    if ((s->oldest == NULL || w->wall_ms < s->oldest->wall_ms) &&
        slot_of(s->registry, w->node, w->seen - 1).number > 0) {
        s->oldest = w;
    }
}

/* A removal gets the earliest possible stamp, so that it loses against a new
 * entry that this node has not received yet. */
static void remove_oldest_ring(const struct recheck_log *log,
                               struct registry *r)
{
    struct recheck_search s = {.registry = r};

    map_each(&log->writers, keep_oldest, &s);
    for (uint64_t i = 0; s.oldest != NULL && i < RECHECK_LOG_RING; i++) {
        struct recheck_slot slot = slot_of(r, s.oldest->node, i);

        if (slot.number > 0 && slot.number < s.oldest->seen) {
            (void)registry_put_if(
                r, 0, slot.key, bytes_of(NULL, 0), &slot.version);
        }
    }
}

void recheck_log_put(const struct recheck_log *log,
                     struct registry *r,
                     uint64_t node,
                     uint64_t wall_ms,
                     const struct recheck *recheck,
                     char ret_key[REGISTRY_KEY_BYTES_MAX])
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const struct recheck_writer *own = find(log, node);
    uint64_t number = own != NULL ? own->seen + 1 : 1;
    struct recheck_slot slot;

    /* Another shard may take a number first. */
    do {
        while ((slot = slot_of(r, node, number)).number >= number) {
            number = slot.number + 1;
        }
        buffer_clear(&text);
        buffer_u64(&text, node);
        buffer_u64(&text, number);
        buffer_u64(&text, wall_ms);
        buffer_u8(&text,
                  (recheck->every_api ? FLAG_EVERY_API : 0) |
                      (recheck->implied ? FLAG_IMPLIED : 0));
        buffer_blob(&text, recheck->api);
        buffer_blob(&text, recheck->user);
        buffer_blob(&text, recheck->pattern);
    } while (!registry_put_if(
        r, wall_ms, slot.key, buffer_view(&text), &slot.version));
    memcpy(ret_key, slot.key, strlen(slot.key) + 1);
    if (registry_usage(r, RECHECK_LOG_PREFIX).count > RECHECK_LOG_ENTRIES_MAX) {
        remove_oldest_ring(log, r);
    }
}
