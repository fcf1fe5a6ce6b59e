/* SPDX-License-Identifier: Apache-2.0 */
/* A pattern has one placeholder, so matching compares a prefix and a suffix. */
#include "src/node/auth/tenant.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"
#include "src/node/common/backend.h"

#include <string.h>

#define PLACEHOLDER "{tenant}"
#define NAME_RULE                                                            \
    "at most 100 letters, digits, '.', '_' and '-', starting with a letter " \
    "or digit"

/* False if `text`, which may be NULL, has no placeholder. */
static bool split(const char *text, struct bytes *front, struct bytes *back)
{
    struct bytes all = bytes_text(text != NULL ? text : "");
    const uint8_t *at =
        memmem(all.data, all.len, PLACEHOLDER, strlen(PLACEHOLDER));

    *front = at != NULL ? bytes_of(all.data, (size_t)(at - all.data)) : all;
    *back = bytes_from(all,
                       at != NULL ? front->len + strlen(PLACEHOLDER) : all.len);
    return at != NULL;
}

static bool has_placeholder(const char *text)
{
    return text != NULL && bytes_contain_text(bytes_text(text), PLACEHOLDER);
}

static bool has_several(const char *text)
{
    struct bytes front;
    struct bytes back;

    return split(text, &front, &back) && bytes_contain_text(back, PLACEHOLDER);
}

static bool is_name(struct bytes name)
{
    return name.len <= TENANT_BYTES_MAX && text_is_word(name, "._-") &&
           text_is_word(bytes_of(name.data, 1), "");
}

/* An HTTP URL up to the slash that begins its path. */
static struct bytes origin_of(const char *url)
{
    const char *path = strchr(strchr(url, '/') + 2, '/');

    return bytes_of(url, path != NULL ? (size_t)(path - url) : strlen(url));
}

bool tenant_same_origin(const char *url, const char *other)
{
    return bytes_equal(origin_of(url), origin_of(other));
}

bool tenant_is_listed(const struct auth_provider *p, struct bytes tenant)
{
    return texts_has(&p->tenants, tenant);
}

static bool allows_any(const struct auth_provider *p)
{
    return tenant_is_listed(p, bytes_text("*"));
}

bool tenant_has_own_keys(const struct auth_provider *p)
{
    return p->tenants.count > 0 && auth_rules_has_keys(p) &&
           (p->jwks == NULL || has_placeholder(p->jwks));
}

const char *tenant_settings_fault(const struct auth_provider *p)
{
    const char *url = p->jwks != NULL ? p->jwks : p->issuer;

    if (!has_placeholder(p->issuer)) {
        return p->tenants.count > 0 || has_placeholder(p->jwks)
                   ? "tenants need {tenant} in issuer"
                   : NULL;
    }
    if (p->tenants.count == 0) {
        return "an issuer with {tenant} needs tenants: their names, or \"*\"";
    }
    if (has_several(p->issuer) || has_several(p->jwks)) {
        return "issuer and jwks can each contain {tenant} only once";
    }
    for (size_t i = 0; i < p->tenants.count; i++) {
        const char *name = p->tenants.items[i];

        if (!is_name(bytes_text(name)) && strcmp(name, "*") != 0) {
            return "tenants: expected \"*\" or names of " NAME_RULE;
        }
    }
    if (!tenant_has_own_keys(p)) {
        return NULL;
    }
    if (!backend_url_valid(url)) {
        return "jwks can contain {tenant} only if it is a URL";
    }
    return allows_any(p) && bytes_contain_text(origin_of(url), PLACEHOLDER)
               ? "tenants: with {tenant} in the host name, \"*\" would let a "
                 "token choose the host; list the tenants, or set one jwks"
               : NULL;
}

bool tenant_match(const struct auth_provider *p,
                  const char *issuer,
                  struct bytes *ret_tenant)
{
    struct bytes all = bytes_text(issuer != NULL ? issuer : "");
    struct bytes front;
    struct bytes back;

    *ret_tenant = bytes_of(NULL, 0);
    if (p->tenants.count == 0 || !split(p->issuer, &front, &back)) {
        return issuer != NULL && bytes_equal_text(all, p->issuer);
    }
    if (all.len <= front.len + back.len || !bytes_starts_with(all, front) ||
        !bytes_ends_with(all, back)) {
        return false;
    }
    *ret_tenant =
        bytes_of(all.data + front.len, all.len - front.len - back.len);
    return true;
}

const char *tenant_objection(const struct auth_provider *p, struct bytes tenant)
{
    if (p->tenants.count == 0) {
        return NULL;
    }
    if (!is_name(tenant)) {
        return "the tenant in the token's iss is not a name of " NAME_RULE;
    }
    return allows_any(p) || tenant_is_listed(p, tenant)
               ? NULL
               : "the token's tenant is not in the provider's tenants";
}

char *tenant_url(const char *url, struct bytes tenant)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = strlen(url) + tenant.len};
    struct bytes front;
    struct bytes back;
    bool found = split(url, &front, &back);

    buffer_append(&out, front);
    if (found) {
        buffer_append(&out, tenant);
        buffer_append(&out, back);
    }
    return texts_string(buffer_view(&out));
}
