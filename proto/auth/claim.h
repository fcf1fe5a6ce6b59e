/* SPDX-License-Identifier: Apache-2.0 */
/* The claims of a token: how to find one by name, compare it with a role, and
 * map it to a channel segment. Values are JSON text, as in json_value.h. */
#ifndef PROTO_AUTH_CLAIM_H
#define PROTO_AUTH_CLAIM_H

#include "base/bytes.h"

#define CLAIM_SEGMENT_LEN 40

/* The claim `name` of the object `claims`; len 0 if there is none. A dot leads
 * into a nested object, as in "realm_access.roles". Member names may contain
 * dots too, so at each level the longest one that fits is taken. */
struct bytes claim_find(struct bytes claims, struct bytes name);

/* Whether the value, or an item of an array, is `wanted`. Numbers and booleans
 * count as their text. With `split`, a string also matches by any of its
 * space-separated words, as an OAuth scope does; array items never do. An
 * object has `wanted` if that member is true, or an object that is not empty.
 */
bool claim_has(struct bytes value, const char *wanted, bool split);

/* The first 160 bits of the SHA-256 of `text` in lower-case hexadecimal,
 * without a NUL. Clients compute this too, so it can never change. */
void claim_segment(struct bytes text, char ret[CLAIM_SEGMENT_LEN]);

/* Whether the text of a placeholder ends with "|segment", which asks for that
 * mapping. If so, it is reduced to the name. */
bool claim_take_mapping(struct bytes *text);

#endif
