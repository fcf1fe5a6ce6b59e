/* SPDX-License-Identifier: Apache-2.0 */
/* A template in YAML as JSON, in which each value stands on the line that it
 * had. CloudFormation's short tags become what they stand for, an alias a copy
 * of its anchor's value, and a merge key the members that it adds.
 *
 * The standard tags for JSON's types are supported. Others, such as !!binary
 * and !!set, are ignored with a warning. An unquoted True or TRUE is true, but
 * yes, off, 0755 and 1_000 are text, unlike at AWS. Such values and repeated
 * keys get a warning on standard error. */
#ifndef CLI_APPLY_YAML_JSON_H
#define CLI_APPLY_YAML_JSON_H

#include "base/buffer.h"
#include "base/why.h"

/* Append it; the cap of `out` also bounds the work for aliases and merges.
 * `warnings`, which may be NULL, gets a line for each place that AWS may read
 * differently. RC_MALFORMED, RC_TOO_LARGE. The message and each warning begin
 * with the line number and a colon. */
int yaml_json(struct bytes yaml,
              struct buffer *out,
              struct buffer *warnings,
              struct why *why);

#endif
