/* SPDX-License-Identifier: Apache-2.0 */
/* How far a partition has aged out of its namespace's window, in the registry:
 *
 *     "source-aged/ORIGIN"     u64 sequence
 *
 * Some node has stored the records up to there for longer than age_max. That
 * lets a node expire the ones that it got late (storage/log/log_window.h), and
 * keeps them expired at a start, when the log's marks of arrival have become
 * coarser. The log thread writes and reads the key, and it is removed with its
 * source. Releases before 0.20.0 only pass it on. */
#ifndef NODE_SOURCE_SOURCE_AGED_H
#define NODE_SOURCE_SOURCE_AGED_H

#include "cluster/shared/registry_key.h"

#define SOURCE_AGED_KEY "source-aged/"
#define SOURCE_AGED_KEY_OF(origin) REGISTRY_KEY(SOURCE_AGED_KEY, origin)

#endif
