/* SPDX-License-Identifier: Apache-2.0 */
/* One thing that happened after the other is told to the hub, and all that it
 * leads to is done before the next. None of that may lead to a step again:
 * whatever comes of it comes from the loop. */
#include "src/io/cluster/cluster_loop.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/cluster/cluster_clock.h"
#include "src/io/cluster/cluster_directory.h"
#include "src/io/cluster/cluster_events.h"
#include "src/io/cluster/cluster_gossip.h"
#include "src/io/cluster/cluster_log.h"
#include "src/io/cluster/cluster_members.h"
#include "src/io/cluster/cluster_seeds.h"
#include "src/io/cluster/cluster_socket.h"
#include "src/io/cluster/cluster_strangers.h"
#include "src/io/cluster/cluster_table.h"
#include "src/io/net/acceptor.h"
#include "src/io/net/listener.h"
#include "src/io/os/clock.h"
#include "src/io/os/machine.h"
#include "src/node/common/fitness.h"

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

/* How old what others are told may be, and how soon they hear of a change. */
#define STATUS_MS 250
#define STATUS_SOON_MS 20

/* How long a goodbye may take. */
#define GOODBYE_MS_MAX 2000

struct cluster_loop {
    struct cluster_options options;
    struct gossip_address address; /* where the others reach us */
    struct cluster_inlet inlet;    /* with the hub */
    uv_loop_t uv;
    uv_timer_t hub_timer;
    uv_timer_t status_timer;
    uv_timer_t leave_timer;
    struct acceptor acceptor;
    struct mailbox mailbox;
    int listen_fd;

    struct cluster_clock clock;
    struct cluster_directory directory;
    struct cluster_gossip gossip;
    struct cluster_log log;
    struct cluster_members members;
    struct cluster_seeds seeds;
    struct cluster_sockets sockets;
    struct cluster_table table;
    uint64_t strangers_told;

    atomic_bool committed; /* said so already, and not taken yet */
    bool stepping;
    bool status_soon;
    bool enough;   /* nodes in reach, for copies */
    bool stopping; /* losing peers is then no reason for a warning */
    bool says_goodbye;
    bool started;
    pthread_t thread;
};

static void post(struct cluster_loop *c, enum mail_kind kind)
{
    mailbox_post(
        c->options.server, &(struct mail){.kind = kind, .content = c}, 1);
}

static void end(struct cluster_loop *c)
{
    cluster_gossip_end(&c->gossip);
    cluster_socket_end(&c->sockets);
    cluster_seeds_end(&c->seeds);
    acceptor_stop(&c->acceptor);
    uv_close((uv_handle_t *)&c->hub_timer, NULL);
    uv_close((uv_handle_t *)&c->status_timer, NULL);
    uv_close((uv_handle_t *)&c->leave_timer, NULL);
    mailbox_close(&c->mailbox);
}

/* A node with a majority has no better peer. Members that have left do not
 * count, so a rolling restart isolates no node. */
static bool is_enough(const struct cluster_loop *c, uint64_t nodes)
{
    return nodes >= c->options.copies ||
           2 * nodes > membership_size(hub_membership(c->inlet.hub));
}

static enum peer_fitness fitness_to_tell(const struct cluster_options *o,
                                         struct fitness own)
{
    if (o->log_inbox->failed) {
        return PEER_DISK_FAILED;
    }
    if (!own.doubtful) {
        return PEER_FIT;
    }
    return own.slow ? PEER_DISK_SLOW : PEER_UNFIT;
}

/* Notes what fitness.h needs to know of the peers. A link can be silent for a
 * while before it closes. That time counts too. */
