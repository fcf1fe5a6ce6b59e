/* SPDX-License-Identifier: Apache-2.0 */
/* A resource as the control plane's answers show it. */
#ifndef CONFIG_CATALOG_OPERATION_PRINT_H
#define CONFIG_CATALOG_OPERATION_PRINT_H

#include "src/config/catalog/change.h"

void operation_print(const struct change *c,
                     const struct resource *r,
                     struct buffer *out);

#endif
