/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which a node's threads begin and end, and what the thread that
 * started them hears meanwhile. */
#include "src/io/server/server.h"

#include "base/address.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "config.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "src/io/os/mailbox.h"
#include "src/io/os/memory.h"
#include "src/io/os/process.h"
#include "src/io/os/signals.h"
#include "src/io/sandbox/sandbox_programs.h"
#include "src/io/server/audit_log.h"
#include "src/io/server/server_cluster.h"
#include "src/io/server/server_common.h"
#include "src/io/server/server_control.h"
#include "src/io/server/server_expiry.h"
#include "src/io/server/server_limits.h"
#include "src/io/server/server_ports.h"
#include "src/io/server/server_shards.h"
#include "src/io/server/server_shared.h"
#include "src/io/server/server_supervisor.h"
#include "src/io/survey/survey_runner.h"
#include "src/node/auth/revocation.h"
#include "src/node/mode/key_store.h"

#include <signal.h>
#include <sodium.h>

/* How long the others may take to get our last events. */
#define LEAVE_TIMEOUT_MS 5000

/* What else takes time when a node stops, such as the last sync of a slow disk.
 */
#define STOP_SPARE_MS 30000

struct server {
    struct server_common common;
    struct server_shards shards;
    struct server_threads threads;
    struct server_ports ports;
    struct tls_context *tls_context; /* of the start; NULL: none */
    unsigned shards_running;
    uint64_t revocations; /* the edition of the registry that shards know of */
    uint64_t keys;        /* and that of the key store */
    uv_loop_t uv;
    struct mailbox mailbox;
    struct signals signals;
    struct server_control control;
    struct survey_runner surveys;
    struct memory memory;
    struct process process;
    struct server_limits limits;
    struct server_supervisor supervisor;
    int rc; /* why it stops by itself */
    struct why *why;
};

static void close_handles(struct server *server)
{
    signals_close(&server->signals);
    file_watch_close(&server->control.files);
    server_shared_unwatch(&server->common.shared);
    mailbox_close(&server->mailbox);
    audit_log_unwatch(&server->common.audit);
    survey_runner_close(&server->surveys);
    memory_close(&server->memory);
    process_close(&server->process);
    server_limits_close(&server->limits);
    server_supervisor_close(&server->supervisor);
}

/* The second time, clients are not waited for. */
static void begin_stop(struct server *server)
{
    const struct server_options *options = server->common.options;

    logger_line(LOGGER_NODE_STOPPING,
                "shards=%u wait=%s",
                server->common.shard_count,
                server->control.stopping ? "no" : "yes");
    server->control.stopping = true;
    memory_stop(&server->memory);
    server_supervisor_stopping(
        &server->supervisor,
        options->loop.drain_ms +
            server->common.config->apis->limits->close_timeout_ms +
            LEAVE_TIMEOUT_MS + STOP_SPARE_MS);
    server_shards_tell(&server->shards, MAIL_DRAIN);
    if (server->threads.cluster != NULL) {
        cluster_loop_post(server->threads.cluster,
                          (struct mail){.kind = MAIL_HURRY});
    }
}

static void print_address(const struct address *address,
                          char ret[ADDRESS_TEXT_BYTES_MAX])
{
    if (address == NULL || address->host[0] == '\0') {
        (void)snprintf(ret, ADDRESS_TEXT_BYTES_MAX, "none");
    } else {
        address_print(address, ret);
    }
}

/* What one asks first who reads the journal of a night. */
static void tell_started(const struct server *server)
{
    const struct server_options *o = server->common.options;
    char listen[ADDRESS_TEXT_BYTES_MAX];
    char also[ADDRESS_TEXT_BYTES_MAX];
    char tls[ADDRESS_TEXT_BYTES_MAX];
    char admin[ADDRESS_TEXT_BYTES_MAX];
    char cluster[ADDRESS_TEXT_BYTES_MAX];

    print_address(&server->ports.at[SERVER_PLAIN], listen);
    print_address(&server->ports.at[SERVER_ALSO], also);
    print_address(&server->ports.at[SERVER_TLS], tls);
    print_address(&server->ports.at[SERVER_ADMIN], admin);
    print_address(o->cluster != NULL ? &o->cluster->listen : NULL, cluster);
    logger_line(LOGGER_NODE_STARTED,
                "version=%s listen=%s tls=%s cluster=%s shards=%u "
                "connections_max=%zu queue_bytes_max=%zu log_bytes_max=%llu "
                "admin=%s listen_also=%s",
                PACKAGE_VERSION,
                listen,
                tls,
                cluster,
                server->common.shard_count,
                server->common.config->apis->limits->connections_max,
                o->queue_bytes_max,
                (unsigned long long)o->log.bytes_max,
                admin,
                also);
}

