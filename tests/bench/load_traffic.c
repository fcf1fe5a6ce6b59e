/* SPDX-License-Identifier: Apache-2.0 */
/* What the load generator publishes, and the checks of what comes back. */
#include "tests/bench/load.h"

#include "base/cleanup.h"
#include "src/cli/bench/bench_event.h"

#include <inttypes.h>
#include <sodium.h>

#define PROBE UINT32_MAX /* in place of an event's channel */

static void send_event(struct load_client *c,
                       unsigned channel,
                       struct bench_event event)
{
    struct load *l = c->load;

    c->sent_ns[c->sent++ % LOAD_WINDOW_MAX] = event.sent_ns;
    l->sent++;
    bench_event_write(&event, l->event.data + l->event_digits);
    l->protocol->publish(c, channel, buffer_view(&l->event));
}

static void end_burst(struct load_client *c)
{
    if (c->load->protocol->end_burst != NULL) {
        c->load->protocol->end_burst(c);
    }
    load_socket_flush(c);
}

/* An event stays in the window until it is acknowledged and delivered. Thus a
 * server that acknowledges early cannot queue more than the others. */
static bool may_publish(const struct load_client *c)
{
    const struct load *l = c->load;

    return l->sent < l->publish_max && c->sent - c->acknowledged < l->window &&
           (l->listeners == 0 ||
            l->sequences[0] - l->delivered / l->listeners < l->window);
}

/* A publisher takes turns among every n-th channel, for n publishers. */
static unsigned next_channel(const struct load_client *c)
{
    const struct load *l = c->load;

    if (c->websocket && l->protocol->binds_channel) {
        return c->channel;
    }
    return (unsigned)((c->channel + c->sent * l->publishers) % l->channels);
}

void load_traffic_publish(struct load_client *c)
{
    uint64_t now_ns;

    if (!may_publish(c)) {
        return;
    }
    now_ns = load_socket_now_ns();
    do {
        unsigned channel = next_channel(c);

        send_event(
            c,
            channel,
            (struct bench_event){.publisher = channel,
                                 .sequence = c->load->sequences[channel]++,
                                 .sent_ns = now_ns});
    } while (may_publish(c));
    end_burst(c);
}

void load_traffic_probe(struct load_client *c)
{
    send_event(c,
               c->channel,
               (struct bench_event){.publisher = PROBE,
                                    .sent_ns = load_socket_now_ns()});
    end_burst(c);
}

void load_traffic_token(const struct load_client *c, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer claims = {.cap = LOAD_BUFFER_MAX};
    struct bytes secret = bytes_text(c->load->secret);
    uint8_t signature[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;
    size_t start = out->len;

    buffer_printf(&claims,
                  "{\"iss\":\"bench\",\"sub\":\"user-%u\",\"exp\":4000000000}",
                  c->index);
    buffer_base64url(out, bytes_text("{\"alg\":\"HS256\",\"typ\":\"JWT\"}"));
    buffer_text(out, ".");
    buffer_base64url(out, buffer_view(&claims));
    crypto_auth_hmacsha256_init(&state, secret.data, secret.len);
    crypto_auth_hmacsha256_update(&state, out->data + start, out->len - start);
    crypto_auth_hmacsha256_final(&state, signature);
    buffer_text(out, ".");
    buffer_base64url(out, bytes_of(signature, sizeof(signature)));
}

void load_traffic_ready(struct load_client *c)
{
    c->load->ready += !c->ready;
    c->ready = true;
}

void load_traffic_acknowledged(struct load_client *c)
{
    struct load *l = c->load;

    if (c->acknowledged == c->sent) {
        load_socket_fail("an acknowledgement arrived without a publish");
    }
    histogram_add(&l->ack_ns,
                  l->now_ns - c->sent_ns[c->acknowledged++ % LOAD_WINDOW_MAX]);
    l->acknowledged++;
}

void load_traffic_delivered(struct load_client *c, struct bytes text)
{
    struct load *l = c->load;
    struct bench_event event;

    if (text.len < l->event_bytes ||
        !bench_event_read(text, &c->event_offset, &event)) {
        load_socket_unexpected(text);
    }
    if (event.publisher == PROBE) {
        l->probed += !c->probed;
        c->probed = true;
        return;
    }
    if (event.publisher != c->channel || event.sequence != c->received) {
        load_socket_fail("a subscriber expected event %" PRIu64
                         " of channel %u, but received event %" PRIu64
                         " of channel %" PRIu32,
                         c->received,
                         c->channel,
                         event.sequence,
                         event.publisher);
    }
    c->received++;
    l->delivered++;
    histogram_add(&l->delivery_ns, l->now_ns - event.sent_ns);
}
