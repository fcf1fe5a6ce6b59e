/* SPDX-License-Identifier: Apache-2.0 */
/* Which events of a log are erased or expired, for commands that read the log
 * without its node. The erasures, floors, windows and sinks all come from the
 * registry in the same directory, and the node's own scrubber applies them. */
#ifndef CLI_LOG_LOG_RULES_H
#define CLI_LOG_LOG_RULES_H

#include "src/io/log/log_scrubber.h"

struct log_rules {
    struct registry *registry;
    struct log_scrubber *scrubber; /* ask it about records */
};

/* Read the erasures for `log`, which is open read-only in `dir`. The caller
 * calls log_rules_done() also after an error, which is one of
 * registry_file_open() or RC_IO. */
int log_rules_read(struct log_rules *r,
                   const char *dir,
                   struct log *log,
                   struct why *why);

/* Then also give the log its windows, as of now. RC_IO. */
int log_rules_expire(struct log_rules *r, struct why *why);

void log_rules_done(struct log_rules *r); /* accepts a zeroed one */

#endif
