/* SPDX-License-Identifier: Apache-2.0 */
/* An AWS shared credentials file as the node's access keys
 * (doc/aws/iam.md): a profile is a key, and names that begin with weir_
 * say what it may do. */
#ifndef CONFIG_LOAD_ACCESS_KEYS_H
#define CONFIG_LOAD_ACCESS_KEYS_H

#include "base/bytes.h"
#include "base/why.h"
#include "src/node/config/auth_rules.h"

#define ACCESS_KEYS_BYTES_MAX ((size_t)1 << 20)

/* Read one profile, or all if it is NULL. The others are skipped, since they
 * may hold roles and other things that are not keys. Secrets are views of
 * `text`. RC_MALFORMED, with a sentence that has the line and nothing of what
 * stands there. */
int access_keys_parse(struct bytes text,
                      const char *profile,
                      struct auth_accounts *ret,
                      struct why *why);

#endif
