/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that no longer exist, but that the previous release wrote into the
 * files that it generated. Such a file must still start a node, so the node
 * ignores these settings with a warning. It refuses only a value whose loss
 * would be unsafe.
 *
 * This table is the only allowance for old files. An entry stays for one
 * release. */
#ifndef CONFIG_SETTINGS_SETTINGS_RETIRED_H
#define CONFIG_SETTINGS_SETTINGS_RETIRED_H

#include "base/bytes.h"
#include "base/why.h"

struct settings_retired {
    const char *name;
    const char *warning; /* what the node now does */
    const char
        *current;       /* the value that says just that, and gets no warning */
    const char *unsafe; /* the value that is refused; NULL: there is none */
    const char *remedy; /* what to write instead of that value */
};

/* NULL: no such setting was retired. */
[[nodiscard]] const struct settings_retired *settings_retired_find(
    struct bytes name);

/* Whether a retired setting begins with `prefix`, such as "metrics.". */
[[nodiscard]] bool settings_retired_has_section(const char *prefix);

/* RC_MALFORMED: the node must not ignore `value`. */
[[nodiscard]] int settings_retired_check(const struct settings_retired *retired,
                                         struct bytes value,
                                         struct why *why);

#endif
