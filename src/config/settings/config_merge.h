/* SPDX-License-Identifier: Apache-2.0 */
/* Combines two configuration texts into one, in which no setting appears twice.
 * It knows only the grammar (config_text.h), so a wrong name or value is found
 * when the result is loaded. */
#ifndef CONFIG_SETTINGS_CONFIG_MERGE_H
#define CONFIG_SETTINGS_CONFIG_MERGE_H

#include "base/buffer.h"
#include "base/why.h"

/* Add `more` to `text`, which must follow the grammar. A setting of `more`
 * replaces the same one in `text`, however the two are grouped. A section with
 * a title that both have, such as namespace "default", becomes one section.
 * Comments are kept.
 *
 * If `more` breaks the grammar, `text` is unchanged, and the message begins
 * with "NAME:LINE". */
int config_merge(struct buffer *text,
                 struct bytes more,
                 const char *name,
                 struct why *why);

#endif
