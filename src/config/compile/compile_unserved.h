/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the windows of undeclared namespaces, and the values of namespaces that
 * a node cannot compile. Such an error may be in any setting, or in the API, so
 * only `keep` and `source` are read. */
#ifndef CONFIG_COMPILE_COMPILE_UNSERVED_H
#define CONFIG_COMPILE_COMPILE_UNSERVED_H

#include "src/config/catalog/catalog.h"
#include "src/node/config/config_snapshot.h"

/* Fill `unserved` of a snapshot that has its APIs. */
void compile_unserved_list(struct config_snapshot *s,
                           const struct catalog *catalog);

void compile_unserved_done(struct config_snapshot *s);

#endif
