/* SPDX-License-Identifier: Apache-2.0 */
/* One walk over the members fills all forms. */
#include "src/io/cluster/cluster_status.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "cluster/hub/hub.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/os/issuer.h"

#include <inttypes.h>
#include <stdio.h>

void cluster_status_init(struct cluster_status *s)
{
    check(pthread_mutex_init(&s->lock, NULL) == 0);
    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_init(&s->forms[i], CLUSTER_STATUS_BYTES_MAX);
    }
}

void cluster_status_done(struct cluster_status *s)
{
    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_done(&s->forms[i]);
    }
    pthread_mutex_destroy(&s->lock);
}

#define MS_TEXT_BYTES 32
#define NODE_TEXT_BYTES 17

/* One member, as it is told. */
struct line {
    uint64_t node;
    bool self;
    const char *state;
    uint64_t since_ms;
    const char *address;
    const char *urls;
    bool open; /* its link; never of ourselves */
    uint64_t lag_ms;
    size_t inflight_bytes;
    int64_t clock_ms; /* ahead of the cluster's clock; below 0: behind */
    bool clock_known;
    uint64_t behind_ms; /* what it lacks of ours, in time */
    bool behind_known;
    bool reachable;
};

/* The URLs stand in one text by spaces; they are printable ASCII. */
static bool write_urls(struct buffer *out, const char *urls, bool any)
{
    struct bytes rest = bytes_text(urls);
    struct bytes url;

    while (bytes_split(&rest, ' ', &url)) {
        if (url.len > 0) {
            buffer_text(out, any ? ",\"" : "\"");
            buffer_append(out, url);
            buffer_text(out, "\"");
            any = true;
        }
    }
    return any;
}

static const char *link_text(const struct line *l)
{
    return l->open ? "open" : "none";
}

static void write_json(struct buffer *out, const struct line *l, bool first)
{
    buffer_printf(out,
                  "%s{\"node\":\"%016" PRIx64 "\",\"self\":%s,\"state\":\"%s\","
                  "\"since_ms\":%" PRIu64 ",\"address\":\"%s\",\"urls\":[",
                  first ? "" : ",",
                  l->node,
                  l->self ? "true" : "false",
                  l->state,
                  l->since_ms,
                  l->address);
    (void)write_urls(out, l->urls, false);
    buffer_text(out, "]");
    if (!l->self) {
        buffer_printf(out,
                      ",\"link\":\"%s\",\"lag_ms\":%" PRIu64
                      ",\"inflight_bytes\":%zu",
                      link_text(l),
                      l->lag_ms,
                      l->inflight_bytes);
        if (l->behind_known) {
            buffer_printf(out, ",\"behind_ms\":%" PRIu64, l->behind_ms);
        }
    }
    if (l->clock_known) {
        buffer_printf(out, ",\"clock_ms\":%" PRId64, l->clock_ms);
    }
    buffer_text(out, "}");
}

/* "12 ms", or `otherwise` when there is no such time. */
static void print_ms(bool known, uint64_t ms, const char *otherwise, char *ret)
{
    if (known) {
        (void)snprintf(ret, MS_TEXT_BYTES, "%" PRIu64 " ms", ms);
    } else {
        (void)snprintf(ret, MS_TEXT_BYTES, "%s", otherwise);
    }
}

static void write_text(struct buffer *out, const struct line *l)
{
    char lag[MS_TEXT_BYTES];
    char behind[MS_TEXT_BYTES];
    char clock[MS_TEXT_BYTES] = "?";

    print_ms(l->open, l->lag_ms, "-", lag);
    print_ms(l->behind_known, l->behind_ms, l->self ? "-" : "?", behind);
    if (l->clock_known) {
        (void)snprintf(clock, sizeof(clock), "%+" PRId64 " ms", l->clock_ms);
    }
    buffer_printf(out,
                  "%016" PRIx64 "  %-9s %7" PRIu64
                  " s  %-4s %9s  %10s  %12s  %s%s%s\n",
                  l->node,
                  l->state,
                  l->since_ms / 1000,
                  l->self ? "self" : link_text(l),
                  lag,
                  behind,
                  clock,
                  l->address,
                  l->urls[0] != '\0' ? "  " : "",
                  l->urls);
}

