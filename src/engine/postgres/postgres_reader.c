/* SPDX-License-Identifier: Apache-2.0 */
/* The node's frames are taken between rounds, so every response rests on a
 * statement that began after its request. */
#include "src/engine/postgres/postgres_reader.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_fetch.h"
#include "src/engine/postgres/postgres_log.h"
#include "src/engine/postgres/postgres_outbox.h"
#include "src/engine/postgres/postgres_poll.h"

/* The pause between polls doubles while nothing happens. */
#define POLL_MS_MIN 2
#define RETRY_MS 500
#define RELAX_BUSY_MS 2000
#define RELAX_FAILED_MS 60000
#define STUCK_MOVES_MAX 4  /* more are reported */
#define ASK_MOVING_MS 1000 /* a longer backlog is moved after the response */
#define PARTITIONS_MAX POSTGRES_TOPIC_PARTITIONS_MAX

struct postgres_reader {
    const struct engine_open *open;
    struct postgres_link link;
    struct postgres_topic topic;
    struct postgres_fetch fetch;
    struct postgres_poll poll;
    bool seen; /* the tables have existed */

    bool asked;
    uint32_t ask_serial;
    struct buffer ask_body;

    struct {
        bool wanted;
        uint32_t serial;
        uint64_t time_ms;
    } finds[PARTITIONS_MAX];

    bool starved;         /* the last move skipped the oldest row */
    uint64_t stuck_moves; /* that could not take the oldest row */
    uint64_t move_at_ms;
    uint64_t pause_ms;
    uint64_t relax_at_ms;
    uint64_t warn_at_ms;
};

static void report_missing(enum engine_frame_kind kind,
                           uint32_t partition,
                           uint32_t serial)
{
    engine_program_report(
        kind, partition, serial, "the topic has no partition %u", partition);
}

static void take_frame(struct postgres_reader *r,
                       const struct engine_frame *frame)
{
    uint32_t p = frame->partition;

    if (frame->kind == ENGINE_FRAME_ASK) {
        r->asked = true;
        r->ask_serial = frame->serial;
        buffer_clear(&r->ask_body);
        buffer_append(&r->ask_body, frame->body);
    } else if (p >= PARTITIONS_MAX) {
        if (frame->kind == ENGINE_FRAME_READ) {
            report_missing(ENGINE_FRAME_ENDED, p, frame->serial);
        }
    } else if (frame->kind == ENGINE_FRAME_FIND) {
        r->finds[p].wanted = true;
        r->finds[p].serial = frame->serial;
        r->finds[p].time_ms = frame->number;
    } else if (frame->kind == ENGINE_FRAME_READ) {
        r->fetch.reads[p] = (struct postgres_read){
            .active = true, .serial = frame->serial, .next = frame->number};
    } else if (frame->kind == ENGINE_FRAME_STOP) {
        r->fetch.reads[p].active = false;
    }
}

static bool is_reading(const struct postgres_reader *r)
{
    for (uint32_t p = 0; p < PARTITIONS_MAX; p++) {
        if (r->fetch.reads[p].active) {
            return true;
        }
    }
    return false;
}

static enum postgres_outcome poll_tables(struct postgres_reader *r)
{
    return postgres_poll_run(
        &r->poll, &r->fetch, &r->topic, &r->link, r->asked);
}

static void report_move(struct postgres_reader *r, const char *reason)
{
    engine_program_tell(ENGINE_FRAME_TROUBLE,
                        "weir cannot move rows from the outbox %s: %s",
                        r->topic.names[POSTGRES_OUTBOX],
                        reason);
    r->move_at_ms = engine_program_now_ms() + RETRY_MS;
}

