/* SPDX-License-Identifier: Apache-2.0 */
/* An expired event keeps its content for a third of log.scrub_after, for slow
 * readers. The next pass begins within another third, and has the last third to
 * end in. */
#include "src/io/log/log_scrubber.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/log/log_locate.h"
#include "src/io/log/log_view.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"
#include "src/node/erasure/erasure_copies.h"
#include "src/node/erasure/floor.h"
#include "src/node/sink/sink_record.h"
#include "src/node/source/source_aged.h"
#include "storage/index/index_usage.h"
#include "storage/index/index_window.h"
#include "storage/log/log_budget.h"
#include "storage/log/log_erased.h"
#include "storage/log/log_readers.h"
#include "storage/log/record.h"
#include "storage/upkeep/log_floor.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_scrub.h"
#include "storage/upkeep/log_wipe.h"

#include <stdlib.h>

#define PASSES 3

/* Between two passes for erasures, so that many share one. */
#define REST_MS 1000

/* How long a pass for an erasure waits for another process that reads the log,
 * and how often it looks. */
#define READER_WAIT_MS 20000
#define READER_POLL_MS 200

#define RETRY_MS 5000
#define SYNC_POLL_MS 10

/* Wipes ahead of an erasure pause for so many times as long as they took. */
#define AHEAD_REST 10

/* What sinks still need of namespaces without history. A sink reads such events
 * from the log for as long as they are there, and any node may have to run it.
 * So every node keeps their content until the sink's cursor has passed them.
 *
 * An old cursor only keeps more. */

/* Zeroed, there are no sinks. */
struct log_sinks {
    struct config_snapshot *config;
    struct log_sink *items; /* one for each pattern without history */
    size_t count;
    uint64_t edition; /* of the registry */
};

struct log_sink {
    const struct config_sink *sink;
    struct channel_name pattern;
    struct vector *cursor; /* compact; NULL: it has not begun */
};

static void sinks_done(struct log_sinks *s)
{
    for (size_t n = 0; n < s->count; n++) {
        free(s->items[n].cursor);
    }
    free(s->items);
    config_snapshot_unref(s->config);
    memset(s, 0, sizeof(*s));
}

static void add_patterns(struct log_sinks *s, const struct config_sink *sink)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    sink_options_patterns(&sink->options, patterns);
    for (size_t n = 0; n < sink->options.channels.count; n++) {
        if (!apis_has_history(s->config,
                              channel_name_namespace(&patterns[n]))) {
            s->items =
                alloc_array_resize(s->items, s->count + 1, sizeof(*s->items));
            s->items[s->count++] = (struct log_sink){sink, patterns[n], NULL};
        }
    }
}

/* Read the cursors again. */
static void follow_sinks(struct log_sinks *s, struct registry *registry)
{
    if (s->count == 0 || s->edition == registry_edition(registry)) {
        return;
    }
    s->edition = registry_edition(registry);
    for (size_t n = 0; n < s->count; n++) {
        struct log_sink *item = &s->items[n];
        struct sink_record record = {.registry = registry};
        struct sink_cursor cursor;

        memcpy(record.name, item->sink->options.name, sizeof(record.name));
        free(item->cursor);
        item->cursor = sink_record_cursor(&record, &cursor)
                           ? vector_compact(&cursor.at)
                           : NULL;
    }
}

/* It takes a reference to `config`. */
static void configure_sinks(struct log_sinks *s,
                            struct config_snapshot *config,
                            struct registry *registry)
{
    (void)config_snapshot_ref(config);
    sinks_done(s);
    s->config = config;
    for (size_t n = 0; n < config->sink_count; n++) {
        if (config->sinks[n]->error == NULL) {
            add_patterns(s, config->sinks[n]);
        }
    }
    follow_sinks(s, registry);
}

enum stage { STAGE_IDLE, STAGE_SCRUB, STAGE_WIPE };

struct log_scrubber {
    struct log_scrubber_options options;
    struct erasure_table *erasures;
    struct erasure_copies copies;
    struct buffer copied; /* the names of a step's records that have copies */
    struct floor_list floors;
    struct log_floor_state floor_state;
    uint64_t floors_edition;
    uint64_t corrections; /* of the clock, which it has followed */
    struct log_sinks sinks;
    struct log_owed owed;

