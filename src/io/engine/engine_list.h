/* SPDX-License-Identifier: Apache-2.0 */
/* A copy of the settings of the node's engines, which another thread can own.
 */
#ifndef IO_ENGINE_ENGINE_LIST_H
#define IO_ENGINE_ENGINE_LIST_H

#include "proto/engine/engine_settings.h"

struct engine_list;

struct engine_list *engine_list_new(const struct engine_settings *engines,
                                    size_t count);
void engine_list_free(struct engine_list *list);

/* NULL: no engine has that name. */
const struct engine_settings *engine_list_find(const struct engine_list *list,
                                               const char *name);

#endif
