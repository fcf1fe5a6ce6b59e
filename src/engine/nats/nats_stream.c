/* SPDX-License-Identifier: Apache-2.0 */
/* STREAM.INFO can have several responses, and not only from the leader. */
#include "src/engine/nats/nats_stream.h"

#include "base/hash.h"
#include "base/larger.h"
#include "proto/json/json_value.h"
#include "src/engine/common/engine_program.h"

/* A request that arrives during an election is dropped. */
#define RESEND_MS 1000

static void on_info(struct nats_call *call, const struct nats_call_response *r);

static void send_request(struct nats_stream *s)
{
    s->sent_ms = nats_call_now_ms();
    nats_call_api(&s->call, "", "STREAM.INFO.%s", s->name);
}

static void request(struct nats_stream *s)
{
    nats_topic_stream(s->topic, s->partition, s->name);
    nats_call_begin(&s->call, on_info, NATS_CALL_WAIT_MS);
    send_request(s);
}

static void begin(struct nats_stream *s)
{
    s->busy = true;
    s->again = false;
    s->behind = false;
    s->inspection++;
    s->floor = s->highest;
    if (s->missing || s->partition >= s->topic->count) {
        nats_topic_await(s->topic, &s->waiter);
    } else {
        request(s);
    }
}

static void finish(struct nats_stream *s, struct bytes config)
{
    nats_call_end(&s->call);
    s->finished_ms = nats_call_now_ms();
    s->on_inspected(s, s->inspection, config);
    s->busy = false;
    if (s->again) {
        begin(s);
    }
}

static void fail(struct nats_stream *s, bool lasting)
{
    s->lasting = lasting;
    finish(s, bytes_of(NULL, 0));
}

static void on_listed(struct nats_topic_waiter *waiter)
{
    struct nats_stream *s = list_entry(waiter, struct nats_stream, waiter);

    if (s->partition < s->topic->count) {
        request(s);
    } else if (s->topic->count == 0) {
        s->trouble = s->topic->trouble;
        fail(s, s->topic->lasting);
    } else {
        (void)why_set(&s->trouble,
                      RC_NOT_FOUND,
                      "the topic has no partition %" PRIu32,
                      s->partition);
        fail(s, true);
    }
}

static void on_failure(struct nats_stream *s,
                       const struct nats_call_response *r)
{
    bool missing = r->code == JSStreamNotFoundErr;

    /* The topic may have other streams now, or create this one again. */
    if (missing && !s->missing) {
        s->missing = true;
        nats_call_end(&s->call);
        nats_topic_await(s->topic, &s->waiter);
        return;
    }
    if (missing && s->topic->trouble.text[0] != '\0') {
        s->trouble = s->topic->trouble;
    } else {
        (void)why_set(&s->trouble, RC_IO, "stream %s: %s", s->name, r->text);
    }
    fail(s, missing || nats_call_link()->refused);
}

/* A server leaves itself out of the replicas, so a follower that responds lists
 * the leader there. */
static bool is_from_leader(struct bytes cluster)
{
    struct bytes leader = json_value_find(cluster, "leader");
    struct bytes replica;
    struct json j;

    if (!json_value_given(cluster)) {
        return true;
    }
    if (leader.len <= strlen("\"\"")) {
        return false;
    }
    json_value_items(&j, json_value_find(cluster, "replicas"));
    while (json_value_item(&j, &replica)) {
        if (bytes_equal(json_value_find(replica, "name"), leader)) {
            return false;
        }
    }
    return true;
}

/* JetStream does not record why a message is gone, so the configuration must
 * tell. A mirror leaves out the numbers that its filter does not match. */
static enum engine_frame_passed explain_missing(struct bytes config)
{
    struct bytes mirror = json_value_find(config, "mirror");

