/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the log's visible vector with the one that it had on disk. */
#include "src/io/log/log_ready.h"

#include "base/event/event.h"
#include "base/larger.h"
#include "storage/log/log.h"

void log_ready_begin(struct log_ready *r,
                     struct log *log,
                     struct mailbox *waiting,
                     uint64_t now_ms)
{
    r->waiting = waiting;
    r->until_ms = now_ms + LOG_READY_WAIT_MS_MAX;
    log_seek_vector(log, &r->awaited);
}

static bool is_visible(const struct log_ready *r, struct log *log)
{
    struct log_visible visible;
    struct vector have; /* without the origins that were pruned meanwhile */

    log_seek_vector(log, &have);
    log_visible_now(log, &visible);
    for (size_t i = 0; i < have.count; i++) {
        const struct vector_entry *e = &have.entries[i];

        if (e->origin != VECTOR_FLOOR &&
            event_origin_copies(e->origin) <= r->reach &&
            vector_get(&visible.vector, e->origin) <
                smaller(e->sequence, vector_get(&r->awaited, e->origin))) {
            return false;
        }
    }
    return true;
}

void log_ready_step(struct log_ready *r, struct log *log, uint64_t now_ms)
{
    if (r->waiting != NULL && (now_ms >= r->until_ms || is_visible(r, log))) {
        mailbox_post(r->waiting, &(struct mail){.kind = MAIL_SHOWN}, 1);
        r->waiting = NULL;
    }
}
