/* SPDX-License-Identifier: Apache-2.0 */
/* What somebody may do to which channels, whatever says so: a list of patterns,
 * each with one right, as bytes that take no more room than they need. */
#ifndef PROTO_KEY_RIGHTS_H
#define PROTO_KEY_RIGHTS_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"

/* The numbers are never stored or sent. */
enum right {
    RIGHT_PUBLISH,
    RIGHT_SUBSCRIBE,
    RIGHT_HISTORY,  /* to be given what was published before */
    RIGHT_PRESENCE, /* to see who is there, and say who oneself is */
    RIGHT_ERASE,    /* this and the next are never part of "all" */
    RIGHT_RECHECK,  /* to void earlier access decisions */
    RIGHT_CONNECT,  /* from here on they are of no channel */
    RIGHT_ADMIN,
    RIGHT_MONITOR, /* to read the state of the cluster; admins have it too */
    RIGHT_ANY,     /* to be somebody at all */
    RIGHT_NONE,
};

#define RIGHTS_OF_CHANNELS 6
#define RIGHTS_BYTES_MAX 65536 /* what does not fit is not allowed */

const char *rights_name(enum right right); /* "publish" */
bool rights_parse(struct bytes name, enum right *ret);

/* Whether it concerns the node and all of its APIs, not one application. */
static inline bool rights_of_operator(enum right right)
{
    return right == RIGHT_ADMIN || right == RIGHT_MONITOR;
}

/* Whether it must be granted by name, and admins have it for every channel. */
static inline bool rights_of_moderator(enum right right)
{
    return right == RIGHT_ERASE || right == RIGHT_RECHECK;
}

/* Whether it changes a channel. Such a permission needs the auth modes for
 * publishing, and never defaults to subscribe. */
static inline bool rights_of_writer(enum right right)
{
    return right == RIGHT_PUBLISH || rights_of_moderator(right);
}

void rights_add(struct buffer *rights,
                enum right right,
                const struct channel_name *pattern);

/* Add `right` for each pattern of `others`, which is another buffer. */
void rights_copy(struct buffer *rights,
                 enum right right,
                 const struct buffer *others);

/* Split the next off the list; false at its end. */
bool rights_next(struct bytes *rights,
                 enum right *ret_right,
                 struct bytes *ret_pattern);

/* The length of the longest pattern with that right which covers every channel
 * that `name` stands for; 0: there is none. */
size_t rights_cover(struct bytes rights,
                    enum right right,
                    const struct channel_name *name);

/* Leave in `rights` only what `bounds` allows as well. */
void rights_narrow(struct buffer *rights, struct bytes bounds);

#endif
