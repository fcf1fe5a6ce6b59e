/* SPDX-License-Identifier: Apache-2.0 */
/* Erasures are forgotten only when the list is full. */
#include "src/node/api/erasure_store.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/apis.h"
#include "src/node/erasure/erasure_table.h"

#include <inttypes.h>

#define DAY_MS UINT64_C(86400000)
#define AUDIT_BYTES_MAX ((size_t)512 << 10)

const struct erasure *erasure_store_find(const struct shard *shard, uint64_t id)
{
    const struct erasure_entry *entry;

    erasure_table_follow(shard->options.erasures, shard->options.registry);
    entry = erasure_table_find(shard->options.erasures, id);
    return entry != NULL ? &entry->erasure : NULL;
}

struct oldest {
    const struct config_snapshot *config;
    const struct erasure *erasure;
    uint64_t since_ms;
};

/* A member that is away can have values of any age, until it is forgotten. A
 * source of values reads its whole topic, so those erasures must stay. */
static void find_oldest(struct map_node *node, void *context)
{
    const struct erasure *e =
        &map_entry(node, struct erasure_entry, node)->erasure;
    struct oldest *oldest = context;
    const struct log_window *w =
        apis_window(oldest->config, event_namespace(e->pattern));
    bool values = w != NULL && w->channel.latest;
    uint64_t since_ms = e->time_ms + (values ? 7 * DAY_MS : 0);

    if (values && w->channel.source != 0) {
        return;
    }
    if (oldest->erasure == NULL || since_ms < oldest->since_ms) {
        oldest->erasure = e;
        oldest->since_ms = since_ms;
    }
}

/* Forget old erasures until another fits. Every log has trimmed their events.
 */
static bool make_room(const struct shard *shard)
{
    const struct shard_options *o = &shard->options;
    uint64_t kept_ms = o->log_age_max_ms + DAY_MS;

    for (;;) {
        struct oldest oldest = {.config = o->config};

        erasure_table_follow(o->erasures, o->registry);
        if (o->erasures->bytes < ERASURE_TABLE_BYTES_MAX) {
            return true;
        }
        map_each(&o->erasures->entries, find_oldest, &oldest);
        if (oldest.erasure == NULL ||
            oldest.since_ms + kept_ms > shard->now.wall_ms) {
            return false;
        }
        erasure_remove(o->registry, shard->now.wall_ms, oldest.erasure->id);
    }
}

static void write_audit(const struct client *client,
                        const struct grant *grant,
                        const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer what = {.cap = AUDIT_BYTES_MAX};
    struct bytes names = e->names;
    struct channel_name channel;
    struct vector_entry name;

    channel_name_of(e->pattern, &channel);
    buffer_printf(&what, "%016" PRIx64, e->id);
    while (erasure_take_pair(&names, &name)) {
        char text[TEXT_UUID_LEN];
        uint8_t id[16];

        if (name.origin != ERASURE_NAME_KEY) {
            event_uuid(name.origin, name.sequence, id);
            text_uuid(id, text);
            buffer_printf(&what, " %.*s", TEXT_UUID_LEN, text);
        }
    }
    buffer_u8(&what, '\0');
    audit(client,
          &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                .operation = rights_name(RIGHT_ERASE),
                                .grant = grant,
                                .channel = &channel,
                                .target = (const char *)what.data});
}

bool erasure_store_put(const struct client *client,
                       const struct grant *grant,
                       const struct erasure *e)
{
    const struct shard *shard = client->shard;
    const struct erasure *old = erasure_store_find(shard, e->id);

    if (old == NULL && !make_room(shard)) {
        return false;
    }
    if (old == NULL || (old->nodes.len == 0 && e->nodes.len > 0)) {
        erasure_put(shard->options.registry, shard->now.wall_ms, e);
    }
    if (old == NULL) {
        write_audit(client, grant, e);
    }
    return true;
}
