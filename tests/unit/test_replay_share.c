/* SPDX-License-Identifier: Apache-2.0 */
/* Filtered readers that replay at once share their pages. Each must get what it
 * would get alone. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "tests/lib/replay_told.h"

#define ORIGINS 3
#define KINDS 40 /* values of the member "k" */
#define READERS 24
#define LIVE_EVENTS 30
#define EVENT_MS 20 /* between two events */

/* As in replay_queue.c. */
#define NEAR_PLACES 65536
#define GATHER_CROWD 64
#define GATHER_PLACES 256
#define GATHER_MS 250

#define TEXT(name) CLEANUP(buffer_done) struct buffer name = {.cap = 1 << 20}

enum loss {
    LOSS_AGE = 1,
    LOSS_WINDOW = 2,
    LOSS_ERASURE = 4,
    LOSS_DAMAGE = 8,
    LOSS_TRIM = 16,
    LOSS_SKIP = 32, /* of events that the node never got */
    LOSS_ALL = 63,
};

struct reader {
    const char *channel;
    char members[512];
    uint64_t not_before_ms;
    const char *id; /* "t" is on the client of the reader before it */
    struct shard_peer *alone;
    struct shard_peer *crowded;
};

struct scene {
    struct shard_world *w;
    uint64_t random;
    bool busy; /* the log grows while the crowd replays */
    struct reader readers[READERS];
};

/* Of all scenes, to show that they reach every kind of message. */
struct totals {
    size_t events, ends, retention, erased, corrupt;
    uint64_t pages_alone, pages_crowded;
};

static uint64_t below(struct scene *s, uint64_t bound)
{
    return splitmix_below(&s->random, bound);
}

/* Its member "n" is its place. */
static void append(struct shard_world *w,
                   uint64_t origin,
                   const char *channel,
                   uint64_t kind,
                   bool end)
{
    struct event *event;
    char content[96];

    (void)snprintf(content,
                   sizeof(content),
                   "{\"n\":%zu,\"k\":%d,\"tags\":[%d,\"x\"],\"in\":{\"m\":%d}}",
                   w->log_count + 1,
                   (int)kind,
                   (int)(kind % 7),
                   (int)(w->log_count % 11));
    event = event_new(bytes_text(channel), bytes_text(content));
    event->origin = 0x5000 + 16 * origin;
    event->sequence = event_sequence_next(log_seek_last(w->disk, event->origin),
                                          w->now.wall_ms);
    event->end = end;
    shard_world_give(w, shard_world_append(w, event));
}

/* Origins come in runs, as the batches of a cluster do. */
static void append_random(struct scene *s, size_t count)
{
    static const char *const channels[] = {
        "/default/a", "/default/a", "/default/b", "/default/c", "/other/a"};
    uint64_t origin = below(s, ORIGINS);

    for (size_t i = 0; i < count; i++) {
        const char *channel = channels[below(s, 5)];
        uint64_t kind = below(s, KINDS);

        origin = below(s, 3) == 0 ? below(s, ORIGINS) : origin;
        append(s->w, origin, channel, kind, below(s, 100) == 0);
        shard_world_wait(s->w, EVENT_MS);
    }
}

static void skip(struct scene *s)
{
    struct shard_world *w = s->w;
    uint64_t origin = w->log[below(s, w->log_count)]->origin;
    uint64_t sequence =
        event_sequence_next(log_seek_last(w->disk, origin), w->now.wall_ms);

    shard_world_give(w, shard_world_skip(w, origin, sequence));
}

/* Often the last, because a gap at the end of the log is a special case. */
static uint64_t any_place(struct scene *s)
{
    return below(s, 8) == 0 ? s->w->log_count : 1 + below(s, s->w->log_count);
}

static bool is_retained(const struct shard_world *w, uint64_t place)
{
    return index_state(
               log_index(w->disk), w->log[place - 1]->channel, place, 0) ==
           EVENT_RETAINED;
}

