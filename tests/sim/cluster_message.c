/* SPDX-License-Identifier: Apache-2.0 */
/* One pass from quote to quote. */
#include "tests/sim/cluster_message.h"

#include "base/check.h"

static const struct {
    struct bytes name;
    size_t offset;
} members[] = {
    {BYTES_LITERAL("type"), offsetof(struct message, type)},
    {BYTES_LITERAL("id"), offsetof(struct message, id)},
    {BYTES_LITERAL("event"), offsetof(struct message, event)},
    {BYTES_LITERAL("cursor"), offsetof(struct message, cursor)},
    {BYTES_LITERAL("channel"), offsetof(struct message, channel)},
    {BYTES_LITERAL("next"), offsetof(struct message, next)},
    {BYTES_LITERAL("previous"), offsetof(struct message, previous)},
    {BYTES_LITERAL("errorType"), offsetof(struct message, error_type)},
    {BYTES_LITERAL("message"), offsetof(struct message, sentence)},
    {BYTES_LITERAL("reason"), offsetof(struct message, gap.reason)},
    {BYTES_LITERAL("from"), offsetof(struct message, gap.from)},
    {BYTES_LITERAL("to"), offsetof(struct message, gap.to)},
    {BYTES_LITERAL("missed"), offsetof(struct message, gap.missed)},
};

static void keep(struct message *m, struct bytes name, struct bytes value)
{
    if (bytes_equal_text(name, "identifier")) {
        check(m->identifier_count < CLIENT_MSG_EVENTS_MAX);
        m->identifiers[m->identifier_count++] = value;
        return;
    }
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (bytes_equal(members[i].name, name)) {
            memcpy((char *)m + members[i].offset, &value, sizeof(value));
            return;
        }
    }
}

/* The length of the event at the start of `text`, or 0 unless it is an object.
 * No such event has a brace inside. */
static size_t object_len(struct bytes text)
{
    struct bytes inside;

    if (!bytes_starts_with(text, bytes_text(CHECK_OBJECT)) &&
        !bytes_starts_with(text, bytes_text(CHECK_OBJECT_ESCAPED))) {
        return 0;
    }
    check(bytes_split(&text, '}', &inside));
    return inside.len + 1;
}

/* Behind a name: a string, a number or an event; of anything else nothing. */
static struct bytes take_value(struct bytes *rest)
{
    struct bytes value;

    check(rest->len > 1 && rest->data[0] == ':');
    if (rest->data[1] == '"') {
        *rest = bytes_from(*rest, 2);
        check(message_split_item(rest, '"', &value));
        return value;
    }
    *rest = bytes_from(*rest, 1);
    if (object_len(*rest) > 0) {
        check(bytes_take(rest, object_len(*rest), &value));
        return value;
    }
    value = bytes_of(rest->data, 0);
    while (value.len < rest->len && value.data[value.len] >= '0' &&
           value.data[value.len] <= '9') {
        value.len++;
    }
    return value;
}

void message_read(struct bytes text, struct message *ret)
{
    struct bytes name;

    *ret = (struct message){.text = text};
    while (bytes_split(&text, '"', &name) && bytes_split(&text, '"', &name)) {
        keep(ret, name, take_value(&text));
    }
}

bool message_split(struct bytes *rest, const char *end, struct bytes *ret)
{
    const uint8_t *at =
        rest->len == 0 ? NULL : memmem(rest->data, rest->len, end, strlen(end));

    if (at == NULL) {
        return false;
    }
    *ret = bytes_of(rest->data, (size_t)(at - rest->data));
    *rest = bytes_from(*rest, ret->len + strlen(end));
    return true;
}

bool message_split_item(struct bytes *rest, char end, struct bytes *ret)
{
    for (size_t i = 0; i < rest->len; i++) {
        if (rest->data[i] == end) {
            *ret = bytes_of(rest->data, i);
            *rest = bytes_from(*rest, i + 1);
            return true;
        }
        if (rest->data[i] == '{' && object_len(bytes_from(*rest, i)) > 0) {
            i += object_len(bytes_from(*rest, i)) - 1;
        }
    }
    return false;
}
