/* SPDX-License-Identifier: Apache-2.0 */
/* News of a registry and of a roster: heard twice, it is what it was once. */
#include "base/check.h"
#include "base/guard.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct registry *registry = registry_new(8, (struct guard){0});
    struct roster *roster = roster_new(1, 1, (struct guard){0});
    struct bytes news = bytes_of(data, size);
    int rc = registry_merge(registry, news);
    uint64_t edition = registry_edition(registry);
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    size_t count = 0;

    check(registry_merge(registry, news) == rc);
    check(registry_edition(registry) == edition);
    while (registry_next(registry, "", name)) {
        count++;
    }
    check(count == registry_count(registry, ""));
    for (int i = 0; i < 2; i++) {
        roster_linked(roster, 16);
        (void)roster_merge(roster, 16, news);
    }
    registry_free(registry);
    roster_free(roster);
    return 0;
}
