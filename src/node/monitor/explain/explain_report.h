/* SPDX-License-Identifier: Apache-2.0 */
/* The response of GET /explain: the verdicts of a survey's result, those on the
 * sinks and the user as a whole, and one conclusion from them all. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_REPORT_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_REPORT_H

#include "src/node/monitor/explain/explain_origin.h"

void explain_report(const struct explain_origin *o,
                    struct bytes question,
                    struct buffer *out);

#endif
