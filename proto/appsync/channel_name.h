/* SPDX-License-Identifier: Apache-2.0 */
/* Names of channels and patterns of channels, in their one canonical form.
 *
 * A channel is 1 to 5 segments of 1 to 50 letters, digits and '-', no '-' at
 * either end of a segment; the first segment is its namespace (AppSync Events
 * guide, "channel namespaces"). A slash in front and one behind are optional
 * on the way in; the canonical form is "/namespace/a/b". A pattern is a channel
 * or a channel with "/" "*" behind it: every channel below, at any depth, not
 * the channel itself. In a grant, "/" "*" alone covers every channel.
 *
 * Within a node, a channel of another API than the default one is scoped: the
 * API's id and a dot, which no client can write, stand before its namespace. So
 * the log, the cluster and the fan-out keep APIs apart and know of none. */
#ifndef PROTO_APPSYNC_CHANNEL_NAME_H
#define PROTO_APPSYNC_CHANNEL_NAME_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/appsync/api_id.h"

/* A stream or a sink may have several channels and patterns. */
#define SUBSCRIPTION_PATTERNS_MAX 16

#define CHANNEL_NAME_SEGMENTS_MAX 5
#define CHANNEL_NAME_SEGMENT_BYTES_MAX 50
/* Five segments with their slashes, and a wildcard's two bytes. */
#define CHANNEL_NAME_BYTES_MAX (5 * 51 + 2)
#define CHANNEL_NAME_SCOPE_LEN (API_ID_LEN + 1)
#define CHANNEL_NAME_NAMESPACE_BYTES_MAX \
    (CHANNEL_NAME_SCOPE_LEN + CHANNEL_NAME_SEGMENT_BYTES_MAX)

struct channel_name {
    uint16_t len;          /* of text: the canonical form */
    uint8_t namespace_len; /* text[1 .. 1 + namespace_len) is the namespace */
    bool wildcard;         /* text ends in a star */
    char text[CHANNEL_NAME_BYTES_MAX]; /* not ended by a NUL */
};

/* A channel to publish to: no wildcard. RC_MALFORMED otherwise. */
int channel_name_parse(struct bytes text, struct channel_name *ret);

/* A channel or pattern to subscribe to. RC_MALFORMED otherwise. */
int channel_name_parse_pattern(struct bytes text, struct channel_name *ret);

/* What a key may do: as a pattern, or the star alone (namespace_len 0), with
 * its slash or without. RC_MALFORMED otherwise. */
int channel_name_parse_grant(struct bytes text, struct channel_name *ret);

/* The canonical form, a view into `name`, as the functions below return. */
struct bytes channel_name_view(const struct channel_name *name);

/* Without slashes; empty for the star alone. */
struct bytes channel_name_namespace(const struct channel_name *name);

/* What a wildcard's channels all begin with: the text without the star,
 * "/default/". For an exact name, the whole text. */
struct bytes channel_name_prefix(const struct channel_name *name);

/* Whether every channel that `name` (a channel or pattern, canonical) stands
 * for is covered by `pattern`. A wildcard is never covered by an exact name. */
bool channel_name_covers(struct bytes pattern, struct bytes name);

/* Make it a channel of the API with that id; "" is the default one's. False,
 * changing nothing: with its scope it would be longer than five segments. */
bool channel_name_scope(struct channel_name *name, const char *api);

/* The id in front of a namespace; len 0: it is not scoped. */
struct bytes channel_name_api(struct bytes name_space);

/* What follows that id and its dot; all of it if it is not scoped. */
struct bytes channel_name_without_api(struct bytes name_space);

/* As its clients call it: `name` itself, or `room`. */
const struct channel_name *channel_name_unscoped(
    const struct channel_name *name, struct channel_name *room);

/* Append a canonical form as its clients call it. */
void channel_name_print(struct bytes channel, struct buffer *out);

/* The way back from a canonical form, scoped or not, or from what
 * channel_name_prefix() has left of it. */
void channel_name_of(struct bytes text, struct channel_name *ret);

#endif
