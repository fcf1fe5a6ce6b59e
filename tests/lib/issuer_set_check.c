/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a set of issuers. */
#include "tests/lib/issuer_set_check.h"

#include "base/check.h"

#include <string.h>

void issuer_set_check(const struct issuer_set *s)
{
    size_t believed = 0;

    for (size_t i = 0; i < s->count; i++) {
        believed += s->entries[i].changes % 2;
        check(s->entries[i].changes > 0);
        check(i == 0 || memcmp(s->entries[i - 1].key,
                               s->entries[i].key,
                               ISSUER_SET_KEY_BYTES) < 0);
    }
    check(believed <= ISSUER_SET_BELIEVED_MAX);
    check(s->count - believed <= ISSUER_SET_WITHDRAWN_MAX);
}
