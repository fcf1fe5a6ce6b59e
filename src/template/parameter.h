/* SPDX-License-Identifier: Apache-2.0 */
/* The parameters of a template: its own, and those that begin with "AWS::".
 * What was given wins over both defaults. Fails as template.h says. */
#ifndef TEMPLATE_PARAMETER_H
#define TEMPLATE_PARAMETER_H

#include "src/template/template.h"

/* Each has a value within its bounds, and each that was given is there. */
bool parameter_check_all(struct template *t);

/* Whether there is one of that name; and its value, appended as JSON, of which
 * AWS::NoValue has none. */
bool parameter_exists(const struct template *t, const char *name);
bool parameter_print(struct template *t,
                     const char *name,
                     struct bytes at,
                     struct buffer *out);

#endif
