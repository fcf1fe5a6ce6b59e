/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of the hub: gossip over UDP, links over TCP, on one port of one
 * address, with the log and its thread behind it. */
#ifndef IO_CLUSTER_CLUSTER_LOOP_H
#define IO_CLUSTER_CLUSTER_LOOP_H

#include "base/address.h"
#include "cluster/hub/hub.h"
#include "src/io/cluster/cluster_issuers.h"
#include "src/io/cluster/cluster_status.h"
#include "src/io/log/log_inbox.h"
#include "src/io/os/mailbox.h"
#include "src/io/survey/survey_mail.h"
#include "src/node/common/intake.h"

#define CLUSTER_SEEDS_MAX 64

struct cluster_options {
    struct address listen;    /* port 0: any */
    struct address advertise; /* host "": as `listen` */
    const struct address *seeds;
    size_t seed_count;
    const uint8_t *secret;  /* CLUSTER_SECRET_BYTES */
    unsigned copies;        /* that events need, as a rule */
    bool may_be_alone;      /* and ready, although there are seeds */
    bool merge_data;        /* even if the directory is another cluster's */
    const char *urls;       /* of this node for clients, by spaces */
    const char *table_file; /* what is known of the members */
    struct hub_settings settings;

    struct log *log;
    struct log_inbox *log_inbox;
    struct intake *intake;
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    uint32_t shard_count;
    struct metrics *metrics;
    struct cluster_status *status; /* written anew now and then */
    struct mailbox *server; /* MAIL_READY, _DUPLICATE, _FOREIGN, _STOPPED */

    struct metrics *const *all_metrics; /* of every thread, for fitness.h */
    size_t all_metrics_count;
    struct survey_mail_inbox *surveys;
    struct cluster_issuers *issuers; /* open; the thread's once it runs */

    /* From the thread: others are believed than before. */
    void (*on_issuers)(void *context, const struct issuer_set *issuers);
    /* From the thread: the wait of a MAIL_CHANGE is over. */
    void (*on_copies)(void *context, void *change, unsigned copies);
    /* From the thread: as in struct hub_options. */
    void (*on_survey)(void *context,
                      uint64_t node,
                      const struct peer_frame *frame);
    void *context;
};

struct cluster_loop;

/* Bind the port and look at everything; nothing runs yet. A sentence. */
int cluster_loop_open(const struct cluster_options *options,
                      struct cluster_loop **ret,
                      struct why *why);

/* Start the thread. */
void cluster_loop_start(struct cluster_loop *c);

/* From any thread: the log has grown (log_thread_on_append()), there is news
 * in the registry or the roster, or the registry has been saved. */
void cluster_loop_wake(void *cluster_loop);

/* Any thread may post:
 *     MAIL_SURVEY  survey_mail_send()
 *     MAIL_CHANGE  hub_copies_await(); on_copies() follows
 *     MAIL_HURRY   hub_copies_hurry()
 *     MAIL_LEAVE   hand on what we have and say goodbye, within a time, then
 *                  end; MAIL_STOPPED follows */
struct mailbox *cluster_loop_mailbox(struct cluster_loop *c);
void cluster_loop_post(struct cluster_loop *c, struct mail mail);

/* From any thread, before MAIL_LEAVE: the configuration names these
 * issuers now, see cluster_issuers_name(). */
void cluster_loop_name_issuers(struct cluster_loop *c, struct bytes named);

/* From any thread: a member will not come back. Fails as
 * cluster_members_forgettable(). */
enum problem cluster_loop_forget(struct cluster_loop *c, uint64_t node);

/* Wait for the thread, which has ended or was never started, and free.
 * Accepts NULL. */
void cluster_loop_free(struct cluster_loop *c);

#endif
