/* SPDX-License-Identifier: Apache-2.0 */
/* The committer on a log of its own: what becomes visible when, and what
 * publishers are told. */
#include "base/rc.h"
#include "proto/appsync/client_msg.h"
#include "src/node/commit/commit.h"
#include "src/node/commit/holdback.h"
#include "src/node/commit/publish.h"
#include "storage/log/log.h"
#include "tests/lib/publishes.h"

#include <stdio.h>

#define IDENTITY UINT64_C(0x100)
#define OWN (IDENTITY + 1) /* for events that need two copies */
#define PEER UINT64_C(0x201)
#define THIRD UINT64_C(0x301)
#define EARLIER (UINT64_C(900000) << 16) /* a sequence of an earlier life */
#define TIMEOUT_MS 1000
#define EVENTS_MAX 128
#define TEXT_MAX 512

/* A log in memory: events by place, as the real one keeps them. */
static struct world {
    struct commit *commit;
    struct intake intake;
    struct metrics metrics;
    struct event *events[EVENTS_MAX]; /* by place; NULL: moved away */
    uint64_t last_place;
    struct vector have;
    struct vector forked;
    struct vector visible;
    uint64_t visible_place;
    bool all;
    int append_rc;
    uint64_t reserved;
    uint64_t reserve_next;
    int skip_rc;
    struct moment now;
    char seen[TEXT_MAX];    /* what became visible, "a b skip:50" */
    char answers[TEXT_MAX]; /* "a b:early c:refused" */
} w;

/* What a publish promises: its number of copies, or an early answer. */
enum promise { EARLY, DISK, COPIES_2, COPIES_3 };

static const struct vector none;

static uint64_t had(uint64_t origin)
{
    return vector_get(&w.have, origin);
}

static uint64_t shown(uint64_t origin)
{
    return vector_get(&w.visible, origin);
}

static size_t charged(void)
{
    return atomic_load(&w.intake.bytes);
}

static uint64_t last_sequence(void *context, uint64_t origin)
{
    (void)context;
    return had(origin);
}

static int append(void *context,
                  struct event *const *events,
                  size_t count,
                  struct why *why)
{
    size_t bytes = 0;

    (void)context;
    for (size_t i = 0; i < count; i++) {
        bytes += events[i]->content.len;
    }
    if (w.append_rc != 0 || bytes > LOG_BATCH_BYTES_MAX) {
        return why_set(
            why, w.append_rc != 0 ? w.append_rc : RC_TOO_LARGE, "full");
    }
    w.reserved = w.reserve_next;
    for (size_t i = 0; i < count; i++) {
        events[i]->place = ++w.last_place;
        w.events[w.last_place] = event_ref(events[i]);
        tap_check(
            vector_raise(&w.have, events[i]->origin, events[i]->sequence));
    }
    return 0;
}

static int move(void *context,
                struct event *const *events,
                size_t count,
                struct why *why)
{
    (void)context;
    for (size_t i = 0; i < count; i++) {
        tap_check(w.events[events[i]->place] == events[i]);
        event_unref(w.events[events[i]->place]);
        w.events[events[i]->place] = NULL;
    }
    return append(context, events, count, why);
}

static int skip(void *context, const struct batch *skip, struct why *why)
{
    (void)context;
    if (w.skip_rc != 0) {
        return why_set(why, w.skip_rc, "full");
    }
    tap_check(vector_raise(
        skip->forked ? &w.forked : &w.have, skip->origin, skip->skip_to));
    return 0;
}

static void show(void *context,
                 bool all,
                 uint64_t place,
                 const struct vector *visible)
{
    (void)context;
    w.all = all;
    w.visible = *visible;
    w.visible_place = place;
}

static int find_key(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence)
{
    (void)context;
    for (uint64_t place = 1; place <= w.last_place; place++) {
        const struct event *event = w.events[place];

        if (event != NULL && bytes_equal(event->key, key) &&
            bytes_equal(event->channel, channel)) {
            *ret_origin = event->origin;
            *ret_sequence = event->sequence;
            return 0;
        }
    }
    return RC_NOT_FOUND;
}

