/* SPDX-License-Identifier: Apache-2.0 */
/* Read here and in place: a library would leave copies of the secrets about. */
#include "src/config/load/access_keys.h"

#include "base/input/meant.h"
#include "base/input/plain_text.h"
#include "base/rc.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/appsync/channel_name.h"
#include "proto/auth/sigv4.h"
#include "proto/key/rights.h"

#include <string.h>

static const char *take_patterns(struct bytes value, struct texts *ret)
{
    struct channel_name pattern;
    struct bytes word;

    texts_give(ret);
    while (bytes_split(&value, ' ', &word)) {
        word.len -= bytes_ends_with(word, bytes_text(","));
        if (word.len == 0) {
            continue;
        }
        if (channel_name_parse_grant(word, &pattern) != 0) {
            return "expected channels and patterns separated by spaces";
        }
        texts_add(ret, word);
    }
    return NULL;
}

enum access_keys_name {
    NAME_EXPIRES = RIGHTS_OF_CHANNELS,
    NAME_APIS,
    NAME_ADMIN,
    NAME_MONITOR,
    NAME_KEY_ID, /* from here on, the names are AWS's */
    NAME_SECRET,
    NAME_SESSION_TOKEN,
    NAME_COUNT,
};

#define PREFIX "weir_"

static const char *const names[NAME_COUNT + 1] = {
    [RIGHT_PUBLISH] = PREFIX "publish",
    [RIGHT_SUBSCRIBE] = PREFIX "subscribe",
    [RIGHT_HISTORY] = PREFIX "history",
    [RIGHT_PRESENCE] = PREFIX "presence",
    [RIGHT_ERASE] = PREFIX "erase",
    [RIGHT_RECHECK] = PREFIX "recheck",
    [NAME_EXPIRES] = PREFIX "expires",
    [NAME_APIS] = PREFIX "apis",
    [NAME_ADMIN] = PREFIX "admin",
    [NAME_MONITOR] = PREFIX "monitor",
    [NAME_KEY_ID] = "aws_access_key_id",
    [NAME_SECRET] = "aws_secret_access_key",
    [NAME_SESSION_TOKEN] = "aws_session_token",
};

static const char *take_value(struct auth_accounts *all,
                              size_t name,
                              struct bytes value)
{
    struct auth_account *a = &all->items[all->count - 1];

    switch (name) {
    case NAME_KEY_ID:
        if (a->id != NULL || value.len == 0 ||
            auth_rules_account(all, value) != NULL) {
            return "empty or duplicate access key ID";
        }
        a->id = texts_string(value);
        return NULL;
    case NAME_SECRET:
        a->secret = value;
        return NULL;
    case NAME_SESSION_TOKEN:
        a->session_token = value;
        return NULL;
    case NAME_EXPIRES:
        return text_time_parse(value, &a->expires_ms) && a->expires_ms > 0
                   ? NULL
                   : "expected a time such as 2026-01-31T12:00:00Z";
    case NAME_APIS:
        texts_give(&a->apis);
        for (struct bytes api; bytes_split(&value, ',', &api);) {
            texts_add(&a->apis, bytes_trim(api));
        }
        return NULL;
    case NAME_ADMIN:
    case NAME_MONITOR:
        return plain_text_boolean(value,
                                  name == NAME_ADMIN ? &a->admin : &a->monitor)
                   ? NULL
                   : "expected true or false";
    default:
        return take_patterns(value, &a->patterns[name]);
    }
}

static bool mentions(struct bytes name, const char *word)
{
    for (size_t len = strlen(word); name.len >= len;
         name = bytes_from(name, 1)) {
        if (bytes_equal_nocase(bytes_of(name.data, len), word)) {
            return true;
        }
    }
    return false;
}

/* Other tools keep their own names in this file, and those are skipped. But a
 * misspelled permission or expiry must not go unnoticed. After a session token,
 * "expires" is a note by the tool that fetched the token. */
static int check_unknown(const struct auth_account *a,
                         struct bytes name,
                         struct why *why)
{
    const char *meant = meant_near_miss(name, names);
    struct bytes rest = name;
    struct bytes start;

    for (size_t i = 0; meant == NULL && i < NAME_KEY_ID; i++) {
        if (meant_is_near(name, names[i] + strlen(PREFIX)) &&
            (i != NAME_EXPIRES || a->session_token.len == 0)) {
            meant = names[i];
        }
    }
    if (meant != NULL) {
        return why_set(
            why, RC_MALFORMED, "unknown name; did you mean '%s'?", meant);
    }
    if (mentions(name, "weir") || mentions(name, "publish") ||
        mentions(name, "subscribe") ||
        (bytes_take(&rest, strlen(PREFIX), &start) &&
         meant_is_near(start, PREFIX))) {
        return why_set(
            why,
            RC_MALFORMED,
            "unknown name; " PREFIX " must be followed by publish, "
            "subscribe, history, presence, erase, recheck, admin, monitor, "
            "apis or expires");
    }
    return 0;
}

static int refuse(const char *wrong, struct why *why)
{
    return wrong != NULL ? why_set(why, RC_MALFORMED, "%s", wrong) : 0;
}

static int take_line(struct auth_accounts *all,
                     struct bytes line,
                     unsigned number,
                     struct why *why)
{
    struct bytes name;

    if (!text_utf8_valid(line)) {
        return refuse("not UTF-8", why);
    }
    if (line.data[0] == '[' && line.data[line.len - 1] == ']') {
        struct auth_account *a = auth_rules_add_account(all);

        if (a != NULL) {
            a->profile = texts_string(bytes_of(line.data + 1, line.len - 2));
            a->line = number;
        }
        return a != NULL ? 0 : refuse("too many profiles", why);
    }
    if (all->count == 0 || !bytes_contain_text(line, "=") ||
        !bytes_split(&line, '=', &name)) {
        return refuse("expected [PROFILE] followed by NAME = VALUE lines", why);
    }
    name = plain_text_trim(name);
    for (size_t i = 0; i < NAME_COUNT; i++) {
        if (bytes_equal_nocase(name, names[i])) {
            return refuse(take_value(all, i, plain_text_trim(line)), why);
        }
    }
    return check_unknown(&all->items[all->count - 1], name, why);
}

int access_keys_parse(struct bytes text,
                      const char *profile,
                      struct auth_accounts *ret,
                      struct why *why)
{
    bool wanted = true;
    struct bytes line;

    for (unsigned number = 1; bytes_split(&text, '\n', &line); number++) {
        line = plain_text_trim(line);
        if (profile != NULL && line.len > 1 && line.data[0] == '[') {
            wanted = bytes_equal_text(bytes_of(line.data + 1, line.len - 2),
                                      profile);
        }
        if (wanted && line.len > 0 && line.data[0] != '#' &&
            line.data[0] != ';' && take_line(ret, line, number, why) != 0) {
            return why_wrap(why, RC_MALFORMED, "line %u", number);
        }
    }
    for (size_t i = 0; i < ret->count; i++) {
        const struct auth_account *a = &ret->items[i];

        if (a->id == NULL || a->secret.len == 0 ||
            a->secret.len > SIGV4_SECRET_BYTES_MAX) {
            return why_set(why,
                           RC_MALFORMED,
                           "[%.100s] needs aws_access_key_id, and "
                           "aws_secret_access_key of up to %d characters",
                           a->profile,
                           SIGV4_SECRET_BYTES_MAX);
        }
    }
    return 0;
}
