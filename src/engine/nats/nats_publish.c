/* SPDX-License-Identifier: Apache-2.0 */
/* Nats-Expected-Stream is not used: the stream would store that header, and
 * servers before 2.10 then refuse to mirror the message. */
#include "src/engine/nats/nats_publish.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_message.h"

#define RESEND_MS 1000 /* doubles after each silence */
#define DOUBLINGS_MAX 3
#define FOREVER_MS UINT32_MAX
#define PAUSE_MS 100
#define FRESH_MS 5000
#define HEADER_TOO_LARGE 10097 /* an error code that libnats 3.4 lacks */
#define STATUS_CONFLICT 409    /* a copy of the message is being stored */

struct nats_publish_target {
    struct list link;
    struct list runnable; /* in that list while it has records to send */
    struct nats_stream stream;
    struct list queue;
    struct list sent;  /* repeatable records without a response, in order */
    uint64_t moved_ms; /* when the first of them became the first */
    unsigned silences;
    char *subject;
    uint64_t window_ms;
    bool ready;
    struct why trouble; /* why a record has had to wait, or is empty */
};

static struct list targets = {&targets, &targets};
static struct list runnable = {&runnable, &runnable};

static void fail(struct nats_publish *p,
                 enum engine_write_outcome outcome,
                 const char *reason)
{
    p->on_done(
        p,
        (struct engine_write_result){
            .outcome = p->doubt_ms != 0 ? ENGINE_WRITE_UNKNOWN : outcome},
        reason);
}

static void wake(struct nats_publish_target *t)
{
    if (t->ready && list_empty(&t->runnable)) {
        list_push_back(&runnable, &t->runnable);
    }
}

/* The record waits until an inspection has found the stream's leader. */
static void retry(struct nats_publish *p, const struct why *why)
{
    p->target->ready = false;
    p->target->trouble = *why;
    list_push_back(&p->target->queue, &p->link);
}

/* A leader can fail to store a message that its followers have stored, so an
 * internal error proves nothing. */
static bool is_refusal(const struct nats_call_response *r)
{
    return (r->error >= 400 && r->error < 500 && r->error != STATUS_CONFLICT) ||
           (r->code == JSStreamStoreFailedErr &&
            strstr(r->text, "maximum") != NULL);
}

static void on_failure(struct nats_publish *p,
                       const struct nats_call_response *r)
{
    bool unheard = r->status == NATS_CALL_NO_RESPONDERS;
    struct why why;

    (void)why_set(&why,
                  RC_IO,
                  "stream %s: %s",
                  p->target->stream.name,
                  unheard ? "no leader is available" : r->text);
    if (r->code == JSStreamMessageExceedsMaximumErr ||
        r->code == HEADER_TOO_LARGE) {
        fail(p, ENGINE_WRITE_TOO_LARGE, why.text);
    } else if (is_refusal(r)) {
        fail(p, ENGINE_WRITE_REFUSED, why.text);
    } else if (unheard) {
        retry(p, &why);
    } else {
        p->doubt_ms = p->doubt_ms != 0 ? p->doubt_ms : p->sent_ms;
        if (p->record.unique.len > 0) {
            retry(p, &why);
        } else {
            fail(p, ENGINE_WRITE_UNKNOWN, why.text);
        }
    }
}

static void end_attempt(struct nats_publish *p)
{
    struct nats_publish_target *t = p->target;

    if (t->sent.next == &p->link) {
        t->moved_ms = nats_call_now_ms();
    }
    list_remove(&p->link);
    nats_call_end(&p->call);
}