/* Let clients in. */
static void serve_clients(struct server *server)
{
    const struct server_options *options = server->common.options;
    struct server_ports *ports = &server->ports;

    server->rc = server_ports_open(ports, server->why);
    if (server->rc != 0) {
        begin_stop(server);
        return;
    }
    server_control_follow(&server->control); /* what the others have told */
    server_ports_hand_over(ports, &server->shards);
    tell_started(server);
    audit_log_note(&server->common.audit, "start");
    options->on_ready(ports->at, options->context);
    server_supervisor_ready(&server->supervisor);
}

/* The node has what its peers have. Clients wait for its sources as well. */
static void read_sources(struct server *server)
{
    server->rc = server_shared_ready(&server->common.shared, server->why);
    if (server->rc != 0) {
        begin_stop(server);
        return;
    }
    server_control_follow(&server->control);
    server_control_tell_sources(&server->control);
    if (source_loop_start(server->threads.sources)) {
        logger_line(LOGGER_SOURCE_WAITING,
                    "sources=%zu",
                    server->common.config->source_count);
        server_ports_close(&server->ports);
    } else {
        serve_clients(server);
    }
}

static void refuse_directory(struct server *server, enum mail_kind kind)
{
    server->rc = why_set(
        server->why,
        RC_EXISTS,
        "%s",
        kind == MAIL_FOREIGN
            ? "the data directory belongs to another cluster; start this node "
              "with its own or an empty directory, or set cluster.merge_data "
              "to apply this one's events, erasures and settings to all nodes"
            : "another node with the same node ID has been running longer, so "
              "a data directory was copied; give this node its own data "
              "directory");
    begin_stop(server);
    begin_stop(server);
}

/* The last to end is the cluster's thread: it hands on what the shards' clients
 * published. Once nothing is left that runs, nothing keeps the loop. */
static void take_stopped(struct server *server, const void *who)
{
    struct cluster_loop *cluster = server->threads.cluster;

    survey_runner_stop(&server->surveys);
    if (who != cluster && --server->shards_running > 0) {
        return;
    }
    source_loop_stop(server->threads.sources);
    if (who != cluster && cluster != NULL) {
        cluster_loop_post(
            cluster,
            (struct mail){.kind = MAIL_LEAVE,
                          .number = server->rc == 0 ? LEAVE_TIMEOUT_MS : 0});
        return;
    }
    close_handles(server);
}

/* Revocations and a provider's new keys can end or admit clients anywhere. */
static void tell_shards(struct server *server)
{
    uint64_t keys = key_store_edition(server->common.shared.keys);

    if (registry_changed(server->common.shared.registry,
                         REVOCATION_PREFIX,
                         &server->revocations) ||
        keys != server->keys) {
        server->keys = keys;
        server_shards_tell(&server->shards, MAIL_SHARED);
    }
}

static void take_call(struct server *server, struct call *call)
{
    if (call->survey != NULL) {
        survey_runner_call(&server->surveys, call);
    } else {
        server_control_answer(&server->control, call);
    }
}

