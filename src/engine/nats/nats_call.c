/* SPDX-License-Identifier: Apache-2.0 */
/* The last token of a reply subject identifies the call. Tokens are not reused,
 * so a late response finds no call. */
#include "src/engine/nats/nats_call.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_message.h"

#include <stdarg.h>

#define CLOCK_STEP_MS_MAX 250
#define REPORT_AGAIN_MS 10000
#define COMPLAINT_MS 10000
#define REQUEST_BYTES 256 /* an estimate */

static const char *domain;
static struct nats_link_state state = {
    .trouble.text = "the first connection attempt has not finished"};
static struct map calls;
static struct list all = {&all, &all};
static uint64_t last_token;
static uint64_t now_ms = 1;
static uint64_t real_ms;
static uint64_t earliest_ms;        /* no call is due before */
static uint64_t complaint_until_ms; /* the server's error explains silence */

int nats_call_start(const struct nats_options *options)
{
    domain = options->domain;
    real_ms = engine_program_now_ms();
    map_init(&calls, 0);
    return nats_link_start(options);
}

uint64_t nats_call_now_ms(void)
{
    return now_ms;
}

const struct nats_link_state *nats_call_link(void)
{
    return &state;
}

void nats_call_flush(void)
{
    nats_link_flush(state.connection);
}

void nats_call_end(struct nats_call *call)
{
    if (call->handler != NULL) {
        map_remove(&calls, &call->node);
        list_remove(&call->link);
        call->handler = NULL;
    }
}

void nats_call_postpone(struct nats_call *call, uint64_t wait_ms)
{
    call->due_ms = state.connection != 0 ? now_ms + wait_ms : 0;
    earliest_ms = smaller(earliest_ms, call->due_ms);
}

void nats_call_begin(struct nats_call *call,
                     nats_call_handler *handler,
                     uint64_t wait_ms)
{
    nats_call_end(call);
    call->handler = handler;
    call->token = ++last_token;
    nats_call_postpone(call, wait_ms);
    map_insert(
        &calls, &call->node, bytes_of(&call->token, sizeof(call->token)));
    list_push_back(&all, &call->link);
}

void nats_call_reply(const struct nats_call *call,
                     char ret[NATS_CALL_SUBJECT_BYTES])
{
    (void)snprintf(ret,
                   NATS_CALL_SUBJECT_BYTES,
                   "%s.%" PRIu64,
                   state.inbox,
                   call != NULL ? call->token : 0);
}

void nats_call_api(const struct nats_call *call,
                   const char *body,
                   const char *format,
                   ...)
{
    char subject[NATS_CALL_SUBJECT_BYTES];
    char reply[NATS_CALL_SUBJECT_BYTES];
    natsMsg *message = NULL;
    va_list arguments;
    size_t len;

    if (state.connection == 0) {
        return;
    }
    len = (size_t)snprintf(subject,
                           sizeof(subject),
                           "$JS.%s%sAPI.",
                           domain != NULL ? domain : "",
                           domain != NULL ? "." : "");
    va_start(arguments, format);
    len += (size_t)vsnprintf(
        subject + len, sizeof(subject) - len, format, arguments);
    va_end(arguments);
    nats_call_reply(call, reply);
    check(len < sizeof(subject) &&
          natsMsg_Create(&message, subject, reply, body, (int)strlen(body)) ==
              NATS_OK);
    nats_link_send(message, REQUEST_BYTES);
}

/* The line is "NATS/1.0 408 Request Timeout". */
static char *parse_status(natsMsg *message, struct nats_call_response *r)
{
    struct bytes head;
    struct bytes line;
    struct bytes word;

    if (!nats_message_head(message, &head)) {
        r->status = NATS_CALL_NO_RESPONDERS;
        return texts_string(bytes_text("this libnats is not supported"));
    }
    if (!bytes_split(&head, '\r', &line) || !bytes_split(&line, ' ', &word) ||
        !bytes_split(&line, ' ', &word) || !text_decimal(word, &r->status)) {
        return NULL;
    }
    if (r->status == NATS_CALL_NO_RESPONDERS && line.len == 0) {
        line = bytes_text("JetStream is not enabled or not available");
    }
    return texts_string(line);
}

