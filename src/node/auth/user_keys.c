/* SPDX-License-Identifier: Apache-2.0 */
/* The hashes are stored, so a change to them repeats retries in an upgrade. */
#include "src/node/auth/user_keys.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_user.h"

#include <endian.h>

static bool is_backend(const struct grant *g)
{
    return g->user == 0 || g->terms.mode == AUTH_CLIENT_CERTIFICATE ||
           grant_is_access_key(&g->terms) || g->is_iam_role;
}

/* Whether the credential names no user, so that each token counts as one. */
static bool is_anonymous(const struct grant *g)
{
    bool by_authorizer = g->terms.mode == AUTH_AWS_LAMBDA;
    AUTO_FREE char *name = by_authorizer ? grant_user_named(g) : NULL;

    return by_authorizer ? name == NULL : g->lacks_subject;
}

/* The client libraries generate a UUID, or 32 hexadecimal digits. */
static bool looks_random(struct bytes key)
{
    struct bytes head = key;
    uint64_t half;

    (void)bytes_split(&key, '/', &head);
    return text_is_uuid(head) ||
           (head.len == 32 && text_hex_u64(bytes_of(head.data, 16), &half) &&
            text_hex_u64(bytes_from(head, 16), &half));
}

/* It is a cryptographic hash, so nobody can aim a key at another user's. */
static struct bytes hash_key(uint64_t provider,
                             uint64_t owner,
                             struct bytes key,
                             char ret[USER_KEY_LEN])
{
    uint64_t parts[] = {
        htole64(provider), htole64(owner), htole64(hash_name(key))};

    ret[0] = '~';
    text_hex_digits(hash_name(bytes_of(parts, sizeof(parts))), 16, ret + 1);
    return bytes_of(ret, USER_KEY_LEN);
}

const struct idempotency *user_keys_of(const struct grant *grant,
                                       const struct client_msg *msg,
                                       struct user_keys *room)
{
    char name[GRANT_USER_BYTES_MAX + 1];
    size_t count = msg->idempotency.count;
    bool of_user = count > 0 && !is_backend(grant);
    bool anonymous = of_user && is_anonymous(grant);
    uint64_t user = of_user ? hash_name(grant_user(grant, name)) : 0;

    room->keys.count = count;
    for (size_t i = 0; i < count; i++) {
        struct bytes key = msg->idempotency.keys[i];

        /* An anonymous client may retry with a new token. The same random key
         * with the same content shows that it is the same client. */
        uint64_t owner =
            anonymous && looks_random(key) ? hash_name(msg->events[i]) : user;

        /* An API key can be public, so it must not spell a user's hash. */
        if (of_user || (key.len == USER_KEY_LEN && key.data[0] == '~')) {
            key = hash_key(grant->provider, owner, key, room->texts[i]);
        }
        room->keys.keys[i] = key;
    }
    return &room->keys;
}
