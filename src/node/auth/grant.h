/* SPDX-License-Identifier: Apache-2.0 */
/* A grant: what a credential comes to once it is believed, the same for every
 * mode. Who it is, what it may do, and on which terms. */
#ifndef NODE_AUTH_GRANT_H
#define NODE_AUTH_GRANT_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "proto/auth/jwt.h"
#include "proto/key/api_key.h"
#include "proto/key/rights.h"
#include "src/node/common/limiter.h"
#include "src/node/config/auth_rules.h"

#define GRANT_ID_BYTES_MAX API_KEY_ID_BYTES_MAX
#define GRANT_REASON_BYTES_MAX 320
#define GRANT_IDENTITY_BYTES_MAX ((size_t)256 << 10)

/* By which it can be revoked: a hash_name() each, or 0. */
enum grant_name {
    GRANT_CREDENTIAL, /* what is signed of it, however it is spelt */
    GRANT_ID,
    GRANT_SUBJECT, /* a token's sub where that is no id; a warrant's id; an
                      authorizer's token, if it is revoked as an ID */
    GRANT_OTHER,   /* a token's jti; a warrant itself; an authorizer's user */
    GRANT_NAME_COUNT,
};

/* All that can end it. Compared as bytes. */
struct grant_terms {
    uint64_t mode;      /* enum auth_mode */
    uint64_t end_ms;    /* of wall time; MOMENT_NEVER */
    uint64_t source;    /* who vouches for it, as its mode names that */
    uint64_t signer;    /* and by which key or verdict */
    uint64_t by_secret; /* 1: that key is a shared secret (jwt_secret.h) */
    uint64_t issuer;    /* hash_name() of iss, where it names a tenant; or 0 */
    uint64_t principal; /* the same for all credentials of one party */
    uint64_t names[GRANT_NAME_COUNT];
};

struct grant {
    struct grant_terms terms;

    /* The same for all credentials of one subject or IAM identity, and 0 for an
     * API key. If an authorizer names no user, each token is one. */
    uint64_t user;

    /* Names a token's provider and tenant for stored data (user_keys.h). Unlike
     * the source, it survives a change of the settings. 0 in other modes. */
    uint64_t provider;
    bool lacks_subject; /* it is a JWT without `sub` */

    uint64_t begin_ms;
    uint64_t issued_ms;     /* of the credential; 0: unknown */
    const char *end_reason; /* a constant, if not its own expiry ends it */
    char id[GRANT_ID_BYTES_MAX + 1]; /* needs no escapes */
    bool admin;
    bool monitor; /* also set for every admin */
    bool system;  /* whoever made it may open NAMESPACE_SYSTEM */
    bool wildcard_denied;
    bool is_iam_role; /* its id names a role, which many callers may share */
    struct limiter_rates rates;
    struct buffer rights;
    struct buffer identity; /* for handlers: members of a JSON object */

    /* Not empty: what it has opened is asked about again at that wall time. */
    struct buffer question;
    uint64_t doubt_ms;

    uint64_t edition;  /* of all that could end it, when that was looked at */
    uint64_t audited;  /* stands for its last publish in the audit log */
    uint64_t noted_ms; /* wall time of the last keys_in_use_note() */
};

/* One that has no end and allows nothing. An id that is too long or needs
 * escapes is given another. */
void grant_init(struct grant *g,
                enum auth_mode mode,
                uint64_t source,
                struct bytes id);
void grant_done(struct grant *g);

/* "KIND-0123456789abcdef", for what has no id that may be shown. */
struct bytes grant_id_of(const char *kind,
                         uint64_t name,
                         char ret[GRANT_ID_BYTES_MAX + 1]);

/* The name under which a revocation of this ID is stored. */
uint64_t grant_name_of_id(struct bytes id);

/* Of a key, within its warrant, which may be NULL. */
void grant_of_key(struct grant *g,
                  const struct api_key *key,
                  const struct api_key *warrant);

void grant_of_account(struct grant *g,
                      enum auth_mode mode,
                      const struct auth_account *account);

/* Of a token that this provider has signed. */
void grant_of_token(struct grant *g,
                    const struct auth_provider *provider,
                    const struct jwt *token);

/* Whether the credential is an access key, and not a token of AWS_IAM. */
static inline bool grant_is_access_key(const struct grant_terms *terms)
{
    return terms->mode == AUTH_AWS_IAM && terms->names[GRANT_CREDENTIAL] == 0;
}

static inline bool grant_is_jwt(const struct grant_terms *terms)
{
    return (AUTH_BIT(terms->mode) & AUTH_JWT_MODES) != 0 ||
           (terms->mode == AUTH_AWS_IAM && !grant_is_access_key(terms));
}

/* An admin may erase and recheck in every API and namespace, whatever their
 * rules are. */
static inline bool grant_acts_as_admin(const struct grant *g, enum right right)
{
    return rights_of_moderator(right) && g->admin;
}

/* Both return NULL, or why not. `channel` is NULL with rights that are of none.
 */
const char *grant_untimely(const struct grant *g, uint64_t wall_ms);
const char *grant_lacks(const struct grant *g,
                        enum right right,
                        const struct channel_name *channel);

/* For a token of `provider` that lacks a channel permission: the reason `lack`,
 * extended in `room` by the claim or role that is the cause, if there is one.
 * `channel` is NULL if it has that permission on no channel at all. */
const char *grant_explain(const struct grant *g,
                          const struct auth_provider *provider,
                          enum right right,
                          const struct channel_name *channel,
                          const char *lack,
                          char room[GRANT_REASON_BYTES_MAX]);

#endif
