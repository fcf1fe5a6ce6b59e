/* SPDX-License-Identifier: Apache-2.0 */
/* A shard and a real log: pages, and what of them is visible. */
#include "src/io/log/log_view.h"

#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/appsync/cursor.h"
#include "src/io/log/log_page_read.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "tests/lib/damage.h"
#include "tests/lib/index_check.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/replay_world.h"

enum { HIDDEN = 1920, SHOWN = 10 };

static struct shard_world *w;
static struct shard *shard;

static void step(void *context, struct shard_input *in)
{
    (void)context;
    shard_step(shard, w->now, in);
}

/* Events of another origin, more than a page of them, which nobody may see
 * yet; then events that all may. */
static struct log *hiding_log(void)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_visible visible = {.place = HIDDEN + SHOWN};
    struct why why;

    for (uint64_t n = 0; n < HIDDEN; n += FIXTURE_BATCH_MAX) {
        struct event *events[FIXTURE_BATCH_MAX];

        for (size_t i = 0; i < FIXTURE_BATCH_MAX; i++) {
            events[i] = fixture_event(n + i + 1, 200);
            events[i]->origin = FIXTURE_ORIGIN + 1;
        }
        tap_equal(log_append(log, events, FIXTURE_BATCH_MAX, &why), 0);
        for (size_t i = 0; i < FIXTURE_BATCH_MAX; i++) {
            event_unref(events[i]);
        }
    }
    fixture_append(log, 1, SHOWN, 200);
    tap_check(vector_raise(&visible.vector, FIXTURE_ORIGIN, SHOWN));
    log_visible_set(log, &visible);
    return log;
}

static size_t count_events(struct bytes answer)
{
    static const char event[] = "\"event\":";
    size_t count = 0;

    for (size_t i = 0; i + sizeof(event) <= answer.len; i++) {
        count += memcmp(answer.data + i, event, sizeof(event) - 1) == 0;
    }
    return count;
}

static struct bytes respond(struct log *log,
                            const char *path,
                            const char *query)
{
    struct shard_input in = {.kind = SHARD_INPUT_OPENED, .socket = w};
    struct client *client;
    struct log_page_request request;
    struct log_page page;
    struct bytes answer = {0};
    char text[1024];
    void *socket;

    step(NULL, &in);
    client = in.client;
    (void)snprintf(text,
                   sizeof(text),
                   "GET %s?%s HTTP/1.1\r\nhost: h\r\nx-api-key: %s\r\n\r\n",
                   path,
                   query,
                   w->key);
    in = (struct shard_input){
        .kind = SHARD_INPUT_BYTES, .client = client, .bytes = bytes_text(text)};
    step(NULL, &in);
    if (strstr(path, "stream") != NULL) {
        tap_check(shard_next_send(shard, &client, &socket, &answer));
        shard_sent(shard, w->now, client, answer.len);
    }
    log_page_init(&page);
    while (shard_next_page(shard, &request)) {
        log_page_read(log, LOG_PAGE_LIMITS(LOG_SEEK_SLACK), &request, &page);
        (void)shard_page_read(shard, w->now, &page);
    }
    log_page_done(&page);
    tap_check(shard_next_send(shard, &client, &socket, &answer));
    return answer;
}

/* How many events history has for a query. */
static size_t ask(struct log *log, const char *query)
{
    return count_events(respond(log, "/event", query));
}

/* Places 3, 6, 9 and so on are of one channel. */
TAP_CASE(the_last_events_are_the_last_that_are_visible)
{
    struct log *log = fixture_open(fixture_dir());
    struct shard_lookup lookup = log_view_lookup(log);
    struct bytes channel = fixture_channel(3);
    struct log_visible visible = {.place = 5};

    for (uint64_t n = 0; n < 40; n++) {
        fixture_append(log, 1 + n * 30, 30, 40);
    }
    tap_check(vector_raise(&visible.vector, FIXTURE_ORIGIN, 5));
    log_visible_set(log, &visible);
    tap_equal(lookup.last(log, channel, 1), 3);
    tap_equal(lookup.last(log, channel, 7), 3);
    visible.place = 10;
    log_visible_set(log, &visible);
    tap_equal(lookup.last(log, channel, 1), 9);
    tap_equal(lookup.last(log, channel, 2), 6);
    visible.place = 2;
    log_visible_set(log, &visible);
    tap_equal(lookup.last(log, channel, 1), 0);
    log_close(log);
}

