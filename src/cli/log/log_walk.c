/* SPDX-License-Identifier: Apache-2.0 */
/* Visits a log page by page beside a node that may append to it and trim it. */
#include "src/cli/log/log_walk.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/cli/args/say.h"
#include "src/io/log/log_scrubber.h"
#include "storage/upkeep/log_latest.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PLACES_MAX 1024 /* asked of the index at once */

/* A page's lines: a record may be six times as long as JSON. */
#define PAGE_BYTES_MAX (64 * 1024 * 1024)

static void add_line(struct log_walk *w, uint64_t place, const struct record *r)
{
    char time[TIMESTAMP_TEXT_BYTES_MAX];
    uint8_t id[16];
    char id_text[TEXT_UUID_LEN];

    event_uuid(r->origin, r->sequence, id);
    text_uuid(id, id_text);
    timestamp_print_ms(event_time_ms(r->sequence, r->time_ms), time);
    buffer_printf(&w->page,
                  "{\"place\":%" PRIu64 ",\"id\":\"%.*s\",\"time\":\"%s\","
                  "\"channel\":",
                  place,
                  TEXT_UUID_LEN,
                  id_text,
                  time);
    say_quote(r->channel, &w->page);
    buffer_printf(&w->page, ",\"bytes\":%zu", r->content.len);
    if (r->time_ms != 0 && !event_is_engine(r->sequence)) {
        buffer_printf(&w->page, ",\"version\":\"%016" PRIx64 "\"", r->time_ms);
    }
    if (r->end) {
        buffer_text(&w->page, ",\"end\":true");
    }
    if (w->content) {
        buffer_text(&w->page, ",\"content\":");
        say_quote(r->content, &w->page);
    }
    buffer_text(&w->page, "}\n");
    check(!w->page.overflowed);
}

static bool is_hidden(const struct log_walk *w,
                      uint64_t place,
                      const struct record *r)
{
    return r->blank != EVENT_NOT_BLANK ||
           (w->scrubber != NULL &&
            log_scrubber_judge(w->scrubber, place, r) == EVENT_BLANK_ERASED);
}

static bool visit(uint64_t place, const struct record *r, void *context)
{
    struct log_walk *w = context;

    if (w->first == 0) {
        w->first = place;
    }
    w->place = place;
    if (r->gone || vector_get(&w->seen, r->origin) >= r->sequence) {
        return true;
    }
    (void)vector_raise(&w->seen, r->origin, r->sequence);
    if (w->print && !is_hidden(w, place, r)) {
        add_line(w, place, r);
    }
    w->count++;
    return w->count < w->left && w->page.len < LOG_PAGE_BYTES_MAX;
}

/* The node beside may trim while its log is read: say so when that has taken
 * events of the places `from` to `to`, with which the page just read begins. */
static void tell_trimmed(const struct log_walk *w, uint64_t from, uint64_t to)
{
    struct log_stat stat;
    uint64_t head;

    if (w->first == from) {
        return;
    }
    if (w->first > 0) { /* what was read is there, whatever has left since */
        to = w->first - 1;
    }
    log_stat(w->log, &stat);
    head = stat.first_place > 0 ? stat.first_place : stat.last_place + 1;
    if (head > from) {
        fprintf(stderr,
                "weir log: events at positions %" PRIu64 " to %" PRIu64
                " were deleted while the log was being read\n",
                from,
                head - 1 < to ? head - 1 : to);
    }
}

/* A page has been read that should begin at `from`. */
static int end_page(struct log_walk *w,
                    uint64_t from,
                    uint64_t to,
                    struct why *why)
{
    if (w->page.len > 0 && fwrite(w->page.data, w->page.len, 1, stdout) != 1) {
        return why_set(why,
                       errno == EPIPE ? RC_CLOSED : RC_IO,
                       "cannot write to standard output: %s",
                       strerror(errno));
    }
    buffer_clear(&w->page);
    tell_trimmed(w, from, to);
    return 0;
}

/* A walk over `left` records. */
struct skip {
    uint64_t left;
    uint64_t place; /* behind the last that it has passed */
};

static bool skip_one(uint64_t place, const struct record *r, void *context)
{
    struct skip *s = context;

    (void)r;
    s->place = place + 1;
    return --s->left > 0;
}

/* Where the last `left` events begin. The base has a record only at some of its
 * places, so if they reach into it, the earlier ones are counted off. */
static int find_start(const struct log_walk *w, uint64_t *ret, struct why *why)
{
    struct log_stat stat;
    struct skip s;
    int rc = 0;

    log_stat(w->log, &stat);
    *ret = larger(stat.last_place - smaller(w->left, stat.last_place) + 1,
                  stat.first_place);
    if (*ret >= log_latest_base_end(w->log)) {
        return 0;
    }
    s = (struct skip){stat.event_count - smaller(w->left, stat.event_count),
                      stat.first_place};
    if (s.left > 0) {
        rc = log_read_all(w->log, s.place, skip_one, &s, why);
    }
    *ret = smaller(*ret, s.place);
    return rc;
}

static int walk_all(struct log_walk *w, struct why *why)
{
    uint64_t place;
    int rc = find_start(w, &place, why);

    if (rc != 0) {
        return rc;
    }
    do {
        w->first = 0;
        rc = log_read(w->log, place, LOG_PAGE_BYTES_MAX, visit, w, why);
        if (rc == 0) {
            rc = end_page(w, place, UINT64_MAX, why);
        }
        place = w->place + 1;
    } while (rc == 0 && w->first != 0 && w->count < w->left);
    return rc;
}

/* The place after which the last `left` events of a channel stand. */
static uint64_t channel_after(const struct log_walk *w, struct bytes channel)
{
    AUTO_FREE uint64_t *places = NULL;
    uint64_t all = index_count(log_index(w->log));
    size_t max = (size_t)(w->left < all ? w->left : all);
    size_t count;

    if (max == 0) {
        return 0;
    }
    places = alloc_array_zero(max, sizeof(*places));
    count = index_last(log_index(w->log), channel, places, max);
    return count == 0 ? 0 : places[0] - 1;
}

static int walk_channel(struct log_walk *w,
                        struct bytes channel,
                        struct why *why)
{
    uint64_t places[PLACES_MAX];
    uint64_t after = channel_after(w, channel);
    int rc = 0;

    while (rc == 0 && w->count < w->left) {
        size_t count =
            index_after(log_index(w->log), channel, after, places, PLACES_MAX);

        if (count == 0) {
            break;
        }
        w->first = 0;
        rc = log_read_places(w->log, places, count, visit, w, why);
        if (rc == 0) {
            rc = end_page(w, places[0], places[count - 1], why);
        }
        after = w->first == 0 ? places[count - 1] : w->place;
    }
    return rc;
}

int log_walk_events(struct log_walk *w, struct bytes channel, struct why *why)
{
    int rc;

    buffer_init(&w->page, PAGE_BYTES_MAX);
    rc = channel.len > 0 ? walk_channel(w, channel, why) : walk_all(w, why);
    buffer_done(&w->page);
    return rc;
}