static void watch_peers(struct cluster_loop *c)
{
    const struct cluster_options *o = &c->options;
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t silent_ms = now_ms - smaller(now_ms, FITNESS_TROUBLE_MS);
    struct fitness own =
        fitness_of(o->all_metrics, o->all_metrics_count, now_ms);
    bool behind = o->metrics->behind_since_ms != 0;
    struct hub_peers peers = hub_links_exchange_fitness(
        c->inlet.hub,
        now_ms,
        (struct hub_fitness){.own = fitness_to_tell(o, own),
                             .lag_ms =
                                 behind ? FITNESS_LEVEL_MS : FITNESS_LAG_MS,
                             .behind = behind});
    uint64_t cut_off_ms = o->metrics->cut_off_since_ms;
    bool cut_off;

    if (is_enough(c, o->metrics->copies_in_reach)) {
        cut_off_ms = is_enough(c, 1 + peers.heard) ? 0 : silent_ms;
    } else if (cut_off_ms == 0) {
        cut_off_ms = now_ms;
    }
    /* A node stays behind from the loss of its links until it has caught up. */
    cut_off = cut_off_ms != 0 && (behind || cut_off_ms <= silent_ms);
    if (!cut_off && 2 * peers.ahead <= peers.linked) {
        metrics_set(o->metrics, behind_since_ms, 0);
    } else if (!behind) {
        metrics_set(o->metrics,
                    behind_since_ms,
                    cut_off ? silent_ms : now_ms - FITNESS_LAG_MS);
    }
    metrics_set(o->metrics, fit_peers, peers.fit);
    /* Losing the links to fit peers does not make an unfit node fit. */
    metrics_set(o->metrics,
                cut_off_since_ms,
                cut_off_ms != 0 && behind
                    ? smaller(cut_off_ms, o->metrics->behind_since_ms)
                    : cut_off_ms);
}

/* What others may ask. */
static void on_status_timer(uv_timer_t *timer)
{
    struct cluster_loop *c = timer->data;

    cluster_status_write(c->options.status, c->inlet.hub, &c->members);
    metrics_set(c->options.metrics,
                cluster_clock_apart_ms,
                (uint64_t)llabs(cluster_clock_ahead_ms(c->inlet.hub)));
    metrics_set(c->options.metrics,
                clock_spread_ms,
                cluster_clock_spread_ms(c->inlet.hub));
    cluster_members_look(&c->members, c->inlet.hub, c->options.registry);
    cluster_strangers_count(
        c->inlet.hub, c->options.metrics, &c->strangers_told);
    watch_peers(c);
    c->status_soon = false;
    (void)uv_timer_start(timer, on_status_timer, STATUS_MS, 0);
}

static void write_status_soon(struct cluster_loop *c)
{
    if (!c->status_soon) {
        c->status_soon = true;
        (void)uv_timer_start(
            &c->status_timer, on_status_timer, STATUS_SOON_MS, 0);
    }
}

static void on_leave_timer(uv_timer_t *timer);

static void take_event(struct cluster_loop *c, const struct hub_event *event)
{
    cluster_events_tell(c->inlet.hub, event, c->options.seed_count > 0);
    write_status_soon(c);
    switch (event->kind) {
    case HUB_MEMBER:
        if (event->node != 0 && event->member != MEMBERSHIP_FORGOTTEN) {
            /* Its events may come, and cursors that have them. */
            log_seek_expect(c->options.log, event->node);
        }
        break;
    case HUB_DUPLICATE:
    case HUB_FOREIGN:
        post(c, event->kind == HUB_FOREIGN ? MAIL_FOREIGN : MAIL_DUPLICATE);
        break;
    case HUB_READY: /* what it has caught up with may not be visible yet */
        /* The sources start now, and must know the peers. */
        cluster_status_write(c->options.status, c->inlet.hub, &c->members);
        cluster_members_settle(&c->members, c->inlet.hub);
        log_inbox_flush(c->options.log_inbox, &c->mailbox);
        break;
    case HUB_HANDED_ON:
    case HUB_GONE:
        (void)uv_timer_start(&c->leave_timer, on_leave_timer, 0, 0);
        break;
    case HUB_SEEDS_WANTED:
        cluster_seeds_look_up(&c->seeds);
        break;
    case HUB_LINKED:
    case HUB_UNLINKED:
    case HUB_STRANGER:
    case HUB_NO_LINK:
        break;
    }
}