    enum stage stage;
    struct log_scrub erasing;
    struct log_scrub expiring; /* it pauses for erasures */
    struct log_wipe wipe;
    bool urgent;          /* the pass is for an erasure */
    bool failing;         /* and that was logged */
    bool applies_archive; /* otherwise its events are blank already */
    bool repaired;
    bool erased_copies;
    uint64_t step_ms;  /* no step begins earlier */
    uint64_t pass_ms;  /* when the next regular pass is due */
    uint64_t erase_ms; /* no pass for erasures begins earlier */
    uint64_t ahead_ms; /* nor a wipe ahead of them */
    uint64_t began_ms; /* of the current wipe */
    uint64_t waits_ms; /* since when it may be waiting for readers */

    /* Editions of the registry, as in struct erasure_progress. */
    uint64_t begun;
    uint64_t blanked;
    uint64_t wiped;
};

/* For struct log_owed; `context` is the scrubber. */
static bool is_owed_to_sink(void *context, const struct record *record)
{
    const struct log_sinks *s = &((struct log_scrubber *)context)->sinks;

    for (size_t n = 0; n < s->count; n++) {
        const struct log_sink *item = &s->items[n];

        if (item->cursor != NULL &&
            vector_get(item->cursor, record->origin) < record->sequence &&
            channel_name_covers(channel_name_view(&item->pattern),
                                record->channel)) {
            return true;
        }
    }
    return false;
}

uint64_t log_scrubber_aged(void *context, uint64_t origin)
{
    struct registry *r = log_scrubber_registry(context);

    return r != NULL ? registry_get_u64(r, SOURCE_AGED_KEY_OF(origin)) : 0;
}

/* The marks of arrival are coarse, so a key changes about 16 times in a window,
 * and at most once a second. If a node overwrites a higher number that it has
 * not heard of, the other node writes that again. */
int log_scrubber_share_aged(struct log_scrubber *s, struct why *why)
{
    const struct config_snapshot *config = s->sinks.config;
    uint64_t now_ms = log_window_wall_ms(s->options.log);

    for (size_t i = 0; config != NULL && i < config->source_count; i++) {
        const struct namespace_rules *n = config->sources[i];
        uint64_t place = log_window_taken_before(
            s->options.log, now_ms - smaller(now_ms, n->source_age_ms));
        struct vector old;

        if (log_seek_passed(s->options.log, place, &old, why) != 0) {
            return RC_IO;
        }
        for (size_t p = 0; p < n->source->count; p++) {
            uint64_t id = n->source->partitions[p].origin;
            uint64_t last = vector_get(&old, id);

            if (last > 0 && last > log_scrubber_aged(s, id)) {
                registry_put_u64(
                    s->options.registry, now_ms, SOURCE_AGED_KEY_OF(id), last);
            }
        }
    }
    return 0;
}

static struct erasure_event event_of(const struct record *r)
{
    return (struct erasure_event){
        r->channel, r->origin, r->sequence, record_key_digest(r), r->time_ms};
}

bool log_scrubber_is_erased(const struct erasure_table *t,
                            const struct record *r)
{
    struct erasure_event event;

    if (r->gone || r->blank != EVENT_NOT_BLANK ||
        !erasure_table_may_cover(t, r->sequence)) {
        return false;
    }
    event = event_of(r);
    return erasure_table_covers_ever(t, &event);
}

static bool visit_record(void *context, const struct record *record)
{
    struct log_scrubber *s = context;
    struct erasure_table begun = erasure_table_until(s->erasures, s->begun);

    if (s->urgent) {
        const struct erasure_event event = event_of(record);

        if (erasure_copies_concern(&s->copies, &event)) {
            vector_put_entry(
                &s->copied,
                (struct vector_entry){record->origin, record->sequence});
        }
    }
    begun.archive = s->applies_archive ? begun.archive : NULL;
    return log_scrubber_is_erased(&begun, record);
}

static uint64_t next_pass_ms(const struct log_scrubber *s)
{
    return s->options.scrub_after_ms == 0
               ? MOMENT_NEVER
               : clock_now().mono_ms + s->options.scrub_after_ms / PASSES;
}

struct log_scrubber *log_scrubber_new(const struct log_scrubber_options *o)
{
    struct log_scrubber *s = alloc_zero(sizeof(*s));

