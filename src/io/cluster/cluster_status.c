/* SPDX-License-Identifier: Apache-2.0 */
/* One walk over the members fills all forms. */
#include "src/io/cluster/cluster_status.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "cluster/hub/hub.h"
#include "config.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/cluster/cluster_members.h"
#include "src/io/cluster/status_table.h"
#include "src/io/os/clock.h"
#include "src/io/os/issuer.h"
#include "src/io/os/logger.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

void cluster_status_init(struct cluster_status *s)
{
    check(pthread_mutex_init(&s->lock, NULL) == 0);
    check(gethostname(s->host, sizeof(s->host)) == 0);
    s->started = clock_now();
    buffer_init(&s->backlogs, CLUSTER_STATUS_BYTES_MAX);
    buffer_init(&s->links, CLUSTER_STATUS_BYTES_MAX);
    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_init(&s->forms[i], CLUSTER_STATUS_BYTES_MAX);
    }
}

void cluster_status_done(struct cluster_status *s)
{
    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_done(&s->forms[i]);
    }
    buffer_done(&s->backlogs);
    buffer_done(&s->links);
    pthread_mutex_destroy(&s->lock);
}

#define NODE_TEXT_BYTES 17

#define AWAITED_TEXT                                                          \
    "Publishes on this node take two syncs until node %016" PRIx64 ", which " \
    "may hold its last events, returns or is forgotten"

/* One member, as it is told. */
struct line {
    uint64_t node;
    bool self;
    const char *state;
    uint64_t since_ms;
    const char *address;
    const char *urls;
    struct hub_link_stat link; /* never open for ourselves */
    int64_t clock_ms; /* ahead of the cluster's clock; below 0: behind */
    bool clock_known;
    enum cluster_basis basis; /* of the next two */
    uint64_t behind_ms;       /* the age of the oldest event that it lacks */
    uint64_t behind_events;
    bool reachable;
};

/* The URLs stand in one text by spaces; they are printable ASCII. */
static void write_urls(struct buffer *out, const char *urls)
{
    struct bytes rest = bytes_text(urls);
    struct bytes url;

    while (bytes_split(&rest, ' ', &url)) {
        if (url.len > 0) {
            json_edit_item_string(out, url);
        }
    }
}

static const char *const basis_names[] = {
    [CLUSTER_BASIS_LINK] = "link",
    [CLUSTER_BASIS_LAST_LINK] = "last_link",
    [CLUSTER_BASIS_START] = "start",
};

static void write_json(struct buffer *out, const struct line *l)
{
    buffer_printf(out,
                  "{\"node\":\"%016" PRIx64 "\",\"self\":%s,\"state\":\"%s\","
                  "\"since_ms\":%" PRIu64 ",\"address\":\"%s\",\"urls\":[",
                  l->node,
                  l->self ? "true" : "false",
                  l->state,
                  l->since_ms,
                  l->address);
    write_urls(out, l->urls);
    buffer_text(out, "]");
    if (!l->self) {
        buffer_printf(out,
                      ",\"link\":\"%s\",\"lag_ms\":%" PRIu64
                      ",\"inflight_bytes\":%zu",
                      l->link.open ? "open" : "none",
                      l->link.lag_ms,
                      l->link.inflight_bytes);
        json_edit_flag(out, "late", l->link.late);
        json_edit_flag(out, "unfit", l->link.unfit);
        json_edit_flag(out, "disk_slow", l->link.disk_slow);
        json_edit_flag(out, "disk_failed", l->link.disk_failed);
    }
    if (l->basis != CLUSTER_BASIS_NONE) {
        json_edit_number(out, "behind_ms", l->behind_ms);
        json_edit_number(out, "behind_events", l->behind_events);
        json_edit_text(out, "behind_basis", basis_names[l->basis]);
    }
    if (l->clock_known) {
        buffer_printf(out, ",\"clock_ms\":%" PRId64, l->clock_ms);
    }
    buffer_text(out, "}");
}

/* An event from a clock that is ahead has no age yet, but it is lacking. */
static void set_behind(struct line *l,
                       const struct cluster_lag *found,
                       struct moment now)
{
    const struct log_lag *lag = &found->lag;

    l->basis = found->basis;
    l->behind_events = lag->count;
    if (lag->place != 0) {
        l->behind_ms =
            now.wall_ms > lag->since_ms ? now.wall_ms - lag->since_ms : 1;
    }
}

/* `states` has the number of members in each state. */
static void write_states(struct buffer *out, const size_t *states)
{
    metrics_family(out, METRICS_TOLD_cluster_members);
    for (enum gossip_state i = GOSSIP_ALIVE; i <= GOSSIP_FORGOTTEN; i++) {
        metrics_sample(out,
                       METRICS_TOLD_cluster_members,
                       "state",
                       gossip_state_name(i),
                       states[i]);
    }
}