/* Sets `lost`, by place, to LOSS_ERASURE, LOSS_DAMAGE, or else LOSS_AGE. */
static void lose(struct scene *s, unsigned losses, uint8_t *lost)
{
    struct shard_world *w = s->w;
    const size_t count = w->log_count;

    for (int i = 0; i < 8; i++) {
        uint64_t place = any_place(s);
        unsigned loss = i < 5 ? LOSS_ERASURE : LOSS_DAMAGE;

        if ((losses & loss) != 0 && !lost[place]) {
            lost[place] = (uint8_t)loss;
            (loss == LOSS_DAMAGE ? shard_world_damage
                                 : shard_world_erase)(w, place);
        }
    }
    if (losses & LOSS_AGE) {
        shard_world_expire(w, "default", 2 + below(s, count / 3));
    }
    if (losses & LOSS_WINDOW) {
        shard_world_retain(w, "default", count / 5 + below(s, count / 8));
    }
    if (losses & LOSS_TRIM) {
        shard_world_trim(w, 2 + below(s, count / 4));
    }
    for (size_t place = 1; place <= count; place++) {
        if (lost[place] == 0 &&
            (place < w->first_place || !is_retained(w, place))) {
            lost[place] = LOSS_AGE;
        }
    }
}

static void print_filter(struct scene *s, struct buffer *out)
{
    int k = (int)below(s, KINDS);

    buffer_text(out, "\"filter\":");
    switch (below(s, 8)) {
    case 0:
        buffer_printf(out, "{\"k\":{\"not\":[%d]}}", k);
        break;
    case 1:
        buffer_printf(out, "{\"tags\":[%d],\"in.m\":[%d,1]}", k % 7, k % 11);
        break;
    case 2:
        buffer_printf(out, "{\"in.m\":[%d]}", k % 11);
        break;
    case 3:
        buffer_text(out, "{\"k\":[\"none\"]}");
        break;
    default:
        buffer_printf(out, "{\"k\":[%d,%d]}", k, k / 2);
    }
}

/* A cursor of another node has each origin at a different place. */
static void print_cursor(struct scene *s, struct buffer *out)
{
    const struct shard_world *w = s->w;
    uint64_t place = below(s, w->log_count + 1);
    uint64_t spread = below(s, 2) == 0 ? 1 : 40;
    uint64_t ends[ORIGINS];
    struct vector at = {0};

    for (size_t i = 0; i < ORIGINS; i++) {
        ends[i] = place + below(s, spread);
    }
    for (size_t i = 0; i < w->log_count; i++) {
        if (i < ends[w->log[i]->origin / 16 % ORIGINS]) {
            tap_check(
                vector_raise(&at, w->log[i]->origin, w->log[i]->sequence));
        }
    }
    cursor_print(&at, out);
}

static void print_start(struct scene *s, struct buffer *out)
{
    buffer_text(out, ",\"replay\":{");
    switch (below(s, 8)) {
    case 0:
    case 1:
        buffer_text(out, "\"all\":true");
        break;
    case 2:
        buffer_text(out, "\"complete\":true");
        break;
    case 3:
    case 5:
        buffer_printf(out, "\"last\":%d", 1 + (int)below(s, 12));
        break;
    case 4:
        buffer_printf(out,
                      "\"seconds\":%d",
                      1 + (int)below(s, s->w->log_count * EVENT_MS / 1000));
        break;
    default:
        buffer_text(out, "\"after\":\"");
        print_cursor(s, out);
        buffer_text(out, "\"");
    }
    buffer_text(out, "}");
}

static void choose_reader(struct scene *s, size_t index)
{
    struct reader *r = &s->readers[index];
    bool wildcard = below(s, 2) == 0;
    TEXT(members);

    r->channel = wildcard ? "/default/*" : "/default/a";
    r->id = index % 2 == 1 && below(s, 3) == 0 ? "t" : "s";
    if (below(s, 5) == 0) {
        r->not_before_ms =
            SHARD_WORLD_WALL_MS + below(s, s->w->log_count) * EVENT_MS;
    }
    print_filter(s, &members);
    print_start(s, &members);
    if (!wildcard && below(s, 4) == 0) {
        buffer_text(&members, ",\"until\":\"end\"");
    }
    if (below(s, 3) == 0 && !s->busy) {
        buffer_text(&members, ",\"live\":true");
    }
    tap_check(members.len < sizeof(r->members));
    memcpy(r->members, members.data, members.len);
}

