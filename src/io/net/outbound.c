/* SPDX-License-Identifier: Apache-2.0 */
/* The structure is freed when the loop has let go of the stream and the timer;
 * `holds` counts those. */
#include "src/io/net/outbound.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "src/io/net/liveness.h"
#include "src/io/net/lookup.h"
#include "src/io/net/stream.h"

#include <stdio.h>
#include <stdlib.h>

struct outbound {
    struct stream stream;
    uv_timer_t timer;
    struct lookup *lookup; /* NULL: none is under way */
    struct outbound_target target;
    const struct outbound_events *events;
    void *context;
    struct addrinfo *addresses; /* the answer for the name, ours to free */
    struct addrinfo *address;   /* the next one to try */
    struct buffer queue;        /* what the stream did not take yet */
    size_t sent;                /* of the queue */
    struct why why;             /* of the attempt that failed last */
    int rc;                     /* likewise */
    unsigned holds;
    bool streaming; /* the stream is there */
    bool opened;
    bool ending; /* no events any more */
};

static struct outbound *outbound_of(struct stream *s)
{
    return list_entry(s, struct outbound, stream);
}

static void release(struct outbound *o)
{
    check(o->holds > 0);
    if (--o->holds > 0) {
        return;
    }
    check(o->ending);
    lookup_free(o->addresses);
    buffer_done(&o->queue);
    free(o);
}

static void timer_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void outbound_close(struct outbound *o)
{
    check(!o->ending);
    o->ending = true;
    if (o->lookup != NULL) {
        lookup_end(o->lookup);
    }
    uv_close((uv_handle_t *)&o->timer, timer_closed);
    if (o->streaming && !o->stream.closed) {
        if (o->opened && o->queue.len == 0) {
            stream_shut(&o->stream);
        }
        stream_close(&o->stream);
    }
}

/* End it, with the sentence for whoever opened it. The timer holds `o`. */
static void fail(struct outbound *o)
{
    check(o->rc != 0);
    outbound_close(o);
    o->events->closed(o->context, o->rc, &o->why);
}

/* "cannot connect to example.org:443: no route to host" */
static void explain(struct outbound *o, const char *what, const char *reason)
{
    o->rc = why_set(&o->why,
                    RC_IO,
                    "%s %s:%u: %s",
                    what,
                    o->target.host,
                    (unsigned)o->target.port,
                    reason);
}

static void explain_connect(struct outbound *o, int error)
{
    explain(o, "cannot connect to", uv_strerror(-error));
}

/* Send on what is queued; its front is let go of in large steps, as each moves
 * the rest. */
static void flush(struct outbound *o)
{
    o->sent +=
        stream_send(&o->stream, bytes_from(buffer_view(&o->queue), o->sent));
    if (o->sent > o->queue.len / 2) {
        buffer_consume(&o->queue, o->sent);
        o->sent = 0;
    }
}

int outbound_send(struct outbound *o, struct bytes bytes)
{
    check(o->opened && !o->ending);
    if (bytes.len > OUTBOUND_QUEUE_BYTES_MAX / 2 ||
        o->queue.len > OUTBOUND_QUEUE_BYTES_MAX / 2 - bytes.len) {
        return RC_BUSY;
    }
    if (o->queue.len == 0) {
        bytes = bytes_from(bytes, stream_send(&o->stream, bytes));
    }
    buffer_append(&o->queue, bytes);
    return 0;
}

static void on_opened(struct stream *s)
{
    struct outbound *o = outbound_of(s);

    o->opened = true;
    (void)uv_timer_stop(&o->timer);
    o->events->opened(o->context);
}

static void on_received(struct stream *s, struct bytes bytes)
{
    struct outbound *o = outbound_of(s);

    o->events->received(o->context, bytes);
}

static void on_writable(struct stream *s)
{
    flush(outbound_of(s));
}

/* Explains the two messages of OpenSSL that a wrong URL or CA causes. */
static const char *tls_cause(const char *reason)
{
    if (strcmp(reason, "wrong version number") == 0) {
        return " (this port does not use TLS)";
    }
    return strstr(reason, "local issuer") ? " (its CA is not trusted)" : "";
}

static void on_ended(struct stream *s, int rc)
{
    struct outbound *o = outbound_of(s);

    if (s->connecting) {
        /* A socket that failed to connect serves no other address. */
        explain_connect(o, s->error);
        stream_close(s);
        return;
    }
    if (rc == RC_CLOSED) {
        o->rc = why_set(&o->why, RC_CLOSED, "the server closed the connection");
    } else if (rc == RC_MALFORMED) {
        o->rc = why_set(&o->why,
                        RC_IO,
                        "TLS with %s:%u failed: %s%s",
                        o->target.host,
                        (unsigned)o->target.port,
                        tls_reason(s->tls),
                        tls_cause(tls_reason(s->tls)));
    } else {
        explain(o, "lost the connection to", uv_strerror(-s->error));
    }
    fail(o);
}