/* A move that fails does not keep the log from being read. */
static enum postgres_outcome move_once(struct postgres_reader *r,
                                       struct postgres_move *move,
                                       bool *ret_moved)
{
    uint64_t oldest = r->poll.oldest;
    uint64_t signature = r->topic.columns.signature;
    enum postgres_outcome result =
        postgres_outbox_move(&r->topic, &r->link, move);
    enum postgres_outcome outcome =
        result == POSTGRES_LOST ? result : POSTGRES_DONE;
    struct why why = r->link.why;
    bool stuck;

    if (move->altered || result == POSTGRES_FAILED) {
        outcome = postgres_topic_find_columns(&r->topic, &r->link);
    }
    if (outcome == POSTGRES_DONE) {
        outcome = poll_tables(r);
    }
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    *ret_moved =
        !r->poll.outbox_filled || (r->poll.oldest != oldest && !move->kept);
    stuck = result == POSTGRES_BUSY || move->kept;
    r->stuck_moves = *ret_moved ? 0 : r->stuck_moves + stuck;
    r->starved = !*ret_moved && !r->starved;
    if (stuck ? r->stuck_moves > STUCK_MOVES_MAX
              : result != POSTGRES_DONE &&
                    signature == r->topic.columns.signature) {
        report_move(r,
                    move->kept ? "a trigger keeps them from being deleted"
                               : why.text);
    }
    return POSTGRES_DONE;
}

/* For an ASK it moves all rows that were there before, but no later ones, since
 * a busy application may never leave the outbox empty. */
static enum postgres_outcome poll_and_move(struct postgres_reader *r,
                                           bool *ret_moved)
{
    uint64_t end_ms = engine_program_now_ms() + ASK_MOVING_MS;
    enum postgres_outcome outcome = poll_tables(r);

    while (outcome == POSTGRES_DONE && r->poll.outbox_filled &&
           engine_program_now_ms() >= r->move_at_ms) {
        struct postgres_move move = {.wait = r->starved,
                                     .oldest_bytes = r->poll.oldest_bytes};

        outcome = move_once(r, &move, ret_moved);
        if (!r->asked || move.complete || !(*ret_moved || r->starved) ||
            engine_program_now_ms() >= end_ms) {
            break;
        }
    }
    return outcome;
}

static void send_bounds(const struct postgres_reader *r, uint32_t p)
{
    if (p >= r->topic.partition_count) {
        report_missing(ENGINE_FRAME_TROUBLE, p, r->ask_serial);
        return;
    }
    engine_program_send(&(struct engine_frame){.kind = ENGINE_FRAME_BOUNDS,
                                               .partition = p,
                                               .serial = r->ask_serial,
                                               .number = r->poll.firsts[p],
                                               .last = r->poll.lasts[p]});
}

static void respond_to_ask(struct postgres_reader *r)
{
    struct bytes listed = buffer_view(&r->ask_body);
    uint32_t p;

    r->asked = false;
    engine_program_send(
        &(struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                               .serial = r->ask_serial,
                               .number = r->topic.partition_count});
    for (p = 0; listed.len == 0 && p < r->topic.partition_count; p++) {
        send_bounds(r, p);
    }
    while (bytes_take_u32(&listed, &p)) {
        send_bounds(r, p);
    }
}

static enum postgres_outcome respond_to_finds(struct postgres_reader *r)
{
    enum postgres_outcome outcome = POSTGRES_DONE;

    for (uint32_t p = 0; p < PARTITIONS_MAX && outcome == POSTGRES_DONE; p++) {
        struct engine_frame found = {.kind = ENGINE_FRAME_FOUND,
                                     .partition = p,
                                     .serial = r->finds[p].serial};

        if (!r->finds[p].wanted) {
            continue;
        }
        r->finds[p].wanted = false;
        outcome = postgres_log_find(
            &r->topic, &r->link, p, r->finds[p].time_ms, &found.number);
        if (found.number > 0) {
            engine_program_send(&found);
        } else if (outcome == POSTGRES_DONE) {
            report_missing(ENGINE_FRAME_TROUBLE, p, found.serial);
        }
    }
    return outcome;
}

/* Tables that have vanished may be in the middle of a restore, which new ones
 * would break. So they are never created again. */
static enum postgres_outcome open_topic(struct postgres_reader *r)
{
    const struct postgres_shape shape = {r->open->partition_count,
                                         r->open->retention_ms,
                                         r->open->settings.constraints ==
                                             ENGINE_CONSTRAINTS_FALSE};
    enum postgres_outcome outcome;

