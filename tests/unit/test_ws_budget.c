/* SPDX-License-Identifier: Apache-2.0 */
/* The work that compressed messages cause in a shard, counted in messages for
 * each turn and for each simulated second. */
#include "src/node/ws/ws_budget.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/ws/ws_deflate.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "tests/lib/shard_talk.h"

#include <stdio.h>
#include <stdlib.h>

#define MB ((size_t)1 << 20)
#define KA "{\"type\":\"ka\"}"
#define INIT "{\"type\":\"connection_init\"}"
#define OFFER "Sec-WebSocket-Extensions: permessage-deflate\r\n"
#define DEFLATED_BIT 0x40

/* How long the shard pays for a message of this size. */
#define COST_MS(bytes) ((bytes) / WS_BUDGET_BYTES_PER_MS + 1)

static struct shard_world *new_world(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.compression = true;
    options.limits.message_bytes_max = 2 * MB;
    return shard_world_new(&options);
}

#define BUDGET_CASE(name) SHARD_CASE_IN(new_world(), name)

static struct shard_peer *connect_with(struct shard_world *w,
                                       const char *subprotocols)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_upgrade(p, subprotocols, OFFER);
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 101);
    tap_check(shard_peer_head_has(p, "permessage-deflate"));
    p->deflate = true;
    return p;
}

static void send_raw(struct shard_peer *p, struct bytes deflated)
{
    size_t start = p->sent.len;

    shard_peer_frame(p, WS_FRAME_TEXT, deflated);
    p->sent.data[start] |= DEFLATED_BIT;
}

/* `text` with spaces behind it, up to `len` bytes. */
static void send_padded(struct shard_peer *p, const char *text, size_t len)
{
    struct ws_deflate *deflate = ws_deflate_new();
    AUTO_FREE uint8_t *message = alloc_raw(len + 1);
    CLEANUP(buffer_done) struct buffer out;

    snprintf((char *)message, len + 1, "%-*s", (int)len, text);
    buffer_init(&out, 2 * len + MB);
    ws_deflate_suffix(deflate, bytes_of(message, len), &out);
    send_raw(p, buffer_view(&out));
    ws_deflate_free(deflate);
}

/* The most messages that any millisecond of `ms` has seen. */
static uint64_t most_at_once(struct shard_world *w, uint64_t ms)
{
    uint64_t most = 0;

    while (ms-- > 0) {
        uint64_t before = w->metrics.messages_in;

        shard_world_wait(w, 1);
        if (w->metrics.messages_in - before > most) {
            most = w->metrics.messages_in - before;
        }
    }
    return most;
}

BUDGET_CASE(large_messages_are_inflated_one_a_turn_and_at_the_budgets_rate)
{
    for (int n = 0; n < 4; n++) {
        struct shard_peer *p = connect_with(w, NULL);

        for (int i = 0; i < 5; i++) {
            send_padded(p, KA, MB);
        }
    }
    shard_world_settle(w);
    tap_equal(w->metrics.messages_in, 0);
    tap_equal(most_at_once(w, 10 * COST_MS(MB)), 1);
    tap_check(w->metrics.messages_in >= 10 && w->metrics.messages_in <= 11);
    tap_equal(most_at_once(w, 10 * COST_MS(MB)), 1);
    tap_equal(w->metrics.messages_in, 20);
    tap_equal(w->metrics.unfinished_bytes, 0);
}

BUDGET_CASE(many_clients_with_smaller_messages_share_the_same_budget)
{
    const size_t len = WS_BUDGET_BURST_BYTES / 4;

    for (int n = 0; n < 12; n++) {
        struct shard_peer *p = connect_with(w, NULL);

        for (int i = 0; i < 4; i++) {
            send_padded(p, KA, len);
        }
    }
    shard_world_settle(w);
    tap_equal(w->metrics.messages_in, 4);
    tap_equal(most_at_once(w, 48 * COST_MS(len)), 1);
    tap_equal(w->metrics.messages_in, 48);
}

BUDGET_CASE(ordinary_messages_do_not_wait_while_the_shard_is_in_debt)
{
    struct shard_peer *heavy = connect_with(w, NULL);
    struct shard_peer *light = connect_with(w, NULL);
    struct shard_peer *plain = shard_world_websocket(w);

    send_padded(heavy, KA, 2 * MB);
    send_padded(heavy, KA, 2 * MB);
    shard_world_turn(w);
    shard_world_wait(w, 2);
    tap_equal(w->metrics.messages_in, 1);
    send_padded(light, INIT, 100);
    shard_peer_say(plain, INIT);
    answered(light, ACKNOWLEDGED KEEP_ALIVE);
    heard(plain, ACKNOWLEDGED KEEP_ALIVE);
    tap_equal(w->metrics.messages_in, 3);
}