/* A world, and what a shard of it over the log begins with. */
static struct shard_options begin_over(struct log *log)
{
    w = shard_world_over(log);
    return w->shard->options;
}

TAP_CASE(events_behind_a_page_of_pending_ones_are_read)
{
    struct log *log = hiding_log();
    struct shard_options options;

    options = begin_over(log);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/*&limit=1000"), 7);
    shard_free(shard);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/a&limit=1000"), 3);
    shard_free(shard);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/*&last=5"), 5);
    shard_free(shard);
    shard_world_free(w);
    log_close(log);
}

/* The namespaces whose events are gone are listed as a channel is written. */
TAP_CASE(what_stands_for_what_is_gone_is_not_given_as_an_event)
{
    struct log *log = fixture_open(fixture_dir());
    struct event *gone = event_new(bytes_text("/default/a"), bytes_of(NULL, 0));
    struct shard_options options;

    fixture_append(log, 3, 1, 40);
    gone->gone = true;
    gone->origin = FIXTURE_ORIGIN;
    gone->predecessor = 3;
    gone->sequence = 9;
    tap_equal(log_append(log, &gone, 1, NULL), 0);
    event_unref(gone);
    fixture_append(log, 10, 1, 40);
    options = begin_over(log);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/*&limit=1000"), 1); /* a gap is next */
    shard_free(shard);
    shard_world_free(w);
    log_close(log);
}

/* What a lookup over the log says first is what its shard begins with. */
TAP_CASE(history_is_answered_when_the_last_record_is_damaged)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct shard_options options;
    struct log_stat stat;
    struct why why;

    fixture_append(log, 1, 60, 40);
    tap_equal(log_trim(log, 1, 3, &why), 3); /* now meta has the vector */
    log_close(log);
    tap_check(damage_flip(dir, "\"60:", 1) > 0);
    log = fixture_open(dir);
    stat = fixture_stat(log);
    tap_equal(stat.corrupt_count, 1);
    options = begin_over(log);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/a&limit=1000"), 18);
    shard_free(shard);
    shard = shard_new(&options);
    tap_equal(ask(log, "channel=/default/empty"), 0);
    shard_free(shard);
    shard_world_free(w);
    log_close(log);
}

static void put_dropped(struct log *log, struct bytes names, uint64_t sequence)
{
    struct event *dropped = event_new(names, bytes_of(NULL, 0));

    dropped->origin = FIXTURE_ORIGIN;
    dropped->predecessor = sequence - 1;
    dropped->sequence = sequence;
    dropped->gone = true;
    dropped->blank = EVENT_BLANK_EXPIRED;
    fixture_put(log, dropped);
}

/* The index keeps place 1, because a trim cannot read its channel. */
TAP_CASE(a_reader_passes_a_trimmed_damaged_event_before_dropped_ones)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    const struct vector at = {0};
    struct log_page_request q = {
        .position = {.mode = REPLAY_MODE_FORWARD, .place = 1},
        .until = 5,
        .until_at = &at,
        .at = &at,
        .count_max = 10,
        .bytes_max = SIZE_MAX};
    struct subscription_table table;
    struct channel_name name;
    struct subscription *s;
    struct log_page page;

    fixture_append(log, 1001, 4, 100);
    put_dropped(log, fixture_channel(1001), 1005);
    tap_equal(log_finish(log, NULL), 0);
    tap_check(damage_flip(dir, "\"1001:", 8) > 0);
    tap_equal(log_trim(log, UINT64_MAX, 1, NULL), 1);

    tap_equal(channel_name_parse(fixture_channel(1001), &name), 0);
    subscription_table_init(&table, 1);
    q.subscription = s =
        subscription_new(&table, NULL, bytes_of(NULL, 0), &name, 1, 0);
    log_page_init(&page);
    log_page_read(log, LOG_PAGE_LIMITS(LOG_SEEK_SLACK), &q, &page);
    tap_equal(page.covered_place, 4); /* the next page begins with a gap */
    tap_equal(page.count, 1);
    tap_check(log_check_lacks(log, fixture_channel(1001), &at));
    log_page_done(&page);
    subscription_end(&table, s);
    subscription_free(s);
    subscription_table_done(&table);
    fixture_close(log);
}

