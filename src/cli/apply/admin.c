/* SPDX-License-Identifier: Apache-2.0 */
/* The key has to be an admin's. */
#include "src/cli/apply/admin.h"

#include "src/cli/client/endpoint_ask.h"

#include <stdlib.h>

int admin_ask(const struct options *o,
              const char *path,
              struct bytes body,
              struct buffer *ret)
{
    const char *url = options_has(o, "url") ? options_value(o, "url")
                                            : getenv(ENVIRONMENT_ADMIN_URL);

    if (url == NULL || url[0] == '\0') {
        url = environment_value(ENVIRONMENT_URL);
    }
    return url != NULL
               ? endpoint_ask(o, url, path, body, ret)
               : options_complain(
                     o->command,
                     "missing --url URL, the address of a node's admin.listen");
}
