/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses a file in which one text serves two purposes. Each purpose has other
 * holders, such as backends, webhook receivers or the nodes, and each of them
 * would gain the power of the others. Settings of one purpose may share a text,
 * as several handlers and sinks usually do.
 *
 * Only files are checked. The resources that a cluster has stored still open.
 */
#ifndef CONFIG_LOAD_LOAD_SECRETS_H
#define CONFIG_LOAD_LOAD_SECRETS_H

#include "src/config/settings/settings.h"

/* Remember that the setting `name` is at `place`, such as "weir.conf:7". The
 * title is that of its section, and is empty for a setting of the node. */
void load_secrets_note(struct settings *s,
                       const struct settings_table *table,
                       struct bytes title,
                       const char *name,
                       const char *place);

/* Call it once the secrets' files have been read into `s`. RC_MALFORMED: two
 * purposes share a text, or a secret is a variable that no tool has expanded.
 * The message has the settings and their lines, and nothing of the secret. */
[[nodiscard]] int load_secrets_check(const struct settings *s, struct why *why);

#endif