/* Whether the first page after that event has a gap up to event 6. */
static bool has_gap_to_dropped(struct log *log, uint64_t after)
{
    CLEANUP(buffer_done) struct buffer query = {.cap = 256};
    CLEANUP(buffer_done) struct buffer to = {.cap = 256};
    struct vector at = {.count = 1, .entries = {{FIXTURE_ORIGIN, after}}};
    struct shard_options options = begin_over(log);
    bool found;

    buffer_text(&query, "channel=/default/a&after=");
    cursor_print(&at, &query);
    buffer_append(&query, bytes_of("", 1));
    at.entries[0].sequence = 6;
    buffer_text(&to, "\"to\":\"");
    cursor_print(&at, &to);
    buffer_append(&to, bytes_of("", 1));
    shard = shard_new(&options);
    found = bytes_contain_text(
        respond(log, "/event/stream", (const char *)query.data),
        (const char *)to.data);
    shard_free(shard);
    shard_world_free(w);
    return found;
}

/* Events 3, 6 and 9 are of /default/a. The second trim passes the cursor. */
TAP_CASE(what_a_peer_has_dropped_between_retained_events_is_one_gap)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    fixture_append(log, 1, 5, 40);
    put_dropped(log, bytes_text("/default"), 6);
    fixture_append(log, 7, 3, 40);
    tap_check(has_gap_to_dropped(log, 3));
    tap_check(!has_gap_to_dropped(log, 6));
    for (int n = 0; n < 2; n++) {
        tap_equal(log_trim(log, UINT64_MAX, 2, NULL), 2);
        fixture_close(log);
        log = fixture_open(dir);
        tap_check(has_gap_to_dropped(log, 3));
    }
    fixture_close(log);
}

/* Wildcards: a scan that jumps. */

enum { NODES = 3, PARTITION = NODES, ORIGINS };

/* A log that is being written. */
struct story {
    const char *dir;
    struct log_options options;
    struct log *log;
    uint64_t random;
    uint64_t sequences[ORIGINS];
    uint64_t count; /* of events, which are numbered from 1 */
    struct event *batch[1024];
    size_t batch_count;
};

static uint64_t origin_of(size_t n)
{
    return FIXTURE_ORIGIN + 8 * n;
}

static void story_begin(struct story *s, uint64_t seed)
{
    static const struct log_window windows[] = {
        {{(const uint8_t *)"short", 5},
         {.events_max = 2, .bytes_max = INDEX_UNLIMITED},
         INDEX_UNLIMITED},
        {{(const uint8_t *)"none", 4},
         {.events_max = 0, .bytes_max = INDEX_UNLIMITED},
         INDEX_UNLIMITED},
    };

    *s = (struct story){.dir = fixture_dir(), .random = seed};
    s->sequences[PARTITION] = EVENT_ENGINE_BIT;
    s->options = fixture_options(s->dir);
    s->options.windows = windows;
    s->options.window_count = 2;
    s->log = fixture_open_with(&s->options);
}

static void story_append(struct story *s)
{
    if (s->batch_count > 0) {
        tap_equal(log_append(s->log, s->batch, s->batch_count, NULL), 0);
    }
    while (s->batch_count > 0) {
        event_unref(s->batch[--s->batch_count]);
    }
}

/* The event is valid until the next call. */
static struct event *story_add(struct story *s,
                               size_t origin,
                               const char *channel,
                               const char *key)
{
    char text[32];
    struct event *event;

    if (s->batch_count == sizeof(s->batch) / sizeof(s->batch[0])) {
        story_append(s);
    }
    (void)snprintf(text, sizeof(text), "\"%u:event\"", (unsigned)++s->count);
    event =
        event_new_keyed(bytes_text(channel), bytes_text(text), bytes_text(key));
    event->origin = origin_of(origin);
    event->predecessor = s->sequences[origin];
    event->sequence = ++s->sequences[origin];
    s->batch[s->batch_count++] = event;
    return event;
}

