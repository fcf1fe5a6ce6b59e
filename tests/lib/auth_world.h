/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's world with every mode set up by a configuration's text, and
 * credentials for them. Its authorizer is whoever takes the shard's calls. */
#ifndef TESTS_LIB_AUTH_WORLD_H
#define TESTS_LIB_AUTH_WORLD_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/text.h"
#include "src/config/load/access_keys.h"
#include "src/config/load/settings_file.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings.h"
#include "src/node/common/call.h"
#include "src/node/shard/shard.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

#include <inttypes.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>

#define AUTH_WORLD_TEXT_BYTES 2048

struct auth_world {
    struct shard_world *w;
    struct settings settings;
    struct config_snapshot *config;
    EVP_PKEY *key;
    struct buffer jwks;
};

static inline void auth_world_base64(struct bytes bytes, struct buffer *out)
{
    size_t len = text_base64url_len(bytes.len);

    text_base64url_encode(bytes, (char *)buffer_reserve(out, len));
    buffer_advance(out, len);
}

static inline void auth_world_make_keys(struct auth_world *a)
{
    uint8_t point[65];
    size_t len;

    a->key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    tap_check(EVP_PKEY_get_octet_string_param(
        a->key, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof(point), &len));
    buffer_init(&a->jwks, AUTH_WORLD_TEXT_BYTES);
    buffer_text(&a->jwks,
                "{\"keys\":[{\"crv\":\"P-256\",\"kid\":\"k\",\"x\":\"");
    auth_world_base64(bytes_of(point + 1, 32), &a->jwks);
    buffer_text(&a->jwks, "\",\"y\":\"");
    auth_world_base64(bytes_of(point + 33, 32), &a->jwks);
    buffer_text(&a->jwks, "\"}]}");
}

static inline void auth_world_init(struct auth_world *a)
{
    static const char text[] =
        "auth { connect = [API_KEY, AWS_IAM, OPENID_CONNECT, AWS_LAMBDA]\n"
        "oidc \"p\" { issuer = me; jwks = http://keys; jwks_refresh = 9s\n"
        "client_id = web; publish = [\"/default/${sub}/*\"]\n"
        "subscribe = [\"/default/${sub}/*\"] }\n"
        "lambda { url = http://lambda; ttl = 3s } }";
    struct shard_world_options options = shard_world_defaults();
    struct settings *s = &a->settings;
    struct catalog catalog = {0};
    struct config_node node;

    tap_check(sodium_init() >= 0);
    auth_world_make_keys(a);
    settings_init(s);
    tap_equal(settings_file_parse(s, "", bytes_text(text), NULL, NULL), 0);
    s->api.auth.publish_modes = s->api.auth.subscribe_modes =
        s->api.auth.connect_modes;
    tap_equal(settings_load(s, &catalog, NULL), 0);
    tap_equal(access_keys_parse(bytes_text("[a]\naws_access_key_id = ANN\n"
                                           "aws_secret_access_key = secret"),
                                NULL,
                                &s->api.rules->access_keys,
                                NULL),
              0);
    s->api.rules->access_keys.items[0].source = 1;
    node = settings_load_node(s);
    catalog_imply(&catalog);
    a->config = config_compile(&catalog, &node, NULL);
    catalog_done(&catalog);
    options.auth = a->config->apis->auth;
    a->w = shard_world_new(&options);
}

static inline void auth_world_done(struct auth_world *a)
{
    shard_world_free(a->w);
    config_snapshot_unref(a->config);
    settings_done(&a->settings);
    buffer_done(&a->jwks);
    EVP_PKEY_free(a->key);
}

/* Append a token of ann's, of some 700 bytes, by ES256. */
static inline void auth_world_token(struct auth_world *a,
                                    unsigned number,
                                    uint64_t exp_s,
                                    struct buffer *out)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    char claims[AUTH_WORLD_TEXT_BYTES];
    size_t from = out->len;
    uint8_t der[80];
    const uint8_t *at = der;
    size_t len = sizeof(der);
    ECDSA_SIG *pair;

    (void)snprintf(claims,
                   sizeof(claims),
                   "{\"iss\":\"me\",\"aud\":\"web\",\"sub\":\"ann\","
                   "\"exp\":%" PRIu64 ",\"more\":\"%0380u\"}",
                   exp_s,
                   number);
    auth_world_base64(bytes_text("{\"alg\":\"ES256\",\"kid\":\"k\"}"), out);
    buffer_u8(out, '.');
    auth_world_base64(bytes_text(claims), out);
    tap_check(
        EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, a->key) &&
        EVP_DigestSign(context, der, &len, out->data + from, out->len - from));
    pair = d2i_ECDSA_SIG(NULL, &at, (long)len);
    BN_bn2binpad(ECDSA_SIG_get0_r(pair), der, 32);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair), der + 32, 32);
    buffer_u8(out, '.');
    auth_world_base64(bytes_of(der, 64), out);
    ECDSA_SIG_free(pair);
    EVP_MD_CTX_free(context);
}

/* Give a call back: the provider's keys, or a yes for tokens with "good". */
static inline void auth_world_answer(struct auth_world *a,
                                     struct call *call,
                                     int status)
{
    bool good = bytes_contain_text(buffer_view(&call->body), "good");

    list_remove(&call->node);
    call->status = status;
    if (call->method != NULL) {
        buffer_append(&call->answer, buffer_view(&a->jwks));
    } else {
        buffer_printf(
            &call->answer, "{\"isAuthorized\":%s}", good ? "true" : "false");
        call->lasts_ms = call->lasts(call);
    }
    shard_world_step(
        a->w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

#endif
