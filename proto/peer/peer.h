/* SPDX-License-Identifier: Apache-2.0 */
/* The frames that two nodes exchange; what they do with them is cluster/link's
 * and cluster/replication's. A frame on the wire:
 *
 *     u32  length of what follows, little-endian
 *     u8   kind
 *     a protobuf message of that kind (proto/peer/peer.proto)
 *
 * A kind that this weir does not know is skipped, and so is a field, so that
 * nodes of two versions can talk while a cluster is upgraded. What is known is
 * read strictly: every limit below is checked, and that vectors are in order.
 *
 * EVENTS is the event path and has a reader and a writer of its own:
 * proto/peer/peer_events. FETCHED has the same body, but may be without
 * records.
 *
 * A new kind is a message in peer.proto, a number and a field here, and a row
 * in peer.c and peer_encode.c, beside the file that does something with it. */
#ifndef PROTO_PEER_PEER_H
#define PROTO_PEER_PEER_H

#include "base/buffer.h"
#include "base/event/gone_spaces.h"
#include "base/event/hole.h"
#include "base/event/vector.h"
#include "base/rc.h"
#include "proto/peer/peer_events.h"

#define PEER_HEAD_BYTES 5
#define PEER_LENGTH_BYTES 4 /* of the head; the length does not count them */
#define PEER_FRAME_BYTES_MAX (4 << 20)     /* with its head */
#define PEER_CONTROL_BYTES_MAX (256 << 10) /* but EVENTS and FETCHED */
#define PEER_RECORD_BYTES_MAX (PEER_FRAME_BYTES_MAX - 64)
#define PEER_NAME_BYTES_MAX 255
#define PEER_URLS_MAX 8
#define PEER_URL_BYTES_MAX 255
#define PEER_TEXT_BYTES_MAX 255

/* The versions of the protocol that this weir speaks. A new one is for what a
 * node of the old must not skip; all else is a new kind, field or feature. 1
 * was never released. */
#define PEER_VERSION 2
#define PEER_VERSION_LEAST 2

/* The numbers are for ever. */
enum peer_kind {
    PEER_SKIPPED = 0, /* not on the wire: of a kind that is not known here */
    PEER_HELLO = 1,   /* the first frame of each side, once */
    PEER_HAVE = 2,    /* this is on my disk; 0 withdraws a partition */
    PEER_WANT = 3,    /* send me these origins' events, and go on */
    PEER_STOP = 4,    /* send me these origins' events no more */
    PEER_EVENTS = 5,
    PEER_GAP = 6,     /* events that you want are no longer here */
    PEER_ISSUERS = 7, /* whose API keys are believed, and whose no more */
    PEER_MEMBERS = 8, /* a table of members, push-pull */
    PEER_PING = 9,
    PEER_PONG = 10,
    PEER_GOODBYE = 11,   /* I end this link, and nothing is wrong */
    PEER_ERROR = 12,     /* I end this link, because of you */
    PEER_FETCH = 13,     /* send me these events, which are damaged here */
    PEER_FETCHED = 14,   /* as many of them as I have, in the order of FETCH */
    PEER_SAFE = 15,      /* as many nodes have this as its events need */
    PEER_REGISTRY = 16,  /* what has changed in my copy of the registry */
    PEER_ROSTER = 17,    /* who has come to my channels, and who has gone */
    PEER_RESUMES = 18,   /* resume state: cluster/resume/resume_link.h */
    PEER_ASK = 19,       /* tell me what you have, and grant me a lease */
    PEER_GRANT = 20,     /* the response to ASK, after a HAVE */
    PEER_NOTED = 21,     /* I know that these events of yours exist */
    PEER_SYNC = 22,      /* confirm when my REGISTRY frames are on your disk */
    PEER_SYNCED = 23,    /* the response to SYNC, with its nonce */
    PEER_SURVEY = 24,    /* an operator's question for all of your shards */
    PEER_PART = 25,      /* the response to SURVEY */
    PEER_FORGOTTEN = 26, /* each origin's last removal that was forgotten */
    PEER_CHECK = 27,     /* have these values of mine ended? */
    PEER_CHECKED = 28,   /* the response to CHECK; BUSY: I am catching up */
    PEER_COMPARE = 29,   /* do these parts of our registries differ? */
    PEER_COMPARED = 30,  /* the response to COMPARE */
    PEER_ARCHIVE = 31,   /* cluster/shared/registry_archive.h */
    PEER_KIND_END,       /* not on the wire: behind the last */
};

/* The bits of `features` that every HELLO has. Each stands for a part of the
 * protocol that was added to version 2. The previous release reads them, and a
 * peer that lacks one is too old for a link. */
#define PEER_FEATURES UINT64_C(0xfff)

/* Who the sender is. Both vectors are without a floor (VECTOR_FLOOR), which is
 * each node's own. */
struct peer_hello {
    uint32_t version; /* the highest it speaks, and the lowest */
    uint32_t version_least;
    uint64_t node; /* its origin */
    uint64_t run;  /* random, new at each start */
    uint64_t wall_ms;
    bool too_old;   /* it lacks one of PEER_FEATURES; only a reader sets it */
    uint64_t floor; /* of `have` */
    struct bytes name; /* UTF-8, for people; may be empty */
    size_t url_count;  /* where clients reach it */
    struct bytes urls[PEER_URLS_MAX];
    struct vector have;      /* on its disk */
    struct vector low_water; /* up to where its window has dropped events;
                                partitions are not sent */
};