/* `count` events, in turn on so many channels that begin with `prefix`. */
static void story_add_many(struct story *s,
                           const char *prefix,
                           unsigned channels,
                           unsigned count)
{
    for (unsigned n = 0; n < count; n++) {
        char channel[64];

        (void)snprintf(channel, sizeof(channel), "%s%u", prefix, n % channels);
        (void)story_add(s, n % NODES, channel, "");
    }
    story_append(s);
}

static void story_reopen(struct story *s)
{
    story_append(s);
    fixture_close(s->log);
    s->log = fixture_open_with(&s->options);
}

static void story_damage(const struct story *s, uint64_t number)
{
    char needle[32];

    (void)snprintf(needle, sizeof(needle), "\"%u:event", (unsigned)number);
    (void)damage_flip(s->dir, needle, 1);
}

/* What a client got, and how many records were read for it. */
struct outcome {
    struct buffer text; /* ends in a NUL */
    size_t read_count;
};

enum transport { WEBSOCKET, HISTORY, STREAM };

struct query {
    enum transport transport;
    const char *pattern; /* for a stream, several with "&channel=" between */
    const char *option;
    const char *value;
};

static void send_query(struct shard_peer *p, const struct query *q)
{
    bool text =
        strcmp(q->option, "after") == 0 || strcmp(q->option, "since") == 0;
    char line[1024];

    if (q->transport == WEBSOCKET) {
        (void)snprintf(line,
                       sizeof(line),
                       "\"replay\":{\"%s\":%s%s%s}",
                       q->option,
                       text ? "\"" : "",
                       q->value,
                       text ? "\"" : "");
        replay_subscribe(p, q->pattern, line);
        return;
    }
    (void)snprintf(line,
                   sizeof(line),
                   "GET /event%schannel=%s&%s=%s HTTP/1.1\r\nhost: h\r\n"
                   "x-api-key: %s\r\n\r\n",
                   q->transport == STREAM ? "/stream?" : "?limit=1000&",
                   q->pattern,
                   q->option,
                   q->value,
                   w->key);
    shard_peer_send(p, line);
}

static void add_namespaces(void)
{
    static const char *const names[] = {
        "quiet", "ns", "wide", "short", "empty"};

    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++) {
        shard_world_namespace(w, &w->namespaces, names[n], NULL);
    }
    shard_world_namespace(
        w, &w->namespaces, "none", &(struct namespace_rules){0});
}

static struct outcome run(struct log *log,
                          uint64_t jump_min,
                          const struct query *q)
{
    struct outcome got = {0};
    struct log_page_request request;
    struct shard_peer *p;
    bool any = true;

    w = shard_world_over(log);
    add_namespaces();
    w->page_limits.jump_min = jump_min;
    w->pages_per_turn = 0;
    p = q->transport == WEBSOCKET ? shard_world_websocket(w)
                                  : shard_world_connect(w);
    send_query(p, q);
    while (shard_world_turn(w) || any) {
        any = shard_next_page(w->shard, &request);
        if (any) {
            shard_world_read(w, &request);
            got.read_count += w->page.read_count;
            (void)shard_page_read(w->shard, w->now, &w->page);
        }
    }
    buffer_init(&got.text, SHARD_PEER_BYTES_MAX);
    buffer_append(&got.text,
                  q->transport == WEBSOCKET ? bytes_text(shard_peer_lines(p))
                                            : shard_peer_take(p));
    buffer_u8(&got.text, 0);
    shard_world_free(w);
    return got;
}

static const char *text_of(const struct outcome *got)
{
    return (const char *)got->text.data;
}

static size_t count_of(const struct outcome *got, const char *part)
{
    size_t count = 0;

    for (const char *at = text_of(got); (at = strstr(at, part)) != NULL; at++) {
        count++;
    }
    return count;
}

/* Two events of each quiet kind, with `others` events before, between and
 * behind them. "/wide/" has more channels than a group holds. */