static void begin(struct cluster_status *s, uint64_t self)
{
    struct buffer *json = &s->forms[SHARD_CLUSTER_JSON];

    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_clear(&s->forms[i]);
    }
    buffer_printf(json, "{\"node\":\"%016" PRIx64 "\"", self);
    json_edit_text(json, "host", s->host);
    json_edit_text(json, "version", PACKAGE_VERSION);
    json_edit_number(json, "started_ms", s->started.wall_ms);
    s->members.peer_count = 0;
    s->members.partitions.count = 0;
    status_table_heading(&s->forms[SHARD_CLUSTER_TEXT]);
    buffer_text(&s->forms[SHARD_CLUSTER_TEXT], "\n");
    buffer_text(&s->forms[SHARD_CLUSTER_URLS], "{\"urls\":[");
    metrics_family(&s->forms[SHARD_CLUSTER_METRICS],
                   METRICS_TOLD_cluster_peer_behind_ms);
    buffer_clear(&s->backlogs);
    metrics_family(&s->backlogs, METRICS_TOLD_cluster_peer_behind_events);
    buffer_clear(&s->links);
    metrics_family(&s->links, METRICS_TOLD_cluster_member_linked);
}

/* Whose API keys are believed stands behind the members. */
static void end(struct cluster_status *s,
                const struct issuer_set *issuers,
                const size_t *states)
{
    CLEANUP(buffer_done) struct buffer keys;
    struct buffer *json = &s->forms[SHARD_CLUSTER_JSON];

    buffer_init(&keys, ISSUER_SET_BELIEVED_MAX * ISSUER_SET_KEY_BYTES);
    issuer_set_believed(issuers, &keys);
    s->issuer_count = keys.len / ISSUER_SET_KEY_BYTES;
    s->live_count = states[GOSSIP_ALIVE] + states[GOSSIP_SUSPECT];
    buffer_text(json, "],\"issuers\":[");
    for (size_t at = 0; at < keys.len; at += ISSUER_SET_KEY_BYTES) {
        char key[ISSUER_PUBLIC_TEXT_BYTES];

        issuer_print(keys.data + at, key);
        buffer_printf(json, "%s\"%s\"", at > 0 ? "," : "", key);
        buffer_printf(&s->forms[SHARD_CLUSTER_TEXT], "issuer  %s\n", key);
    }
    buffer_text(json, "]}");
    buffer_text(&s->forms[SHARD_CLUSTER_URLS], "]}");
    buffer_append(&s->forms[SHARD_CLUSTER_METRICS], buffer_view(&s->backlogs));
    buffer_append(&s->forms[SHARD_CLUSTER_METRICS], buffer_view(&s->links));
    write_states(&s->forms[SHARD_CLUSTER_METRICS], states);
}

static void write_behind(struct cluster_status *s, const struct line *l)
{
    char node[NODE_TEXT_BYTES];

    if (l->basis != CLUSTER_BASIS_NONE) {
        (void)snprintf(node, sizeof(node), "%016" PRIx64, l->node);
        metrics_sample(&s->forms[SHARD_CLUSTER_METRICS],
                       METRICS_TOLD_cluster_peer_behind_ms,
                       "node",
                       node,
                       l->behind_ms);
        metrics_sample(&s->backlogs,
                       METRICS_TOLD_cluster_peer_behind_events,
                       "node",
                       node,
                       l->behind_events);
    }
}

/* With its own ID, a rule can tell whether a node that its peers miss runs. */
static void write_link(struct cluster_status *s, const struct line *l)
{
    char labels[CLUSTER_ADDRESS_TEXT_BYTES + 96];

    (void)snprintf(labels,
                   sizeof(labels),
                   "node=\"%016" PRIx64 "\",address=\"%s\",state=\"%s\"%s",
                   l->node,
                   l->address[0] != '\0' ? l->address : "none",
                   l->self ? "self" : l->state,
                   l->link.disk_failed ? ",cause=\"disk\"" : "");
    metrics_labeled(&s->links,
                    METRICS_TOLD_cluster_member_linked,
                    labels,
                    l->link.open || l->self);
}

static void add(struct cluster_status *s, const struct line *l)
{
    struct buffer *json = &s->forms[SHARD_CLUSTER_JSON];
    struct buffer *text = &s->forms[SHARD_CLUSTER_TEXT];
    size_t start;

    json_edit_next(json);
    start = json->len;
    write_json(json, l);
    status_table_row(bytes_from(buffer_view(json), start), text);
    buffer_text(text, "\n");
    write_behind(s, l);
    write_link(s, l);
    if (l->reachable) {
        write_urls(&s->forms[SHARD_CLUSTER_URLS], l->urls);
    }
    if (l->self) {
        s->members.self = l->node;
    } else if (l->link.open && !l->link.unfit &&
               s->members.peer_count < SOURCE_RANK_PEERS_MAX) {
        s->members.peers[s->members.peer_count++] = l->node;
    }
}

static void add_partitions(struct vector *all, const struct vector *have)
{
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];

        if (event_is_engine(e->sequence)) {
            (void)vector_raise(all, e->origin, e->sequence);
        }
    }
}

