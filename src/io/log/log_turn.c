/* SPDX-License-Identifier: Apache-2.0 */
/* What a turn of the log's thread does. */
#include "src/io/log/log_turn.h"

#include "base/check.h"
#include "base/larger.h"
#include "src/io/log/log_scrubber.h"
#include "src/io/log/peer_batch.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_usage.h"
#include "storage/log/log_break.h"
#include "storage/log/log_budget.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Trimming once in so many commits costs less than in each (LIMITS.md, 1d). */
#define COMMITS_PER_TRIM 16

/* A larger batch waits for the link's bandwidth rather than for a sync. */
#define EAGER_BYTES_MAX ((size_t)1 << 20)

/* A write holds 16 MB at most, so load alone does not make it this slow. */
#define SLOW_WRITE_MS 500
#define SLOW_SCORE 3
#define SLOW_IDLE_MS 30000

/* For the cluster thread to send a ping, and for the peers to read it before
 * the exit resets the connections. */
#define LAST_PING_MS 250

/* The cluster thread takes a moment to notice a jump of the clock. */
static void follow_clock(struct log_thread *t)
{
    bool jumped = !t->clock_is_wrong && clock_has_jumped();

    log_window_pause(t->options.log, t->inbox.clock_unchecked || jumped);
    metrics_set(t->options.metrics, cluster_clock_wrong, jumped);
    commit_clock(t->commit, t->clock_is_wrong || jumped);
}

uint64_t log_turn_due_ms(const struct log_thread *t)
{
    return commit_waiting(t->commit) || t->sources.deleting
               ? 0
               : smaller(commit_deadline_ms(t->commit),
                         log_scrubber_due_ms(t->options.scrubber));
}

bool log_turn_take(struct log_thread *t, uint64_t until_ms)
{
    struct log_cluster cluster;
    struct list *node;
    bool goes_on;

    goes_on = log_inbox_take(
        &t->inbox, commit_under_way(t->commit), until_ms, &t->work, &cluster);
    commit_publish(t->commit, &t->work.publishes);
    while ((node = list_pop_front(&t->work.batches)) != NULL) {
        struct batch *batch = list_entry(node, struct batch, node);

        if (batch_is_engine(batch) &&
            log_scrubber_aged(t->options.scrubber, batch->origin) >
                log_seek_last(t->options.log, batch->origin)) {
            t->trimmed_ms = 0; /* its records may expire in this turn */
        }
        if (!batch_is_engine(batch) ||
            log_sources_admit(&t->sources, t->options.log, batch->origin)) {
            commit_store(t->commit, batch);
        } else {
            batch_unref(batch);
        }
    }
    if (t->work.order_changed) {
        commit_order(t->commit, &t->work.order);
    }
    if (t->work.cluster_changed) {
        commit_cluster(t->commit, &cluster.safe, cluster.reach);
        t->ready.reach = cluster.reach;
        t->clock_is_wrong = cluster.clock_is_wrong;
    }
    follow_clock(t);
    return goes_on || commit_waiting(t->commit);
}

static void wake_cluster(const struct log_thread *t)
{
    if (t->on_append != NULL) {
        t->on_append(t->on_append_context);
    }
}

void log_turn_exit(struct log_thread *t)
{
    t->inbox.failed = true;
    wake_cluster(t);
    (void)usleep(t->options.clustered ? LAST_PING_MS * 1000 : 0);
    _exit(1);
}

/* What reached the disk is unknown, and asking again cannot tell (fsync(2) may
 * forget the error): the only honest thing is to end, and to start again from
 * what is there. */
static _Noreturn void end_process(struct log_thread *t, const struct why *why)
{
    logger_line(LOGGER_LOG_FAILED,
                "reason=\"%s\" action=\"the node exits; unacknowledged "
                "publishes may or may not be stored\"",
                why->text);
    log_turn_exit(t);
}

/* What the log says to the turn; a full one is told of once, until it takes
 * events again. */
static void note_result(struct log_thread *t, int rc, const struct why *why)
{
    if (rc == RC_IO) {
        end_process(t, why);
    }
    if (rc != 0 && !t->refusing) {
        logger_line(LOGGER_LOG_REFUSES, "reason=\"%s\"", why->text);
    } else if (rc == 0 && t->refusing) {
        logger_line(LOGGER_LOG_ACCEPTS, "again=yes");
    }
    t->refusing = rc != 0;
}

/* A node that has caught up applies its floors before it serves readers. */
static void follow_registry(struct log_thread *t, bool review)
{
    struct why why;

    if (log_scrubber_follow(t->options.scrubber, &why) != 0 ||
        (review && log_trimmer_review(&t->trimmer, &why) != 0)) {
        end_process(t, &why);
    }
}

