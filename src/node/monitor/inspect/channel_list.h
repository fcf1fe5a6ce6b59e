/* SPDX-License-Identifier: Apache-2.0 */
/* GET /channels in the order of names. The question is that of survey_list.h
 * and channel_row_filter_of().
 *
 * No index is sorted by name, so a page takes its names from a scan in steps
 * (survey_keys.h). Only those are then looked up in the log. */
#ifndef NODE_MONITOR_INSPECT_CHANNEL_LIST_H
#define NODE_MONITOR_INSPECT_CHANNEL_LIST_H

#include "src/node/survey/survey_ask.h"

extern const struct survey_topic channel_list_topic;

/* Turns the topic's result into the response; it does not use the client. */
survey_ask_done channel_list_show;

#endif
