/* SPDX-License-Identifier: Apache-2.0 */
/* From the settings of handlers and sinks to what a node works with: secrets
 * are read, and code is read and checked, so that nothing of it is found out at
 * the first event. */
#ifndef CONFIG_SETTINGS_SETTINGS_BRIDGE_H
#define CONFIG_SETTINGS_SETTINGS_BRIDGE_H

#include "base/buffer.h"
#include "base/texts.h"
#include "base/why.h"
#include "src/config/settings/settings.h"
#include "src/node/common/backend.h"
#include "src/node/config/sink_options.h"

/* Read and check all that a file names for its namespaces, sinks and functions.
 * Once. The sentence names which. */
int settings_bridge_make(struct settings *s, struct why *why);

/* Give a namespace its handler, of its hooks and its `code`. This also refuses
 * presence_events outside NAMESPACE_SYSTEM. */
int settings_bridge_handler(const struct settings *s,
                            struct server_namespace *n,
                            struct why *why);

/* Read the secrets of one sink, check it, and append its definition. */
int settings_bridge_sink(struct sink_options *sink,
                         struct buffer *out,
                         struct why *why);

/* Add the files that are read for it. */
void settings_bridge_files(const struct settings *s, struct texts *files);

/* Read the files of a backend's secrets. */
int settings_bridge_secrets(struct backend_options *o, struct why *why);

#endif
