/* SPDX-License-Identifier: Apache-2.0 */
/* This file reads the topic, and cell_write.c writes it. */
#include "src/node/cell/cell_topic.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "src/node/cell/cell_write.h"
#include "src/node/config/cell_list.h"
#include "src/node/erasure/erasure_archive.h"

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
    for (size_t i = 0; i < members->peer_count; i++) {
        if (members->peers[i] == node) {
            return true;
        }
    }
    return node == members->self;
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