BUDGET_CASE(a_small_repetitive_message_does_not_wait_behind_large_ones)
{
    struct shard_peer *light = connect_with(w, NULL);

    for (int n = 0; n < 4; n++) {
        struct shard_peer *heavy = connect_with(w, NULL);

        send_padded(heavy, KA, 2 * MB);
        send_padded(heavy, KA, 2 * MB);
    }
    shard_world_turn(w);
    shard_world_wait(w, COST_MS(2 * MB));
    for (int i = 0; i < 50; i++) {
        uint64_t before = w->metrics.messages_in;

        send_padded(light, KA, 10000);
        shard_world_settle(w);
        tap_equal(w->metrics.messages_in, before + 1);
        shard_world_wait(w, 20);
    }
}

BUDGET_CASE(waiting_clients_take_turns_and_each_keeps_its_order)
{
    struct shard_peer *a = connect_with(w, NULL);
    struct shard_peer *b = connect_with(w, NULL);

    send_padded(a, KA, MB);
    send_padded(a, INIT, MB);
    shard_peer_frame(a, WS_FRAME_PING, bytes_text("last"));
    send_padded(b, INIT, MB);
    shard_world_turn(w);
    shard_world_wait(w, COST_MS(MB) + 2);
    heard(a, "");
    heard(b, ACKNOWLEDGED KEEP_ALIVE);
    shard_world_wait(w, COST_MS(MB));
    heard(a, ACKNOWLEDGED KEEP_ALIVE "pong last\n");
}

BUDGET_CASE(a_postponed_message_does_not_time_out)
{
    struct shard_peer *p = connect_with(w, NULL);

    w->options.limits.request_timeout_ms = 5;
    send_padded(p, KA, MB);
    send_padded(p, INIT, MB);
    shard_world_turn(w);
    shard_world_wait(w, 2 * COST_MS(MB));
    heard(p, ACKNOWLEDGED KEEP_ALIVE);
}

BUDGET_CASE(a_postponed_message_over_the_limit_closes_with_1009)
{
    struct shard_peer *p = connect_with(w, NULL);

    send_padded(p, KA, 2 * MB + 1);
    shard_world_turn(w);
    shard_world_wait(w, 1);
    heard_of(p, "close 1009");
}

BUDGET_CASE(a_client_without_a_credential_costs_no_more_than_the_burst)
{
    struct shard_peer *p = connect_with(
        w, "Sec-WebSocket-Protocol: aws-appsync-event-ws, header-e30");

    send_padded(p, INIT, 2 * MB);
    answered_with(p, "connection_error");
    shard_world_wait(w, 2);
    tap_equal(w->shard->queues.inflate_due_ms, 0);
    tap_equal(w->metrics.messages_in, 0);
}

BUDGET_CASE(a_client_that_leaves_while_it_waits_gives_up_its_turn)
{
    struct shard_peer *gone = connect_with(w, NULL);
    struct shard_peer *next = connect_with(w, NULL);

    send_padded(gone, KA, MB);
    send_padded(next, INIT, MB);
    shard_world_turn(w);
    shard_world_step(w,
                     &(struct shard_input){.kind = SHARD_INPUT_EOF,
                                           .client = gone->client,
                                           .reset = true});
    shard_world_wait(w, 2);
    heard(next, ACKNOWLEDGED KEEP_ALIVE);
    tap_equal(w->metrics.messages_in, 1);
    tap_equal(w->metrics.unfinished_bytes, 0);
}

/* `count` empty blocks, and then one with `text`. */
static void send_blocks(struct shard_peer *p, size_t count, const char *text)
{
    CLEANUP(buffer_done) struct buffer out;
    uint8_t head[WS_DEFLATE_STORED_LEN];

    buffer_init(&out, MB);
    for (size_t i = 0; i <= count; i++) {
        ws_deflate_stored(i < count ? 0 : strlen(text), head);
        buffer_append(&out, bytes_of(head, sizeof(head)));
    }
    buffer_text(&out, text);
    buffer_u8(&out, 0);
    send_raw(p, buffer_view(&out));
}

BUDGET_CASE(blocks_count_as_work_even_if_they_are_empty)
{
    struct shard_peer *p = connect_with(w, NULL);

    send_blocks(p, 100, INIT);
    receives(p, ACKNOWLEDGED KEEP_ALIVE);
    send_blocks(p, 5000, INIT);
    receives(p, "");
    shard_world_wait(w, COST_MS(2 * MB));
    heard(p, ACKNOWLEDGED KEEP_ALIVE);
    send_blocks(p, 20000, INIT);
    shard_world_settle(w);
    shard_world_wait(w, COST_MS(8 * MB));
    heard_of(p, "close 1009");
}

TAP_MAIN()