static void scrub(struct log_thread *t, bool busy)
{
    struct why why;

    if ((log_trimmer_lacks_catalog(&t->trimmer) &&
         log_trimmer_review(&t->trimmer, &why) != 0) ||
        log_scrubber_step(t->options.scrubber, busy, &why) != 0) {
        end_process(t, &why);
    }
}

static void post(struct log_thread *t, uint32_t shard, struct batch *batch)
{
    const struct mail mail = {.kind = MAIL_BATCH, .content = batch_ref(batch)};

    mailbox_post(t->shards[shard], &mail, 1);
}

void log_turn_answer(void *context, struct batch *batch)
{
    struct log_thread *t = context;

    for (uint32_t i = 0; i < t->options.shard_count; i++) {
        if (!list_empty(&batch->answers[i])) {
            post(t, i, batch);
        }
    }
    batch_unref(batch);
}

static void time_events(struct log_thread *t, struct batch *batch)
{
    batch->safe_ms = clock_now().mono_ms;
    if (event_origin_copies(batch->origin) > 1) {
        metrics_took(&t->options.metrics->copy_ms,
                     batch->safe_ms - batch->added_ms);
    }
}

/* A sleeping shard is not woken for a batch that none of its clients needs. */
static void deliver(struct log_thread *t)
{
    struct batch *batch;

    while ((batch = commit_take(t->commit)) != NULL) {
        const struct mail offer = {.kind = MAIL_BATCH, .content = batch};

        if (batch->event_count > 0) {
            time_events(t, batch);
        }
        for (uint32_t i = 0; i < t->options.shard_count; i++) {
            if (!list_empty(&batch->answers[i]) ||
                !mailbox_offer(t->shards[i], &offer)) {
                post(t, i, batch);
            }
        }
        batch_unref(batch);
    }
}

/* Whether replication has something to do about the order of events. */
static bool ask_cluster(struct log_thread *t)
{
    struct order_request request = commit_request(t->commit);
    bool is_new = request.round != t->round || request.missing != 0;

    t->round = request.round;
    log_inbox_ask(&t->inbox, t->commit);
    metrics_set(t->options.metrics, cluster_spare_origin, request.in_doubt);
    return is_new;
}

static void tell_pruned(struct log_thread *t, int count, struct why *why)
{
    struct vector have;

    if (count == RC_IO) {
        end_process(t, why);
    }
    if (count > 0) {
        log_seek_vector(t->options.log, &have);
        commit_prune(t->commit, &have);
        deliver(t);
        wake_cluster(t);
        logger_line(LOGGER_LOG_PRUNED, "origins=%d", count);
    }
}

static void prune(struct log_thread *t)
{
    struct why why;

    tell_pruned(t, log_crowd_prune(&t->crowd, &t->work, &why), &why);
}

/* Without a doubt, the log has every eager event of the earlier turns, so only
 * the peers that will get further ones are holders. False: the log refused. */
static bool set_holders(struct log_thread *t, bool sends)
{
    static const struct vector none;
    struct why why;
    int rc = log_set_holders(
        t->options.log, sends ? &t->work.order.takers : &none, &why);

    check(!commit_request(t->commit).in_doubt);
    if (rc == RC_IO) {
        end_process(t, &why);
    }
    return rc == 0;
}

/* A full log refuses a publish before any peer has it. */
static void send_eagerly(struct log_thread *t, const struct commit_eager *eager)
{
    if (eager->own->record_bytes <= EAGER_BYTES_MAX &&
        log_append_prepare(t->options.log, eager->events, eager->count) &&
        set_holders(t, true)) {
        t->sent_eagerly = true;
        commit_sends_eagerly(t->commit);
        log_inbox_offer(
            &t->inbox,
            peer_batch_encode(eager->own, eager->after, &t->work.order.takers));
        wake_cluster(t);
    }
}

void log_turn_begin(struct log_thread *t)
{
    struct commit_eager eager;

    metrics_set(t->options.metrics, log_since_ms, clock_now().mono_ms);
    log_window_now(t->options.log, clock_since_boot());
    follow_registry(t, false);
    t->appends = commit_waiting(t->commit);
    t->now = clock_now();
    t->why.text[0] = '\0';
    if (t->appends && t->work.cluster_changed) {
        commit_advance(t->commit, t->now);
        deliver(t);
    }
    eager = commit_begin(t->commit, t->now, &t->why);
    if (t->options.clustered && t->appends &&
        commit_request(t->commit).round != t->round && ask_cluster(t)) {
        wake_cluster(t); /* the round runs during the write */
    }
    if (eager.own != NULL) {
        send_eagerly(t, &eager);
    } else if (log_sent_eagerly(t->options.log) && !t->refusing &&
               !commit_request(t->commit).in_doubt) {
        (void)set_holders(t, t->sent_eagerly);
    }
}

