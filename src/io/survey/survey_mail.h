/* SPDX-License-Identifier: Apache-2.0 */
/* Surveys between the main thread and the cluster's, as MAIL_SURVEY:
 *
 *     the node that asks               each peer
 *     main -ASK-> cluster ---SURVEY--> cluster -ASK-> main
 *     main <-MEMBERS-'
 *     main <-PART- cluster <---PART--- cluster <-PART- main
 */
#ifndef IO_SURVEY_SURVEY_MAIL_H
#define IO_SURVEY_SURVEY_MAIL_H

#include "cluster/hub/hub.h"
#include "src/io/os/mailbox.h"

#include <stdatomic.h>

enum survey_mail_kind {
    SURVEY_MAIL_ASK,
    SURVEY_MAIL_MEMBERS,
    SURVEY_MAIL_PART,
};

/* One allocation, which its receiver frees. */
struct survey_mail {
    enum survey_mail_kind kind;
    uint64_t node; /* the peer that sent it, or that a part is for */
    struct peer_survey survey;
    size_t member_count;
    struct hub_asked members[MEMBERSHIP_TABLE_MAX];
};

/* The main thread's mailbox, with a bound on the questions from peers. */
struct survey_mail_inbox {
    struct mailbox *mailbox;
    atomic_uint questions; /* the main thread subtracts those that it takes */
};

/* With a copy of `survey`. */
struct mail survey_mail_new(enum survey_mail_kind kind,
                            uint64_t node,
                            const struct peer_survey *survey);

/* In the cluster's thread: send what the main thread has posted, and free it. A
 * step of the hub must follow. */
void survey_mail_send(struct survey_mail *mail,
                      struct hub *hub,
                      struct survey_mail_inbox *inbox);

/* In the cluster's thread: pass on a peer's frame. A question beyond the bound
 * is dropped, and the peer reports a timeout. */
void survey_mail_receive(struct survey_mail_inbox *inbox,
                         uint64_t node,
                         const struct peer_frame *frame);

/* Free those that wait in a mailbox whose loop has ended. */
void survey_mail_drop(struct mailbox *mailbox);

#endif
