/* SPDX-License-Identifier: Apache-2.0 */
/* Finds mistakes in the names of a request's options. Queries and messages may
 * have names that weir does not know, because proxies, polyfills and AWS's
 * clients add their own. But if the node skipped a name that was meant for it,
 * the client would get other events than it has asked for. */
#ifndef PROTO_APPSYNC_OPTION_NAME_H
#define PROTO_APPSYNC_OPTION_NAME_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"

struct option_name {
    const char *name;   /* NULL ends a list */
    const char *advice; /* if set, the name is refused too, with this reason */
};

/* Whether `typed` is a refused name or a near miss of any name in the list. If
 * so, `ret` has the explanation, which does not quote `typed`. */
[[nodiscard]] bool option_name_is_wrong(struct bytes typed,
                                        const struct option_name *names,
                                        struct problem_words *ret);

#endif