/* A slow write of events raises the score, and a fast one lowers it, so a
 * single pause of the process or the disk is not reported. The score moves no
 * client: it is the evidence for naming the disk when the node is behind. */
static void time_write(struct log_thread *t, uint64_t began_ms, bool wrote)
{
    uint64_t now_ms = clock_now().mono_ms;

    if (wrote && now_ms - began_ms > SLOW_WRITE_MS) {
        t->slow_score = smaller(t->slow_score + 1, 2 * SLOW_SCORE);
        t->slow_ms = now_ms;
    } else if (t->slow_score > 0 &&
               (wrote || now_ms - t->slow_ms > SLOW_IDLE_MS)) {
        t->slow_score--;
    }
    metrics_set(t->options.metrics, disk_slow, t->slow_score >= SLOW_SCORE);
}

/* One turn: what waits goes into the log, what has become visible out to the
 * shards. */
static void commit(struct log_thread *t, struct moment now, bool appends)
{
    int rc = commit_step(t->commit, now, &t->why);
    size_t appended = commit_take_appended(t->commit);
    size_t lost;

    time_write(t, now.mono_ms, appended > 0);
    if (appends && (rc != 0 || appended > 0)) {
        note_result(t, rc, &t->why);
    } else if (rc == RC_IO) {
        end_process(t, &t->why);
    }
    if (appended > 0 && t->options.clustered) {
        log_inbox_written(&t->inbox, now.mono_ms);
    }
    lost = commit_take_lost(t->commit);
    if (lost >
        0) { /* they were acknowledged, so a warning is all that is left */
        logger_line(LOGGER_LOG_LOST,
                    "events=%zu reason=\"durability is memory\"",
                    lost);
    }
    /* A floor may cover the new events, or they have aged out at a peer. */
    follow_registry(t, t->trimmed_ms == 0);
    deliver(t);
    if (t->work.shown != NULL) {
        t->trimmer.joining = false;
        t->trimmed_ms = 0; /* what was kept meanwhile goes in this turn */
        follow_registry(t, true);
        log_ready_begin(&t->ready, t->options.log, t->work.shown, now.mono_ms);
    }
    if (t->ready.waiting != NULL) {
        prune(t); /* the first cursors must cover what peers have forgotten */
        log_ready_step(&t->ready, t->options.log, now.mono_ms);
    }
    t->appended += appended;
    if (t->on_append != NULL && (ask_cluster(t) || appended > 0)) {
        t->on_append(t->on_append_context);
    }
    if (appends) {
        t->commits++;
    }
}

static void warn_no_journal(bool *told, int error)
{
    if (error != 0 && !*told) {
        logger_line(LOGGER_LOG_JOURNAL,
                    "reason=\"cannot create the file 'journal' in data_dir: "
                    "%s\" action=\"each commit takes two syncs; no event is at "
                    "risk\"",
                    strerror(error));
    }
    *told = error != 0;
}

static void count_forks(struct log_thread *t)
{
    const struct log_forks forks = log_break_forks(t->options.log);

    metrics_set(t->options.metrics, log_forks, forks.count);
    metrics_set(t->options.metrics, cluster_forks, forks.found_count);
    if (forks.found_count > t->forks_told) {
        t->forks_told = forks.found_count;
        logger_line(
            LOGGER_CLUSTER_FORKED,
            "origin=%016llx from=%016llx to=%016llx reason=\"the origin's node "
            "continued without these events, after it lost them in a crash or "
            "was reset to an older copy of its data\" action=\"readers get a "
            "gap for them; if other nodes have them, restart this node with an "
            "empty data directory to copy them\"",
            (unsigned long long)forks.last.origin,
            (unsigned long long)forks.last.after,
            (unsigned long long)forks.last.until);
    }
}

static void count_log(struct log_thread *t)
{
    struct metrics *metrics = t->options.metrics;
    struct log *log = t->options.log;
    struct usage_values values =
        index_latest_usage(log_index(log), bytes_of(NULL, 0), NULL);
    struct log_stat stat;

    count_forks(t);
    log_stat(log, &stat);
    metrics_set(metrics, log_corrupt_records, stat.corrupt_count);
    metrics_set(metrics, log_record_bytes, stat.record_bytes);
    metrics_set(metrics, log_window_bytes, stat.window_bytes);
    metrics_set(metrics, log_window_bytes_max, stat.bytes_max);
    metrics_set(metrics, log_window_bytes_fit, stat.bytes_fit);
    metrics_set(metrics, log_events, stat.event_count);
    metrics_set(metrics, log_evicted, index_usage_evicted(log_index(log)));
    metrics_set(metrics, log_index_bytes, stat.index_bytes);
    metrics_set(metrics, log_index_bytes_max, stat.index_bytes_max);
    metrics_set(metrics, log_values, values.count);
    metrics_set(metrics, log_value_bytes, values.bytes);
    metrics_set(metrics, log_value_index_bytes, values.memory);
    warn_no_journal(&t->journal_told, stat.journal_error);
}

