/* SPDX-License-Identifier: Apache-2.0 */
/* Patterns with placeholders for claims: "/users/${sub}/inbox". A value that is
 * not one channel segment fills no placeholder, so it cannot widen a pattern.
 * "${sub|segment}" takes any value, through claim_segment(). An array fills a
 * placeholder with each of its items. */
#ifndef PROTO_AUTH_CLAIM_PATTERN_H
#define PROTO_AUTH_CLAIM_PATTERN_H

#include "base/buffer.h"
#include "base/texts.h"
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

/* If a valid pattern has the shape of `channel` but a claim cannot fill it, or
 * the channel lacks the mapped form, append the reason and return true. The
 * reason names the claim but never its value. A NULL channel is any. */
bool claim_pattern_explain(struct bytes pattern,
                           struct bytes claims,
                           const struct channel_name *channel,
                           struct buffer *out);

/* Whether some claims can make two valid patterns name the same channel. Each
 * list has the values of ${tenant} in its pattern; an empty one, or one with
 * "*", allows any. With `tenants_differ`, the two values are not the same. */
[[nodiscard]] bool claim_pattern_overlap(struct bytes a,
                                         const struct texts *a_tenants,
                                         struct bytes b,
                                         const struct texts *b_tenants,
                                         bool tenants_differ);

#endif