static bool is_duplicate(void *context, const struct event *event)
{
    (void)context;
    (void)event;
    return false;
}

static uint64_t reserved(void *context)
{
    (void)context;
    return w.reserved;
}

static void reserve(void *context, uint64_t sequence)
{
    (void)context;
    w.reserve_next = sequence;
}

/* One word more. */
static void say(char *text, struct bytes word, const char *more)
{
    size_t len = strlen(text);

    snprintf(text + len,
             TEXT_MAX - len,
             "%s%.*s%s",
             len > 0 ? " " : "",
             (int)word.len,
             (const char *)word.data,
             more);
}

static void say_answers(const struct batch *batch, const char *well)
{
    static const char *const badly[PROBLEM_COUNT] = {
        [PROBLEM_STORAGE] = ":refused",
        [PROBLEM_QUORUM] = ":unreachable",
        [PROBLEM_CLOCK] = ":untimely",
        [PROBLEM_BEHIND] = ":behind",
        [PROBLEM_QUORUM_TIMEOUT] = ":unknown"};

    list_each(node, &batch->answers[0])
    {
        const struct publish *p = list_entry(node, struct publish, node);
        const char *more =
            p->problem == PROBLEM_NONE ? well : badly[p->problem];

        tap_check(more != NULL);
        say(w.answers, publish_id(p), more);
    }
}

static void answer(void *context, struct batch *batch)
{
    (void)context;
    tap_equal(batch->event_count, 0);
    say_answers(batch, ":early");
    batch_unref(batch);
}

/* `reserved_before`: names that were given away in an earlier life. */
static void begin_as(bool alone, uint64_t reserved_before)
{
    const struct commit_options options = {
        .log = {.last_sequence = last_sequence,
                .append = append,
                .move = move,
                .skip = skip,
                .show = show,
                .find_key = find_key,
                .is_duplicate = is_duplicate,
                .reserved = reserved,
                .reserve = reserve},
        .identity = IDENTITY,
        .alone = alone,
        .quorum_timeout_ms = TIMEOUT_MS,
        .shard_count = 1,
        .intake = &w.intake,
        .metrics = &w.metrics,
        .answer = answer,
    };

    w = (struct world){.intake = {.bytes_max = SIZE_MAX},
                       .reserved = reserved_before,
                       .now = {.mono_ms = 5, .wall_ms = 1000}};
    w.commit = commit_new(&options);
}

static void begin(void)
{
    begin_as(true, 0);
}

/* With so many nodes in reach, this one included. */
static void begin_clustered(size_t reach)
{
    begin_as(false, 0);
    commit_cluster(w.commit, &none, reach);
}

static void end(void)
{
    commit_free(w.commit);
    for (uint64_t place = 1; place <= w.last_place; place++) {
        event_unref(w.events[place]);
    }
    tap_equal(charged(), 0);
}

static void see(const struct batch *batch)
{
    char number[32];

    for (size_t i = 0; i < batch->event_count; i++) {
        const struct event *event = batch->events[i];

        tap_check(event->place <= w.visible_place || w.all);
        tap_check(event->sequence <= shown(event->origin));
        say(w.seen, event->content, "");
    }
    if (batch->skip_to > 0) {
        snprintf(number, sizeof(number), "%d", (int)batch->skip_to);
        say(w.seen, bytes_text("skip:"), number);
    }
    say_answers(batch, "");
}

static void step_after(uint64_t ms)
{
    struct batch *batch;
    struct why why;

    w.now.mono_ms += ms;
    w.now.wall_ms += ms;
    w.seen[0] = '\0';
    w.answers[0] = '\0';
    (void)commit_step(w.commit, w.now, &why);
    while ((batch = commit_take(w.commit)) != NULL) {
        see(batch);
        batch_unref(batch);
    }
}

