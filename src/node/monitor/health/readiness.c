/* SPDX-License-Identifier: Apache-2.0 */
/* Of several causes, the one that an operator must remove first is named. */
#include "src/node/monitor/health/readiness.h"

#include "src/node/client/shard_state.h"

struct readiness readiness_of(const struct shard *shard, bool publishes)
{
    const struct shard_options *o = &shard->options;
    enum shard_readiness readiness = o->cluster.readiness(o->cluster.context);
    struct fitness f = shard_fitness(shard);

    if (readiness == SHARD_INCOMPATIBLE) {
        return (struct readiness){
            "version",
            "This node cannot link with its peers, which run "
            "an incompatible release: see the manual's page on upgrading"};
    }
    if (readiness == SHARD_ALONE) {
        return (struct readiness){
            "alone",
            "This node is configured to join a cluster but "
            "has not reached any member yet"};
    }
    if (readiness == SHARD_STALE) {
        return (struct readiness){
            "stale",
            "This node may have values that the cluster has "
            "removed, and is comparing them with its peers"};
    }
    if (SHARD_METRIC(shard, javascript_missing) > 0) {
        return (struct readiness){
            "javascript",
            "A namespace has JavaScript handlers, which this "
            "node cannot run: install weir-js"};
    }
    if (f.disk && (publishes || f.gives_way)) {
        return (struct readiness){
            "disk",
            f.fault == FITNESS_DISK_FULL
                ? "This node cannot store publishes: its disk is full"
                : "This node cannot store publishes: its disk has stopped "
                  "responding, or is too slow"};
    }
    if (f.fault == FITNESS_BEHIND && (publishes || shard->isolated)) {
        return (struct readiness){
            "behind",
            "This node cannot show new events: it is behind its peers"};
    }
    if (publishes && f.fault == FITNESS_CLOCK) {
        return (struct readiness){
            "clock",
            "This node refuses publishes: its clock differs "
            "from the other nodes"};
    }
    if (publishes &&
        (f.fault == FITNESS_LINKS || SHARD_METRIC(shard, copies_in_reach) <
                                         SHARD_METRIC(shard, copies_needed))) {
        return (struct readiness){
            "copies",
            "This node refuses publishes: too few nodes are "
            "reachable to store the required copies"};
    }
    return (struct readiness){"ok", NULL};
}
