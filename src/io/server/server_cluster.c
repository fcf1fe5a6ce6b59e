/* SPDX-License-Identifier: Apache-2.0 */
/* Who is believed, for every shard; where clients reach us, for the others to
 * tell. */
#include "src/io/server/server_cluster.h"

#include "base/address.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "src/io/os/logger.h"
#include "src/io/server/server.h"

#include <stdio.h>
#include <stdlib.h>

/* Commands wait ten seconds for the response to a change. */
#define COPIES_TIMEOUT_MS_MAX 8000
#define WARNING_BYTES_MAX 256

/* Every shard gets a copy. */
static void tell_issuers(const struct server_threads *threads,
                         const struct issuer_set *issuers)
{
    for (uint32_t i = 0; i < threads->shards->count; i++) {
        struct buffer *keys = alloc_zero(sizeof(*keys));
        const struct mail mail = {.kind = MAIL_ISSUERS, .content = keys};

        buffer_init(keys, SERVER_ISSUERS_BYTES_MAX);
        issuer_set_believed(issuers, keys);
        mailbox_post(threads->shards->mailboxes[i], &mail, 1);
    }
}

/* From the cluster's thread. */
static void on_issuers(void *context, const struct issuer_set *issuers)
{
    tell_issuers(context, issuers);
}

/* Every response to a change is a JSON object. AWS SDKs skip these members. */
static void warn(struct buffer *json, unsigned copies, unsigned required)
{
    char text[WARNING_BYTES_MAX];

    logger_line(
        LOGGER_CLUSTER_FEWER_COPIES, "copies=%u required=%u", copies, required);
    (void)snprintf(
        text,
        sizeof(text),
        "the change is applied, but has fewer copies than "
        "cluster.copies: %u of %u nodes confirmed that it is on disk",
        copies,
        required);
    if (bytes_ends_with(buffer_view(json), bytes_text("}"))) {
        json->cap += 2 * sizeof(text);
        json->len--;
        json_edit_text(json, "warning", text);
        json_edit_number(json, "copies", copies);
        json_edit_number(json, "copiesRequired", required);
        buffer_u8(json, '}');
    }
}

/* From the cluster's thread. */
static void on_copies(void *context, void *change, unsigned copies)
{
    const struct server_threads *threads = context;
    struct call *call = change;

    call->copies = copies;
    if (copies < call->copies_required) {
        warn(&call->answer, copies, call->copies_required);
    }
    mailbox_post(threads->shards->mailboxes[call->shard],
                 &(struct mail){.kind = MAIL_CALL, .content = call},
                 1);
}

static void add_url(const char *scheme, const struct address *at, char *urls)
{
    char url[ADDRESS_URL_BYTES_MAX];
    size_t len = strlen(urls);

    address_url(at, scheme, url);
    (void)snprintf(urls + len,
                   GOSSIP_URLS_BYTES_MAX + 1 - len,
                   "%s%s",
                   len > 0 ? " " : "",
                   url);
}

static void make_urls(const struct address *listen,
                      const struct address *tls_listen,
                      char *urls)
{
    if (listen->host[0] != '\0') {
        add_url("http", listen, urls);
    }
    if (tls_listen != NULL) {
        add_url("https", tls_listen, urls);
    }
}

/* Who listens everywhere is reached by clients where its peers reach it. */
static struct address reached(const struct address *listen,
                              const struct server_cluster *cluster)
{
    struct address ret = *listen;

    if (strcmp(ret.host, "0.0.0.0") == 0 || strcmp(ret.host, "::") == 0) {
        ret = cluster->advertise.host[0] != '\0' ? cluster->advertise
                                                 : cluster->listen;
        ret.port = listen->port;
    }
    return ret;
}