static void on_response(struct nats_call *call,
                        const struct nats_call_response *r)
{
    enum { STREAM, SEQ, DUPLICATE, MEMBERS };
    static const char *const names[] = {"stream", "seq", "duplicate", NULL};
    struct nats_publish *p = list_entry(call, struct nats_publish, call);
    struct engine_write_result result = {.outcome = ENGINE_WRITE_STORED};
    struct bytes m[MEMBERS];

    if (r->failed) {
        end_attempt(p);
        on_failure(p, r);
        return;
    }

    /* Any subscriber of the subject can respond. */
    if (!json_value_pick(r->body, names, m) ||
        !text_decimal(m[SEQ], &result.number)) {
        return;
    }
    end_attempt(p);
    p->target->silences = 0;
    if (!json_value_is(m[STREAM], p->target->stream.name)) {
        p->target->ready = false;
        fail(p, ENGINE_WRITE_UNKNOWN, "another stream has taken the subject");
        return;
    }
    if (json_value_true(m[DUPLICATE]) && p->doubt_ms == 0) {
        result.outcome = ENGINE_WRITE_REPEATED;
    }
    p->target->trouble.text[0] = '\0';
    p->on_done(p, result, "");
}

static void send_record(struct nats_publish *p)
{
    struct nats_publish_target *t = p->target;
    char reply[NATS_CALL_SUBJECT_BYTES];
    natsMsg *message;
    size_t bytes = 0;

    p->sent_ms = engine_program_now_ms();
    if (p->doubt_ms != 0 && p->sent_ms - p->doubt_ms > t->window_ms / 2) {
        fail(p,
             ENGINE_WRITE_UNKNOWN,
             "the stream did not respond within its duplicate window");
        return;
    }
    nats_call_begin(&p->call, on_response, FOREVER_MS);
    nats_call_reply(&p->call, reply);
    message = nats_message_new(&p->record, t->subject, reply, &bytes);
    if (message != NULL && bytes <= nats_call_link()->payload_bytes_max) {
        nats_link_send(message, bytes + NATS_CALL_SUBJECT_BYTES);
        if (p->record.unique.len > 0) {
            t->moved_ms =
                list_empty(&t->sent) ? nats_call_now_ms() : t->moved_ms;
            list_push_back(&t->sent, &p->link);
        }
        return;
    }
    nats_call_end(&p->call);
    if (message == NULL) {
        fail(p, ENGINE_WRITE_REFUSED, "NATS cannot carry one of the headers");
        return;
    }
    natsMsg_Destroy(message);
    fail(p, ENGINE_WRITE_TOO_LARGE, "the record exceeds NATS's max_payload");
}

void nats_publish_run(void)
{
    struct list *node;

    while ((node = list_pop_front(&runnable)) != NULL) {
        struct nats_publish_target *t =
            list_entry(node, struct nats_publish_target, runnable);

        t->ready = t->ready && nats_call_link()->connection != 0;
        while (t->ready && (node = list_pop_front(&t->queue)) != NULL) {
            send_record(list_entry(node, struct nats_publish, link));
        }
    }
}

/* The first subject without wildcards, or else the first one with "weir" in
 * their place. NULL: the stream has none. */
static char *choose_subject(struct bytes subjects)
{
    CLEANUP(buffer_done)
    struct buffer filled = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    AUTO_FREE char *first = NULL;
    struct bytes rest;
    struct bytes item;
    struct json j;

    json_value_items(&j, subjects);
    while (json_value_item(&j, &item)) {
        char *subject = json_value_string(item);

        if (subject != NULL && strpbrk(subject, "*>") == NULL) {
            return subject;
        }
        if (first == NULL) {
            first = subject;
        } else {
            free(subject);
        }
    }
    rest = bytes_text(first != NULL ? first : "");
    while (bytes_split(&rest, '.', &item)) {
        bool wild = bytes_equal_text(item, "*") || bytes_equal_text(item, ">");

        buffer_text(&filled, filled.len > 0 ? "." : "");
        buffer_append(&filled, wild ? bytes_text("weir") : item);
    }
    return filled.len > 0 ? texts_string(buffer_view(&filled)) : NULL;
}