    s->options = *o;
    s->erasures = erasure_table_new(o->seed);
    s->copies = (struct erasure_copies){.table = s->erasures,
                                        .registry = o->registry,
                                        .log = log_view_lookup(o->log)};
    buffer_init(&s->copied, SIZE_MAX / 4);
    s->owed = (struct log_owed){
        .to_sink = is_owed_to_sink, .aged = log_scrubber_aged, .context = s};
    s->pass_ms = next_pass_ms(s);
    s->erasing = (struct log_scrub){.task = INDEX_TO_ERASE,
                                    .is_erased = visit_record,
                                    .context = s,
                                    .until = UINT64_MAX};
    s->expiring.from = UINT64_MAX;
    return s;
}

void log_scrubber_free(struct log_scrubber *s)
{
    if (s != NULL) {
        log_window_owe(s->options.log, &(struct log_owed){0});
        erasure_table_free(s->erasures);
        buffer_done(&s->copied);
        floor_list_done(&s->floors);
        sinks_done(&s->sinks);
        free(s);
    }
}

const struct erasure_table *log_scrubber_erasures(const struct log_scrubber *s)
{
    return s->erasures;
}

struct erasure_copies *log_scrubber_copies(struct log_scrubber *s)
{
    return &s->copies;
}

struct registry *log_scrubber_registry(const struct log_scrubber *s)
{
    return s->options.registry;
}

/* Without a later erasure, it has come as far as it has followed. */
static void tell_progress(const struct log_scrubber *s)
{
    const struct erasure_table *t = s->erasures;
    struct erasure_progress *p = s->options.progress;

    if (p == NULL) {
        return;
    }
    p->blanked = s->repaired                      ? 0
                 : t->added_edition <= s->blanked ? t->edition
                                                  : s->blanked;
    p->wiped = t->added_edition <= s->wiped ? t->edition : s->wiped;
}

int log_scrubber_follow(struct log_scrubber *s, struct why *why)
{
    struct registry *registry = s->options.registry;
    struct log *log = s->options.log;
    uint64_t corrections = log_window_clock(log).corrections;
    bool corrected = s->corrections != corrections;
    bool changed = false;
    int rc = corrected ? log_window_revive(log, why) : 0;

    s->corrections = corrections;
    if (registry != NULL && s->floors_edition != registry_edition(registry)) {
        changed = registry_changed(registry, FLOOR_PREFIX, &s->floors_edition);
        if (changed) {
            floor_list_read(&s->floors, registry);
        }
        erasure_table_follow(s->erasures, registry);
        tell_progress(s);
    }
    s->floor_state.now_ms = clock_now().wall_ms;
    rc = rc != 0 ? rc
                 : log_floor_apply(log,
                                   &s->floor_state,
                                   s->floors.items,
                                   s->floors.count,
                                   changed || corrected,
                                   why);
    return rc == 0 && corrected ? log_latest_elect(log, why) : rc;
}

int log_scrubber_configure(struct log_scrubber *s,
                           struct config_snapshot *config,
                           struct why *why)
{
    struct log *log = s->options.log;
    uint64_t now_ms = log_window_wall_ms(log);
    size_t count;
    AUTO_FREE struct bytes *names =
        apis_shortened(s->sinks.config, config, &count);
    AUTO_FREE uint64_t *before = alloc_array(2 * count + 1, sizeof(*before));
    uint64_t *after = before + count;
    size_t total;
    AUTO_FREE struct log_window *all = config_snapshot_windows(config, &total);
    int rc = log_scrubber_follow(s, why);

    /* The log of a backup has no running clock. */
    now_ms = now_ms != 0 ? now_ms : clock_now().wall_ms;

