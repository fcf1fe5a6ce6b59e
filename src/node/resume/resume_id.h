/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a subscription id can identify one client among all that share a
 * key. An id of words, counters, times or the channel's name cannot, because
 * two clients would choose the same one and resume each other.
 *
 * This is an estimate from the text alone. tests/unit/test_resume_id.c has the
 * formats, and bounds how often a random id is not recognized.
 *
 * An id of which only a small part is random is missed more often. */
#ifndef NODE_RESUME_RESUME_ID_H
#define NODE_RESUME_RESUME_ID_H

#include "base/bytes.h"

#define RESUME_ID_BYTES_MIN 22

/* `id` has passed client_msg_parse(). A UUID always counts. */
bool resume_id_is_random(struct bytes id,
                         struct bytes channel,
                         uint64_t wall_ms);

#endif
