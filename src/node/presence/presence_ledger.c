/* SPDX-License-Identifier: Apache-2.0 */
/* A member or channel is kept while it is present, reported or due. */
#include "src/node/presence/presence_ledger.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/event/event.h"
#include "cluster/shared/roster.h"
#include "proto/appsync/channel_name.h"
#include "proto/json/json_value.h"
#include "src/node/presence/presence_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define EVENT_BYTES_MAX (3 * (size_t)ROSTER_TEXT_BYTES_MAX)

struct ledger_channel {
    struct map_node node;
    struct map members;
    struct list due;
    size_t reported; /* members */
    size_t planned;  /* the same after the events of plan number `plan` */
    uint64_t plan;
    bool occupied; /* no "empty" has followed its last event */
};

struct ledger_member {
    struct map_node node;
    struct ledger_channel *channel;
    struct list due;
    uint64_t changed_ms; /* in the roster, or by a doubt */
    struct bytes text;
    bool present;
    bool observed; /* it has been in this node's roster */
    bool visited;  /* it has joined, and no event says so */
    bool reported; /* its last event is "joined" */
    bool repeat;   /* readers may disagree about that */
};

struct presence_ledger {
    struct map channels;
    struct list due_members;
    struct list due_channels;
    uint64_t node;
    uint64_t plans;
    uint64_t now_ms; /* of the changes that are being observed */
};

/* An event, as far as the ledger reads it. */
struct ledger_event {
    struct bytes type;
    struct channel_name channel;
    struct bytes member;
    bool own;
};

struct presence_ledger *presence_ledger_new(uint64_t seed, uint64_t node)
{
    struct presence_ledger *l = alloc_zero(sizeof(*l));

    map_init(&l->channels, seed);
    list_init(&l->due_members);
    list_init(&l->due_channels);
    l->node = node;
    return l;
}

static void free_member(struct map_node *node, void *context)
{
    struct ledger_member *m = map_entry(node, struct ledger_member, node);

    (void)context;
    map_remove(&m->channel->members, node);
    list_remove(&m->due);
    free((void *)(uintptr_t)m->text.data);
    free(m);
}

static void free_channel(struct map_node *node, void *context)
{
    struct ledger_channel *c = map_entry(node, struct ledger_channel, node);
    struct presence_ledger *l = context;

    map_each(&c->members, free_member, NULL);
    map_done(&c->members);
    map_remove(&l->channels, node);
    list_remove(&c->due);
    free(c);
}

void presence_ledger_free(struct presence_ledger *l)
{
    map_each(&l->channels, free_channel, l);
    map_done(&l->channels);
    free(l);
}

static struct ledger_channel *channel_of(struct presence_ledger *l,
                                         struct bytes name)
{
    struct ledger_channel *c = (void *)map_find(&l->channels, name);

    if (c == NULL) {
        c = map_add(&l->channels, sizeof(*c), name);
        map_init(&c->members, l->channels.seed);
        list_init(&c->due);
    }
    return c;
}

static void set_text(struct ledger_member *m, struct bytes text)
{
    uint8_t *copy = alloc_raw(text.len);

    free((void *)(uintptr_t)m->text.data);
    m->text = bytes_keep(&copy, text);
}

static struct ledger_member *member_of(struct ledger_channel *c,
                                       struct bytes text)
{
    struct bytes name = presence_text_identity(text);
    struct ledger_member *m = (void *)map_find(&c->members, name);

    if (m == NULL) {
        m = map_add(&c->members, sizeof(*m), name);
        m->channel = c;
        list_init(&m->due);
        set_text(m, text);
    }
    return m;
}

/* Both of these may free what they are given. */
static void settle_member(struct presence_ledger *l, struct ledger_member *m)
{
    if (!m->repeat && !m->visited && m->present == m->reported) {
        list_remove(&m->due);
        if (!m->present) {
            free_member(&m->node, NULL);
        }
    } else if (list_empty(&m->due)) {
        list_push_back(&l->due_members, &m->due);
    }
}

