/* SPDX-License-Identifier: Apache-2.0 */
/* The request of a command that inspects a cluster: its query, the pages of a
 * list, --json, and a warning for each node that did not respond. */
#ifndef CLI_INSPECT_FETCH_H
#define CLI_INSPECT_FETCH_H

#include "base/buffer.h"
#include "src/cli/args/options.h"
#include "src/cli/client/endpoint.h"

/* Entries for a command's option table. Both include ENDPOINT_OPTIONS. */
#define FETCH_OPTIONS \
    {"json", NULL, "Print the response as JSON.", false}, ENDPOINT_OPTIONS
#define FETCH_LIST_OPTIONS                                               \
    {"limit", "N", "List at most N items (default 1000).", false},       \
        {"after", "NEXT", "Continue a list that --limit ended.", false}, \
        FETCH_OPTIONS

struct fetch {
    const struct options *options;
    struct buffer path;     /* with the query */
    struct buffer response; /* a JSON object, after a request that succeeded */
    uint64_t limit;         /* of a list without --limit */
    bool quiet;             /* the caller reports the missing nodes itself */
};

/* `o` is borrowed. */
void fetch_init(struct fetch *f, const struct options *o, const char *path);
void fetch_done(struct fetch *f);

/* Add a query parameter, unless `value` is NULL. */
void fetch_parameter(struct fetch *f, const char *name, const char *value);

/* The same with the value of the option `name`, which is not a flag. */
void fetch_option(struct fetch *f, const char *name);

/* GET, or POST with a body. It may be repeated. Returns 0, or the exit status
 * after it has printed the error. */
int fetch_one(struct fetch *f, struct bytes body);

/* The same for a list, with the options of FETCH_LIST_OPTIONS. The response has
 * the "items" of all pages, the nodes that any page was "missing", the last
 * page's "next" and the first page's other members. */
int fetch_list(struct fetch *f);

/* With --json, print the response and return true. */
bool fetch_print_json(const struct fetch *f);

/* After the table of a list: say on standard error if more items follow. */
void fetch_print_more(const struct fetch *f);

#endif
