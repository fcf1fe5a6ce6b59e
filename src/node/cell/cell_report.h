/* SPDX-License-Identifier: Apache-2.0 */
/* GET /cluster/cells: the announced cells, and the problems between them. */
#ifndef NODE_CELL_CELL_REPORT_H
#define NODE_CELL_CELL_REPORT_H

#include "src/node/common/call.h"
#include "src/node/config/cell_list.h"
#include "src/node/config/cell_options.h"

/* The node's own state. */
struct cell_status {
    char name[CELL_OPTIONS_NAME_BYTES_MAX + 1]; /* "": no control topic */
    bool up;
    char reason[CALL_FAILURE_BYTES_MAX]; /* why it is not up, in ASCII */
    uint64_t rejected;                   /* records */
};

void cell_report_json(const struct cell_status *own,
                      const struct cell_list *list,
                      uint64_t wall_ms,
                      struct buffer *out);

void cell_report_metrics(const struct cell_status *own, struct buffer *out);

#endif
