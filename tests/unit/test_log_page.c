/* SPDX-License-Identifier: Apache-2.0 */
/* What a page has of a real log. A text describes the log, with one letter for
 * each place:
 *     a b x   an event of /n/a, /n/b, /x/a
 *     p       one of /n/a that is pending
 *     e c     one of /n/a, /n/c that has expired, as it exceeds the window
 *     u       one of /n/a; the namespace n then has no history
 *     z       one of /n/a that is erased and blank
 *     n       the event `null` of /n/a
 *     g       a stand-in for events of the namespace n
 *     ! ?     corrupt: of /n/a; of a channel that is not known
 *     -       nothing, because its event has moved to a later place
 * The expected page has a letter and a place for each record. The letter is `a`
 * for an event that the reader gets, `f` for one that had expired when the
 * reader began, and `o` for one that is nothing to it. The others are as above.
 * A ! before it says that something corrupt precedes the record. Last come the
 * place up to which the page is complete, ! if something is corrupt after the
 * last record, and the page's flags. */
#include "src/io/log/log_page_read.h"

#include "base/guard.h"
#include "cluster/shared/registry.h"
#include "src/node/delivery/subscription.h"
#include "src/node/erasure/erasure_table.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"

#define ORIGIN FIXTURE_ORIGIN
#define PENDING_ORIGIN (ORIGIN + 9)
#define MOVED_ORIGIN (ORIGIN + 17)
#define CONTENT "\"0123456\""
#define CONTENT_BYTES 9
#define CORRUPT "\"corrupt\""
#define NAMELESS "\"nameless\""
#define WINDOW_BYTES 1000
#define PLACES_AT_ONCE 4
#define TEXT_MAX 20

static const char letters[] = {
    [EVENT_RETAINED] = 'a',
    [EVENT_EXPIRED] = 'e',
    [EVENT_EXPIRED_BEFORE] = 'f',
    [EVENT_UNRETAINED] = 'u',
    [EVENT_ERASED] = 'z',
    [EVENT_GONE] = 'g',
    [EVENT_PENDING] = 'p',
    [EVENT_OTHER] = 'o',
};

/* A reader of `pattern`, from the first place on, and the log that it reads. */
struct reader {
    const char *text;
    const char *pattern;
    uint64_t visible; /* the last such place; 0: all */
    uint64_t kept;    /* the events in a window of the namespace n; 0: all */
    uint64_t has;     /* the last sequence of ORIGIN that its cursor covers */
    uint64_t known;   /* the same for the removals that it does not need */
    bool late;        /* the time for its page has passed */
    struct log_page_request request;
    const char *page;
};

static const char *channel_of(char letter)
{
    switch (letter) {
    case 'b':
        return "/n/b";
    case 'c':
        return "/n/c";
    case 'x':
        return "/x/a";
    case 'g':
        return "/n";
    default:
        return "/n/a";
    }
}

static struct bytes content_of(char letter)
{
    static char large[WINDOW_BYTES];

    switch (letter) {
    case 'e':
    case 'c':
        memset(large, '1', sizeof(large));
        return bytes_of(large, sizeof(large));
    case 'n':
        return bytes_text("null");
    case 'g':
        return bytes_of(NULL, 0);
    case '!':
        return bytes_text(CORRUPT);
    case '?':
        return bytes_text(NAMELESS);
    default:
        return bytes_text(CONTENT);
    }
}

/* Its sequence is its place. `last` has each origin's event before it. */
static struct event *event_of(char letter, uint64_t place, struct vector *last)
{
    struct event *event =
        event_new(bytes_text(channel_of(letter)), content_of(letter));

    event->origin = letter == 'p'   ? PENDING_ORIGIN
                    : letter == '-' ? MOVED_ORIGIN
                                    : ORIGIN;
    event->sequence = place;
    event->predecessor = vector_get(last, event->origin);
    event->gone = letter == 'g';
    if (letter == 'z') {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    tap_check(vector_raise(last, event->origin, place));
    return event;
}

static void append(struct log *log, const char *text)
{
    const size_t count = strlen(text);
    struct event *events[TEXT_MAX];
    struct event *moved[TEXT_MAX];
    size_t moved_count = 0;
    struct vector last = {0};

    tap_check(count <= TEXT_MAX);
    for (size_t i = 0; i < count; i++) {
        events[i] = event_of(text[i], i + 1, &last);
        if (text[i] == '-') {
            moved[moved_count++] = events[i];
        }
    }
    if (count > 0) {
        tap_equal(log_append(log, events, count, NULL), 0);
    }
    if (moved_count > 0) {
        tap_equal(log_move(log, moved, moved_count, NULL), 0);
    }
    for (size_t i = 0; i < count; i++) {
        event_unref(events[i]);
    }
}

static struct log_window window_of(const struct reader *reader)
{
    struct log_window window = {
        .name_space = bytes_text("n"),
        .channel = {.events_max = INDEX_UNLIMITED, .bytes_max = WINDOW_BYTES},
        .age_max_ms = INDEX_UNLIMITED};

