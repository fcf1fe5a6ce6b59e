/* SPDX-License-Identifier: Apache-2.0 */
/* What tells one API from the others. All else that it has stands beside this,
 * in its struct shard_rules, and like those it does not change. */
#ifndef NODE_CONFIG_API_H
#define NODE_CONFIG_API_H

#include "base/bytes.h"
#include "base/texts.h"
#include "proto/appsync/api_id.h"
#include "src/node/common/metrics.h"

#define API_COUNT_MAX 128 /* that can be made; a partition may leave more */
#define API_SUM_BYTES 32

/* A key of the control plane, or one of keys.static_key_files. */
struct api_listed_key {
    uint8_t sum[API_SUM_BYTES]; /* of its text */
    uint64_t end_ms;            /* of wall time */
    uint64_t issued_ms;
};

/* Zeroed, it is the default one. */
struct api {
    char id[API_ID_LEN + 1];   /* "": the default one */
    uint64_t mark;             /* stands for the id; 0 likewise */
    char *name;                /* may be NULL */
    struct texts domains;      /* names of hosts that mean it */
    struct texts unassociated; /* default API only: domain names of no API */
    struct api_listed_key *keys;
    size_t key_count;
    bool has_static_keys;
    struct metrics_api *metrics; /* a reference; may be NULL */
};

/* One of that id, which may be API_ID_DEFAULT, and name. */
void api_init(struct api *api, const char *id, const char *name);
void api_done(struct api *api);

const char *api_shown_id(const struct api *api); /* as people see it */

/* The sum of an imported key is its hash (imported_key.h), padded with zeros.
 */
void api_key_sum(struct bytes text, uint8_t ret[API_SUM_BYTES]);

/* NULL: it lists none with that text, or none that goes by that number. */
const struct api_listed_key *api_find_key(const struct api *api,
                                          struct bytes text);
const struct api_listed_key *api_find_number(const struct api *api,
                                             uint64_t number);
uint64_t api_number_of(const struct api_listed_key *key); /* never 0 */

#endif
