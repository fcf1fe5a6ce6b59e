/* SPDX-License-Identifier: Apache-2.0 */
/* A variable that is set to nothing is how shells say that it is not set. */
#include "src/cli/args/environment.h"

#include <stdlib.h>

const struct environment_entry environment_entries[ENVIRONMENT_COUNT] = {
#define X(id, name, help) {name, help},
    ENVIRONMENT_MAP(X)
#undef X
};

const char *environment_value(enum environment which)
{
    const char *value = getenv(environment_entries[which].name);

    return value == NULL || value[0] == '\0' ? NULL : value;
}
