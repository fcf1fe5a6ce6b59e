/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a token; and their lines as its header, its claims, a set of
 * keys or a secret, and a pattern. Nothing verifies, and no claim leads out of
 * its pattern. */
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/auth/claim_pattern.h"
#include "proto/auth/jwks.h"
#include "proto/auth/jwt.h"
#include "proto/auth/jwt_secret.h"
#include "proto/json/json_value.h"
#include "proto/key/rights.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/revocation.h"
#include "src/node/auth/tenant.h"
#include "src/node/config/auth_rules.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void encode(struct bytes part, const char *behind, struct buffer *out)
{
    text_base64url_encode(
        part, (char *)buffer_reserve(out, text_base64url_len(part.len) + 1));
    buffer_advance(out, text_base64url_len(part.len));
    buffer_text(out, behind);
}

static void as_grant(const struct jwt *token, struct bytes any_pattern)
{
    static char own[] = "/u/${sub|segment}/g-${realm.groups}";
    static char all[] = "*";
    static char claim[] = "read";
    struct auth_role role = {
        .name = claim,
        .claim = (char[]){"realm.groups"},
        .split = true,
        .patterns = {[RIGHT_HISTORY] = {(char *[]){own}, 1}}};
    const struct auth_provider provider = {.name = claim,
                                           .mode =
                                               AUTH_AMAZON_COGNITO_USER_POOLS,
                                           .patterns = {{(char *[]){own}, 1}},
                                           .claims = {NULL, claim},
                                           .roles = &role,
                                           .role_count = 1,
                                           .within = {(char *[]){all}, 1}};
    struct bytes pattern;
    struct bytes rest;
    enum right right;
    char reason[GRANT_REASON_BYTES_MAX];
    struct channel_name channel;
    struct grant g;

    check(channel_name_parse(bytes_text("/u/a/g-b"), &channel) == 0);
    grant_of_token(&g, &provider, token);
    for (rest = buffer_view(&g.rights);
         rights_next(&rest, &right, &pattern) && right == RIGHT_PUBLISH;) {
        struct bytes segment;
        int count = 0;

        check(!bytes_contain_text(pattern, "*"));
        while (bytes_split(&pattern, '/', &segment)) {
            count++;
        }
        check(count == 4);
    }
    check(strpbrk(grant_explain(
                      &g, &provider, RIGHT_HISTORY, &channel, "no", reason),
                  "\"\\\n") == NULL);
    if (claim_pattern_valid(any_pattern)) {
        (void)claim_pattern_explain(
            any_pattern, token->claims, &channel, &g.question);
        (void)claim_pattern_explain(
            any_pattern, token->claims, NULL, &g.question);
        claim_pattern_fill(
            any_pattern, token->claims, RIGHT_PUBLISH, &g.rights);
    }
    grant_done(&g);
}

/* An accepted tenant stays within its path segment, and is the only one that
 * its token gets channels of. */
static void as_tenant(const struct jwt *token)
{
    static char issuer[] = "https://id.invalid/{tenant}/v2";
    static char own[] = "/t/${tenant}";
    static char all[] = "*";
    const struct auth_provider provider = {.name = issuer,
                                           .issuer = issuer,
                                           .tenants = {(char *[]){all}, 1},
                                           .patterns = {{(char *[]){own}, 1}},
                                           .within = {(char *[]){all}, 1}};
    AUTO_FREE char *iss = json_value_string(token->iss);
    struct bytes pattern;
    struct bytes tenant;
    struct bytes rest;
    enum right right;
    struct grant g;

    if (!tenant_match(&provider, iss, &tenant) ||
        tenant_objection(&provider, tenant) != NULL) {
        return;
    }
    check(tenant.data[0] != '.' &&
          strcspn((const char *)tenant.data, "/\\?#%@:; ") == tenant.len);
    grant_of_token(&g, &provider, token);
    for (rest = buffer_view(&g.rights); rights_next(&rest, &right, &pattern);) {
        check(bytes_equal(bytes_from(pattern, strlen("/t/")), tenant));
    }
    grant_done(&g);
}

static void as_secret(const struct jwt *token, struct bytes text)
{
    CLEANUP(texts_done) struct texts secrets = {0};
    uint64_t signer;

    if (jwt_secret_fault(text) == NULL && jwt_secret_applies(token)) {
        texts_add(&secrets, text);
        check(jwt_secret_verify(&secrets, token, &signer) != NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct jwt token;
    struct bytes rest = bytes_of(data, len);
    struct bytes lines[4] = {{0}};
    struct buffer text;
    struct jwks *keys;
    uint64_t signer;

    (void)revocation_of_credential(rest, &(struct revocation){0});
    for (size_t i = 0; i < 4 && bytes_split(&rest, '\n', &lines[i]); i++) {
    }
    buffer_init(&text, 2 * len + 32);
    encode(lines[0], ".", &text);
    encode(lines[1], ".", &text);
    encode(rest, "", &text);
    keys = jwks_parse(lines[2]);
    if (jwt_parse(buffer_view(&text), &token)) {
        /* Points of small order are Ed25519 keys by which anybody signs. */
        check(jwks_verify(keys, &token, &signer) != 0 ||
              bytes_contain_text(token.alg, "Ed"));
        as_grant(&token, lines[3]);
        as_tenant(&token);
        as_secret(&token, lines[2]);
    }
    jwks_free(keys);
    buffer_done(&text);
    return 0;
}
