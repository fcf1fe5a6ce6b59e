/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether the cluster can serve a changed catalog. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_VALIDATE_H
#define CONFIG_CONTROL_PLANE_PLANE_VALIDATE_H

#include "src/config/control_plane/plane.h"

/* The resource of `c` that is refused, with the reason; NULL: none is. `next`
 * is compiled from `c`. `strict` is as for config_compile_new_error(). */
const struct resource *plane_validate(const struct plane *p,
                                      const struct catalog *c,
                                      const struct config_snapshot *next,
                                      bool strict,
                                      struct why *why);

#endif
