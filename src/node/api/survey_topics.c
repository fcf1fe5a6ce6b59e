/* SPDX-License-Identifier: Apache-2.0 */
/* A row for each. */
#include "src/node/api/survey_topics.h"

#include "src/node/api/erasure_topic.h"
#include "src/node/api/recheck_api.h"
#include "src/node/monitor/explain/explain_topic.h"
#include "src/node/monitor/health/stats.h"
#include "src/node/monitor/inspect/channel_list.h"
#include "src/node/monitor/inspect/channel_rate.h"
#include "src/node/monitor/inspect/connection_close.h"
#include "src/node/monitor/inspect/connection_list.h"
#include "src/node/monitor/inspect/sink_history.h"
#include "src/node/sink/sink_confirm.h"

static const struct survey_topic *const topics[] = {
    &sink_confirm_topic,
    &stats_topic,
    &channel_list_topic,
    &sink_history_topic,
    &channel_rate_topic,
    &explain_topic,
    &channel_rate_rows_topic,
    &connection_close_topic,
    &connection_list_topic,
    &recheck_api_topic,
    &erasure_topic_scope,
    &erasure_topic_status,
    NULL,
};

const struct survey_topic *survey_topics_find(struct bytes name)
{
    for (size_t i = 0; topics[i] != NULL; i++) {
        if (bytes_equal_text(name, topics[i]->name)) {
            return topics[i];
        }
    }
    return NULL;
}
