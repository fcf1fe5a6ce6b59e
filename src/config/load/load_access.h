/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses a configuration file that gives access by omission: a credential
 * without permissions, a provider that accepts other applications' tokens, or
 * patterns that give one channel to the users of two issuers.
 *
 * The compiler does not apply these rules, because AWS's requests and templates
 * keep AWS's rules, and because a stored catalog must always open. */
#ifndef CONFIG_LOAD_LOAD_ACCESS_H
#define CONFIG_LOAD_LOAD_ACCESS_H

#include "src/config/settings/settings.h"

/* Call it once the files that `s` names have been read. RC_MALFORMED, with the
 * file and line of the first section that is refused. */
[[nodiscard]] int load_access_check(const struct settings *s, struct why *why);

#endif
