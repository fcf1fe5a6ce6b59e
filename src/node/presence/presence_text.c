/* SPDX-License-Identifier: Apache-2.0 */
/* A member's object is made once, at its own node, and only copied after. */
#include "src/node/presence/presence_text.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/apis.h"
#include "src/node/config/shard_options.h"

#include <string.h>

/* Others are to read it, inside of a frame. */
#define INFO_DEPTH_MAX 32

static bool is_shallow(struct bytes value)
{
    enum json_type type;
    struct json j;
    int depth = 0;

    json_init(&j, value);
    do {
        type = json_next(&j).type;
        depth += type == JSON_OBJECT_BEGIN || type == JSON_ARRAY_BEGIN;
        depth -= type == JSON_OBJECT_END || type == JSON_ARRAY_END;
    } while (depth > 0 && depth <= INFO_DEPTH_MAX);
    return depth == 0;
}

static bool take_id(struct bytes value, struct presence_wish *ret)
{
    AUTO_FREE char *id = json_value_string(value);

    if (id == NULL || id[0] == '\0' || strlen(id) >= sizeof(ret->id)) {
        return false;
    }
    memcpy(ret->id, id, strlen(id) + 1);
    return text_utf8_valid(bytes_text(id));
}

bool presence_text_wish(struct bytes json, struct presence_wish *ret)
{
    enum { ID, INFO, WATCH, COUNT };
    static const char *const names[] = {"id", "info", "watch", NULL};
    struct bytes v[COUNT];

    /* Every subscribe comes here, so the texts are not cleared whole. */
    ret->given = ret->watch = false;
    ret->id[0] = ret->info[0] = '\0';
    if (json.len == 0 || !json_valid(json)) {
        return json.len == 0;
    }
    if (!json_value_pick(json, names, v)) {
        ret->given = ret->watch = json_value_type(json) == JSON_TRUE;
        return ret->given || json_value_type(json) == JSON_FALSE;
    }
    ret->given = true;
    ret->watch = v[WATCH].len == 0 || bytes_equal_text(v[WATCH], "true");
    if (v[INFO].len >= sizeof(ret->info)) {
        return false;
    }
    if (v[INFO].len > 0) {
        memcpy(ret->info, v[INFO].data, v[INFO].len);
        ret->info[v[INFO].len] = '\0';
    }
    return (ret->watch || bytes_equal_text(v[WATCH], "false")) &&
           (v[ID].len == 0 || take_id(v[ID], ret)) && is_shallow(v[INFO]);
}

/* The verified identity of a member, for every authorization mode. Two
 * credentials get the same text only if one authority vouches for one user, so
 * a token's subject cannot pass for an API key or another provider's user.
 * The user comes from the identity that handlers see. A name that is too long
 * to show is replaced by its hash, as in a grant's id. */

static void open_member(const char *member, struct buffer *out)
{
    buffer_text(out, ",\"");
    buffer_text(out, member);
    buffer_text(out, "\":\"");
}

/* `text` needs no escapes. */
static void print_plain(const char *member,
                        const char *text,
                        struct buffer *out)
{
    open_member(member, out);
    buffer_text(out, text);
    buffer_u8(out, '"');
}

static void print_name(const char *member,
                       const char *name,
                       const char *kind,
                       struct buffer *out)
{
    char room[GRANT_USER_BYTES_MAX + 1];

    open_member(member, out);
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
        print_plain("key", grant->id, out);
        return;
    }
    grant_init(&named, AUTH_AWS_LAMBDA, 0, bytes_text(user));
    print_plain("key", named.id, out);
    grant_done(&named);
}

/* Append the JSON members key, user, mode and perhaps issuer, each behind a
 * comma: at most 768 bytes. With `by_token`, the user that an authorizer names
 * is ignored. */
static void presence_user_print(const struct grant *grant,
                                bool by_token,
                                struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer identity = grant_user_identity(grant);
    AUTO_FREE char *user = by_token && grant->terms.mode == AUTH_AWS_LAMBDA
                               ? NULL
                               : grant_user_named(grant);
    AUTO_FREE char *issuer = NULL;
    uint64_t warrant = grant->terms.names[GRANT_SUBJECT];
    char id[GRANT_ID_BYTES_MAX + 1];

    issuer =
        json_value_string(json_value_find(buffer_view(&identity), "issuer"));
    print_key(grant, user, out);
    print_name("user", user != NULL ? user : grant->id, "id", out);
    print_plain(
        "mode", auth_rules_mode_name((enum auth_mode)grant->terms.mode), out);
    if (issuer != NULL) {
        print_name("issuer", issuer, "issuer", out);
    } else if (grant->terms.mode == AUTH_API_KEY && warrant != 0) {
        /* Its holder may sign keys with any id. */
        (void)grant_id_of("warrant", warrant, id);
        print_name("issuer", id, "issuer", out);
    }
}

