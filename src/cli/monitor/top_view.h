/* SPDX-License-Identifier: Apache-2.0 */
/* A sample (top_sample.h) as lines of printable text. In a narrow window the
 * less important columns are left out. In a low one the tables share the rows,
 * and those of nodes, sinks and sources that are in trouble come first. */
#ifndef CLI_MONITOR_TOP_VIEW_H
#define CLI_MONITOR_TOP_VIEW_H

#include "base/buffer.h"

struct top_view_size {
    size_t columns; /* SIZE_MAX: no limit */
    size_t rows;
};

/* `notice`, unless it is empty, becomes the second line. Each line ends with a
 * line break. */
void top_view_write(struct bytes sample,
                    struct bytes notice,
                    struct top_view_size size,
                    struct buffer *out);

#endif