/* What a step that long after the last brings. */
static void expect_after(uint64_t ms, const char *seen, const char *answers)
{
    step_after(ms);
    tap_equal_text(bytes_text(w.seen), seen);
    tap_equal_text(bytes_text(w.answers), answers);
}

static void publish_keyed(const char *id, enum promise promise, const char *key)
{
    struct publish *p =
        publish_new(0, 1, bytes_text(id), CLIENT_MSG_EVENTS_MAX);
    struct list list;

    p->copies = promise == EARLY ? 1 : (unsigned)promise;
    p->early = promise == EARLY;
    add_event(p, bytes_text(id), key);
    list_init(&list);
    list_push_back(&list, &charged_to(&w.intake, p)->node);
    commit_publish(w.commit, &list);
}

static void publish(const char *id, enum promise promise)
{
    publish_keyed(id, promise, "");
}

/* Of one event, which comes behind `predecessor`. */
static struct batch *batch_of(uint64_t origin,
                              struct bytes content,
                              uint64_t predecessor,
                              uint64_t sequence)
{
    struct batch *batch = batch_new(&w.intake, 1);
    struct event *event = event_new(bytes_text("/default/a"), content);

    event->origin = origin;
    event->sequence = sequence;
    event->predecessor = predecessor;
    batch->origin = origin;
    batch_add_event(batch, event);
    return batch;
}

static void from_peer(const char *content,
                      uint64_t predecessor,
                      uint64_t sequence)
{
    commit_store(w.commit,
                 batch_of(PEER, bytes_text(content), predecessor, sequence));
}

static void skip_of_peer(uint64_t from, uint64_t to)
{
    commit_store(w.commit, batch_new_skip(&w.intake, 1, PEER, from, to));
}

/* As after a start: an event that was not visible. */
static void defer_batch(struct batch *batch)
{
    struct why why;

    tap_equal(append(NULL, batch->events, 1, &why), 0);
    commit_defer(w.commit, batch);
}

static void defer(const char *content, uint64_t predecessor, uint64_t sequence)
{
    defer_batch(batch_of(PEER, bytes_text(content), predecessor, sequence));
}

static void copies_are_there(uint64_t origin, uint64_t sequence)
{
    struct vector v = {0};

    (void)vector_raise(&v, origin, sequence);
    commit_cluster(w.commit, &v, 2);
}

TAP_CASE(alone_an_event_is_visible_with_its_commit)
{
    begin();
    publish("a", COPIES_2);
    publish("b", DISK);
    tap_check(commit_waiting(w.commit));
    expect_after(0, "b a", "b a");
    tap_check(w.all);
    tap_check(!commit_waiting(w.commit));
    tap_check(had(OWN) > 0);
    tap_check(had(IDENTITY) > 0);
    tap_equal(commit_take_appended(w.commit), 2);
    tap_equal(commit_take_appended(w.commit), 0);
    end();
}

TAP_CASE(an_event_waits_for_its_copies_and_others_behind_it)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    tap_check(!w.all);
    tap_equal(commit_under_way(w.commit), 1);
    publish("b", DISK);
    expect_after(10, "", "");
    tap_equal(commit_under_way(w.commit), 1);
    tap_equal(commit_deadline_ms(w.commit), 5 + TIMEOUT_MS);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "a b", "a b");
    tap_equal(commit_under_way(w.commit), 0);
    tap_equal(commit_deadline_ms(w.commit), MOMENT_NEVER);
    end();
}

TAP_CASE(without_copies_in_time_others_go_on_and_its_event_comes_last)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(10, "", "");
    expect_after(TIMEOUT_MS - 10, "c", "a:unknown b:unknown c");
    copies_are_there(OWN, had(OWN));
    expect_after(0, "a b", "");
    end();
}

