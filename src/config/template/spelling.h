/* SPDX-License-Identifier: Apache-2.0 */
/* A template may contain much that weir skips: other services' resources and
 * other tools' metadata. These checks refuse what only looks like that because
 * it is misspelled or misplaced, since skipping it would drop a setting or
 * delete a resource. They fail as template.h says. */
#ifndef CONFIG_TEMPLATE_SPELLING_H
#define CONFIG_TEMPLATE_SPELLING_H

#include "src/config/template/template.h"

/* The template's Metadata, Parameters and Outputs, after template_open(). */
bool spelling_check_template(struct template *t);

/* The attributes of a resource. `is_own`: weir creates resources of its type,
 * and so knows every attribute that it may have. */
bool spelling_check_resource(struct template *t,
                             struct bytes body,
                             bool is_own);

/* The resource type that `type` narrowly misses; NULL if there is none. */
const char *spelling_of_type(const char *type);

#endif
