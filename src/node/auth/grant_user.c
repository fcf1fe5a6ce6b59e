/* SPDX-License-Identifier: Apache-2.0 */
/* The user comes from the identity that handlers see. */
#include "src/node/auth/grant_user.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"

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

struct buffer grant_user_identity(const struct grant *grant)
{
    struct buffer object = {.cap = grant->identity.len + 2};

    buffer_u8(&object, '{');
    buffer_append(&object, buffer_view(&grant->identity));
    buffer_u8(&object, '}');
    return object;
}

char *grant_user_named(const struct grant *grant)
{
    enum { SUB, USERNAME, CONTEXT, COUNT };
    static const char *const names[] = {
        "sub", "username", "handlerContext", NULL};
    CLEANUP(buffer_done) struct buffer identity = grant_user_identity(grant);
    struct bytes v[COUNT];

    (void)json_value_pick(buffer_view(&identity), names, v);
    return v[CONTEXT].len > 0
               ? user_of_context(v[CONTEXT])
               : json_value_string(v[v[SUB].len > 0 ? SUB : USERNAME]);
}

struct bytes grant_user_shorten(const char *name,
                                const char *kind,
                                char room[GRANT_USER_BYTES_MAX + 1])
{
    CLEANUP(buffer_done) struct buffer escaped;
    struct bytes text = bytes_text(name);

    buffer_init(&escaped, GRANT_USER_BYTES_MAX);
    json_escape(text, &escaped);
    if (escaped.overflowed || !text_utf8_valid(text)) {
        return grant_id_of(kind, hash_name(text), room);
    }
    memcpy(room, name, text.len + 1);
    return bytes_of(room, text.len);
}

struct bytes grant_user(const struct grant *grant,
                        char room[GRANT_USER_BYTES_MAX + 1])
{
    /* The id is the user, unless it stands for a token or for a subject that is
     * not a valid id. So most connects need not parse the identity. */
    bool differs =
        grant->identity.len > 0 && (grant->terms.mode == AUTH_AWS_LAMBDA ||
                                    grant->terms.names[GRANT_SUBJECT] != 0);
    AUTO_FREE char *name = differs ? grant_user_named(grant) : NULL;

    return name != NULL ? grant_user_shorten(name, "id", room)
                        : bytes_text(grant->id);
}
