/* SPDX-License-Identifier: Apache-2.0 */
/* In a cluster the consumer may be on a follower, which can lag behind the
 * leader. So only the leader's state proves anything. */
#include "src/engine/nats/nats_read.h"

#include "base/check.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"

#define INSPECT_MS 1500 /* unless the node asks more often */
#define IDLE_BEHIND_MAX 6
#define PROBES_MAX 16 /* since a response may hold a message */

static size_t probes;

static void end_probe(struct nats_read *r)
{
    nats_call_end(&r->probe);
    probes -= r->probing;
    r->probing = false;
    r->probed_empty = false;
}

void nats_read_stop(struct nats_read *read)
{
    read->step = NATS_READ_OFF;
    end_probe(read);
    nats_link_clear(&read->held);
    nats_pull_stop(&read->pull);
    nats_consumer_delete(&read->consumer);
}

static void end(struct nats_read *r, const char *reason)
{
    engine_program_report(
        ENGINE_FRAME_ENDED, r->stream->partition, r->serial, "%s", reason);
    nats_read_stop(r);
}

static void end_because(struct nats_read *r, const char *reason)
{
    struct why why;

    (void)why_set(&why,
                  RC_IO,
                  "cannot read the stream %s from %" PRIu64 ": %s",
                  r->stream->name,
                  r->next,
                  reason);
    end(r, why.text);
}

static void send_record(struct nats_read *r, const struct nats_message *m)
{
    struct engine_record record = nats_message_record(m);

    engine_program_record(r->stream->partition, r->serial, m->number, &record);
    r->next = m->number + 1;
}

static void send_passed(struct nats_read *r, uint64_t last)
{
    engine_program_send(
        &(struct engine_frame){.kind = ENGINE_FRAME_PASSED,
                               .partition = r->stream->partition,
                               .serial = r->serial,
                               .number = last,
                               .last = r->stream->state.missing});
    r->next = last + 1;
}

static void request_proof(struct nats_read *r)
{
    r->provable = r->held.count;
    r->inspection = nats_stream_inspect(r->stream);
}

void nats_read_deliver(struct nats_read *read,
                       natsMsg *message,
                       const struct nats_message *parsed)
{
    if (read->step != NATS_READ_RUNNING ||
        !bytes_equal_text(parsed->consumer, read->consumer.name)) {
        natsMsg_Destroy(message);
        return;
    }
    if (parsed->delivery != ++read->deliveries) {
        natsMsg_Destroy(message);
        end_because(read, "a message was lost between the servers");
        return;
    }
    end_probe(read);
    read->idle_behind = 0;
    read->stream->highest = larger(read->stream->highest, parsed->number);
    nats_pull_count(&read->pull, parsed);
    if (read->held.count > 0 || parsed->number > read->next) {
        nats_link_add(&read->held, message);
        if (read->held.count == 1) {
            request_proof(read);
        }
        return;
    }

    /* A lagging follower starts too early. */
    if (parsed->number == read->next) {
        send_record(read, parsed);
    }
    natsMsg_Destroy(message);
    nats_pull_next(&read->pull);
}

/* The count of deleted messages exposes a follower that has expired messages
 * a moment before its leader. */
static bool is_hole(const struct nats_read *r, uint64_t last)
{
    const struct nats_stream_state *state = &r->stream->state;

    return state->first < r->next && last - r->next < state->deleted;
}

static void release(struct nats_read *r)
{
    struct nats_link_batch *held = &r->held;
    size_t done = 0;

    for (; done < held->count; done++) {
        struct nats_message m;

        check(nats_message_parse(held->items[done], &m));
        if (m.number > r->next &&
            (done >= r->provable || !is_hole(r, m.number - 1))) {
            break;
        }
        if (m.number > r->next) {
            send_passed(r, m.number - 1);
        }
        if (m.number == r->next) {
            send_record(r, &m);
        }
        natsMsg_Destroy(held->items[done]);
    }
    held->count -= done;
    memmove(held->items, held->items + done, held->count * sizeof(natsMsg *));
    if (done < r->provable) {
        end_because(r, "that record was trimmed");
    } else if (held->count > 0) {
        request_proof(r);
    } else {
        nats_pull_next(&r->pull);
    }
}

static void on_probe(struct nats_call *call,
                     const struct nats_call_response *response)
{
    struct nats_read *r = list_entry(call, struct nats_read, probe);

    end_probe(r);
    if (response->code == JSNoMessageFoundErr) {
        r->probed_empty = true;
        r->inspection = nats_stream_inspect(r->stream);
    }
}

