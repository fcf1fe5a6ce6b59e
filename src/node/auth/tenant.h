/* SPDX-License-Identifier: Apache-2.0 */
/* Providers with tenants. Their issuer, and optionally their jwks URL, contains
 * "{tenant}", and their `tenants` list the allowed names, or "*" for any.
 *
 * A tenant's name comes from a token that is not verified yet, and goes into a
 * URL. So its alphabet cannot leave a path segment, and only listed names may
 * be part of a host.
 *
 * A name has at most 100 letters, digits, ".", "_" and "-", and starts with a
 * letter or digit. With "*", a discovered jwks_uri must be on the issuer's
 * host. If a shared key's `issuer` names one tenant, as with some of Entra's
 * keys, it verifies only that tenant's tokens. */
#ifndef NODE_AUTH_TENANT_H
#define NODE_AUTH_TENANT_H

#include "base/bytes.h"
#include "src/node/config/auth_rules.h"

#define TENANT_BYTES_MAX 100

/* Why the provider's issuer, jwks and tenants do not go together, or NULL. */
const char *tenant_settings_fault(const struct auth_provider *p);

/* Whether `issuer`, which may be NULL, is the provider's or fits its pattern.
 * `ret_tenant` is a view of it, empty if the provider has no tenants. */
bool tenant_match(const struct auth_provider *p,
                  const char *issuer,
                  struct bytes *ret_tenant);

/* Why the provider does not accept a tenant that has matched, or NULL. */
const char *tenant_objection(const struct auth_provider *p,
                             struct bytes tenant);

/* Whether it is listed by name, and not only allowed by "*". */
bool tenant_is_listed(const struct auth_provider *p, struct bytes tenant);

/* Whether each tenant has its own key set, and not one common jwks. */
bool tenant_has_own_keys(const struct auth_provider *p);

/* `url` with the tenant in place of "{tenant}", for free(). */
char *tenant_url(const char *url, struct bytes tenant);

/* Whether two HTTP URLs spell the same scheme, host and port. */
bool tenant_same_origin(const char *url, const char *other);

#endif
