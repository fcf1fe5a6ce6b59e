/* SPDX-License-Identifier: Apache-2.0 */
/* Read here and in place: a library would leave copies of the secrets about. */
#include "src/settings/access_keys.h"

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

static const char *take_apis(struct bytes value, struct texts *ret)
{
    struct bytes name;

    texts_give(ret);
    while (bytes_split(&value, ',', &name)) {
        texts_add(ret, bytes_trim(name));
    }
    return NULL;
}

/* One that is misspelt would leave the key with every right. */
static const char *take_own(struct auth_account *a,
                            struct bytes name,
                            struct bytes value)
{
    enum right right;

    if (bytes_equal_text(name, "expires")) {
        return text_time_parse(value, &a->expires_ms) && a->expires_ms > 0
                   ? NULL
                   : "expected a time such as 2026-01-31T12:00:00Z";
    }
    if (bytes_equal_text(name, "apis")) {
        return take_apis(value, &a->apis);
    }
    if (!rights_parse(name, &right) || right == RIGHT_CONNECT) {
        return "weir_ must be followed by publish, subscribe, history, "
               "presence, admin, apis or expires";
    }
    if (right != RIGHT_ADMIN) {
        return take_patterns(value, &a->patterns[right]);
    }
    return plain_text_boolean(value, &a->admin) ? NULL
                                                : "expected true or false";
}

static const char *take_line(struct auth_accounts *all, struct bytes line)
{
    struct auth_account *a;
    struct bytes prefix;
    struct bytes name;

    if (line.data[0] == '[' && line.data[line.len - 1] == ']') {
        a = auth_rules_add_account(all);
        if (a != NULL) {
            a->profile = texts_string(bytes_of(line.data + 1, line.len - 2));
        }
        return a != NULL ? NULL : "too many profiles";
    }
    if (all->count == 0 || !bytes_contain_text(line, "=") ||
        !bytes_split(&line, '=', &name)) {
        return "expected [PROFILE] followed by NAME = VALUE lines";
    }
    a = &all->items[all->count - 1];
    name = plain_text_trim(name);
    line = plain_text_trim(line);
    if (bytes_equal_nocase(name, "aws_access_key_id")) {
        if (a->id != NULL || line.len == 0 ||
            auth_rules_account(all, line) != NULL) {
            return "empty or duplicate access key ID";
        }
        a->id = texts_string(line);
    } else if (bytes_equal_nocase(name, "aws_secret_access_key")) {
        a->secret = line;
    } else if (bytes_equal_nocase(name, "aws_session_token")) {
        a->session_token = line;
    } else if (bytes_take(&name, strlen("weir_"), &prefix) &&
               bytes_equal_nocase(prefix, "weir_")) {
        return take_own(a, name, line);
    }
    return NULL;
}

int access_keys_parse(struct bytes text,
                      struct auth_accounts *ret,
                      struct why *why)
{
    struct bytes line;

    for (unsigned number = 1; bytes_split(&text, '\n', &line); number++) {
        const char *wrong = NULL;

        line = plain_text_trim(line);
        if (line.len > 0 && line.data[0] != '#' && line.data[0] != ';') {
            wrong = text_utf8_valid(line) ? take_line(ret, line) : "not UTF-8";
        }
        if (wrong != NULL) {
            return why_set(why, RC_MALFORMED, "line %u: %s", number, wrong);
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