/* The world must read no pages, so that notBefore precedes the first. */
static void subscribe(struct shard_peer *p, const struct reader *r)
{
    replay_subscribe_as(p, r->id, r->channel, r->members);
    shard_world_settle(p->world);
    list_each(node, &p->client->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (bytes_equal_text(subscription_id(s), r->id)) {
            subscriber_restrict(s, &r->not_before_ms);
        }
    }
}

static void replay_each_alone(struct scene *s)
{
    for (size_t i = 0; i < READERS; i++) {
        struct reader *r = &s->readers[i];

        s->w->pages_per_turn = 0;
        r->alone = shard_world_websocket(s->w);
        subscribe(r->alone, r);
        replay_go_on(s->w);
    }
}

/* Some readers come late, and some sockets take little at a time. */
static void replay_all_at_once(struct scene *s)
{
    struct shard_world *w = s->w;

    for (size_t i = 0; i < READERS; i++) {
        struct reader *r = &s->readers[i];

        w->pages_per_turn = 0;
        r->crowded = r->id[0] == 't' ? r[-1].crowded : shard_world_websocket(w);
        shard_peer_allow(r->crowded, SIZE_MAX);
        subscribe(r->crowded, r);
        if (below(s, 4) == 0) {
            shard_peer_block(r->crowded);
        }
        w->pages_per_turn = below(s, 8) == 0;
        (void)shard_world_turn(w);
    }
    w->pages_per_turn = 3;
    for (int turn = 0; turn < 100; turn++) {
        struct shard_peer *p = s->readers[below(s, READERS)].crowded;

        if (p->room != SIZE_MAX) {
            shard_peer_allow(p, below(s, 2000));
        }
        if (s->busy && turn < 2 * LIVE_EVENTS && turn % 2 == 0) {
            append_random(s, 1);
        }
        (void)shard_world_turn(w);
    }
    for (size_t i = 0; i < READERS; i++) {
        shard_peer_allow(s->readers[i].crowded, SIZE_MAX);
    }
    shard_world_settle(w);
    for (size_t i = 0; i < READERS; i++) {
        list_each(node, &s->readers[i].crowded->client->subscriptions)
        {
            tap_check(
                list_entry(node, struct subscription, client_node)->replay ==
                NULL);
        }
    }
}

static bool covers(const struct vector *v, const struct event *event)
{
    return vector_get(v, event->origin) >= event->sequence;
}

/* What a reader was told, in a form that does not depend on its pages. */
struct story {
    struct buffer told; /* its messages, with the parts of a gap joined */
    struct buffer lost; /* the lost events of its channels that gaps cover */
    char reason[16];    /* of the last message, if that is a gap */
    size_t gap_at;      /* where that begins in `told` */
    uint64_t missed;
    struct vector at; /* covers all of its cursors */
};

static void story_done(struct story *story)
{
    buffer_done(&story->told);
    buffer_done(&story->lost);
}

static void note_gap(struct story *story,
                     const struct reader *r,
                     const uint8_t *lost,
                     const struct server_msg *msg)
{
    const struct shard_world *w = r->alone->world;
    const size_t prefix_len = strcspn(r->channel, "*");
    const bool wildcard = r->channel[prefix_len] == '*';
    struct vector from;
    struct vector to;

    if (!bytes_equal_text(msg->reason, story->reason)) {
        story->gap_at = story->told.len;
        story->missed = 0;
        (void)snprintf(story->reason,
                       sizeof(story->reason),
                       "%.*s",
                       (int)msg->reason.len,
                       msg->reason.data);
    }
    story->told.len = story->gap_at;
    buffer_printf(&story->told, " %s", story->reason);
    if (larger(story->missed, msg->missed) == SERVER_MSG_MISSED_UNKNOWN) {
        story->missed = SERVER_MSG_MISSED_UNKNOWN;
    } else {
        story->missed += msg->missed;
        buffer_printf(&story->told, ":%d", (int)story->missed);
    }
    tap_equal(cursor_parse(msg->from, &from), 0);
    tap_equal(cursor_parse(msg->to, &to), 0);
    vector_merge(&story->at, &to);

    /* For one channel, a `corrupt` gap may end before the damaged event. That
     * depends on where the page ends, also without a crowd. So only the
     * position of that gap among the events is compared. */
    if (!wildcard && strcmp(story->reason, "corrupt") == 0) {
        return;
    }
    for (size_t place = 1; place <= w->log_count; place++) {
        const struct event *e = w->log[place - 1];

        if (lost[place] != 0 && (wildcard || lost[place] != LOSS_DAMAGE) &&
            covers(&to, e) && !covers(&from, e) &&
            memcmp(e->channel.data,
                   r->channel,
                   smaller(prefix_len, e->channel.len)) == 0) {
            story->lost.data[place] = (uint8_t)story->reason[0];
        }
    }
}

