/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard's options are made of. */
#include "src/io/server/server_shards.h"

#include "base/check.h"
#include "base/event/usage.h"
#include "proto/proxy/ip.h"
#include "src/io/log/log_view.h"
#include "src/io/net/socket.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/io/server/audit_log.h"
#include "src/io/tls/tls.h"
#include "src/io/tls/tls_context.h"
#include "src/node/auth/refusals.h"
#include "src/node/config/shard_options.h"

/* A bad key and a good one that does not open a channel are told apart: who
 * runs the node is to see the one behind a flood of the other. */
static void tell_refused(const struct shard_refusal *refusal)
{
    struct bytes channel = refusal->channel;
    char address[IP_TEXT_BYTES_MAX];

    ip_print(refusal->address, address);
    if (channel.len == 0) {
        logger_flood(LOGGER_FLOOD_KEYS,
                     1,
                     "address=%s reason=\"%s\"",
                     address,
                     refusal->reason);
        return;
    }
    logger_flood(LOGGER_FLOOD_CHANNELS,
                 1,
                 "address=%s reason=\"%s\" channel=%.*s",
                 address,
                 refusal->reason,
                 (int)channel.len,
                 (const char *)channel.data);
}

#define NEWS "name=%s reason=\"%s\"", name, reason

static const struct {
    enum { NEWS_LINE = 1, NEWS_FLOOD, NEWS_NAMED } form;
    enum logger_flood_kind flood;
    enum logger_event event;
} news_table[SHARD_NEWS_COUNT] = {
    [SHARD_AUTH_FAILED] = {NEWS_NAMED, .flood = LOGGER_FLOOD_AUTH},
    [SHARD_HANDLER_FAILED] = {NEWS_NAMED, .flood = LOGGER_FLOOD_HANDLERS},
    [SHARD_DEV_NAMESPACE] = {NEWS_NAMED, .flood = LOGGER_FLOOD_DEV},
    [SHARD_SINK_GAP] = {NEWS_NAMED, .flood = LOGGER_FLOOD_SINK_GAPS},
    [SHARD_SINK_PARKED] = {NEWS_NAMED, .flood = LOGGER_FLOOD_PARKED},
    [SHARD_SINK_REPEATED] = {NEWS_NAMED, .flood = LOGGER_FLOOD_REPEATED},
    [SHARD_CONNECTION_LOST] = {NEWS_FLOOD, .flood = LOGGER_FLOOD_UNTOLD},
    [SHARD_ENGINE_REUSED] = {NEWS_FLOOD, .flood = LOGGER_FLOOD_REUSED},
    [SHARD_PRESENCE_DELAYED] = {NEWS_FLOOD, .flood = LOGGER_FLOOD_PRESENCE},
    [SHARD_RESUME_LOST] = {NEWS_FLOOD, .flood = LOGGER_FLOOD_RESUME_LOST},
    [SHARD_RESUME_REFUSED] = {NEWS_FLOOD, .flood = LOGGER_FLOOD_RESUME_FULL},
    [SHARD_SINK_BEGUN] = {NEWS_LINE, .event = LOGGER_SINK_BEGUN},
    [SHARD_SINK_FAILED] = {NEWS_LINE, .event = LOGGER_SINK_FAILED},
    [SHARD_SINK_RECOVERED] = {NEWS_LINE, .event = LOGGER_SINK_RECOVERED},
    [SHARD_SINK_YIELDED] = {NEWS_LINE, .event = LOGGER_SINK_YIELDED},
    [SHARD_SINK_PARTIAL] = {NEWS_LINE, .event = LOGGER_SINK_PARTIAL},
    [SHARD_SINK_PAUSED] = {NEWS_LINE, .event = LOGGER_SINK_PAUSED},
};