static void tell_state(struct cluster_loop *c)
{
    const struct cluster_options *o = &c->options;
    bool must_join = o->seed_count > 0 && !o->may_be_alone;
    struct hub_state state;

    cluster_status_write_readiness(
        o->status, c->inlet.hub, o->copies, must_join);
    if (hub_next_state(c->inlet.hub, &state)) {
        metrics_set(o->metrics, copies_in_reach, state.reach);
        c->enough = c->stopping || cluster_events_tell_reach(
                                       state.reach, o->copies, c->enough);
        metrics_set(o->metrics, cluster_clock_wrong, state.clock_is_wrong);
        if (cluster_clock_tell(&c->clock, c->inlet.hub)) {
            write_status_soon(c);
        }
        log_inbox_cluster(
            o->log_inbox,
            &(struct log_cluster){.safe = state.safe,
                                  .reach = state.reach,
                                  .clock_is_wrong = state.clock_is_wrong});
    }
}

static void follow_issuers(struct cluster_loop *c)
{
    const struct cluster_options *o = &c->options;
    const struct issuer_set *heard = hub_issuers(c->inlet.hub);

    if (cluster_issuers_follow(o->issuers, heard)) {
        o->on_issuers(o->context, heard);
        write_status_soon(c);
    }
}

static void on_hub_timer(uv_timer_t *timer);

/* libuv runs a timer that restarts itself with 0 again before it polls. Ticks
 * that each take a while would then keep the loop from its sockets. */
static void set_hub_timer(struct cluster_loop *c, bool ticked)
{
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t due_ms =
        larger(hub_deadline_ms(c->inlet.hub), ticked ? now_ms + 1 : now_ms);

    (void)uv_timer_start(&c->hub_timer, on_hub_timer, due_ms - now_ms, 0);
}

static void step(void *context, struct hub_input *in)
{
    struct cluster_loop *c = context;
    struct moment now = clock_system();
    struct hub_event event;
    unsigned copies;
    void *change;

    check(!c->stepping);
    c->stepping = true;
    if (c->options.log_inbox->failed) {
        watch_peers(c); /* the process ends before the next status is due */
    }
    hub_step(c->inlet.hub, now, in);
    c->log.inbox->clock_unchecked =
        cluster_clock_check(&c->clock, c->inlet.hub, now);
    cluster_log_tell_order(&c->log, c->inlet.hub);
    tell_state(c); /* before clients are told that we are ready */
    follow_issuers(c);
    while (hub_events_next(c->inlet.hub, &event)) {
        take_event(c, &event);
    }
    cluster_gossip_send(&c->gossip);
    cluster_socket_flush(&c->sockets);
    while ((change = hub_copies_next(c->inlet.hub, clock_now(), &copies)) !=
           NULL) {
        c->options.on_copies(c->options.context, change, copies);
    }
    cluster_directory_follow(&c->directory, c->inlet.hub);
    cluster_table_save(&c->table, c->inlet.hub);
    set_hub_timer(c, in->kind == HUB_INPUT_TICK);
    c->stepping = false;
}

static void on_hub_timer(uv_timer_t *timer)
{
    step(timer->data, &(struct hub_input){.kind = HUB_INPUT_TICK});
}

/* To hand on what we have, and to say goodbye, each ends with the hub's word or
 * with its time. */
static void on_leave_timer(uv_timer_t *timer)
{
    struct cluster_loop *c = timer->data;

    if (c->says_goodbye) {
        end(c);
        return;
    }
    c->says_goodbye = true;
    (void)uv_timer_start(timer, on_leave_timer, GOODBYE_MS_MAX, 0);
    step(c, &(struct hub_input){.kind = HUB_INPUT_LEAVE});
}

static void leave(struct cluster_loop *c, uint64_t timeout_ms)
{
    (void)uv_timer_start(&c->leave_timer, on_leave_timer, timeout_ms, 0);
    step(c, &(struct hub_input){.kind = HUB_INPUT_HAND_ON});
}

static void forget(struct cluster_loop *c, uint64_t node)
{
    (void)membership_forget(
        hub_membership_mutable(c->inlet.hub), clock_now().mono_ms, node);
    step(c, &(struct hub_input){.kind = HUB_INPUT_TICK});
}

static void name_issuers(struct cluster_loop *c, struct buffer *named)
{
    cluster_issuers_name(c->options.issuers,
                         hub_issuers_mutable(c->inlet.hub),
                         buffer_view(named));
    buffer_done(named);
    free(named);
    step(c, &(struct hub_input){.kind = HUB_INPUT_TICK});
}

