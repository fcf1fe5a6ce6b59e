/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an upgrade, and the stored form of its records. No format of
 * this release waits for an upgrade, so the test compiles the module as the
 * next release with a new format would. */
#define RELEASE_CURRENT 20
#include "src/node/config/rollout.c" /* NOLINT(bugprone-suspicious-include) */
#include "src/node/config/undeclared.h"
#include "tests/lib/tap.h"

#define STORED(text) bytes_of(text, sizeof(text) - 1)
#define U64(byte) byte "\0\0\0\0\0\0\0"
#define MEMBER_16 "upgrade/member/0000000000000010"

static void expect_json(struct registry *r, const char *text)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1024};

    buffer_u8(&json, '{');
    rollout_write_json(r, &json);
    tap_equal_text(buffer_view(&json), text);
}

TAP_CASE(a_member_of_the_previous_release_lowers_the_formats)
{
    struct registry *r = registry_new(8, (struct guard){0});

    rollout_open(r, 1);
    rollout_note_member(r, 2, 24); /* its announcement has yet to arrive */
    registry_put(r, 3, MEMBER_16, STORED("\x12\0\0"));
    rollout_note_member(r, 3, 16); /* it cannot link */
    tap_equal(rollout_formats(r), 20);
    registry_put(r, 4, MEMBER_16, STORED("\x13\0\0"));
    rollout_note_member(r, 4, 16);
    tap_equal(rollout_formats(r), 19);
    tap_check(!rollout_agrees(r, 16));
    rollout_announce(r, 5, 16, false);
    tap_check(rollout_agrees(r, 16));
    rollout_finalize(r, 6);
    tap_equal(rollout_formats(r), 20);
    registry_free(r);
}

TAP_CASE(data_of_the_previous_release_keeps_its_formats_while_a_node_holds)
{
    struct registry *r = registry_new(8, (struct guard){0});

    registry_put(r, 1, ".release", STORED("\x13\0\1"));
    tap_check(rollout_can_hold(r));
    rollout_open(r, 2);
    rollout_announce(r, 2, 8, true);
    tap_check(!rollout_agrees(r, 8));
    tap_check(rollout_end_rollback(r, 3, 8, 19));
    tap_check(!rollout_end_rollback(r, 4, 8, 19));
    expect_json(r,
                "{\"upgrade\":{\"state\":\"held\",\"formats\":\"0.19\","
                "\"held_by\":[\"0000000000000008\"],"
                "\"no_rollback\":[\"0000000000000008\"]}");
    registry_free(r);
}

TAP_CASE(an_upgrade_from_an_older_release_cannot_be_held_and_becomes_final)
{
    struct registry *r = registry_new(8, (struct guard){0});

    tap_check(!rollout_can_hold(r));
    registry_put(r, 1, ".release", STORED("\x13\0\0"));
    registry_put(r, 1, "upgrade/formats", STORED("\x09\0\0"));
    tap_check(!rollout_can_hold(r));
    rollout_open(r, 2);
    tap_check(rollout_can_hold(r));
    tap_equal(rollout_formats(r), 19);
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
