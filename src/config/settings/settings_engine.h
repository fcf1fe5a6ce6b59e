/* SPDX-License-Identifier: Apache-2.0 */
/* The engine sections of a node's file. No error quotes a password, a server or
 * the value of an option, since any of them may hold a secret. The errors of
 * the checks begin with the name of the setting that is wrong.
 *
 * A node refuses a source whose engine its file lacks, and a reload that
 * removes an engine in use. If it gets such a source from a peer, it serves the
 * events, but cannot read from the engine or publish to it. */
#ifndef CONFIG_SETTINGS_SETTINGS_ENGINE_H
#define CONFIG_SETTINGS_SETTINGS_ENGINE_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"
#include "src/node/config/source_rules.h"

struct settings;

/* Add an engine with the defaults; borrowed until the next is added.
 * RC_MALFORMED: not a name; RC_EXISTS; RC_TOO_LARGE. */
int settings_engine_add(struct settings *s,
                        struct bytes name,
                        void **ret,
                        struct why *why);
void settings_engine_free_all(struct settings *s);

/* NULL: there is none of that name, and the error suggests one. */
const struct engine_settings *settings_engine_find(
    const struct engine_settings *engines,
    size_t count,
    const char *name,
    struct why *why);

/* Check a complete section. */
int settings_engine_check(const struct engine_settings *e, struct why *why);

/* Check the settings `section`engine and `section`topic of a source or sink. */
int settings_engine_check_use(const struct engine_settings *engines,
                              size_t count,
                              const char *section,
                              const char *name,
                              const char *topic,
                              struct why *why);

/* Check that the engine's records have what source.channel and source.columns
 * use. */
int settings_engine_check_source(const struct engine_settings *e,
                                 const struct source_options *source,
                                 struct why *why);

#endif
