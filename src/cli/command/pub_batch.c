/* SPDX-License-Identifier: Apache-2.0 */
/* A ring: answers come in the order of the requests. */
#include "src/cli/command/pub_batch.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "src/cli/args/say.h"

#include <inttypes.h>
#include <stdio.h>

#define REQUEST_BYTES_MAX (8 * 1024 * 1024)
/* A request takes no event more once it holds so much. */
#define GATHER_BYTES_MAX (500 * 1024)

void pub_batch_done(struct pub_batches *b)
{
    for (size_t i = 0; i < PUB_BATCH_WAITING_MAX; i++) {
        buffer_done(&b->requests[i]);
    }
    *b = (struct pub_batches){0};
}

bool pub_batch_full(const struct pub_batches *b)
{
    return b->added - b->answered == PUB_BATCH_WAITING_MAX ||
           b->bytes >= PUB_BATCH_BYTES_MAX;
}

bool pub_batch_none(const struct pub_batches *b)
{
    return b->added == b->answered;
}

void pub_batch_add(struct pub_batches *b, size_t count, struct bytes request)
{
    size_t place = b->added % PUB_BATCH_WAITING_MAX;

    check(!pub_batch_full(b));
    check(count > 0);
    b->items[place] = (struct pub_batch){.first = b->taken + 1, .count = count};
    b->taken += count;
    buffer_init(&b->requests[place], request.len);
    buffer_append(&b->requests[place], request);
    b->bytes += request.len;
    b->added++;
}

/* The keys of the next `count` events, whose texts stand in `text`. */
static void make_keys(
    const struct pub_batches *b,
    const char *key,
    size_t count,
    char text[CLIENT_MSG_EVENTS_MAX][IDEMPOTENCY_KEY_BYTES_MAX + 1],
    struct bytes *ret_keys)
{
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(text[i],
                       IDEMPOTENCY_KEY_BYTES_MAX + 1,
                       "%s-%" PRIu64,
                       key,
                       b->taken + 1 + i);
        ret_keys[i] = bytes_text(text[i]);
    }
}

/* Events go out escaped, in a request of their own size. */
static int add_request(struct pub_batches *b,
                       const struct client_request_events *events,
                       const struct pub_batch_form *form)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REQUEST_BYTES_MAX};
    struct bytes channel = bytes_text(form->channel);
    char id[24];

    if (form->who != NULL) {
        (void)snprintf(id, sizeof(id), "%" PRIu64, b->added);
        client_request_publish(
            form->who, bytes_text(id), channel, events, &text);
    } else {
        client_request_publish_body(channel, events, &text);
    }
    if (text.overflowed) {
        return RC_TOO_LARGE;
    }
    pub_batch_add(b, events->count, buffer_view(&text));
    return 0;
}

static const char *fault_of(struct bytes event)
{
    if (!text_utf8_valid(event)) {
        return "is not UTF-8 text";
    }
    if (json_too_deep(event)) {
        return "is nested more than 128 levels deep";
    }
    if (event.len > 0 && strchr("{['", event.data[0]) != NULL) {
        return "is not JSON; write it whole, in one argument or line, with "
               "double quotes around names and strings: '{\"text\":\"hello\"}'";
    }
    if ((event.len > 1 && event.data[0] == '/' &&
         text_is_word(bytes_of(event.data + 1, 1), "")) ||
        bytes_contain_text(event, "://")) {
        return "is not JSON, but like a channel or URL; the order is "
               "[http://HOST:PORT] CHANNEL EVENT, and a string needs its own "
               "quotes";
    }
    return "is not JSON; a string needs its own quotes: '\"hello\"'";
}

/* The server would refuse the whole request, in words for programs. */
static bool is_json(const struct pub_batches *b,
                    size_t count,
                    struct bytes event,
                    struct pub_source *source)
{
    if (json_valid(event)) {
        return true;
    }
    say_line(
        "weir", "event %" PRIu64 " %s", b->taken + 1 + count, fault_of(event));
    pub_source_end(source);
    source->failed = true;
    return false;
}

