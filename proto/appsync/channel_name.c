/* SPDX-License-Identifier: Apache-2.0 */
/* A name is judged in place and copied only once it is known to be good: the
 * canonical form is the text between the optional slashes with one in front. */
#include "proto/appsync/channel_name.h"

#include "base/byte_block.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/inlining.h"
#include "base/rc.h"

static inline byte_block segment_bytes(byte_block b)
{
    return byte_block_within(b | 0x20, 'a', 'z') |
           byte_block_within(b, '0', '9') | (byte_block)(b == '-');
}

/* Whether `path` is 1 to 5 good segments with single slashes between them. */
static bool is_path(struct bytes path, size_t *ret_namespace_len)
{
    size_t at = 0;

    for (size_t count = 0; count < CHANNEL_NAME_SEGMENTS_MAX; count++) {
        size_t begin = at;

        at = byte_block_skip(path, at, segment_bytes);
        if (at == begin || at - begin > CHANNEL_NAME_SEGMENT_BYTES_MAX ||
            path.data[begin] == '-' || path.data[at - 1] == '-') {
            return false;
        }
        if (count == 0) {
            *ret_namespace_len = at;
        }
        if (at == path.len || path.data[at] != '/') {
            return at == path.len;
        }
        at++;
    }
    return false;
}

static void fill(struct channel_name *name,
                 struct bytes path,
                 size_t namespace_len,
                 bool wildcard)
{
    size_t len = 1 + path.len;

    check(len + 2 <= CHANNEL_NAME_BYTES_MAX);
    name->text[0] = '/';
    if (path.len > 0) {
        memcpy(name->text + 1, path.data, path.len);
    }
    if (wildcard) {
        if (path.len > 0) {
            name->text[len++] = '/';
        }
        name->text[len++] = '*';
    }
    name->len = (uint16_t)len;
    name->namespace_len = (uint8_t)namespace_len;
    name->wildcard = wildcard;
}

/* Drop the byte `edge` at the front of `text`, if it is there. */
static void drop_front(struct bytes *text, uint8_t edge)
{
    if (text->len > 0 && text->data[0] == edge) {
        *text = bytes_from(*text, 1);
    }
}

/* Drop the bytes of `tail` at the end of `text`; whether they were there. */
static inline bool drop_back(struct bytes *text, const char *tail)
{
    struct bytes end = bytes_text(tail);

    if (text->len < end.len ||
        !bytes_equal(bytes_from(*text, text->len - end.len), end)) {
        return false;
    }
    text->len -= end.len;
    return true;
}

static int parse(struct bytes path, bool wildcard, struct channel_name *ret)
{
    size_t namespace_len = 0;

    drop_front(&path, '/');
    if (!is_path(path, &namespace_len)) {
        return RC_MALFORMED;
    }
    fill(ret, path, namespace_len, wildcard);
    return RC_OK;
}

INLINE_CALLS int channel_name_parse(struct bytes text, struct channel_name *ret)
{
    (void)drop_back(&text, "/");
    return parse(text, false, ret);
}

int channel_name_parse_pattern(struct bytes text, struct channel_name *ret)
{
    if (drop_back(&text, "/*")) {
        return parse(text, true, ret);
    }
    return channel_name_parse(text, ret);
}

int channel_name_parse_grant(struct bytes text, struct channel_name *ret)
{
    if (bytes_equal_text(text, "/*") || bytes_equal_text(text, "*")) {
        fill(ret, bytes_of(NULL, 0), 0, true);
        return RC_OK;
    }
    return channel_name_parse_pattern(text, ret);
}

struct bytes channel_name_view(const struct channel_name *name)
{
    return bytes_of(name->text, name->len);
}

struct bytes channel_name_namespace(const struct channel_name *name)
{
    return bytes_of(name->text + 1, name->namespace_len);
}

struct bytes channel_name_prefix(const struct channel_name *name)
{
    return bytes_of(name->text, name->len - (name->wildcard ? 1u : 0u));
}

bool channel_name_covers(struct bytes pattern, struct bytes name)
{
    return pattern.data[pattern.len - 1] == '*'
               ? bytes_starts_with(name,
                                   bytes_of(pattern.data, pattern.len - 1))
               : bytes_equal(pattern, name);
}

bool channel_name_scope(struct channel_name *name, const char *api)
{
    size_t path_len = name->len - (name->wildcard ? 2u : 0u);

    if (api[0] == '\0') {
        return true;
    }
    if (path_len + CHANNEL_NAME_SCOPE_LEN + 2 > CHANNEL_NAME_BYTES_MAX) {
        return false;
    }
    memmove(name->text + 1 + CHANNEL_NAME_SCOPE_LEN,
            name->text + 1,
            name->len - 1u);
    memcpy(name->text + 1, api, API_ID_LEN);
    name->text[CHANNEL_NAME_SCOPE_LEN] = '.';
    name->len += CHANNEL_NAME_SCOPE_LEN;
    name->namespace_len += CHANNEL_NAME_SCOPE_LEN;
    return true;
}

struct bytes channel_name_api(struct bytes name_space)
{
    bool scoped =
        name_space.len > API_ID_LEN && name_space.data[API_ID_LEN] == '.';

    return bytes_of(name_space.data, scoped ? API_ID_LEN : 0);
}

struct bytes channel_name_without_api(struct bytes name_space)
{
    bool scoped = channel_name_api(name_space).len > 0;

    return bytes_from(name_space, scoped ? CHANNEL_NAME_SCOPE_LEN : 0);
}

const struct channel_name *channel_name_unscoped(
    const struct channel_name *name, struct channel_name *room)
{
    if (channel_name_api(channel_name_namespace(name)).len == 0) {
        return name;
    }
    channel_name_of(bytes_from(channel_name_view(name), CHANNEL_NAME_SCOPE_LEN),
                    room);
    room->text[0] = '/'; /* in the place of the dot */
    return room;
}

void channel_name_print(struct bytes channel, struct buffer *out)
{
    if (channel.len > 0 && channel_name_api(bytes_from(channel, 1)).len > 0) {
        buffer_u8(out, '/');
        channel = bytes_from(channel, 1 + CHANNEL_NAME_SCOPE_LEN);
    }
    buffer_append(out, channel);
}

void channel_name_of(struct bytes text, struct channel_name *ret)
{
    bool wildcard = drop_back(&text, "/*") || drop_back(&text, "/");

    fill(ret, bytes_from(text, 1), event_namespace(text).len, wildcard);
}
