/* SPDX-License-Identifier: Apache-2.0 */
/* The user comes from the identity that handlers see. A name that is too long
 * to show is replaced by its hash, as in a grant's id. */
#include "src/node/presence/presence_user.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"

/* OpenID Connect limits a subject to 255 characters. */
#define NAME_BYTES_MAX 255

static void print_name(const char *member,
                       const char *name,
                       const char *kind,
                       struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text;
    char id[GRANT_ID_BYTES_MAX + 1];

    buffer_init(&text, NAME_BYTES_MAX);
    json_escape(bytes_text(name), &text);
    buffer_printf(out, ",\"%s\":\"", member);
    buffer_append(out,
                  text.overflowed || !text_utf8_valid(bytes_text(name))
                      ? grant_id_of(kind, hash_name(bytes_text(name)), id)
                      : buffer_view(&text));
    buffer_u8(out, '"');
}

/* The user that an authorizer's response names, for free(); or NULL. */
static char *user_of_context(struct bytes context)
{
    static const char *const names[] = {
        "sub", "userId", "user", "username", NULL};
    struct bytes values[4];

    (void)json_value_pick(context, names, values);
    for (size_t i = 0; names[i] != NULL; i++) {
        enum json_type type = json_value_type(values[i]);

        if ((type == JSON_STRING || type == JSON_NUMBER) &&
            !json_value_is(values[i], "")) {
            return json_value_word(values[i]);
        }
    }
    return NULL;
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

void presence_user_print(const struct grant *grant, struct buffer *out)
{
    enum { SUB, USERNAME, ISSUER, CONTEXT, COUNT };
    static const char *const names[] = {
        "sub", "username", "issuer", "handlerContext", NULL};
    CLEANUP(buffer_done) struct buffer identity;
    AUTO_FREE char *user = NULL;
    AUTO_FREE char *issuer = NULL;
    uint64_t warrant = grant->terms.names[GRANT_SUBJECT];
    char id[GRANT_ID_BYTES_MAX + 1];
    struct bytes v[COUNT];

    buffer_init(&identity, grant->identity.len + 2);
    buffer_u8(&identity, '{');
    buffer_append(&identity, buffer_view(&grant->identity));
    buffer_u8(&identity, '}');
    (void)json_value_pick(buffer_view(&identity), names, v);
    user = v[CONTEXT].len > 0
               ? user_of_context(v[CONTEXT])
               : json_value_string(v[v[SUB].len > 0 ? SUB : USERNAME]);
    issuer = json_value_string(v[ISSUER]);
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