    if (reader->request.position.mode == REPLAY_MODE_VALUES) {
        window.channel = (struct index_window){
            .events_max = 1, .bytes_max = INDEX_UNLIMITED, .latest = true};
    } else if (strchr(reader->text, 'u') != NULL) {
        window.channel.events_max = 0;
    } else if (reader->kept > 0) {
        window.channel.events_max = reader->kept;
    }
    return window;
}

/* The index learns a record's channel when the log opens, so it does not know
 * that of a record which was damaged before. */
static struct log *log_of(const struct reader *reader)
{
    const char *text = reader->text;
    const struct log_window window = window_of(reader);
    struct log_options options = fixture_options(fixture_dir());
    struct log_visible visible = {.place = reader->visible > 0 ? reader->visible
                                                               : strlen(text)};
    struct log *log;

    options.bytes_max = LOG_BYTES_MIN;
    options.windows = &window;
    options.window_count = 1;
    log = fixture_open_with(&options);
    append(log, text);
    if (strchr(text, '?') != NULL) {
        log_close(log);
        tap_check(damage_flip(options.dir, NAMELESS, 1) > 0);
        log = fixture_open_with(&options);
    }
    if (strchr(text, '!') != NULL) {
        tap_equal(log_finish(log, NULL), 0);
        tap_check(damage_flip(options.dir, CORRUPT, 1) > 0);
        (void)fixture_read_all(log); /* so the log knows the damage */
    }
    tap_check(vector_raise(&visible.vector, ORIGIN, visible.place));
    log_visible_set(log, &visible);
    return log;
}

static bool is_null(const struct log_page_record *record)
{
    return bytes_equal(record->content, bytes_text("null"));
}

static void print(const struct log_page *page, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    if (page->missed.count > 0) {
        len += (size_t)snprintf(out,
                                size,
                                "%d missed to %d ",
                                (int)page->missed.count,
                                (int)page->missed.place);
    }
    for (size_t i = 0; i < page->count; i++) {
        const struct log_page_record *record = &page->records[i];

        len += (size_t)snprintf(out + len,
                                size - len,
                                "%s%c%d ",
                                record->after_corrupt ? "!" : "",
                                is_null(record) ? 'n' : letters[record->state],
                                (int)record->place);
    }
    (void)snprintf(out + len,
                   size - len,
                   "to %d%s%s%s",
                   (int)page->covered_place,
                   page->corrupt ? "!" : "",
                   page->damaged ? " damaged" : "",
                   page->unsynced ? " unsynced" : "");
}

static void check_bytes(const struct log_page *page,
                        const char *text,
                        bool back)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct log_page_record *record = &page->records[i];
        bool has = record->state == EVENT_RETAINED && !back;

        tap_equal_text(record->channel,
                       has ? channel_of(text[record->place - 1]) : "");
        tap_equal_text(record->content,
                       !has              ? ""
                       : is_null(record) ? "null"
                                         : CONTENT);
    }
}