/* A reader that reconnects with an earlier cursor must still get the event, and
 * with this one must not get it again. */
static void note_event(struct story *story,
                       const struct shard_world *w,
                       const struct server_msg *msg)
{
    long place = strtol((const char *)msg->event.data + 5, NULL, 10);
    struct vector cursor;

    tap_check(bytes_equal(msg->event, w->log[place - 1]->content));
    tap_equal(cursor_parse(msg->cursor, &cursor), 0);
    tap_check(!covers(&story->at, w->log[place - 1]));
    tap_check(covers(&cursor, w->log[place - 1]) &&
              vector_covers(&cursor, &story->at));
    story->at = cursor;
    buffer_printf(&story->told, " %ld%s", place, msg->end ? "$" : "");
}

static void read_story(struct story *story,
                       const struct reader *r,
                       const uint8_t *lost,
                       const char *lines)
{
    const struct shard_world *w = r->alone->world;
    struct bytes rest = bytes_text(lines);
    struct bytes line;
    struct server_msg msg;
    TEXT(scratch);

    story->told.cap = story->lost.cap = 1 << 20;
    buffer_printf(&story->lost, "%*s", (int)w->log_count + 1, "");
    while (bytes_split(&rest, '\n', &line)) {
        tap_equal(server_msg_parse(line, &scratch, &msg), 0);
        if (!bytes_equal_text(msg.id, r->id) ||
            msg.type == SERVER_MSG_PROGRESS) {
            continue;
        }
        if (msg.type == SERVER_MSG_GAP) {
            note_gap(story, r, lost, &msg);
            continue;
        }
        story->reason[0] = '\0';
        if (msg.type == SERVER_MSG_DATA) {
            note_event(story, w, &msg);
        } else if (msg.type == SERVER_MSG_SUBSCRIBE_SUCCESS) {
            buffer_text(&story->told, " begun");
        } else if (msg.type == SERVER_MSG_LIVE) {
            buffer_text(&story->told, " live");
        } else {
            tap_equal(msg.type, SERVER_MSG_END);
            buffer_text(&story->told, " finished");
        }
    }
    buffer_u8(&story->told, 0);
}

static bool is_told_the_same(const struct reader *r,
                             const uint8_t *lost,
                             const char *crowded_lines,
                             struct totals *totals)
{
    CLEANUP(story_done) struct story alone = {0};
    CLEANUP(story_done) struct story crowded = {0};
    const char *told;

    read_story(&alone, r, lost, shard_peer_lines(r->alone));
    read_story(&crowded, r, lost, crowded_lines);
    told = (const char *)alone.told.data;
    if (!bytes_equal(buffer_view(&alone.told), buffer_view(&crowded.told)) ||
        !bytes_equal(buffer_view(&alone.lost), buffer_view(&crowded.lost))) {
        printf("# %s %s, notBefore %llu\n#   alone:%s\n# crowded:%s\n",
               r->channel,
               r->members,
               (unsigned long long)r->not_before_ms,
               told,
               (const char *)crowded.told.data);
        for (size_t i = 0; i < alone.lost.len; i++) {
            if (alone.lost.data[i] != crowded.lost.data[i]) {
                printf("# gaps at place %zu: '%c' and '%c'\n",
                       i,
                       alone.lost.data[i],
                       crowded.lost.data[i]);
            }
        }
        return false;
    }
    totals->events += strpbrk(told, "123456789") != NULL;
    totals->ends += strstr(told, "$ finished") != NULL;
    totals->retention += strstr(told, "retention") != NULL;
    totals->erased += strstr(told, "erased") != NULL;
    totals->corrupt += strstr(told, "corrupt") != NULL;
    return true;
}

