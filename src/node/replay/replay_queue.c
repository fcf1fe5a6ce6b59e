/* SPDX-License-Identifier: Apache-2.0 */
/* Groups by what they want. */
#include "src/node/replay/replay_queue.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/inlining.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_state.h"

#include <stdlib.h>

#define USER_GROUPS 4
#define RETRY_MS 1000
#define RETRY_LATEST_MS 50
#define AHEAD_WAIT_MS 5000

/* A shared read passes so many places in about 0.1 s. */
#define NEAR_PLACES 65536

/* Filtered replays that are so far behind begin together at such intervals,
 * while more than so many readers of their topic are not live. */
#define GATHER_PLACES 256
#define GATHER_MS 250
#define GATHER_CROWD 64

/* A page is no longer than this, however large the send buffers may become. */
#define PAGE_BYTES_MAX ((uint64_t)256 << 10)

#define KEY_BYTES_MAX                                       \
    (sizeof(struct group_key) + 3 * sizeof(struct vector) + \
     SUBSCRIPTION_TOPICS_BYTES_MAX)

/* What a page depends on beside its channels and the cursor. */
struct group_key {
    struct replay_position position;
    uint64_t format;
    uint64_t bytes_max;
    uint64_t count_max;
    uint64_t until_end;
    uint64_t bounded;
    uint64_t allowed_place;
};

void replay_queue_init(struct replay_queue *queue, uint64_t seed)
{
    map_init(&queue->groups, seed);
    map_init(&queue->searches, seed);
    list_init(&queue->groups_due);
    list_init(&queue->groups_apart);
    list_init(&queue->walkless);
    heap_init(&queue->resting);
    buffer_init(&queue->key, KEY_BYTES_MAX);
}

/* The second term allows for the error of the count in a crowd. */
static void enqueue(struct replay_queue *queue, struct replay_group *group)
{
    bool over = share_held(&queue->shares, group->user) >
                USER_GROUPS + 2 * queue->groups.count / SHARE_SLOTS;

    if (over && queue->extra == NULL) {
        queue->extra = group;
    }
    list_push_back(over && queue->extra != group ? &queue->groups_apart
                                                 : &queue->groups_due,
                   &group->queue_node);
}

static void dequeue(struct replay_queue *queue, struct replay_group *group)
{
    list_remove(&group->queue_node);
    if (queue->extra == group) {
        struct list *next = list_pop_front(&queue->groups_apart);

        queue->extra = NULL;
        if (next != NULL) {
            queue->extra = list_entry(next, struct replay_group, queue_node);
            list_push_back(&queue->groups_due, next);
        }
    }
}

static void move_group(struct replay_group *group, struct map *map)
{
    if (group->map != NULL) {
        map_remove(group->map, &group->node);
    }
    group->map = map;
    if (map != NULL) {
        map_insert(map, &group->node, group->node.key);
    }
}

static void free_group(struct replay_queue *queue, struct replay_group *group)
{
    check(list_empty(&group->members));
    dequeue(queue, group);
    share_release(&queue->shares, group->user, 1);
    move_group(group, NULL);
    free(group);
}

void replay_queue_done(struct replay_queue *queue)
{
    check(list_empty(&queue->walkless) && queue->resting.count == 0);
    heap_done(&queue->resting);
    while (!list_empty(&queue->groups_due)) {
        free_group(queue,
                   list_entry(queue->groups_due.next,
                              struct replay_group,
                              queue_node));
    }
    map_done(&queue->groups);
    map_done(&queue->searches);
    buffer_done(&queue->key);
}

uint64_t replay_queue_distance(const struct replay *replay)
{
    uint64_t place = replay->subscription->client->shard->fanout->place;

    return place - smaller(larger(replay->position.place, 1) - 1, place);
}

void replay_queue_room(const struct replay *replay,
                       uint64_t *ret_bytes,
                       uint64_t *ret_count)
{
    const struct subscription *s = replay->subscription;
    uint64_t bytes_max =
        s->client->shard->options.rules.limits->send_buffer_max;

    *ret_bytes = bytes_max < PAGE_BYTES_MAX ? bytes_max : PAGE_BYTES_MAX;
    *ret_count = UINT64_MAX;
    if (s->format->room != NULL) {
        s->format->room(s->client, ret_bytes, ret_count);
    }
}

/* Whether it can take the pages of a shared group. For a cursor that is ahead,
 * the read would hide other duplicates. Most searches end with their first
 * page. */
static bool shares(const struct replay *replay)
{
    const struct subscription *s = replay->subscription;

    if (subscription_filter(s) == NULL || !s->format->live || replay->alone ||
        replay->position.hides_past || replay->ahead ||
        replay->allowed_place != 0) {
        return false;
    }
    if (replay_is_searching(replay)) {
        return !s->restricted && replay->position.back.filtered > 0;
    }
    return !(s->scope != NULL &&
             scope_check_pending(s->scope, replay->at, 0)) &&
           !replay_queue_is_ahead(replay);
}