/* How much older the newest that `have` has is than ours, at most. False: of
 * some origin it has nothing, and so there is no time to tell. An engine's
 * sequences have no time, and are left out. */
static bool find_behind(const struct vector *ours,
                        const struct vector *have,
                        uint64_t *ret_ms)
{
    *ret_ms = 0;
    for (size_t i = 0; i < ours->count; i++) {
        const struct vector_entry *e = &ours->entries[i];
        uint64_t theirs = vector_get(have, e->origin);
        uint64_t apart;

        if (e->origin == VECTOR_FLOOR || event_is_engine(e->sequence) ||
            theirs >= e->sequence) {
            continue;
        }
        if (theirs == 0) {
            return false;
        }
        apart = event_sequence_ms(e->sequence) - event_sequence_ms(theirs);
        *ret_ms = apart > *ret_ms ? apart : *ret_ms;
    }
    return true;
}

/* How many members are in each state. */
struct states {
    size_t counts[GOSSIP_FORGOTTEN + 1];
};

static void write_states(struct buffer *out, const struct states *states)
{
    metrics_family(out, METRICS_TOLD_cluster_members);
    for (enum gossip_state i = GOSSIP_ALIVE; i <= GOSSIP_FORGOTTEN; i++) {
        metrics_sample(out,
                       METRICS_TOLD_cluster_members,
                       "state",
                       gossip_state_name(i),
                       states->counts[i]);
    }
}

static void begin(struct cluster_status *s)
{
    for (size_t i = 0; i < SHARD_CLUSTER_FORMS; i++) {
        buffer_clear(&s->forms[i]);
    }
    s->members.peer_count = 0;
    s->members.partitions.count = 0;
    buffer_text(&s->forms[SHARD_CLUSTER_TEXT],
                "node              state          for  link       lag  "
                "    behind         clock  address  urls\n");
    buffer_text(&s->forms[SHARD_CLUSTER_URLS], "{\"urls\":[");
    metrics_family(&s->forms[SHARD_CLUSTER_METRICS],
                   METRICS_TOLD_cluster_peer_behind_ms);
}

/* Whose API keys are believed stands behind the members. */
static void end(struct cluster_status *s,
                const struct issuer_set *issuers,
                const struct states *states)
{
    CLEANUP(buffer_done) struct buffer keys;
    struct buffer *json = &s->forms[SHARD_CLUSTER_JSON];

    buffer_init(&keys, ISSUER_SET_BELIEVED_MAX * ISSUER_SET_KEY_BYTES);
    issuer_set_believed(issuers, &keys);
    buffer_text(json, "],\"issuers\":[");
    for (size_t at = 0; at < keys.len; at += ISSUER_SET_KEY_BYTES) {
        char key[ISSUER_PUBLIC_TEXT_BYTES];

        issuer_print(keys.data + at, key);
        buffer_printf(json, "%s\"%s\"", at > 0 ? "," : "", key);
        buffer_printf(&s->forms[SHARD_CLUSTER_TEXT], "issuer  %s\n", key);
    }
    buffer_text(json, "]}");
    buffer_text(&s->forms[SHARD_CLUSTER_URLS], "]}");
    write_states(&s->forms[SHARD_CLUSTER_METRICS], states);
}

static void write_behind(struct buffer *out, const struct line *l)
{
    char node[NODE_TEXT_BYTES];

    if (l->behind_known) {
        (void)snprintf(node, sizeof(node), "%016" PRIx64, l->node);
        metrics_sample(out,
                       METRICS_TOLD_cluster_peer_behind_ms,
                       "node",
                       node,
                       l->behind_ms);
    }
}