static void run_scene(uint64_t seed, unsigned losses, struct totals *totals)
{
    struct scene s = {.w = replay_world(), .random = seed};
    struct shard_world *w = s.w;

    /* In a long log, some members are too far from a gap to read alone. */
    const size_t count = seed % 7 == 0 ? 2000 : 100 + below(&s, 300);
    AUTO_FREE uint8_t *lost = alloc_zero(count + 2 * LIVE_EVENTS + 1);
    const char *lines = NULL;
    uint64_t pages;

    /* New events would move a window, and the gap of an origin's last event. */
    s.busy = (losses & (LOSS_WINDOW | LOSS_DAMAGE)) == 0 && below(&s, 2) == 0;
    shard_world_page_events(w, count / 50 + below(&s, count / 4));
    w->page_limits.jump_min = below(&s, 2) == 0 ? 2 : LOG_SEEK_SLACK;
    append_random(&s, count / 2);
    if (losses & LOSS_SKIP) {
        skip(&s);
    }
    append_random(&s, count - count / 2);
    if ((losses & LOSS_SKIP) && below(&s, 2) == 0) {
        skip(&s);
    }
    lose(&s, losses, lost);

    for (size_t i = 0; i < READERS; i++) {
        choose_reader(&s, i);
    }
    replay_each_alone(&s);
    pages = w->metrics.replay_pages;
    replay_all_at_once(&s);
    totals->pages_alone += pages;
    totals->pages_crowded += w->metrics.replay_pages - pages;

    append_random(&s, LIVE_EVENTS);
    shard_world_settle(w);
    for (size_t i = 0; i < READERS; i++) {
        const struct reader *r = &s.readers[i];

        lines = r->id[0] == 't' ? lines : shard_peer_lines(r->crowded);
        if (!is_told_the_same(r, lost, lines, totals)) {
            printf("# seed %llu, losses %u, reader %zu\n",
                   (unsigned long long)seed,
                   losses,
                   i);
            tap_fail(__FILE__, __LINE__, "the same is told");
        }
    }
    shard_world_free(w);
}

TAP_CASE(each_reader_of_a_crowd_gets_the_events_that_it_gets_alone)
{
    struct totals totals = {0};

    for (uint64_t seed = 1; seed <= tap_size(7, 14); seed++) {
        run_scene(seed, 0, &totals);
    }

    tap_check(totals.events > 0 && totals.ends > 0);
    tap_equal(totals.retention + totals.erased + totals.corrupt, 0);
    tap_check(totals.pages_crowded < totals.pages_alone);
}

TAP_CASE(each_reader_of_a_crowd_gets_the_gaps_that_it_gets_alone)
{
    struct totals totals = {0};

    for (unsigned seed = 0; seed < LOSS_ALL; seed += tap_size(2, 1)) {
        run_scene(100 + seed, 1 + seed % LOSS_ALL, &totals);
    }

    tap_check(totals.retention > 0 && totals.erased > 0 && totals.corrupt > 0);
    tap_check(totals.pages_crowded < totals.pages_alone);
}

/* A log of `count` events in which no two have the same "k". */
static struct shard_world *world_of(size_t count)
{
    struct shard_world *w = replay_world();

    for (size_t place = 1; place <= count; place++) {
        append(w, place / 5 % ORIGINS, "/default/a", place, false);
    }
    shard_world_settle(w);
    w->pages_per_turn = 0;
    return w;
}

/* It asks for the event at that place. */
static struct shard_peer *seeker(struct shard_world *w,
                                 const char *channel,
                                 size_t place)
{
    struct shard_peer *p;
    char members[96];

    (void)snprintf(members,
                   sizeof(members),
                   REPLAY_ALL ",\"filter\":{\"k\":[%zu]}",
                   place);
    p = replay_subscriber(w, channel, members);
    (void)shard_world_turn(w);
    tap_check(strstr(shard_peer_lines(p), "subscribe_success") != NULL);
    return p;
}

/* Whether it has got its event, which must be its only message. */
static bool has_found(struct shard_peer *p, size_t place)
{
    const char *lines = shard_peer_lines(p);
    char text[32];

    (void)snprintf(text, sizeof(text), "{\\\"n\\\":%zu,", place);
    tap_check(lines[0] == '\0' ||
              (strstr(lines, text) != NULL && strchr(lines, '\n')[1] == '\0'));
    return lines[0] != '\0';
}

