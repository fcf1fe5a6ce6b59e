/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a hub. */
#include "tests/lib/hub_check.h"

#include "base/check.h"
#include "cluster/hub/hub_state.h"
#include "tests/lib/issuer_set_check.h"
#include "tests/lib/link_check.h"
#include "tests/lib/membership_check.h"
#include "tests/lib/replication_check.h"

static void check_links(const struct hub *h)
{
    size_t count = 0;

    list_each(node, &h->links)
    {
        const struct hub_link *l = list_entry(node, struct hub_link, node);

        link_check(l->link);
        check(l->peer == NULL || hub_links_find(h, l->member) == l);
        count++;
    }
    check(count == h->link_count && count <= HUB_LINKS_MAX);
}

static void check_connects(const struct hub *h)
{
    check(h->connect_count <= MEMBERSHIP_MEMBERS_MAX);
    for (size_t i = 0; i < h->connect_count; i++) {
        const struct hub_connect *c = &h->connects[i];

        check(c->node > h->options.identity);
        check(c->wait_ms <= h->options.settings.connect_max_ms);
    }
}

void hub_check(const struct hub *h)
{
    membership_check(h->membership);
    replication_check(h->replication);
    check_links(h);
    check_connects(h);
    issuer_set_check(&h->issuers);
}