/* Whether a shared group could keep it for seconds. */
static bool is_long(const struct replay *replay)
{
    return replay_is_searching(replay) ||
           replay_queue_distance(replay) >= NEAR_PLACES;
}

/* Members wait for the one that is furthest behind, so their distances from the
 * present may differ only by a factor of eight, unless all are short. The key
 * begins with a number that no mode has. */
static struct bytes shared_key_of(struct replay_queue *queue,
                                  const struct replay *replay)
{
    const struct subscription *s = replay->subscription;
    uint64_t far = replay_queue_distance(replay) / NEAR_PLACES;

    buffer_clear(&queue->key);
    buffer_u64(&queue->key, UINT64_MAX - replay->position.mode);
    buffer_u64(&queue->key, (uint64_t)__builtin_clzll(2 * far + 1) / 3);
    buffer_u64(&queue->key, (uintptr_t)s->scope);
    for (size_t i = 0; i < s->link_count; i++) {
        buffer_u64(&queue->key, (uintptr_t)s->links[i].topic);
    }
    return buffer_view(&queue->key);
}

static struct bytes key_of(struct replay_queue *queue,
                           const struct replay *replay)
{
    struct group_key key = {
        .position = replay->position,
        .format = (uintptr_t)replay->subscription->format,
        .until_end = replay->subscription->until_end,
        .bounded = replay->before != NULL,
        .allowed_place = replay->allowed_place,
    };

    /* Readers of one channel share a page although their waits differ. */
    if (key.position.mode == REPLAY_MODE_FORWARD &&
        replay_wait_covers(key.position.wait, key.position.place) &&
        subscription_channel(replay->subscription).len > 0) {
        key.position.wait = (struct replay_wait){.from = 1};
    }
    replay_queue_room(replay, &key.bytes_max, &key.count_max);
    buffer_clear(&queue->key);
    buffer_append(&queue->key, bytes_of(&key, sizeof(key)));
    buffer_append(&queue->key, bytes_of(replay->at, vector_bytes(replay->at)));
    buffer_append(&queue->key,
                  bytes_of(replay->snapshot, vector_bytes(replay->snapshot)));
    if (replay->before != NULL) {
        buffer_append(&queue->key,
                      bytes_of(replay->before, vector_bytes(replay->before)));
    }
    subscription_print_topics(replay->subscription, &queue->key);
    check(!queue->key.overflowed);
    return buffer_view(&queue->key);
}

static struct replay_group *new_group(struct replay_queue *queue,
                                      struct bytes key,
                                      uint32_t user)
{
    struct replay_group *group = alloc_raw(sizeof(*group) + key.len);

    *group = (struct replay_group){.map = &queue->groups, .user = user};
    memcpy(group->key, key.data, key.len);
    list_init(&group->members);
    share_add(&queue->shares, user, 1);
    enqueue(queue, group);
    map_insert(&queue->groups, &group->node, bytes_of(group->key, key.len));
    return group;
}

/* A client's first replay takes its turn, unless it can be detached. Any other
 * joins a group only if it can be detached. Returns whether it was. */
static bool join(struct replay_queue *queue, struct replay *replay, bool first)
{
    bool shared = shares(replay);
    bool detaches = shared && is_long(replay);
    struct replay_group *group;
    struct map_node *node;
    struct bytes key;

    if (!first && !detaches) {
        return false;
    }
    key = shared ? shared_key_of(queue, replay) : key_of(queue, replay);
    node = map_find(&queue->groups, key);
    detaches = detaches && (node != NULL || map_find(&queue->searches, key));
    if (!first && !detaches) {
        return false;
    }
    group = node != NULL
                ? map_entry(node, struct replay_group, node)
                : new_group(queue, key, replay->subscription->client->user);
    group->shared = shared;
    group->searches = shared && replay_is_searching(replay);
    list_push_back(&group->members, &replay->wait_node);
    replay->awaits = REPLAY_AWAITS_PAGE;
    if (detaches) {
        list_remove(&replay->node);
    }
    return detaches;
}

void replay_queue_leave_group(struct replay *replay)
{
    list_remove(&replay->wait_node);
    if (list_empty(&replay->node)) {
        list_push_back(&replay->subscription->client->replays, &replay->node);
    }
    replay->awaits = REPLAY_AWAITS_TURN;
}

void replay_queue_regroup(struct replay *replay)
{
    if (replay->awaits == REPLAY_AWAITS_PAGE) {
        replay_queue_leave_group(replay);
        replay_queue_offer(replay->subscription->client);
    }
}