/* The pages that so many readers need together. Their events lie `apart` places
 * from each other, at the end of the log. */
static uint64_t pages_of(const char *channel, size_t readers, size_t apart)
{
    enum { EVENTS = 1000 };
    struct shard_world *w = world_of(EVENTS);
    struct shard_peer *peers[GATHER_CROWD];
    uint64_t pages;

    shard_world_page_events(w, 100);
    for (size_t i = 0; i < readers; i++) {
        peers[i] = seeker(w, channel, EVENTS - i * apart);
    }
    w->pages_per_turn = 1; /* as in a node, after a shared page */
    shard_world_settle(w);
    for (size_t i = 0; i < readers; i++) {
        tap_check(has_found(peers[i], EVENTS - i * apart));
    }
    pages = w->metrics.replay_pages;
    shard_world_free(w);
    return pages;
}

TAP_CASE(a_crowd_needs_far_fewer_pages_than_its_members_alone)
{
    static const char *const channels[] = {"/default/a", "/default/*"};

    for (size_t i = 0; i < 2; i++) {
        uint64_t one = pages_of(channels[i], 1, 0);
        uint64_t together = pages_of(channels[i], GATHER_CROWD, 0);
        uint64_t scattered = pages_of(channels[i], GATHER_CROWD, 15);

        printf("# %s: %d pages for one reader, %d and %d for a crowd\n",
               channels[i],
               (int)one,
               (int)together,
               (int)scattered);
        tap_check(one >= 10 && together <= one + 1);
        tap_check(scattered <= one + 1);
    }
}

/* It asks for its last two events, of which the log has at most one. */
static struct shard_peer *searcher(struct shard_world *w, size_t place)
{
    char members[96];

    (void)snprintf(members,
                   sizeof(members),
                   "\"replay\":{\"last\":2},\"filter\":{\"k\":[%zu]}",
                   place);
    return replay_subscriber(w, "/default/a", members);
}

/* They come a page apart, so that each would begin a group of its own. */
static uint64_t pages_of_searches(size_t readers)
{
    enum { EVENTS = 4000 };
    struct shard_world *w = world_of(EVENTS);
    struct shard_peer *peers[READERS];
    uint64_t pages;

    shard_world_page_events(w, 50);
    w->pages_per_turn = 1;
    for (size_t i = 0; i < readers; i++) {
        peers[i] = searcher(w, EVENTS - i);
        (void)shard_world_turn(w);
        (void)shard_world_turn(w);
    }
    shard_world_settle(w);
    for (size_t i = 0; i < readers; i++) {
        char text[32];

        (void)snprintf(text, sizeof(text), "{\\\"n\\\":%zu,", EVENTS - i);
        tap_check(strstr(shard_peer_lines(peers[i]), text) != NULL);
    }
    pages = w->metrics.replay_pages;
    shard_world_free(w);
    return pages;
}

TAP_CASE(searches_that_come_one_by_one_share_their_pages)
{
    uint64_t one = pages_of_searches(1);
    uint64_t crowd = pages_of_searches(READERS);

    printf("# %d pages for one, %d for a crowd\n", (int)one, (int)crowd);
    tap_check(one >= 20 && crowd <= 3 * one + 4 * READERS);
}

TAP_CASE(a_long_search_takes_turns_with_the_other_replays_of_its_client)
{
    struct shard_world *w = world_of(4000);
    struct shard_peer *p;
    const char *lines;

    shard_world_page_events(w, 50);
    p = searcher(w, 0);
    (void)shard_world_turn(w);
    replay_subscribe_as(p, "t", "/default/*", "\"replay\":{\"last\":1}");
    w->pages_per_turn = 1;
    for (int turn = 0; turn < 12; turn++) {
        (void)shard_world_turn(w);
    }
    lines = shard_peer_lines(p);
    tap_check(strstr(lines, "\"type\":\"data\",\"id\":\"t\"") != NULL);
    tap_check(strstr(lines, "\"id\":\"s\"") == NULL);
    shard_world_free(w);
}

static size_t count_of(const char *lines, const char *part)
{
    size_t count = 0;

    for (; (lines = strstr(lines, part)) != NULL; lines++) {
        count++;
    }
    return count;
}

