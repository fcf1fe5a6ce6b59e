/* SPDX-License-Identifier: Apache-2.0 */
/* A value in the registry is a stored format, of u64: the record's sequence
 * without EVENT_ENGINE_BIT, and its digest. Since 0.16.0 its time follows, and
 * a sequence of the log with the number up to which no event follows that. */
#include "src/node/source/source_digest.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "src/node/source/source_record.h"

#include <inttypes.h>
#include <stdio.h>

#define SAVE_MS 10000
#define VALUE_WORDS 5
#define VALUE_BYTES (VALUE_WORDS * sizeof(uint64_t))
#define EPOCHS_MAX 8 /* that a comparison looks at */

static void digest_key(uint64_t origin, char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(
        ret, REGISTRY_KEY_BYTES_MAX, "source-digest/%016" PRIx64, origin);
}

static bool is_same(const struct event *a, const struct event *b)
{
    return a->blank != EVENT_NOT_BLANK
               ? a->time_ms == b->time_ms && bytes_equal(a->channel, b->channel)
               : source_record_digest(a) == source_record_digest(b);
}

enum source_digest_match source_digest_compare(const struct source_reader *r,
                                               const struct source_part *p,
                                               const struct event *event,
                                               uint64_t number)
{
    const struct source_host *host = &r->options.host;
    enum source_digest_match match = SOURCE_DIGEST_UNKNOWN;

    for (uint64_t back = 0; back <= smaller(p->epoch, EPOCHS_MAX); back++) {
        struct vector_entry name = {
            p->origin, event_engine_sequence(p->epoch - back, number)};
        struct event *had = host->record(host->context, name);
        bool found =
            had != NULL && had->sequence == name.sequence && !had->gone;
        bool same = found && event != NULL && is_same(had, event);

        if (had != NULL && !found && !had->gone &&
            had->predecessor < name.sequence &&
            match == SOURCE_DIGEST_UNKNOWN) {
            match = SOURCE_DIGEST_NONE;
        }
        event_unref(had);
        if (same) {
            return SOURCE_DIGEST_SAME;
        }
        if (found && back == 0) {
            match = SOURCE_DIGEST_OTHER;
        }
    }
    if (match == SOURCE_DIGEST_OTHER || number != p->digest_of) {
        return match;
    }
    return event != NULL && source_record_digest(event) == p->digest
               ? SOURCE_DIGEST_SAME
               : SOURCE_DIGEST_OTHER;
}

/* An epoch without events yet continues from a record of an earlier one. */
static void take_from_earlier(const struct source_reader *r,
                              struct source_part *p)
{
    const struct source_host *host = &r->options.host;
    struct vector_entry last = {p->origin, source_state_sequence(p, p->stored)};
    struct event *start =
        p->epoch > 0 ? host->record(host->context, last) : NULL;
    bool begins = start != NULL && start->sequence == last.sequence &&
                  event_epoch(start->predecessor) < p->epoch;

    event_unref(start);
    for (uint64_t back = 1;
         begins && p->digest_of == 0 && back <= smaller(p->epoch, EPOCHS_MAX);
         back++) {
        struct vector_entry name = {
            p->origin, event_engine_sequence(p->epoch - back, p->stored)};
        struct event *had = host->record(host->context, name);

        if (had != NULL && had->sequence == name.sequence && !had->gone &&
            had->blank == EVENT_NOT_BLANK) {
            p->digest = source_record_digest(had);
            p->digest_of = p->stored;
            p->digest_ms = had->time_ms;
        }
        event_unref(had);
    }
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
    if (event != NULL && event_epoch(event->sequence) == p->epoch) {
        p->digest = source_record_digest(event);
        p->digest_of = event_number(event->sequence);
        p->digest_ms = event->time_ms;

        /* The log may have grown since it was sampled. */
        p->stored = larger(p->stored, p->digest_of);
        p->sent = larger(p->sent, p->stored);
        p->passed = larger(p->passed, p->stored);
    }
    event_unref(event);
    if (p->digest_of == 0) {
        take_from_earlier(r, p);
    }
}

void source_digest_find(struct source_reader *r, struct source_part *p)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    char key[REGISTRY_KEY_BYTES_MAX];
    uint64_t words[VALUE_WORDS] = {0};
    struct bytes rest;
    uint64_t number;

    take_from_log(r, p);
    if (p->stopped) {
        return;
    }
    digest_key(p->origin, key);
    (void)registry_get(r->options.registry, key, &value);
    rest = buffer_view(&value);
    for (size_t i = 0; i < VALUE_WORDS; i++) {
        (void)bytes_take_u64(&rest, &words[i]);
    }
    number = event_number(EVENT_ENGINE_BIT | words[0]);
    if (event_epoch(EVENT_ENGINE_BIT | words[0]) == p->epoch &&
        number > p->digest_of && number <= p->stored) {
        p->digest_of = p->saved = number;
        p->digest = words[1];
        p->digest_ms = words[2];
    }
    if (words[3] == source_state_sequence(p, p->sent) && words[4] <= p->last) {
        p->passed = larger(p->passed, words[4]);
    }
}

static void save(struct source_reader *r, struct source_part *p)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    char key[REGISTRY_KEY_BYTES_MAX];

    digest_key(p->origin, key);
    buffer_u64(&value,
               source_state_sequence(p, p->digest_of) & ~EVENT_ENGINE_BIT);
    buffer_u64(&value, p->digest);
    buffer_u64(&value, p->digest_ms);
    buffer_u64(&value, source_state_sequence(p, p->sent));
    buffer_u64(&value, p->passed);
    registry_put(r->options.registry, r->now.wall_ms, key, buffer_view(&value));
    p->saved = p->digest_of;
    p->saved_passed = p->passed;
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
    if (due && (p->digest_of > p->saved ||
                p->passed > larger(p->sent, p->saved_passed))) {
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
