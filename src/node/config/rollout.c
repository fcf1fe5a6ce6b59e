/* SPDX-License-Identifier: Apache-2.0 */
/* Releases before 0.18.0 stored no version of their own, so rollout_open()
 * recognizes 0.17.0 by keys and formats that 0.9.0 never wrote. */
#include "src/node/config/rollout.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "proto/json/json_edit.h"

#include <inttypes.h>

#define ORIGIN_KEY "upgrade/origin"
#define FORMATS_KEY "upgrade/formats"
#define GUESS_KEY "upgrade/guess"
#define OWN_KEY ".release"
#define MEMBER_PREFIX "upgrade/member/"
#define ENDED_PREFIX "upgrade/ended/"

struct rollout_value {
    uint16_t release; /* 0: the key has no value */
    uint8_t detail;   /* upgrade.hold, or a level */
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

/* A release of 0 removes the key. False: it had that value. */
static bool put(struct registry *r,
                uint64_t wall_ms,
                const char *key,
                struct rollout_value v)
{
    CLEANUP(buffer_done) struct buffer change = {.cap = SIZE_MAX / 4};
    const uint8_t value[] = {
        (uint8_t)v.release, (uint8_t)(v.release >> 8), v.detail};
    struct rollout_value old = get(r, key);

    if (old.release == v.release && old.detail == v.detail) {
        return false;
    }
    buffer_blob(&change, bytes_text(key));
    buffer_blob(&change, bytes_of(value, v.release > 0 ? sizeof(value) : 0));
    registry_put_all(
        r, wall_ms, buffer_view(&change), strcmp(key, ORIGIN_KEY) == 0);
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

/* A cluster's own origin replaces the guess of a node that joins it. */
static bool is_guess(struct registry *r)
{
    return get(r, ORIGIN_KEY).release == RELEASE_0_9 &&
           get(r, GUESS_KEY).release > 0;
}

static bool needs_setting(struct registry *r)
{
    return is_guess(r) && get(r, GUESS_KEY).detail == COMPATIBILITY_AUTO &&
           get(r, OWN_KEY).detail == COMPATIBILITY_AUTO;
}

enum compatibility rollout_compatibility(struct registry *r,
                                         enum compatibility setting)
{
    bool old = get(r, ORIGIN_KEY).release == RELEASE_0_9 &&
               get(r, GUESS_KEY).detail != COMPATIBILITY_0_17;
    enum compatibility stored = old ? COMPATIBILITY_0_9 : COMPATIBILITY_0_17;

    return setting != COMPATIBILITY_AUTO ? setting : stored;
}

const char *rollout_compatibility_name(enum compatibility level)
{
    return level == COMPATIBILITY_0_9 ? "0.9" : "0.17";
}

enum release rollout_formats(struct registry *r)
{
    uint16_t release = get(r, FORMATS_KEY).release;

