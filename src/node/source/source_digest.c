/* SPDX-License-Identifier: Apache-2.0 */
/* A value in the registry is a stored format, of u64: the record's sequence
 * without EVENT_ENGINE_BIT, and its digest. Since 0.16.0 its time follows, and
 * a sequence of the log with the number up to which no event follows that. The
 * values under START_KEY and SHARED_KEY have the first three. */
#include "src/node/source/source_digest.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "src/node/source/source_aged.h"
#include "src/node/source/source_record.h"

#include <string.h>

#define SAVE_MS 10000
#define VALUE_WORDS 5
#define VALUE_BYTES (VALUE_WORDS * sizeof(uint64_t))
#define LAST_KEY "source-digest/"
#define START_KEY "source-start/"
#define SHARED_KEY "source-shared/"

static bool is_same(const struct event *a, const struct event *b)
{
    return a->blank != EVENT_NOT_BLANK
               ? a->time_ms == b->time_ms && bytes_equal(a->channel, b->channel)
               : source_record_digest(a) == source_record_digest(b);
}

bool source_digest_is_damaged(const struct source_reader *r,
                              const struct source_part *p,
                              uint64_t number)
{
    const struct source_host *host = &r->options.host;

    return number != p->digest_of &&
           host->is_damaged(host->context,
                            (struct vector_entry){
                                p->origin, source_state_sequence(p, number)});
}

enum source_digest_match source_digest_compare(const struct source_reader *r,
                                               const struct source_part *p,
                                               const struct event *event,
                                               uint64_t number)
{
    enum source_digest_match match = SOURCE_DIGEST_UNKNOWN;

    for (uint64_t back = 0; back <= smaller(p->epoch, SOURCE_DIGEST_EPOCHS_MAX);
         back++) {
        uint64_t sequence = event_engine_sequence(p->epoch - back, number);
        struct event *had = source_state_record(r, p, sequence);
        bool found = had != NULL && had->sequence == sequence && !had->gone;
        bool same = found && event != NULL && is_same(had, event);

        if (had != NULL && !found && !had->gone &&
            had->predecessor < sequence && match == SOURCE_DIGEST_UNKNOWN) {
            match = SOURCE_DIGEST_NONE;
        }
        event_unref(had);
        if (same) {
            return SOURCE_DIGEST_SAME;
        }
        if (found && (back == 0 || (back == 1 && number < p->start))) {
            match = SOURCE_DIGEST_OTHER;
        }
    }
    if (match == SOURCE_DIGEST_UNKNOWN &&
        source_digest_is_damaged(r, p, number)) {
        return SOURCE_DIGEST_OTHER;
    }
    if (match == SOURCE_DIGEST_OTHER || number != p->digest_of) {
        return match;
    }
    return event != NULL && source_record_digest(event) == p->digest
               ? SOURCE_DIGEST_SAME
               : SOURCE_DIGEST_OTHER;
}

/* Whether a search has yet to compare the digest. That of a peer's later record
 * must not replace it, because the log may trim the record before then. */
static bool is_awaited(const struct source_part *p)
{
    return p->digest_of != 0 && p->digest_of < p->stored &&
           p->digest_of == source_state_unverified(p) &&
           p->search.copies == 0 && (p->serial == 0 || p->search.from != 0);
}

static void take_from_log(struct source_reader *r, struct source_part *p)
{
    const struct source_host *host = &r->options.host;
    struct event *event;

    if (p->digest_tried == p->stored || p->stopped || p->check != 0 ||
        is_awaited(p)) {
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
}

/* Missing words are 0. Returns the value's version. */
static uint64_t get(struct registry *registry,
                    const char *kind,
                    uint64_t origin,
                    uint64_t ret[VALUE_WORDS])
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    const char *key = REGISTRY_KEY(kind, origin);
    uint64_t version = registry_get(registry, key, &value);
    struct bytes rest = buffer_view(&value);

    for (size_t i = 0; i < VALUE_WORDS; i++) {
        ret[i] = 0;
        (void)bytes_take_u64(&rest, &ret[i]);
    }
    return version;
}

uint64_t source_digest_time(struct registry *registry,
                            struct vector_entry position)
{
    uint64_t words[VALUE_WORDS];

    for (size_t i = 0; i < 2; i++) {
        get(registry, i == 0 ? LAST_KEY : START_KEY, position.origin, words);
        if ((EVENT_ENGINE_BIT | words[0]) == position.sequence) {
            return words[2];
        }
    }
    return 0;
}

static uint64_t number_in_epoch(const struct source_part *p, uint64_t word)
{
    uint64_t sequence = EVENT_ENGINE_BIT | word;

    return event_epoch(sequence) == p->epoch ? event_number(sequence) : 0;
}

uint64_t source_digest_saved_start(const struct source_reader *r,
                                   const struct source_part *p)
{
    uint64_t words[VALUE_WORDS];

    get(r->options.registry, START_KEY, p->origin, words);
    return number_in_epoch(p, words[0]);
}

static void take_from_registry(const struct source_reader *r,
                               struct source_part *p,
                               const char *kind)
{
    uint64_t words[VALUE_WORDS];
    uint64_t number;

    get(r->options.registry, kind, p->origin, words);
    number = number_in_epoch(p, words[0]);
    if (number > p->digest_of && number <= p->stored && !is_awaited(p)) {
        p->digest_of = p->saved = number;
        p->digest = words[1];
        p->digest_ms = words[2];
    }
    if (words[3] == source_state_sequence(p, p->sent) && words[4] <= p->last) {
        p->passed = larger(p->passed, words[4]);
    }
    /* A node that was cut off may begin the same epoch after another loss. */
    if (strcmp(kind, START_KEY) == 0 && p->start == 0) {
        p->start = number;
        p->start_ms = words[2];
    }
}