static void tell_news(enum shard_news news,
                      const char *name,
                      const char *reason)
{
    if (news == SHARD_PUBLISH_PACED) {
        logger_flood(
            LOGGER_FLOOD_PACED, 1, "address=%s limit=\"%s\"", name, reason);
    } else if (news == SHARD_USER_NEAR_LIMIT) {
        logger_flood(
            LOGGER_FLOOD_USERS, 1, "user=\"%s\" limit=\"%s\"", name, reason);
    } else if (news == SHARD_UNFIT || news == SHARD_FIT) {
        logger_line(news == SHARD_FIT ? LOGGER_CLUSTER_FIT
                                      : LOGGER_CLUSTER_UNFIT,
                    "reason=\"%s\"",
                    reason);
    } else if (news_table[news].form == NEWS_NAMED) {
        logger_flood_named(news_table[news].flood, name, reason);
    } else if (news_table[news].form == NEWS_FLOOD) {
        logger_flood(news_table[news].flood, 1, NEWS);
    } else {
        check(news_table[news].form == NEWS_LINE);
        logger_line(news_table[news].event, NEWS);
    }
}

static struct bytes certified(void *socket)
{
    struct tls *tls = ((struct socket *)socket)->stream.tls;

    return tls != NULL ? tls_certified(tls) : bytes_of(NULL, 0);
}

static void limit_unsent(void *socket, size_t bytes)
{
    socket_limit_unsent(((struct socket *)socket)->stream.entry.fd, bytes);
}

/* Fill in what is the node's, and what is this shard's own. */
static void complete(struct shard_options *o,
                     struct server_common *common,
                     unsigned index)
{
    struct log_visible visible;

    log_visible_now(common->log, &visible);
    o->index = index;
    o->seed = server_common_random();
    o->random_seed = server_common_random();
    o->last_place = visible.place;
    o->inherited = &common->inherited;
    o->lookup = log_view_lookup(common->log);
    o->refused = tell_refused;
    o->told = tell_news;
    o->other_shards = common->shard_count - 1;
    o->node = common->node;
    o->registry = common->shared.registry;
    o->progress = &common->progress;
    o->values_bytes_max =
        USAGE_VALUES_BYTES_MAX(common->options->log.bytes_max);
    o->values_memory_max =
        USAGE_VALUES_MEMORY_MAX(common->options->log.index_bytes_max);
    o->roster = common->shared.roster;
    o->resumes = common->shared.resumes;
    o->limiter = common->shared.limiter;
    o->keys = common->shared.keys;
    o->keys_in_use = &common->shared.keys_in_use;
    o->backends = &common->shared.backends;
    o->audit = audit_log_view(&common->audit);
    o->certified = certified;
    o->limit_unsent = limit_unsent;
    o->token_secret = common->token_secret;
    o->authority = common->authorities[index];
    o->erasure_shares = &common->erasure_shares;
    o->intake = &common->intake;
    o->unfinished = &common->unfinished;
    o->responses = &common->responses;
    o->connection_shares = &common->connection_shares;
    o->connections = &common->connections;
    o->metrics = common->shard_metrics[index];
    o->all_metrics = common->all_metrics;
    o->all_metrics_count = common->all_metrics_count;
    o->clustered = common->options->cluster != NULL;
    o->disconnects = o->clustered && common->options->cluster->when_isolated ==
                                         SERVER_DISCONNECT;
}

void server_shards_start(struct server_shards *s,
                         struct server_common *common,
                         const struct shard_loop_options *given)
{
    struct shard_loop_options options = *given;

    options.log = common->log;
    options.connections = &common->connections;
    for (unsigned i = 0; i < common->shard_count; i++) {
        complete(&options.shard, common, i);
        if (options.tls_context != NULL) {
            options.tls_context = tls_context_ref(options.tls_context);
        }
        options.config = config_snapshot_ref(common->config);
        s->loops[i] = shard_loop_start(&options);
        s->mailboxes[i] = shard_loop_mailbox(s->loops[i]);
    }
    s->count = common->shard_count;
}

void server_shards_tell(const struct server_shards *s, enum mail_kind kind)
{
    const struct mail mail = {.kind = kind};

    for (unsigned i = 0; i < s->count; i++) {
        mailbox_post(s->mailboxes[i], &mail, 1);
    }
}

void server_shards_join(const struct server_shards *s)
{
    for (unsigned i = 0; i < s->count; i++) {
        shard_loop_join(s->loops[i]);
    }
}

void server_shards_free(struct server_shards *s)
{
    for (unsigned i = 0; i < s->count; i++) {
        shard_loop_free(s->loops[i]);
    }
}
