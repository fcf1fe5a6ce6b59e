/* SPDX-License-Identifier: Apache-2.0 */
/* What a hub holds, and what its files call of each other: hub (the door) calls
 * all others, hub_link those behind it here. */
#ifndef CLUSTER_HUB_HUB_STATE_H
#define CLUSTER_HUB_HUB_STATE_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/event/vector.h"
#include "cluster/hub/hub.h"
#include "cluster/issuers/issuer_set.h"
#include "cluster/resume/resume_link.h"
#include "cluster/shared/registry_archive.h"

#define HUB_EVENTS_MAX 4096
#define HUB_REPLICATION_TICK_MS 500
#define HUB_LINK_ENDS_MAX 16

/* A link's part in hub_copies.c. */
struct hub_sync {
    bool open;          /* the peer's HELLO has come */
    bool late;          /* a wait for it has timed out */
    uint64_t requested; /* the nonce of the last SYNC that we sent */
    uint64_t confirmed; /* and of the last that the peer has on disk */
    uint64_t owed;      /* the nonce of the peer's open SYNC; 0: none */
    uint64_t owed_at;   /* our edition when that SYNC arrived */
};

/* A link's part in hub_share.c. */
struct hub_share {
    struct registry_feed feed;
    struct registry_exchange exchange;
    size_t unasked_max; /* for registry_feed_next() */
    bool due;           /* unverified entries wait no longer */
    bool holds_events;  /* hub_share_rules() has refused */
    bool informed;      /* the feed has been current */
    unsigned emptied;   /* a bit for each source that has run out of pieces */
    bool greeted;       /* the greeting was sent */
    bool heard;         /* the peer's greeting has come */
};

struct hub_link {
    struct list node; /* in `links`, or in `closing` */
    void *socket;
    struct link *link;
    struct replication_peer *peer; /* NULL before its HELLO */
    uint64_t member;               /* 0 before that, unless we connected */
    uint64_t run;
    uint64_t opened_ms;          /* its HELLO came */
    uint64_t floor;              /* see struct peer_hello */
    struct vector told;          /* our vector, as our HELLO has it */
    uint64_t issuers_told;       /* the edition that the peer has had */
    struct buffer registry_held; /* of the peer's: registry_hear() */
    struct resume_peer *resumes; /* with `peer` */
    struct hub_sync sync;
    struct hub_share share;
    bool hello_left;   /* output was pulled since the link opened */
    bool trial;        /* it ends after the HELLO, see hub_quarantine.c */
    bool told_members; /* has said whom it knows */
    bool blocked;      /* until hub_link_writable() */
    bool ended;        /* it waits in `closing` */
    bool drained; /* output has left since replication was asked for more */
};

/* A member that is to be connected to. */
struct hub_connect {
    uint64_t node;
    uint64_t due_ms;
    uint64_t wait_ms; /* before the try after */
    bool trying;      /* or linked */
};

/* See hub_values.c. */
struct hub_values {
    struct vector settled;
    struct vector common; /* what all members had when the round began */
    struct vector needed; /* what any of them had */
    uint64_t due_ms;
};

struct hub_quarantine {
    uint64_t node; /* the peer of the trial link; 0: there is none */
    struct gossip_address address;
    struct buffer datagram; /* from that peer */
    bool connect_due;
    bool replaces; /* the peers know another member at our address */
    bool foreign;
};

struct hub {
    struct hub_options options;
    char *urls;
    uint8_t gossip_key[SEAL_KEY_BYTES];
    uint8_t link_key[HANDSHAKE_PSK_BYTES];
    struct membership *membership;
    struct replication *replication;
    struct list links;
    size_t link_count;
    struct list closing;
    struct hub_connect connects[MEMBERSHIP_MEMBERS_MAX];
    size_t connect_count;
    uint64_t connect_due_ms;
    uint64_t incompatible[MEMBERSHIP_MEMBERS_MAX]; /* see hub_version.c */
    size_t incompatible_count;
    struct vector failed_runs; /* by member: a run that ended for its disk */
    uint64_t replication_due_ms;
    struct list changes;      /* that wait for copies, oldest first */
    uint64_t awaited_edition; /* of the newest, as a nonce */
    struct list events;
    size_t event_count;
    struct buffer plain;     /* a datagram that is not sealed */
    struct buffer news;      /* of the registry or the roster, for one frame */
    size_t heard_bytes;      /* of the registry, since hub_share_tick() */
    unsigned transfer_ticks; /* for which that has postponed COMPARE */
    struct issuer_set issuers;
    struct hub_values values;
    struct hub_quarantine quarantine;
    struct seal_counters seal;
    uint64_t ends[HUB_LINK_ENDS_MAX];
    uint64_t random;
    uint64_t waits_from_ms;    /* for the others, until it is ready */
    uint64_t stall_until_ms;   /* a link that opens earlier may stall too */
    enum peer_fitness fitness; /* what our pings say */
    uint64_t no_link_due_ms;   /* for HUB_NO_LINK; 0: no member was heard */
    uint64_t now_ms;           /* of the last step */
    struct hub_state state;    /* that was told last */
    bool state_told;
    struct order_state order; /* likewise */
    bool order_told;
    struct vector awaited; /* see hub_awaited() */
    bool dirty;            /* it may have changed */
    bool clock_is_wrong;
    bool ready;
    bool met;      /* see hub_met() */
    bool stopping; /* since HUB_INPUT_HAND_ON */
    bool hands_on; /* HUB_HANDED_ON is to be told */
};

