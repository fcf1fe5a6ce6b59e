/* SPDX-License-Identifier: Apache-2.0 */
/* A mode passes on a credential that it does not recognize, because the next
 * mode may. This module finds the reason when every mode has passed. */
#ifndef NODE_MODE_UNRECOGNIZED_H
#define NODE_MODE_UNRECOGNIZED_H

#include "src/node/mode/mode.h"

/* `allowed` has the modes of the operation. The reason is a constant that
 * reveals no configured value: anyone may ask for it at GET /event/can. */
const char *unrecognized_reason(const struct modes *m,
                                const struct mode_ask *ask,
                                unsigned allowed);

#endif