static void story_of_quiet(struct story *s, unsigned others)
{
    story_begin(s, 0);
    story_add_many(s, "/wide/", 100, 100);
    for (int round = 0; round < 3; round++) {
        story_add_many(s, "/busy/", others / 4, others / 2);
        story_add_many(s, "/ns/b/", others / 4, others / 2);
        if (round < 2) {
            story_add_many(s, "/quiet/", 1, 1);
            story_add_many(s, "/ns/a/", 1, 1);
            story_add_many(s, "/wide/9", 1, 1);
        }
    }
}

static void check_cost(struct log *log, struct query q, size_t events)
{
    for (q.transport = WEBSOCKET; q.transport <= STREAM; q.transport++) {
        struct outcome got = run(log, LOG_SEEK_SLACK, &q);

        tap_equal(count_of(&got, ":event"), events);
        tap_equal(count_of(&got, "\"reason\""), 0);
        tap_check(got.read_count <= 2 * events + 2 * LOG_SEEK_SLACK);
        buffer_done(&got.text);
    }
}

/* Valid until the next call. */
static const char *cursor_of(const struct vector *at)
{
    static char text[256];
    struct buffer out;

    buffer_init(&out, sizeof(text) - 1);
    cursor_print(at, &out);
    (void)snprintf(
        text, sizeof(text), "%.*s", (int)out.len, (const char *)out.data);
    buffer_done(&out);
    return text;
}

TAP_CASE(a_quiet_wildcard_does_not_read_what_other_channels_hold)
{
    static const struct {
        const char *pattern;
        size_t events;
    } kinds[] = {{"/quiet/*", 2},
                 {"/ns/a/*", 2},
                 {"/ns/c/*", 0},
                 {"/empty/*", 0},
                 {"/wide/*", 102}};
    static struct story s;
    struct vector first;

    story_of_quiet(&s, 8000);
    first = fixture_vector_at(s.log, 0);
    for (size_t n = 0; n < sizeof(kinds) / sizeof(kinds[0]); n++) {
        const char *pattern = kinds[n].pattern;
        size_t events = kinds[n].events;

        check_cost(s.log, (struct query){0, pattern, "last", "1"}, events > 0);
        check_cost(s.log, (struct query){0, pattern, "last", "200"}, events);
        check_cost(s.log, (struct query){0, pattern, "all", "true"}, events);
        check_cost(s.log,
                   (struct query){0, pattern, "since", "1970-01-01T00:00:00Z"},
                   events);
        check_cost(s.log,
                   (struct query){0, pattern, "after", cursor_of(&first)},
                   events);
    }
    fixture_close(s.log);
}

/* Its origin is silent afterwards, so no record nearby shows the hole. */
TAP_CASE(a_jump_does_not_hide_an_event_that_was_damaged_unnoticed)
{
    static struct story s;
    struct outcome got;

    story_begin(&s, 0);
    for (unsigned n = 1; n <= 3000; n++) {
        (void)story_add(
            &s, n % 1000 == 500, n == 1500 ? "/quiet/a" : "/busy/a", "");
    }
    story_reopen(&s);
    story_damage(&s, 1500);
    got = run(s.log,
              LOG_SEEK_SLACK,
              &(struct query){WEBSOCKET, "/quiet/*", "all", "true"});
    tap_equal(count_of(&got, "\"reason\":\"corrupt\""), 1);
    buffer_done(&got.text);
    log_close(s.log);
}

static uint64_t below(struct story *s, uint64_t bound)
{
    return splitmix_below(&s->random, bound);
}