static void make_reached_urls(const struct server_ports *ports,
                              const struct server_cluster *cluster,
                              char *urls)
{
    const struct address *tls_listen = server_ports_tls(ports);
    struct address plain = reached(&ports->at[SERVER_PLAIN], cluster);
    struct address tls = {.port = 0};

    if (tls_listen != NULL) {
        tls = reached(tls_listen, cluster);
    }
    make_urls(&plain, tls_listen != NULL ? &tls : NULL, urls);
}

static void write_alone(struct server_common *common,
                        const struct server_ports *ports)
{
    char urls[GOSSIP_URLS_BYTES_MAX + 1] = "";
    struct log_stat stat;

    log_stat(common->log, &stat);
    make_urls(&ports->at[SERVER_PLAIN], server_ports_tls(ports), urls);
    cluster_status_write_alone(
        &common->status, stat.origin, urls, &common->issuers.set);
}

static void show(void *context,
                 enum shard_cluster_form form,
                 struct buffer *out)
{
    const struct server_threads *threads = context;

    cluster_status_copy(&threads->common->status, form, out);
}

static enum problem forget(void *context, uint64_t node)
{
    const struct server_threads *threads = context;

    return threads->cluster == NULL
               ? PROBLEM_MEMBER_UNKNOWN
               : cluster_loop_forget(threads->cluster, node);
}

static enum shard_readiness readiness(void *context)
{
    const struct server_threads *threads = context;

    return atomic_load(&threads->common->status.readiness);
}

struct shard_cluster server_cluster_view(struct server_threads *threads)
{
    return (struct shard_cluster){.context = threads,
                                  .show = show,
                                  .forget = forget,
                                  .readiness = readiness};
}

int server_cluster_open(struct server_threads *threads,
                        const struct server_ports *ports,
                        struct why *why)
{
    struct server_common *common = threads->common;
    const struct server_cluster *cluster = common->options->cluster;
    char urls[GOSSIP_URLS_BYTES_MAX + 1] = "";

    if (cluster == NULL) {
        write_alone(common, ports);
        return 0;
    }
    struct cluster_options options = {
        .listen = cluster->listen,
        .advertise = cluster->advertise,
        .seeds = cluster->seeds,
        .seed_count = cluster->seed_count,
        .secret = cluster->secret,
        .copies = cluster->copies,
        .may_be_alone = cluster->may_be_alone,
        .urls = cluster->urls,
        .table_file = cluster->table_file,
        .settings = hub_settings_default(),
        .log = common->log,
        .registry = common->shared.registry,
        .roster = common->shared.roster,
        .resumes = common->shared.resumes,
        .log_inbox = log_thread_inbox(threads->log_thread),
        .intake = &common->peer_intake,
        .shard_count = common->shard_count,
        .metrics = common->cluster_metrics,
        .status = &common->status,
        .server = threads->server,
        .issuers = &common->issuers,
        .on_issuers = on_issuers,
        .on_copies = on_copies,
        .context = threads,
    };
    options.settings.clock_apart_ms_max = cluster->clock_apart_ms_max;
    options.settings.copies = cluster->copies;
    options.settings.copies_timeout_ms = smaller(
        common->options->log_thread.quorum_timeout_ms, COPIES_TIMEOUT_MS_MAX);
    if (options.urls == NULL) {
        make_reached_urls(ports, cluster, urls);
        options.urls = urls;
    }
    return cluster_loop_open(&options, &threads->cluster, why);
}

void server_cluster_start(const struct server_threads *threads)
{
    cluster_loop_start(threads->cluster);
}

void server_cluster_name_issuers(const struct server_threads *threads,
                                 const struct server_ports *ports,
                                 struct bytes named)
{
    struct server_common *common = threads->common;
    struct issuer_set *set;

    if (threads->cluster != NULL) {
        cluster_loop_name_issuers(threads->cluster, named);
        return;
    }
    set = alloc_raw(sizeof(*set));
    *set = common->issuers.set;
    cluster_issuers_name(&common->issuers, set, named);
    if (cluster_issuers_follow(&common->issuers, set)) {
        tell_issuers(threads, set);
        write_alone(common, ports);
    }
    free(set);
}
