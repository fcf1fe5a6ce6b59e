/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the topic into the registry, and writes what the topic lacks.
 *
 * A starting node waits for this reading before it opens its ports. It stops
 * waiting after five seconds without progress, or 30 seconds without a new
 * erasure. */
#include "src/node/cell/cell_topic.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/event/event.h"
#include "cluster/shared/registry_archive.h"
#include "src/node/cell/cell_announce.h"
#include "src/node/cell/cell_state.h"
#include "src/node/config/cell_list.h"
#include "src/node/erasure/erasure_archive.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define ASK_MS 1000
#define RESPONSE_MS 5000
#define ANNOUNCEMENTS_READ 512
#define NEWS_BYTES_MAX                                    \
    ((size_t)64 << 20) /* that wait for the end of a read \
                        */

/* All cells see a loss at the same time, and one repair is enough. */
static uint64_t repair_delay_ms(const struct cell_topic *t)
{
    CLEANUP(cell_list_done)
    struct cell_list list = cell_list_read(t->options.registry, t->now.wall_ms);
    uint64_t rank = 0;

    for (size_t i = 0; i < list.count; i++) {
        rank +=
            list.cells[i].live &&
            bytes_compare(list.cells[i].name, bytes_text(t->options.name)) < 0;
    }
    return smaller(rank, CELL_RANK_MAX) * CELL_RANK_MS +
           cell_state_node_delay_ms(t);
}

static void read_from(struct cell_topic *t, uint32_t partition, uint64_t number)
{
    t->parts[partition].serial =
        cell_state_send(t,
                        (struct engine_frame){.kind = ENGINE_FRAME_READ,
                                              .partition = partition,
                                              .number = number});
}

static void begin_read(struct cell_topic *t, uint32_t partition)
{
    struct cell_part *p = &t->parts[partition];

    p->caught_up = false;
    p->next = larger(p->first, 1);
    if (partition == CELL_ENTRIES) {
        cell_mirror_clear(&t->mirror);
        cell_archive_doubt(t);
        t->archive.deferred = 0;
        t->archive.rereads = false;
    } else if (p->last > ANNOUNCEMENTS_READ) {
        p->next = larger(p->next, p->last - ANNOUNCEMENTS_READ);
    }
    read_from(t, partition, p->next);
}

static void take_bounds(struct cell_topic *t, const struct engine_frame *frame)
{
    struct cell_part *p = &t->parts[frame->partition];
    bool trimmed = frame->number > p->first;

    if (p->next == 0 || p->next > p->last) {
        p->progress_ms = t->now.mono_ms;
    }
    p->asked = false;
    p->first = frame->number;
    p->last = frame->last;
    if (p->serial == 0 || p->last + 1 < p->next_asked) {
        begin_read(t, frame->partition);
    } else if (trimmed && frame->partition == CELL_ENTRIES &&
               cell_mirror_trim(&t->mirror, p->first)) {
        cell_state_compare_in(t, repair_delay_ms(t));
        t->archive.pass_ms = 0;
    }
    if (frame->partition == CELL_ENTRIES) {
        t->repair_delay_ms = repair_delay_ms(t);
        if (trimmed && p->first >= p->next_asked) { /* it was emptied */
            cell_archive_doubt(t);
        }
    }
}

static bool is_member(const struct source_members *members, uint64_t node)
{
    return node == members->self ||
           array_has_u64(members->peers, members->peer_count, node);
}

static void take_own(struct cell_topic *t, const struct cell_entry *e)
{
    const struct cell_topic_options *o = &t->options;
    bool fresh = t->parts[CELL_ANNOUNCEMENTS].caught_up && e->stamp > t->stamp;

    t->stamp = larger(t->stamp, e->stamp);
    if (fresh && !is_member(o->members, e->node)) {
        o->host.tell(
            o->host.context,
            CELL_TOPIC_DUPLICATE,
            "a node outside this cluster announces the same cell.name");
    } else if (fresh && t->announce_ms > t->now.mono_ms &&
               t->write_failures[CELL_ANNOUNCEMENTS][0] == '\0') {
        /* Not after a failure, which only this node's own write can end. */
        t->announce_ms = t->now.mono_ms + CELL_LIST_ANNOUNCE_MS +
                         cell_state_node_delay_ms(t);
    }
}