static void settle_channel(struct presence_ledger *l, struct ledger_channel *c)
{
    if (c->members.count > 0) {
        list_remove(&c->due);
    } else if (!c->occupied) {
        free_channel(&c->node, l);
    } else if (list_empty(&c->due)) {
        list_push_back(&l->due_channels, &c->due);
    }
}

static void remove_member(struct map_node *node, void *context)
{
    struct ledger_member *m = map_entry(node, struct ledger_member, node);
    struct presence_ledger *l = context;

    if (m->present) {
        m->present = false;
        m->changed_ms = l->now_ms;
    }
    settle_member(l, m);
}

static void remove_members(struct map_node *node, void *context)
{
    struct ledger_channel *c = map_entry(node, struct ledger_channel, node);

    map_each(&c->members, remove_member, context);
    settle_channel(context, c);
}

void presence_ledger_observe(struct presence_ledger *l,
                             uint64_t now_ms,
                             struct bytes changes)
{
    struct bytes channel;
    struct bytes text;
    uint8_t kind;

    l->now_ms = now_ms;
    while (bytes_take_u8(&changes, &kind)) {
        if (kind == '0') {
            map_each(&l->channels, remove_members, l);
        } else if (bytes_take_blob(&changes, &channel) &&
                   bytes_take_blob(&changes, &text) && json_valid(text)) {
            struct ledger_channel *c = channel_of(l, channel);
            struct ledger_member *m = member_of(c, text);

            set_text(m, text);
            m->observed = true;
            m->changed_ms = now_ms;
            m->present = kind == '+';
            m->visited |= m->present && !m->reported;
            settle_member(l, m);
            settle_channel(l, c);
        }
    }
}

static bool read_event(const struct presence_ledger *l,
                       struct bytes json,
                       struct ledger_event *ret)
{
    enum { TYPE, CHANNEL, API, MEMBER, NODE, COUNT };
    static const char *const names[] = {
        "type", "channel", "api", "member", "node", NULL};
    AUTO_FREE char *channel = NULL;
    AUTO_FREE char *api = NULL;
    AUTO_FREE char *node = NULL;
    struct bytes v[COUNT];

    (void)json_value_pick(json, names, v);
    channel = json_value_string(v[CHANNEL]);
    api = json_value_string(v[API]);
    node = json_value_string(v[NODE]);
    ret->type = v[TYPE];
    ret->member = v[MEMBER];
    ret->own = node != NULL && strtoull(node, NULL, 16) == l->node;
    if (channel == NULL ||
        channel_name_parse(bytes_text(channel), &ret->channel) != 0 ||
        (api != NULL && (strlen(api) != API_ID_LEN ||
                         !channel_name_scope(&ret->channel, api)))) {
        return false;
    }
    return json_value_is(v[TYPE], "empty") ||
           ((json_value_is(v[TYPE], "joined") ||
             json_value_is(v[TYPE], "left")) &&
            json_value_type(v[MEMBER]) == JSON_OBJECT_BEGIN);
}

static void set_reported(struct ledger_member *m, bool reported)
{
    m->channel->reported += (size_t)reported - (size_t)m->reported;
    m->reported = reported;
}

static void unreport(struct map_node *node, void *context)
{
    struct ledger_member *m = map_entry(node, struct ledger_member, node);

    set_reported(m, false);
    settle_member(context, m);
}

/* Readers on other nodes may get another reporter's event and this node's in
 * either order. Only an event that follows both settles the matter. */
static void contradict(struct map_node *node, void *context)
{
    struct ledger_member *m = map_entry(node, struct ledger_member, node);

    (void)context;
    m->repeat |= m->present;
}