static bool configure(struct nats_publish_target *t, struct bytes config)
{
    const char *fault = NULL;

    free(t->subject);
    t->subject = choose_subject(json_value_find(config, "subjects"));
    t->window_ms = json_value_number_at(config, "duplicate_window") / 1000000;
    if (t->subject == NULL) {
        fault = "it has no subjects; it may be a mirror";
    } else if (json_value_true(json_value_find(config, "no_ack"))) {
        fault = "it does not acknowledge messages (no_ack)";
    } else {
        return true;
    }
    (void)why_set(&t->trouble,
                  RC_MALFORMED,
                  "cannot write to the stream %s: %s",
                  t->stream.name,
                  fault);
    return false;
}

static void on_inspected(struct nats_stream *stream,
                         uint64_t inspection,
                         struct bytes config)
{
    struct nats_publish_target *t =
        list_entry(stream, struct nats_publish_target, stream);
    struct list *node;

    (void)inspection;
    t->ready = config.len > 0 && configure(t, config);
    wake(t);
    if (config.len == 0) {
        t->trouble = stream->trouble;
    }
    if (t->ready || (config.len == 0 && !stream->lasting)) {
        return;
    }
    while ((node = list_pop_front(&t->queue)) != NULL) {
        fail(list_entry(node, struct nats_publish, link),
             ENGINE_WRITE_REFUSED,
             t->trouble.text);
    }
}

struct nats_publish_target *nats_publish_target(struct nats_topic *topic,
                                                uint32_t partition)
{
    struct nats_publish_target *t = alloc_zero(sizeof(*t));

    t->stream.topic = topic;
    t->stream.partition = partition;
    t->stream.on_inspected = on_inspected;
    nats_stream_init(&t->stream);
    list_init(&t->queue);
    list_init(&t->sent);
    list_init(&t->runnable);
    list_push_back(&targets, &t->link);
    return t;
}

static void inspect_if_due(struct nats_publish_target *t)
{
    const struct nats_stream *s = &t->stream;

    if (!s->busy &&
        (s->finished_ms == 0 || nats_call_now_ms() - s->finished_ms >=
                                    (t->ready ? FRESH_MS : PAUSE_MS))) {
        (void)nats_stream_inspect(&t->stream);
    }
}

void nats_publish_start(struct nats_publish *publish,
                        struct nats_publish_target *target)
{
    publish->target = target;
    list_push_back(&target->queue, &publish->link);
    inspect_if_due(target);
    wake(target);
}

enum engine_write_outcome nats_publish_cancel(struct nats_publish *publish,
                                              struct why *why)
{
    const struct nats_publish_target *t = publish->target;
    bool doubtful = publish->call.handler != NULL || publish->doubt_ms != 0;

    nats_call_end(&publish->call);
    list_remove(&publish->link);
    if (t->trouble.text[0] != '\0') {
        *why = t->trouble;
    } else {
        (void)why_set(why, RC_IO, "%s", nats_call_silence());
    }
    return doubtful ? ENGINE_WRITE_UNKNOWN : ENGINE_WRITE_REFUSED;
}

/* A stream responds in order. While the oldest record keeps changing, the
 * stream is only busy, and repeats would make that worse. */
static void notice_silence(struct nats_publish_target *t)
{
    const struct nats_call_response silence = {
        .failed = true, .silent = true, .text = nats_call_silence()};
    uint64_t wait_ms = (uint64_t)RESEND_MS
                       << smaller(t->silences, DOUBLINGS_MAX);
    struct list *node;

    if (list_empty(&t->sent) || nats_call_now_ms() - t->moved_ms < wait_ms) {
        return;
    }
    t->silences++;
    while ((node = list_pop_front(&t->sent)) != NULL) {
        on_response(&list_entry(node, struct nats_publish, link)->call,
                    &silence);
    }
}

void nats_publish_tick(void)
{
    list_each(node, &targets)
    {
        struct nats_publish_target *t =
            list_entry(node, struct nats_publish_target, link);

        nats_stream_tick(&t->stream);
        notice_silence(t);
        if (!list_empty(&t->queue)) {
            inspect_if_due(t);
        }
    }
}
