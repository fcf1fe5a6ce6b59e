/* SPDX-License-Identifier: Apache-2.0 */
/* What an API is called, and how a request says which one it is for.
 *
 * An id has 26 lower-case letters and digits, as at AWS. It begins with "weir",
 * so that it is known for one in a host's name, also when the API is gone. */
#ifndef PROTO_APPSYNC_API_ID_H
#define PROTO_APPSYNC_API_ID_H

#include "base/bytes.h"

#define API_ID_LEN 26
#define API_ID_PREFIX "weir"
#define API_ID_DEFAULT "default" /* of the one that is always there */
#define API_ID_PATH "/apis/"     /* and an id: in front of its paths */

/* Whether it is the id of another than the default one. */
bool api_id_valid(struct bytes id);

/* Take API_ID_PATH and what follows it, up to a slash, off the front of `path`.
 * False, changing nothing: it does not begin so. */
bool api_id_take_path(struct bytes *path, struct bytes *ret_id);

/* The first label of a Host, in lower case. False: that is no id. */
bool api_id_of_host(struct bytes host, char ret[API_ID_LEN]);

#endif
