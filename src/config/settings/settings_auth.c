/* SPDX-License-Identifier: Apache-2.0 */
/* Each section is appended to an array of the rules. */
#include "src/config/settings/settings_auth.h"

#include "base/alloc.h"
#include "src/config/settings/settings_value.h"

#define TITLE_BYTES_MAX 255

static struct auth_provider *add_provider(struct auth_provider **all,
                                          size_t *count,
                                          enum auth_mode mode,
                                          struct bytes title)
{
    for (size_t i = 0; i < *count; i++) {
        if (i + 1 == AUTH_PROVIDERS_MAX ||
            ((*all)[i].mode == mode &&
             bytes_equal_text(title, (*all)[i].name))) {
            return NULL;
        }
    }
    *all = alloc_array_resize(*all, *count + 1, sizeof(**all));
    (*all)[*count] =
        (struct auth_provider){.mode = mode, .name = texts_string(title)};
    return &(*all)[(*count)++];
}

static struct auth_account *add_name(struct auth_accounts *all,
                                     struct bytes title)
{
    struct auth_account *a = auth_rules_account(all, title) == NULL
                                 ? auth_rules_add_account(all)
                                 : NULL;

    if (a != NULL) {
        a->id = texts_string(title);
    }
    return a;
}

struct auth_provider *settings_auth_find(const struct auth_rules *r,
                                         const struct settings_table *table,
                                         struct bytes title)
{
    for (size_t i = 0; i < r->provider_count; i++) {
        if (settings_auth_table(r->providers[i].mode) == table &&
            bytes_equal_text(title, r->providers[i].name)) {
            return &r->providers[i];
        }
    }
    return NULL;
}

int settings_auth_add(struct auth_rules *r,
                      const struct settings_table *table,
                      struct bytes title,
                      void **ret,
                      struct why *why)
{
    if (title.len == 0 || title.len > TITLE_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s: the name must be 1 to %d bytes",
                       table->of,
                       TITLE_BYTES_MAX);
    }
    if (table == &settings_titled_certificate) {
        *ret = add_name(&r->certificates, title);
    } else if (table == &settings_titled_iam) {
        *ret = add_provider(
            &r->iam_providers, &r->iam_provider_count, AUTH_AWS_IAM, title);
    } else {
        *ret = add_provider(&r->providers,
                            &r->provider_count,
                            table == &settings_titled_oidc
                                ? AUTH_OPENID_CONNECT
                                : AUTH_AMAZON_COGNITO_USER_POOLS,
                            title);
    }
    if (*ret == NULL) {
        return why_set(
            why,
            RC_EXISTS,
            "%s '%.*s' is defined twice, or there are too many such sections",
            table->of,
            (int)title.len,
            (const char *)title.data);
    }
    settings_value_begin(table, *ret);
    return 0;
}

void settings_auth_locate(struct auth_rules *r,
                          const struct settings_table *table,
                          void *added,
                          const char *file,
                          unsigned line)
{
    r->file = file;
    if (table == &settings_titled_certificate) {
        ((struct auth_account *)added)->line = line;
    } else {
        ((struct auth_provider *)added)->line = line;
    }
}

int settings_auth_add_role(struct auth_provider *p,
                           struct bytes title,
                           void **ret,
                           struct why *why)
{
    if (title.len == 0 || title.len > TITLE_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "role: the name must be 1 to %d bytes",
                       TITLE_BYTES_MAX);
    }
    if (p->role_count == AUTH_ROLES_MAX) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "a provider can have at most %d roles",
                       AUTH_ROLES_MAX);
    }
    for (size_t i = 0; i < p->role_count; i++) {
        if (bytes_equal_text(title, p->roles[i].name)) {
            return why_set(
                why, RC_EXISTS, "role '%s' is defined twice", p->roles[i].name);
        }
    }
    p->roles =
        alloc_array_resize(p->roles, p->role_count + 1, sizeof(*p->roles));
    p->roles[p->role_count] = (struct auth_role){.name = texts_string(title)};
    *ret = &p->roles[p->role_count++];
    settings_value_begin(&settings_titled_role, *ret);
    return 0;
}