    /* A trim applies log.age_max only by this node's times of arrival. That
     * setting is this node's own, so it stays out of the snapshot's windows,
     * which floors carry to all nodes. */
    for (struct log_window *w = all; w < all + total; w++) {
        const struct namespace_rules *n = apis_namespace(config, w->name_space);

        if (n != NULL && n->source != NULL && n->history) {
            w->age_max_ms = n->source_age_ms;
        } else if (!w->channel.latest &&
                   w->age_max_ms == config->retention_ms) {
            w->age_max_ms = INDEX_UNLIMITED; /* the trim does the same */
        }
    }
    log_budget_limit(log, config->log.bytes_max, config->log.index_bytes_max);
    index_usage_retained(log_index(log), names, count, before);
    configure_sinks(&s->sinks, config, s->options.registry);
    log_window_owe(s->options.log, &s->owed);
    rc = rc != 0 ? rc : log_window_change(log, all, total, now_ms, why);
    rc = rc != 0 ? rc : log_latest_elect(log, why);
    index_usage_retained(log_index(log), names, count, after);
    for (size_t n = 0; rc == 0 && n < count; n++) {
        if (after[n] < before[n]) {
            logger_line(LOGGER_LOG_SHORTENED,
                        "namespace=%.*s events=%llu",
                        (int)names[n].len,
                        (const char *)names[n].data,
                        (unsigned long long)(before[n] - after[n]));
        }
    }
    return rc;
}

enum event_blank log_scrubber_judge(void *context,
                                    uint64_t place,
                                    const struct record *record)
{
    const struct log_scrubber *s = context;
    const struct erasure_table entries =
        erasure_table_newer(s->erasures, UINT64_MAX);

    if (record->gone || record->blank != EVENT_NOT_BLANK) {
        return EVENT_NOT_BLANK;
    }
    if (log_scrubber_is_erased(&entries, record)) {
        return EVENT_BLANK_ERASED;
    }
    return log_scrub_is_dead(s->options.log, place, record)
               ? EVENT_BLANK_EXPIRED
               : EVENT_NOT_BLANK;
}

static void begin_wipe(struct log_scrubber *s)
{
    s->stage = STAGE_WIPE;
    s->began_ms = clock_now().mono_ms;
    log_wipe_begin(s->options.log, &s->wipe);
}

int log_scrubber_review(struct log_scrubber *s,
                        uint64_t linked_from,
                        uint64_t any_from,
                        uint64_t removals_from,
                        struct why *why)
{
    follow_sinks(&s->sinks, s->options.registry);
    s->owed.linked_from = linked_from;
    s->owed.any_from = any_from;
    s->owed.removals_from = removals_from;
    log_window_owe(s->options.log, &s->owed);
    if (s->copies.refused > 0) {
        logger_line(LOGGER_LOG_SCRUB_FAILED,
                    "reason=\"the list of erasures is full, so %zu copies of "
                    "erased events keep their content\"",
                    s->copies.refused);
        s->copies.refused = 0;
    }
    if (s->stage == STAGE_IDLE && s->erasures->added_edition > 0 &&
        clock_now().mono_ms >= s->ahead_ms &&
        log_wipe_is_behind(s->options.log)) {
        begin_wipe(s);
    }
    return log_erased_index(s->options.log, UINT64_MAX, why) != 0 ? RC_IO : 0;
}

void log_scrubber_repairing(struct log_scrubber *s)
{
    s->repaired |= s->erasures->any;
    tell_progress(s);
}

static bool erasure_waits(const struct log_scrubber *s)
{
    return s->erasures->added_edition > s->begun || s->repaired;
}

uint64_t log_scrubber_due_ms(const struct log_scrubber *s)
{
    uint64_t erase_ms = erasure_waits(s) ? s->erase_ms : MOMENT_NEVER;

    return s->stage != STAGE_IDLE
               ? s->step_ms
               : larger(s->step_ms, smaller(s->pass_ms, erase_ms));
}

/* Finds the records that new erasures may cover, so that a scrub reads only
 * their blocks. An erasure by identifier leads to the named events and to the
 * events with their keys. Where the log cannot locate those with certainty, and
 * for any other erasure, all events of the pattern count.
 *
 * Many erasures can have one pattern, which is marked only once. */

/* Each search reads up to LOG_SEEK_SLACK records while commits wait. A longer
 * backlog goes by its patterns, which the scrub reads in steps. */
#define SEARCHES_MAX 4096

struct targets {
    struct log *log;
    const struct erasure_table *table;
    struct log_stat stat;
    struct map patterns;
    size_t search_count;
};

/* False: the name may cover a record that it has not marked. */
static bool target_name(struct targets *t,
                        const struct erasure *e,
                        struct vector_entry name)
{
    struct event_location l;