static void dispatch(natsMsg *message)
{
    const char *dot = strrchr(natsMsg_GetSubject(message), '.');
    struct nats_call_response r = {
        .body = bytes_of(natsMsg_GetData(message),
                         (size_t)natsMsg_GetDataLength(message))};
    AUTO_FREE char *text = NULL;
    struct map_node *node = NULL;
    struct nats_call *call;
    struct bytes error;
    uint64_t token;

    if (dot != NULL && text_decimal(bytes_text(dot + 1), &token)) {
        node = map_find(&calls, bytes_of(&token, sizeof(token)));
    }
    if (node == NULL) {
        return;
    }
    error = json_value_find(r.body, "error");
    if (r.body.len == 0) {
        text = parse_status(message, &r);
    } else if (error.len > 0) {
        r.error = json_value_number_at(error, "code");
        r.code = json_value_number_at(error, "err_code");
        text = json_value_string(json_value_find(error, "description"));
    }
    r.failed = r.status != 0 || r.error != 0;
    r.text = text != NULL ? text : "";
    call = map_entry(node, struct nats_call, node);
    call->handler(call, &r);
}

/* A handler may end or begin any call, so the due ones are set aside first. */
static void expire(uint64_t due_ms, const char *text)
{
    const struct nats_call_response r = {
        .failed = true, .silent = true, .text = text};
    struct list due;

    list_init(&due);
    earliest_ms = UINT64_MAX;
    list_each_safe(node, &all)
    {
        uint64_t own_ms = list_entry(node, struct nats_call, link)->due_ms;

        if (own_ms <= due_ms) {
            list_remove(node);
            list_push_back(&due, node);
        } else {
            earliest_ms = smaller(earliest_ms, own_ms);
        }
    }
    while (!list_empty(&due)) {
        struct nats_call *call = list_entry(due.next, struct nats_call, link);
        nats_call_handler *handler = call->handler;

        nats_call_end(call);
        handler(call, &r);
    }
}

const char *nats_call_silence(void)
{
    return state.connection == 0 || now_ms < complaint_until_ms
               ? state.trouble.text
               : "JetStream does not respond; it may have no leader";
}

void nats_call_tick(void)
{
    uint64_t before_ms = real_ms;

    real_ms = engine_program_now_ms();
    now_ms += smaller(real_ms - before_ms, CLOCK_STEP_MS_MAX);
    if (now_ms >= earliest_ms) {
        expire(now_ms, nats_call_silence());
    }
}

static void report_trouble(void)
{
    static struct why reported;
    static uint64_t reported_ms;

    if (strcmp(reported.text, state.trouble.text) != 0 ||
        now_ms - reported_ms >= REPORT_AGAIN_MS) {
        reported = state.trouble;
        reported_ms = now_ms;
        engine_program_tell(ENGINE_FRAME_TROUBLE, "%s", reported.text);
    }
}

static bool adopt(const struct nats_link_state *next)
{
    bool troubled = next->troubles != state.troubles;
    bool replaced = next->connection != state.connection;

    if (troubled) {
        state.trouble = next->trouble;
        report_trouble();
        complaint_until_ms = replaced ? 0 : now_ms + COMPLAINT_MS;
    }
    if (replaced) {
        /* Handlers see that there is no connection, and so send nothing. */
        nats_call_flush();
        state.connection = 0;
        complaint_until_ms = 0;
        expire(UINT64_MAX, state.trouble.text);
    }
    if (troubled || replaced) {
        state = *next;
    }
    return troubled || replaced;
}

bool nats_call_receive(void (*on_record)(natsMsg *message))
{
    static struct nats_link_batch batch;
    struct nats_link_state next;

    nats_link_take(&batch, &next);
    for (size_t i = 0; i < batch.count; i++) {
        const char *reply = natsMsg_GetReply(batch.items[i]);

        if (reply != NULL && reply[0] != '\0') {
            on_record(batch.items[i]);
        } else {
            dispatch(batch.items[i]);
            natsMsg_Destroy(batch.items[i]);
        }
    }
    batch.count = 0;
    return adopt(&next);
}