/* Asks the leader for any message from the position on. */
static void probe(struct nats_read *r)
{
    char body[80];

    (void)snprintf(body,
                   sizeof(body),
                   "{\"seq\":%" PRIu64 ",\"next_by_subj\":\">\"}",
                   r->next);
    probes++;
    r->probing = true;
    r->probed_last = r->stream->state.last;
    nats_call_begin(&r->probe, on_probe, NATS_CALL_WAIT_MS);
    nats_call_api(&r->probe, body, "STREAM.MSG.GET.%s", r->stream->name);
}

static void pass(struct nats_read *r)
{
    r->probed_empty = false;
    if (is_hole(r, r->probed_last)) {
        send_passed(r, r->probed_last);
        r->idle_behind = 0;
    }
}

static void on_idle(struct nats_pull *pull)
{
    struct nats_read *r = list_entry(pull, struct nats_read, pull);
    const struct nats_stream_state *state = &r->stream->state;

    if (r->held.count > 0 || state->last < r->next) {
        return;
    }
    if (state->first > r->next) {
        end_because(r, "that record was trimmed");
    } else if (++r->idle_behind > IDLE_BEHIND_MAX) {
        end_because(r, "the consumer's server does not deliver that record");
    } else if (is_hole(r, state->last) && !r->probing && !r->probed_empty &&
               probes < PROBES_MAX) {
        probe(r);
    }
}

static void on_over(struct nats_pull *pull)
{
    if (list_entry(pull, struct nats_read, pull)->held.count == 0) {
        nats_pull_next(pull);
    }
}

static void on_failure(struct nats_pull *pull, const char *reason)
{
    end_because(list_entry(pull, struct nats_read, pull), reason);
}

static void on_created(struct nats_consumer *consumer, const char *failure)
{
    struct nats_read *r = list_entry(consumer, struct nats_read, consumer);
    struct why why;

    if (failure != NULL) {
        (void)why_set(&why, RC_IO, "cannot create a consumer: %s", failure);
        end_because(r, why.text);
        return;
    }
    r->step = NATS_READ_CONFIRMING;
    r->inspection = nats_stream_inspect(r->stream);
}

static void check_position(struct nats_read *r)
{
    r->began = r->stream->state;
    if (r->next < r->began.first) {
        end_because(r, "that record was trimmed");
    } else if (r->next > r->began.last + 1) {
        end_because(r, "that position is beyond the end");
    } else {
        r->step = NATS_READ_CREATING;
        nats_consumer_create(&r->consumer, r->stream, r->next, 0);
    }
}

void nats_read_inspected(struct nats_read *read, uint64_t inspection, bool good)
{
    const struct nats_stream_state *state = &read->stream->state;
    bool awaited = inspection >= read->inspection;

    if (read->step == NATS_READ_OFF ||
        (read->step == NATS_READ_CHECKING && !awaited)) {
        return;
    }
    if (!good) {
        end(read, read->stream->trouble.text);
    } else if (read->step == NATS_READ_CHECKING) {
        check_position(read);
    } else if (state->created != read->began.created) {
        end_because(read, "the stream was deleted and created again");
    } else if (state->leader != read->began.leader) {
        end_because(read, "the stream has a new leader");
    } else if (awaited && read->step == NATS_READ_CONFIRMING) {
        read->step = NATS_READ_RUNNING;
        nats_pull_next(&read->pull);
    } else if (awaited && read->held.count > 0) {
        release(read);
    } else if (awaited && read->probed_empty) {
        pass(read);
    }
}

void nats_read_init(struct nats_read *read, struct nats_stream *stream)
{
    read->stream = stream;
    read->consumer.on_created = on_created;
    read->pull = (struct nats_pull){.consumer = &read->consumer,
                                    .topic = stream->topic,
                                    .on_over = on_over,
                                    .on_idle = on_idle,
                                    .on_failure = on_failure};
    nats_pull_init(&read->pull);
}

void nats_read_start(struct nats_read *read, uint32_t serial, uint64_t number)
{
    nats_read_stop(read);
    read->step = NATS_READ_CHECKING;
    read->serial = serial;
    read->next = larger(number, 1);
    read->deliveries = 0;
    read->idle_behind = 0;
    read->inspection = nats_stream_inspect(read->stream);
}

void nats_read_tick(struct nats_read *read)
{
    if (read->step != NATS_READ_OFF && !read->stream->busy &&
        nats_call_now_ms() - read->stream->finished_ms >= INSPECT_MS) {
        (void)nats_stream_inspect(read->stream);
    }
}
