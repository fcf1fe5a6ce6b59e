/* SPDX-License-Identifier: Apache-2.0 */
/* The resources that a configuration file declares for the whole cluster: the
 * default API, its namespaces, sinks and functions. */
#ifndef CONFIG_LOAD_LOAD_CATALOG_H
#define CONFIG_LOAD_LOAD_CATALOG_H

#include "src/config/compile/config_compile.h"
#include "src/config/settings/settings.h"

/* Put them into an empty catalog. The files that `s` names have been read. */
int load_catalog(const struct settings *s,
                 struct catalog *ret,
                 struct why *why);

/* Put the resource that describes `sink`. RC_MALFORMED. */
int load_catalog_sink(const struct sink_options *sink,
                      struct catalog *c,
                      struct why *why);

/* Compile them without the cluster's other resources, and report the first
 * error. A sink of another API is checked when the node takes the file. */
int load_catalog_check(const struct catalog *declared,
                       const struct config_node *node,
                       struct why *why);

#endif
