/* SPDX-License-Identifier: Apache-2.0 */
/* The OAUTHBEARER token of the option token_file. Another program renews that
 * file, so it is read again every few seconds. */
#ifndef ENGINE_KAFKA_KAFKA_TOKEN_H
#define ENGINE_KAFKA_KAFKA_TOKEN_H

#include "base/why.h"

#include <librdkafka/rdkafka.h>

/* The library's error event after a failure contains these words. */
#define KAFKA_TOKEN_FAILED "token_file is unusable"

/* Makes the library ask for tokens with
 * RD_KAFKA_EVENT_OAUTHBEARER_TOKEN_REFRESH.
 */
void kafka_token_install(rd_kafka_conf_t *conf);

/* Responds to that event. After a failure, the library keeps the last token. */
int kafka_token_renew(rd_kafka_t *handle, const char *path, struct why *why);

#endif