void source_digest_find(struct source_reader *r, struct source_part *p)
{
    take_from_log(r, p);
    if (!p->stopped) {
        take_from_registry(r, p, START_KEY);
        take_from_registry(r, p, LAST_KEY);
    }
}

static void put(const struct source_reader *r,
                const char *kind,
                uint64_t origin,
                const uint64_t *words,
                size_t count)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES};
    const char *key = REGISTRY_KEY(kind, origin);

    for (size_t i = 0; i < count; i++) {
        buffer_u64(&value, words[i]);
    }
    registry_put(r->options.registry, r->now.wall_ms, key, buffer_view(&value));
}

void source_digest_start(const struct source_reader *r,
                         struct vector_entry start,
                         uint64_t digest,
                         uint64_t time_ms)
{
    const uint64_t words[] = {
        start.sequence & ~EVENT_ENGINE_BIT, digest, time_ms};

    put(r, START_KEY, start.origin, words, sizeof(words) / sizeof(words[0]));
}

static void save(struct source_reader *r, struct source_part *p)
{
    const uint64_t words[VALUE_WORDS] = {
        source_state_sequence(p, p->digest_of) & ~EVENT_ENGINE_BIT,
        p->digest,
        p->digest_ms,
        source_state_sequence(p, p->sent),
        p->passed};

    put(r, LAST_KEY, p->origin, words, VALUE_WORDS);
    p->saved = p->digest_of;
    p->saved_passed = p->passed;
    p->save_ms = r->clock_ms + SAVE_MS;
}

void source_digest_flush(struct source_reader *r, struct source_part *p)
{
    uint64_t words[VALUE_WORDS];

    if (!r->options.members->joined) {
        return;
    }
    take_from_log(r, p);
    if (p->digest_of <= p->saved) {
        return;
    }
    get(r->options.registry, LAST_KEY, p->origin, words);
    if (source_state_sequence(p, p->digest_of) >
        (EVENT_ENGINE_BIT | words[0])) {
        save(r, p);
    }
}

/* The time of the log's event with that sequence; 0: not known. */
static uint64_t time_in_log(const struct source_reader *r,
                            const struct source_part *p,
                            uint64_t sequence)
{
    struct event *e = source_state_record(r, p, sequence);
    uint64_t ms =
        e != NULL && e->sequence == sequence && !e->gone ? e->time_ms : 0;

    event_unref(e);
    return ms;
}

/* It leaves the digest out, because an erasure changes that. */
static void share(const struct source_reader *r, struct source_part *p)
{
    uint64_t number = p->search.to_share;
    uint64_t sequence = source_state_sequence(p, number);
    uint64_t words[] = {sequence & ~EVENT_ENGINE_BIT, 0, 0};

    if (number == 0 || number >= p->stored || p->search.top == 0) {
        return;
    }
    p->search.to_share = 0;
    words[2] =
        number == p->digest_of ? p->digest_ms : time_in_log(r, p, sequence);
    if (words[2] != 0) {
        put(r, SHARED_KEY, p->origin, words, sizeof(words) / sizeof(words[0]));
    }
}

/* Compaction also leaves holes, so a hole counts only after a newer event. */
uint64_t source_digest_conflict(const struct source_reader *r,
                                struct source_part *p,
                                uint64_t epoch,
                                uint64_t *ret_ms)
{
    uint64_t words[VALUE_WORDS];
    uint64_t version = get(r->options.registry, SHARED_KEY, p->origin, words);
    uint64_t sequence = EVENT_ENGINE_BIT | words[0];
    struct event *e;
    bool differs;

    if (version == p->agreed || words[2] == 0 ||
        event_epoch(sequence) != epoch ||
        sequence > source_state_sequence(p, p->stored)) {
        return 0;
    }
    *ret_ms = words[2];
    e = source_state_record(r, p, sequence);
    differs =
        e != NULL && !e->gone &&
        (e->sequence == sequence ? e->time_ms != *ret_ms
                                 : time_in_log(r, p, e->predecessor) > *ret_ms);
    event_unref(e);
    p->agreed = differs ? 0 : version;
    return differs ? event_number(sequence) : 0;
}

void source_digest_tick(struct source_reader *r,
                        struct source_part *p,
                        bool idle)
{
    bool due = (p->serial != 0 || p->stopped) && r->clock_ms >= p->save_ms;

    if (r->failing) {
        share(r, p);
    }
    if (idle || due) {
        take_from_log(r, p);
    }
    if (due && (p->digest_of > p->saved ||
                p->passed > larger(p->sent, p->saved_passed))) {
        save(r, p);
    } else if (idle && r->failing && r->clock_ms >= p->save_ms) {
        p->save_ms = r->clock_ms + SAVE_MS;
        source_digest_flush(r, p);
    }
}

void source_digest_retire(const struct source_reader *r, uint64_t wall_ms)
{
    const char *kinds[] = {LAST_KEY, START_KEY, SHARED_KEY, SOURCE_AGED_KEY};
    struct registry *registry = r->options.registry;

    for (size_t i = 0; i < r->source->count; i++) {
        uint64_t id = r->source->partitions[i].origin;

        for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
            registry_key_remove(registry, wall_ms, REGISTRY_KEY(kinds[k], id));
        }
    }
}
