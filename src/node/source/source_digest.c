/* SPDX-License-Identifier: Apache-2.0 */
/* A value in the registry is a stored format: u64 number, u64 digest. */
#include "src/node/source/source_digest.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "src/node/source/source_record.h"

#include <inttypes.h>
#include <stdio.h>

#define SAVE_MS 10000
#define VALUE_BYTES (2 * sizeof(uint64_t))

static void digest_key(uint64_t origin, char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(
        ret, REGISTRY_KEY_BYTES_MAX, "source-digest/%016" PRIx64, origin);
}

static void take_from_log(struct source_reader *r, struct source_part *p)
{
    const struct source_host *host = &r->options.host;
    struct event *event;

    if (p->digest_tried == p->stored || p->stopped || p->check != 0) {
        return;
    }
    p->digest_tried = p->stored;
    event = host->last_event(host->context, p->origin);
    if (event != NULL) {
        p->digest = source_record_digest(event);
        p->digest_of = event->sequence & ~EVENT_ENGINE_BIT;
        event_unref(event);

        /* The log may have grown since it was sampled. */
        p->stored = larger(p->stored, p->digest_of);
        p->sent = larger(p->sent, p->stored);
        p->passed = larger(p->passed, p->stored);
    }
}

void source_digest_find(struct source_reader *r, struct source_part *p)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    char key[REGISTRY_KEY_BYTES_MAX];
    struct bytes rest;
    uint64_t number;
    uint64_t digest;

    take_from_log(r, p);
    if (p->digest_of == p->stored || p->stopped) {
        return;
    }
    digest_key(p->origin, key);
    (void)registry_get(r->options.registry, key, &value);
    rest = buffer_view(&value);
    if (bytes_take_u64(&rest, &number) && bytes_take_u64(&rest, &digest) &&
        number > p->digest_of && number <= p->stored) {
        p->digest_of = p->saved = number;
        p->digest = digest;
    }
}

static void save(struct source_reader *r, struct source_part *p)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    char key[REGISTRY_KEY_BYTES_MAX];

    digest_key(p->origin, key);
    buffer_u64(&value, p->digest_of);
    buffer_u64(&value, p->digest);
    registry_put(r->options.registry, r->now.wall_ms, key, buffer_view(&value));
    p->saved = p->digest_of;
    p->save_ms = r->clock_ms + SAVE_MS;
}

void source_digest_tick(struct source_reader *r,
                        struct source_part *p,
                        bool idle)
{
    bool due = (p->serial != 0 || p->stopped) && r->clock_ms >= p->save_ms;

    if (idle || due) {
        take_from_log(r, p);
    }
    if (due && p->digest_of > p->saved) {
        save(r, p);
    }
}

void source_digest_retire(const struct source_reader *r, uint64_t wall_ms)
{
    for (size_t i = 0; i < r->source->count; i++) {
        char key[REGISTRY_KEY_BYTES_MAX];

        digest_key(r->source->partitions[i].origin, key);
        if (registry_get(r->options.registry, key, NULL) != 0) {
            registry_put(r->options.registry, wall_ms, key, bytes_of(NULL, 0));
        }
    }
}
