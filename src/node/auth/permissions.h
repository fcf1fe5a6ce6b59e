/* SPDX-License-Identifier: Apache-2.0 */
/* The channel permissions (rights.h) that the settings give to an account or a
 * token. Settings that name no permission and no role allow everything but
 * erase and recheck, as at AWS; a file cannot have such settings, except for an
 * admin. History and presence default to subscribe. */
#ifndef NODE_AUTH_PERMISSIONS_H
#define NODE_AUTH_PERMISSIONS_H

#include "base/buffer.h"
#include "proto/key/rights.h"
#include "src/node/config/auth_rules.h"

void permissions_of_account(const struct auth_account *account,
                            struct buffer *rights);

/* The union of the provider's permissions, those of each role that the token
 * has and those that it lists itself, limited by `within`. */
void permissions_of_token(const struct auth_provider *provider,
                          struct bytes claims,
                          struct buffer *rights);

/* Whether the provider names no permission and no role. */
bool permissions_omitted(const struct auth_provider *p);

/* Whether one of the patterns could match a channel of the namespace. */
bool permissions_reach(const struct texts *patterns, struct bytes name_space);

/* Whether the token has one of the provider's roles. */
bool permissions_has_role(const struct auth_provider *provider,
                          struct bytes claims);

/* For a token that lacks `right` on the unscoped `channel`, or with NULL on all
 * channels: append the claim, role or limit that is the cause. False: there is
 * no more to say than that it is not granted. */
bool permissions_explain(const struct auth_provider *provider,
                         struct bytes claims,
                         enum right right,
                         const struct channel_name *channel,
                         struct buffer *out);

#endif