/* Origins of which the peer wants nothing more, in any order. */
struct peer_stop {
    size_t count;
    uint64_t origins[VECTOR_ORIGINS_MAX];
};

/* Of `origin`, the events after `from` up to and with `to` have left the
 * window of the sender. */
struct peer_gap {
    uint64_t origin;
    uint64_t from;
    uint64_t to;
    struct hole_values damaged;
    struct gone_spaces spaces;
};

/* Of `origin`, the events after `after` up to and with `until`. */
struct peer_fetch {
    uint64_t origin;
    uint64_t after;
    uint64_t until;
};

struct peer_lease {
    uint64_t number; /* of the ASK; GRANT repeats it */
    bool urgent;     /* ASK: respond now; else together with the next HAVE */
    uint64_t links;  /* a digest of the sender and its peers; 0: not given */

    uint32_t lease_ms; /* the length that is wanted or granted */

    /* GRANT: the last event of the asking node's two-copy origin that the
     * sender has stored or may still store; 0: not given. */
    uint64_t received;
};

/* What became of a survey on one node. The numbers are in PART frames. */
enum peer_outcome {
    PEER_OUTCOME_RESPONDED = 0,
    PEER_OUTCOME_FAILED = 1, /* also stands for numbers that are unknown here */
    PEER_OUTCOME_UNSUPPORTED = 2,
    PEER_OUTCOME_BUSY = 3,
    PEER_OUTCOME_STOPPING = 4,
    PEER_OUTCOME_DISK_STALLED = 5,

    /* Only the node that asks uses these. */
    PEER_OUTCOME_AWAITED,
    PEER_OUTCOME_UNLINKED,
    PEER_OUTCOME_DEAD,
    PEER_OUTCOME_LEFT,
};

struct peer_survey {
    uint64_t number;           /* of the SURVEY; PART repeats it */
    struct bytes topic;        /* SURVEY */
    struct bytes json;         /* the question or the part; opaque here */
    enum peer_outcome outcome; /* PART */
};

/* Numbers that a reader does not know are to be taken as the first. */
enum peer_goodbye {
    PEER_GOODBYE_OTHER = 0,
    PEER_GOODBYE_STOPPING = 1,  /* the node stops; it will come back */
    PEER_GOODBYE_LEAVING = 2,   /* the node leaves the cluster */
    PEER_GOODBYE_DUPLICATE = 3, /* another link joins the two already */
};

/* What a ping says of its sender. Other numbers count as PEER_UNFIT. */
enum peer_fitness {
    PEER_FIT = 0,
    PEER_UNFIT = 1,       /* it cannot show new events, or soon may not */
    PEER_DISK_FAILED = 2, /* it exits now, because its log has failed */
    PEER_DISK_SLOW = 3,   /* as PEER_UNFIT, and its disk is slow or hung */
};

/* What is wrong with the peer. Unknown numbers count as the first. */
enum peer_fault {
    PEER_FAULT_OTHER = 0,
    PEER_FAULT_MALFORMED = 1,
    PEER_FAULT_VERSION = 2,  /* no version in common */
    PEER_FAULT_IDENTITY = 3, /* another live node has your identity */
    PEER_FAULT_FULL = 4,     /* there are as many members as there may be */
};

struct peer_error {
    uint32_t code;     /* enum peer_fault, or one that is not known here */
    struct bytes text; /* UTF-8, a sentence */
};

struct peer_frame {
    enum peer_kind kind;
    void *message; /* what peer_frame_done() frees; NULL in a frame to encode */
    union {
        struct peer_hello hello;
        struct vector vector; /* HAVE, SAFE, NOTED: what has changed since the
                                 last; WANT: of each origin, the events after;
                                 FORGOTTEN: all of it */
        struct peer_stop stop;
        struct peer_events events; /* EVENTS and FETCHED */
        struct peer_gap gap;
        struct peer_fetch fetch;
        struct peer_lease lease;   /* ASK and GRANT */
        struct peer_survey survey; /* SURVEY, PART, CHECK and CHECKED */
        struct bytes news;         /* see PeerNews; opaque here */
        struct {
            uint64_t nonce;   /* PING, PONG, SYNC and SYNCED */
            uint64_t wall_ms; /* PONG: the sender's clock */
            uint32_t fitness; /* PING: enum peer_fitness */
        };
        uint32_t goodbye; /* enum peer_goodbye, or not known here */
        struct peer_error error;
    };
};

/* Append a frame of any kind but EVENTS (peer_events_begin()); its counts and
 * texts must be within the limits. Of FETCHED, `events.fields` is appended as
 * it is. */
void peer_encode(const struct peer_frame *frame, struct buffer *out);

/* Split the frame off the front of `rest`. RC_AGAIN: it is not whole yet;
 * RC_TOO_LARGE as soon as its head says so; RC_MALFORMED. On failure `rest` is
 * as it was. The views of a frame hold until peer_frame_done(), those of EVENTS
 * as long as the bytes that were decoded. */
int peer_decode(struct bytes *rest, struct peer_frame *ret);
void peer_frame_done(struct peer_frame *frame);

/* The highest version that both sides speak, or 0; the same for both. */
uint32_t peer_version_common(const struct peer_hello *a,
                             const struct peer_hello *b);

#endif