TAP_CASE(what_was_deferred_keeps_its_order_at_new_places)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "a:unknown");
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(1, "c", "b:unknown c");
    copies_are_there(OWN, had(OWN) - 1);
    expect_after(1, "a", "");
    copies_are_there(OWN, had(OWN));
    expect_after(1, "b", "");
    tap_equal(w.last_place, 5);
    tap_equal(w.visible_place, 5);
    publish("d", DISK);
    expect_after(1, "d", "d");
    end();
}

/* The peer's events from `first` to `last`, as large as can be. */
static void large_from_peer(uint64_t first, uint64_t last, uint64_t apart_ms)
{
    static const uint8_t content[LOG_RECORD_BYTES_MAX];

    for (uint64_t n = first; n <= last; n++) {
        commit_store(
            w.commit,
            batch_of(PEER, bytes_of(content, sizeof(content)), n - 1, n));
        step_after(apart_ms);
    }
}

/* The rest is asked for again. */
TAP_CASE(of_a_peers_events_no_more_is_deferred_than_can_be_moved_at_once)
{
    const uint64_t count = 2 * LOG_BATCH_BYTES_MAX / LOG_RECORD_BYTES_MAX;
    uint64_t taken;

    begin_clustered(2);
    large_from_peer(1, count, TIMEOUT_MS / 8);
    taken = had(PEER);
    tap_check(taken > 0);
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, count);
    step_after(0);
    tap_equal(shown(PEER), taken);
    large_from_peer(taken + 1, count, 0);
    tap_equal(shown(PEER), count);
    end();
}

TAP_CASE(what_needs_more_nodes_than_are_in_reach_is_not_begun)
{
    begin_clustered(2);
    publish("a", COPIES_3);
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(0, "c", "a:unreachable c");
    copies_are_there(OWN, had(OWN));
    expect_after(0, "b", "b");
    commit_cluster(w.commit, &none, 1);
    publish("d", COPIES_2);
    expect_after(0, "", "d:unreachable");
    commit_cluster(w.commit, &none, 0); /* nobody takes anything of ours */
    publish("e", DISK);
    expect_after(0, "", "e:unreachable");
    end();
}

TAP_CASE(by_a_wrong_clock_nothing_is_named)
{
    begin_clustered(2);
    w.now.wall_ms += 3600000;
    commit_clock(w.commit, true);
    publish("a", COPIES_2);
    publish("b", DISK);
    from_peer("one", 0, 10);
    expect_after(0, "", "b:untimely a:untimely");
    tap_equal(had(PEER), 10);
    w.now.wall_ms -= 3600000;
    commit_clock(w.commit, false);
    copies_are_there(PEER, 10);
    publish("c", DISK);
    expect_after(0, "one c", "c");
    tap_check(event_sequence_ms(had(IDENTITY)) <= w.now.wall_ms);
    end();
}

/* Each number of copies is an origin of its own. */
TAP_CASE(what_needs_more_copies_does_not_hold_up_what_needs_fewer)
{
    uint64_t three = IDENTITY + 2;

    begin_clustered(3);
    publish("a", COPIES_3);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    tap_equal(commit_under_way(w.commit), 2);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "b", "b");
    tap_equal(shown(three), 0);
    copies_are_there(three, had(three));
    expect_after(0, "a", "a");
    end();
}

TAP_CASE(a_peers_events_are_taken_in_order_only)
{
    begin();
    from_peer("one", 0, 10);
    from_peer("three", 20, 30);
    from_peer("two", 10, 20);
    from_peer("two", 10, 20);
    expect_after(0, "one two", "");
    from_peer("three", 20, 30);
    expect_after(0, "three", "");
    end();
}

TAP_CASE(a_peers_event_is_visible_when_its_copies_are_there)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    expect_after(0, "", "");
    tap_equal(had(PEER), 10);
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, 10);
    expect_after(0, "one", "");
    end();
}

