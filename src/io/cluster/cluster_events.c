/* SPDX-License-Identifier: Apache-2.0 */
/* Strangers can cause as many events as they like; those are told of as a
 * flood. */
#include "src/io/cluster/cluster_events.h"

#include "src/io/cluster/cluster_address.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"

static const char *end_text(enum link_end end)
{
    return end == LINK_OPEN ? "the connection was lost" : link_end_text(end);
}

static void tell_stranger(const struct hub_event *event)
{
    if (event->end == LINK_END_VERSION) {
        logger_flood(LOGGER_FLOOD_VERSION,
                     1,
                     "node=%016llx reason=\"%s\" action=\"run the same or "
                     "consecutive releases: upgrade a cluster before 0.21.0 to "
                     "0.21.0 first, or stop all nodes and upgrade them "
                     "together\"",
                     (unsigned long long)event->node,
                     end_text(event->end));
    } else {
        logger_flood(
            LOGGER_FLOOD_STRANGER, 1, "reason=\"%s\"", end_text(event->end));
    }
}

static void tell_full(enum membership_event_kind kind)
{
    logger_line(LOGGER_CLUSTER_FULL,
                "members=%zu reason=\"%s\"",
                membership_settings_default.members_max,
                kind == MEMBERSHIP_FULL
                    ? "a node tried to join, but the cluster has reached its "
                      "member limit"
                    : "the cluster has reached its member limit: this node "
                      "serves no clients until another node stops");
}

static void tell_member(const struct hub *hub, const struct hub_event *event)
{
    const struct gossip_member *m =
        membership_find(hub_membership(hub), event->node);
    char address[CLUSTER_ADDRESS_TEXT_BYTES] = "?";

    if (m != NULL) {
        cluster_address_print(&m->address, address);
    }
    logger_line(LOGGER_CLUSTER_MEMBER,
                "node=%016llx state=%s address=%s",
                (unsigned long long)event->node,
                membership_event_name(event->member),
                address);
}

static void tell_alone(const struct hub *hub, bool joins)
{
    const struct membership *members = hub_membership(hub);

    if (membership_reachable(members) == 1 &&
        (joins || membership_size(members) > 1)) {
        logger_line(LOGGER_CLUSTER_ALONE,
                    "members=%zu reason=\"no other node has responded\" "
                    "action=\"this node serves clients and keeps trying; check "
                    "cluster.join, the cluster secret and the network\"",
                    membership_size(members));
    }
}

void cluster_events_tell(const struct hub *hub,
                         const struct hub_event *event,
                         bool joins)
{
    switch (event->kind) {
    case HUB_MEMBER:
        if (event->member == MEMBERSHIP_FULL ||
            event->member == MEMBERSHIP_REFUSED) {
            tell_full(event->member);
        } else {
            tell_member(hub, event);
        }
        break;
    case HUB_LINKED:
        logger_line(LOGGER_CLUSTER_LINKED,
                    "node=%016llx",
                    (unsigned long long)event->node);
        break;
    case HUB_UNLINKED:
        logger_line(LOGGER_CLUSTER_UNLINKED,
                    "node=%016llx reason=\"%s\"",
                    (unsigned long long)event->node,
                    end_text(event->end));
        break;
    case HUB_STRANGER:
        tell_stranger(event);
        break;
    case HUB_DUPLICATE:
        logger_line(LOGGER_CLUSTER_DUPLICATE,
                    "reason=\"another node with the same node ID has been "
                    "running longer\" action=\"this node exits; give it its "
                    "own data directory\"");
        break;
    case HUB_NO_LINK:
        logger_line(
            LOGGER_CLUSTER_ALONE,
            "members=%zu reason=\"other nodes respond over UDP, but no link "
            "has opened\" action=\"this node is not ready and keeps trying; "
            "check TCP on the cluster port, and the load of the nodes\"",
            membership_size(hub_membership(hub)));
        break;
    case HUB_READY:
        tell_alone(hub, joins);
        break;
    case HUB_FOREIGN: /* the node exits with the reason */
    case HUB_HANDED_ON:
    case HUB_GONE:
    case HUB_SEEDS_WANTED:
        break;
    }
}

bool cluster_events_tell_reach(size_t reach, unsigned copies, bool enough)
{
    if (enough && reach < copies) {
        logger_line(LOGGER_CLUSTER_REFUSES,
                    "reach=%zu copies=%u reason=\"too few nodes are reachable "
                    "to store the required copies\"",
                    reach,
                    copies);
    } else if (!enough && reach >= copies) {
        logger_line(
            LOGGER_CLUSTER_ACCEPTS, "reach=%zu copies=%u", reach, copies);
    }
    return reach >= copies;
}

void cluster_events_tell_clock(bool is_wrong,
                               int64_t ahead_ms,
                               uint64_t apart_ms_max)
{
    if (is_wrong) {
        logger_line(LOGGER_CLUSTER_CLOCK,
                    "ahead_ms=%lld apart_ms_max=%llu reason=\"this node's "
                    "clock differs from the other nodes\" action=\"this node "
                    "refuses publishes; correct the clock and enable NTP\"",
                    (long long)ahead_ms,
                    (unsigned long long)apart_ms_max);
    } else {
        logger_line(
            LOGGER_CLUSTER_CLOCK_SET, "ahead_ms=%lld", (long long)ahead_ms);
    }
}
