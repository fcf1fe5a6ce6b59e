/* SPDX-License-Identifier: Apache-2.0 */
/* A member that returns has a new incarnation, which voids its entry. */
#include "cluster/hub/absence.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"

struct absence {
    uint64_t gone_ms;
    uint64_t wall_ms;
};

static bool is_gone(const struct gossip_member *member)
{
    return member != NULL &&
           (member->state == GOSSIP_DEAD || member->state == GOSSIP_LEFT);
}

/* Returns the entry's incarnation, or 0 without an entry. */
static uint64_t load(struct registry *r, uint64_t node, struct absence *ret)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    uint64_t incarnation;
    struct bytes rest;

    (void)registry_get(r, REGISTRY_KEY(ABSENCE_PREFIX, node), &value);
    rest = buffer_view(&value);
    return bytes_take_u64(&rest, &incarnation) &&
                   bytes_take_u64(&rest, &ret->gone_ms) &&
                   bytes_take_u64(&rest, &ret->wall_ms)
               ? incarnation
               : 0;
}

static void save(struct registry *r,
                 const struct gossip_member *member,
                 struct absence absence)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};

    buffer_u64(&value, member->incarnation);
    buffer_u64(&value, absence.gone_ms);
    buffer_u64(&value, absence.wall_ms);
    registry_put(r,
                 absence.wall_ms,
                 REGISTRY_KEY(ABSENCE_PREFIX, member->id),
                 buffer_view(&value));
}

void absence_sync(struct membership *m,
                  struct registry *r,
                  uint64_t wall_ms,
                  bool starting)
{
    const struct gossip_member *member;

    for (size_t i = 0; (member = membership_at(m, i)) != NULL; i++) {
        struct absence stored = {0};
        uint64_t incarnation;
        uint64_t gone_ms = 0;

        if (!is_gone(member)) {
            continue;
        }
        incarnation = load(r, member->id, &stored);
        if (incarnation > member->incarnation) {
            continue; /* this node has missed its return */
        }
        if (incarnation == member->incarnation) {
            gone_ms = stored.gone_ms;
            if (starting && wall_ms > stored.wall_ms) {
                gone_ms += smaller(wall_ms - stored.wall_ms, ABSENCE_SAVE_MS);
            }
        }
        gone_ms = membership_backdate(m, i, gone_ms);
        if (incarnation < member->incarnation ||
            gone_ms - stored.gone_ms >= ABSENCE_SAVE_MS) {
            save(r, member, (struct absence){gone_ms, wall_ms});
        }
    }
}

void absence_prune(const struct membership *m, struct registry *r)
{
    for (uint64_t node = 0; registry_key_next(r, ABSENCE_PREFIX, &node);) {
        if (!is_gone(membership_find(m, node))) {
            registry_forget(r, REGISTRY_KEY(ABSENCE_PREFIX, node));
        }
    }
}
