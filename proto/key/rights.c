/* SPDX-License-Identifier: Apache-2.0 */
/* Each is u8 right, blob pattern. Two patterns have no channel in common, or
 * one covers the other. */
#include "proto/key/rights.h"

#include "base/cleanup.h"
#include "base/inlining.h"
#include "base/larger.h"

static const char *const names[] = {"publish",
                                    "subscribe",
                                    "history",
                                    "presence",
                                    "erase",
                                    "recheck",
                                    "connect",
                                    "admin",
                                    "monitor",
                                    "identify",
                                    "none"};

const char *rights_name(enum right right)
{
    return names[right];
}

bool rights_parse(struct bytes name, enum right *ret)
{
    for (enum right right = 0; right < RIGHT_ANY; right++) {
        if (bytes_equal_text(name, names[right])) {
            *ret = right;
            return true;
        }
    }
    return false;
}

static void add(struct buffer *rights, enum right right, struct bytes pattern)
{
    buffer_u8(rights, (uint8_t)right);
    buffer_blob(rights, pattern);
}

void rights_add(struct buffer *rights,
                enum right right,
                const struct channel_name *pattern)
{
    add(rights, right, channel_name_view(pattern));
}

bool rights_next(struct bytes *rights,
                 enum right *ret_right,
                 struct bytes *ret_pattern)
{
    uint8_t right;

    if (!bytes_take_u8(rights, &right)) {
        return false;
    }
    *ret_right = right;
    return bytes_take_blob(rights, ret_pattern);
}

void rights_copy(struct buffer *rights,
                 enum right right,
                 const struct buffer *others)
{
    struct bytes rest = buffer_view(others);
    struct bytes pattern;
    enum right other;

    while (rights_next(&rest, &other, &pattern)) {
        add(rights, right, pattern);
    }
    rights->overflowed |= others->overflowed;
}

INLINE_CALLS size_t rights_cover(struct bytes rights,
                                 enum right right,
                                 const struct channel_name *name)
{
    struct bytes pattern;
    size_t longest = 0;
    enum right found;

    while (rights_next(&rights, &found, &pattern)) {
        if (found == right &&
            channel_name_covers(pattern, channel_name_view(name))) {
            longest = larger(longest, pattern.len);
        }
    }
    return longest;
}

void rights_narrow(struct buffer *rights, struct bytes bounds)
{
    CLEANUP(buffer_done) struct buffer before = *rights;
    struct bytes rest = buffer_view(&before);
    struct bytes pattern;
    enum right right;

    buffer_init(rights, before.cap);
    while (rights_next(&rest, &right, &pattern)) {
        struct bytes others = bounds;
        struct bytes bound;
        enum right other;

        while (rights_next(&others, &other, &bound)) {
            if (other == right && channel_name_covers(bound, pattern)) {
                add(rights, right, pattern);
            } else if (other == right && channel_name_covers(pattern, bound)) {
                add(rights, right, bound);
            }
        }
    }
}