static void check_page(const struct reader *reader, struct log_page *page)
{
    const struct log_page_limits limits = {.late_ns =
                                               reader->late ? 0 : UINT64_MAX,
                                           .bytes_max = LOG_PAGE_BYTES_MAX,
                                           .places_max = PLACES_AT_ONCE};
    struct log *log = log_of(reader);
    struct log_page_request request = reader->request;
    struct subscription_table subscriptions;
    struct subscription *subscription;
    struct channel_name pattern;
    struct vector at = {0};
    struct vector until_at = {0};
    struct vector known = {0};
    char text[256];

    subscription_table_init(&subscriptions, 1);
    tap_equal(channel_name_parse_pattern(bytes_text(reader->pattern), &pattern),
              0);
    subscription = subscription_new(
        &subscriptions, NULL, bytes_of(NULL, 0), &pattern, 1, 0);
    tap_check(vector_raise(&at, ORIGIN, reader->has));
    tap_check(vector_raise(&until_at, ORIGIN, reader->request.until));
    tap_check(vector_raise(&known, ORIGIN, reader->known));
    request.subscription = subscription;
    request.known = &known;
    request.at = &at;
    request.until_at = &until_at;
    request.position.place =
        request.position.place > 0 ? request.position.place : 1;
    request.until = request.until > 0 ? request.until : UINT64_MAX;
    request.count_max = request.count_max > 0 ? request.count_max : UINT64_MAX;
    request.bytes_max = request.bytes_max > 0 ? request.bytes_max : SIZE_MAX;
    log_page_read(log, limits, &request, page);
    tap_check(!page->failed);
    print(page, text, sizeof(text));
    tap_equal_text(bytes_text(text), reader->page);
    check_bytes(page, reader->text, replay_mode_is_back(request.position.mode));
    subscription_end(&subscriptions, subscription);
    subscription_free(subscription);
    subscription_table_done(&subscriptions);
    log_close(log);
}

static void check_pages(const struct reader *readers, size_t count)
{
    struct log_page page;

    log_page_init(&page);
    for (size_t i = 0; i < count; i++) {
        check_page(&readers[i], &page);
    }
    log_page_done(&page);
}

#define CHECK_PAGES(...)                                       \
    check_pages((const struct reader[]){__VA_ARGS__},          \
                sizeof((const struct reader[]){__VA_ARGS__}) / \
                    sizeof(struct reader))

TAP_CASE(a_channel_has_its_own_events_and_a_wildcard_the_names_of_others)
{
    CHECK_PAGES({"abxa", "/n/a", .page = "a1 a4 to 4"},
                {"abxa", "/n/*", .page = "a1 a2 o3 a4 to 4"},
                {"abxa", "/x/*", .page = "o1 o2 a3 o4 to 4"},
                {"", "/n/a", .page = "to 0"},
                {"", "/n/*", .page = "to 0"},
                {"bb-", "/n/a", .page = "to 3"},
                {"---", "/n/*", .page = "to 3"});
}

TAP_CASE(it_begins_and_ends_where_it_is_told_to)
{
    CHECK_PAGES(
        {"aaaaa",
         "/n/a",
         .request = {.position.place = 2},
         .page = "a2 a3 a4 a5 to 5"},
        {"aaaaa",
         "/n/*",
         .request = {.position.place = 2},
         .page = "a2 a3 a4 a5 to 5"},
        {"aaaaa", "/n/a", .request = {.until = 3}, .page = "a1 a2 a3 to 3"},
        {"aaaaa", "/n/*", .request = {.until = 3}, .page = "a1 a2 a3 to 3"},
        {"aaaaa", "/n/a", .visible = 3, .page = "a1 a2 a3 to 3"},
        {"aaaaa", "/n/*", .visible = 3, .page = "a1 a2 a3 to 3"},
        {"aab!a", "/n/a", .request = {.until = 3}, .page = "a1 a2 to 3"},
        {"aab!a", "/n/a", .request = {.until = 4}, .page = "a1 a2 to 4!"});
}

TAP_CASE(it_ends_with_the_event_that_fills_it)
{
    CHECK_PAGES(
        {"xaxaxa",
         "/n/*",
         .request = {.count_max = 2},
         .page = "o1 a2 o3 a4 to 4"},
        {"aaa", "/n/a", .request = {.count_max = 2}, .page = "a1 a2 to 2"},
        {"aaa", "/n/a", .request = {.count_max = 3}, .page = "a1 a2 a3 to 3"},
        {"aaa", "/n/a", .request = {.bytes_max = 1}, .page = "a1 to 1"},
        {"aaa",
         "/n/a",
         .request = {.bytes_max = CONTENT_BYTES - 1},
         .page = "a1 to 1"},
        {"aaa",
         "/n/a",
         .request = {.bytes_max = CONTENT_BYTES},
         .page = "a1 a2 to 2"},
        {"aaa",
         "/n/a",
         .request = {.bytes_max = CONTENT_BYTES, .event_bytes = 1},
         .page = "a1 to 1"});
}

