/* SPDX-License-Identifier: Apache-2.0 */
/* Selects and reads stacks from a cloud assembly, the output of `cdk synth`.
 *
 * Suppose that the API's stack imports from a stack Shared. If Shared was
 * applied separately, a run leaves it alone. Otherwise the first run creates
 * its resources, and a later run that would change them is refused until it has
 * --stack Shared. --delete removes Shared too, if it has no resources and no
 * other stack imports from it. */
#ifndef CLI_APPLY_ASSEMBLY_H
#define CLI_APPLY_ASSEMBLY_H

#include "base/buffer.h"
#include "base/why.h"

/* Add the stack `wanted`, and those that it imports from, to an open request.
 * NULL selects the only stack with an Event API, and those that add to it. */
int assembly_read(const char *dir,
                  const char *wanted,
                  struct buffer *out,
                  struct why *why);

#endif