TAP_CASE(what_is_lost_is_skipped_and_told)
{
    begin();
    skip_of_peer(0, 50);
    expect_after(0, "skip:50", "");
    tap_equal(commit_take_appended(w.commit), 1);
    from_peer("next", 50, 60);
    expect_after(0, "next", "");
    tap_equal(shown(PEER), 60);
    end();
}

TAP_CASE(a_skip_counts_only_from_what_is_there)
{
    begin();
    skip_of_peer(10, 50);
    expect_after(0, "", "");
    tap_equal(had(PEER), 0);
    from_peer("one", 0, 10);
    skip_of_peer(10, 50);
    from_peer("late", 10, 20);
    expect_after(0, "one", "");
    expect_after(0, "skip:50", "");
    skip_of_peer(10, 50);
    expect_after(0, "", "");
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(a_fork_is_kept_and_is_no_skip)
{
    begin();
    from_peer("before", 0, 10);
    from_peer("later", 10, 60);
    commit_store(w.commit, batch_new_fork(&w.intake, 1, PEER, 10, 50));
    expect_after(0, "before later", "");
    expect_after(0, "", "");
    tap_equal(vector_get(&w.forked, PEER), 50);
    tap_equal(had(PEER), 60);
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(what_the_log_has_pruned_is_pruned_from_what_is_visible)
{
    struct vector have = {0};
    struct batch *batch;

    begin_clustered(2);
    copies_are_there(PEER, 10);
    from_peer("one", 0, 10);
    expect_after(0, "one", "");
    tap_check(vector_knows(&w.visible, PEER));
    (void)vector_raise(&have, OWN, 0);
    (void)vector_raise(&have, VECTOR_FLOOR, 20);
    commit_prune(w.commit, &have);
    tap_check(!vector_knows(&w.visible, PEER));
    tap_equal(shown(PEER), 20);
    batch = commit_take(w.commit);
    tap_check(batch != NULL && vector_equal(batch->have, &have));
    batch_unref(batch);
    tap_check(commit_take(w.commit) == NULL);
    end();
}

TAP_CASE(a_skip_waits_behind_what_is_pending_before_it)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    expect_after(0, "", "");
    skip_of_peer(10, 50);
    from_peer("two", 50, 60);
    expect_after(1, "", "");
    expect_after(TIMEOUT_MS, "", "");
    skip_of_peer(60, 70);
    expect_after(1, "", "");
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, 70);
    expect_after(1, "one skip:50 two skip:70", "");
    end();
}

TAP_CASE(what_left_the_log_while_it_was_pending_is_told)
{
    begin_clustered(2);
    defer("two", 10, 20);
    defer("four", 30, 40);
    tap_check(vector_raise(&w.have, PEER, 50));
    commit_deferred(w.commit, &w.have);
    expect_after(0, "", "");
    copies_are_there(PEER, 50);
    expect_after(0, "skip:10 two skip:30 four skip:50", "");
    tap_equal(shown(PEER), 50);
    end();
}

TAP_CASE(of_pending_events_that_have_all_left_the_log_none_is_waited_for)
{
    begin_clustered(2);
    tap_check(vector_raise(&w.have, PEER, 50));
    commit_deferred(w.commit, &w.have);
    expect_after(0, "skip:50", "");
    end();
}

TAP_CASE(a_full_log_refuses_own_events_and_drops_those_of_peers)
{
    begin();
    w.append_rc = RC_NO_SPACE;
    publish("a", COPIES_2);
    from_peer("one", 0, 10);
    skip_of_peer(10, 50);
    expect_after(0, "", "a:refused");
    tap_check(!commit_waiting(w.commit));
    w.append_rc = 0;
    from_peer("one", 0, 10);
    expect_after(0, "one", "");
    end();
}

TAP_CASE(a_log_that_is_full_for_a_skip_takes_what_else_it_can)
{
    begin();
    w.skip_rc = RC_NO_SPACE;
    skip_of_peer(0, 50);
    publish("a", DISK);
    expect_after(0, "a", "a");
    tap_check(!commit_waiting(w.commit));
    w.skip_rc = 0;
    skip_of_peer(0, 50);
    expect_after(0, "skip:50", "");
    end();
}

