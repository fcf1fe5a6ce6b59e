/* SPDX-License-Identifier: Apache-2.0 */
/* Tells `weir serve --check` what a file would do to the events in its data
 * directory. It reads only the registry, so the node may be running. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_CHECK_H
#define CONFIG_CONTROL_PLANE_PLANE_CHECK_H

#include "src/config/control_plane/plane.h"

/* Add a sentence for each loss, or for why it cannot be determined.
 * RC_EXISTS: a start would leave out an edit, which conflicts with a change
 * that was made elsewhere. */
[[nodiscard]] int plane_check(struct plane_source file,
                              struct texts *ret_warnings,
                              struct why *why);

#endif
