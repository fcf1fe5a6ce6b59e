/* SPDX-License-Identifier: Apache-2.0 */
/* Calls that may have one answer (call_share()): the first is made, and the
 * others wait for it, or are given what it has brought. */
#ifndef IO_BACKEND_BACKEND_SHARE_H
#define IO_BACKEND_BACKEND_SHARE_H

#include "base/container/list.h"
#include "base/container/map.h"
#include "src/node/common/call.h"

/* Of answers that are kept; the oldest make room. */
#define BACKEND_SHARE_BYTES_MAX ((size_t)32 << 20)

struct backend_share {
    struct map subjects;
    struct list kept;
    size_t bytes;
    uint64_t generation; /* part of each subject; see call.voids_shared */
};

void backend_share_init(struct backend_share *s, uint64_t seed);
void backend_share_done(struct backend_share *s);

/* False: it is to be made. Else it comes to `answered`, now or later. */
bool backend_share_take(struct backend_share *s,
                        struct call *call,
                        uint64_t now_ms,
                        struct list *answered);

/* One that was made has ended: it, and all that waited, go to `answered`. */
void backend_share_end(struct backend_share *s,
                       struct call *call,
                       uint64_t now_ms,
                       struct list *answered);

#endif
