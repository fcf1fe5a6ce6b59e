/* SPDX-License-Identifier: Apache-2.0 */
/* A mailbox: messages from any thread to one libuv loop, taken all at once and
 * in order.
 *
 * It has no bound of its own. Batches are bounded by the intake that their
 * events are charged to (src/node/common/intake.h), of COMMITTED one is on its
 * way at a time, and the others are as many as what they tell of. */
#ifndef IO_OS_MAILBOX_H
#define IO_OS_MAILBOX_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

/* What a letter says, and what its `content` or `number` is: the receiver's,
 * from then on. */
enum mail_kind {
    /* For a shard's loop. */
    MAIL_BATCH,   /* visible now: struct batch, a reference */
    MAIL_LISTEN,  /* accept connections: struct shard_loop_ports */
    MAIL_TLS,     /* for connections to come: struct tls_context, a reference */
    MAIL_ISSUERS, /* for authority_trust_only(): struct buffer */
    MAIL_RULES,   /* the next struct config_snapshot, a reference; for the
                     backends' loop, struct engine_list */
    MAIL_CALL,    /* struct call, back from the backends' loop, or for that */
    MAIL_SHARED,  /* the registry has changed; first for the server's */
    MAIL_ALIVE,   /* to be sent back to the server's */
    MAIL_TASK,    /* struct survey_task, which goes back to the server's */
    MAIL_DRAIN,   /* no more connections, then end; again: end at once */
    MAIL_DISMISS, /* an isolated node sends its clients away again */

    /* For the cluster's. */
    MAIL_COMMITTED, /* the log has grown, or what nodes share changed */
    MAIL_SHOWN,     /* the answer to log_inbox_flush() */
    MAIL_FORGET,    /* a member: number, its identity */
    MAIL_NAMED,     /* the configuration names these issuers: struct buffer */
    MAIL_CHANGE,    /* a struct call that is to wait for copies */
    MAIL_SURVEY,    /* struct survey_mail; also for the server's */
    MAIL_HURRY,     /* the node is stopping: shorten those waits */
    MAIL_LEAVE,     /* number: within so many ms */

    /* For the server's, beside MAIL_ALIVE and the control plane's calls. */
    MAIL_READY,     /* the node has what the others have */
    MAIL_CAUGHT_UP, /* and what the engines of its sources have */
    MAIL_DUPLICATE, /* another node has our identity */
    MAIL_FOREIGN,   /* the data directory is another cluster's */
    MAIL_STOPPED,   /* whose thread has ended: its struct shard_loop or
                       cluster_loop, still to be freed */
};

struct mail {
    enum mail_kind kind;
    union {
        void *content;
        uint64_t number;
    };
};

struct mailbox {
    pthread_mutex_t mutex;
    struct mail *waiting; /* under the mutex, with its two numbers */
    size_t waiting_count;
    size_t waiting_capacity;
    struct mail *taken; /* the loop's alone; the two change places */
    size_t taken_capacity;
    int fd; /* an eventfd, readable while something waits */
    uv_poll_t poll;
    void (*on_mail)(void *context);
    void *context;

    /* See mailbox_offer(). Set it before the first mailbox_lend(). */
    bool (*on_offer)(void *context, const struct mail *mail);
    atomic_bool lent;
    atomic_bool urgent; /* see mailbox_post_urgent() */
};

/* `on_mail` runs on the loop when something has come, and is to take it. 0, or
 * libuv's error: there is no descriptor left.
 *
 * Not uv_async_t: libuv 1.44 spins and yields while the other thread is between
 * its flag and its write, which on a shared core costs whole time slices
 * (measured: 740 sched_yield for 20,000 publishes). */
int mailbox_init(struct mailbox *m,
                 uv_loop_t *loop,
                 void (*on_mail)(void *context),
                 void *context);

/* From the loop: let the loop end although mail may come. Others may still
 * post, until mailbox_done(). */
void mailbox_close(struct mailbox *m);

/* After the loop has ended. What is still inside is not freed: take it first.
 */
void mailbox_done(struct mailbox *m);

/* From any thread, this loop's own as well; copies `count` letters, which stay
 * together and in order. Wakes the loop if nothing was waiting. */
void mailbox_post(struct mailbox *m, const struct mail *mail, size_t count);

/* Also sets `urgent` until the mail is taken. A loop that checks it after a
 * read can take this mail before any request that was sent later. */
void mailbox_post_urgent(struct mailbox *m, const struct mail *mail);

/* From the loop's thread: all that waits, and how many that is; 0: nothing.
 * Valid until the next call. What the letters hold is the caller's from then
 * on. */
size_t mailbox_take(struct mailbox *m, const struct mail **ret);

/* An idle loop lends its state to other threads, so that they can do a small
 * job for it instead of waking it. Between mailbox_lend() and the next
 * mailbox_resume() or mailbox_take(), the loop must not touch what `on_offer`
 * uses. Both are for the loop's thread. */
static inline void mailbox_lend(struct mailbox *m)
{
    atomic_store_explicit(&m->lent, true, memory_order_release);
}

static inline void mailbox_resume(struct mailbox *m)
{
    if (atomic_load_explicit(&m->lent, memory_order_relaxed)) {
        pthread_mutex_lock(&m->mutex);
        atomic_store_explicit(&m->lent, false, memory_order_relaxed);
        pthread_mutex_unlock(&m->mutex);
    }
}

/* From any thread. If the state is lent and no earlier mail waits, run
 * `on_offer` in this thread, under the mutex. Returns true if that handled the
 * mail; otherwise post it. Either way, its content is still the caller's. */
bool mailbox_offer(struct mailbox *m, const struct mail *mail);

#endif