static void on_mail(void *context)
{
    struct cluster_loop *c = context;
    const struct mail *mail;
    size_t count = mailbox_take(&c->mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        if (mail[i].kind == MAIL_COMMITTED) {
            atomic_store(&c->committed, false);
            step(c, &(struct hub_input){.kind = HUB_INPUT_COMMITTED});
        } else if (mail[i].kind == MAIL_SHOWN) {
            c->members.prune_due_ms = 0;
            post(c, MAIL_READY);
        } else if (mail[i].kind == MAIL_FORGET) {
            forget(c, mail[i].number);
        } else if (mail[i].kind == MAIL_NAMED) {
            name_issuers(c, mail[i].content);
        } else if (mail[i].kind == MAIL_CHANGE) {
            hub_copies_await(c->inlet.hub, clock_now(), mail[i].content);
            cluster_loop_wake(c);
        } else if (mail[i].kind == MAIL_SURVEY) {
            survey_mail_send(mail[i].content, c->inlet.hub, c->options.surveys);
            cluster_loop_wake(c);
        } else if (mail[i].kind == MAIL_HURRY) {
            c->stopping = true;
            hub_copies_hurry(c->inlet.hub);
            cluster_loop_wake(c);
        } else {
            check(mail[i].kind == MAIL_LEAVE);
            leave(c, mail[i].number);
        }
    }
}

static void on_accepted(void *context, struct acceptor *a, int fd)
{
    struct cluster_loop *c = context;

    (void)a;
    cluster_socket_accept(&c->sockets, fd);
}

static void *run(void *argument)
{
    struct cluster_loop *c = argument;

    acceptor_start(&c->acceptor, &c->uv, c->listen_fd, on_accepted, c);
    check(uv_timer_start(&c->status_timer, on_status_timer, 0, 0) == 0);
    cluster_seeds_look_up(&c->seeds);
    step(c, &(struct hub_input){.kind = HUB_INPUT_TICK});
    uv_run(&c->uv, UV_RUN_DEFAULT);
    post(c, MAIL_STOPPED);
    return NULL;
}

void cluster_loop_start(struct cluster_loop *c)
{
    c->started = true;
    machine_start_thread(&c->thread, "weir cluster", run, c);
}

void cluster_loop_wake(void *cluster_loop)
{
    struct cluster_loop *c = cluster_loop;
    const struct mail mail = {.kind = MAIL_COMMITTED};

    if (!atomic_exchange(&c->committed, true)) {
        mailbox_post(&c->mailbox, &mail, 1);
    }
}

void cluster_loop_name_issuers(struct cluster_loop *c, struct bytes named)
{
    struct buffer *copy = alloc_zero(sizeof(*copy));
    const struct mail mail = {.kind = MAIL_NAMED, .content = copy};

    buffer_init(copy, CLUSTER_ISSUERS_NAMED_BYTES_MAX);
    buffer_append(copy, named);
    mailbox_post(&c->mailbox, &mail, 1);
}

enum problem cluster_loop_forget(struct cluster_loop *c, uint64_t node)
{
    const struct mail mail = {.kind = MAIL_FORGET, .number = node};
    enum problem problem = cluster_members_forgettable(&c->members, node);

    if (problem == PROBLEM_NONE) {
        mailbox_post(&c->mailbox, &mail, 1);
    }
    return problem;
}

struct mailbox *cluster_loop_mailbox(struct cluster_loop *c)
{
    return &c->mailbox;
}

void cluster_loop_post(struct cluster_loop *c, struct mail mail)
{
    mailbox_post(&c->mailbox, &mail, 1);
}

static void entropy(void *context, void *ret, size_t len)
{
    (void)context;
    randombytes_buf(ret, len);
}

static void make_hub(struct cluster_loop *c, struct bytes table)
{
    struct log_stat stat;
    struct hub_options options = {
        .address = c->address,
        .urls = c->options.urls,
        .secret = c->options.secret,
        .table = table,
        .joins = c->options.seed_count > 0,
        .settings = c->options.settings,
        .replication = cluster_log_functions(&c->log),
        .context = c->options.context,
        .entropy = entropy,
        .on_survey = c->options.on_survey,
        .registry = c->options.registry,
        .roster = c->options.roster,
        .resumes = c->options.resumes,
        .issuers = &c->options.issuers->set,
    };

    log_stat(c->options.log, &stat);
    options.identity = stat.origin;
    randombytes_buf(&options.run, sizeof(options.run));
    options.run |= 1;
    randombytes_buf(&options.random_seed, sizeof(options.random_seed));
    cluster_directory_open(&c->directory, &options, c->options.merge_data);
    c->inlet.hub = hub_new(&options, clock_now());
    c->table.digest = table.len > 0 ? hub_table_digest(c->inlet.hub) : 0;
}