static void take_announcement(struct cell_topic *t, struct bytes entries)
{
    struct bytes rest = entries;
    struct cell_entry e;

    if (cell_entry_take(&rest, &e) && rest.len == 0 &&
        bytes_starts_with(e.key, bytes_text(CELL_LIST_PREFIX))) {
        check(registry_merge(t->options.registry, entries) == 0);
        if (bytes_equal_text(e.key, t->key)) {
            take_own(t, &e);
        }
    }
}

static void take_record(struct cell_topic *t, const struct engine_frame *frame)
{
    const struct cell_topic_options *o = &t->options;
    CLEANUP(buffer_wipe) struct buffer room = {0};
    struct engine_record stored = {0};
    struct bytes body = frame->body;
    struct cell_record record;
    const char *wrong;

    if (!engine_record_take(&body, &stored)) {
        stored.value = bytes_of(NULL, 0);
    }
    wrong = cell_record_open(o->key, stored.value, &room, &record);
    if (wrong != NULL) {
        o->host.tell(o->host.context, CELL_TOPIC_REJECTED, wrong);
    } else if (frame->partition == CELL_ENTRIES) {
        cell_archive_take(t, frame->number, record);
    } else {
        take_announcement(t, record.entries);
    }
}

static void take_read(struct cell_topic *t, const struct engine_frame *frame)
{
    struct cell_part *p = &t->parts[frame->partition];

    if (frame->kind == ENGINE_FRAME_ENDED) {
        p->serial = 0;
        cell_state_fail(t->read_failure, frame->body);
        return;
    }
    if (frame->kind == ENGINE_FRAME_RECORD) {
        take_record(t, frame);
    }
    if (frame->partition == CELL_ENTRIES && t->archive.rereads) {
        t->archive.rereads = frame->number + 1 < p->next;
        p->progress_ms = t->now.mono_ms;
    }
    if (frame->number >= p->next) {
        p->next = frame->number + 1;
        p->progress_ms = t->now.mono_ms;
    }
}

/* The writing half of cell_topic: entries that the topic lacks, and the cell's
 * announcement.
 * One WRITE is under way at most. A write counts only when it has been read
 * back, so after each one the registry is compared with the mirror again. */

#define RETRY_MS 500
#define RECHECK_MS 2000
#define KEY_BYTES_MAX 24

/* Forgets the WRITE and the rest of its group. */
static void cell_write_end(struct cell_topic *t)
{
    t->write_serial = 0;
    buffer_wipe(&t->queue);
    buffer_init(&t->queue, SIZE_MAX / 4);
    t->queue_sent = 0;
}

/* Takes the body of its WRITTEN. */
static void cell_write_written(struct cell_topic *t, struct bytes body)
{
    bool of_entries = t->queue.len > 0;
    char *failure =
        t->write_failures[of_entries ? CELL_ENTRIES : CELL_ANNOUNCEMENTS];
    struct engine_write_result result;
    struct bytes reason = {0};

    t->write_serial = 0;
    if (!engine_write_parse_results(body, &reason, &result, 1) ||
        result.outcome != ENGINE_WRITE_STORED) {
        cell_state_fail(failure, reason);
        cell_write_end(t);
        t->write_ms = t->now.mono_ms + RETRY_MS;
        if (of_entries) {
            cell_state_compare_in(t, 0);
            cell_archive_doubt(t);
        } else {
            t->announce_ms = smaller(t->announce_ms, t->write_ms + RETRY_MS);
        }
    } else if (t->queue_sent == t->queue.len) {
        failure[0] = '\0';
        cell_write_end(t);
        if (of_entries) {
            cell_state_compare_in(t, RECHECK_MS);
        }
    }
}

/* The key selects the partition. Each record of entries has its own, or a
 * compacted topic would drop all but the last, unnoticed by any running node.
 */
static struct bytes choose_key(const struct cell_topic *t,
                               uint32_t partition,
                               char room[KEY_BYTES_MAX])
{
    uint64_t n;

    if (partition == CELL_ANNOUNCEMENTS) {
        return bytes_text("cell");
    }
    t->options.host.random(&n, sizeof(n));
    do {
        (void)snprintf(room, KEY_BYTES_MAX, "%016" PRIx64, n++);
    } while (engine_record_partition(bytes_text(room), CELL_TOPIC_PARTITIONS) !=
             partition);
    return bytes_text(room);
}

