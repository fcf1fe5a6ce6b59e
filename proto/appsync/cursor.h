/* SPDX-License-Identifier: Apache-2.0 */
/* A cursor: a reader's place as opaque text, valid on every node. It is a
 * version vector (base/event/vector.h): of each origin, up to where its events
 * have been seen. Not bound to a channel: a cursor got on one may be used on
 * another, and one stream of several channels needs but one.
 *
 *     base64url, without padding, of
 *         u8   version, 1
 *         for each origin, ascending:  u64 origin, u64 sequence
 *         u32  checksum of all before it
 *
 * Integers are little-endian. */
#ifndef PROTO_APPSYNC_CURSOR_H
#define PROTO_APPSYNC_CURSOR_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/rc.h"

#define CURSOR_BYTES_MAX (1 + 16 * VECTOR_ORIGINS_MAX + 4)
#define CURSOR_TEXT_MAX ((CURSOR_BYTES_MAX * 4 + 2) / 3)

/* Append the text, of at most CURSOR_TEXT_MAX characters that need no escapes
 * in JSON or a URL. */
void cursor_print(const struct vector *v, struct buffer *out);

/* RC_MALFORMED: not such a text, or a character of it was changed.
 * RC_UNSUPPORTED: whole, but of a later version. */
int cursor_parse(struct bytes text, struct vector *ret);

/* A cursor of partitions alone may also have *checks*, in entries with origins
 * from this one on (src/node/scope/scope_check.h). Releases before 0.16.0 take
 * them for partitions of another source, and ignore them. */
#define CURSOR_CHECKS (EVENT_ORIGIN_MAX - 255)

/* Within a snapshot of values, a cursor has a second vector behind the first
 * (src/node/fanout/replay_latest.h). Its origins have this bit. */
#define CURSOR_SNAPSHOT (EVENT_ORIGIN_MAX + 1)

/* How many entries belong to the first vector. */
static inline size_t cursor_first_count(const struct vector *cursor)
{
    size_t count = cursor->count;

    while (count > 0 && cursor->entries[count - 1].origin >= CURSOR_SNAPSHOT) {
        count--;
    }
    return count;
}

/* Turn a vector into a cursor that has it as its second, and no first. */
void cursor_make_second(struct vector *v);

/* Remove the second vector. With `merge`, the first then covers it too. */
void cursor_flatten(struct vector *cursor, bool merge);

/* A cursor of values may end with *marks* (src/node/fanout/replay_ended.h):
 * entries whose origins have this bit. Releases before 0.18.0 refuse them.
 * Without the bit, an origin names a process or is one of these two. */
#define CURSOR_MARK (2 * CURSOR_SNAPSHOT)
#define CURSOR_MARK_INCOMPLETE 0
#define CURSOR_MARK_TIME 1
#define CURSOR_MARKS_MAX 40

struct cursor_marks {
    size_t count;
    struct vector_entry entries[CURSOR_MARKS_MAX];
};

/* As cursor_parse(), which leaves out the marks. */
int cursor_parse_marked(struct bytes text,
                        struct vector *ret,
                        struct cursor_marks *ret_marks);

/* A `stamp` of 0 removes the mark. One without room replaces the oldest. */
void cursor_marks_set(struct cursor_marks *marks,
                      uint64_t origin,
                      uint64_t stamp);

/* Replace the cursor's marks, as far as it has room. It is then only fit for
 * cursor_print(). */
void cursor_marks_add(const struct cursor_marks *marks, struct vector *cursor);

#endif