TAP_CASE(a_channel_with_many_events_has_all_up_to_the_last_that_was_looked_up)
{
    CHECK_PAGES({"aaaab", "/n/a", .page = "a1 a2 a3 a4 to 4"},
                {"aaabb", "/n/a", .page = "a1 a2 a3 to 5"},
                {"aaa!b", "/n/a", .page = "a1 a2 a3 to 4!"},
                {"aaaa?", "/n/a", .page = "a1 a2 a3 a4 to 4"});
}

TAP_CASE(what_is_pending_is_passed_over)
{
    CHECK_PAGES({"apa", "/n/a", .page = "a1 a3 to 3"},
                {"apa", "/n/*", .page = "a1 a3 to 3"},
                {"pp-", "/n/*", .page = "to 2"});
}

TAP_CASE(what_its_cursor_covers_is_not_looked_at_again)
{
    CHECK_PAGES({"aaa", "/n/a", .has = 2, .page = "o1 o2 a3 to 3"},
                {"eeg", "/n/*", .has = 2, .page = "o1 o2 g3 to 3"},
                {"uug",
                 "/n/*",
                 .has = 2,
                 .request = {.position.since_place = 2},
                 .page = "o1 o2 g3 to 3"});
}

TAP_CASE(what_it_can_no_longer_have_is_said)
{
    CHECK_PAGES({"eeaa", "/n/a", .page = "2 missed to 2 a3 a4 to 4"},
                {"eegax",
                 "/n/*",
                 .request = {.position.since_place = 1},
                 .page = "f1 e2 g3 a4 o5 to 5"},
                {"eegax", "/x/*", .page = "o1 o2 o3 o4 a5 to 5"},
                {"uuu",
                 "/n/*",
                 .request = {.position.since_place = 2},
                 .page = "u1 u2 a3 to 3"},
                {"uuu",
                 "/n/*",
                 .request = {.position.since_place = UINT64_MAX},
                 .page = "u1 u2 u3 to 3"});
}

TAP_CASE(what_is_gone_on_both_sides_of_the_end_is_said_up_to_there)
{
    CHECK_PAGES({"a--g", "/n/*", .request = {.until = 1}, .page = "a1 to 1"},
                {"a--g", "/n/*", .request = {.until = 2}, .page = "a1 g2 to 2"},
                {"a--g", "/x/*", .request = {.until = 2}, .page = "o1 o2 to 2"},
                {"a--g",
                 "/n/*",
                 .request = {.position.place = 4, .until = 2},
                 .page = "g2 to 2"},
                {"a--a", "/n/*", .request = {.until = 2}, .page = "a1 to 1"});
}

TAP_CASE(a_channel_is_told_of_what_is_corrupt_there_or_may_have_been)
{
    CHECK_PAGES({"a!a", "/n/a", .page = "a1 !a3 to 3"},
                {"a?ba", "/n/a", .page = "a1 !a4 to 4"},
                {"aa?", "/n/a", .page = "a1 a2 to 3!"},
                {"aa!", "/n/a", .page = "a1 a2 to 3!"},
                {"!aa",
                 "/n/a",
                 .request = {.position.place = 2},
                 .page = "a2 a3 to 3"});
}

/* Between records their names show it (replay_gap.h). */
TAP_CASE(a_wildcard_is_told_where_a_page_has_nothing_else)
{
    CHECK_PAGES(
        {"a!a!", "/n/*", .page = "a1 a3 to 3"},
        {"a!a!", "/n/*", .request = {.position.place = 4}, .page = "to 4!"},
        {"--!!", "/n/*", .request = {.until = 2}, .page = "to 2"},
        {"--!!", "/n/*", .request = {.until = 3}, .page = "to 3!"});
}

TAP_CASE(back_it_has_the_places_of_the_last_events)
{
    CHECK_PAGES({"aaxpca",
                 "/n/*",
                 .has = 6,
                 .request = {.position.place = 6,
                             .position.mode = REPLAY_MODE_LAST,
                             .count_max = 2},
                 .page = "a6 a2 to 2"},
                {"aaxpca",
                 "/n/*",
                 .request = {.position.place = 6,
                             .position.mode = REPLAY_MODE_LAST,
                             .count_max = 4},
                 .page = "a6 a2 a1 to 1"},
                {"--x",
                 "/n/*",
                 .request = {.position.place = 2,
                             .position.mode = REPLAY_MODE_LAST,
                             .count_max = 1},
                 .page = "to 1"});
}

