/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an upgrade, and the stored form of the records of 0.18.0. */
#include "base/cleanup.h"
#include "src/node/config/rollout.h"
#include "src/node/config/undeclared.h"
#include "tests/lib/tap.h"

#define STORED(text) bytes_of(text, sizeof(text) - 1)
#define U64(byte) byte "\0\0\0\0\0\0\0"

static enum compatibility level(struct registry *r)
{
    return rollout_compatibility(r, COMPATIBILITY_AUTO);
}

TAP_CASE(a_member_of_0_18_lowers_the_formats_and_never_raises_them)
{
    struct registry *r = registry_new(8, (struct guard){0});

    rollout_announce(r, 1, 16, false);
    rollout_note_member(r, 2, 16);
    rollout_note_member(r, 2, 24); /* its announcement has yet to arrive */
    tap_equal(rollout_formats(r), RELEASE_CURRENT);
    registry_put(r, 3, "upgrade/member/0000000000000010", STORED("\x12\0\0"));
    rollout_note_member(r, 4, 16);
    tap_equal(rollout_formats(r), RELEASE_0_18);
    tap_check(!rollout_agrees(r, 16));
    registry_free(r);
}

TAP_CASE(a_backup_without_its_release_is_from_0_18)
{
    struct registry *r = registry_new(8, (struct guard){0});

    registry_put(r, 1, "upgrade/origin", STORED("\x12\0\0"));
    rollout_open(r, 2, &(struct rollout_directory){.node = 8});
    tap_equal(rollout_formats(r), RELEASE_0_18);
    registry_free(r);
}

TAP_CASE(a_node_that_has_lost_its_registry_takes_the_level_of_its_cluster)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};
    struct registry *cluster = registry_new(8, (struct guard){0});
    struct registry *r = registry_new(16, (struct guard){0});

    rollout_finalize(cluster, 1);
    rollout_open(
        r, 2, &(struct rollout_directory){.node = 16, .had_events = true});
    tap_equal(level(r), COMPATIBILITY_0_9);
    tap_check(registry_news(cluster, &(uint64_t){0}, true, &news));
    tap_equal(registry_merge(r, buffer_view(&news)), 0);
    tap_equal(level(r), COMPATIBILITY_0_17);
    registry_free(cluster);
    registry_free(r);
}

TAP_CASE(the_setting_corrects_the_formats_only_where_0_18_has_guessed)
{
    for (int member = 0; member < 2; member++) {
        struct registry *r = registry_new(8, (struct guard){0});

        registry_put(r, 1, "upgrade/origin", STORED("\x09\0\0"));
        registry_put(r, 1, "upgrade/formats", STORED("\x09\0\0"));
        rollout_announce(r, 1, 8, true);
        rollout_open(
            r,
            2,
            &(struct rollout_directory){.node = 8, .had_members = member});
        rollout_note_setting(r, 3, COMPATIBILITY_0_17);
        tap_equal(rollout_formats(r), member ? RELEASE_0_9 : RELEASE_0_17);

        /* It overrules neither an older member nor a final upgrade. */
        rollout_note_silent(r, 4, 16, RELEASE_0_9);
        rollout_note_setting(r, 5, COMPATIBILITY_0_17);
        tap_equal(rollout_formats(r), RELEASE_0_9);
        rollout_finalize(r, 6);
        rollout_note_setting(r, 7, COMPATIBILITY_0_9);
        tap_equal(rollout_formats(r), RELEASE_CURRENT);
        registry_free(r);
    }
}

TAP_CASE(the_stored_release_and_level_of_a_backup_are_read)
{
    struct registry *r = registry_new(8, (struct guard){0});

    registry_put(r, 1, "upgrade/origin", STORED("\x09\0\0"));
    registry_put(r, 1, "upgrade/guess", STORED("\x09\0\0"));
    registry_put(r, 1, ".release", STORED("\x11\0\2"));
    rollout_open(
        r, 2, &(struct rollout_directory){.node = 8, .had_members = true});
    tap_equal(level(r), COMPATIBILITY_0_17);
    tap_equal(rollout_formats(r), RELEASE_0_17);
    registry_free(r);
}

TAP_CASE(the_stored_state_of_an_upgrade_is_read)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1024};
    struct registry *r = registry_new(8, (struct guard){0});

    registry_put(r, 1, "upgrade/origin", STORED("\x09\0\0"));
    registry_put(r, 1, "upgrade/formats", STORED("\x09\0\0"));
    registry_put(r, 1, "upgrade/member/0000000000000008", STORED("\x12\0\1"));
    registry_put(r, 1, "upgrade/ended/0000000000000008", STORED("\x09\0\0"));
    buffer_u8(&json, '{');
    rollout_write_json(r, &json);
    tap_equal_text(buffer_view(&json),
                   "{\"upgrade\":{\"state\":\"held\",\"formats\":\"0.9\","
                   "\"held_by\":[\"0000000000000008\"],"
                   "\"no_rollback\":[\"0000000000000008\"]}");
    tap_equal(level(r), COMPATIBILITY_0_9);
    registry_free(r);
}

TAP_CASE(the_stored_record_of_an_undeclared_namespace_is_read)
{
    CLEANUP(buffer_done) struct buffer records = {.cap = 1024};
    struct undeclared u;

    buffer_blob(&records, bytes_text("=undeclared/v/"));
    buffer_blob(&records,
                STORED(U64("\1") U64("\2") U64("\3") U64("\4") U64("\5")
                           U64("\6") "\7\0\0\0\1\10\0\0\0partone."));
    tap_check(undeclared_find(buffer_view(&records), bytes_text("v"), &u));
    tap_equal(u.since_ms, 1);
    tap_equal(u.version, 2);
    tap_equal(u.window.age_max_ms, 3);
    tap_equal(u.window.channel.events_max, 4);
    tap_equal(u.window.channel.bytes_max, 5);
    tap_equal(u.window.channel.source, 6);
    tap_equal(u.window.channel.share, 7);
    tap_check(u.window.channel.latest);
    tap_equal_text(u.partitions, "partone.");
}

TAP_MAIN()
