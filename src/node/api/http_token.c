/* SPDX-License-Identifier: Apache-2.0 */
/* The body says for how long, or nothing. */
#include "src/node/api/http_token.h"

#include "base/check.h"
#include "base/larger.h"
#include "proto/appsync/credentials.h"
#include "src/node/auth/token.h"
#include "src/node/client/authorize.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/mode/mode_key.h"

enum problem http_token(struct client *client,
                        struct moment now,
                        const struct grant *grant)
{
    struct shard *shard = client->shard;
    struct buffer *text = &shard->text;
    struct credentials shown = authorize_shown(client->request);
    struct bytes key =
        shown.api_key.len > 0 ? shown.api_key : shown.authorization;
    const struct api_listed_key *listed =
        mode_key_listed(&shard->modes, &grant->terms);
    uint64_t end_ms = smaller(grant->terms.end_ms,
                              listed != NULL ? listed->end_ms : MOMENT_NEVER);
    uint64_t seconds;
    uint64_t expires_s;

    if (token_read_request(http_request_body(client->request), &seconds) != 0) {
        return PROBLEM_TOKEN_MALFORMED;
    }
    if (grant_is_access_key(&grant->terms)) {
        buffer_clear(&shard->scratch);
        token_pack_source(grant->terms.source, &shard->scratch);
        key = buffer_view(&shard->scratch);
    }
    if (key.len == 0 || key.len > TOKEN_CREDENTIAL_BYTES_MAX) {
        return authorize_refuse(
            client,
            RIGHT_ANY,
            PROBLEM_FORBIDDEN,
            key.len == 0 ? "a client certificate needs no stream token"
                         : "the credential is too long for a stream token");
    }
    expires_s = now.wall_ms / 1000 + seconds;
    buffer_clear(text);
    buffer_text(text, "{\"token\":\"");
    token_seal(shard->options.token_secret, key, expires_s, text);
    buffer_text(text, "\",\"expires\":");
    buffer_decimal(text, smaller(expires_s, end_ms / 1000));
    buffer_text(text, "}");
    check(!text->overflowed);
    return http_answer_json(client, now, buffer_view(text));
}