TAP_CASE(an_older_own_event_does_not_come_behind_a_new_one)
{
    begin();
    w.now.wall_ms = 900001;
    publish("new", COPIES_2);
    commit_store(w.commit, batch_of(OWN, bytes_text("old"), 0, EARLIER));
    expect_after(0, "old", "");
    tap_check(commit_waiting(w.commit));
    expect_after(0, "new", "new");
    tap_equal(w.events[2]->predecessor, EARLIER);
    end();
}

TAP_CASE(own_events_of_an_earlier_life_come_before_new_ones)
{
    begin();
    commit_store(w.commit, batch_of(OWN, bytes_text("old"), 0, EARLIER));
    expect_after(0, "old", "");
    publish("new", COPIES_2);
    expect_after(0, "new", "new");
    tap_check(had(OWN) > EARLIER);
    tap_equal(w.events[2]->predecessor, EARLIER);
    end();
}

TAP_CASE(what_still_waits_at_the_end_is_taken_off_the_intake)
{
    begin();
    publish("a", COPIES_2);
    from_peer("one", 0, 10);
    end();
}

TAP_CASE(what_waits_for_copies_is_off_the_intake_until_it_is_visible)
{
    struct why why;
    size_t behind;

    begin_clustered(2);
    publish("a", COPIES_2);
    tap_check(charged() > 0);
    expect_after(0, "", "");
    tap_equal(charged(), 0);
    publish("b", DISK);
    behind = charged();
    expect_after(0, "", "");
    tap_equal(charged(), behind);
    /* Deferred, and still not charged. */
    expect_after(TIMEOUT_MS, "b", "a:unknown b");
    tap_equal(charged(), 0);
    copies_are_there(OWN, had(OWN));
    tap_equal(commit_step(w.commit, w.now, &why), 0);
    tap_check(charged() > 0);
    expect_after(0, "a", "");
    tap_equal(charged(), 0);
    publish("c", COPIES_2);
    expect_after(0, "", "");
    end();
}

TAP_CASE(a_repeat_of_what_is_not_known_to_be_safe_is_refused)
{
    begin_clustered(2);
    publish_keyed("a", COPIES_2, "k");
    expect_after(0, "", "");
    publish_keyed("b", COPIES_2, "k");
    expect_after(1, "", "");
    expect_after(TIMEOUT_MS, "", "a:unknown b:unknown");
    publish_keyed("c", COPIES_2, "k");
    expect_after(1, "", "c:unknown");
    copies_are_there(OWN, had(OWN));
    expect_after(1, "a", "");
    publish_keyed("d", COPIES_2, "k");
    expect_after(1, "", "d");
    end();
}

TAP_CASE(memory_is_answered_before_the_log_once_names_are_reserved)
{
    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    tap_check(w.reserved > had(IDENTITY));

    publish_keyed("b", EARLY, "k");
    publish("c", DISK);
    publish_keyed("d", EARLY, "k");
    expect_after(1, "b c", "b:early d:early c");

    /* What was reserved has gone by: it waits for the next. */
    publish("e", EARLY);
    expect_after(60000, "e", "e");
    publish("f", EARLY);
    expect_after(1, "f", "f:early");
    tap_equal(commit_take_lost(w.commit), 0);
    end();
}

TAP_CASE(memory_that_the_log_refuses_is_lost_once_and_then_waits_like_disk)
{
    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    w.append_rc = RC_NO_SPACE;
    publish("b", EARLY);
    expect_after(1, "", "b:early");
    tap_equal(w.metrics.events_lost, 1);
    tap_equal(commit_take_lost(w.commit), 1);
    tap_equal(commit_take_lost(w.commit), 0);

    publish("c", EARLY);
    expect_after(1, "", "c:refused");
    w.append_rc = 0;
    publish("d", EARLY);
    expect_after(1, "d", "d");
    publish("e", EARLY);
    expect_after(1, "e", "e:early");
    tap_equal(w.metrics.events_lost, 1);
    end();
}