TAP_CASE(it_ends_with_a_gap_that_follows_an_event_or_another_kind_of_gap)
{
    CHECK_PAGES(
        {"aca", "/n/*", .request = {.cursors = true}, .page = "a1 e2 to 2"},
        {"aza", "/n/a", .request = {.cursors = true}, .page = "a1 z2 to 2"},
        {"zza", "/n/a", .request = {.cursors = true}, .page = "z1 z2 a3 to 3"},
        {"cza", "/n/*", .request = {.cursors = true}, .page = "e1 z2 to 2"},
        {"aza", "/n/a", .page = "a1 z2 a3 to 3"});
}

TAP_CASE(a_reader_that_had_to_wait_gets_what_has_expired_meanwhile)
{
    CHECK_PAGES({"aaa", "/n/a", .kept = 1, .page = "2 missed to 2 a3 to 3"},
                {"aaa",
                 "/n/a",
                 .kept = 1,
                 .request = {.position.wait = {.from = 2, .place = 2}},
                 .page = "1 missed to 1 a2 a3 to 3"},
                {"aaa",
                 "/n/*",
                 .kept = 1,
                 .request = {.position.wait = {.from = 2, .place = 2}},
                 .page = "e1 a2 a3 to 3"},
                {"aaa",
                 "/n/*",
                 .kept = 1,
                 .request = {.position.wait = {.from = 1, .place = 2}},
                 .page = "e1 a2 a3 to 3"});
}

TAP_CASE(before_a_cursor_it_has_no_later_event_and_reports_damage)
{
    const struct vector before = {1, {{ORIGIN, 2}}};

    CHECK_PAGES(
        {"aaa", "/n/a", .request = {.before = &before}, .page = "a1 a2 to 3"},
        {"a!a",
         "/n/*",
         .request = {.before = &before},
         .page = "a1 to 3 damaged"});
}

#define VALUES(last)                                                 \
    .position.mode = REPLAY_MODE_VALUES, .position.horizon = (last), \
    .until = (last)

TAP_CASE(a_page_of_values_has_those_at_its_horizon_that_the_reader_lacks)
{
    CHECK_PAGES(
        {"aba", "/n/*", .request = {VALUES(3)}, .page = "a2 a3 to 3"},
        {"aba", "/n/*", .request = {VALUES(2)}, .page = "a1 a2 to 2"},
        {"aba", "/n/a", .request = {VALUES(3)}, .page = "a3 to 3"},
        {"aba", "/n/*", .has = 2, .request = {VALUES(3)}, .page = "o2 a3 to 3"},
        {"abn", "/n/*", .request = {VALUES(3)}, .page = "a2 n3 to 3"},
        {"abn",
         "/n/*",
         .known = 3,
         .request = {VALUES(3)},
         .page = "a2 o3 to 3"},
        {"a?b", "/n/*", .request = {VALUES(3)}, .page = "a1 !a3 to 3"});
}

TAP_CASE(a_page_that_is_late_ends_after_a_few_events)
{
#define SIXTEEN "a1 a2 a3 a4 a5 a6 a7 a8 a9 a10 a11 a12 a13 a14 a15 a16"
    CHECK_PAGES(
        {"aaaaaaaaaaaaaaaaa", "/n/*", .page = SIXTEEN " a17 to 17"},
        {"aaaaaaaaaaaaaaaaa", "/n/*", .late = true, .page = SIXTEEN " to 16"});
}

TAP_CASE(an_erasure_hides_an_event_whose_record_is_not_yet_blank)
{
    struct registry *registry = registry_new(ORIGIN, (struct guard){0});
    struct erasure_table *t = erasure_table_new(1);

    erasure_put(registry,
                1,
                &(struct erasure){
                    .id = 1, .time_ms = 1, .pattern = bytes_text("/n/a")});
    erasure_table_follow(t, registry);
    CHECK_PAGES(
        {"ab", "/n/a", .request = {.erasures = t}, .page = "z1 to 2"},
        {"ab", "/n/*", .request = {.erasures = t}, .page = "z1 a2 to 2"},
        {"ab",
         "/n/*",
         .request = {VALUES(2), .erasures = t},
         .page = "n1 a2 to 2 unsynced"});
    t->synced_edition = t->edition;
    CHECK_PAGES({"ab",
                 "/n/*",
                 .request = {VALUES(2), .erasures = t},
                 .page = "n1 a2 to 2"});
    erasure_table_free(t);
    registry_free(registry);
}

TAP_MAIN()
