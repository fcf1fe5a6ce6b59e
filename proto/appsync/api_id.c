/* SPDX-License-Identifier: Apache-2.0 */
/* Asked of every request: what is no id is seen at its first bytes. */
#include "proto/appsync/api_id.h"

#include "base/inlining.h"
#include "base/text.h"

INLINE_CALLS bool api_id_valid(struct bytes id)
{
    return id.len == API_ID_LEN && text_take_prefix(&id, API_ID_PREFIX) &&
           text_is_made_of(id, "abcdefghijklmnopqrstuvwxyz0123456789");
}

INLINE_CALLS bool api_id_take_path(struct bytes *path, struct bytes *ret_id)
{
    struct bytes rest = *path;

    if (!text_take_prefix(&rest, API_ID_PATH)) {
        return false;
    }
    *ret_id = bytes_of(NULL, 0);
    (void)bytes_split(&rest, '/', ret_id);
    *path = bytes_from(*path, strlen(API_ID_PATH) + ret_id->len);
    return true;
}

bool api_id_of_host(struct bytes host, char ret[API_ID_LEN])
{
    if (host.len < API_ID_LEN ||
        (host.len > API_ID_LEN && host.data[API_ID_LEN] != '.' &&
         host.data[API_ID_LEN] != ':')) {
        return false;
    }
    for (size_t i = 0; i < API_ID_LEN; i++) {
        uint8_t c = host.data[i];

        ret[i] = (char)(c >= 'A' && c <= 'Z' ? c | 0x20 : c);
    }
    return api_id_valid(bytes_of(ret, API_ID_LEN));
}