/* Each client searches `each` times at once, and nothing matches. */
static uint64_t pages_of_clients(size_t clients,
                                 size_t each,
                                 size_t page_events)
{
    enum { EVENTS = 4000, TURNS_MAX = 2000 };
    struct shard_world *w = world_of(EVENTS);
    struct shard_peer *peers[GATHER_CROWD];
    uint64_t pages;

    shard_world_page_events(w, page_events);
    for (size_t i = 0; i < clients; i++) {
        peers[i] = shard_world_websocket(w);
        for (size_t k = 0; k < each; k++) {
            char id[24];
            char members[96];

            (void)snprintf(id, sizeof(id), "s%zu", k);
            (void)snprintf(members,
                           sizeof(members),
                           "\"replay\":{\"last\":2},\"filter\":{\"k\":[%zu]}",
                           EVENTS + 1 + i * each + k);
            replay_subscribe_as(peers[i], id, "/default/a", members);
        }
    }
    shard_world_settle(w);
    w->pages_per_turn = 20;
    for (int turn = 0; turn < TURNS_MAX && shard_world_turn(w); turn++) {
    }
    for (size_t i = 0; i < clients; i++) {
        tap_equal(count_of(shard_peer_lines(peers[i]), "subscribe_success"),
                  each);
    }
    pages = w->metrics.replay_pages;
    shard_world_free(w);
    return pages;
}

TAP_CASE(searches_share_their_pages_also_if_a_client_has_several)
{
    enum { PAGE_EVENTS = 50, SEARCHES = 24 };
    uint64_t one = pages_of_clients(1, 1, PAGE_EVENTS);

    for (size_t clients = 1; clients <= SEARCHES / 2; clients *= 12) {
        uint64_t all =
            pages_of_clients(clients, SEARCHES / clients, PAGE_EVENTS);

        printf("# %d pages for one, %d for all\n", (int)one, (int)all);
        tap_check(one >= 20 && all <= 3 * one + 4 * SEARCHES);
    }
}

/* One turn serves about 4,000 members of a page with so many events. */
TAP_CASE(a_crowd_that_is_too_large_for_one_turn_ends_its_searches)
{
    (void)pages_of_clients(GATHER_CROWD, 100, 2000);
}

/* The others come from far behind, and leave before they have caught up. */
TAP_CASE(readers_that_keep_reconnecting_do_not_hold_a_near_one_back)
{
    enum { EVENTS = 4000, PAGE_EVENTS = 50, PAGES = 20, STAY_TURNS = 6 };
    struct shard_world *w = world_of(EVENTS);
    const struct event *last = w->log[EVENTS - PAGES * PAGE_EVENTS];
    struct vector at = {0};
    struct shard_peer *near;
    bool found = false;
    TEXT(members);

    for (size_t i = 0; w->log[i] != last; i++) {
        (void)vector_raise(&at, w->log[i]->origin, w->log[i]->sequence);
    }
    buffer_printf(&members, "\"filter\":{\"k\":[%d]},", EVENTS);
    buffer_text(&members, "\"replay\":{\"after\":\"");
    cursor_print(&at, &members);
    buffer_text(&members, "\"}");
    buffer_u8(&members, 0);
    shard_world_page_events(w, PAGE_EVENTS);
    near = replay_subscriber(w, "/default/a", (const char *)members.data);
    (void)shard_world_turn(w);
    (void)shard_peer_lines(near);
    for (int round = 0; round < PAGES && !found; round++) {
        struct shard_peer *far = seeker(w, "/default/a", EVENTS);

        w->pages_per_turn = 1;
        for (int turn = 0; turn < STAY_TURNS; turn++) {
            (void)shard_world_turn(w);
        }
        w->pages_per_turn = 0;
        shard_peer_end(far, true);
        found = has_found(near, EVENTS);
    }
    tap_check(found);
    shard_world_free(w);
}

