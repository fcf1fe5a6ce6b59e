/* SPDX-License-Identifier: Apache-2.0 */
/* What peers of other releases send in surveys. The input is lines, in one of
 * two forms:
 *
 *     a topic's name, a peer's question, the parts of peers
 *     the target of a GET, the parts of peers
 *
 * A shard with some clients adds its own part. Each merge must be a part again,
 * and a client's response must be JSON. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "src/node/api/survey_topics.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/config_sink.h"
#include "src/node/monitor/explain/explain_range.h"
#include "src/node/survey/survey_tally.h"
#include "tests/lib/shard_world.h"

#define STEPS_MAX 1000
#define SURVEYS_MAX (1 + EXPLAIN_RANGE_EVENTS_MAX) /* for one request */
#define NODES_MAX 8

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* The peers are 1 and 2. */
static void show_cluster(void *context,
                         enum shard_cluster_form form,
                         struct buffer *out)
{
    (void)context;
    (void)form;
    buffer_text(out,
                "{\"node\":\"0000000000000008\",\"size\":3,\"members\":["
                "{\"node\":\"0000000000000001\",\"state\":\"alive\"},"
                "{\"node\":\"0000000000000002\",\"state\":\"suspect\"},"
                "{\"node\":\"0000000000000008\",\"state\":\"alive\"}]}");
}

/* The user key-0 has a record of each kind. */
static struct shard_world *world_new(void)
{
    struct shard_world *w = shard_world_new(NULL);

    w->shard->options.cluster.show = show_cluster;
    w->catalog_sink = config_sink_parse(
        bytes_text("s"),
        bytes_text("{\"name\":\"s\",\"url\":\"http://receiver\",\"format\":"
                   "\"json\",\"channels\":[\"/default/*\"]}"));
    w->catalog_sink->added = false;
    shard_world_compile_sinks(w);
    for (int i = 0; i < 2; i++) {
        struct shard_peer *p = shard_world_websocket(w);

        shard_peer_subscribe(p, "a", "/default/a");
        shard_peer_subscribe(p, "b", "/default/*");
        shard_peer_subscribe(p, "c", "/nowhere/a");
        shard_peer_unsubscribe(p, "a");
        shard_world_publish(w, "/default/a", "1");
        shard_world_settle(w);
    }
    shard_peer_end(w->peers[0], true);
    shard_world_settle(w);
    return w;
}

static void add_own(struct shard_world *w,
                    struct survey_part part,
                    struct survey_tally *tally)
{
    part.state = alloc_zero(part.topic->state_bytes + 1);
    buffer_init(&part.out, SURVEY_PART_BYTES_MAX);
    for (int steps = 0; !shard_survey(w->shard, w->now, &part); steps++) {
        check(steps < STEPS_MAX);
    }
    check(part.out.len == 0 || survey_is_object(buffer_view(&part.out)));
    survey_tally_add(tally, w->shard->options.node, PEER_OUTCOME_AWAITED);
    survey_tally_take(tally,
                      w->shard->options.node,
                      PEER_OUTCOME_RESPONDED,
                      part.out.len > 0 ? buffer_view(&part.out)
                                       : bytes_text("{}"));
    if (part.topic->release != NULL) {
        part.topic->release(part.state);
    }
    free(part.state);
    buffer_done(&part.out);
}

/* False: the result is too large. */
static bool survey(struct shard_world *w,
                   const struct survey_topic *topic,
                   struct bytes question,
                   struct bytes parts,
                   struct buffer *out)
{
    CLEANUP(survey_tally_done) struct survey_tally tally = {0};
    struct bytes part;
    bool fits;

    add_own(w, (struct survey_part){topic, .question = question}, &tally);
    for (uint64_t n = 1; n < NODES_MAX && bytes_split(&parts, '\n', &part);
         n++) {
        survey_tally_add(&tally, n, PEER_OUTCOME_AWAITED);
        survey_tally_take(&tally, n, PEER_OUTCOME_RESPONDED, part);
    }
    fits = survey_tally_write(&tally, topic, question, out);
    check(fits ? survey_is_object(buffer_view(out)) : out->overflowed);
    return fits;
}

static void ask_as_peer(struct shard_world *w,
                        const struct survey_topic *topic,
                        struct bytes lines)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = SURVEY_PART_BYTES_MAX};
    struct bytes question;

    if (bytes_split(&lines, '\n', &question) &&
        question.len <= SURVEY_QUESTION_BYTES_MAX &&
        survey_is_object(question)) {
        (void)survey(w, topic, question, lines, &out);
    }
}

static void ask_as_client(struct shard_world *w,
                          struct bytes target,
                          struct bytes parts)
{
    struct shard_peer *p = shard_world_connect(w);
    struct list calls;
    int surveys = 0;

    shard_peer_send(p, "GET ");
    shard_peer_send_bytes(p, target);
    shard_peer_send(p, " HTTP/1.1\r\nHost: h\r\nx-api-key: ");
    shard_peer_send(p, shard_world_key(w, NULL, NULL, true, 0));
    shard_peer_send(p, "\r\n\r\n");
    shard_world_settle(w);
    list_init(&calls);
    for (shard_take_calls(w->shard, &calls); !list_empty(&calls);
         shard_take_calls(w->shard, &calls)) {
        struct call *c = list_entry(list_pop_front(&calls), struct call, node);

        if (c->survey != NULL) {
            check(++surveys <= SURVEYS_MAX);
            c->status =
                survey(w, c->survey, buffer_view(&c->body), parts, &c->answer)
                    ? 200
                    : 500;
            shard_world_step(
                w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = c});
        }
    }
    shard_world_settle(w);
    check(surveys == 0 || (shard_peer_answer(p, NULL) != 0 &&
                           survey_is_object(buffer_view(&p->taken))));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes lines = bytes_of(data, len);
    const struct survey_topic *topic;
    struct shard_world *w;
    struct bytes first;

    if (!bytes_split(&lines, '\n', &first)) {
        return 0;
    }
    w = world_new();
    topic = survey_topics_find(first);
    if (topic != NULL) {
        ask_as_peer(w, topic, lines);
    } else if (!bytes_contain_text(first, " ")) {
        ask_as_client(w, first, lines);
    }
    shard_world_free(w);
    return 0;
}
