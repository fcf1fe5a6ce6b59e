/* SPDX-License-Identifier: Apache-2.0 */
/* API_KEY: a key that an issuer has signed (authority.h), or that its API lists
 * (api.h). The list says when one of those ends, as that may be changed while
 * it holds something open; so its grant has no end, and falls then. */
#ifndef NODE_MODE_MODE_KEY_H
#define NODE_MODE_MODE_KEY_H

#include "src/node/mode/mode.h"

/* When the next that any API lists ends, in wall time; MOMENT_NEVER. */
uint64_t mode_key_next_end_ms(const struct modes *m);

/* Whether these are the terms of a listed one that has ended. */
bool mode_key_ended(const struct modes *m, const struct grant_terms *terms);

/* Many programs can send a key only as a bearer token (RFC 6750, 2.1), and a
 * stream token presents it so too. Sets `shown->api_key` if the token is a key.
 * An AWS key or a static key counts only if `api`, which may be NULL, lists it:
 * otherwise it may be meant for an authorizer. */
void mode_key_from_bearer(struct credentials *shown, const struct api *api);

/* NULL: the terms are not those of a key that an API lists. */
const struct api_listed_key *mode_key_listed(const struct modes *m,
                                             const struct grant_terms *terms);

#endif