    return release == 0 ? RELEASE_CURRENT
                        : (enum release)smaller(release, RELEASE_CURRENT);
}

/* The cluster has a member or data of that release. */
static void note(struct registry *r, uint64_t wall_ms, enum release release)
{
    if (get(r, ORIGIN_KEY).release == 0) {
        (void)put_release(r, wall_ms, ORIGIN_KEY, release);
    }
    if (release < rollout_formats(r)) {
        (void)put_release(r, wall_ms, FORMATS_KEY, release);
    }
}

static bool has_traces_of_0_17(struct registry *r,
                               const struct rollout_directory *d)
{
    static const char *const prefixes[] = {"latest/",
                                           "floor/",
                                           "erased/",
                                           "sent/",
                                           "own/",
                                           "source-begun/",
                                           ".source-due"};
    bool any = d->log_is_raised || d->resumes_had_version;

    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        any |= registry_reaches(r, prefixes[i], 1);
    }
    return any;
}

void rollout_open(struct registry *r,
                  uint64_t wall_ms,
                  const struct rollout_directory *d)
{
    uint16_t own = get(r, REGISTRY_KEY(MEMBER_PREFIX, d->node)).release;
    struct rollout_value last = get(r, OWN_KEY);
    uint16_t release = own > 0 ? own : last.release; /* a restore changes IDs */

    if (release > 0 && release < RELEASE_CURRENT) {
        note(r, wall_ms, release);
    } else if (!registry_reaches(r, "upgrade/", 1) &&
               (d->had_events || registry_edition(r) > 0)) {
        note(r, wall_ms, has_traces_of_0_17(r, d) ? RELEASE_0_17 : RELEASE_0_9);
    } else if (release == 0 && registry_reaches(r, "upgrade/", 1)) {
        note(r, wall_ms, RELEASE_0_18); /* its backups lack OWN_KEY */
    }
    /* 0.17.0 left traces on every cluster member. 0.18.0 marked no guess. */
    if (get(r, ORIGIN_KEY).release == RELEASE_0_9 && !is_guess(r) &&
        !d->had_members && !registry_reaches(r, "latest/", 1)) {
        (void)put_release(r, wall_ms, GUESS_KEY, RELEASE_0_9);
    }
    if (own == 0 && last.detail != COMPATIBILITY_AUTO && is_guess(r)) {
        (void)put(r, wall_ms, GUESS_KEY, last);
    }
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

/* Only a change counts, or members that differ would overwrite each other. */
void rollout_note_setting(struct registry *r,
                          uint64_t wall_ms,
                          enum compatibility setting)
{
    struct rollout_value v = {RELEASE_CURRENT, (uint8_t)setting};
    unsigned kept = setting == COMPATIBILITY_0_9 ? RELEASE_0_9 : RELEASE_0_17;

    if (put(r, wall_ms, OWN_KEY, v) && setting != COMPATIBILITY_AUTO &&
        is_guess(r) && rollout_formats(r) <= RELEASE_0_17) {
        (void)put_release(r, wall_ms, FORMATS_KEY, kept);
    }
}

void rollout_note_member(struct registry *r, uint64_t wall_ms, uint64_t node)
{
    uint16_t release = get(r, REGISTRY_KEY(MEMBER_PREFIX, node)).release;

    if (release > 0 && release < RELEASE_CURRENT) {
        note(r, wall_ms, release);
    }
}

void rollout_finalize(struct registry *r, uint64_t wall_ms)
{
    note(r, wall_ms, RELEASE_CURRENT);
    if (rollout_formats(r) < RELEASE_CURRENT) {
        (void)put_release(r, wall_ms, FORMATS_KEY, RELEASE_CURRENT);
    }
}

bool rollout_end_rollback(struct registry *r,
                          uint64_t wall_ms,
                          uint64_t node,
                          enum release release)
{
    return put_release(r, wall_ms, REGISTRY_KEY(ENDED_PREFIX, node), release);
}

static bool holds(struct registry *r, uint64_t node)
{
    return get(r, REGISTRY_KEY(MEMBER_PREFIX, node)).detail != 0;
}

static bool has_ended(struct registry *r, uint64_t node)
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

static const char *state_name(struct registry *r)
{
    bool held = false;

    if (rollout_formats(r) == RELEASE_CURRENT) {
        return "final";
    }
    for (uint64_t node = 0; rollout_next_member(r, &node);) {
        held |= holds(r, node);
    }
    return held ? "held" : "pending";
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
    write_nodes(r, "no_rollback", has_ended, out);
    buffer_text(out, needs_setting(r) ? ",\"level_guessed\":true}" : "}");
}

/* A cluster that was never upgraded gets no line. */
void rollout_write_text(struct registry *r, struct buffer *out)
{
    unsigned formats = get(r, FORMATS_KEY).release;

    if (needs_setting(r)) {
        buffer_text(out, "warning  level 0.9 is a guess: set compatibility\n");
    }
    if (formats == 0 || formats >= RELEASE_CURRENT) {
        buffer_text(out, formats > 0 ? "upgrade  final\n" : "");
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
        if (has_ended(r, node)) {
            buffer_printf(out,
                          "upgrade  %016" PRIx64 " needed a newer format, and "
                          "cannot roll back with its data\n",
                          node);
        }
    }
}
