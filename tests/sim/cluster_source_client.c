/* SPDX-License-Identifier: Apache-2.0 */
/* An event stream of the namespace "engine", checked against the model. */
#include "base/larger.h"
#include "base/splitmix.h"
#include "tests/lib/cursor_check.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_source.h"

#include <inttypes.h>

#define LEAVE_ONE_IN 300 /* steps */
#define DEAF_MS 20000
#define CHECK_BITS 31
#define CHECK_MASK ((UINT64_C(1) << CHECK_BITS) - 1)

static uint64_t below(struct sim_source_client *c, uint64_t bound)
{
    return splitmix_below(&c->all->random, bound);
}

static bool matches(const struct sim_source_client *c,
                    size_t partition,
                    uint64_t number)
{
    const struct model_partition *p = &c->all->topic[partition];
    enum model_record kind = p->records[number];
    uint64_t value = (uint64_t)p->writes[number] * MODEL_PARTITIONS + partition;

    return (kind == MODEL_A || (kind == MODEL_B && !c->only_a)) &&
           sim_filter_matches(&c->filter, value);
}

/* The cursor's check of a partition (src/node/scope/scope_check.h), or 0. */
static uint64_t check_in(const struct vector *cursor, uint64_t origin)
{
    for (size_t i = 0; i < cursor->count; i++) {
        if (cursor->entries[i].origin == origin) {
            return vector_get(cursor, CURSOR_CHECKS + i / 2) >>
                       i % 2 * CHECK_BITS &
                   CHECK_MASK;
        }
    }
    return 0;
}

/* Without a gap, a client can miss only a damaged record, or one that has the
 * number of a lost record. */
static bool may_miss(const struct sim_source_client *c,
                     size_t partition,
                     uint64_t number)
{
    const struct model_partition *p = &c->all->topic[partition];
    struct excuse_fault failover =
        excuse_since(FAULT_FAILOVER, 1u << partition, 0);
    unsigned damaged = c->all->damaged[partition][number];

    return excuse_harm(failover,
                       p->lost[number] && number < p->first,
                       "the engine has deleted the records that show a loss") ||
           excuse_harm(failover,
                       c->unverified[partition][number],
                       "no log and no cursor has a lost record to compare") ||
           excuse_harm(excuse_since(FAULT_DAMAGE, damaged, 0),
                       c->told_corrupt && damaged != 0,
                       "a gap cannot name a damaged event");
}

uint64_t sim_source_client_lacks(const struct sim_source_client *c,
                                 size_t partition,
                                 uint64_t until)
{
    for (uint64_t n = c->at[partition] + 1; n <= until; n++) {
        uint16_t write = c->all->topic[partition].writes[n];

        if (matches(c, partition, n) && c->got[partition][write] == 0 &&
            !c->covered[partition][write] && !may_miss(c, partition, n)) {
            return n;
        }
    }
    return 0;
}

/* Moves to a cursor. Unless it `skips`, it must pass no record but the one with
 * this value. */
static void advance(struct sim_source_client *c,
                    struct bytes cursor,
                    bool skips,
                    uint64_t value)
{
    struct cursor decoded;
    struct vector to;

    if (cursor_parse(cursor, &to) != 0 ||
        cursor_decode(cursor, &decoded) != 0) {
        sim_client_wrong(&c->client, "not a cursor", cursor);
        return;
    }
    cursor_check(&decoded);
    for (size_t i = 0; i < MODEL_PARTITIONS && !c->all->has_epochs; i++) {
        uint64_t at = vector_get(&to, c->all->origins[i]) & ~EVENT_ENGINE_BIT;
        bool is_event = at * MODEL_PARTITIONS + i == value && at > 0;
        uint64_t missed =
            skips ? 0 : sim_source_client_lacks(c, i, at - is_event);

        if (missed > 0) {
            check_wrong(c->client.all->check,
                        "client %zu at node %zu missed record %zu/%" PRIu64,
                        c->client.index,
                        c->client.node,
                        i,
                        missed);
        }
        c->at[i] = at > c->at[i] ? at : c->at[i];
    }
    for (size_t i = 0; i < MODEL_PARTITIONS && c->all->has_epochs; i++) {
        uint64_t origin = c->all->origins[i];

        /* Another epoch shows that the cursor or the node knows of a loss. */
        if (!c->checked[i] && !skips &&
            event_epoch(vector_get(&to, origin)) !=
                event_epoch(c->position[i])) {
            memset(c->unverified[i], 0, sizeof(c->unverified[i]));
        }
        c->position[i] = vector_get(&to, origin);
        c->checked[i] = check_in(&to, origin) != 0;
    }
    c->cursor_len = cursor.len;
    memcpy(c->cursor, cursor.data, cursor.len);
}

/* The highest number up to this one that no failover has taken. */
static uint64_t last_common(const struct model_partition *p, uint64_t number)
{
    while (p->lost[number]) {
        number--;
    }
    return number;
}

/* The lowest start of the epochs that lie wholly between two positions in the
 * log of the client's node; UINT64_MAX: there is none. */
