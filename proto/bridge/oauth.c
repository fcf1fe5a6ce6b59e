/* SPDX-License-Identifier: Apache-2.0 */
/* The token's type is not checked: providers have several names for Bearer. */
#include "proto/bridge/oauth.h"

#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <stdlib.h>

static void print_parameter(const char *name,
                            const char *value,
                            struct buffer *out)
{
    if (value != NULL) {
        buffer_printf(out, "&%s=", name);
        (void)query_encode(bytes_text(value), false, out);
    }
}

/* Both parts are form-encoded first (RFC 6749, 2.3.1). */
static void print_basic(const struct oauth_client *client, struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer pair = {.cap = out->cap};

    (void)query_encode(bytes_text(client->id), false, &pair);
    buffer_u8(&pair, ':');
    (void)query_encode(bytes_text(client->secret), false, &pair);
    buffer_text(out, "authorization: Basic ");
    buffer_base64(out, buffer_view(&pair));
    buffer_u8(out, '\n');
}

void oauth_request(const struct oauth_client *client,
                   struct buffer *fields,
                   struct buffer *body)
{
    buffer_text(fields,
                "content-type: application/x-www-form-urlencoded\n"
                "accept: application/json\n");
    buffer_text(body, "grant_type=client_credentials");
    print_parameter("scope", client->scope, body);
    print_parameter("audience", client->audience, body);
    if (client->secret != NULL && client->method == OAUTH_BASIC) {
        print_basic(client, fields);
    } else {
        print_parameter("client_id", client->id, body);
        print_parameter("client_secret", client->secret, body);
    }
}

/* The response may begin with a byte order mark. */
static struct bytes member_of(struct bytes response, const char *name)
{
    response = plain_text_trim(response);
    return json_valid(response) ? json_value_find(response, name)
                                : bytes_of(NULL, 0);
}

/* Some providers send the number as a string, or with a fraction. */
static uint64_t lifetime_s(struct bytes response)
{
    AUTO_FREE char *text = json_value_word(member_of(response, "expires_in"));
    struct bytes rest = bytes_text(text != NULL ? text : "");
    struct bytes whole;
    uint64_t seconds;

    return bytes_split(&rest, '.', &whole) && text_decimal(whole, &seconds) &&
                   seconds > 0
               ? smaller(seconds, OAUTH_LIFETIME_S_MAX)
               : OAUTH_LIFETIME_S_DEFAULT;
}

static bool is_token(struct bytes token)
{
    for (size_t i = 0; i < token.len; i++) {
        if (token.data[i] < ' ' || token.data[i] > '~') {
            return false;
        }
    }
    return token.len > 0 && token.len <= OAUTH_TOKEN_BYTES_MAX;
}

char *oauth_token(struct bytes response, uint64_t *ret_lifetime_s)
{
    char *token = json_value_string(member_of(response, "access_token"));

    if (token == NULL || !is_token(bytes_text(token))) {
        free(token);
        return NULL;
    }
    *ret_lifetime_s = lifetime_s(response);
    return token;
}

const char *oauth_error(struct bytes response)
{
    static const char *const codes[] = {"access_denied",
                                        "invalid_client",
                                        "invalid_grant",
                                        "invalid_request",
                                        "invalid_scope",
                                        "invalid_target",
                                        "server_error",
                                        "temporarily_unavailable",
                                        "unauthorized_client",
                                        "unsupported_grant_type"};
    struct bytes error = member_of(response, "error");

    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        if (json_value_is(error, codes[i])) {
            return codes[i];
        }
    }
    return NULL;
}
