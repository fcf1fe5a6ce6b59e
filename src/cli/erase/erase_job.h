/* SPDX-License-Identifier: Apache-2.0 */
/* The erasures that one `weir erase` stores, the nodes that have not confirmed
 * them, and the wait until all have. */
#ifndef CLI_ERASE_ERASE_JOB_H
#define CLI_ERASE_ERASE_JOB_H

#include "base/buffer.h"
#include "src/cli/args/options.h"
#include "src/cli/client/endpoint.h"

/* One erasure. */
struct erase_item {
    struct bytes text; /* its line of the file */
    size_t line;
    char *status_path; /* NULL: it is not stored, or it is complete */
};

struct erase_job {
    const struct options *options;
    struct endpoint endpoint;
    struct buffer file;
    struct erase_item *items;
    size_t count;
    size_t stored;
    size_t not_found;      /* identifiers */
    uint64_t round_end_ms; /* from then on, an incomplete erasure ends it */
    struct buffer pending; /* a line of JSON for each node */
    struct buffer outage;  /* why the last poll had no result */
    char *warning;         /* the first */
    char *cell;            /* NULL: the cluster has no control topic */
    bool failed;           /* a line or a request */
    bool stopped;          /* by an error that other requests would have too */
};

void erase_job_done(struct erase_job *e);

/* Print the error, unless the job has stopped already. Returns false, which
 * ends a series (endpoint_series.h). */
bool erase_job_stop(struct erase_job *e, struct bytes sentence);

/* Take the response that has stored item `index`. False: the job stops. */
bool erase_job_stored(struct erase_job *e, size_t index, struct bytes response);

/* Print a line that begins with `prefix` for each pending node. */
void erase_job_print_pending(const struct erase_job *e, const char *prefix);

/* Wait until every stored erasure is complete, or fail and print why. */
void erase_job_wait(struct erase_job *e, uint64_t timeout_s);

#endif
