/* SPDX-License-Identifier: Apache-2.0 */
/* The log events about changes of the catalog. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_REPORT_H
#define CONFIG_CONTROL_PLANE_PLANE_REPORT_H

#include "src/config/catalog/change.h"
#include "src/config/control_plane/plane.h"

/* Resources with data that a draft deletes, and one that a reload will. */
void plane_report_deleted(const struct catalog *c);

void plane_report_pending(const struct resource *r);

/* The phrases of plane_retention.h. They go to `warnings` instead of the log,
 * unless that is NULL. */
void plane_report_held(const struct texts *held, struct texts *warnings);

/* Resources of the node's file that the cluster defines differently. */
void plane_report_overruled(struct plane *p);

/* A new catalog, and its faults. */
void plane_report_changed(const struct plane *p, const struct catalog *c);

/* A new API that clients cannot reach by a host name.
 * CreateApi has no field for a note, so the log is where its caller can look.
 */
void plane_report_without_host(const struct change *c);

#endif
