/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the project that a file called template.* belongs to, so that the
 * node can choose its stack (src/config/migration/project.h).
 *
 * The name is the stack_name of the default environment in samconfig, or that
 * of the directory. A template in .aws-sam/build belongs to the project
 * above. */
#ifndef CLI_APPLY_NAMING_H
#define CLI_APPLY_NAMING_H

#include "base/buffer.h"
#include "base/why.h"

/* Add "origin" to an open request. Unless the user has named the stack, add
 * "project".
 * Warns on standard error of what it does not use in a samconfig file.
 * Any error, with a sentence. */
int naming_add_project(const char *path,
                       bool is_named,
                       bool has_parameters,
                       struct buffer *out,
                       struct why *why);

#endif
