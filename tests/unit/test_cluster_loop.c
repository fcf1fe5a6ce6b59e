/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's thread on a real log: what comes back at once from what it does
 * waits for its turn. */
#include "base/guard.h"
#include "cluster/shared/roster.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/cluster/cluster_status.h"
#include "src/io/log/log_thread.h"
#include "src/io/os/file.h"
#include "src/io/os/mailbox.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/peer.h"
#include "tests/lib/tap.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <time.h>

#define PEER UINT64_C(0xf00000) /* above us, so that we connect */

static atomic_uint connects;

/* In place of the system's: nobody can be reached, and that shows at once. */
int connect(int fd, const struct sockaddr *to, socklen_t to_len)
{
    (void)fd;
    (void)to;
    (void)to_len;
    atomic_fetch_add(&connects, 1);
    errno = ENETUNREACH;
    return -1;
}

struct node {
    struct log *log;
    struct log_thread *log_thread;
    struct intake intake;
    struct metrics metrics;
    struct cluster_status status;
    struct cluster_issuers issuers;
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    uv_loop_t uv;
    struct mailbox mailbox;
    struct cluster_loop *cluster;
};

static void on_mail(void *context)
{
    (void)context; /* the cases take the mail themselves */
}

static void on_issuers(void *context, const struct issuer_set *issuers)
{
    (void)context;
    (void)issuers;
}

static void sleep_ms(long ms)
{
    struct timespec t = {.tv_sec = 0, .tv_nsec = ms * 1000000};

    (void)nanosleep(&t, NULL);
}

/* No thread runs yet. */
static void node_prepare(struct node *n, const char *table_file)
{
    static const uint8_t secret[CLUSTER_SECRET_BYTES] = {1};
    struct log_thread_options thread_options = {
        .intake = &n->intake, .metrics = &n->metrics, .clustered = true};
    struct cluster_options options = {.listen = {.host = "127.0.0.1"},
                                      .secret = secret,
                                      .urls = "http://127.0.0.1:80",
                                      .table_file = table_file,
                                      .settings = hub_settings_default(),
                                      .intake = &n->intake,
                                      .metrics = &n->metrics,
                                      .status = &n->status,
                                      .server = &n->mailbox,
                                      .issuers = &n->issuers,
                                      .on_issuers = on_issuers};
    struct why why = {0};

    memset(n, 0, sizeof(*n));
    n->intake.bytes_max = SIZE_MAX / 4;
    n->log = thread_options.log = options.log = fixture_open(fixture_dir());
    n->log_thread = log_thread_new(&thread_options);
    options.log_inbox = log_thread_inbox(n->log_thread);

    cluster_status_init(&n->status);
    options.registry = n->registry = registry_new(8, (struct guard){0});
    options.resumes = n->resumes = resume_store_new(1, 1, (struct guard){0});
    options.roster = n->roster = roster_new(1, 1, (struct guard){0});
    tap_equal(uv_loop_init(&n->uv), 0);
    tap_equal(mailbox_init(&n->mailbox, &n->uv, on_mail, n), 0);
    options.settings.join_timeout_ms = 100;
    options.settings.connect_min_ms = 10;
    if (cluster_loop_open(&options, &n->cluster, &why) != 0) {
        tap_fail(__FILE__, __LINE__, why.text);
    }
}

/* All but the thread of its log. */
static void node_open(struct node *n, const char *table_file)
{
    node_prepare(n, table_file);
    cluster_loop_start(n->cluster);
}

static void node_init(struct node *n, const char *table_file)
{
    node_open(n, table_file);
    log_thread_start(n->log_thread, NULL);
}

/* Wait for a letter of this kind, and pass over others. */
static void await(struct node *n, enum mail_kind kind)
{
    for (unsigned i = 0; i < tap_response_ms(); i++) {
        const struct mail *mail;
        size_t count = mailbox_take(&n->mailbox, &mail);

        while (count-- > 0) {
            if (mail[count].kind == kind) {
                return;
            }
        }
        sleep_ms(1);
    }
    tap_fail(__FILE__, __LINE__, "mail comes");
}

static void node_done(struct node *n)
{
    cluster_loop_post(n->cluster, (struct mail){.kind = MAIL_LEAVE});
    await(n, MAIL_STOPPED);
    log_thread_stop(n->log_thread);
    cluster_loop_free(n->cluster);
    registry_free(n->registry);
    resume_store_free(n->resumes);
    roster_free(n->roster);
    log_close(n->log);
    cluster_status_done(&n->status);
    mailbox_close(&n->mailbox);
    uv_run(&n->uv, UV_RUN_DEFAULT);
    mailbox_done(&n->mailbox);
    tap_equal(uv_loop_close(&n->uv), 0);
}

static const char *table_path(void)
{
    static char path[512];

    (void)snprintf(path, sizeof(path), "%s/members", tap_temp_dir());
    return path;
}

/* As a node leaves it that has met PEER. */
static void write_table(void)
{
    struct gossip_member peer = {
        .id = PEER,
        .incarnation = 1,
        .state = GOSSIP_ALIVE,
        .address = {.ip = {[10] = 0xff, 0xff, 127, 0, 0, 1},
                    .port = peer_closed_port()},
        .run = 1};
    struct buffer table;
    struct why why;

    buffer_init(&table, GOSSIP_TABLE_BYTES_MAX);
    gossip_table_append(&peer, &table);
    tap_equal(file_write(table_path(), 0600, buffer_view(&table), &why), 0);
    buffer_done(&table);
}

TAP_CASE(who_cannot_be_connected_to_at_once_is_tried_again)
{
    struct node n;

    write_table();
    node_init(&n, table_path());
    for (unsigned i = 0; i < tap_response_ms() && atomic_load(&connects) < 3;
         i++) {
        sleep_ms(1);
    }
    tap_check(atomic_load(&connects) >= 3);
    node_done(&n);
}

TAP_CASE(a_node_that_nobody_answers_is_ready_when_it_has_waited)
{
    struct node n;

    write_table();
    node_init(&n, table_path());
    await(&n, MAIL_READY);
    node_done(&n);
}

TAP_CASE(a_node_is_not_ready_before_its_log_has_heard_what_is_safe)
{
    const struct mail *mail;
    struct node n;

    write_table();
    node_open(&n, table_path());
    sleep_ms(500);
    tap_equal(mailbox_take(&n.mailbox, &mail), 0);
    log_thread_start(n.log_thread, NULL);
    await(&n, MAIL_READY);
    node_done(&n);
}

TAP_CASE(only_a_member_that_has_gone_is_forgotten)
{
    struct node n;

    write_table();
    node_init(&n, table_path());
    tap_equal(cluster_loop_forget(n.cluster, PEER + 2), PROBLEM_MEMBER_UNKNOWN);
    await(&n, MAIL_READY);
    tap_equal(cluster_loop_forget(n.cluster, FIXTURE_ORIGIN),
              PROBLEM_MEMBER_LIVES);
    node_done(&n);
}

TAP_CASE(the_status_is_there_before_the_cluster_thread_has_run)
{
    struct buffer urls = {.cap = 1000};
    struct node n;

    write_table();
    node_prepare(&n, table_path());
    cluster_status_copy(&n.status, SHARD_CLUSTER_URLS, &urls);
    cluster_loop_start(n.cluster);
    log_thread_start(n.log_thread, NULL);
    node_done(&n);
    tap_check(bytes_starts_with(
        buffer_view(&urls), bytes_text("{\"urls\":[\"http://127.0.0.1:80")));
    buffer_done(&urls);
}

TAP_MAIN()
