/* SPDX-License-Identifier: Apache-2.0 */
/* A node that has only the default API skips every check but the first. */
#include "src/node/client/api_choice.h"

#include "base/inlining.h"
#include "proto/auth/imported_key.h"
#include "proto/http/http_request.h"
#include "proto/key/api_key.h"
#include "proto/proxy/forwarded.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/mode/modes.h"

/* RFC 9112, 3.2.2: a host in the request target overrides the Host header. */
static INLINE_CALLS struct bytes host_of(const struct http_request *request)
{
    struct bytes authority = http_request_authority(request);

    return authority.len > 0 ? authority : http_request_field(request, "host");
}

/* nginx and Apache replace Host by default. The original cannot select the API
 * instead: caches do not key on these headers, and signatures cover Host. */
static bool proxy_replaced_host(const struct config_snapshot *all,
                                const struct http_request *request)
{
    struct bytes x = forwarded_host(
        FORWARDED_X, http_request_field(request, "x-forwarded-host"));
    struct bytes standard = forwarded_host(
        FORWARDED_RFC_7239, http_request_field(request, "forwarded"));

    return (x.len > 0 && apis_of_host(all, x) != 0) ||
           (standard.len > 0 && apis_of_host(all, standard) != 0);
}

static bool is_shared_host(const struct shard *shard, struct bytes host)
{
    const char *shared = shard->options.shared_host;

    return shared != NULL &&
           (shared[0] == '\0' ||
            bytes_equal_nocase(ip_without_port(host), shared));
}

enum problem api_choice_make(struct client *c)
{
    const struct config_snapshot *all = c->shard->options.config;
    struct bytes host = host_of(c->request);
    struct bytes path = http_request_path(c->request);
    struct bytes id;
    uint16_t api = apis_of_host(all, host);

    c->api = 0;
    c->naming = CLIENT_API_NAMED;
    if (host.data != NULL && !apis_serve(all, host)) {
        return PROBLEM_HOST;
    }
    if (api_id_take_path(&path, &id)) {
        api = apis_find(all, id);
    } else if (all->api_count > 1 && api == 0 &&
               bytes_starts_with(path, bytes_text("/event"))) {
        if (proxy_replaced_host(all, c->request)) {
            return PROBLEM_HOST_REPLACED;
        }
        c->naming = is_shared_host(c->shard, host) ? CLIENT_API_BY_KEY
                    : apis_unassociated(all, host) ? CLIENT_API_UNCLAIMED
                                                   : CLIENT_API_NAMED;
    }
    if (api == APIS_NONE) {
        return PROBLEM_API_UNKNOWN;
    }
    c->api = api;
    if (c->naming == CLIENT_API_BY_KEY) {
        api_choice_follow_key(c, http_request_field(c->request, "x-api-key"));
    }
    return PROBLEM_NONE;
}

static uint16_t api_of_key(const struct config_snapshot *all, struct bytes text)
{
    struct api_key key;

    if (!imported_key_valid(text)) {
        return api_key_read(text, &key) == 0
                   ? apis_find(all, bytes_text(key.api))
                   : APIS_NONE;
    }
    for (size_t number = 0; number < all->api_count; number++) {
        if (api_find_key(&apis_at(all, number)->api, text) != NULL) {
            return (uint16_t)number;
        }
    }
    return APIS_NONE;
}

void api_choice_follow_key(struct client *c, struct bytes text)
{
    uint16_t api = c->naming == CLIENT_API_BY_KEY
                       ? api_of_key(c->shard->options.config, text)
                       : APIS_NONE;

    if (api != APIS_NONE) {
        c->api = api;
        c->naming = CLIENT_API_NAMED;
    }
}

/* AppSync clients copy their endpoint into the `host` of every authorization
 * object. A client that added /apis/ID may use any domain name of the node, so
 * a domain name counts only against the default API. */
static bool names_another(const struct client *c, struct bytes endpoint)
{
    const struct config_snapshot *all = c->shard->options.config;
    char label[API_ID_LEN];
    struct bytes path = endpoint;
    struct bytes host;
    struct bytes id;

    (void)bytes_split(&path, '/', &host);
    path = bytes_from(endpoint, host.len);
    if (api_id_take_path(&path, &id)) {
        return apis_find(all, id) != c->api;
    }
    return (c->api == 0 || api_id_of_host(host, label)) &&
           apis_of_host(all, host) != c->api;
}

/* Whether another API has the namespace and accepts the mode for it. */
static bool fits_another(const struct client *c,
                         const struct mode_ask *ask,
                         enum auth_mode mode)
{
    const struct config_snapshot *all = c->shard->options.config;
    struct bytes name = channel_name_namespace(ask->channel);

    for (size_t number = 1; number < all->api_count; number++) {
        const struct shard_rules *other = apis_at(all, number);
        char scoped[API_ID_LEN + 1 + CHANNEL_NAME_BYTES_MAX + 1];
        const struct namespace_rules *rules;

        memcpy(scoped, other->api.id, API_ID_LEN);
        scoped[API_ID_LEN] = '.';
        memcpy(scoped + API_ID_LEN + 1, name.data, name.len);
        rules = namespace_table_find(
            other->namespaces, bytes_of(scoped, API_ID_LEN + 1 + name.len));
        if (rules != NULL &&
            (modes_allowed(other, ask->right, rules) & AUTH_BIT(mode)) != 0) {
            return true;
        }
    }
    return false;
}

bool api_choice_refuses(const struct client *c,
                        const struct mode_ask *ask,
                        struct mode_answer *answer)
{
    enum auth_mode mode = (enum auth_mode)answer->grant->terms.mode;

    if (mode == AUTH_API_KEY) {
        return false; /* a key is valid in one API only */
    }
    if (ask->shown.host.len > 0 && names_another(c, ask->shown.host)) {
        return mode_refuse(answer,
                           PROBLEM_API_MISMATCH,
                           "the host in the authorization object belongs to "
                           "another API than the connection");
    }
    return c->naming != CLIENT_API_NAMED && ask->channel != NULL &&
           fits_another(c, ask, mode) &&
           mode_refuse(answer,
                       PROBLEM_API_AMBIGUOUS,
                       "the request names no API, and another API has this "
                       "namespace and auth mode too");
}
