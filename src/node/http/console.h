/* SPDX-License-Identifier: Apache-2.0 */
/* The console's files, which are in contrib and are part of the program. They
 * hold no key, and need none.
 *
 * A production node serves them only on admin.listen, and the page may connect
 * to nothing else. A development node serves them on every port. At / it has
 * the console, or with TLS a page for browsers that have just accepted its
 * certificate. */
#ifndef NODE_HTTP_CONSOLE_H
#define NODE_HTTP_CONSOLE_H

#include "base/bytes.h"
#include "base/moment.h"

struct client;

/* The embedded file at this path of a URL, or false. */
bool console_find(struct bytes path,
                  const char **ret_content_type,
                  struct bytes *ret_body);

/* Whether the path of the client's request is the console's, on this port. */
bool console_has(const struct client *client);

/* The same for a GET or HEAD request, which then has its response. */
bool console_serve(struct client *client, struct moment now);

/* Whether the client asks for the page on a port that does not serve it. */
bool console_is_elsewhere(const struct client *client);

#endif