TAP_CASE(names_that_were_reserved_are_not_given_again)
{
    uint64_t reserved_before;

    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    reserved_before = w.reserved;
    end();
    begin_as(true, reserved_before);
    publish("b", EARLY);
    expect_after(0, "b", "b");
    tap_check(had(IDENTITY) > reserved_before);
    end();
}

static struct vector *vector_of(uint64_t origin, uint64_t sequence)
{
    return vector_compact(
        &(struct vector){.count = 1, .entries = {{origin, sequence}}});
}

TAP_CASE(a_peers_event_waits_for_the_one_that_it_follows)
{
    struct batch *b;

    begin();
    b = batch_of(THIRD, bytes_text("b"), 0, 5);
    b->after = vector_of(PEER, 10);
    commit_store(w.commit, b);
    expect_after(0, "", "");
    tap_check(!commit_waiting(w.commit));
    tap_equal(commit_request(w.commit).missing, 0);
    expect_after(ORDER_PATIENCE_MS, "", "");
    tap_equal(commit_request(w.commit).missing, PEER);
    from_peer("a", 0, 10);
    expect_after(0, "a b", "");
    tap_equal(commit_request(w.commit).missing, 0);
    end();
}

static void from_engine(const char *content, uint64_t number)
{
    uint64_t sequence = EVENT_ENGINE_BIT | number;

    commit_store(w.commit,
                 batch_of(0x400, bytes_text(content), sequence - 1, sequence));
}

static void skip_of_engine(uint64_t number)
{
    commit_store(
        w.commit,
        batch_new_skip(&w.intake, 1, 0x400, 0, EVENT_ENGINE_BIT | number));
}

TAP_CASE(what_two_readers_of_an_engine_send_is_stored_once)
{
    begin();
    skip_of_engine(4);
    from_engine("e", 5);
    skip_of_engine(2);
    from_engine("e", 5);
    from_engine("f", 6);
    skip_of_engine(8);
    from_engine("g", 7);
    from_engine("i", 9);
    expect_after(0, "skip:4 e", "");
    tap_check(commit_waiting(w.commit));
    expect_after(0, "f", "");
    expect_after(0, "skip:8 i", "");
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(unrelated_events_are_stored_by_time_if_they_come_soon_enough)
{
    const uint64_t ms = 1 << 16;
    struct batch *b;

    begin();
    b = batch_of(THIRD, bytes_text("2"), 0, 2 * ms);
    b->expected = vector_of(PEER, 9 * ms);
    commit_store(w.commit, b);
    b = batch_of(THIRD, bytes_text("4"), 2 * ms, 4 * ms);
    b->expected = vector_of(PEER, 9 * ms);
    commit_store(w.commit, b);
    expect_after(0, "", "");
    from_peer("1", 0, 1 * ms);
    from_peer("3", 1 * ms, 3 * ms);
    expect_after(0, "1 2 3", "");
    expect_after(HOLDBACK_EXPECT_COPIES_MS, "4", "");
    end();
}

static void order_is(uint64_t lease_until_ms, uint64_t round, uint64_t of_peer)
{
    commit_order(w.commit,
                 &(struct order_state){
                     .lease_until_ms = lease_until_ms,
                     .round = round,
                     .needed = {.count = 1, .entries = {{PEER, of_peer}}}});
}

TAP_CASE(without_a_lease_a_publish_waits_for_a_round_and_for_what_it_finds)
{
    begin_clustered(3);
    order_is(w.now.mono_ms, 0, 0);
    publish("b", COPIES_2);
    publish("local", DISK);
    expect_after(0, "local", "local");
    tap_equal(commit_request(w.commit).round, 1);
    order_is(0, 1, 10);
    expect_after(0, "", "");
    tap_equal(had(OWN), 0);
    order_is(0, 1, 20); /* what came later is not waited for */
    from_peer("a", 0, 10);
    copies_are_there(PEER, 10);
    copies_are_there(OWN, UINT64_MAX);
    expect_after(0, "a b", "b");
    end();
}

static void distant_round_is(uint64_t round)
{
    commit_order(w.commit,
                 &(struct order_state){.round = round, .distant = true});
}

TAP_CASE(between_distant_nodes_a_publish_starts_its_round_during_another)
{
    begin_clustered(3);
    copies_are_there(OWN, UINT64_MAX);
    distant_round_is(0);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    publish("b", COPIES_2);
    expect_after(0, "", "");
    tap_equal(commit_request(w.commit).round, 1);
    expect_after(ORDER_OVERLAP_MS, "", "");
    tap_equal(commit_request(w.commit).round, 2);
    publish("c", COPIES_2);
    expect_after(ORDER_OVERLAP_MS, "", "");
    distant_round_is(1);
    expect_after(0, "a", "a");
    distant_round_is(3);
    expect_after(0, "b c", "b c");
    tap_equal(commit_request(w.commit).round, 3);
    end();
}

TAP_CASE(a_node_that_cannot_catch_up_refuses_a_publish)
{
    begin_clustered(3);
    order_is(MOMENT_NEVER, 0, 10);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "b:behind");
    tap_equal(had(OWN), 0);
    end();
}

