/* SPDX-License-Identifier: Apache-2.0 */
/* Which tokens make a shard ask for a pool's keys. The shard does no I/O, so
 * these cases can use the names of AWS: the test itself answers each call. */
#include "src/node/mode/user_pool.h"

#include "base/cleanup.h"
#include "tests/lib/auth_world.h"

#define AWS "https://cognito-idp.eu-west-1.amazonaws.com/"
#define REAL "eu-west-1_Ab12Cd34E"
#define CLIENT "client_id = \".*\"\n"
#define CHANNELS "publish = [\"*\"]; subscribe = [\"*\"]\n"
#define POOL(id, more) \
    "user_pool \"" id "\" { issuer = \"" AWS id "\"\n" CHANNELS more "}"

static struct auth_world a;
static unsigned fetches;

static void begin(bool development, const char *provider)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = AUTH_WORLD_TEXT_BYTES};
    struct shard_world_options options = shard_world_defaults();
    CLEANUP(catalog_done) struct catalog catalog = {0};
    struct config_node node;

    tap_check(sodium_init() >= 0);
    buffer_printf(
        &text, "auth { connect = [AMAZON_COGNITO_USER_POOLS]\n%s }", provider);
    settings_init(&a.settings);
    tap_equal(
        settings_file_parse(&a.settings, "", buffer_view(&text), NULL, NULL),
        0);
    tap_equal(settings_load(&a.settings, &catalog, NULL), 0);
    node = settings_load_node(&a.settings);
    catalog_imply(&catalog);
    a.config = config_compile(&catalog, &node, NULL);
    options.auth = a.config->apis->auth;
    options.development = development;
    a.w = shard_world_new(&options);
    fetches = 0;

    /* The real pool publishes the key that signs all tokens here. */
    buffer_init(&a.jwks, AUTH_WORLD_TEXT_BYTES);
    buffer_text(&a.jwks,
                "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"");
    buffer_base64url(&a.jwks, bytes_of(a.w->secret + 32, 32));
    buffer_text(&a.jwks, "\",\"x\":\"");
    buffer_base64url(&a.jwks, bytes_of(a.w->secret + 32, 32));
    buffer_text(&a.jwks, "\"}]}");
}

static void answer_fetches(void)
{
    struct list calls;

    list_init(&calls);
    shard_take_calls(a.w->shard, &calls);
    list_each_safe(node, &calls)
    {
        fetches++;
        auth_world_answer(&a, list_entry(node, struct call, node), 200);
    }
    shard_world_settle(a.w);
}

/* Whether the verdict on a token of that issuer contains `words`. */
static bool says(const char *issuer, const char *words)
{
    CLEANUP(buffer_done) struct buffer claims = {.cap = AUTH_WORLD_TEXT_BYTES};
    CLEANUP(buffer_done) struct buffer request = {.cap = AUTH_WORLD_TEXT_BYTES};
    struct shard_peer *p = shard_world_connect(a.w);

    buffer_printf(&claims,
                  "{\"iss\":\"%s\",\"sub\":\"ann\",\"token_use\":\"access\","
                  "\"client_id\":\"" USER_POOL_DEV_CLIENT
                  "\",\"exp\":1800000000}",
                  issuer);
    buffer_text(&request,
                "GET /event/can?operation=connect HTTP/1.1\r\nhost: "
                "h\r\nauthorization: ");
    user_pool_sign(buffer_view(&claims), a.w->secret, &request);
    buffer_text(&request, "\r\n\r\n");
    shard_peer_send_bytes(p, buffer_view(&request));
    shard_world_settle(a.w);
    answer_fetches();
    return bytes_contain_text(shard_peer_take(p), words);
}

TAP_CASE(a_real_pool_is_contacted_only_for_its_own_tokens)
{
    begin(true, POOL(REAL, CLIENT));
    tap_check(says(USER_POOL_DEV_ISSUER, "true"));
    shard_world_wait(a.w, 60000);
    answer_fetches();
    tap_equal(fetches, 0);
    tap_check(says(AWS REAL, "true"));
    tap_equal(fetches, 1);
    tap_check(says(USER_POOL_DEV_ISSUER, "true"));
    auth_world_done(&a);
}

TAP_CASE(no_node_fetches_the_keys_of_a_placeholder)
{
    static const char *const pools[][2] = {
        {POOL("PoolD3F588B8", CLIENT), AWS "PoolD3F588B8"},
        {POOL("my_pool", CLIENT), AWS "my_pool"},
        {POOL("_pool", CLIENT), AWS "_pool"},
        {POOL("eu-west-1", CLIENT), AWS "eu-west-1"},
        {POOL("eu-west-1_", CLIENT), AWS "eu-west-1_"},
        {POOL("P", CLIENT),
         "https://issuer-cognito-idp.eu-west-1.amazonaws.com/P"},
    };

    for (size_t i = 0; i < 2 * (sizeof(pools) / sizeof(pools[0])); i++) {
        begin(i % 2 == 0, pools[i / 2][0]);
        tap_check(says(pools[i / 2][1], "is a placeholder"));
        tap_equal(says(USER_POOL_DEV_ISSUER, "true"), i % 2 == 0);
        tap_equal(fetches, 0);
        auth_world_done(&a);
    }
}

TAP_CASE(only_a_development_token_is_valid_for_any_client)
{
    begin(true, POOL(REAL, "client_id = web"));
    tap_check(says(USER_POOL_DEV_ISSUER, "true"));
    tap_check(says(AWS REAL, "another client"));
    auth_world_done(&a);
}

TAP_CASE(a_pool_with_its_own_keys_or_issuer_has_no_stand_in)
{
    begin(true, POOL("P", CLIENT "jwks = http://keys\n"));
    tap_check(says(USER_POOL_DEV_ISSUER, "has no user pool"));
    tap_check(says(AWS "P", "true"));
    auth_world_done(&a);
    begin(true,
          "user_pool \"main\" { issuer = \"" AWS REAL "\"\n" CLIENT CHANNELS
          "}");
    tap_check(says(USER_POOL_DEV_ISSUER, "has no user pool"));
    auth_world_done(&a);
}

TAP_CASE(a_production_node_cannot_be_configured_with_the_development_issuer)
{
    begin(false,
          "user_pool \"p\" { issuer = \"" USER_POOL_DEV_ISSUER
          "\"\n" CLIENT CHANNELS "}");
    tap_check(says(USER_POOL_DEV_ISSUER, "not a development node"));
    tap_equal(fetches, 0);
    auth_world_done(&a);
}

TAP_MAIN()
