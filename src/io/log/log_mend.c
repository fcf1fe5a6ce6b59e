/* SPDX-License-Identifier: Apache-2.0 */
/* From frames to records, and a line for people. */
#include "src/io/log/log_mend.h"

#include "base/alloc.h"
#include "src/io/os/logger.h"

#include <stdlib.h>

struct log_mend *log_mend_new(const struct hole *hole,
                              const struct peer_events *events)
{
    size_t len = events == NULL ? 0 : events->fields.len;
    struct log_mend *m = alloc_zero(sizeof(*m) + len);

    m->hole = *hole;
    if (events != NULL) {
        memcpy(m->body, events->fields.data, len);
        m->events = *events;
        m->events.fields = bytes_of(m->body, len);
    }
    return m;
}

int log_mend_run(struct log *log,
                 const struct log_mend *m,
                 const struct log_scrubber *scrubber,
                 struct why *why)
{
    const struct erasure_table *erasures = log_scrubber_erasures(scrubber);
    struct peer_events rest = m->events;
    struct bytes *records = alloc_array(rest.count + 1, sizeof(*records));
    size_t count = 0;
    bool erased = false;
    int repaired;

    while (peer_events_next(&rest, &records[count])) {
        struct record r;

        erased |= record_decode(records[count++], &r) == 0 &&
                  log_scrubber_is_erased(erasures, &r);
    }
    /* An erasure can move to the archive before the next pass, which would then
     * leave an erased record as it is. Its sender is about to make it blank,
     * and the repair is then tried again. */
    repaired = erased ? 0 : log_repair(log, &m->hole, records, count, why);
    free(records);
    if (repaired < 0) {
        logger_line(LOGGER_LOG_REPAIR_FAILED, "reason=\"%s\"", why->text);
    }
    if (repaired > 0) {
        logger_line(LOGGER_LOG_REPAIRED,
                    "records=%d origin=%016llx after=%016llx until=%016llx "
                    "by=%s",
                    repaired,
                    (unsigned long long)m->hole.origin,
                    (unsigned long long)m->hole.after,
                    (unsigned long long)m->hole.until,
                    m->hole.whole_place == 0 ? "peer" : "replication");
    }
    return repaired;
}
