/* SPDX-License-Identifier: Apache-2.0 */
/* Slots are walked downwards too: high ones tend to have the newest clients, so
 * a list that wants those can reject most others without rendering them. */
#include "src/node/monitor/inspect/connection_walk.h"

#include "base/text.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"

/* Looking at a slot, a record or a subscription costs 1, and
 * handing one to the visitor VISIT_COST. */
#define VISIT_COST 8

/* A position is a slot or a record number, and below it the kind. */
#define KINDS (CLIENT_RECORD_OPEN + 1)

struct connection_step {
    struct shard *shard;
    const struct connection_filter *filter;
    connection_walk_visit *visit;
    void *context;
    size_t cost;
    size_t room;

    /* Of the current connection. */
    uint64_t position;
    bool owned; /* it is the wanted user's */
    bool used;  /* one of its subscriptions is */
    size_t selected;
    struct connection_item item;
    struct connection_subscription views[CONNECTION_RECORD_SUBSCRIPTIONS_MAX];
};

static bool meets(const struct connection_filter *filter, struct bytes pattern)
{
    struct channel_name name;
    struct channel_name room;
    struct bytes own;

    if (filter->channel.len == 0) {
        return true;
    }
    channel_name_of(pattern, &name);
    own = channel_name_view(channel_name_unscoped(&name, &room));
    return channel_name_covers(own, filter->channel) ||
           channel_name_covers(filter->channel, own);
}

static bool has_id(const struct connection_step *step, uint64_t client_id)
{
    char text[TEXT_UUID_LEN];
    uint8_t id[16];

    client_uuid_of(step->shard, client_id, id);
    text_uuid(id, text);
    return bytes_equal(bytes_of(text, sizeof(text)), step->filter->id);
}

/* False: the filter excludes it, whatever its subscriptions are. */
static bool begin(struct connection_step *step, const struct client_record *r)
{
    const struct connection_filter *f = step->filter;

    step->item = (struct connection_item){
        .record = r, .position = step->position, .subscriptions = step->views};
    step->selected = 0;
    step->owned = f->user.len == 0 || bytes_equal(f->user, r->user);
    step->used = false;
    return (f->api == NULL || strcmp(f->api, r->api) == 0) &&
           (f->network == NULL || ip_within(&r->address, f->network, 1)) &&
           (f->id.len == 0 || has_id(step, r->client_id));
}

static void consider(struct connection_step *step,
                     const struct connection_subscription *s,
                     struct bytes pattern)
{
    step->cost++;
    if (!step->owned && !bytes_equal(step->filter->user, s->user)) {
        return;
    }
    step->used = true;
    if (!meets(step->filter, pattern) ||
        step->selected++ < step->filter->skip) {
        return;
    }
    if (step->item.count == step->room) {
        step->item.omitted++;
        return;
    }
    step->views[step->item.count] = *s;
    step->views[step->item.count++].pattern = pattern;
}

static void finish(struct connection_step *step)
{
    if (step->owned || step->used) {
        step->cost += VISIT_COST * (1 + step->item.count);
        step->visit(step->context, &step->item);
    }
}

static void visit_client(struct connection_step *step, const struct client *c)
{
    struct connection_subscription view;
    struct client_record record;

    connection_record_view(c, &record);
    if (!begin(step, &record)) {
        return;
    }
    step->item.client = c;
    list_each(node, &c->subscriptions)
    {
        const struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (step->item.omitted > 0 && step->owned &&
            step->filter->channel.len == 0) {
            step->item.omitted += record.count - step->selected;
            break;
        }
        connection_record_view_subscription(s, &view);
        for (size_t i = 0; i < s->link_count; i++) {
            consider(step, &view, s->links[i].topic->node.key);
        }
    }
    finish(step);
}

static void visit_record(struct connection_step *step,
                         const struct client_record *r)
{
    size_t kept = 0;

    if (!begin(step, r) ||
        (r->channel.len > 0 && !meets(step->filter, r->channel))) {
        return;
    }
    for (const struct connection_subscription *s = r->subscriptions; s != NULL;
         s = s->next) {
        struct bytes rest = s->pattern;
        struct bytes pattern;

        for (; bytes_split(&rest, ' ', &pattern); kept++) {
            consider(step, s, pattern);
        }
    }
    if (r->kind < CLIENT_RECORD_REFUSED) {
        step->item.lost = r->count - kept;
        step->item.omitted += step->item.lost;
    }
    finish(step);
}

/* Visit the one below `left`. False: the phase has no more. */
static bool advance(struct connection_step *step,
                    enum client_record_kind kind,
                    uint64_t *left)
{
    const struct client_record *r;

    if (*left == 0) {
        return false;
    }
    step->cost++;
    step->position = (*left - 1) * KINDS + kind;
    if (kind == CLIENT_RECORD_OPEN) {
        const struct client *c = step->shard->clients.slots[--*left];

        if (c != NULL && c->listed) {
            visit_client(step, c);
        }
        return true;
    }
    r = client_record_at(step->shard, kind, --*left);
    if (r != NULL) {
        visit_record(step, r);
    }
    return r != NULL;
}

/* An initializer would clear the views. */
static void init(struct connection_step *step,
                 struct shard *shard,
                 const struct connection_filter *filter,
                 connection_walk_visit *visit,
                 void *context)
{
    step->shard = shard;
    step->filter = filter;
    step->visit = visit;
    step->context = context;
    step->cost = 0;
    step->room = filter->subscriptions_max > 0
                     ? filter->subscriptions_max
                     : CONNECTION_RECORD_SUBSCRIPTIONS_MAX;
}

size_t connection_walk_one(struct shard *shard,
                           uint64_t position,
                           const struct connection_filter *filter,
                           connection_walk_visit *visit,
                           void *context)
{
    uint64_t left = position / KINDS + 1;
    struct connection_step step;

    init(&step, shard, filter, visit, context);
    (void)advance(&step, (enum client_record_kind)(position % KINDS), &left);
    return step.cost;
}

bool connection_walk_step(struct shard *shard,
                          struct connection_walk *walk,
                          const struct connection_filter *filter,
                          connection_walk_visit *visit,
                          void *context)
{
    struct connection_step step;

    init(&step, shard, filter, visit, context);
    while (walk->phase <= CLIENT_RECORD_OPEN &&
           step.cost < CONNECTION_WALK_STEP_COST) {
        enum client_record_kind kind =
            walk->phase == 0 ? CLIENT_RECORD_OPEN
                             : (enum client_record_kind)(walk->phase - 1);

        if (!walk->begun && (filter->kinds >> kind & 1) != 0) {
            walk->left = kind == CLIENT_RECORD_OPEN
                             ? shard->clients.slot_count
                             : client_record_end(shard, kind);
        }
        walk->begun = true;
        if (!advance(&step, kind, &walk->left)) {
            *walk = (struct connection_walk){.phase = walk->phase + 1};
        }
    }
    return walk->phase > CLIENT_RECORD_OPEN;
}
