/* SPDX-License-Identifier: Apache-2.0 */
/* An entry leaves the registry only after the archive has synced it. */
#include "src/node/erasure/erasure_retire.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/node/config/apis.h"
#include "src/node/erasure/erasure_archive.h"

#include <stdlib.h>

#define STEP_BYTES ((size_t)256 << 10)
#define POLL_MS 100
#define RETRY_MS 5000
#define REVIEW_MS 60000

/* By then the links have usually passed the entries, and need no exchange. */
#define FEEDS_MS 1000

struct retire_choice {
    uint64_t edition;
    const struct erasure_entry **entries;
    size_t count;
    size_t kept_bytes;
};

static void choose(struct map_node *node, void *context)
{
    const struct erasure_entry *e = map_entry(node, struct erasure_entry, node);
    struct retire_choice *c = context;

    if (e->bytes > ARCHIVE_ITEM_BYTES_MAX && !e->fetched) {
        c->kept_bytes += e->bytes;
    } else if (e->edition <= c->edition) {
        c->entries[c->count++] = e;
    }
}

/* In the archive's order, they fill its pages. */
static int by_time(const void *a, const void *b)
{
    uint64_t x = (*(const struct erasure_entry *const *)a)->erasure.time_ms;
    uint64_t y = (*(const struct erasure_entry *const *)b)->erasure.time_ms;

    return (x > y) - (x < y);
}

static void drop(struct erasure_retire *r,
                 const struct erasure_entry *const *entries,
                 size_t count)
{
    for (size_t i = 0; i < count; i++) {
        uint64_t id = entries[i]->erasure.id;

        registry_archive_drop(
            r->registry, REGISTRY_KEY(ERASURE_PREFIX, id), r->edition);
        registry_archive_drop(
            r->registry, REGISTRY_KEY(ERASURE_FETCHED_PREFIX, id), r->edition);
        registry_archive_of(r->registry)->fetched_count += entries[i]->fetched;
    }
    registry_put(r->registry, 1, ERASURE_ARCHIVE_KEY, bytes_text("1"));
}

static int move_some(struct erasure_retire *r, struct why *why)
{
    struct archive *a = registry_archive_of(r->registry)->items;
    CLEANUP(buffer_done) struct buffer items = {.cap = SIZE_MAX / 4};
    AUTO_FREE const struct erasure_entry **entries =
        alloc_array(r->table->entries.count + 1, sizeof(void *));
    struct retire_choice c = {.edition = r->edition, .entries = entries};
    size_t count = 0;
    int rc;

    map_each(&r->table->entries, choose, &c);
    qsort(entries, c.count, sizeof(void *), by_time);
    for (; count < c.count && items.len < STEP_BYTES; count++) {
        const struct erasure_entry *e = entries[count];

        buffer_u32(&items, (uint32_t)(sizeof(e->erasure.id) + e->value.len));
        buffer_u64(&items, e->erasure.id);
        buffer_append(&items, e->value);
    }
    rc = a->add(a, buffer_view(&items), why);
    if (rc == 0 && count > 0) {
        drop(r, entries, count);
    }
    if (rc == 0 && count == c.count) {
        r->edition = 0;
        r->kept_bytes = c.kept_bytes;
    }
    r->trimmed = false;
    return rc;
}

static bool keeps_values(const struct config_snapshot *config)
{
    size_t count;
    AUTO_FREE struct log_window *all = config_snapshot_windows(config, &count);
    bool any = false;

    for (size_t i = 0; i < count; i++) {
        any |= all[i].channel.latest;
    }
    return any;
}

struct retire_trim {
    uint64_t before_ms;
    struct buffer lasting;
};

static bool outlasts(void *context, struct bytes item)
{
    const struct retire_trim *trim = context;
    const struct erasure e = erasure_archive_decode(item);

    return erasure_outlasts(&e, trim->before_ms, buffer_view(&trim->lasting));
}

/* A smaller archive forgets nothing. An engine may still have the records of an
 * expired erasure, and a source reads them again if its settings change. An
 * erasure takes up to four times as much here as in the table of 0.17.0. */
static uint64_t small_bytes(struct registry *r)
{
    return registry_count(r, SOURCE_HISTORY_PREFIX) == 0
               ? ERASURE_TABLE_BYTES_MAX
               : smaller(4 * ERASURE_TABLE_BYTES_MAX,
                         erasure_archive_usage(r).limit / 2);
}

/* A clock that has jumped ahead counts only after a minute, or with a new
 * erasure. The peers have corrected it by then. Whole spans are forgotten,
 * because a cell sends a span again whenever it changes. */
static int trim_some(struct erasure_retire *r,
                     const struct config_snapshot *config,
                     uint64_t wall_ms,
                     struct why *why)
{
    struct registry_archive *archive = registry_archive_of(r->registry);
    struct archive *a = archive->items;
    uint64_t kept_ms =
        erasure_kept_ms(config->retention_ms, keeps_values(config));
    uint64_t ms = smaller(wall_ms, larger(a->newest_ms, r->wall_ms[1]));
    struct retire_trim trim = {(ms - smaller(ms, kept_ms)) >>
                                   ARCHIVE_SPAN_BITS << ARCHIVE_SPAN_BITS,
                               {.cap = SIZE_MAX / 4}};
    int count = 0;

    source_history_of_values(r->registry, &trim.lasting);
    erasure_archive_limit(archive,
                          trim.lasting.len > 0 ? ARCHIVE_TIME_MAX : kept_ms,
                          r->spare_bytes);
    if (a->bytes > small_bytes(r->registry)) {
        count = a->forget(a, trim.before_ms, outlasts, &trim, why);
    }
    buffer_done(&trim.lasting);
    r->trimmed = count <= 0;
    return count < 0 ? count : 0;
}

static bool is_applied(const struct erasure_retire *r)
{
    return r->progress->blanked >= r->edition &&
           r->progress->wiped >= r->edition && r->progress->swept >= r->edition;
}

int erasure_retire_step(struct erasure_retire *r,
                        const struct config_snapshot *config,
                        struct moment now,
                        uint64_t *ret_wait_ms,
                        struct why *why)
{
    const struct erasure_table *t = r->table;
    int rc = 0;

    erasure_table_follow(r->table, r->registry);
    registry_archive_of(r->registry)->fetched_bytes = t->fetched_bytes;
    r->kept_bytes = smaller(r->kept_bytes, t->bytes);
    registry_archive_of(r->registry)->waiting_bytes = t->bytes - r->kept_bytes;
    if (r->edition == 0 && (t->fetched_bytes > 0 ||
                            t->bytes >= r->kept_bytes + ERASURE_RETIRE_BYTES)) {
        r->edition = t->edition;
        r->due_ms = now.mono_ms + (t->fetched_bytes > 0 ? 0 : FEEDS_MS);
    }
    if (now.mono_ms >= r->review_ms) {
        r->review_ms = now.mono_ms + REVIEW_MS;
        r->wall_ms[1] = r->wall_ms[0];
        r->wall_ms[0] = now.wall_ms;
        r->trimmed = false;
    }
    *ret_wait_ms = 1;
    if (r->edition != 0 && now.mono_ms >= r->due_ms && is_applied(r)) {
        rc = move_some(r, why);
        r->due_ms = now.mono_ms + (rc != 0 ? RETRY_MS : 0);
    } else if (!r->trimmed) {
        rc = trim_some(r, config, now.wall_ms, why);
    } else {
        *ret_wait_ms = r->edition != 0 ? POLL_MS : r->review_ms - now.mono_ms;
    }
    return rc;
}