void replay_queue_stay(struct replay *replay, struct replay_group *group)
{
    struct client *c = replay->subscription->client;

    if (replay->awaits != REPLAY_AWAITS_PAGE &&
        replay->awaits != REPLAY_AWAITS_TURN) {
        return;
    }
    if ((!is_long(replay) && c->replays.next != &replay->node) ||
        !shares(replay) ||
        !bytes_equal(shared_key_of(&c->shard->replays->queue, replay),
                     group->node.key)) {
        replay_queue_regroup(replay);
        return;
    }
    if (replay->awaits == REPLAY_AWAITS_TURN) {
        list_push_back(&group->members, &replay->wait_node);
        replay->awaits = REPLAY_AWAITS_PAGE;
    }
    if (is_long(replay) && !list_empty(&replay->node)) {
        list_remove(&replay->node);
        replay_queue_offer(c);
    }
}

void replay_queue_leave(struct replay *replay)
{
    struct shard *shard = replay->subscription->client->shard;

    list_remove(&replay->node);
    list_remove(&replay->wait_node);
    heap_remove(&shard->replays->queue.resting, &replay->rest);
    replay->awaits = REPLAY_AWAITS_NOTHING;
}

void replay_queue_check(const struct replay *r)
{
    const struct subscription *s = r->subscription;
    bool page = r->awaits == REPLAY_AWAITS_PAGE;

    check(r->awaits != REPLAY_AWAITS_NOTHING);
    check(page || list_empty(&r->node) != (r->awaits == REPLAY_AWAITS_TURN));
    check(list_empty(&r->wait_node) !=
          (page || r->awaits == REPLAY_AWAITS_WALK));
    check((r->rest.slot != HEAP_NO_SLOT) == (r->awaits == REPLAY_AWAITS_REST));
    check(!s->suspended || r->allowed_place != 0 || list_empty(&r->node));
    check(r->awaits != REPLAY_AWAITS_PERMISSION || s->suspended);
}

static INLINE_NEVER void join_groups(struct client *client)
{
    list_each_safe(node, &client->replays)
    {
        struct replay *replay = list_entry(node, struct replay, node);
        bool first = node == client->replays.next;

        if (replay->awaits == REPLAY_AWAITS_TURN &&
            !join(&client->shard->replays->queue, replay, first) && !first) {
            return;
        }
    }
}

/* Every write ends here, so the test must be small enough to be inlined. */
void replay_queue_offer(struct client *client)
{
    if (!list_empty(&client->replays) && client_takes_page(client)) {
        join_groups(client);
    }
}

/* Where nothing is kept, what was there when it began is not for it, also where
 * its shard has yet to walk to it, and would give it as live: it waits for
 * that. */
static bool is_early(const struct replay *replay, uint64_t place)
{
    const struct replay_position *p = &replay->position;

    return !p->only_retained && p->since_place != REPLAY_SLOW &&
           p->since_place > place;
}

/* An event that `before` covers and that arrived later would be in no page. */
static bool lacks_before(const struct replay *replay, const struct fanout *f)
{
    return replay->before != NULL && !scope_covers(replay->subscription->scope,
                                                   &f->vector,
                                                   replay->before);
}

bool replay_queue_is_ahead(const struct replay *replay)
{
    const struct subscription *s = replay->subscription;
    struct vector known;

    vector_copy(&known, replay->at);
    vector_merge(&known, replay->snapshot);
    return !scope_covers(s->scope, &s->client->shard->fanout->vector, &known);
}

/* A reader of values that comes from a node which is further ahead may have
 * newer ones than this node. It is reset if the wait is in vain. */
static bool lacks_values(const struct replay *replay, struct moment now)
{
    return replay->position.latest.from_cursor &&
           now.mono_ms < replay->began_ms + AHEAD_WAIT_MS &&
           replay_queue_is_ahead(replay);
}

void replay_queue_wait(struct replay *replay)
{
    struct shard *shard = replay->subscription->client->shard;
    struct replay_queue *queue = &shard->replays->queue;

    replay->awaits = REPLAY_AWAITS_WALK;
    list_push_back(&queue->walkless, &replay->wait_node);
    if (replay->subscription->latest && !queue->polls) {
        queue->polls = true;
        queue->retry_ms = shard->now.mono_ms + RETRY_LATEST_MS;
    }
}

void replay_queue_rest(struct replay *replay, uint64_t until_ms)
{
    struct shard *shard = replay->subscription->client->shard;

    check(replay->awaits == REPLAY_AWAITS_NOTHING);
    replay->awaits = REPLAY_AWAITS_REST;
    replay->served = false;
    heap_insert(&shard->replays->queue.resting, &replay->rest, until_ms);
}

