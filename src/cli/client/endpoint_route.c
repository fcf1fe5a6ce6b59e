/* SPDX-License-Identifier: Apache-2.0 */
/* Cells that disagree, or know of no cell, need time to hear of a change. So
 * only the first referrals are followed at once. */
#include "src/cli/client/endpoint_route.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"

#include <sodium.h>
#include <stdlib.h>

#define URLS_MAX 128
#define HOPS_AT_ONCE 2
#define HOPS_MAX 5

void endpoint_route_done(struct endpoint_route *r)
{
    free(r->urls);
    *r = (struct endpoint_route){0};
}

/* Adds those with or without TLS, in random order to spread the clients.
 * Returns whether the list has any item. */
static bool add(struct endpoint_route *r, struct bytes list, bool tls)
{
    struct bytes item;
    bool any = false;
    struct json j;

    json_value_items(&j, list);
    while (r->count < URLS_MAX && json_value_item(&j, &item)) {
        AUTO_FREE char *text = json_value_string(item);
        struct url url;
        struct why why;

        any = true;
        if (text != NULL && url_parse(text, &url, &why) == 0 &&
            url.tls == tls) {
            size_t at = randombytes_uniform((uint32_t)r->count + 1);

            r->urls = alloc_array_resize(r->urls, r->count + 1, sizeof(url));
            r->urls[r->count] = url;
            r->urls[r->count++] = r->urls[at];
            r->urls[at] = url;
        }
    }
    return any;
}

bool endpoint_route_refer(struct endpoint_route *r,
                          const struct server_msg *msg,
                          const struct url *from,
                          uint64_t *ret_pause_ms)
{
    bool any;

    if (!bytes_equal_text(msg->error_type, "WrongCellError") ||
        msg->error_urls.len == 0) {
        return false;
    }
    r->count = r->next = 0;
    /* A credential that was sent over TLS never goes on in plain text. */
    any = add(r, msg->error_urls, from->tls);
    if (r->count == 0 && !from->tls) {
        (void)add(r, msg->error_urls, true);
    }
    if (r->count == 0 && any) {
        say_line("weir", "not following: the other cell has no https URL");
        return false;
    }
    r->hops++;
    *ret_pause_ms = r->count == 0 || r->hops > HOPS_AT_ONCE
                        ? endpoint_backoff_ms(r->pauses++)
                        : 0;
    return r->served || r->hops < HOPS_MAX;
}

bool endpoint_route_prefer(struct endpoint_route *r, const struct url *url)
{
    for (size_t i = r->next; i < r->count; i++) {
        struct url one = r->urls[i];

        if (one.tls == url->tls && one.port == url->port &&
            strcmp(one.host, url->host) == 0 &&
            strcmp(one.api_path, url->api_path) == 0) {
            r->urls[i] = r->urls[r->next];
            r->urls[r->next] = one;
            return true;
        }
    }
    return false;
}

bool endpoint_route_failed(struct endpoint_route *r)
{
    r->hops = 0;
    r->next = r->next < r->count ? r->next + 1 : 0;
    return r->next < r->count;
}