void presence_ledger_record(struct presence_ledger *l,
                            struct bytes event,
                            bool reporting)
{
    struct ledger_channel *c;
    struct ledger_event e;

    if (!read_event(l, event, &e)) {
        return;
    }
    c = channel_of(l, channel_name_view(&e.channel));
    c->occupied = !json_value_is(e.type, "empty");
    if (c->occupied) {
        struct ledger_member *m = member_of(c, e.member);

        set_reported(m, json_value_is(e.type, "joined"));
        m->visited &= !m->reported;
        m->repeat |= reporting && !e.own && m->reported != m->present;
        settle_member(l, m);
    } else {
        if (reporting && !e.own) {
            map_each(&c->members, contradict, NULL);
        }
        map_each(&c->members, unreport, l);
    }
    settle_channel(l, c);
}

void presence_ledger_doubt(struct presence_ledger *l,
                           uint64_t now_ms,
                           struct bytes event)
{
    struct ledger_event e;

    if (read_event(l, event, &e) && e.member.len > 0) {
        struct ledger_channel *c = channel_of(l, channel_name_view(&e.channel));
        struct ledger_member *m = member_of(c, e.member);

        m->changed_ms = now_ms;
        m->repeat = true;
        settle_member(l, m);
        settle_channel(l, c);
    }
}

/* `member` has len 0 for "empty". */
static void print(const struct presence_ledger *l,
                  const char *type,
                  const struct ledger_channel *c,
                  struct bytes member,
                  struct buffer *out)
{
    struct bytes api = channel_name_api(event_namespace(c->node.key));
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, EVENT_BYTES_MAX);
    buffer_printf(&text, "{\"type\":\"%s\",\"channel\":\"", type);
    channel_name_print(c->node.key, &text);
    if (api.len > 0) {
        buffer_text(&text, "\",\"api\":\"");
        buffer_append(&text, api);
    }
    buffer_printf(&text, "\",\"count\":%zu", member.len > 0 ? c->planned : 0);
    if (member.len > 0) {
        buffer_text(&text, ",\"member\":");
        buffer_append(&text, member);
    }
    buffer_printf(&text, ",\"node\":\"%016" PRIx64 "\"}", l->node);
    buffer_blob(out, buffer_view(&text));
}

/* A visit that is over gets its "left" in the next plan. */
static void plan_member(struct presence_ledger *l,
                        struct ledger_member *m,
                        struct buffer *out)
{
    struct ledger_channel *c = m->channel;
    bool joins = m->present || m->visited;

    if (c->plan != l->plans) {
        c->plan = l->plans;
        c->planned = c->reported;
    }
    c->planned += (size_t)joins - (size_t)m->reported;
    m->repeat = false;
    print(l, joins ? "joined" : "left", c, m->text, out);
}

size_t presence_ledger_plan(struct presence_ledger *l,
                            bool patient,
                            size_t count_max,
                            struct buffer *out)
{
    size_t count = 0;

    l->plans++;
    for (struct list *at = l->due_channels.next;
         at != &l->due_channels && count < count_max;
         at = at->next, count++) {
        print(l,
              "empty",
              list_entry(at, struct ledger_channel, due),
              bytes_of(NULL, 0),
              out);
    }
    for (struct list *at = l->due_members.next;
         at != &l->due_members && count < count_max;
         at = at->next) {
        struct ledger_member *m = list_entry(at, struct ledger_member, due);

        if (m->observed || !patient) {
            plan_member(l, m, out);
            count++;
        }
    }
    return count;
}

void presence_ledger_expire(struct presence_ledger *l, uint64_t now_ms)
{
    list_each_safe(at, &l->due_members)
    {
        struct ledger_member *m = list_entry(at, struct ledger_member, due);
        struct ledger_channel *c = m->channel;

        if (!m->present && !m->reported &&
            now_ms - m->changed_ms >= PRESENCE_LEDGER_VISIT_MS) {
            free_member(&m->node, NULL);
            settle_channel(l, c);
        }
    }
}