void replay_queue_turn(struct replay *replay)
{
    struct list *turns = &replay->subscription->client->replays;
    struct list *next = turns;

    if (replay->subscription->suspended && replay->allowed_place == 0) {
        replay->awaits = REPLAY_AWAITS_PERMISSION;
        return;
    }
    replay->awaits = REPLAY_AWAITS_TURN;
    if (replay_is_searching(replay) && replay->position.back.filtered == 0 &&
        !list_empty(turns)) {
        const struct replay *first =
            list_entry(turns->next, struct replay, node);

        next = first->awaits == REPLAY_AWAITS_PAGE ? turns->next->next
                                                   : turns->next;
    }
    list_push_back(next, &replay->node);
}

void replay_queue_allow(struct replay *replay, uint64_t place)
{
    replay->allowed_place =
        replay->subscription->suspended == SUSPEND_RECHECK ? place : 0;
    if (replay->awaits != REPLAY_AWAITS_WALK &&
        replay->awaits != REPLAY_AWAITS_REST) {
        replay_queue_leave(replay);
        replay_queue_turn(replay);
        replay_queue_offer(replay->subscription->client);
    }
}

void replay_queue_add(struct replay *replay)
{
    struct client *client = replay->subscription->client;

    if (is_early(replay, client->shard->fanout->place) ||
        lacks_before(replay, client->shard->fanout) ||
        lacks_values(replay, client->shard->now)) {
        replay_queue_wait(replay);
    } else {
        replay_queue_turn(replay);
    }
    replay_queue_offer(client);
}

/* In a storm, a shared group would otherwise begin in every turn, and each
 * would read the same events. */
void replay_queue_begin(struct replay *replay)
{
    const struct topic *topic = replay->subscription->links[0].topic;
    uint64_t now_ms = replay->subscription->client->shard->now.mono_ms;

    if (topic->count - topic->live_count > GATHER_CROWD && shares(replay) &&
        replay_queue_distance(replay) > GATHER_PLACES) {
        replay_queue_rest(replay, now_ms - now_ms % GATHER_MS + GATHER_MS);
    } else {
        replay_queue_add(replay);
    }
}

void replay_queue_walked(struct shard *shard)
{
    struct list waited;
    struct list *node;

    list_init(&waited);
    shard->replays->queue.polls = false;
    list_splice_back(&waited, &shard->replays->queue.walkless);
    while ((node = list_pop_front(&waited)) != NULL) {
        replay_queue_add(list_entry(node, struct replay, wait_node));
    }
}

uint64_t replay_queue_due_ms(const struct shard *shard)
{
    const struct replay_queue *queue = &shard->replays->queue;
    uint64_t ms = list_empty(&queue->walkless) ? MOMENT_NEVER : queue->retry_ms;

    return queue->resting.count > 0
               ? smaller(ms, heap_first(&queue->resting)->due)
               : ms;
}

void replay_queue_tick(struct shard *shard)
{
    struct replay_queue *queue = &shard->replays->queue;

    if (!list_empty(&queue->walkless) &&
        shard->now.mono_ms >= queue->retry_ms) {
        queue->retry_ms = shard->now.mono_ms + RETRY_MS;
        replay_queue_walked(shard);
    }
    for (size_t left = shard_visits_max(shard); left > 0; left--) {
        struct heap_node *first = heap_first(&queue->resting);

        if (first == NULL || first->due > shard->now.mono_ms) {
            return;
        }
        heap_remove(&queue->resting, first);
        replay_queue_add(list_entry(first, struct replay, rest));
    }
}

/* Others are left out: they leave, or have output again and are offered a page
 * when that is out. */
struct replay *replay_queue_member(struct replay_group *group)
{
    while (!list_empty(&group->members)) {
        struct list *node = group->members.next;
        struct replay *replay = list_entry(node, struct replay, wait_node);

        if (client_takes_page(replay->subscription->client)) {
            return replay;
        }
        replay_queue_leave_group(replay);
    }
    return NULL;
}

/* A search sends nothing until it ends, so a new group of searches loses little
 * by giving its turns to the one before it. Its members gather meanwhile. */
struct replay_group *replay_queue_next(struct replay_queue *queue)
{
    while (!list_empty(&queue->groups_due)) {
        struct replay_group *group =
            list_entry(queue->groups_due.next, struct replay_group, queue_node);
        struct map_node *begun =
            group->searches ? map_find(&queue->searches, group->node.key)
                            : NULL;

        if (begun != NULL && begun != &group->node) {
            replay_queue_served(queue, group);
            group = map_entry(begun, struct replay_group, node);
        }
        if (replay_queue_member(group) != NULL) {
            if (group->shared) {
                move_group(group, group->searches ? &queue->searches : NULL);
            }
            return group;
        }
        free_group(queue, group);
    }
    return NULL;
}

void replay_queue_served(struct replay_queue *queue, struct replay_group *group)
{
    if (list_empty(&group->members)) {
        free_group(queue, group);
    } else {
        dequeue(queue, group);
        enqueue(queue, group);
    }
}
