/* SPDX-License-Identifier: Apache-2.0 */
/* POST /control/keys: imports an AWS AppSync key (imported_key.h).
 *
 * The request has "key" and "expires", and optionally "api", an ID or a name,
 * and "description". The response has "id", "api", "expires" and "action",
 * which is "imported", "updated" or "unchanged".
 * An imported key belongs to no stack, so `weir apply` leaves it alone. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_KEYS_H
#define CONFIG_CONTROL_PLANE_PLANE_KEYS_H

#include "src/config/catalog/change.h"

/* Returns as the functions of change.h do. */
bool plane_keys_import(struct change *c,
                       struct registry *registry,
                       struct bytes body,
                       struct buffer *out);

/* Remove revoked imported keys from a draft that is about to be exported. An
 * export has no revocations, so applying it would make them valid again. */
void plane_keys_omit_revoked(struct change *c, struct registry *registry);

#endif