bool presence_text_member(const struct presence_wish *wish,
                          const struct grant *grant,
                          bool by_token,
                          const uint8_t connection_id[16],
                          struct buffer *out,
                          struct roster_claim *ret)
{
    size_t member_len;

    buffer_clear(out);
    buffer_text(out, "{\"id\":\"");
    if (wish->id[0] != '\0') {
        json_escape(bytes_text(wish->id), out);
    } else {
        buffer_uuid(out, connection_id);
    }
    buffer_u8(out, '"');
    presence_user_print(grant, by_token, out);
    member_len = out->len;
    if (wish->info[0] != '\0') {
        buffer_text(out, ",\"info\":");
        json_value_line(bytes_text(wish->info), out);
    }
    buffer_u8(out, '}');
    ret->member = bytes_of(out->data, member_len);
    ret->text = buffer_view(out);
    return out->len <= ROSTER_TEXT_BYTES_MAX;
}

struct bytes presence_text_identity(struct bytes text)
{
    struct bytes info = json_value_find(text, "info");
    size_t len = info.len > 0 ? (size_t)(info.data - text.data) : text.len;

    return bytes_of(text.data,
                    len - (info.len > 0 ? strlen(",\"info\":") : strlen("}")));
}

static bool take_row(struct bytes *rows, struct roster_claim *ret)
{
    return bytes_take_blob(rows, &ret->member) &&
           bytes_take_blob(rows, &ret->text);
}

bool presence_text_look(const struct shard_options *options,
                        struct bytes channel,
                        uint64_t edition,
                        struct roster_view *ret)
{
    const struct namespace_rules *rules =
        apis_namespace(options->config, event_namespace(channel));

    *ret = (struct roster_view){0};
    buffer_init(&ret->members, 2 * PRESENCE_TEXT_BYTES_MAX);
    return roster_look(options->roster,
                       channel,
                       edition,
                       rules != NULL ? rules->presence_members_max : 0,
                       ret);
}

bool presence_text_listed(const struct roster_view *view)
{
    return view->count == 0 || view->members.len > 0;
}

static void begin(struct bytes channel, size_t count, struct buffer *out)
{
    buffer_clear(out);
    buffer_text(out, "{\"channel\":\"");
    channel_name_print(channel, out);
    buffer_printf(out, "\",\"count\":%zu", count);
}

/* An array of those in `rows` who are not among `others` or, with `changed`,
 * say something else there. Returns how many they are. */
static size_t print_apart(const char *name,
                          struct bytes rows,
                          struct bytes others,
                          bool changed,
                          struct buffer *out)
{
    struct roster_claim row;
    struct roster_claim other;
    bool more = take_row(&others, &other);
    size_t count = 0;

    buffer_printf(out, ",\"%s\":[", name);
    while (take_row(&rows, &row)) {
        while (more && bytes_compare(other.member, row.member) < 0) {
            more = take_row(&others, &other);
        }
        if (!more || !bytes_equal(other.member, row.member) ||
            (changed && !bytes_equal(other.text, row.text))) {
            buffer_text(out, count++ > 0 ? "," : "");
            buffer_append(out, row.text);
        }
    }
    buffer_u8(out, ']');
    return count;
}

void presence_text_whole(struct bytes channel,
                         const struct roster_view *view,
                         struct buffer *out)
{
    begin(channel, view->count, out);
    if (presence_text_listed(view)) {
        (void)print_apart("members",
                          buffer_view(&view->members),
                          bytes_of(NULL, 0),
                          false,
                          out);
    }
    buffer_u8(out, '}');
}

bool presence_text_change(struct bytes channel,
                          const struct roster_view *before,
                          const struct roster_view *after,
                          struct buffer *out)
{
    struct bytes were = buffer_view(&before->members);
    struct bytes are = buffer_view(&after->members);
    size_t count;

    if (!presence_text_listed(before) || !presence_text_listed(after)) {
        presence_text_whole(channel, after, out);
        return before->count != after->count || were.len != are.len;
    }
    begin(channel, after->count, out);
    count = print_apart("joined", are, were, true, out);
    count += print_apart("left", were, are, false, out);
    buffer_u8(out, '}');
    return count > 0 || before->count != after->count;
}