    if (json_value_given(json_value_find(mirror, "filter_subject")) ||
        json_value_given(json_value_find(mirror, "subject_transforms"))) {
        return ENGINE_FRAME_HOLES;
    }
    return json_value_number_at(config, "max_msgs_per_subject") > 0 ||
                   json_value_true(json_value_find(config, "allow_rollup_hdrs"))
               ? ENGINE_FRAME_SUPERSEDED
               : ENGINE_FRAME_DELETED;
}

static struct nats_stream_state parse_state(struct bytes state,
                                            struct bytes created,
                                            struct bytes cluster)
{
    uint64_t messages = json_value_number_at(state, "messages");
    uint64_t last = json_value_number_at(state, "last_seq");
    uint64_t first =
        messages > 0 ? json_value_number_at(state, "first_seq") : last + 1;

    return (struct nats_stream_state){
        .first = first,
        .last = last,
        .deleted = larger(last + 1, first + messages) - first - messages,
        .created = hash_checksum(created),
        .leader = hash_checksum(json_value_find(cluster, "leader"))};
}

static void check_replicas(const struct nats_stream *s, struct bytes config)
{
    if (!s->topic->warned &&
        json_value_number_at(config, "num_replicas") == 1) {
        s->topic->warned = true;
        engine_program_tell(ENGINE_FRAME_WARNING,
                            "the stream %s has a single replica, so the loss "
                            "of one server loses its records",
                            s->name);
    }
}

static void on_info(struct nats_call *call, const struct nats_call_response *r)
{
    enum { CONFIG, STATE, CREATED, CLUSTER, MEMBERS };
    static const char *const names[] = {
        "config", "state", "created", "cluster", NULL};
    struct nats_stream *s = list_entry(call, struct nats_stream, call);
    struct nats_stream_state state;
    struct bytes m[MEMBERS];

    if (r->failed) {
        s->highest = s->behind ? 0 : s->highest;
        on_failure(s, r);
        return;
    }
    if (!json_value_pick(r->body, names, m) || m[STATE].len == 0 ||
        !is_from_leader(m[CLUSTER])) {
        return;
    }
    state = parse_state(m[STATE], m[CREATED], m[CLUSTER]);
    state.missing = explain_missing(m[CONFIG]);
    if (state.created != s->state.created) {
        s->highest = 0;
    } else if (state.last < s->floor) {
        /* A new leader responds before it has applied its log. Only a stream
         * that stays behind for a whole inspection has lost records. */
        s->behind = true;
        return;
    }
    s->state = state;
    s->highest = larger(s->highest, state.last);
    s->missing = false;
    s->topic->compacted =
        json_value_number_at(m[CONFIG], "max_msgs_per_subject") == 1;
    if (json_value_is(json_value_find(m[CONFIG], "retention"), "limits")) {
        check_replicas(s, m[CONFIG]);
        finish(s, m[CONFIG]);
        return;
    }
    (void)why_set(&s->trouble,
                  RC_MALFORMED,
                  "the stream %s is a work queue or interest-based, and so "
                  "removes what was read; weir needs the retention 'limits'",
                  s->name);
    fail(s, true);
}

void nats_stream_init(struct nats_stream *stream)
{
    list_init(&stream->waiter.link);
    stream->waiter.on_listed = on_listed;
}

uint64_t nats_stream_inspect(struct nats_stream *stream)
{
    if (stream->busy) {
        stream->again = true;
        return stream->inspection + 1;
    }
    begin(stream);
    return stream->inspection;
}

void nats_stream_tell_compaction(const struct nats_topic *topic,
                                 uint32_t serial)
{
    if (topic->compacted) {
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_COMPACTED,
                                   .serial = serial,
                                   .number = ENGINE_FRAME_BY_SUBJECT});
    }
}

void nats_stream_tick(struct nats_stream *stream)
{
    if (stream->call.handler != NULL &&
        nats_call_now_ms() - stream->sent_ms >= RESEND_MS) {
        send_request(stream);
    }
}
