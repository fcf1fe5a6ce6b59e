/* SPDX-License-Identifier: Apache-2.0 */
/* GET /channels?order=rate: the busiest channels of the last seconds.
 *
 * The event path keeps nothing for this. A first survey reads a bounded sample
 * of the end of each node's log to find the channels, and asks the index for
 * their exact counts. A second one asks every shard about the winners. */
#ifndef NODE_MONITOR_INSPECT_CHANNEL_RATE_H
#define NODE_MONITOR_INSPECT_CHANNEL_RATE_H

#include "src/node/survey/survey_ask.h"

#define CHANNEL_RATE_WINDOW_MS 10000
#define CHANNEL_RATE_SAMPLES_MAX 4096
#define CHANNEL_RATE_LIMIT_DEFAULT 20

/* So many of the longest names fit the second question. */
#define CHANNEL_RATE_LIMIT_MAX 50

/* Its question has "limit" and the members of channel_row_filter_of(). */
extern const struct survey_topic channel_rate_topic;

/* Its question is the result of the first. */
extern const struct survey_topic channel_rate_rows_topic;

/* Takes the result of the first survey, and starts the second. */
survey_ask_done channel_rate_found;

#endif
