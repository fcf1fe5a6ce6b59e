/* SPDX-License-Identifier: Apache-2.0 */
/* The user comes from the identity that handlers see. A name that is too long
 * to show is replaced by its hash, as in a grant's id. */
#include "src/node/presence/presence_user.h"

#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_user.h"

static void print_name(const char *member,
                       const char *name,
                       const char *kind,
                       struct buffer *out)
{
    char room[GRANT_USER_BYTES_MAX + 1];

    buffer_printf(out, ",\"%s\":\"", member);
    json_escape(grant_user_shorten(name, kind, room), out);
    buffer_u8(out, '"');
}

/* An authorizer's grant has the id of its token, which changes with each
 * refresh. The member's key follows the user instead. */
static void print_key(const struct grant *grant,
                      const char *user,
                      struct buffer *out)
{
    struct grant named;

    if (grant->terms.mode != AUTH_AWS_LAMBDA || user == NULL) {
        buffer_printf(out, ",\"key\":\"%s\"", grant->id);
        return;
    }
    grant_init(&named, AUTH_AWS_LAMBDA, 0, bytes_text(user));
    buffer_printf(out, ",\"key\":\"%s\"", named.id);
    grant_done(&named);
}

void presence_user_print(const struct grant *grant,
                         bool by_token,
                         struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer identity;
    AUTO_FREE char *user = by_token && grant->terms.mode == AUTH_AWS_LAMBDA
                               ? NULL
                               : grant_user_named(grant);
    AUTO_FREE char *issuer = NULL;
    uint64_t warrant = grant->terms.names[GRANT_SUBJECT];
    char id[GRANT_ID_BYTES_MAX + 1];

    buffer_init(&identity, grant->identity.len + 2);
    buffer_u8(&identity, '{');
    buffer_append(&identity, buffer_view(&grant->identity));
    buffer_u8(&identity, '}');
    issuer =
        json_value_string(json_value_find(buffer_view(&identity), "issuer"));
    print_key(grant, user, out);
    print_name("user", user != NULL ? user : grant->id, "id", out);
    buffer_printf(out,
                  ",\"mode\":\"%s\"",
                  auth_rules_mode_name((enum auth_mode)grant->terms.mode));
    if (issuer != NULL) {
        print_name("issuer", issuer, "issuer", out);
    } else if (grant->terms.mode == AUTH_API_KEY && warrant != 0) {
        /* Its holder may sign keys with any id. */
        (void)grant_id_of("warrant", warrant, id);
        print_name("issuer", id, "issuer", out);
    }
}