/* What clients have seen stays seen, whatever ends the node: on disk with each
 * append, and here when none follows. */
static void save_visible(struct log_thread *t)
{
    struct why why;

    if (log_visible_save(t->options.log, &why) == RC_IO) {
        end_process(t, &why);
    }
}

static void trim(struct log_thread *t)
{
    struct why why = {{0}};

    follow_registry(t, true);
    if (log_trimmer_run(&t->trimmer, t->appended, t->refusing, &why) != 0) {
        end_process(t, &why);
    }
    if (t->appended == 0) {
        save_visible(t);
    }
    t->trimmed_ms = clock_now().mono_ms;
    t->trim_at_bytes = index_bytes(log_index(t->options.log)) +
                       log_budget_trim_interval(t->options.log);
    t->commits = 0;
    t->appended = 0;
    count_log(t);
}

/* Replication looks again at what the log has and wants. */
static void change_windows(struct log_thread *t)
{
    struct why why;

    if (t->work.config == NULL) {
        return;
    }
    t->trimmer.backlog |= t->work.config->retention_ms < t->trimmer.age_max_ms;
    t->trimmer.age_max_ms = t->work.config->retention_ms;
    t->trimmer.sweep_ms = t->work.config->sweep_ms;

    /* First, because only configured partitions give values. */
    log_sources_configure(t->options.log, t->work.config);
    if (log_scrubber_configure(t->options.scrubber, t->work.config, &why) !=
        0) {
        end_process(t, &why);
    }
    if (t->work.config->source_count > 0) {
        wake_cluster(t);
    }
    config_snapshot_unref(t->work.config);
    t->work.config = NULL;
    log_inbox_configured(&t->inbox);
}

/* One hole a turn, so that no publisher waits for long. */
static void mend(struct log_thread *t)
{
    struct list *node = list_pop_front(&t->work.mends);
    struct log_mend *m;
    struct why why;
    int count;

    if (node == NULL) {
        return;
    }
    m = list_entry(node, struct log_mend, node);
    log_scrubber_repairing(t->options.scrubber);
    count = log_mend_run(t->options.log, m, t->options.scrubber, &why);
    free(m);
    if (count == RC_IO) {
        end_process(t, &why);
    }
    if (count > 0) {
        atomic_fetch_add(&t->inbox.mended, (size_t)count);
        metrics_add(t->options.metrics, records_repaired, (uint64_t)count);
        count_log(t);
    }
    atomic_fetch_sub(&t->inbox.mending, 1);
}

static void retire(struct log_thread *t)
{
    struct why why;

    tell_pruned(t, log_sources_retire(&t->sources, t->options.log, &why), &why);
}

/* A trim first moves the journal's events to LMDB, so a busy log trims right
 * after that has happened anyway. No event waits there for over two seconds.
 */
static bool trim_is_due(const struct log_thread *t)
{
    return t->refusing ||
           (!log_append_waits(t->options.log) &&
            (t->commits >= COMMITS_PER_TRIM ||
             index_bytes(log_index(t->options.log)) >= t->trim_at_bytes)) ||
           clock_now().mono_ms - t->trimmed_ms >= LOG_INBOX_WAIT_MS_MAX;
}

void log_turn_finish(struct log_thread *t)
{
    struct why why;
    int rc;

    save_visible(t);
    if (!commit_request(t->commit).in_doubt) {
        (void)set_holders(t, false);
    }
    rc = log_finish(t->options.log, &why);
    if (rc == RC_IO) {
        end_process(t, &why);
    }
    if (rc != 0) {
        logger_line(LOGGER_LOG_JOURNAL,
                    "reason=\"%s\" action=\"the newest events stay in the file "
                    "'journal' until the next start; keep that file\"",
                    why.text);
    }
}

void log_turn_run(struct log_thread *t)
{
    commit(t, t->now, t->appends);
    change_windows(t);
    t->inbox.edition = larger(t->inbox.edition, t->work.edition);
    mend(t);
    if (log_trimmer_drop_stale(&t->trimmer, &t->work)) {
        wake_cluster(t);
    }
    if (trim_is_due(t) || t->work.nodes != NULL) {
        trim(t);
        prune(t);
        retire(t);
    } else if (t->sources.deleting) {
        retire(t);
    }
    scrub(t, t->appends);
    metrics_set(t->options.metrics, log_since_ms, 0);
}
