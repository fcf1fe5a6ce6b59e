/* SPDX-License-Identifier: Apache-2.0 */
/* The topics of surveys (src/node/survey/survey.h) that peers may ask
 * about. */
#ifndef NODE_API_SURVEY_TOPICS_H
#define NODE_API_SURVEY_TOPICS_H

#include "src/node/survey/survey.h"

/* NULL: this release has no topic of that name. */
const struct survey_topic *survey_topics_find(struct bytes name);

#endif
