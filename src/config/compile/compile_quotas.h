/* SPDX-License-Identifier: Apache-2.0 */
/* How much of the catalog's quotas is used. */
#ifndef CONFIG_COMPILE_COMPILE_QUOTAS_H
#define CONFIG_COMPILE_COMPILE_QUOTAS_H

#include "src/config/catalog/catalog.h"
#include "src/node/config/config_snapshot.h"

/* Set `size` and `quotas`, which are zeroed. */
void compile_quotas_count(struct config_snapshot *s, const struct catalog *c);

#endif