/* Two clients each have two filtered replays that are far behind. */
TAP_CASE(far_replays_share_their_pages_and_delay_no_other_of_their_client)
{
    enum { EVENTS = NEAR_PLACES + 4000, PAGE_EVENTS = 200, CLIENTS = 2 };
    struct shard_world *w = world_of(EVENTS);
    struct shard_peer *peers[CLIENTS];
    char text[96];

    shard_world_page_events(w, PAGE_EVENTS);
    for (size_t i = 0; i < 2 * CLIENTS; i++) {
        peers[i / 2] = i % 2 == 0 ? shard_world_websocket(w) : peers[i / 2];
        (void)snprintf(text,
                       sizeof(text),
                       REPLAY_ALL ",\"filter\":{\"k\":[%zu,%zu]}",
                       3000 + i * 2 * PAGE_EVENTS % 1000,
                       EVENTS - i);
        replay_subscribe_as(
            peers[i / 2], i % 2 ? "t" : "s", "/default/a", text);
    }
    shard_world_settle(w);
    replay_subscribe_as(peers[0], "u", "/default/a", "\"replay\":{\"last\":1}");
    w->pages_per_turn = 1;
    for (int turn = 0; turn < 6; turn++) {
        (void)shard_world_turn(w);
    }
    tap_equal(count_of(shard_peer_lines(peers[0]), "\"type\":\"data\""), 1);

    /* The first matches lie in the part where the replays are still far. */
    while (w->metrics.replay_pages < 2 * 4000 / PAGE_EVENTS) {
        tap_check(shard_world_turn(w));
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        tap_equal(count_of(shard_peer_lines(peers[i]), "\"type\":\"data\""), 2);
    }
    replay_go_on(w);
    for (size_t i = 0; i < CLIENTS; i++) {
        tap_equal(count_of(shard_peer_lines(peers[i]), "\"type\":\"data\""), 2);
    }
    shard_world_free(w);
}

/* So many readers of /default/a stay behind, because their sockets are full. */
static void stall(struct shard_world *w, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct shard_peer *p = replay_subscriber(w, "/default/a", REPLAY_ALL);

        shard_peer_block(p);
    }
    replay_go_on(w);
}

TAP_CASE(filtered_readers_that_come_to_a_crowd_begin_together)
{
    enum { LATE = 10, STEP_MS = 20, EVENTS = GATHER_PLACES + 1 };
    struct shard_world *w = world_of(EVENTS);
    struct shard_peer *late[LATE];
    struct shard_peer *last;
    uint64_t one;
    uint64_t pages;

    stall(w, GATHER_CROWD - 1);
    pages = w->metrics.replay_pages;
    last = seeker(w, "/default/a", EVENTS);
    shard_world_settle(w);
    tap_check(has_found(last, EVENTS));
    one = w->metrics.replay_pages - pages;

    stall(w, 1);
    pages = w->metrics.replay_pages;
    tap_equal(w->now.mono_ms % GATHER_MS, 0);
    for (size_t i = 0; i < LATE; i++) {
        late[i] = seeker(w, "/default/a", EVENTS - i);
        shard_world_wait(w, STEP_MS);
    }
    shard_peer_end(late[LATE - 1], true); /* it leaves while it rests */
    shard_world_wait(w, GATHER_MS - LATE * STEP_MS - 1);
    tap_equal(w->metrics.replay_pages, pages);

    shard_world_wait(w, 1);
    shard_world_settle(w);
    for (size_t i = 0; i < LATE - 1; i++) {
        tap_check(has_found(late[i], EVENTS - i));
    }
    tap_check(w->metrics.replay_pages - pages <= one + 2);
    shard_world_free(w);
}

TAP_CASE(a_crowd_delays_no_reader_that_is_near_unfiltered_or_of_another_topic)
{
    struct shard_world *w = world_of(GATHER_PLACES);
    struct shard_peer *p;

    stall(w, GATHER_CROWD);
    p = seeker(w, "/default/a", GATHER_PLACES);
    shard_world_settle(w);
    tap_check(has_found(p, GATHER_PLACES));

    append(w, 0, "/default/a", GATHER_PLACES + 1, false);
    p = seeker(w, "/default/*", GATHER_PLACES);
    shard_world_settle(w);
    tap_check(has_found(p, GATHER_PLACES));

    p = replay_subscriber(w, "/default/a", REPLAY_ALL ",\"live\":true");
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p), "\"type\":\"live\"") != NULL);
    shard_world_free(w);
}

TAP_MAIN()
