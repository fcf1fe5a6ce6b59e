/* SPDX-License-Identifier: Apache-2.0 */
/* What resources need of each other, as AWS and its CDK have it, and what
 * stands in for the Lambda functions that they name. */
#ifndef CONFIG_CATALOG_GROUNDS_H
#define CONFIG_CATALOG_GROUNDS_H

#include "base/why.h"
#include "src/config/catalog/catalog.h"

/* The members of handlerConfigs, by enum handler_operation. */
extern const char *const grounds_handlers[2];

/* Whether the resource, which is there, goes together with itself and with the
 * others. RC_MALFORMED. */
int grounds_check(const struct catalog *c,
                  const struct resource *r,
                  struct why *why);

/* AUTH_BIT() of each authType in a list. */
unsigned grounds_modes(struct bytes list);

/* The data source of one of a namespace's handlerConfigs; NULL: none. */
const struct resource *grounds_source(const struct catalog *c,
                                      const struct resource *name_space,
                                      struct bytes config);

/* The ARN that a data source or an API's authorizer has, for free(); NULL:
 * none. */
char *grounds_arn(const struct resource *r);

/* Of an object from names of functions to URLs, the value that is for this ARN.
 * A name is the ARN, or its function's name, or that without the eight digits
 * that the CDK puts behind a construct's id. */
struct bytes grounds_url(struct bytes functions, const char *arn);

/* Append the settings of the backend that stands in for its ARN: that itself if
 * it is a URL, else by its own "functions", else by the catalog's. False: none
 * does. */
bool grounds_function(const struct catalog *c,
                      const struct resource *r,
                      struct buffer *out);

#endif
