/* SPDX-License-Identifier: Apache-2.0 */
/* The check reads the member list from its file, because a starting node reads
 * its configuration before it has a hub. */
#include "src/io/cluster/cluster_latest.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/cluster/cluster_table.h"
#include "src/io/os/clock.h"

#include <inttypes.h>
#include <stdio.h>

#define PREFIX "latest/"

struct key {
    char text[REGISTRY_KEY_BYTES_MAX];
};

static struct key key_of(uint64_t node)
{
    struct key key;

    (void)snprintf(key.text, sizeof(key.text), PREFIX "%016" PRIx64, node);
    return key;
}

static bool is_noted(struct registry *r, uint64_t node)
{
    return registry_get(r, key_of(node).text, NULL) != 0;
}

void cluster_latest_note(struct registry *r, uint64_t node, bool honors)
{
    if (is_noted(r, node) != honors) {
        registry_put(
            r, clock_now().wall_ms, key_of(node).text, bytes_of("\1", honors));
    }
}

void cluster_latest_prune(struct registry *r, const struct membership *members)
{
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    uint64_t node;

    while (registry_next(r, PREFIX, name)) {
        if (text_hex_u64(bytes_text(name), &node) &&
            membership_find(members, node) == NULL) {
            registry_forget(r, key_of(node).text);
        }
    }
}

struct search {
    struct registry *registry;
    uint64_t node; /* the first that has no key; 0: none */
    char address[CLUSTER_ADDRESS_TEXT_BYTES];
};

static void find_older(void *context, const struct gossip_member *member)
{
    struct search *s = context;

    if (s->node == 0 && member->state != GOSSIP_FORGOTTEN &&
        !is_noted(s->registry, member->id)) {
        s->node = member->id;
        cluster_address_print(&member->address, s->address);
    }
}

int cluster_latest_check(struct registry *r,
                         const char *table_file,
                         struct why *why)
{
    CLEANUP(buffer_done) struct buffer table = {.cap = CLUSTER_TABLE_BYTES_MAX};
    struct search s = {.registry = r};
    int rc = cluster_table_read(table_file, &table, why);

    if (rc != 0) {
        return rc;
    }
    (void)gossip_table_read(buffer_view(&table), find_older, &s);
    return s.node == 0
               ? 0
               : why_set(why,
                         RC_UNSUPPORTED,
                         "the member %016" PRIx64 " at %s was last seen with a "
                         "release before 0.15.0, which cannot keep values; "
                         "upgrade every node before you set this, or remove a "
                         "member that is gone with 'weir cluster forget'",
                         s.node,
                         s.address);
}
