/* SPDX-License-Identifier: Apache-2.0 */
/* The index's part in judging a value that another node has. Any thread. */
#ifndef STORAGE_INDEX_INDEX_STALE_H
#define STORAGE_INDEX_INDEX_STALE_H

#include "base/event/value_verdict.h"
#include "storage/index/index.h"

/* VALUE_ABSENT only says that the channel has no value. The caller must know
 * whether the log ever had the event. */
enum value_verdict index_stale_judge(struct index *i,
                                     const struct event *value);

#endif