/* One event, or a stand-in, of a namespace that is seldom used. */
static void story_add_rare(struct story *s, size_t origin, bool gaps)
{
    static const char *const prefixes[] = {
        "/quiet/", "/ns/a/", "/ns/a/x/", "/ns/ab/", "/short/", "/none/"};
    const char *prefix = prefixes[below(s, 6)];
    char channel[64];

    if (gaps && below(s, 40) == 0) {
        struct event *event =
            story_add(s, origin, below(s, 2) ? "/quiet" : "/busy", "");

        event->gone = true;
        event->content.len = 0;
        event->sequence = s->sequences[origin] += 3;
        return;
    }
    (void)snprintf(channel,
                   sizeof(channel),
                   "%s%u",
                   prefix,
                   (unsigned)below(s, below(s, 2) ? 2 : 200));
    /* Not in "ns", which is evicted: whether a reader gets the retry of an
     * event in a gap depends on where its pages end. */
    (void)story_add(
        s, origin, channel, prefix[1] != 'n' && below(s, 4) == 0 ? "key" : "");
}

static void story_add_random(struct story *s, bool gaps)
{
    for (int stretch = 0; stretch < 40; stretch++) {
        uint64_t origins = 1 + below(s, ORIGINS);
        uint64_t rarity = below(s, 3) == 0 ? 2 : 300;

        for (uint64_t n = below(s, 400); n > 0; n--) {
            size_t origin = below(s, origins);
            char channel[64];

            if (origin != PARTITION && below(s, rarity) == 0) {
                story_add_rare(s, origin, gaps);
                continue;
            }
            (void)snprintf(channel,
                           sizeof(channel),
                           "%s%u",
                           origin == PARTITION ? "/engine/" : "/ns/b/",
                           (unsigned)below(s, 50));
            (void)story_add(s, origin, channel, "");
        }
        if (gaps && below(s, 60) == 0) {
            story_append(s);
            tap_equal(log_append_skip(
                          s->log, origin_of(2), s->sequences[2] += 5, NULL),
                      0);
        }
    }
    story_append(s);
}

/* What may happen to a log once it is written. */
static void story_wear(struct story *s)
{
    if (below(s, 3) == 0) {
        tap_check(log_trim(s->log, 1, 1 + below(s, 1500), NULL) >= 0);
    }
    if (below(s, 3) == 0) { /* the largest namespace is evicted */
        s->options.index_bytes_max = fixture_stat(s->log).index_bytes / 8 * 7;
        story_reopen(s);
        tap_check(log_trim(s->log, 0, 1 + below(s, 3000), NULL) > 0);
    }
    if (below(s, 3) == 0) {
        story_reopen(s);
        story_damage(s, 1 + below(s, s->count));
        story_damage(s, 1 + below(s, s->count));
        if (below(s, 2) == 0) {
            log_close(s->log);
            s->log = fixture_open_with(&s->options);
        }
        (void)fixture_read_all(s->log); /* so both readers know the damage */
    }
    if (below(s, 3) == 0) { /* the last events of one origin are pending */
        struct log_visible visible;

        log_visible_now(s->log, &visible);
        visible.all = false;
        tap_check(
            vector_set(&visible.vector, origin_of(1), s->sequences[1] / 4 * 3));
        log_visible_set(s->log, &visible);
    }
}

/* The value of a member in a line; len 0: it has none. */
static struct bytes member_of(struct bytes line, const char *name)
{
    const uint8_t *at = memmem(line.data, line.len, name, strlen(name));
    const char *value = at == NULL ? "" : (const char *)at + strlen(name);

    return bytes_of(value, strcspn(value, ",}"));
}

/* The next line that has JSON; len 0: none. */
static struct bytes next_message(struct bytes *rest)
{
    struct bytes line;

    while (rest->len > 0 && bytes_split(rest, '\n', &line)) {
        if (memchr(line.data, '{', line.len) != NULL) {
            return line;
        }
    }
    return bytes_text("");
}

/* Where pages end decides in how many parts a gap comes. So consecutive parts
 * are joined: the first `from`, the last `to`, and the sum. */