    if (name.origin == ERASURE_NAME_KEY) {
        return log_find_mark(t->log, name.sequence);
    }
    /* The record may be stored under another epoch or origin. */
    if (event_is_engine(name.sequence) &&
        (e->foreign || t->table->histories.count > 0)) {
        return false;
    }
    if (t->search_count++ >= SEARCHES_MAX) {
        return false;
    }
    log_locate(t->log, name, &l);
    if (l.place > 0) {
        index_window_mark(log_index(t->log), INDEX_TO_ERASE, l.place);
        return !l.keyed || log_find_mark(t->log, l.key_digest);
    }
    /* An event that has left the log may still have a copy there. */
    return l.state == EVENT_LOCATION_AHEAD ||
           (l.state != EVENT_LOCATION_DAMAGED &&
            l.state != EVENT_LOCATION_UNREADABLE &&
            t->stat.corrupt_count == 0 && !log_find_any_duplicate(t->log));
}

static void target_erasure(void *context, const struct erasure *e)
{
    struct targets *t = context;
    struct bytes prefix = e->pattern;
    struct bytes rest = e->names;
    struct vector_entry name;
    bool found = rest.len > 0;

    prefix.len -= prefix.data[prefix.len - 1] == '*';
    if (map_find(&t->patterns, prefix) != NULL) {
        return;
    }
    while (found && vector_take_entry(&rest, &name)) {
        found = target_name(t, e, name);
    }
    if (!found) {
        (void)map_add(&t->patterns, sizeof(struct map_node), prefix);
        index_window_mark_pattern(
            log_index(t->log), INDEX_TO_ERASE, prefix, t->stat.first_place);
    }
}

void log_scrubber_target(struct log *log,
                         const struct erasure_table *table,
                         uint64_t edition)
{
    struct targets t = {.log = log, .table = table};

    log_stat(log, &t.stat);
    map_init(&t.patterns, table->entries.seed);
    erasure_table_since(table, edition, target_erasure, &t);
    map_delete_all(&t.patterns);
}

static void begin_erasing(struct log_scrubber *s, uint64_t edition)
{
    log_scrubber_target(s->options.log, s->erasures, s->begun);
    s->begun = larger(s->begun, edition);
    s->blanked = s->repaired ? 0 : s->blanked;
    s->repaired = s->erased_copies = false;
    s->erasing.from = 0;
    s->urgent = true;
    s->stage = STAGE_SCRUB;
}

static bool target_erased(uint64_t place, const struct record *r, void *context)
{
    struct targets *t = context;

    if (log_scrubber_is_erased(t->table, r)) {
        index_window_mark(log_index(t->log), INDEX_TO_ERASE, place);
    }
    return true;
}

int log_scrubber_erase_archived(struct log_scrubber *s, struct why *why)
{
    struct targets t = {.log = s->options.log, .table = s->erasures};
    int rc = 0;

    check(s->stage == STAGE_IDLE && s->erasing.from == 0);
    if (t.table->archive != NULL) {
        rc = log_read_all(t.log, 1, target_erased, &t, why);
    }
    s->applies_archive = true;
    while (rc == 0 && s->erasing.from != UINT64_MAX) {
        rc = log_scrub_step(t.log, &s->erasing, why);
    }
    s->applies_archive = false;
    return rc;
}

static void begin_expiring(struct log_scrubber *s)
{
    uint64_t grace_ms = s->options.scrub_after_ms / PASSES;
    uint64_t now_ms = clock_now().wall_ms;
    uint64_t before_ms = grace_ms > 0 ? now_ms - smaller(now_ms, grace_ms) : 0;
    struct log_stat stat;

    log_stat(s->options.log, &stat);
    s->expiring = (struct log_scrub){.task = INDEX_TO_SCRUB,
                                     .is_erased = visit_record,
                                     .context = s,
                                     .expired_before_ms = before_ms,
                                     .ends_at_young = true,
                                     .until = stat.last_place + 1};
    s->stage = STAGE_SCRUB;
    s->pass_ms = next_pass_ms(s);
}

/* The log may have had the copies before it got the erasure. */
static void erase_copies(struct log_scrubber *s)
{
    struct erasure_copies *c = &s->copies;
    struct bytes rest = buffer_view(&s->copied);
    struct vector_entry name;

    while (vector_take_entry(&rest, &name)) {
        struct event *event = c->log.record(c->log.context, name);

        s->erased_copies |= event != NULL &&
                            erasure_copies_erase(c, event, clock_now().wall_ms);
        event_unref(event);
    }
    buffer_clear(&s->copied);
}

