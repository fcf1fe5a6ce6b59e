/* SPDX-License-Identifier: Apache-2.0 */
/* The table fills only while erasures cannot move to the archive. */
#include "src/node/api/erasure_store.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_table.h"

#include <inttypes.h>
#include <stdio.h>

#define SHARES 64
#define REFILL_MS_MAX \
    UINT64_C(17280000000) /* 200 days; the limiter has no more */
#define AUDIT_BYTES_MAX ((size_t)512 << 10)

struct erasure erasure_store_find(const struct shard *shard,
                                  uint64_t id,
                                  struct buffer *room)
{
    erasure_table_follow(shard->options.erasures, shard->options.registry);
    return erasure_table_get(shard->options.erasures, id, room);
}

static void keep_lower(char *lowest, const char *name)
{
    if (lowest[0] == '\0' || strcmp(name, lowest) < 0) {
        memcpy(lowest, name, strlen(name) + 1);
    }
}

/* The archive is read last, because erasures move there meanwhile. */
int erasure_store_next(const struct shard *shard,
                       char name[REGISTRY_KEY_BYTES_MAX])
{
    struct registry *r = shard->options.registry;
    const struct registry_archive *a = registry_archive_of(r);
    char lowest[REGISTRY_KEY_BYTES_MAX] = "";
    char next[REGISTRY_KEY_BYTES_MAX];
    int rc = RC_NOT_FOUND;
    uint64_t id = 0;

    for (int i = 0; i < 2; i++) {
        memcpy(next, name, sizeof(next));
        if (registry_next(
                r, i == 0 ? ERASURE_PREFIX : ERASURE_FETCHED_PREFIX, next)) {
            keep_lower(lowest, next);
        }
    }
    if (a != NULL && (name[0] == '\0' ||
                      (text_hex_u64(bytes_text(name), &id) && ++id != 0))) {
        rc = a->items->next_id(a->items, &id);
    }
    if (rc == 0) {
        (void)snprintf(next, sizeof(next), "%016" PRIx64, id);
        keep_lower(lowest, next);
    }
    memcpy(name, lowest, sizeof(lowest));
    return rc == RC_NOT_FOUND && name[0] != '\0' ? 0 : rc;
}

/* Spend the user's share of the room beyond `limit`. The limiter counts it in
 * milliseconds of the time that a share takes to refill. */
static bool spend_share(const struct shard *shard,
                        const struct grant *grant,
                        uint64_t limit,
                        uint64_t bytes)
{
    const struct shard_options *o = &shard->options;
    uint64_t refill_ms =
        smaller(erasure_kept_ms(o->log_age_max_ms, false), REFILL_MS_MAX);
    const struct limiter_cost cost = {
        .whose = hash_seeded(bytes_text(ERASURE_PREFIX),
                             grant->terms.principal +
                                 (limit == ERASURE_TABLE_BYTES_MAX)),
        .amount = 1 + bytes * refill_ms / (limit / 2 / SHARES),
        .per_s = 1000,
        .burst = refill_ms};

    return limiter_spend(o->limiter, shard->now, &cost, 1, LIMITER_TRY) == 1;
}

static enum problem admit(const struct shard *shard,
                          const struct grant *grant,
                          const struct erasure *e)
{
    const struct erasure_table *t = shard->options.erasures;
    size_t bytes =
        ERASURE_ENTRY_BYTES + e->pattern.len + e->names.len + e->bounds.len;
    struct erasure_archive_usage file =
        erasure_archive_usage(shard->options.registry);

    if (grant->admin) {
        return t->bytes < ERASURE_TABLE_ADMINS_BYTES_MAX
                   ? PROBLEM_NONE
                   : PROBLEM_ERASURES_TOO_MANY;
    }
    if (t->bytes >= ERASURE_TABLE_USERS_BYTES_MAX ||
        file.used / 3 >= file.limit / 2 ||
        (t->bytes >= ERASURE_TABLE_BYTES_MAX &&
         !spend_share(shard, grant, ERASURE_TABLE_BYTES_MAX, bytes)) ||
        (file.used >= file.limit &&
         !spend_share(shard, grant, file.limit, 2 * bytes))) {
        return PROBLEM_ERASURES_SHARE;
    }
    return PROBLEM_NONE;
}

void erasure_store_audit(const struct client *client,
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

enum problem erasure_store_put(const struct client *client,
                               const struct grant *grant,
                               const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    const struct shard *shard = client->shard;
    const struct erasure old = erasure_store_find(shard, e->id, &room);
    bool is_new = old.pattern.len == 0;
    enum problem problem = is_new ? admit(shard, grant, e) : PROBLEM_NONE;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (erasure_replaces(e, &old)) {
        erasure_put(shard->options.registry, shard->now.wall_ms, e);
    }
    if (is_new) {
        erasure_store_audit(client, grant, e);
    }
    return PROBLEM_NONE;
}
