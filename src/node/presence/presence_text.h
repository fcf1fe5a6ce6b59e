/* SPDX-License-Identifier: Apache-2.0 */
/* What clients say of themselves and are told of each other, as JSON. What is
 * written here takes the place of what its buffer held. */
#ifndef NODE_PRESENCE_PRESENCE_TEXT_H
#define NODE_PRESENCE_PRESENCE_TEXT_H

#include "base/buffer.h"
#include "cluster/shared/roster.h"
#include "src/node/config/namespace.h"

struct grant;
struct shard_options;

#define PRESENCE_TEXT_ID_BYTES_MAX 128
#define PRESENCE_TEXT_INFO_BYTES_MAX 1024
#define PRESENCE_TEXT_BYTES_MAX \
    (2 * (NAMESPACE_MEMBERS_MAX + 1) * (size_t)ROSTER_TEXT_BYTES_MAX)

struct presence_wish {
    bool given;
    bool watch;
    char id[PRESENCE_TEXT_ID_BYTES_MAX + 1];     /* "": its connection's */
    char info[PRESENCE_TEXT_INFO_BYTES_MAX + 1]; /* JSON; "": none */
};

/* Read any text, also none; false: it is no wish. */
bool presence_text_wish(struct bytes json, struct presence_wish *ret);

/* Fill in the member and the text of a claim, as views of `out`. A member is an
 * id under a verified user, so that nobody passes for another user. The
 * connection's id is read only if the wish has none. False: the text is too
 * long for the roster. */
bool presence_text_member(const struct presence_wish *wish,
                          const struct grant *grant,
                          bool by_token,
                          const uint8_t connection_id[16],
                          struct buffer *out,
                          struct roster_claim *ret);

/* The member of a claim, given its text, which must be valid JSON. */
struct bytes presence_text_identity(struct bytes text);

/* roster_look() by the rules of the channel's namespace, into a new view, whose
 * buffer is the caller's. */
bool presence_text_look(const struct shard_options *options,
                        struct bytes channel,
                        uint64_t edition,
                        struct roster_view *ret);

/* Whether it has its members, and not only their count. */
bool presence_text_listed(const struct roster_view *view);

/* {"channel":..,"count":..,"members":[..]} */
void presence_text_whole(struct bytes channel,
                         const struct roster_view *view,
                         struct buffer *out);

/* {"channel":..,"count":..,"joined":[..],"left":[..]}, or the whole where one
 * of the two is a count. False: there is nothing to tell. */
bool presence_text_change(struct bytes channel,
                          const struct roster_view *before,
                          const struct roster_view *after,
                          struct buffer *out);

#endif
