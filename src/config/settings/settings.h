/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of a node. What the server is to know stands in the very
 * structures that it is handed: a new setting is a field there and a row of
 * src/config/settings/settings_table.c. */
#ifndef CONFIG_SETTINGS_SETTINGS_H
#define CONFIG_SETTINGS_SETTINGS_H

#include "base/buffer.h"
#include "base/texts.h"
#include "base/why.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_types.h"
#include "src/io/os/logger.h"
#include "src/io/server/server.h"
#include "src/node/config/sink_options.h"

#define SETTINGS_FUNCTIONS_MAX 256

/* The contents of a configuration file. */
struct settings {
    /* The default API, and the limits and authentication that all APIs inherit.
     * It comes first, so that its rows also fit a struct settings_api. */
    struct settings_api api;
    struct server_options server;  /* but what `weir serve` adds */
    struct server_tls tls;         /* listen.host "": none */
    struct server_cluster cluster; /* listen.host "": a node on its own */
    uint64_t log_age_max_ms;       /* or SETTINGS_UNSET */
    struct namespace_user_limit user_limit; /* namespaces inherit it */
    enum logger_level log_level;
    enum logger_format log_format;
    bool watch_files;
    bool upgrade_hold;
    const char *dns;
    const char *dns_domain; /* of APIs without `dns`; set by --dev */
    bool keys_select_api;   /* see api_choice.h; set by --dev */
    bool any_namespace;     /* see config_compile.h; set by --dev */
    bool dev_default;       /* "default" exists only because of --dev */
    struct texts hosts;
    struct texts proxies;
    const char *credentials_file;
    struct aws_options aws;
    struct texts issuers;      /* checked: issuer_parse() */
    struct texts issuer_files; /* not read yet */
    struct texts static_key_files;
    struct texts cluster_join; /* HOST:PORT, not read yet */
    struct texts cluster_urls;
    const char *cluster_secret_file;
    struct settings_namespace *namespaces;
    size_t namespace_count;
    bool namespace_implied; /* the file has named none */
    struct settings_function *functions;
    size_t function_count;
    struct sink_options *sinks;
    size_t sink_count;
    struct engine_settings *engines;
    size_t engine_count;
    bool shared_only; /* the file is applied to a node that has the engines */
    struct texts replaced_by_dev; /* settings of the file */
    struct texts retired;         /* see settings_retired.h */
    struct texts places; /* pairs of setting and line; see load_secrets.h */
};

/* Everything as when nobody says; no namespace. */
void settings_init(struct settings *s);
void settings_done(struct settings *s); /* accepts a zeroed one */

/* Add a namespace with the settings it has when nobody says; borrowed until
 * the next is added. RC_MALFORMED: not a name; RC_EXISTS; RC_TOO_LARGE. */
int settings_add_namespace(struct settings *s,
                           struct bytes name,
                           struct settings_namespace **ret,
                           struct why *why);

/* The same with a function, and with a sink. */
int settings_add_function(struct settings *s,
                          struct bytes name,
                          void **ret,
                          struct why *why);
int settings_add_sink(struct settings *s,
                      struct bytes name,
                      void **ret,
                      struct why *why);

/* The namespace of that name; NULL: there is none. */
struct settings_namespace *settings_namespace(const struct settings *s,
                                              struct bytes name);

/* Before `next` takes the place of `now` while the node runs: what is not read
 * again stays as it is. Append the names of those that are others in `next`,
 * with a space behind each. */
void settings_keep(struct settings *next,
                   const struct settings *now,
                   struct buffer *ret_names);

#endif
