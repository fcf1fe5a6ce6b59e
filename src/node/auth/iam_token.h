/* SPDX-License-Identifier: Apache-2.0 */
/* JSON Web Tokens that count as AWS_IAM. Only AWS can verify a signature by
 * temporary credentials, so their holder presents a token that AWS has signed:
 *
 *   STS GetWebIdentityToken   sub is the ARN of the caller's role or user
 *   Cognito GetOpenIdToken    sub is an identity of the pool in aud, and amr
 *                             says whether it has signed in
 *
 * mode_jwt verifies them like any other token. Their providers belong to the
 * node, like access keys, so templates need no change.
 *
 * The session name in a handler's `userArn` is that of the Lambda function or
 * EC2 instance, or else "session". An identity pool's token names no account or
 * role. */
#ifndef NODE_AUTH_IAM_TOKEN_H
#define NODE_AUTH_IAM_TOKEN_H

#include "base/buffer.h"
#include "base/why.h"
#include "proto/auth/jwt.h"
#include "src/node/config/auth_rules.h"

/* The last members of an IAM identity that is not from an identity pool. */
#define IAM_TOKEN_NO_POOL                                         \
    ",\"cognitoIdentityPoolId\":null,\"cognitoIdentityId\":null," \
    "\"cognitoIdentityAuthType\":null,\"cognitoIdentityAuthProvider\":null"

/* Check a provider's settings, and make its roles select tokens by sub or amr.
 * Call it once. RC_MALFORMED. */
int iam_token_prepare(struct auth_provider *p, struct why *why);

/* Why the provider does not accept the token for this API, or NULL. The caller
 * checks the issuer, the audience, the times and the signature. */
const char *iam_token_objection(const struct auth_provider *p,
                                const struct api *api,
                                const struct jwt *token);

/* Whether its tokens name a user of an identity pool, and not a role. */
bool iam_token_is_of_pool(const struct auth_provider *p);

/* Append the members of AWS's IAM identity for a token without objection. */
void iam_token_print_identity(const struct auth_provider *p,
                              const struct jwt *token,
                              struct buffer *out);

#endif
