/* SPDX-License-Identifier: Apache-2.0 */
/* A row for each. */
#include "src/node/api/survey_topics.h"

static const struct survey_topic *const topics[] = {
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