/* Each part is given what it works on. */
static void make_parts(struct cluster_loop *c)
{
    const struct cluster_options *o = &c->options;

    c->inlet = (struct cluster_inlet){.step = step, .context = c};
    c->log = (struct cluster_log){
        .log = o->log,
        .inbox = o->log_inbox,
        .metrics = o->metrics,
        .intake = o->intake,
        .shard_count = o->shard_count,
        .repair = {.log = o->log, .inbox = o->log_inbox, .metrics = o->metrics},
    };
    c->clock.apart_ms_max = o->settings.clock_apart_ms_max;
    o->log_inbox->clock_unchecked = true;
    c->members.log = o->log;
    c->members.inbox = o->log_inbox;
    c->members.metrics = o->metrics;
    c->gossip.inlet = c->seeds.inlet = c->sockets.inlet = &c->inlet;
    c->sockets.intake = o->intake;
    c->sockets.connect_ms_max = o->settings.link.handshake_timeout_ms;
    c->table.path = o->table_file;
    c->table.metrics = o->metrics;
    cluster_members_begin(&c->members);
    cluster_gossip_begin(&c->gossip, &c->uv);
    cluster_seeds_begin(&c->seeds, &c->uv, o->seeds, o->seed_count);
    cluster_socket_begin(&c->sockets, &c->uv);
}

static struct cluster_loop *loop_new(const struct cluster_options *options)
{
    struct cluster_loop *c = alloc_zero(sizeof(*c));

    c->options = *options;
    c->listen_fd = c->acceptor.fd = -1;
    check(uv_loop_init(&c->uv) == 0);
    check(uv_timer_init(&c->uv, &c->hub_timer) == 0);
    check(uv_timer_init(&c->uv, &c->status_timer) == 0);
    check(uv_timer_init(&c->uv, &c->leave_timer) == 0);
    c->hub_timer.data = c->status_timer.data = c->leave_timer.data = c;
    check(mailbox_init(&c->mailbox, &c->uv, on_mail, c) == 0);
    make_parts(c);
    return c;
}

int cluster_loop_open(const struct cluster_options *options,
                      struct cluster_loop **ret,
                      struct why *why)
{
    CLEANUP(buffer_done) struct buffer table;
    struct cluster_loop *c = loop_new(options);
    int rc;

    buffer_init(&table, CLUSTER_TABLE_BYTES_MAX);
    *ret = c;
    rc = listener_open(&c->options.listen, &c->listen_fd, 1, why);
    if (rc == 0) {
        rc = cluster_gossip_listen(&c->gossip, c->listen_fd, why);
    }
    if (rc == 0) {
        rc = cluster_address_await(
            &c->options.listen, &c->options.advertise, &c->address, why);
    }
    if (rc == 0) {
        rc = cluster_table_read(c->table.path, &table, why);
    }
    if (rc == 0) {
        make_hub(c, buffer_view(&table));
        cluster_members_restore(&c->members, c->inlet.hub, buffer_view(&table));
        cluster_status_write(c->options.status, c->inlet.hub, &c->members);
    }
    return rc;
}

void cluster_loop_free(struct cluster_loop *c)
{
    if (c == NULL) {
        return;
    }
    if (c->started) {
        check(pthread_join(c->thread, NULL) == 0);
    } else {
        end(c);
        uv_run(&c->uv, UV_RUN_DEFAULT);
    }
    survey_mail_drop(&c->mailbox);
    mailbox_done(&c->mailbox);
    check(uv_loop_close(&c->uv) == 0);
    hub_free(c->inlet.hub);
    cluster_gossip_done(&c->gossip);
    cluster_members_done(&c->members);
    cluster_seeds_done(&c->seeds);
    free(c);
}