int pub_batch_gather(struct pub_batches *b,
                     struct pub_source *source,
                     const struct pub_batch_form *form)
{
    CLEANUP(buffer_done)
    struct buffer text = {.cap = CLIENT_MSG_EVENTS_MAX *
                                 PUB_SOURCE_LINE_BYTES_MAX};
    struct bytes texts[CLIENT_MSG_EVENTS_MAX];
    struct bytes keys[CLIENT_MSG_EVENTS_MAX];
    char key_texts[CLIENT_MSG_EVENTS_MAX][IDEMPOTENCY_KEY_BYTES_MAX + 1];
    struct client_request_events events = {.texts = texts};
    size_t ends[CLIENT_MSG_EVENTS_MAX];
    struct bytes event;

    while (events.count < CLIENT_MSG_EVENTS_MAX &&
           text.len < GATHER_BYTES_MAX && pub_source_next(source, &event) &&
           is_json(b, events.count, event, source)) {
        buffer_append(&text, event);
        ends[events.count++] = text.len;
    }
    /* The end waits for all responses, since any of them may be a refusal. */
    if (events.count == 0 && pub_batch_none(b) &&
        pub_source_last(source, &event) && is_json(b, 0, event, source)) {
        buffer_append(&text, event);
        ends[events.count++] = text.len;
        events.end = !source->failed;
    }
    for (size_t i = 0, start = 0; i < events.count; start = ends[i++]) {
        texts[i] = bytes_of(text.data + start, ends[i] - start);
    }
    if (form->key != NULL) {
        make_keys(b, form->key, events.count, key_texts, keys);
        events.keys = keys;
    }
    return events.count == 0 ? RC_AGAIN : add_request(b, &events, form);
}

bool pub_batch_send(struct pub_batches *b, struct bytes *ret)
{
    if (b->sent == b->added) {
        return false;
    }
    *ret = buffer_view(&b->requests[b->sent++ % PUB_BATCH_WAITING_MAX]);
    return true;
}

bool pub_batch_awaits(const struct pub_batches *b)
{
    return b->answered < b->sent;
}

void pub_batch_send_again(struct pub_batches *b)
{
    b->sent = b->answered;
}

struct pub_batch pub_batch_take(struct pub_batches *b)
{
    size_t place = b->answered % PUB_BATCH_WAITING_MAX;

    check(pub_batch_awaits(b) && b->bytes >= b->requests[place].len);
    b->bytes -= b->requests[place].len;
    buffer_done(&b->requests[place]);
    b->answered++;
    return b->items[place];
}

uint64_t pub_batch_first(const struct pub_batches *b)
{
    return pub_batch_none(b)
               ? b->taken + 1
               : b->items[b->answered % PUB_BATCH_WAITING_MAX].first;
}

static int refuse(uint64_t first,
                  size_t count,
                  enum rc rc,
                  struct bytes type,
                  struct bytes message,
                  struct why *why)
{
    char events[64];

    if (count == 1) {
        (void)snprintf(events, sizeof(events), "event %" PRIu64 " was", first);
    } else {
        (void)snprintf(events,
                       sizeof(events),
                       "events %" PRIu64 " to %" PRIu64 " were",
                       first,
                       first + count - 1);
    }
    return why_set(why,
                   rc,
                   "%s refused: %.*s%s%.*s",
                   events,
                   (int)type.len,
                   (const char *)type.data,
                   type.len > 0 && message.len > 0 ? ": " : "",
                   (int)message.len,
                   (const char *)message.data);
}

int pub_batch_judge(struct pub_batch batch,
                    const struct server_msg *answer,
                    struct why *why)
{
    const struct server_msg_outcome *failed = &answer->failed[0];

    if (answer->error_count > 0) {
        return refuse(batch.first,
                      batch.count,
                      RC_DENIED,
                      answer->error_type,
                      answer->error_message,
                      why);
    }
    if (answer->successful_count + answer->failed_count != batch.count) {
        return why_set(why,
                       RC_MALFORMED,
                       "the server's response has no result for event %" PRIu64
                       " and later events",
                       batch.first);
    }
    if (answer->failed_count > 0) {
        return refuse(batch.first + failed->index,
                      1,
                      RC_TOO_LARGE,
                      failed->code,
                      failed->message,
                      why);
    }
    if (answer->still_open) {
        return why_set(why,
                       RC_NOT_FOUND,
                       "the stream is still open, because the onPublish "
                       "handler dropped the event that would end it");
    }
    return 0;
}

bool pub_batch_refused_for_now(const struct server_msg *answer)
{
    return answer->error_count > 0 &&
           (bytes_equal_text(answer->error_type, "LimitExceededError") ||
            bytes_equal_text(answer->error_type, "InternalFailure") ||
            bytes_equal_text(answer->error_type, "ServiceUnavailable"));
}

void pub_batch_identifiers(const struct server_msg *answer, struct buffer *out)
{
    for (size_t index = 0; index < CLIENT_MSG_EVENTS_MAX; index++) {
        for (size_t i = 0; i < answer->successful_count; i++) {
            if (answer->successful[i].index == index) {
                buffer_append(out, answer->successful[i].identifier);
                buffer_u8(out, '\n');
            }
        }
    }
}
