/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a link. Only link.c and tests include this. */
#ifndef CLUSTER_LINK_LINK_STATE_H
#define CLUSTER_LINK_LINK_STATE_H

#include "cluster/link/link.h"
#include "cluster/link/sealed_stream.h"

struct link {
    struct link_settings settings;
    enum handshake_role role;
    enum link_end end;
    bool sealed; /* the handshake is done */
    bool proven; /* a chunk of the peer has opened */

    struct handshake handshake;
    uint8_t message[HANDSHAKE_MESSAGE_BYTES]; /* the peer's */
    size_t message_len;
    struct sealed_stream stream;

    struct buffer frames; /* to be sealed */
    struct buffer output; /* as it leaves */
    size_t output_sent;
    struct buffer opened; /* its frames, the last perhaps incomplete */

    struct peer_hello hello; /* ours; no views in it are used */
    uint32_t version;        /* not 0: the peer's HELLO is here */
    uint64_t peer_node;
    struct inflight inflight;

    /* Totals of link_send_bulk(), in bytes. */
    uint64_t bulk_sent;
    uint64_t bulk_marked; /* in front of the last mark */
    uint64_t bulk_read;   /* by the peer */

    uint64_t begun_ms;
    uint64_t heard_ms;
    uint64_t fed_ms; /* the last bytes; a thin link needs seconds for a chunk */
    uint64_t unanswered_ms; /* since when a ping has been open; 0: none */
    uint64_t ping_due_ms;
    uint64_t ping_sent_ms;
    uint64_t ping_count;
    uint64_t lag_ms;
    uint64_t distance_ms;
    uint64_t pong_count;
    struct peer_clock peer_clock;
    enum peer_fitness fitness; /* what our pings say */
    uint32_t peer_fitness;     /* what the peer's last ping said */
};

#endif
