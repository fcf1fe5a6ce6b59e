/* SPDX-License-Identifier: Apache-2.0 */
/* One connection between two nodes: bytes from the peer in, frames out; frames
 * in, bytes for the peer out. Sans-IO: no socket, clock or entropy.
 *
 * After the handshake the frames of each direction are a sealed stream. They
 * are sealed when the world asks for output, all that wait together, so what a
 * link sends in one turn costs one seal for each 64 KB.
 *
 * EVENTS are taken while less than output_bytes_max waits to be sealed, other
 * frames while it is less than PEER_FRAME_BYTES_MAX more: an acknowledgement is
 * not held up by events. Sealed bytes leave before others are sealed, so what
 * waits to leave is at most twice that.
 *
 * The responder sends nothing sealed before it has opened a chunk, so a
 * handshake that was overheard and is played again gets nothing out of it.
 *
 * A link ends once, with a reason; from then on everything is refused. What was
 * to be sent before (an ERROR, a GOODBYE) can still be taken out. */
#ifndef CLUSTER_LINK_LINK_H
#define CLUSTER_LINK_LINK_H

#include "base/buffer.h"
#include "base/moment.h"
#include "cluster/link/handshake.h"
#include "cluster/link/inflight.h"
#include "cluster/link/peer_clock.h"
#include "proto/peer/peer.h"

struct link;

struct link_settings {
    uint64_t handshake_timeout_ms; /* until the peer's HELLO is here */

    /* How long a link waits for a response before it sends the next ping. While
     * responses arrive, it pings twice as often, to notice a fault sooner. */
    uint64_t ping_interval_ms;
    uint64_t silence_timeout_ms; /* without a chunk: the peer is dead */
    size_t output_bytes_max;     /* see above */
    size_t inflight_bytes_max;   /* events sent that the peer has not synced */
};

/* Why a link has ended. */
#define LINK_END_MAP(X)                                              \
    X(LINK_OPEN, "the link is open")                                 \
    X(LINK_END_FOREIGN, "the peer uses a different protocol")        \
    X(LINK_END_SECRET, "the peer has a different cluster secret")    \
    X(LINK_END_VERSION,                                              \
      "the peer has no protocol version in common with this node")   \
    X(LINK_END_TAMPERED, "data was modified in transit")             \
    X(LINK_END_MALFORMED, "the peer sent a malformed frame")         \
    X(LINK_END_HANDSHAKE, "the peer did not complete the handshake") \
    X(LINK_END_SILENT, "the peer timed out")                         \
    X(LINK_END_CROWDED, "closed to make room for newer connections") \
    X(LINK_END_REFUSED, "this node refused the peer")                \
    X(LINK_END_ERROR, "the peer refused this node")                  \
    X(LINK_END_GOODBYE, "the peer closed the link")

enum link_end {
#define X(name, text) name,
    LINK_END_MAP(X)
#undef X
};

const char *link_end_text(enum link_end end);

/* `psk` and `ephemeral` as for handshake_init(). `hello` is the first frame
 * that leaves, as soon as the handshake is done. */
struct link *link_new(enum handshake_role role,
                      const uint8_t psk[HANDSHAKE_PSK_BYTES],
                      const uint8_t ephemeral[HANDSHAKE_EPHEMERAL_BYTES],
                      const struct link_settings *settings,
                      const struct peer_hello *hello,
                      struct moment now);
void link_free(struct link *l); /* wipes the keys; accepts NULL */

/* Called for each frame but PING, PONG and those that are skipped; `frame` and
 * its views are borrowed until it returns. The first is HELLO. It may send on
 * the same link. Anything but 0 refuses the peer and ends the link. */
typedef int link_on_frame(void *context, const struct peer_frame *frame);

/* Take bytes from the peer, all of them. Returns 0, or why the link has ended:
 *     RC_MALFORMED    LINK_END_FOREIGN, LINK_END_MALFORMED
 *     RC_UNSUPPORTED  LINK_END_VERSION
 *     RC_DENIED       LINK_END_SECRET
 *     RC_CORRUPT      LINK_END_TAMPERED
 *     RC_CLOSED       LINK_END_ERROR, LINK_END_GOODBYE, or it had ended before
 *     what on_frame returned
 * Nothing of a chunk that does not open is handed on. */
