/* SPDX-License-Identifier: Apache-2.0 */
/* GET /catalog: the APIs as this node serves them, for monitors. Each member is
 * picked by name and no definition is copied, because definitions hold keys,
 * secrets, URLs and code. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_CATALOG_H
#define CONFIG_CONTROL_PLANE_PLANE_CATALOG_H

#include "src/config/catalog/change.h"
#include "src/config/compile/config_compile.h"
#include "src/node/common/call.h"
#include "src/node/config/config_snapshot.h"

struct plane_catalog {
    const struct change *change; /* for its catalog and the APIs' endpoints */
    const struct config_snapshot *config;
    const struct config_node *node;
    bool tls; /* whether those endpoints use it */
};

/* Fill in the response to a call of control_api_catalog(), which has checked
 * the query and made it a JSON object. */
void plane_catalog_answer(const struct plane_catalog *view,
                          struct bytes question,
                          struct call *call);

#endif
