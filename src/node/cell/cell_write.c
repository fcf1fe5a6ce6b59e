/* SPDX-License-Identifier: Apache-2.0 */
/* One WRITE is under way at most. A write counts only when it has been read
 * back, so after each one the registry is compared with the mirror again. */
#include "src/node/cell/cell_write.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "cluster/shared/registry_archive.h"
#include "src/node/cell/cell_announce.h"
#include "src/node/config/cell_list.h"

#include <inttypes.h>
#include <stdio.h>

#define RETRY_MS 500
#define RECHECK_MS 2000
#define KEY_BYTES_MAX 24

void cell_write_end(struct cell_topic *t)
{
    t->write_serial = 0;
    buffer_wipe(&t->queue);
    buffer_init(&t->queue, SIZE_MAX / 4);
    t->queue_sent = 0;
}

void cell_write_written(struct cell_topic *t, struct bytes body)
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

void cell_write_turn(struct cell_topic *t)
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
