/* SPDX-License-Identifier: Apache-2.0 */
/* A jump may be right: the monotonic clock stops while a machine is suspended.
 * So only readings from after the jump can contradict it. */
#include "src/io/cluster/cluster_clock.h"

#include "base/event/event.h"
#include "src/io/cluster/cluster_events.h"
#include "src/io/os/clock.h"

#include <stdlib.h>

#define CHECK_INTERVAL_MS 250

/* By then a link has delivered a reading, or has timed out. */
#define UNCHECKED_MS_MAX 12000

/* Readings vary, and the time that the node uses should not. */
#define DRIFT_MS_MAX 1000

#define WEEK_MS (INT64_C(7) * 24 * 3600 * 1000)

static bool is_unchecked(const struct cluster_clock *c)
{
    return c->state == CLUSTER_CLOCK_STARTING ||
           c->state == CLUSTER_CLOCK_JUMPED;
}

static int64_t ahead_of_trusted(const struct cluster_clock *c, struct moment m)
{
    return (int64_t)(m.wall_ms - c->trusted.wall_ms -
                     (m.mono_ms - c->trusted.mono_ms));
}

static void trust_system(struct cluster_clock *c, struct moment now)
{
    c->state = CLUSTER_CLOCK_TRUSTED;
    c->trusted = now;
}

static void trust_peer(struct cluster_clock *c, struct moment peer)
{
    c->state = CLUSTER_CLOCK_AHEAD;
    if (llabs(ahead_of_trusted(c, peer)) > DRIFT_MS_MAX) {
        c->trusted = peer;
    }
}

/* Whether the log has had events of nodes, and none after `wall_ms`. */
static bool log_ends_before(const struct hub *hub, uint64_t wall_ms)
{
    struct vector have;
    bool any = false;

    hub_have(hub, &have);
    for (size_t i = 0; i < have.count; i++) {
        uint64_t sequence = have.entries[i].sequence;

        if (sequence != 0 && !event_is_engine(sequence)) {
            if (event_sequence_ms(sequence) > wall_ms) {
                return false;
            }
            any = true;
        }
    }
    return any;
}

/* Half of the clocks are far behind ours. They are right if they agree with the
 * time that we had. A starting node has only its log to go by: a clock that is
 * a week slow would be behind the newest event. */
static bool wins_tie(const struct cluster_clock *c,
                     const struct hub *hub,
                     struct moment peer,
                     int64_t behind_ms)
{
    if (c->state == CLUSTER_CLOCK_STARTING) {
        return behind_ms > WEEK_MS &&
               log_ends_before(hub, peer.wall_ms + c->apart_ms_max);
    }
    return c->state != CLUSTER_CLOCK_TRUSTED &&
           llabs(ahead_of_trusted(c, peer)) <= (int64_t)c->apart_ms_max;
}

/* False: the peers' clocks decide nothing. */
static bool ask_peers(struct cluster_clock *c,
                      const struct hub *hub,
                      struct moment now)
{
    int64_t ahead_ms[HUB_LINKS_MAX];
    size_t count = hub_clock_readings(hub, now, c->since_ms, ahead_ms);
    size_t behind = 0;
    struct moment peer = now;

    while (behind < count && ahead_ms[behind] < -(int64_t)c->apart_ms_max) {
        behind++;
    }
    if (count == 0) {
        return false;
    }
    if (2 * behind <= count) {
        trust_system(c, now);
        return true;
    }
    peer.wall_ms += (uint64_t)ahead_ms[behind - 1];
    if (2 * behind == count + 1 &&
        !wins_tie(c, hub, peer, -ahead_ms[behind - 1])) {
        return false;
    }
    trust_peer(c, peer);
    return true;
}

static void follow_system(struct cluster_clock *c, struct moment now)
{
    if (c->state == CLUSTER_CLOCK_STARTING) {
        c->since_ms = c->since_ms != 0 ? c->since_ms : now.mono_ms;
    } else if (ahead_of_trusted(c, now) <= (int64_t)c->apart_ms_max) {
        trust_system(c, now);
    } else if (c->state == CLUSTER_CLOCK_TRUSTED) {
        c->state = CLUSTER_CLOCK_JUMPED;
        c->since_ms = now.mono_ms;
    }
}

static bool has_waited(const struct cluster_clock *c,
                       struct hub *hub,
                       struct moment now)
{
    return (is_unchecked(c) && now.mono_ms - c->since_ms >= UNCHECKED_MS_MAX) ||
           (c->state == CLUSTER_CLOCK_STARTING && hub_ready(hub, now));
}

bool cluster_clock_check(struct cluster_clock *c,
                         struct hub *hub,
                         struct moment now)
{
    if (c->apart_ms_max == 0) {
        return false;
    }
    follow_system(c, now);
    if (!is_unchecked(c) && now.mono_ms < c->due_ms) {
        return false;
    }
    c->due_ms = now.mono_ms + CHECK_INTERVAL_MS;
    if (!ask_peers(c, hub, now) &&
        (has_waited(c, hub, now) ||
         (c->state == CLUSTER_CLOCK_JUMPED && !hub_met(hub)))) {
        trust_system(c, now);
    }
    if (c->state != CLUSTER_CLOCK_STARTING) {
        clock_guard(c->trusted,
                    hub_met(hub) ? c->apart_ms_max : 0,
                    c->state == CLUSTER_CLOCK_AHEAD);
    }
    return is_unchecked(c);
}

int64_t cluster_clock_ahead_ms(const struct hub *hub)
{
    int64_t ahead_ms;

    (void)hub_clock(hub, clock_system(), hub_identity(hub), &ahead_ms);
    return ahead_ms;
}

uint64_t cluster_clock_spread_ms(const struct hub *hub)
{
    int64_t ahead_ms[HUB_LINKS_MAX] = {0};
    size_t count = hub_clock_readings(hub, clock_now(), 0, ahead_ms);
    int64_t last_ms = ahead_ms[count > 0 ? count - 1 : 0];

    return (uint64_t)((last_ms > 0 ? last_ms : 0) -
                      (ahead_ms[0] < 0 ? ahead_ms[0] : 0));
}

bool cluster_clock_tell(struct cluster_clock *c, const struct hub *hub)
{
    if (c->told_wrong == hub_clock_is_wrong(hub)) {
        return false;
    }
    c->told_wrong = !c->told_wrong;
    cluster_events_tell_clock(
        c->told_wrong, cluster_clock_ahead_ms(hub), c->apart_ms_max);
    return true;
}