static int scrub(struct log_scrubber *s, struct why *why)
{
    struct log_scrub *pass = s->urgent ? &s->erasing : &s->expiring;
    int rc = log_scrub_step(s->options.log, pass, why);

    metrics_add(s->options.metrics, log_scrubbed, pass->count);
    pass->count = 0;
    erase_copies(s);
    if (rc == 0 && pass->from == UINT64_MAX && s->erased_copies) {
        /* The erasure is not complete without them. */
        begin_erasing(s, s->erasures->edition);
    } else if (rc == 0 && pass->from == UINT64_MAX) {
        s->blanked = s->begun;
        begin_wipe(s);
    }
    return rc;
}

static void end_pass(struct log_scrubber *s)
{
    uint64_t now_ms = clock_now().mono_ms;

    if (s->urgent) {
        s->erase_ms = now_ms + REST_MS;
    } else {
        s->ahead_ms = now_ms + AHEAD_REST * (now_ms - s->began_ms);
    }
    s->wiped = s->begun;
    s->urgent = false;
    s->stage = s->expiring.from != UINT64_MAX ? STAGE_SCRUB : STAGE_IDLE;
}

/* A full disk also keeps a wipe in this phase. */
static bool awaits_reader(const struct log_scrubber *s)
{
    return s->wipe.phase == LOG_WIPE_READERS &&
           log_readers_oldest(s->options.log) <= s->wipe.txn_id;
}

/* Only an erasure is worth detaching a reader. */
static int wipe(struct log_scrubber *s, uint64_t now_ms, struct why *why)
{
    struct log *log = s->options.log;
    int rc = 0;

    if (!awaits_reader(s)) {
        s->waits_ms = now_ms;
    } else if (s->urgent && now_ms - s->waits_ms >= READER_WAIT_MS &&
               log_readers_detach(log, "the node erases events", why) != 0) {
        return RC_AGAIN;
    }
    if (s->wipe.phase != LOG_WIPE_DONE) {
        rc = log_wipe_step(log, &s->wipe, why);
        metrics_add(
            s->options.metrics, log_wipes, s->wipe.phase == LOG_WIPE_DONE);
    }
    if (s->wipe.phase != LOG_WIPE_DONE) {
        return rc;
    }
    if (s->wipe.damaged_count > 0) {
        logger_line(LOGGER_LOG_SCRUB_FAILED,
                    "pages=%llu reason=\"pages of data.mdb are damaged, and "
                    "were not wiped\"",
                    (unsigned long long)s->wipe.damaged_count);
    }
    end_pass(s);
    return rc;
}

static uint64_t pause_ms(const struct log_scrubber *s,
                         bool busy,
                         uint64_t took_ms)
{
    if (s->failing) {
        return RETRY_MS;
    }
    if (s->stage == STAGE_WIPE && s->wipe.phase == LOG_WIPE_READERS) {
        return awaits_reader(s) ? READER_POLL_MS : 0;
    }
    return busy ? took_ms + 1 : 0;
}

int log_scrubber_step(struct log_scrubber *s, bool busy, struct why *why)
{
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t end_ms;
    int rc;

    if (now_ms < log_scrubber_due_ms(s)) {
        return 0;
    }
    if (!s->urgent && erasure_waits(s) && now_ms >= s->erase_ms) {
        /* A crash must not leave a blank record without its erasure. */
        erasure_table_follow(s->erasures, s->options.registry);
        if (!s->repaired &&
            !erasure_table_synced_since(s->erasures, s->begun)) {
            s->erase_ms = now_ms + SYNC_POLL_MS;
            return 0;
        }
        begin_erasing(s, s->erasures->synced_edition);
    } else if (s->stage == STAGE_IDLE) {
        begin_expiring(s);
    }
    rc = s->stage == STAGE_SCRUB ? scrub(s, why) : wipe(s, now_ms, why);
    if (rc != 0 && rc != RC_IO && !s->failing) {
        logger_line(LOGGER_LOG_SCRUB_FAILED,
                    "reason=\"%s\" action=\"the node keeps trying\"",
                    why->text);
    }
    s->failing = rc != 0;
    end_ms = clock_now().mono_ms;
    s->step_ms = end_ms + pause_ms(s, busy, end_ms - now_ms);
    tell_progress(s);
    return rc == RC_IO ? rc : 0;
}
