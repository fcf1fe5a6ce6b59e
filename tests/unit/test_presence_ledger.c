/* SPDX-License-Identifier: Apache-2.0 */
/* Which events take the reported members to those of a real roster. */
#include "base/cleanup.h"
#include "cluster/shared/roster.h"
#include "proto/json/json_value.h"
#include "src/node/presence/presence_ledger.h"
#include "src/node/presence/presence_text.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define ROOM "/room/a"
#define OTHERS(type, more) \
    "{\"type\":\"" type "\",\"channel\":\"" ROOM "\"," more "\"node\":\"10\"}"
#define MEMBER(id) "\"member\":{\"id\":\"" id "\"},"

static struct roster *roster;
static struct presence_ledger *ledger;
static struct buffer planned;
static uint64_t now_ms;

#define LEDGER_CASE(name)                             \
    static void name##_in(void);                      \
    TAP_CASE(name)                                    \
    {                                                 \
        roster = roster_new(1, 2, (struct guard){0}); \
        ledger = presence_ledger_new(1, 8);           \
        buffer_init(&planned, (size_t)1 << 20);       \
        now_ms = 0;                                   \
        observe();                                    \
        name##_in();                                  \
        buffer_done(&planned);                        \
        presence_ledger_free(ledger);                 \
        roster_free(roster);                          \
    }                                                 \
    static void name##_in(void)

static void observe(void)
{
    struct buffer changes;

    roster_changes(roster, &changes);
    presence_ledger_observe(ledger, now_ms, buffer_view(&changes));
    buffer_done(&changes);
}

static uint64_t enter_at(const char *channel, const char *id, int info)
{
    char text[ROSTER_TEXT_BYTES_MAX];

    (void)snprintf(
        text, sizeof(text), "{\"id\":\"%s\",\"info\":\"%01000d\"}", id, info);
    return roster_enter(roster,
                        &(struct roster_claim){
                            .channel = bytes_text(channel),
                            .member = presence_text_identity(bytes_text(text)),
                            .text = bytes_text(text)},
                        SIZE_MAX);
}

static uint64_t enter(const char *id)
{
    return enter_at(ROOM, id, 0);
}

static size_t plan(bool patient)
{
    observe();
    buffer_clear(&planned);
    return presence_ledger_plan(ledger, patient, 100, &planned);
}

/* Store events until none is due. Each reads as type, id and count. */
static void reports(const char *want)
{
    CLEANUP(buffer_done) struct buffer got;

    buffer_init(&got, 4096);
    while (plan(false) > 0 && !got.overflowed) {
        struct bytes rest = buffer_view(&planned);
        struct bytes event;

        while (bytes_take_blob(&rest, &event)) {
            (void)json_value_text(json_value_find(event, "type"), &got);
            buffer_u8(&got, ':');
            (void)json_value_text(json_value_at(event, "member.id"), &got);
            buffer_append(&got, json_value_find(event, "count"));
            buffer_u8(&got, ' ');
            presence_ledger_record(ledger, event, true);
        }
    }
    tap_equal_text(buffer_view(&got), want);
}

static void hear(const char *event, bool reporting)
{
    observe();
    presence_ledger_record(ledger, bytes_text(event), reporting);
}

LEDGER_CASE(a_member_joins_with_its_first_seat_and_leaves_with_its_last)
{
    uint64_t first = enter("a");
    uint64_t second = enter_at(ROOM, "a", 1);
    uint64_t other = enter("b");

    reports("joined:a1 joined:b2 ");
    roster_leave(roster, first);
    reports("");
    roster_leave(roster, second);
    roster_leave(roster, other);
    reports("left:a1 left:b0 empty:0 ");
}

LEDGER_CASE(a_short_visit_is_reported_unless_it_has_waited_too_long)
{
    roster_leave(roster, enter("a"));
    observe();
    presence_ledger_expire(ledger, PRESENCE_LEDGER_VISIT_MS - 1);
    reports("joined:a1 left:a0 empty:0 ");
    roster_leave(roster, enter("a"));
    observe();
    presence_ledger_expire(ledger, PRESENCE_LEDGER_VISIT_MS);
    reports("");
}

LEDGER_CASE(a_long_stay_whose_event_has_left_the_log_still_ends_with_left)
{
    uint64_t seat = enter("a");

    observe();
    now_ms = 10 * PRESENCE_LEDGER_VISIT_MS;
    roster_leave(roster, seat);
    observe();
    presence_ledger_expire(ledger, now_ms + 1);
    reports("joined:a1 left:a0 empty:0 ");
}

LEDGER_CASE(a_successor_reports_only_what_its_predecessor_has_not)
{
    uint64_t gone = enter("gone");

    (void)enter("stays");
    hear(OTHERS("joined", MEMBER("gone")), false);
    hear(OTHERS("joined", MEMBER("stays")), false);
    roster_leave(roster, gone);
    (void)enter("new");
    reports("left:gone1 joined:new2 ");
}

LEDGER_CASE(members_of_the_last_run_get_time_to_return)
{
    hear(OTHERS("joined", MEMBER("back")), false);
    hear(OTHERS("joined", MEMBER("gone")), false);
    tap_equal(plan(true), 0);
    (void)enter("back");
    reports("left:gone1 ");
}

LEDGER_CASE(what_the_other_side_of_a_partition_has_said_is_corrected)
{
    (void)enter("a");
    reports("joined:a1 ");
    hear(OTHERS("left", MEMBER("a")), true);
    reports("joined:a1 ");
    hear(OTHERS("empty", ""), true);
    reports("joined:a1 ");
    hear(OTHERS("left", MEMBER("a")), true);
    hear(OTHERS("joined", MEMBER("a")), true);
    reports("joined:a1 ");
}

LEDGER_CASE(a_member_is_reported_again_after_an_unknown_outcome)
{
    uint64_t seat = enter("a");
    struct bytes rest;
    struct bytes event;

    reports("joined:a1 ");
    roster_leave(roster, seat);
    tap_equal(plan(false), 1);
    rest = buffer_view(&planned);
    tap_check(bytes_take_blob(&rest, &event));
    presence_ledger_doubt(ledger, 0, event);
    (void)enter("a");
    reports("joined:a1 ");
}

LEDGER_CASE(more_changes_than_the_roster_keeps_lose_no_lasting_one)
{
    uint64_t gone = enter("gone");

    (void)enter("stays");
    reports("joined:gone1 joined:stays2 ");
    for (int i = 0; i < 10000; i++) {
        roster_leave(roster, enter("restless"));
    }
    roster_leave(roster, gone);
    reports("left:gone1 ");
}

LEDGER_CASE(a_channel_of_another_api_is_named_as_its_clients_name_it)
{
    (void)enter_at("/abcdefghijklmnopqrstuvwxyz.room/a", "a", 0);
    tap_equal(plan(false), 1);
    tap_check(bytes_contain_text(
        buffer_view(&planned),
        "\"channel\":\"/room/a\",\"api\":\"abcdefghijklmnopqrstuvwxyz\""));
    (void)enter("a");
    reports("joined:a1 joined:a1 ");
}

TAP_MAIN()
