/* SPDX-License-Identifier: Apache-2.0 */
/* A node that was last seen with a release before RELEASE_OLDEST cannot link
 * until it is upgraded, so no format waits for it. */
#include "src/node/config/rollout.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "proto/json/json_edit.h"

#include <inttypes.h>

#define FORMATS_KEY "upgrade/formats"
#define OWN_KEY ".release"
#define MEMBER_PREFIX "upgrade/member/"
#define ENDED_PREFIX "upgrade/ended/"

struct rollout_value {
    uint16_t release; /* 0: the key has no value */
    uint8_t detail;   /* upgrade.hold */
};

static struct rollout_value get(struct registry *r, const char *key)
{
    CLEANUP(buffer_done) struct buffer copy = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct rollout_value v = {0};
    struct bytes rest;

    (void)registry_get(r, key, &copy);
    rest = buffer_view(&copy);
    (void)(bytes_take_u16(&rest, &v.release) &&
           bytes_take_u8(&rest, &v.detail));
    return v;
}

/* False: the key had that value. */
static bool put(struct registry *r,
                uint64_t wall_ms,
                const char *key,
                struct rollout_value v)
{
    const uint8_t value[] = {
        (uint8_t)v.release, (uint8_t)(v.release >> 8), v.detail};
    struct rollout_value old = get(r, key);

    if (old.release == v.release && old.detail == v.detail) {
        return false;
    }
    registry_put(r, wall_ms, key, bytes_of(value, sizeof(value)));
    return true;
}

static bool put_release(struct registry *r,
                        uint64_t wall_ms,
                        const char *key,
                        unsigned release)
{
    return put(
        r, wall_ms, key, (struct rollout_value){.release = (uint16_t)release});
}

static unsigned stored_formats(struct registry *r)
{
    uint16_t release = get(r, FORMATS_KEY).release;

    return release == 0 ? RELEASE_CURRENT : release;
}

unsigned rollout_formats(struct registry *r)
{
    return (unsigned)smaller(larger(stored_formats(r), RELEASE_OLDEST),
                             RELEASE_CURRENT);
}

bool rollout_can_hold(struct registry *r)
{
    return smaller(get(r, OWN_KEY).release, stored_formats(r)) >=
           RELEASE_OLDEST;
}

/* The cluster has a member or data of that release. */
static void note(struct registry *r, uint64_t wall_ms, unsigned release)
{
    if (release >= RELEASE_OLDEST && release < rollout_formats(r)) {
        (void)put_release(r, wall_ms, FORMATS_KEY, release);
    }
}

void rollout_open(struct registry *r, uint64_t wall_ms)
{
    if (stored_formats(r) < RELEASE_OLDEST) {
        rollout_finalize(r, wall_ms);
    }
    note(r, wall_ms, get(r, OWN_KEY).release);
    (void)put_release(r, wall_ms, OWN_KEY, RELEASE_CURRENT);
}

void rollout_announce(struct registry *r,
                      uint64_t wall_ms,
                      uint64_t node,
                      bool hold)
{
    (void)put(r,
              wall_ms,
              REGISTRY_KEY(MEMBER_PREFIX, node),
              (struct rollout_value){RELEASE_CURRENT, hold});
}

void rollout_note_member(struct registry *r, uint64_t wall_ms, uint64_t node)
{
    note(r, wall_ms, get(r, REGISTRY_KEY(MEMBER_PREFIX, node)).release);
}

void rollout_finalize(struct registry *r, uint64_t wall_ms)
{
    if (stored_formats(r) < RELEASE_CURRENT) {
        (void)put_release(r, wall_ms, FORMATS_KEY, RELEASE_CURRENT);
    }
}

bool rollout_end_rollback(struct registry *r,
                          uint64_t wall_ms,
                          uint64_t node,
                          unsigned release)
{
    return put_release(r, wall_ms, REGISTRY_KEY(ENDED_PREFIX, node), release);
}

static bool holds(struct registry *r, uint64_t node)
{
    return get(r, REGISTRY_KEY(MEMBER_PREFIX, node)).detail != 0;
}

bool rollout_has_ended(struct registry *r, uint64_t node)
{
    return get(r, REGISTRY_KEY(ENDED_PREFIX, node)).release >=
           rollout_formats(r);
}

/* A hold means nothing while there is no upgrade. */
bool rollout_agrees(struct registry *r, uint64_t node)
{
    struct rollout_value v = get(r, REGISTRY_KEY(MEMBER_PREFIX, node));

    return v.release >= RELEASE_CURRENT &&
           (v.detail == 0 || rollout_formats(r) == RELEASE_CURRENT);
}

void rollout_forget(struct registry *r, uint64_t node)
{
    registry_forget(r, REGISTRY_KEY(MEMBER_PREFIX, node));
    registry_forget(r, REGISTRY_KEY(ENDED_PREFIX, node));
}

bool rollout_next_member(struct registry *r, uint64_t *node)
{
    return registry_key_next(r, MEMBER_PREFIX, node);
}

bool rollout_is_held_by_another(struct registry *r, uint64_t self)
{
    bool held = false;

    for (uint64_t node = 0; rollout_next_member(r, &node);) {
        held |= node != self && holds(r, node);
    }
    return held;
}

static const char *state_name(struct registry *r)
{
    return rollout_formats(r) == RELEASE_CURRENT ? "final"
           : rollout_is_held_by_another(r, 0)    ? "held"
                                                 : "pending";
}

static void write_nodes(struct registry *r,
                        const char *name,
                        bool (*is_listed)(struct registry *r, uint64_t node),
                        struct buffer *out)
{
    json_edit_open(out, name, '[');
    for (uint64_t node = 0; rollout_next_member(r, &node);) {
        if (is_listed(r, node)) {
            json_edit_item_hex(out, node);
        }
    }
    buffer_u8(out, ']');
}

void rollout_write_json(struct registry *r, struct buffer *out)
{
    json_edit_open(out, "upgrade", '{');
    json_edit_text(out, "state", state_name(r));
    buffer_printf(out, ",\"formats\":\"0.%u\"", rollout_formats(r));
    write_nodes(r, "held_by", holds, out);
    write_nodes(r, "no_rollback", rollout_has_ended, out);
    buffer_u8(out, '}');
}

/* A cluster that was never upgraded gets no line. */
void rollout_write_text(struct registry *r, struct buffer *out)
{
    unsigned formats = rollout_formats(r);

    if (formats == RELEASE_CURRENT) {
        buffer_text(out,
                    get(r, FORMATS_KEY).release > 0 ? "upgrade  final\n" : "");
        return;
    }
    buffer_printf(out,
                  "upgrade  %s: the nodes keep the formats of 0.%u until all "
                  "run this release\n",
                  state_name(r),
                  formats);
    for (uint64_t node = 0; rollout_next_member(r, &node);) {
        if (holds(r, node)) {
            buffer_printf(
                out, "upgrade  %016" PRIx64 " has upgrade.hold = true\n", node);
        }
        if (rollout_has_ended(r, node)) {
            buffer_printf(out,
                          "upgrade  %016" PRIx64 " needed a newer format, and "
                          "cannot roll back with its data\n",
                          node);
        }
    }
}
