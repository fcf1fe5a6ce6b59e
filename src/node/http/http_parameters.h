/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the query of the routes that skip parameters which they do not know
 * (option_name.h). History and erasures refuse every such parameter. */
#ifndef NODE_HTTP_HTTP_PARAMETERS_H
#define NODE_HTTP_HTTP_PARAMETERS_H

#include "proto/appsync/problem.h"

struct client;

/* Whether the query asks for something that its route would ignore. If so,
 * `ret` has the words for PROBLEM_OPTION. This uses the shard's text. */
[[nodiscard]] bool http_parameters_are_wrong(struct client *c,
                                             struct problem_words *ret);

#endif
