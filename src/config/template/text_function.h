/* SPDX-License-Identifier: Apache-2.0 */
/* The intrinsic functions that are about texts and lists alone. Each has `a`,
 * its arguments as they stand in the template, and what they come to: the first
 * as a text, the second as JSON. Fails as template.h says. */
#ifndef CONFIG_TEMPLATE_TEXT_FUNCTION_H
#define CONFIG_TEMPLATE_TEXT_FUNCTION_H

#include "src/config/template/template.h"

typedef bool (*text_function)(struct template *t,
                              const struct bytes *a,
                              const char *first,
                              struct bytes second,
                              struct buffer *out);

bool text_function_base64(struct template *t,
                          const struct bytes *a,
                          const char *plain,
                          struct bytes none,
                          struct buffer *out);
bool text_function_join(struct template *t,
                        const struct bytes *a,
                        const char *between,
                        struct bytes list,
                        struct buffer *out);
bool text_function_select(struct template *t,
                          const struct bytes *a,
                          const char *number,
                          struct bytes list,
                          struct buffer *out);
bool text_function_split(struct template *t,
                         const struct bytes *a,
                         const char *between,
                         struct bytes whole,
                         struct buffer *out);

/* Append `text` as JSON, unless it has overflowed. */
bool text_function_print(struct template *t,
                         const struct buffer *text,
                         struct bytes at,
                         struct buffer *out);

#endif
