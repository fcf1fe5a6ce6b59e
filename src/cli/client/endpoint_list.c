/* SPDX-License-Identifier: Apache-2.0 */
/* Counts failures in a row; the modulus says when all have had their turn. */
#include "src/cli/client/endpoint_list.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "base/texts.h"
#include "src/cli/args/environment.h"

#define URL_BYTES_MAX 1024

static int add(struct endpoint_list *l,
               const struct endpoint_arguments *arguments,
               struct bytes text,
               struct why *why)
{
    struct endpoint_arguments one = *arguments;
    AUTO_FREE char *url = texts_string(text);
    int rc;

    if (l->count == ENDPOINT_LIST_MAX) {
        return why_set(
            why, RC_MALFORMED, "more than %d URLs", ENDPOINT_LIST_MAX);
    }
    if (text.len >= URL_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "a URL is longer than %d characters",
                       URL_BYTES_MAX - 1);
    }
    one.url = url;
    rc = endpoint_init(&l->endpoints[l->count], &one, why);
    l->count += rc == 0;
    return rc;
}

int endpoint_list_init(struct endpoint_list *l,
                       const struct endpoint_arguments *arguments,
                       struct why *why)
{
    const char *url = arguments->url;
    int rc = 0;

    memset(l, 0, sizeof(*l));
    for (bool more = true; rc == 0 && more;) {
        size_t len = strcspn(url, ",");

        more = url[len] == ',';
        rc = add(l, arguments, bytes_of(url, len), why);
        url += len + more;
    }
    if (rc != 0) {
        endpoint_list_done(l);
    }
    return rc;
}

void endpoint_list_done(struct endpoint_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        endpoint_done(&l->endpoints[i]);
    }
    tls_context_unref(l->tls);
    memset(l, 0, sizeof(*l));
}

int endpoint_list_borrow(struct endpoint_list *l,
                         const struct url *url,
                         struct endpoint *ret,
                         struct why *why)
{
    int rc = 0;

    *ret = *endpoint_list_current(l);
    if (url == NULL) {
        return 0;
    }
    if (url->tls && ret->tls == NULL) {
        if (l->tls == NULL) {
            rc = tls_context_new_client(
                environment_value(ENVIRONMENT_CA), &l->tls, why);
        }
        ret->tls = l->tls;
    }
    ret->tls = url->tls ? ret->tls : NULL;
    ret->url = *url;
    url_authority(url, ret->authority);
    return rc;
}

void endpoint_list_succeeded(struct endpoint_list *l)
{
    l->succeeded = true;
    l->failed = 0;
    l->denied = 0;
}

bool endpoint_list_failed(struct endpoint_list *l, int rc)
{
    l->current = (l->current + 1) % l->count;
    l->failed++;
    l->denied = rc == RC_DENIED ? l->denied + 1 : 0;
    return l->denied < l->count && (l->succeeded || l->failed < l->count);
}

unsigned endpoint_list_rounds(const struct endpoint_list *l)
{
    return (unsigned)(l->failed / l->count);
}