    if (r->topic.partition_count > 0) {
        return postgres_link_is_up(&r->link) ? POSTGRES_DONE : POSTGRES_LOST;
    }
    postgres_topic_done(&r->topic);
    if (postgres_topic_init(
            &r->topic, bytes_text(r->open->topic), &r->link.why) != 0) {
        return POSTGRES_FAILED;
    }
    r->topic.outbox = &r->open->outbox;
    r->poll.pages = 0;
    r->relax_at_ms = 0;
    outcome = postgres_link_connect(&r->link);
    if (outcome == POSTGRES_DONE) {
        outcome = postgres_topic_open(
            &r->topic, &r->link, r->open->was_read || r->seen ? NULL : &shape);
    }
    r->seen |= outcome == POSTGRES_DONE &&
               (shape.partition_count == 0 ||
                shape.partition_count == r->topic.partition_count);
    return outcome;
}

/* Reading continues while the table is locked or belongs to another role. */
static enum postgres_outcome relax(struct postgres_reader *r)
{
    enum postgres_outcome outcome = postgres_topic_relax(&r->topic, &r->link);
    uint64_t now_ms = engine_program_now_ms();

    if (outcome == POSTGRES_DONE || outcome == POSTGRES_LOST) {
        r->relax_at_ms = UINT64_MAX;
        return outcome;
    }
    if (now_ms >= r->warn_at_ms) {
        engine_program_tell(ENGINE_FRAME_WARNING, "%s", r->link.why.text);
        r->warn_at_ms = now_ms + RELAX_FAILED_MS;
    }
    r->relax_at_ms =
        now_ms + (outcome == POSTGRES_BUSY ? RELAX_BUSY_MS : RELAX_FAILED_MS);
    return POSTGRES_DONE;
}

/* Sets the pause before the next round. */
static enum postgres_outcome run_round(struct postgres_reader *r)
{
    enum postgres_outcome outcome = open_topic(r);
    bool moved = false;
    bool behind = false;

    if (outcome == POSTGRES_DONE && engine_program_now_ms() >= r->relax_at_ms) {
        outcome = relax(r);
    }
    if (outcome != POSTGRES_DONE) {
        return outcome;
    }
    for (uint32_t p = r->topic.partition_count; p < PARTITIONS_MAX; p++) {
        postgres_fetch_end(&r->fetch, p, "the topic has no such partition");
    }
    if (r->asked || is_reading(r)) {
        outcome = poll_and_move(r, &moved);
    }
    if (outcome == POSTGRES_DONE && r->asked) {
        respond_to_ask(r);
    }
    if (outcome == POSTGRES_DONE) {
        outcome = respond_to_finds(r);
    }
    if (outcome == POSTGRES_DONE) {
        outcome = postgres_fetch_run(&r->fetch, &r->topic, &r->link, &behind);
    }
    if (outcome == POSTGRES_DONE) {
        postgres_log_trim(&r->topic, &r->link);
    }
    r->pause_ms = moved || behind
                      ? 0
                      : smaller(larger(2 * r->pause_ms, POLL_MS_MIN),
                                POSTGRES_POLL_MS_MAX);
    return outcome;
}

/* An ASK stays open, and gets its response once the tables can be read. */
static void fail(struct postgres_reader *r)
{
    r->topic.partition_count = 0;
    r->pause_ms = RETRY_MS;
    engine_program_report(ENGINE_FRAME_TROUBLE,
                          ENGINE_FRAME_NO_PARTITION,
                          r->asked ? r->ask_serial : 0,
                          "%s",
                          r->link.why.text);
    for (uint32_t p = 0; p < PARTITIONS_MAX; p++) {
        postgres_fetch_end(&r->fetch, p, r->link.why.text);
    }
}

_Noreturn void postgres_reader_run(const struct engine_open *open)
{
    struct postgres_reader *r = alloc_zero(sizeof(*r));

    r->open = open;
    r->link.settings = &open->settings;
    buffer_init(&r->ask_body, ENGINE_FRAME_BODY_BYTES_MAX);
    for (;;) {
        struct engine_frame frame;
        int wait_ms = (int)r->pause_ms;

        engine_program_flush();
        for (; engine_program_receive(wait_ms, &frame); wait_ms = 0) {
            take_frame(r, &frame);
        }
        if (run_round(r) != POSTGRES_DONE) {
            fail(r);
        }
    }
}