static void join_gaps(const struct outcome *got, struct buffer *out)
{
    struct bytes rest = bytes_text(text_of(got));
    struct bytes line;
    struct bytes reason = {0};
    struct bytes to = {0};
    uint64_t missed = 0;

    do {
        struct bytes next;

        line = next_message(&rest);
        next = member_of(line, "\"reason\":");
        if (reason.len > 0 && !bytes_equal(next, reason)) {
            buffer_append(out, to);
            buffer_append(out, bytes_text(" missed "));
            buffer_decimal(out, missed);
        }
        if (next.len == 0) {
            buffer_append(out, line);
        } else {
            struct bytes count = member_of(line, "\"missed\":");

            if (!bytes_equal(next, reason)) {
                buffer_append(out, next);
                buffer_append(out, member_of(line, "\"from\":"));
                missed = 0;
            }
            to = member_of(line, "\"to\":");
            missed =
                count.len == 0 || missed == UINT64_MAX
                    ? UINT64_MAX
                    : missed + strtoull((const char *)count.data, NULL, 10);
        }
        reason = next;
    } while (line.len > 0);
}

/* A response that ends before a gap has a `next` anywhere between its last
 * event and the gap. So `next` is followed, and only the last one is kept. */
static void join_pages(struct log *log,
                       uint64_t jump_min,
                       struct query q,
                       struct outcome *got,
                       struct buffer *out)
{
    char next[256];

    for (int n = 0; n < 16; n++) {
        const char *events = strstr(text_of(got), "{\"events\":[");
        const char *gap = strstr(text_of(got), "\"gap\":");

        if (events == NULL) {
            tap_fail(q.pattern, n, text_of(got));
        }
        tap_check(sscanf(strstr(events, "\"next\":"),
                         "\"next\":\"%255[^\"]",
                         next) == 1);
        buffer_append(out, bytes_text(gap != NULL ? gap : ""));
        buffer_append(out, bytes_of(events, strcspn(events, "]")));
        if (gap == NULL && count_of(got, ":event") == 0) {
            buffer_append(out, bytes_text(next));
            return;
        }
        buffer_done(&got->text);
        q.option = "after";
        q.value = next;
        *got = run(log, jump_min, &q);
    }
}

struct totals {
    size_t read_count;
    size_t events;
    size_t retention;
    size_t corrupt;
};

/* All that a client gets, whatever the pages are. */
static void read_all(struct log *log,
                     uint64_t jump_min,
                     const struct query *q,
                     struct totals *t,
                     struct buffer *out)
{
    struct outcome got = run(log, jump_min, q);

    tap_check(count_of(&got, "errorType") == 0);
    t->read_count += got.read_count;
    t->events += count_of(&got, ":event");
    t->retention += count_of(&got, "\"retention\"");
    t->corrupt += count_of(&got, "\"corrupt\"");
    buffer_init(out, SHARD_PEER_BYTES_MAX);
    if (q->transport == HISTORY) {
        join_pages(log, jump_min, *q, &got, out);
    } else {
        join_gaps(&got, out);
    }
    buffer_done(&got.text);
}

enum { SCAN, JUMP };

static void compare(struct story *s, const struct query *q, struct totals t[2])
{
    struct buffer got[2];

    read_all(s->log, 0, q, &t[SCAN], &got[SCAN]);
    read_all(s->log, below(s, 2) ? 2 : LOG_SEEK_SLACK, q, &t[JUMP], &got[JUMP]);
    if (!bytes_equal(buffer_view(&got[SCAN]), buffer_view(&got[JUMP]))) {
        printf("# %s %s=%s\n# scan: %.*s\n# jump: %.*s\n",
               q->pattern,
               q->option,
               q->value,
               (int)got[SCAN].len,
               (const char *)got[SCAN].data,
               (int)got[JUMP].len,
               (const char *)got[JUMP].data);
        tap_fail(__FILE__, __LINE__, "the jump and the scan differ");
    }
    buffer_done(&got[SCAN]);
    buffer_done(&got[JUMP]);
}