static void on_mail(void *context)
{
    struct server *server = context;
    const struct mail *mail;
    size_t count = mailbox_take(&server->mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        if (mail[i].kind == MAIL_READY) {
            if (!server->control.stopping) {
                read_sources(server);
            }
        } else if (mail[i].kind == MAIL_CAUGHT_UP) {
            if (!server->control.stopping) {
                serve_clients(server);
            }
        } else if (mail[i].kind == MAIL_ALIVE) {
            server_supervisor_alive(&server->supervisor);
        } else if (mail[i].kind == MAIL_SHARED) {
            /* They do not wait for the disk; and more may come meanwhile. */
            tell_shards(server);
            server_shared_save(&server->common.shared);
            tell_shards(server);
            server_control_follow(&server->control);
            mailbox_post(
                server->shards.mailboxes[SHARD_LOOP_OF_SINKS], &mail[i], 1);
        } else if (mail[i].kind == MAIL_CALL) {
            take_call(server, mail[i].content);
        } else if (mail[i].kind == MAIL_TASK || mail[i].kind == MAIL_SURVEY) {
            survey_runner_take(&server->surveys, &mail[i]);
        } else if (mail[i].kind == MAIL_DUPLICATE ||
                   mail[i].kind == MAIL_FOREIGN) {
            refuse_directory(server, mail[i].kind);
        } else {
            check(mail[i].kind == MAIL_STOPPED);
            take_stopped(server, mail[i].content);
        }
    }
}

static void on_signal(void *context, int number)
{
    struct server *server = context;

    if (number == SIGHUP) {
        server_supervisor_reloading(&server->supervisor);
        server_control_reload(&server->control);
        server_supervisor_reloaded(&server->supervisor);
    } else if (number == SIGUSR1) {
        server_shards_tell(&server->shards, MAIL_DISMISS);
    } else {
        begin_stop(server);
    }
}

static void begin_loop(struct server *server)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGUSR1};

    check(uv_loop_init(&server->uv) == 0);
    check(mailbox_init(&server->mailbox, &server->uv, on_mail, server) == 0);
    server_shared_watch(&server->common.shared,
                        &server->uv,
                        &server->mailbox,
                        server->common.server_metrics);
    signals_watch(&server->signals, &server->uv, numbers, 4, on_signal, server);
    server->threads =
        (struct server_threads){.common = &server->common,
                                .shards = &server->shards,
                                .ports = &server->ports,
                                .server = &server->mailbox,
                                .surveys = &server->surveys.inbox};
    survey_runner_init(&server->surveys, &server->uv, &server->mailbox);
    server_control_init(&server->control, &server->uv, &server->threads);
    memory_watch(&server->memory,
                 &server->uv,
                 &server->common.connections,
                 &server->common.intake,
                 &server->common.unfinished);
    process_watch(&server->process,
                  &server->uv,
                  server->common.server_metrics,
                  server->common.options->log.dir);
    audit_log_watch(
        &server->common.audit, &server->uv, server->common.server_metrics);
    server_limits_watch(&server->limits, &server->uv, &server->common);
    server_supervisor_init(&server->supervisor, &server->uv, &server->shards);
}

static void end_loop(struct server *server)
{
    uv_run(&server->uv, UV_RUN_DEFAULT);
    mailbox_done(&server->mailbox);
    check(uv_loop_close(&server->uv) == 0);
}

static struct log_thread *new_log_thread(struct server_common *common)
{
    struct log_thread_options options = common->options->log_thread;

    options.log = common->log;
    options.age_max_ms = common->config->retention_ms;
    options.sweep_ms = common->config->sweep_ms;
    options.scrubber = common->scrubber;
    options.progress = &common->progress;
    options.intake = &common->intake;
    options.shard_count = common->shard_count;
    options.metrics = common->log_metrics;
    options.seed = server_common_random();
    options.clustered = common->options->cluster != NULL;
    return log_thread_new(&options);
}

/* What can fail comes first, so that a failure leaves nothing that runs. The
 * ports are tried, and closed again while a node of a cluster has yet to get
 * what the others have. */
static int prepare(struct server *server)
{
    const struct server_options *options = server->common.options;
    struct server_ports *ports = &server->ports;
    int rc;

    server_ports_init(ports, options, server->common.shard_count);
    rc = server_ports_open(ports, server->why);
    server_expiry_note_tls(&server->common, server->tls_context);
    server_expiry_note_backends(&server->common);
    server_expiry_note_engines(&server->common);
    if (rc != 0) {
        return rc;
    }
    if (options->cluster != NULL) {
        server_ports_close(ports);
    }
    server->threads.log_thread = new_log_thread(&server->common);
    server_cluster_open_sources(&server->threads);
    return server_cluster_open(&server->threads, server->why);
}

