/* SPDX-License-Identifier: Apache-2.0 */
/* The namespaces of all deleted events of one origin, as a node describes
 * them to a peer that has to skip some (storage/log/log_loss.h). */
#ifndef BASE_EVENT_GONE_SPACES_H
#define BASE_EVENT_GONE_SPACES_H

#include <stddef.h>
#include <stdint.h>

#define GONE_SPACES_MAX 256

struct gone_spaces {
    size_t count;    /* 0: nothing is known */
    uint64_t others; /* up to here, an event may be of any namespace */
    uint64_t keys[GONE_SPACES_MAX];  /* see loss_table_key() */
    uint64_t lasts[GONE_SPACES_MAX]; /* the highest sequence of each */
};

#endif
