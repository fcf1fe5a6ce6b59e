/* SPDX-License-Identifier: Apache-2.0 */
/* What a page has of a log that is written as a text, a letter a place:
 *     a b x   an event of /n/a, /n/b, /x/a
 *     p       one of /n/a that is pending
 *     e f u   one of /n/a that has expired, had by `since`; of no window
 *     g       stands for what is gone of the namespace n, from place 2 on
 *     ! ?     corrupt: of /n/a; of a channel that is not known
 *     -       nothing
 * A page is written with each record's letter, `o` for one of which it has the
 * name only, and place, after ! where something corrupt comes before it; then
 * up to where it has all, and ! when something is corrupt there. */
#include "src/node/fanout/log_page.h"

#include "src/node/fanout/subscription.h"
#include "tests/lib/no_log.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define ORIGIN 7
#define CONTENT "\"0123456\""
#define CONTENT_BYTES 9
#define PLACES_AT_ONCE 4

static const char letters[] = {
    [EVENT_RETAINED] = 'a',
    [EVENT_EXPIRED] = 'e',
    [EVENT_EXPIRED_BEFORE] = 'f',
    [EVENT_UNRETAINED] = 'u',
    [EVENT_GONE] = 'g',
    [EVENT_PENDING] = 'p',
    [EVENT_OTHER] = 'o',
};

static const char *channel_of(char letter)
{
    return letter == 'b' ? "/n/b" : letter == 'x' ? "/x/a" : "/n/a";
}

static bool is_whole(char letter)
{
    return strchr("!?-", letter) == NULL;
}

static bool take(const char *text,
                 uint64_t place,
                 struct log_page_reading *reading)
{
    char letter = text[place - 1];
    const struct log_page_record record = {
        .place = place,
        .origin = ORIGIN,
        .sequence = place,
        .predecessor = letter == 'g' ? 1 : place - 1,
        .state = letter == 'p'   ? EVENT_PENDING
                 : letter == 'g' ? EVENT_GONE
                                 : EVENT_RETAINED,
        .channel = bytes_text(letter == 'g' ? "/n" : channel_of(letter)),
        .content = bytes_text(CONTENT)};

    return log_page_take(reading, &record);
}

static int read_on(void *context,
                   uint64_t from,
                   bool back,
                   struct log_page_reading *reading)
{
    const char *text = context;

    for (uint64_t place = from; place > 0 && place <= strlen(text);
         place += back ? UINT64_MAX : 1) {
        if (is_whole(text[place - 1]) && !take(text, place, reading)) {
            break;
        }
    }
    return 0;
}

static int read_places(void *context,
                       const struct log_page_places *places,
                       struct log_page_reading *reading)
{
    const char *text = context;

    for (size_t i = 0; i < places->count; i++) {
        if (is_whole(text[places->list[i] - 1]) &&
            !take(text, places->list[i], reading)) {
            break;
        }
    }
    return 0;
}

static int find_places(void *context,
                       struct bytes channel,
                       const struct log_page_request *request,
                       struct log_page_places *ret,
                       struct log_page_missed *ret_missed)
{
    const char *text = context;

    tap_equal_text(channel, "/n/a");
    for (uint64_t place = request->position.place;
         place <= strlen(text) && ret->count < PLACES_AT_ONCE;
         place++) {
        if (text[place - 1] == 'e') {
            ret_missed->count++;
            ret_missed->place = place;
        } else if (strchr("ap!", text[place - 1]) != NULL) {
            ret->list[ret->count++] = place;
        }
    }
    ret->more = ret->count == PLACES_AT_ONCE;
    return 0;
}

static enum event_state state(void *context,
                              struct bytes channel,
                              uint64_t place,
                              uint64_t since)
{
    const char *letter = (const char *)context + place - 1;

    (void)since;
    tap_equal_text(channel, channel_of(*letter));
    return *letter == 'e'   ? EVENT_EXPIRED
           : *letter == 'f' ? EVENT_EXPIRED_BEFORE
           : *letter == 'u' ? EVENT_UNRETAINED
                            : EVENT_RETAINED;
}

static uint64_t next_corrupt(void *context, uint64_t from, bool nameless)
{
    const char *text = context;

    for (uint64_t place = from; place <= strlen(text); place++) {
        if (text[place - 1] == '?' || (!nameless && text[place - 1] == '!')) {
            return place;
        }
    }
    return UINT64_MAX;
}

/* A reader of `pattern`, from the first place on. */
struct reader {
    const char *text;
    const char *pattern;
    uint64_t visible; /* 0: all */
    uint64_t has;     /* of the origin */
    struct log_page_request request;
    const char *page;
};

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
                                letters[record->state],
                                (int)record->place);
    }
    (void)snprintf(out + len,
                   size - len,
                   "to %d%s",
                   (int)page->covered_place,
                   page->corrupt ? "!" : "");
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
        tap_equal_text(record->content, has ? CONTENT : "");
    }
}

static void check_page(const struct reader *reader, struct log_page *page)
{
    const struct log_page_source source = {
        .context = (void *)(uintptr_t)reader->text,
        .visible_place =
            reader->visible > 0 ? reader->visible : strlen(reader->text),
        .read = read_on,
        .read_places = read_places,
        .find_places = find_places,
        .state = state,
        .next_corrupt = next_corrupt,
        .lost = no_log_lost};
    struct log_page_request request = reader->request;
    struct subscription_table subscriptions;
    struct subscription *subscription;
    struct channel_name pattern;
    struct vector at = {0};
    struct vector until_at = {0};
    char text[256];

    subscription_table_init(&subscriptions, 1);
    tap_equal(channel_name_parse_pattern(bytes_text(reader->pattern), &pattern),
              0);
    subscription = subscription_new(
        &subscriptions, NULL, bytes_of(NULL, 0), &pattern, 1, 0);
    tap_check(vector_raise(&at, ORIGIN, reader->has));
    tap_check(vector_raise(&until_at, ORIGIN, reader->request.until));
    request.subscription = subscription;
    request.at = &at;
    request.until_at = &until_at;
    request.position.place =
        request.position.place > 0 ? request.position.place : 1;
    request.until = request.until > 0 ? request.until : UINT64_MAX;
    request.count_max = request.count_max > 0 ? request.count_max : UINT64_MAX;
    request.bytes_max = request.bytes_max > 0 ? request.bytes_max : SIZE_MAX;
    log_page_read(&source, &request, page);
    print(page, text, sizeof(text));
    tap_equal_text(bytes_text(text), reader->page);
    check_bytes(page, reader->text, replay_mode_is_back(request.position.mode));
    subscription_end(&subscriptions, subscription);
    subscription_free(subscription);
    subscription_table_done(&subscriptions);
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
                {"eug", "/n/*", .has = 2, .page = "o1 o2 g3 to 3"});
}

TAP_CASE(what_it_can_no_longer_have_is_said)
{
    CHECK_PAGES({"eeaa", "/n/a", .page = "2 missed to 2 a3 a4 to 4"},
                {"efgax", "/n/*", .page = "e1 f2 g3 a4 o5 to 5"},
                {"efgax", "/x/*", .page = "o1 o2 o3 o4 a5 to 5"},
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
    CHECK_PAGES({"aaxpea",
                 "/n/*",
                 .has = 6,
                 .request = {.position.place = 6,
                             .position.mode = REPLAY_MODE_LAST,
                             .count_max = 2},
                 .page = "a6 a2 to 2"},
                {"aaxpea",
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

TAP_MAIN()