static void compare_random(struct story *s, struct totals t[2])
{
    static const char *const patterns[] = {
        "/quiet/*",
        "/ns/a/*",
        "/ns/a/x/*",
        "/short/*",
        "/none/*",
        "/empty/*",
        "/quiet/1&channel=/ns/a/x/*&channel=/short/0"};
    struct query q = {.transport = (enum transport)below(s, 3),
                      .option = "all",
                      .value = "true"};
    char count[16];

    q.pattern = patterns[below(s, q.transport == STREAM ? 7 : 6)];
    if (below(s, 2) == 0) {
        struct vector at = fixture_vector_at(s->log, below(s, s->count));
        struct log_visible visible;

        log_visible_now(s->log, &visible);
        vector_limit(&at, &visible.vector);
        vector_remove_partitions(&at);
        if (below(s, 3) == 0) { /* as from a node with another order */
            (void)vector_set(
                &at,
                origin_of(0),
                below(s, vector_get(&visible.vector, origin_of(0))));
        }
        q.option = "after";
        q.value = cursor_of(&at);
    } else if (below(s, 3) > 0) {
        (void)snprintf(count, sizeof(count), "%u", 1U << below(s, 10));
        q.option = "last";
        q.value = count;
    }
    compare(s, &q, t);
}

TAP_CASE(a_scan_that_jumps_gives_what_a_scan_of_every_record_gives)
{
    static struct story s;
    struct totals t[2] = {{0}};

    for (uint64_t seed = 1; seed <= 40; seed++) {
        story_begin(&s, seed);
        story_add_random(&s, seed % 2 == 0);
        story_wear(&s);
        for (int n = 0; n < 20; n++) {
            compare_random(&s, t);
        }
        index_check(log_index(s.log));
        log_close(s.log);
    }
    tap_check(t[JUMP].events > 1000);
    tap_check(t[JUMP].retention > 10 && t[JUMP].corrupt > 10);
    tap_check(t[JUMP].read_count < t[SCAN].read_count / 3 * 2);
}

enum { MODEL_PLACES = 6000 };

/* The channel of each place, and whether the index has the place. */
struct model {
    struct index *index;
    char channels[MODEL_PLACES + 1][24];
    bool has[MODEL_PLACES + 1];
    uint64_t first; /* the earlier ones were dropped */
};

static void check_nearest(const struct model *m,
                          const char *prefix,
                          uint64_t from)
{
    struct bytes pattern = bytes_text(prefix);
    uint64_t on = index_prefix_nearest(m->index, pattern, from, false);
    uint64_t back = index_prefix_nearest(m->index, pattern, from, true);

    tap_check(back <= from && from <= on);
    for (uint64_t n = back + 1; n < on && n <= MODEL_PLACES; n++) {
        tap_check(!m->has[n] ||
                  strncmp(m->channels[n], prefix, pattern.len) != 0);
    }
}

static void model_set(struct model *m, uint64_t place, bool has)
{
    if (has != m->has[place]) {
        if (has) {
            index_add(
                m->index, bytes_text(m->channels[place]), place, 10, false);
        } else {
            index_remove(m->index, bytes_text(m->channels[place]), place, 10);
        }
    }
    m->has[place] = has;
}

static void model_drop(struct model *m)
{
    if (m->has[m->first]) {
        index_drop_first(
            m->index, bytes_text(m->channels[m->first]), m->first, 10);
    }
    m->has[m->first++] = false;
}

/* Channels come and go, and places are moved away and repaired. */
TAP_CASE(the_index_passes_over_no_event_of_a_prefix)
{
    static const char *const prefixes[] = {
        "/a/", "/a/b/", "/a/b/c/", "/a/d/", "/e/", "/e/b/"};
    static struct model m;
    uint64_t random = 1;

    m = (struct model){.index = index_new(1), .first = 1};
    for (uint64_t place = 1; place <= MODEL_PLACES; place++) {
        uint64_t kind = splitmix_below(&random, 40) == 0
                            ? splitmix_next(&random)
                            : place / 150;
        uint64_t any = m.first + splitmix_below(&random, place - m.first + 1);

        (void)snprintf(m.channels[place],
                       sizeof(m.channels[0]),
                       "%s%u",
                       prefixes[kind % 6],
                       (unsigned)splitmix_below(&random, 100));
        model_set(&m, place, place % 10 != 0);
        model_set(&m, any, place % 3 != 0);
        while (m.first + 1500 < place) {
            model_drop(&m);
        }
        check_nearest(&m, prefixes[place % 6], any);
    }
    index_check(m.index);
    while (m.first <= MODEL_PLACES) {
        model_drop(&m);
    }
    tap_equal(index_memory(m.index), 0);
    index_free(m.index);
}

TAP_MAIN()
