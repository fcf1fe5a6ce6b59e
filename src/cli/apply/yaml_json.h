/* SPDX-License-Identifier: Apache-2.0 */
/* A template in YAML as JSON, in which each value stands on the line that it
 * had. CloudFormation's short tags become what they stand for, and an alias a
 * copy of its anchor's value. */
#ifndef CLI_APPLY_YAML_JSON_H
#define CLI_APPLY_YAML_JSON_H

#include "base/buffer.h"
#include "base/why.h"

/* Append it; the cap of `out` is what bounds aliases. RC_MALFORMED,
 * RC_TOO_LARGE: the sentence begins with the line and a colon. */
int yaml_json(struct bytes yaml, struct buffer *out, struct why *why);

#endif
