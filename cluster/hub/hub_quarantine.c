/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose data directory may be another cluster's shares nothing until it
 * knows. Its datagrams list no members, so its peers do not add it, and it
 * ignores theirs. The peers need not know of this, and may run any release.
 *
 * The directory belongs here if a peer knows any node that it knows, as a
 * member or as an origin. It may also join a peer that has never had an event.
 * A peer's origins are in its HELLO, which the node reads over a trial link.
 *
 * Nodes can start apart and link later, so a cluster has no ID besides its
 * secret. A data directory records a key that is derived from the secret. The
 * quarantine begins if that key differs, or if it is missing and no listed
 * member has the node's address. A node that does not belong exits, but a
 * former single node does so only if it has taken a member's address. */
#include "base/event/event.h"
#include "cluster/hub/hub_state.h"

static bool is_of_node(const struct vector_entry *e)
{
    return e->origin != VECTOR_FLOOR && !event_is_engine(e->sequence);
}

static bool knows(const struct hub *h, uint64_t node)
{
    bool found = membership_find(h->membership, node) != NULL;
    struct vector have;

    h->options.replication.have(h->options.replication.context, &have);
    for (size_t i = 0; i < have.count; i++) {
        found |= is_of_node(&have.entries[i]) &&
                 event_same_node(have.entries[i].origin, node);
    }
    return found;
}

bool hub_quarantine_holds(const struct hub *h)
{
    return h->options.directory != HUB_DIRECTORY_OWN;
}

void hub_quarantine_strip(struct hub *h)
{
    struct gossip message;

    if (hub_quarantine_holds(h) &&
        gossip_read(buffer_view(&h->plain), &message) == 0) {
        message.member_count = 0;
        buffer_clear(&h->plain);
        gossip_write(&message, &h->plain);
    }
}

bool hub_quarantine_datagram(struct hub *h, struct gossip_address source)
{
    struct hub_quarantine *q = &h->quarantine;
    struct gossip message;
    bool related;

    if (!hub_quarantine_holds(h)) {
        return true;
    }
    if (q->foreign || gossip_read(buffer_view(&h->plain), &message) != 0 ||
        message.from == h->options.identity) {
        return false;
    }
    related = knows(h, message.from);
    q->replaces |=
        message.kind == GOSSIP_PING && message.target != h->options.identity;
    for (size_t i = 0; i < message.member_count; i++) {
        const struct gossip_member *m = &message.members[i];

        related |= knows(h, m->id);
        q->replaces |= m->state != GOSSIP_FORGOTTEN &&
                       gossip_address_equal(&m->address, &h->options.address);
        source = m->id == message.from ? m->address : source;
    }
    if (related) {
        h->options.directory = HUB_DIRECTORY_OWN;
    } else if (q->node == 0) {
        q->node = message.from;
        q->address = source;
        q->connect_due = true;
        buffer_clear(&q->datagram);
        buffer_append(&q->datagram, buffer_view(&h->plain));
    }
    return related;
}

static bool is_foreign(const struct hub *h, const struct vector *theirs)
{
    bool has_events = false;

    for (size_t i = 0; i < theirs->count; i++) {
        const struct vector_entry *e = &theirs->entries[i];

        if (is_of_node(e) && knows(h, event_origin_node(e->origin))) {
            return false;
        }
        has_events |= e->sequence != 0;
    }
    return has_events && (h->options.directory == HUB_DIRECTORY_CLUSTER ||
                          h->quarantine.replaces);
}

bool hub_quarantine_hello(struct hub *h,
                          uint64_t now_ms,
                          const struct hub_link *l,
                          const struct peer_hello *hello)
{
    struct hub_quarantine *q = &h->quarantine;

    if (!hub_quarantine_holds(h) || q->foreign) {
        return !l->trial && !q->foreign;
    }
    if (!l->trial) {
        if (knows(h, hello->node)) {
            h->options.directory = HUB_DIRECTORY_OWN;
        }
        return !hub_quarantine_holds(h);
    }
    q->foreign = is_foreign(h, &hello->have);
    if (q->foreign) {
        hub_events_note(
            h, &(struct hub_event){.kind = HUB_FOREIGN, .node = hello->node});
    } else {
        /* The peer's next datagram may be half a minute away. */
        const struct membership_input ignored = {
            .kind = MEMBERSHIP_INPUT_DATAGRAM,
            .datagram = {.bytes = buffer_view(&q->datagram),
                         .source = q->address}};

        h->options.directory = HUB_DIRECTORY_OWN;
        membership_step(h->membership, now_ms, &ignored);
    }
    return false;
}