static uint64_t start_between(const struct sim_source_client *c,
                              uint64_t origin,
                              uint64_t begin,
                              uint64_t end)
{
    const struct disk *d = &c->client.all->world->nodes[c->client.node].disk;
    uint64_t start = UINT64_MAX;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->origin == origin &&
            event_epoch(r->sequence) > event_epoch(begin) &&
            event_epoch(r->sequence) < event_epoch(end)) {
            start = smaller(start, event_number(r->sequence));
        }
    }
    return start;
}

/* With failovers, numbers do not say which records a cursor has passed. So the
 * records are ticked off, and those that are left are looked for at the end.
 * A gap covers the records after its `from`. If that may be in a lost history,
 * they begin where the histories part. */
static void cover(struct sim_source_client *c,
                  struct bytes from_text,
                  struct bytes to_text)
{
    struct vector from = {0};
    struct vector to = {0};

    (void)cursor_parse(from_text, &from);
    (void)cursor_parse(to_text, &to);
    for (size_t i = 0; i < MODEL_PARTITIONS && c->all->has_epochs; i++) {
        const struct model_partition *p = &c->all->topic[i];
        uint64_t origin = c->all->origins[i];
        uint64_t begin = vector_get(&from, origin);
        uint64_t end = vector_get(&to, origin);
        uint64_t check = check_in(&from, origin);
        uint64_t n = event_number(begin);

        /* The gap for a lost record can end at the same number. */
        if (end == begin && (check == 0 || check == check_in(&to, origin))) {
            continue;
        }
        check_tell(c->client.all->check,
                   c->client.node,
                   "client %zu has a gap in partition %zu from %" PRIx64
                   " to %" PRIx64,
                   c->client.index,
                   i,
                   begin,
                   end);
        if (event_epoch(begin) != event_epoch(end) || n > p->last ||
            check != (p->times[n] & CHECK_MASK)) {
            n = last_common(p, n);
        }
        n = smaller(n, start_between(c, origin, begin, end));
        c->gaps[i]++;
        c->at_gap[i] = true;
        while (++n <= event_number(end)) {
            c->covered[i][p->writes[n]] = true;
        }
    }
}

/* A stream of all that is retained is not due what its node has evicted before
 * it began, even if older records of another channel remain. */
static void cover_evicted(struct sim_source_client *c)
{
    const struct disk *d = &c->client.all->world->nodes[c->client.node].disk;

    for (size_t i = 0; i < MODEL_PARTITIONS && !c->all->has_epochs; i++) {
        for (const struct disk_record *r = d->records;
             r < d->records + d->count;
             r++) {
            for (uint64_t n = event_number(r->predecessor) + 1;
                 r->gone && r->origin == c->all->origins[i] &&
                 n <= event_number(r->sequence);
                 n++) {
                c->covered[i][c->all->topic[i].writes[n]] = true;
            }
        }
    }
}

static void take_event(struct sim_source_client *c,
                       const struct message *m,
                       struct bytes cursor)
{
    uint64_t value = check_number(m->event);
    size_t partition = value % MODEL_PARTITIONS;
    uint64_t number = value / MODEL_PARTITIONS;

    if (!sim_filter_matches(&c->filter, value)) {
        sim_client_wrong(&c->client, "a record that its filter hides", m->text);
    }
    if (c->all->has_epochs) {
        unsigned got = c->got[partition][number];

        if (got != 0 && !(got <= c->gaps[partition] &&
                          (excuse_caution(FAULT_FAILOVER, 1u << partition) ||
                           excuse_caution_about(c->all->origins[partition])))) {
            sim_client_wrong(&c->client, "repeated without a gap", m->text);
        }
        c->all->repeats += got != 0;
        c->got[partition][number] = c->gaps[partition] + 1;
        c->all->delivered[partition] = true;
        c->at_gap[partition] = false;
        advance(c, cursor, false, value);
        c->all->seen++;
        return;
    }
    if (number <= c->at[partition] || number > c->all->topic[partition].last ||
        !matches(c, partition, number)) {
        sim_client_wrong(&c->client, "repeated, late or not its", m->text);
    }
    advance(c, cursor, false, value);
    if (c->at[partition] != number) {
        sim_client_wrong(&c->client, "not the event's cursor", m->text);
    }
    c->all->seen++;
}

static void take_message(struct sim_source_client *c, struct bytes text)
{
    struct bytes rest = text;
    struct bytes before;
    struct bytes id;
    struct message m;

    if (!message_split(&rest, "id: ", &before) ||
        !bytes_split(&rest, '\n', &id)) {
        sim_client_wrong(&c->client, "what is that", text);
        return;
    }
    message_read(rest, &m);
    check_tell(c->client.all->check,
               c->client.node,
               "client %zu gets %.*s%.*s",
               c->client.index,
               (int)m.event.len,
               m.event.len > 0 ? (const char *)m.event.data : "",
               (int)m.gap.reason.len,
               m.gap.reason.len > 0 ? (const char *)m.gap.reason.data : "");
    if (m.event.len > 0) {
        take_event(c, &m, id);
    } else if (m.gap.reason.len > 0) {
        advance(c, m.gap.from, false, 0);
        advance(c, id, true, 0);
        cover(c, m.gap.from, id);
        c->all->gaps++;
        c->told_corrupt |=
            c->only_a && bytes_equal_text(m.gap.reason, "corrupt");
    } else {
        if (c->cursor_len == 0) {
            cover(c, bytes_of(NULL, 0), id);
            cover_evicted(c);
        }
        advance(c, id, c->cursor_len == 0, 0);
    }
}

