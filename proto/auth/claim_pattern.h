/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns with places for claims: "/users/${sub}/inbox". A value that is not
 * one segment of a channel fills no place, so none makes a pattern wider than
 * its author meant. An array fills it with each of its items. */
#ifndef PROTO_AUTH_CLAIM_PATTERN_H
#define PROTO_AUTH_CLAIM_PATTERN_H

#include "base/buffer.h"
#include "proto/key/rights.h"

/* Whether it is a pattern once it is filled. A segment has one place at most:
 * with two, different values could spell the same. */
bool claim_pattern_valid(struct bytes pattern);

/* Add what a valid one comes to for `claims`, a JSON object. */
void claim_pattern_fill(struct bytes pattern,
                        struct bytes claims,
                        enum right right,
                        struct buffer *rights);

/* Add the patterns that a claim's value lists: an array of them, or a string
 * with spaces between. What is no pattern allows nothing. */
void claim_pattern_list(struct bytes value,
                        enum right right,
                        struct buffer *rights);

#endif