TAP_CASE(a_deferred_event_stays_before_those_that_are_still_hidden)
{
    begin_clustered(3);
    from_peer("a", 0, 10);
    step_after(0);
    expect_after(TIMEOUT_MS, "", "");
    commit_store(w.commit, batch_of(THIRD, bytes_text("b"), 0, 5));
    copies_are_there(PEER, 10);
    copies_are_there(THIRD, 5);
    expect_after(0, "a b", "");
    end();
}

TAP_CASE(an_own_event_from_before_the_start_is_not_passed)
{
    begin_clustered(3);
    defer("a", 0, 10);
    defer_batch(batch_of(OWN, bytes_text("b"), 0, EARLIER));
    defer("c", 10, 20);
    commit_store(w.commit, batch_of(THIRD, bytes_text("d"), 0, 5));
    copies_are_there(PEER, 20);
    copies_are_there(THIRD, 5);
    expect_after(0, "a", "");
    publish("e", DISK);
    expect_after(TIMEOUT_MS, "e", "e");
    expect_after(TIMEOUT_MS, "", "");
    copies_are_there(OWN, EARLIER);
    expect_after(0, "b c d", "");
    end();
}

static void retry_an_event_of_the_peer(void)
{
    struct batch *b = batch_new(&w.intake, 1);

    b->origin = PEER;
    batch_add_event(b,
                    event_new_keyed(bytes_text("/default/a"),
                                    bytes_text("a"),
                                    bytes_text("k")));
    b->events[0]->origin = PEER;
    b->events[0]->sequence = 10;
    commit_store(w.commit, b);
    copies_are_there(PEER, 10);
    publish_keyed("again", COPIES_2, "k");
    expect_after(0, "a", "");
}

TAP_CASE(a_retry_of_another_nodes_event_is_acknowledged_when_leases_are_over)
{
    begin_clustered(3);
    retry_an_event_of_the_peer();
    expect_after(ORDER_PROMISE_MS, "", "again");
    tap_equal(had(OWN), 0);
    end();
}

TAP_CASE(a_retry_waits_for_long_leases_also_if_they_begin_during_the_wait)
{
    begin_clustered(3);
    retry_an_event_of_the_peer();
    distant_round_is(0);
    expect_after(ORDER_PROMISE_MS_MAX - 1, "", "");
    expect_after(1, "", "again");
    end();
}

TAP_MAIN()
