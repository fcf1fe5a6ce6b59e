/* SPDX-License-Identifier: Apache-2.0 */
/* The log as the list of channels and the metrics by namespace read it. */
#ifndef IO_LOG_LOG_USAGE_H
#define IO_LOG_LOG_USAGE_H

#include "src/node/config/usage_lookup.h"

/* Its context is a struct log. */
extern const struct usage_lookup log_usage_lookup;

#endif
