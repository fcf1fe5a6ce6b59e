/* SPDX-License-Identifier: Apache-2.0 */
/* The control topic's records, its mirror, and the list of cells. */
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/node/cell/cell_announce.h"
#include "src/node/cell/cell_mirror.h"
#include "src/node/cell/cell_report.h"
#include "tests/lib/tap.h"

#define BYTES_MAX 4096
#define NOW_MS UINT64_C(1800000000000)

static const uint8_t key[SEAL_KEY_BYTES] = {1};

/* As release 0.16.0 writes it: "revoked/1" is "x", at stamp 5 of node 8. */
static const char fixture[] =
    "\"AQIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACQ58MN2GZEHBGfViYInekU1Tudw"
    "jB4l3M8HPghgj44ifNc5TsVemmgJjnjc0jePPR6bwhN8kDmeLRJROGLfMYg\"";

static void put_entry(struct buffer *out,
                      uint64_t stamp,
                      const char *name,
                      const char *value)
{
    cell_entry_put(
        out,
        &(struct cell_entry){stamp, 8, bytes_text(name), bytes_text(value)});
}

TAP_CASE(a_record_keeps_its_format_and_opens_only_unaltered_with_its_key)
{
    CLEANUP(buffer_done) struct buffer entries = {.cap = BYTES_MAX};
    CLEANUP(buffer_done) struct buffer value = {.cap = BYTES_MAX};
    CLEANUP(buffer_done) struct buffer room = {0};
    struct cell_record record;

    put_entry(&entries, 5, "revoked/1", "x");
    cell_record_seal(key,
                     (uint8_t[SEAL_NONCE_BYTES]){2},
                     &(struct cell_record){3, 4, true, buffer_view(&entries)},
                     &value);
    tap_check(bytes_equal_text(buffer_view(&value), fixture));
    tap_check(cell_record_open(key, bytes_text(fixture), &room, &record) ==
              NULL);
    tap_check(record.group == 3 && record.index == 4 && record.last);
    tap_check(bytes_equal(record.entries, buffer_view(&entries)));

    for (size_t i = 0; i < value.len; i++) {
        uint8_t was = value.data[i];

        value.data[i] = was == 'g' ? 'A' : 'g';
        buffer_done(&room);
        tap_check(cell_record_open(key, buffer_view(&value), &room, &record) !=
                  NULL);
        value.data[i] = was;
        buffer_done(&room);
        tap_check(cell_record_open(
                      key, bytes_of(value.data, i), &room, &record) != NULL);
    }
    buffer_done(&room);
    tap_check(cell_record_open((uint8_t[SEAL_KEY_BYTES]){9},
                               bytes_text(fixture),
                               &room,
                               &record) != NULL);
}

struct world {
    struct registry *registry;
    struct cell_mirror mirror;
    uint64_t number;
};

static void world_init(struct world *w)
{
    *w = (struct world){.registry = registry_new(16, (struct guard){0})};
    cell_mirror_init(&w->mirror, 1);
}

static void world_done(struct world *w)
{
    cell_mirror_clear(&w->mirror);
    registry_free(w->registry);
}

static void read_record(struct world *w,
                        struct cell_record record,
                        uint64_t stamp,
                        const char *name)
{
    CLEANUP(buffer_done) struct buffer entries = {.cap = BYTES_MAX};

    put_entry(&entries, stamp, name, "x");
    record.entries = buffer_view(&entries);
    cell_mirror_add(&w->mirror, ++w->number, &record);
    cell_mirror_merge(&w->mirror, w->registry, true);
}

static size_t lacking(const struct world *w, bool catalog)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = BYTES_MAX};
    struct cell_entry e;
    size_t count = 0;

    cell_mirror_lacking(&w->mirror, w->registry, catalog, &(uint64_t){0}, &out);
    for (struct bytes rest = buffer_view(&out); cell_entry_take(&rest, &e);) {
        count++;
    }
    return count;
}