static void start(struct server *server)
{
    struct server_threads *threads = &server->threads;
    struct shard_loop_options options = server->common.options->loop;
    struct backend_loop_options backends = server->common.options->backends;

    backends.metrics = server->common.backend_metrics;
    backends.topics = source_loop_topics(threads->sources);
    backends.shards = server->shards.mailboxes;
    options.backends = threads->backends = backend_loop_start(&backends);
    backend_loop_engines(threads->backends,
                         server->common.options->engines,
                         server->common.options->engine_count);
    server->common.shared.cluster = threads->cluster;
    options.shard.cluster = server_cluster_view(threads);
    options.log_inbox = log_thread_inbox(threads->log_thread);
    options.server = &server->mailbox;
    options.tls_context = server->tls_context;
    options.admin_tls = server->common.options->admin_tls;
    server_shards_start(&server->shards, &server->common, &options);
    server->shards_running = server->shards.count;
    server->surveys.options =
        (struct survey_runner_options){.node = server->common.node,
                                       .shards = server->shards.mailboxes,
                                       .shard_count = server->shards.count};
    if (threads->cluster != NULL) {
        server->surveys.options.cluster =
            cluster_loop_mailbox(threads->cluster);
        log_thread_on_append(
            threads->log_thread, cluster_loop_wake, threads->cluster);
    }
    log_thread_start(threads->log_thread, server->shards.mailboxes);
    if (threads->cluster != NULL) {
        cluster_loop_start(threads->cluster);
    } else {
        read_sources(server);
    }
}

/* The shards stopped taking publishes before the log thread stops, and their
 * mailboxes stay until it has: its last batches have somewhere to go. */
static void take_apart(struct server *server)
{
    server_shards_join(&server->shards);
    log_thread_stop(server->threads.log_thread);
    backend_loop_stop(server->threads.backends);
    cluster_loop_free(server->threads.cluster);
    server->common.shared.cluster = NULL;
    server_shared_touch(&server->common.shared);
    server_ports_close(&server->ports);
    server_shards_free(&server->shards);
    survey_runner_done(&server->surveys);
    source_loop_free(server->threads.sources);
}

static int run(struct server *server)
{
    int rc = prepare(server);

    if (rc == 0) {
        server_shared_begin(&server->common.shared);
        start(server);
        uv_run(&server->uv, UV_RUN_DEFAULT);
        rc = server->rc;
        logger_line(LOGGER_NODE_STOPPED, "clean=yes");
    } else {
        close_handles(server);
    }
    take_apart(server);
    return rc == RC_CLOSED ? 0 : rc; /* somebody did not want to wait */
}

static bool is_low(const struct address *address)
{
    return address->port > 0 && address->port < IPPORT_RESERVED;
}

/* The certificate's key may be for root alone to read. */
static int confine(struct server *server, const struct server_options *o)
{
    CLEANUP(texts_done) struct texts programs = sandbox_programs_find();
    CLEANUP(texts_done)
    struct texts files = sandbox_programs_files(o->engines, o->engine_count);
    struct sandbox_needs needs = {
        .data_dir = o->log.dir,
        .audit_file = o->audit_file,
        .files = o->files,
        .programs = programs,
        .low_ports = is_low(&o->listen) || is_low(&o->listen_also) ||
                     is_low(&o->admin_listen) ||
                     (o->tls != NULL && is_low(&o->tls->listen)) ||
                     (o->cluster != NULL && is_low(&o->cluster->listen))};
    int rc = o->tls == NULL ? 0
                            : tls_context_new_server(&o->tls->context,
                                                     &server->tls_context,
                                                     server->why);

    texts_add_all(&files, &o->named_files);
    if (o->aws_token_file != NULL) {
        texts_add(&files, bytes_text(o->aws_token_file));
    }
    needs.named_files = files;
    return rc != 0 ? rc : sandbox_enter(&o->sandbox, &needs, server->why);
}

int server_run(const struct server_options *options, struct why *why)
{
    struct server server = {.why = why};
    int rc;

    check(sodium_init() >= 0);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* write() fails, as on a full disk */
    machine_raise_descriptors();
    memory_prepare();
    rc = confine(&server, options);
    if (rc == 0) {
        rc = server_common_open(&server.common, options, why);
        if (rc == 0) {
            begin_loop(&server);
            rc = run(&server);
            end_loop(&server);
        }
        server_common_close(&server.common);
    }
    tls_context_unref(server.tls_context);
    return rc;
}
