/* SPDX-License-Identifier: Apache-2.0 */
/* Regular expressions of settings, by PCRE2, whose syntax is nearest to what
 * AWS takes. One has to match all of a text; if it begins with ^, it says
 * itself where it ends. Any thread may match. */
#ifndef PROTO_AUTH_REGEX_H
#define PROTO_AUTH_REGEX_H

#include "base/bytes.h"
#include "base/why.h"

struct regex;

/* RC_MALFORMED, with a sentence. */
int regex_new(const char *pattern, struct regex **ret, struct why *why);
void regex_free(struct regex *r); /* accepts NULL */

/* A copy of `pattern`, for free(). If it contains a URL or a name such as
 * com.example.app, the dots between the parts of names are escaped, so that
 * they do not match a look-alike. A dot with a quantifier keeps its meaning. */
[[nodiscard]] char *regex_escape_dots(const char *pattern);

/* NULL matches everything. Texts are strangers': one that takes too many steps
 * does not match. */
bool regex_matches(const struct regex *r, struct bytes text);

#endif