TAP_CASE(a_group_applies_whole_or_not_at_all_also_between_other_groups)
{
    CLEANUP(world_done) struct world w;

    world_init(&w);
    read_record(&w,
                (struct cell_record){.group = 1, .index = 1, .last = true},
                5,
                "=headless/00");
    read_record(&w, (struct cell_record){.group = 2}, 5, "=a/00");
    read_record(&w, (struct cell_record){.group = 3}, 5, "=holed/00");
    read_record(&w,
                (struct cell_record){.group = 3, .index = 2, .last = true},
                5,
                "=holed/01");
    tap_equal(registry_count(w.registry, "="), 0);
    read_record(&w,
                (struct cell_record){.group = 2, .index = 1, .last = true},
                5,
                "=b/00");
    tap_equal(registry_count(w.registry, "="), 2);
}

TAP_CASE(only_shared_keys_travel_and_those_that_the_topic_lost_travel_again)
{
    static const char *const names[] = {
        "revoked/1", "source-loss/1", "=a/00", "sink/a", ".file", "~presence"};
    const struct cell_record whole = {.last = true};
    CLEANUP(world_done) struct world w;

    world_init(&w);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        read_record(&w, whole, NOW_MS << 16, names[i]);
        tap_equal(registry_get(w.registry, names[i], NULL) != 0, i < 3);
        if (i >= 3) {
            registry_put(w.registry, NOW_MS + 1, names[i], bytes_text("y"));
        }
    }
    tap_equal(lacking(&w, true), 0);
    tap_check(cell_mirror_trim(&w.mirror, w.number + 1));
    tap_equal(lacking(&w, true), 3);
    tap_equal(lacking(&w, false), 2);

    /* An older record is no substitute. */
    read_record(&w, whole, 5, "revoked/1");
    tap_equal(lacking(&w, false), 2);
}

TAP_CASE(
    what_a_file_defines_neither_leaves_nor_changes_and_nor_does_its_removal)
{
    CLEANUP(world_done) struct world w;

    world_init(&w);
    cell_entry_mark(w.registry, NOW_MS, "=a/", true);
    read_record(&w, (struct cell_record){.last = true}, 5, "=a/00");
    tap_equal(registry_count(w.registry, "="), 0);
    registry_put(w.registry, NOW_MS, "=a/00", bytes_text("mine"));
    tap_equal(lacking(&w, true), 0);
    registry_put(w.registry, NOW_MS + 1, "=a/00", bytes_of(NULL, 0));
    cell_entry_mark(w.registry, NOW_MS + 1, "=a/", false);
    tap_equal(lacking(&w, true), 0);
    registry_put(w.registry, NOW_MS + 2, "=a/00", bytes_text("ours"));
    tap_equal(lacking(&w, true), 1);
}

static void announce(struct registry *r, const char *name, uint64_t time_ms)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = BYTES_MAX};

    buffer_u64(&value, time_ms);
    buffer_u64(&value, 8);
    cell_announce_describe(&(struct cell_options){0},
                           &(struct config_snapshot){0},
                           bytes_text("{\"urls\":[]}"),
                           &value);
    registry_put(r, time_ms, name, buffer_view(&value));
}

static bool reports_silence(struct registry *r, uint64_t wall_ms)
{
    CLEANUP(cell_list_done) struct cell_list list = cell_list_read(r, wall_ms);
    CLEANUP(buffer_done) struct buffer out = {.cap = BYTES_MAX};

    cell_report_json(
        &(struct cell_status){.name = "a", .up = true}, &list, wall_ms, &out);
    return bytes_contain_text(json_value_find(buffer_view(&out), "problems"),
                              "Cell b has stopped");
}

TAP_CASE(a_cell_is_silent_only_while_others_are_heard_and_is_then_forgotten)
{
    struct registry *r = registry_new(16, (struct guard){0});
    uint64_t later_ms = NOW_MS + CELL_LIST_SILENCE_MS;

    announce(r, CELL_LIST_PREFIX "a", NOW_MS);
    announce(r, CELL_LIST_PREFIX "b", NOW_MS);
    tap_check(!reports_silence(r, later_ms));
    announce(r, CELL_LIST_PREFIX "a", later_ms);
    tap_check(!reports_silence(r, later_ms - 1));
    tap_check(reports_silence(r, later_ms));
    cell_announce_sweep(r, later_ms);
    tap_equal(registry_count(r, CELL_LIST_PREFIX), 2);
    cell_announce_sweep(r, later_ms + 3600000);
    tap_equal(registry_count(r, CELL_LIST_PREFIX), 1);
    registry_free(r);
}

TAP_MAIN()
