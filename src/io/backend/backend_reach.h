/* SPDX-License-Identifier: Apache-2.0 */
/* Which addresses a backend may have. It is asked of each that is about to be
 * connected to, so no name and no spelling leads around it. Link-local and
 * multicast addresses, and the metadata services of clouds, are denied. */
#ifndef IO_BACKEND_BACKEND_REACH_H
#define IO_BACKEND_BACKEND_REACH_H

#include "base/texts.h"

#include <sys/socket.h>

/* Networks, "10.0.0.0/8", or addresses. */
struct backend_reach {
    struct texts allow; /* wins */
    struct texts deny;  /* besides those above */
};

bool backend_reach_valid(const char *network);
bool backend_reach_allows(const struct backend_reach *reach,
                          const struct sockaddr *address);

#endif