/* hub_link.c: a connection from its first byte to its last. */

/* `node` is whom we connected to, 0: somebody connected to us. NULL: there are
 * HUB_LINKS_MAX of which none is a stranger's. */
struct hub_link *hub_link_begin(struct hub *h,
                                struct moment now,
                                void *socket,
                                uint64_t node);
void hub_link_bytes(struct hub *h,
                    struct moment now,
                    struct hub_link *l,
                    struct bytes bytes);

/* The connection has broken: frees the link. */
void hub_link_gone(struct hub *h, struct moment now, struct hub_link *l);
void hub_link_tick_all(struct hub *h, struct moment now);

/* We leave: all are told, and no link takes more. */
void hub_link_goodbye(struct hub *h);
void hub_link_free(struct hub_link *l);

/* hub_share.c: the state that nodes share besides events. */

void hub_share_linked(struct hub *h, struct hub_link *l);

/* Send an open link one piece from each source, if it has room. */
void hub_share_send(struct hub *h, struct hub_link *l);

/* Send the next piece of the registry if the peer may lack a rule
 * (registry_feed.h). False: events must wait. */
bool hub_share_rules(void *hub, uint64_t node);

/* Take a REGISTRY, COMPARE or COMPARED frame. An error ends the link. */
int hub_share_frame(struct hub *h,
                    struct hub_link *l,
                    const struct peer_frame *frame);

/* Every HUB_REPLICATION_TICK_MS. */
void hub_share_tick(struct hub *h);

/* A node's link has ended; its state as a member has changed. */
void hub_share_unlinked(struct hub *h, uint64_t now_ms, uint64_t node);
void hub_share_member(struct hub *h, uint64_t now_ms, uint64_t node);

/* hub_survey.c: a node's link has ended. */
void hub_survey_unlinked(struct hub *h, uint64_t node);

/* hub_copies.c. Call hub_copies_send() only while the link's feed is current;
 * hub_copies_due() tells whether a frame waits for that. hub_copies_frame()
 * takes SYNC and SYNCED. */
bool hub_copies_due(const struct hub *h, const struct hub_link *l);
void hub_copies_send(struct hub *h, struct hub_link *l);
void hub_copies_frame(struct hub *h,
                      struct hub_link *l,
                      const struct peer_frame *frame);

/* Whether each open link has brought its peer's registry. */
bool hub_copies_heard_all(const struct hub *h);

uint64_t hub_copies_deadline_ms(const struct hub *h);

/* hub_values.c: call it about twice a second. */
void hub_values_look(struct hub *h, uint64_t now_ms);

/* After each step: continue the check of a stale node's values. */
void hub_values_check(struct hub *h, uint64_t now_ms);

/* hub_quarantine.c. The first two work on `plain`: a datagram that is about to
 * leave, and one that has arrived. False: ignore it, or end the link. */
void hub_quarantine_strip(struct hub *h);
bool hub_quarantine_datagram(struct hub *h, struct gossip_address source);
bool hub_quarantine_hello(struct hub *h,
                          uint64_t now_ms,
                          const struct hub_link *l,
                          const struct peer_hello *hello);

/* hub_clock.c: compare our clock with the others'. */
void hub_clock_look(struct hub *h, struct moment now);

/* hub_connect.c: whom to connect to, and when. */

/* After each step: members and links may be others now. */
void hub_connect_plan(struct hub *h, struct moment now);

/* Try again after a while, which doubles with each failure. */
void hub_connect_failed(struct hub *h, struct moment now, uint64_t node);

/* A link of ours has ended; one that did not live for long, such as when two
 * processes with one identity take it from each other, was a failed try. */
void hub_connect_ended(struct hub *h,
                       struct moment now,
                       uint64_t node,
                       uint64_t lived_ms);

/* hub_links.c: who is linked. */

/* The member's link, open or not yet; NULL. */
struct hub_link *hub_links_find(const struct hub *h, uint64_t node);

/* Whether somebody else is where the member was: it answers nobody any more,
 * although it may be believed to live for some seconds. */
bool hub_links_replaced(const struct hub *h, const struct gossip_member *m);

/* Whether every member that lives is linked, and has said whom it knows; who
 * has been replaced at its address does not live. */
bool hub_links_with_all(const struct hub *h);

/* Whether each open link has brought the state that its peer had at first. */
bool hub_links_greeted(const struct hub *h);

/* Whether every member that answers has an open link: one that is suspected as
 * well as not linked is taken to be gone. */
bool hub_links_with_unsuspected(const struct hub *h);

/* hub_version.c: record whether the last handshake with `node` found a common
 * protocol version. */
void hub_version_note(struct hub *h, uint64_t node, bool compatible);

/* hub_events.c: for hub_events_next(). */
void hub_events_note(struct hub *h, const struct hub_event *event);

#endif