static void try_next(struct outbound *o);

static void on_closed(struct stream *s)
{
    struct outbound *o = outbound_of(s);

    o->streaming = false;
    if (!o->ending) {
        try_next(o);
    }
    release(o);
}

static const struct stream_events stream_events = {
    .read_bytes = STREAM_READ_BYTES_MAX,
    .opened = on_opened,
    .received = on_received,
    .writable = on_writable,
    .ended = on_ended,
    .closed = on_closed,
};

/* False: it failed at once, and `why` says why. */
static bool connect_to(struct outbound *o,
                       const struct sockaddr *address,
                       socklen_t address_len)
{
    int error = stream_connect(
        &o->stream, o->timer.loop, address, address_len, &stream_events);

    if (error != 0) {
        explain_connect(o, error);
        return false;
    }
    o->streaming = true;
    o->holds++;
    /* A server that vanishes is noticed also when nothing is sent to it. */
    liveness_keep_alive(o->stream.entry.fd);
    liveness_tell(o->stream.entry.fd, OUTBOUND_SILENCE_MS_MAX);
    if (o->target.tls != NULL) {
        stream_encrypt(&o->stream, o->target.tls, o->target.host);
    }
    return true;
}

static void try_next(struct outbound *o)
{
    while (o->address != NULL) {
        const struct addrinfo *at = o->address;

        o->address = at->ai_next;
        if (connect_to(o, at->ai_addr, at->ai_addrlen)) {
            return;
        }
    }
    fail(o);
}

static void not_found(struct outbound *o, const char *reason)
{
    o->rc = why_set(&o->why,
                    RC_NOT_FOUND,
                    "cannot resolve the host '%s': %s",
                    o->target.host,
                    reason);
    fail(o);
}

static void on_resolved(void *context, int error, struct addrinfo *addresses)
{
    struct outbound *o = context;

    o->lookup = NULL;
    o->address = o->addresses = addresses;
    if (error != 0) {
        not_found(o, gai_strerror(error));
    } else {
        try_next(o);
    }
}

static void resolve(struct outbound *o)
{
    struct address at = {.port = o->target.port};

    (void)snprintf(at.host, sizeof(at.host), "%s", o->target.host);
    o->lookup = lookup_begin(o->timer.loop, &at, on_resolved, o);
    if (o->lookup == NULL) {
        not_found(o, "cannot start a thread for the DNS lookup");
    }
}

static void on_late(uv_timer_t *timer)
{
    struct outbound *o = timer->data;

    o->rc = why_set(&o->why,
                    RC_EXPIRED,
                    "cannot connect to %s:%u: no response within %d s",
                    o->target.host,
                    (unsigned)o->target.port,
                    OUTBOUND_CONNECT_MS_MAX / 1000);
    fail(o);
}

/* From the loop, so that what fails at once is an event as well. */
static void on_begin(uv_timer_t *timer)
{
    struct outbound *o = timer->data;
    struct sockaddr_in6 ipv6;
    struct sockaddr_in ipv4;
    bool connects;

    (void)uv_timer_start(timer, on_late, OUTBOUND_CONNECT_MS_MAX, 0);
    if (uv_ip4_addr(o->target.host, o->target.port, &ipv4) == 0) {
        connects = connect_to(o, (struct sockaddr *)&ipv4, sizeof(ipv4));
    } else if (uv_ip6_addr(o->target.host, o->target.port, &ipv6) == 0) {
        connects = connect_to(o, (struct sockaddr *)&ipv6, sizeof(ipv6));
    } else {
        resolve(o);
        return;
    }
    if (!connects) {
        fail(o);
    }
}

struct outbound *outbound_open(uv_loop_t *loop,
                               const struct outbound_target *target,
                               const struct outbound_events *events,
                               void *context)
{
    struct outbound *o = alloc_zero(sizeof(*o));

    o->target = *target;
    o->events = events;
    o->context = context;
    o->holds = 1; /* the timer */
    buffer_init(&o->queue, OUTBOUND_QUEUE_BYTES_MAX);
    check(uv_timer_init(loop, &o->timer) == 0);
    o->timer.data = o;
    (void)uv_timer_start(&o->timer, on_begin, 0, 0);
    return o;
}