static void add(struct cluster_status *s,
                const struct line *l,
                bool first,
                bool *any_url)
{
    write_json(&s->forms[SHARD_CLUSTER_JSON], l, first);
    write_text(&s->forms[SHARD_CLUSTER_TEXT], l);
    write_behind(&s->forms[SHARD_CLUSTER_METRICS], l);
    if (l->reachable) {
        *any_url = write_urls(&s->forms[SHARD_CLUSTER_URLS], l->urls, *any_url);
    }
    if (l->self) {
        s->members.self = l->node;
    } else if (l->open && s->members.peer_count < SOURCE_RANK_PEERS_MAX) {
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

void cluster_status_write(struct cluster_status *s,
                          const struct hub *hub,
                          struct moment now)
{
    const struct membership *members = hub_membership(hub);
    uint64_t self = hub_identity(hub);
    const struct gossip_member *m;
    struct states states = {{0}};
    struct vector ours;
    bool any_url = false;

    hub_have(hub, &ours);
    pthread_mutex_lock(&s->lock);
    begin(s);
    buffer_printf(&s->forms[SHARD_CLUSTER_JSON],
                  "{\"node\":\"%016" PRIx64 "\",\"size\":%zu,\"reachable\":%zu,"
                  "\"clock_is_wrong\":%s,\"members\":[",
                  self,
                  membership_size(members),
                  membership_reachable(members),
                  hub_clock_is_wrong(hub) ? "true" : "false");
    for (size_t i = 0; (m = membership_at(members, i)) != NULL; i++) {
        char address[CLUSTER_ADDRESS_TEXT_BYTES];
        struct hub_link_stat stat;
        struct line line = {.node = m->id,
                            .self = m->id == self,
                            .state = gossip_state_name(m->state),
                            .address = address,
                            .urls = m->urls};

        cluster_address_print(&m->address, address);
        hub_link_stat(hub, m->id, &stat);
        line.since_ms = now.mono_ms - membership_since_ms(members, i);
        line.open = stat.open;
        line.lag_ms = stat.lag_ms;
        line.inflight_bytes = stat.inflight_bytes;
        line.behind_known = !line.self && stat.open &&
                            find_behind(&ours, &stat.have, &line.behind_ms);
        line.clock_known = hub_clock(hub, now, m->id, &line.clock_ms);
        line.reachable = m->state == GOSSIP_ALIVE || m->state == GOSSIP_SUSPECT;
        states.counts[m->state]++;
        if (stat.open) {
            add_partitions(&s->members.partitions, &stat.have);
        }
        add(s, &line, i == 0, &any_url);
    }
    if (hub_clock_is_wrong(hub)) {
        buffer_text(&s->forms[SHARD_CLUSTER_TEXT],
                    "This node's clock differs too much from the other nodes. "
                    "It refuses publishes until the clock is corrected.\n");
    }
    end(s, hub_issuers(hub), &states);
    pthread_mutex_unlock(&s->lock);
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
    }
    atomic_store(&s->readiness, readiness);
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
    const struct states states = {.counts = {[GOSSIP_ALIVE] = 1}};
    bool any_url = false;

    pthread_mutex_lock(&s->lock);
    begin(s);
    buffer_printf(&s->forms[SHARD_CLUSTER_JSON],
                  "{\"node\":\"%016" PRIx64
                  "\",\"size\":1,\"reachable\":1,\"members\":[",
                  identity);
    add(s, &line, true, &any_url);
    end(s, issuers, &states);
    pthread_mutex_unlock(&s->lock);
}

void cluster_status_copy(struct cluster_status *s,
                         enum shard_cluster_form form,
                         struct buffer *out)
{
    pthread_mutex_lock(&s->lock);
    buffer_append(out, buffer_view(&s->forms[form]));
    pthread_mutex_unlock(&s->lock);
}

void cluster_status_members(struct cluster_status *s,
                            struct source_members *ret)
{
    pthread_mutex_lock(&s->lock);
    *ret = s->members;
    pthread_mutex_unlock(&s->lock);
    ret->joined = atomic_load(&s->readiness) != SHARD_ALONE;
}
