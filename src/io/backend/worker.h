/* SPDX-License-Identifier: Apache-2.0 */
/* A worker for JavaScript: the program weir-js as a child (program.h), which
 * speaks worker_frame.h. */
#ifndef IO_BACKEND_WORKER_H
#define IO_BACKEND_WORKER_H

#include "base/buffer.h"
#include "base/why.h"
#include "proto/bridge/worker_frame.h"
#include "src/io/os/file.h"
#include "src/node/config/handler.h"

#include <sys/types.h>

#define WORKER_CODE_BYTES_MAX 32768 /* as AWS has it */
#define WORKER_ANY_CODE_BYTES_MAX ((size_t)1 << 20)

/* A worker that says nothing for so much longer than a call may take hangs. */
#define WORKER_SILENCE_MS 10000

struct worker_options {
    unsigned count;
    uint64_t time_ms_max;      /* of the processor, for one call */
    uint64_t memory_bytes_max; /* of one worker */
};

struct worker {
    pid_t pid; /* 0: none */
    int fd;
};

/* RC_NOT_FOUND: the program is not installed; RC_IO. */
int worker_start(const struct worker_options *options,
                 struct worker *ret,
                 struct why *why);

/* Kill it and wait for it; `fd` is closed unless it is -1. Accepts none. */
void worker_end(struct worker *w);

/* Send one frame and wait for its answer, which takes the place of what `ret`
 * holds; for who has no loop. Lines of its console go to `log`, unless that is
 * NULL. RC_IO: there is no answer; RC_MALFORMED: it says "failed". */
int worker_ask(const struct worker *w,
               enum worker_frame_kind kind,
               struct bytes text,
               void (*log)(struct bytes line),
               struct buffer *ret,
               struct why *why);

/* Send it the text of handler_code_use(), and say what the code exports. What
 * is wrong with it is said as "FILE:LINE:COLUMN: ...". */
int worker_try(const struct worker *w,
               const char *use,
               enum handler_kind ret[HANDLER_OPERATIONS],
               struct why *why);

struct worker_code {
    char *text; /* for free() */
    enum handler_kind kinds[HANDLER_OPERATIONS];
};

/* Both, with a file of code. */
int worker_load(const struct worker *w,
                const char *name,
                const char *path,
                bool any_syntax,
                struct worker_code *ret,
                struct why *why);

#endif
