/* SPDX-License-Identifier: Apache-2.0 */
/* Who is believed, for every shard; where clients reach us, for the others to
 * tell. */
#include "src/io/server/server_cluster.h"

#include "base/address.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/server/server.h"
#include "src/io/server/server_common.h"
#include "src/io/server/server_limits.h"
#include "src/node/common/fitness.h"
#include "storage/index/index_usage.h"

#include <stdio.h>
#include <stdlib.h>

/* Commands wait ten seconds for the response to a change. */
#define COPIES_TIMEOUT_MS_MAX 8000
#define WARNING_BYTES_MAX 256

/* Every shard gets a copy. In a cluster, the cluster's thread calls this. */
static void tell_issuers(void *context, const struct issuer_set *issuers)
{
    const struct server_threads *threads = context;

    for (uint32_t i = 0; i < threads->shards->count; i++) {
        struct buffer *keys = alloc_zero(sizeof(*keys));
        const struct mail mail = {.kind = MAIL_ISSUERS, .content = keys};

        buffer_init(keys, SERVER_ISSUERS_BYTES_MAX);
        issuer_set_believed(issuers, keys);
        mailbox_post_urgent(threads->shards->mailboxes[i], &mail);
    }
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

/* A main thread that waits for the disk cannot say so itself. */
static void on_survey(void *context,
                      uint64_t node,
                      const struct peer_frame *frame)
{
    const struct server_threads *threads = context;
    struct metrics *own = threads->common->server_metrics;

    if (frame->kind == PEER_SURVEY &&
        fitness_of(&own, 1, clock_now().mono_ms).blocked) {
        const struct peer_survey refusal = {.number = frame->survey.number,
                                            .outcome =
                                                PEER_OUTCOME_DISK_STALLED};

        cluster_loop_post(threads->cluster,
                          survey_mail_new(SURVEY_MAIL_PART, node, &refusal));
    } else {
        survey_mail_receive(threads->surveys, node, frame);
    }
}

/* The URLs for clients, separated by spaces. A cluster node that listens on all
 * addresses gives the host at which its peers reach it. */
static void make_urls(const struct server_threads *threads, char *urls)
{
    const struct server_cluster *cluster = threads->common->options->cluster;

    for (enum server_port port = 0; port <= SERVER_TLS; port++) {
        struct address at = threads->ports->at[port];
        char url[ADDRESS_URL_BYTES_MAX];
        size_t len = strlen(urls);

        if (at.host[0] == '\0') {
            continue;
        }
        if (cluster != NULL &&
            (strcmp(at.host, "0.0.0.0") == 0 || strcmp(at.host, "::") == 0)) {
            at = cluster->advertise.host[0] != '\0' ? cluster->advertise
                                                    : cluster->listen;
            at.port = threads->ports->at[port].port;
        }
        address_url(&at, port == SERVER_TLS ? "https" : "http", url);
        (void)snprintf(urls + len,
                       GOSSIP_URLS_BYTES_MAX + 1 - len,
                       "%s%s",
                       len > 0 ? " " : "",
                       url);
    }
}

static void write_alone(const struct server_threads *threads)
{
    struct server_common *common = threads->common;
    char urls[GOSSIP_URLS_BYTES_MAX + 1] = "";
    struct log_stat stat;

    log_stat(common->log, &stat);
    make_urls(threads, urls);
    cluster_status_write_alone(
        &common->status, stat.origin, urls, &common->issuers.set);
}

/* What `weir status` shows of the configuration: the state of an upgrade, and
 * undeclared namespaces that still have events. The text has lines only for
 * what differs from a new cluster. */
static void write_config(struct server_common *c, bool json, struct buffer *out)
{
    CLEANUP(texts_done) struct texts undeclared = {0};
    struct config_snapshot *config;

    pthread_mutex_lock(&c->status.lock);
    config = config_snapshot_ref(c->config);
    pthread_mutex_unlock(&c->status.lock);
    for (size_t i = 0; i < config->undeclared_count; i++) {
        struct bytes name = config->unserved[i].name_space;

        if (index_usage_retains(log_index(c->log), name)) {
            texts_add(&undeclared, name);
        }
    }
    config_snapshot_unref(config);
    if (json) {
        rollout_write_json(c->shared.registry, out);
        json_edit_list(out, "undeclared", &undeclared);
        return;
    }
    rollout_write_text(c->shared.registry, out);
    for (size_t i = 0; i < undeclared.count; i++) {
        buffer_printf(out,
                      "undeclared  namespace \"%s\" is not served; its events "
                      "return if you declare it again\n",
                      undeclared.items[i]);
    }
}

/* Any thread. */
static void show(void *context,
                 enum shard_cluster_form form,
                 struct buffer *out)
{
    const struct server_threads *threads = context;
    struct server_common *c = threads->common;
    CLEANUP(capacity_list_done) struct capacity_list capacity = {0};

    cluster_status_copy(&c->status, form, out);
    if (form == SHARD_CLUSTER_TEXT) {
        write_config(c, false, out);
    } else if (form == SHARD_CLUSTER_METRICS) {
        server_limits_measure(c, &capacity);
        capacity_write_metrics(&capacity, out);
    } else if (form == SHARD_CLUSTER_JSON &&
               bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        out->len--;
        write_config(c, true, out);
        server_limits_measure(c, &capacity);
        capacity_write_json(&capacity, out);
        buffer_u8(out, '}');
    }
    source_board_show(source_loop_board(threads->sources), form, out);
    source_loop_show_cells(threads->sources, form, out);
}

static enum problem forget(void *context, uint64_t node)
{
    const struct server_threads *threads = context;

    return threads->cluster == NULL
               ? PROBLEM_MEMBER_UNKNOWN
               : cluster_loop_forget(threads->cluster, node);
}

static bool is_cut_off(void *context)
{
    return server_common_is_cut_off(((struct server_threads *)context)->common);
}

static enum shard_readiness readiness(void *context)
{
    const struct server_threads *threads = context;

    return atomic_load(&threads->common->status.readiness);
}

static bool stopped(void *context, uint64_t origin)
{
    const struct server_threads *threads = context;

    return source_board_stopped(source_loop_board(threads->sources), origin);
}

static bool ends_before(void *context, struct vector_entry record, uint64_t ms)
{
    const struct server_threads *threads = context;

    return source_board_ends_before(
        source_loop_board(threads->sources), record, ms);
}

struct shard_cluster server_cluster_view(struct server_threads *threads)
{
    return (struct shard_cluster){.context = threads,
                                  .show = show,
                                  .forget = forget,
                                  .readiness = readiness,
                                  .is_cut_off = is_cut_off,
                                  .stopped = stopped,
                                  .ends_before = ends_before};
}

static void members(void *context, struct source_members *ret)
{
    cluster_status_members(context, ret);
}

static void copy_urls(void *context, struct buffer *out)
{
    cluster_status_copy(context, SHARD_CLUSTER_URLS, out);
}

void server_cluster_open_sources(struct server_threads *threads)
{
    struct server_common *common = threads->common;

    threads->sources = source_loop_new(&(struct source_loop_options){
        .log = common->log,
        .inbox = log_thread_inbox(threads->log_thread),
        .registry = common->shared.registry,
        .shard_count = common->shard_count,
        .server = threads->server,
        .members = members,
        .urls = copy_urls,
        .context = &common->status});
}

int server_cluster_open(struct server_threads *threads, struct why *why)
{
    struct server_common *common = threads->common;
    const struct server_cluster *cluster = common->options->cluster;
    char urls[GOSSIP_URLS_BYTES_MAX + 1] = "";

    if (cluster == NULL) {
        write_alone(threads);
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
        .merge_data = cluster->merge_data,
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
        .on_issuers = tell_issuers,
        .on_copies = on_copies,
        .all_metrics = common->all_metrics,
        .all_metrics_count = common->all_metrics_count,
        .surveys = threads->surveys,
        .on_survey = on_survey,
        .context = threads,
    };
    options.settings.clock_apart_ms_max = cluster->clock_apart_ms_max;
    options.settings.copies = cluster->copies;
    options.settings.copies_timeout_ms = smaller(
        common->options->log_thread.quorum_timeout_ms, COPIES_TIMEOUT_MS_MAX);
    if (options.urls == NULL) {
        make_urls(threads, urls);
        options.urls = urls;
    }
    return cluster_loop_open(&options, &threads->cluster, why);
}

void server_cluster_name_issuers(struct server_threads *threads,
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
        write_alone(threads);
    }
    free(set);
}
