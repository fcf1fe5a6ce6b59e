/* SPDX-License-Identifier: Apache-2.0 */
/* The structures that the settings tables fill for one resource, whether its
 * settings come from a file, a template, an SDK call or a tag. A sink's are in
 * sink_options.h. */
#ifndef CONFIG_SETTINGS_SETTINGS_TYPES_H
#define CONFIG_SETTINGS_SETTINGS_TYPES_H

#include "src/node/config/config_snapshot.h"
#include "src/node/config/source_rules.h"

struct settings_api {
    struct shard_limits limits;
    struct texts allowed_origins;
    struct auth_options auth;
    struct auth_rules *rules; /* a reference; holds the providers */
    struct backend_options lambda;
    const char *lambda_token;
};

struct settings_hook {
    struct backend_options backend;
    enum handler_invoke invoke;
    enum handler_fail fail;
    const char *channel;
    const char *table;
    bool unknown; /* it calls a Lambda function whose URL is not known */
};

/* A namespace's defaults, as in its table. */
#define SETTINGS_TYPES_AGE_MS (UINT64_C(24) * 3600 * 1000)
#define SETTINGS_TYPES_EVENTS 1000000
#define SETTINGS_TYPES_BYTES (UINT64_C(1) << 30)

struct settings_namespace {
    struct namespace_rules rules; /* owns its name */
    const char *code_file;
    char *code;
    enum handler_kind code_kinds[HANDLER_OPERATIONS]; /* what it exports */
    bool any_syntax;
    size_t handler_queue_bytes_max;
    struct settings_hook hooks[HANDLER_OPERATIONS];
    struct source_options source; /* compiled into rules.source */
};

/* The backend that stands in for a Lambda function. */
struct settings_function {
    char *name; /* or its ARN */
    struct backend_options backend;
};

/* Set the defaults. */
void settings_types_api_init(struct settings_api *api);
void settings_types_api_done(struct settings_api *api);

/* Set the defaults and the name, scoped by `api` unless that is "".
 * RC_MALFORMED: `name` is invalid, and `n` is unchanged. */
int settings_types_namespace_init(struct settings_namespace *n,
                                  const char *api,
                                  struct bytes name,
                                  struct why *why);
void settings_types_namespace_done(
    struct settings_namespace *n); /* or zeroed */

#endif