int link_feed(struct link *l,
              struct moment now,
              struct bytes in,
              link_on_frame *on_frame,
              void *context);

/* Append a frame of any kind but HELLO and EVENTS; it may be sent at once, and
 * leaves after HELLO. RC_BUSY: no room, try again when output has left;
 * RC_CLOSED: the link has ended. */
int link_send(struct link *l, const struct peer_frame *frame);

/* Append one EVENTS frame, whole as peer_events_end() left it: encoded once, it
 * can go to many links. `last` is the sequence of its last record. RC_BUSY:
 * there is no room for events; RC_CLOSED. */
int link_send_events(struct link *l,
                     uint64_t origin,
                     uint64_t last,
                     struct bytes frame);

/* How many bytes of events there is room for: below output_bytes_max, and below
 * inflight_bytes_max. When it is not 0, a frame may be longer, so that one
 * record of any length goes. */
size_t link_events_room(const struct link *l);

/* Whether link_send() takes a frame of any length that can wait, and has room
 * for those that cannot afterwards. Events alone do not keep it false. */
bool link_takes_news(const struct link *l);

/* Append a frame with `news`; link_takes_news() must hold. A PING follows each
 * LINK_BULK_MARK_BYTES, so that a peer of any release shows what it has read.
 */
#define LINK_BULK_MARK_BYTES ((size_t)48 << 10)
void link_send_bulk(struct link *l, enum peer_kind kind, struct bytes news);

/* How much of that the peer may not have read, in the kernel's buffers too. It
 * falls below LINK_BULK_MARK_BYTES when the peer has read everything. */
size_t link_bulk_bytes(const struct link *l);

/* Bytes in flight. The peer's HAVE frames are counted by link_feed(); what is
 * stopped is taken off here. */
size_t link_inflight_bytes(const struct link *l);
void link_inflight_forget(struct link *l, uint64_t origin);

/* End it from our side: an ERROR or GOODBYE sent before still leaves. Crowded:
 * of a peer that has not opened it. */
void link_refuse(struct link *l);
void link_crowd_out(struct link *l);

/* What is to be written to the peer next; len 0: nothing. Valid until the next
 * call with this link. Then say how much of it was written. */
struct bytes link_output(struct link *l);
void link_output_sent(struct link *l, size_t n);

/* When link_tick() is due at the latest, in mono_ms; it may be called at any
 * time. It sends pings, and ends a link whose peer is silent. */
uint64_t link_deadline_ms(const struct link *l);
void link_tick(struct link *l, struct moment now);

/* Each ping says how fit its sender is. A peer whose release does not say so
 * counts as fit. A change makes the next ping due. */
void link_set_fitness(struct link *l, enum peer_fitness fitness);
uint32_t link_peer_fitness(const struct link *l); /* enum peer_fitness */

/* A link is *late* from when a ping has waited LINK_LATE_MS until the newest
 * ping gets its response. It is *stalled* if nothing has arrived for that long
 * either, and the ping has waited LINK_STALL_MS.
 *
 * After four seconds of packet loss, TCP needs over six seconds to deliver a
 * ping. With a shorter LINK_STALL_MS, such a loss would isolate the node. */
#define LINK_LATE_MS 2000
#define LINK_STALL_MS 3000
bool link_is_late(const struct link *l, uint64_t now_ms);
bool link_is_stalled(const struct link *l, uint64_t now_ms);

/* Whether HELLO of the peer is here, which proves that it has the secret. */
bool link_is_open(const struct link *l);
enum link_end link_end(const struct link *l);
uint64_t link_peer_node(const struct link *l); /* 0 before its HELLO */

/* Round trip of the last ping; 0 before the first. */
uint64_t link_lag_ms(const struct link *l);

/* The shortest round trip of any ping. It is 0 until two have returned, as the
 * first often waits for a node that is starting. */
uint64_t link_distance_ms(const struct link *l);

/* What HELLO and each answer to a ping tell of it. */
const struct peer_clock *link_peer_clock(const struct link *l);

#endif