static void write_record(struct cell_topic *t,
                         uint32_t partition,
                         const struct cell_record *record)
{
    const struct cell_topic_options *o = &t->options;
    CLEANUP(buffer_done) struct buffer value = {.cap = ENGINE_RECORD_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer records = {.cap = value.cap};
    CLEANUP(buffer_done) struct buffer body = {.cap = value.cap};
    uint8_t nonce[SEAL_NONCE_BYTES];
    char key[KEY_BYTES_MAX];

    o->host.random(nonce, sizeof(nonce));
    cell_record_seal(o->key, nonce, record, &value);
    engine_record_put(
        &records,
        &(struct engine_record){.key = choose_key(t, partition, key),
                                .value = buffer_view(&value)});
    engine_write_put(
        &body,
        &(struct engine_write){.topic = bytes_text(o->topic),
                               .partition_count = CELL_TOPIC_PARTITIONS,
                               .create = true,
                               .retention_ms = CELL_TOPIC_RETENTION_MS,
                               .timeout_ms = o->timeout_ms,
                               .count = 1,
                               .records = buffer_view(&records)});
    t->write_ms = t->now.mono_ms;
    t->write_serial =
        cell_state_send(t,
                        (struct engine_frame){.kind = ENGINE_FRAME_WRITE,
                                              .body = buffer_view(&body)});
}

static void write_entries(struct cell_topic *t)
{
    struct bytes all = bytes_from(buffer_view(&t->queue), t->queue_sent);
    struct cell_entry e;
    size_t len = 0;

    if (t->queue_sent == 0) {
        t->options.host.random(&t->group.group, sizeof(t->group.group));
        t->group.index = 0;
    }
    for (struct bytes rest = all;
         cell_entry_take(&rest, &e) &&
         all.len - rest.len <= CELL_RECORD_ENTRIES_BYTES_MAX;) {
        len = all.len - rest.len;
    }
    t->group.entries = bytes_of(all.data, len);
    t->group.last = len == all.len;
    write_record(t, CELL_ENTRIES, &t->group);
    t->group.index++;
    t->queue_sent += len;
}

static void announce(struct cell_topic *t)
{
    const struct cell_topic_options *o = &t->options;
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer entry = {.cap = SIZE_MAX / 4};

    buffer_u64(&value, t->now.wall_ms);
    buffer_u64(&value, o->members->self);
    buffer_append(&value, buffer_view(&t->description));
    t->stamp = event_sequence_next(t->stamp, t->now.wall_ms);
    cell_entry_put(&entry,
                   &(struct cell_entry){t->stamp,
                                        o->members->self,
                                        bytes_text(t->key),
                                        buffer_view(&value)});
    write_record(
        t,
        CELL_ANNOUNCEMENTS,
        &(struct cell_record){.last = true, .entries = buffer_view(&entry)});
    t->announce_ms =
        t->now.mono_ms + CELL_LIST_ANNOUNCE_MS + cell_state_node_delay_ms(t);
    cell_announce_sweep(o->registry, t->now.wall_ms);
}

/* Fills the queue, if it is time to look for entries that the topic lacks. */
static void collect(struct cell_topic *t)
{
    const struct cell_topic_options *o = &t->options;
    uint64_t edition = registry_edition(o->registry);
    uint64_t compared = t->edition;
    bool backlog = t->archive.deferred != 0 || t->archive.rereads;

    if (!backlog && t->mirror.backlog_node != 0) {
        cell_state_compare_in(t, t->repair_delay_ms);
    }
    t->mirror.backlog_node = backlog ? o->members->self : 0;
    if (t->now.mono_ms >= t->compare_ms) {
        t->compare_ms = MOMENT_NEVER;
        t->changes_ms = t->edition = 0;
    } else if (t->changes_ms == MOMENT_NEVER) {
        if (cell_entry_changed(o->registry, o->catalog, t->edition)) {
            t->changes_ms = t->now.mono_ms + cell_state_node_delay_ms(t);
        } else {
            t->edition = edition;
        }
    }
    if (t->now.mono_ms >= t->changes_ms) {
        t->changes_ms = MOMENT_NEVER;
        cell_mirror_lacking(
            &t->mirror, o->registry, o->catalog, &t->edition, &t->queue);
    }
    /* An erasure may have left the registry before it was compared. */
    t->archive.doubts |= registry_archive_edition(o->registry) > compared;
    if (t->queue.len == 0) {
        cell_archive_collect(t);
    }
    /* Nothing is left, as when another node has written the entries. */
    if (t->queue.len == 0 && t->changes_ms == MOMENT_NEVER &&
        t->archive.end_span == 0) {
        t->write_failures[CELL_ENTRIES][0] = '\0';
    }
}

/* Sends the next WRITE, if one is due. */
static void cell_write_turn(struct cell_topic *t)
{
    if (t->write_serial != 0 || t->now.mono_ms < t->write_ms) {
        return;
    }
    if (t->queue.len == 0 && t->now.mono_ms >= t->announce_ms &&
        cell_state_is_current(&t->parts[CELL_ANNOUNCEMENTS])) {
        announce(t);
        return;
    }
    if (t->queue.len == 0 && cell_state_is_current(&t->parts[CELL_ENTRIES])) {
        collect(t);
    }
    if (t->queue.len > 0) {
        write_entries(t);
    }
}

void cell_topic_frame(struct cell_topic *t,
                      const struct engine_frame *frame,
                      struct moment now)
{
    bool of_part = frame->partition < CELL_TOPIC_PARTITIONS;

    t->now = now;
    if (frame->kind == ENGINE_FRAME_WRITTEN) {
        if (frame->serial == t->write_serial) {
            cell_write_written(t, frame->body);
        }
    } else if (frame->kind == ENGINE_FRAME_TROUBLE) {
        cell_state_fail(t->read_failure, frame->body);
        t->ask_ms = smaller(t->ask_ms, now.mono_ms + ASK_MS);
    } else if (frame->kind == ENGINE_FRAME_PARTITIONS) {
        if (frame->number != CELL_TOPIC_PARTITIONS) {
            cell_state_fail(
                t->read_failure,
                bytes_text("the control topic must have two partitions"));
            t->ask_serial = 0;
        }
    } else if (frame->kind == ENGINE_FRAME_BOUNDS) {
        if (of_part && frame->serial == t->ask_serial) {
            take_bounds(t, frame);
        }
    } else if (of_part && frame->serial != 0 &&
               frame->serial == t->parts[frame->partition].serial) {
        take_read(t, frame);
    }
}

static void follow_archive(struct cell_topic *t)
{
    struct registry *r = t->options.registry;
    uint64_t version = registry_get(r, ERASURE_ARCHIVE_KEY, NULL);
    uint64_t number = cell_archive_seek(t);

    if (version != t->archive_version && t->mirror.news.len == 0) {
        t->archive_version = version;
        cell_mirror_drop_archived(&t->mirror, r);
    }
    if (number != 0) {
        read_from(t, CELL_ENTRIES, number);
    }
}

static void keep_reading(struct cell_topic *t)
{
    struct cell_part *entries = &t->parts[CELL_ENTRIES];
    struct cell_part *cells = &t->parts[CELL_ANNOUNCEMENTS];
    bool asked = entries->asked || cells->asked;
    uint64_t horizon =
        cell_mirror_follow(&t->mirror, t->options.registry, t->now.wall_ms);

    if (horizon != t->horizon) {
        t->horizon = horizon;
        cell_state_compare_in(t, repair_delay_ms(t));
    }
    if (cell_state_is_current(entries) && !entries->caught_up) {
        entries->caught_up = true;
        cell_state_compare_in(t, repair_delay_ms(t));
    }
    if (cell_state_is_current(cells) && !cells->caught_up) {
        cells->caught_up = true;
        t->announce_ms = 0;
    }
    if (t->mirror.news.len > (entries->caught_up ? 0 : NEWS_BYTES_MAX)) {
        cell_mirror_merge(&t->mirror, t->options.registry, t->options.catalog);
    }
    if (!asked && cell_state_is_current(entries) &&
        cell_state_is_current(cells)) {
        t->read_failure[0] = '\0';
        t->failed = false;
    }
    t->heard_ms = asked ? t->heard_ms : t->now.mono_ms;

    /* Another ASK would replace one that a slow engine has yet to answer. */
    if (t->now.mono_ms >= t->ask_ms && (!asked || t->read_failure[0] != '\0')) {
        entries->asked = cells->asked = true;
        entries->next_asked = entries->next;
        cells->next_asked = cells->next;
        t->ask_ms = t->now.mono_ms + (asked ? RESPONSE_MS : ASK_MS);
        t->ask_serial =
            cell_state_send(t, (struct engine_frame){.kind = ENGINE_FRAME_ASK});
    }
}

uint64_t cell_topic_silence_ms(const struct cell_topic *t, struct moment now)
{
    uint64_t since_ms = t->heard_ms;

    for (size_t i = 0; i < CELL_TOPIC_PARTITIONS; i++) {
        if (!cell_state_is_current(&t->parts[i])) {
            since_ms = smaller(since_ms, t->parts[i].progress_ms);
        }
    }
    if (t->write_serial != 0) {
        since_ms = smaller(since_ms, t->write_ms + t->options.timeout_ms);
    }
    return now.mono_ms - smaller(since_ms, now.mono_ms);
}

void cell_topic_tick(struct cell_topic *t, struct moment now)
{
    const struct cell_part *parts = t->parts;

    t->now = now;
    if (t->linked) {
        keep_reading(t);
        follow_archive(t);
        cell_write_turn(t);
    }
    t->ready |= (parts[CELL_ENTRIES].caught_up && t->archive.deferred == 0 &&
                 !t->archive.rereads && parts[CELL_ANNOUNCEMENTS].caught_up) ||
                t->failed || now.mono_ms >= t->ready_ms ||
                cell_topic_silence_ms(t, now) >= RESPONSE_MS;
}

void cell_topic_linked(struct cell_topic *t, struct moment now)
{
    t->linked = true;
    t->heard_ms = now.mono_ms;
    t->ask_ms = t->write_ms = 0;
    for (size_t i = 0; i < CELL_TOPIC_PARTITIONS; i++) {
        t->parts[i] = (struct cell_part){.progress_ms = now.mono_ms};
    }
}

void cell_topic_unlinked(struct cell_topic *t, const char *reason)
{
    t->linked = false;
    t->failed = reason != NULL;
    cell_write_end(t);
    if (reason != NULL && t->read_failure[0] == '\0') {
        cell_state_fail(t->read_failure, bytes_text(reason));
    }
}

void cell_topic_describe(struct cell_topic *t, struct bytes description)
{
    if (!bytes_equal(description, buffer_view(&t->description))) {
        buffer_clear(&t->description);
        buffer_append(&t->description, description);
        t->announce_ms = 0;
    }
}

struct cell_topic *cell_topic_new(const struct cell_topic_options *options,
                                  struct moment now)
{
    struct cell_topic *t = alloc_zero(sizeof(*t));
    uint64_t seed;

    t->options = *options;
    (void)snprintf(
        t->key, sizeof(t->key), CELL_LIST_PREFIX "%s", options->name);
    options->host.random(&seed, sizeof(seed));
    cell_mirror_init(&t->mirror, seed);
    buffer_init(&t->description, REGISTRY_VALUE_BYTES_MAX);
    t->ready_ms = now.mono_ms + CELL_START_MS;
    t->changes_ms = t->compare_ms = MOMENT_NEVER;
    cell_topic_linked(t, now);
    cell_topic_unlinked(t, NULL);
    return t;
}

void cell_topic_free(struct cell_topic *t)
{
    cell_mirror_clear(&t->mirror);
    cell_archive_done(&t->archive);
    buffer_wipe(&t->queue);
    buffer_done(&t->description);
    free(t);
}

bool cell_topic_ready(const struct cell_topic *t)
{
    return t->ready;
}

/* A program also reports trouble that it overcomes, such as one lost server. */
const char *cell_topic_failure(const struct cell_topic *t)
{
    uint64_t silence_ms = cell_topic_silence_ms(t, t->now);

    if (t->read_failure[0] != '\0' && (t->failed || silence_ms >= 2 * ASK_MS)) {
        return t->read_failure;
    }
    if (silence_ms >= RESPONSE_MS) {
        return "the engine does not respond";
    }
    return t->write_failures[CELL_ENTRIES][0] != '\0'
               ? t->write_failures[CELL_ENTRIES]
               : t->write_failures[CELL_ANNOUNCEMENTS];
}

bool cell_topic_up(const struct cell_topic *t)
{
    return cell_topic_failure(t)[0] == '\0' && t->parts[CELL_ENTRIES].caught_up;
}