/* The log gets each member once, for as long as any is awaited. */
static void write_awaited(struct cluster_status *s, const struct hub *hub)
{
    uint64_t node;

    s->awaited.count = hub_awaited(hub, 0) != 0 ? s->awaited.count : 0;
    for (size_t i = 0; (node = hub_awaited(hub, i)) != 0; i++) {
        buffer_printf(&s->forms[SHARD_CLUSTER_TEXT], AWAITED_TEXT ".\n", node);
        if (!vector_knows(&s->awaited, node)) {
            (void)vector_set(&s->awaited, node, 1);
            logger_line(LOGGER_CLUSTER_TWO_SYNCS,
                        "node=%016" PRIx64 " reason=\"" AWAITED_TEXT "\"",
                        node,
                        node);
        }
    }
}

void cluster_status_write(struct cluster_status *s,
                          const struct hub *hub,
                          struct cluster_members *lags)
{
    struct moment now = clock_system();
    const struct membership *members = hub_membership(hub);
    uint64_t self = hub_identity(hub);
    const struct gossip_member *m;
    size_t states[GOSSIP_FORGOTTEN + 1] = {0};

    cluster_members_measure(lags, hub);
    pthread_mutex_lock(&s->lock);
    begin(s, self);
    buffer_printf(&s->forms[SHARD_CLUSTER_JSON],
                  ",\"size\":%zu,\"reachable\":%zu,"
                  "\"clock_is_wrong\":%s,\"members\":[",
                  membership_size(members),
                  membership_reachable(members),
                  hub_clock_is_wrong(hub) ? "true" : "false");
    for (size_t i = 0; (m = membership_at(members, i)) != NULL; i++) {
        char address[CLUSTER_ADDRESS_TEXT_BYTES];
        struct line line = {.node = m->id,
                            .self = m->id == self,
                            .state = gossip_state_name(m->state),
                            .address = address,
                            .urls = m->urls};

        cluster_address_print(&m->address, address);
        hub_link_stat(hub, m->id, &line.link);
        line.since_ms = now.mono_ms - membership_since_ms(members, i);
        set_behind(&line, &lags->lags[i], now);
        line.clock_known = hub_clock(hub, now, m->id, &line.clock_ms);
        line.reachable = m->state == GOSSIP_ALIVE || m->state == GOSSIP_SUSPECT;
        states[m->state]++;
        add_partitions(&s->members.partitions, &line.link.have);
        add(s, &line);
    }
    if (hub_clock_is_wrong(hub)) {
        buffer_text(&s->forms[SHARD_CLUSTER_TEXT],
                    "This node's clock differs too much from the other nodes. "
                    "It refuses publishes until the clock is corrected.\n");
    }
    write_awaited(s, hub);
    end(s, hub_issuers(hub), states);
    pthread_mutex_unlock(&s->lock);

    /* After a network cut, a peer is suspected long before its link closes. */
    s->has_all = states[GOSSIP_SUSPECT] == 0 && hub_values_complete(hub) &&
                 !hub_values_member_absent(hub);
}

void cluster_status_write_readiness(struct cluster_status *s,
                                    const struct hub *hub,
                                    unsigned copies,
                                    bool must_join)
{
    enum shard_readiness readiness = SHARD_READY;

    if (hub_version_isolates(hub, copies)) {
        readiness = SHARD_INCOMPATIBLE;
    } else if (must_join && !hub_met(hub)) {
        readiness = SHARD_ALONE;
    } else if (hub_values_stale(hub)) {
        readiness = SHARD_STALE;
    }
    atomic_store(&s->readiness, readiness);
    atomic_store(&s->has_peers, membership_size(hub_membership(hub)) > 1);
}

void cluster_status_write_alone(struct cluster_status *s,
                                uint64_t identity,
                                const char *urls,
                                const struct issuer_set *issuers)
{
    const struct line line = {.node = identity,
                              .self = true,
                              .state = "alive",
                              .address = "",
                              .urls = urls,
                              .reachable = true};
    const size_t states[GOSSIP_FORGOTTEN + 1] = {[GOSSIP_ALIVE] = 1};

    pthread_mutex_lock(&s->lock);
    begin(s, identity);
    buffer_text(&s->forms[SHARD_CLUSTER_JSON],
                ",\"size\":1,\"reachable\":1,\"members\":[");
    add(s, &line);
    end(s, issuers, states);
    pthread_mutex_unlock(&s->lock);
}

void cluster_status_copy(struct cluster_status *s,
                         enum shard_cluster_form form,
                         struct buffer *out)
{
    pthread_mutex_lock(&s->lock);
    buffer_append(out, buffer_view(&s->forms[form]));
    pthread_mutex_unlock(&s->lock);
    if (form == SHARD_CLUSTER_JSON &&
        bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        out->len--;
        json_edit_number(
            out, "uptime_ms", clock_now().mono_ms - s->started.mono_ms);
        buffer_text(out, "}");
    }
}

void cluster_status_members(struct cluster_status *s,
                            struct source_members *ret)
{
    pthread_mutex_lock(&s->lock);
    *ret = s->members;
    pthread_mutex_unlock(&s->lock);
    ret->joined = atomic_load(&s->readiness) != SHARD_ALONE;
}