static bool take(struct sim_client *client, struct bytes *in)
{
    struct bytes text;

    if (client->state == SIM_CLIENT_BEGINS) {
        if (!message_split(in, "\r\n\r\n", &text)) {
            return false;
        }
        client->state = SIM_CLIENT_LISTENS;
        if (sim_client_is_sent_away(client, text)) {
            sim_client_disconnect(client, false);
        } else if (!bytes_starts_with(text, bytes_text("HTTP/1.1 200 "))) {
            sim_client_wrong(client, "a stream is refused", *in);
        }
    } else if (!message_split(in, "\n\n", &text)) {
        return false;
    } else if (!bytes_equal_text(text, ":")) {
        take_message((struct sim_source_client *)client, text);
    }
    return true;
}

static const struct sim_way way = {.name = "a source's stream", .take = take};

void sim_source_client_init(struct sim_source_client *c,
                            struct sim_source *s,
                            size_t index)
{
    c->all = s;
    c->only_a = index == 0;
    c->filter = sim_filter_draw(s->clients->check);
    c->client.all = s->clients;
    c->client.index = 2 * CLIENT_COUNT + index;
    c->client.way = &way;
    c->client.next_ms = 1; /* after the first clients_step() */
    buffer_init(&c->client.in, CLIENT_IN_BYTES_MAX);
}

static void connect(struct sim_source_client *c)
{
    struct sim_client *client = &c->client;
    struct world *w = client->all->world;
    struct buffer *out = &client->all->out;

    client->node = client->pinned ? client->node : below(c, w->count);
    client->socket =
        world_connect(w, client->node, below(c, WORLD_SHARDS), client);
    if (client->socket == NULL) {
        client->next_ms = w->now_ms + 1 + below(c, 500);
        return;
    }
    client->state = SIM_CLIENT_BEGINS;
    client->heard_ms = w->now_ms;
    buffer_printf(out,
                  "GET /event/stream?channel=/engine/%s&all=true",
                  c->only_a ? "a" : "*");
    sim_filter_print_query(&c->filter, out);
    buffer_printf(out, " HTTP/1.1\r\nHost: h\r\nx-api-key: %s\r\n", w->key);
    if (c->cursor_len > 0) {
        buffer_printf(
            out, "Last-Event-ID: %.*s\r\n", (int)c->cursor_len, c->cursor);
    }
    buffer_text(out, "\r\n");
    sim_client_write(client);
}

static bool is_on_a_disk(const struct sim_source_client *c, size_t partition)
{
    const struct world *w = c->client.all->world;

    for (size_t i = 0; i < w->count; i++) {
        if (vector_get(&w->nodes[i].disk.have, c->all->origins[partition]) >=
            c->position[partition]) {
            return true;
        }
    }
    return false;
}

/* The client's cursor has no check, or is at a gap's end, which no log has a
 * record to compare with. Its record may be lost. The cluster
 * still notices that loss, unless the disks that reached the position are gone,
 * or it has never had an event of the partition. */
static void note_unverified(struct sim_source_client *c, size_t partition)
{
    uint64_t number = event_number(c->position[partition]);
    uint64_t common = last_common(&c->all->topic[partition], number);

    if (!is_on_a_disk(c, partition) ||
        (event_epoch(c->position[partition]) == 0 &&
         !c->all->delivered[partition])) {
        while (number > common) {
            c->unverified[partition][number--] = true;
        }
    }
}

static bool has_all(const struct sim_source_client *c)
{
    for (size_t i = 0; i < MODEL_PARTITIONS; i++) {
        if (sim_source_client_lacks(c, i, c->all->topic[i].last) != 0) {
            return false;
        }
    }
    return c->cursor_len > 0;
}

void sim_source_client_step(struct sim_source_client *c)
{
    struct sim_client *client = &c->client;
    uint64_t now_ms = client->all->world->now_ms;

    c->caught_up = c->caught_up || has_all(c);
    for (size_t i = 0; i < MODEL_PARTITIONS && c->all->has_epochs; i++) {
        if (!c->checked[i] || c->at_gap[i]) {
            note_unverified(c, i);
        }
    }
    if (client->state == SIM_CLIENT_AWAY) {
        if (now_ms >= client->next_ms && !client->held) {
            connect(c);
        }
    } else if (now_ms >= client->heard_ms + DEAF_MS ||
               (!client->all->calm && below(c, LEAVE_ONE_IN) == 0)) {
        sim_client_disconnect(client, below(c, 2) == 0);
    }
}
