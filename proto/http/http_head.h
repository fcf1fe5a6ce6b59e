/* SPDX-License-Identifier: Apache-2.0 */
/* The head of one HTTP message: its raw bytes, and where llhttp found each
 * field in them. Shared by http_request and http_response.
 *
 * Fields are kept as offsets, so that nothing is allocated for one and the
 * buffer may move while the head still arrives. */
#ifndef PROTO_HTTP_HTTP_HEAD_H
#define PROTO_HTTP_HTTP_HEAD_H

#include "base/buffer.h"
#include "base/bytes.h"

#include <llhttp.h>

#define HTTP_HEAD_FIELDS_MAX 64
#define HTTP_HEAD_SLOTS 64

struct http_head_field {
    uint32_t name;
    uint32_t name_end;
    uint32_t value;
    uint32_t value_end;
};

struct http_head {
    struct buffer raw;   /* what has been kept so far */
    const uint8_t *feed; /* what llhttp is reading; it stands after `raw` */
    uint64_t present;    /* a bit for each slot that has a field */
    uint32_t field_count;
    bool naming;  /* the last field's name may go on */
    bool valuing; /* the last field's value may go on */
    bool ended;   /* further fields are trailers, and are dropped */
    bool crowded; /* there are more fields than HTTP_HEAD_FIELDS_MAX */
    struct http_head_field fields[HTTP_HEAD_FIELDS_MAX];
    uint8_t first[HTTP_HEAD_SLOTS];     /* the first field of a present slot */
    uint8_t next[HTTP_HEAD_FIELDS_MAX]; /* in its slot, or `field_count` */
};

/* Leaves `fields` as they are: only the first `field_count` mean anything. */
void http_head_init(struct http_head *h, size_t bytes_max);
void http_head_done(struct http_head *h);
void http_head_clear(struct http_head *h); /* for the next message */

/* Run a parser whose `data` is a head, and shorten `part` to what it has read.
 * Until the head ends, that is kept, and is at most what the head has room for.
 */
llhttp_errno_t http_head_execute(llhttp_t *parser, struct bytes *part);

/* Read a whole head at once, without llhttp, into one that is empty. Its fields
 * begin at `offset` of `in`. Only the plainest spelling is read: names of
 * letters, digits, '-' and '_', values of visible ASCII and spaces, and CR LF.
 * False: the head is incomplete, too long or spelled otherwise, and `h` is
 * still empty. */
bool http_head_scan(struct http_head *h, struct bytes in, size_t offset);

/* Where a byte that llhttp points at will stand once it is kept. */
uint32_t http_head_offset(const struct http_head *h, const char *at);

/* Callbacks for such a parser. The last one pauses it, at the end of the head
 * and of the message. */
int http_head_on_name(llhttp_t *parser, const char *at, size_t len);
int http_head_on_value(llhttp_t *parser, const char *at, size_t len);
int http_head_on_value_end(llhttp_t *parser);
int http_head_on_end(llhttp_t *parser);

/* The value of a field by its number, trimmed, and its name as it was sent.
 * Both are views into what was kept, and hold until more is. */
struct bytes http_head_at(const struct http_head *h,
                          size_t index,
                          struct bytes *ret_name);

/* Fields are chained by this hash of their names, which is a constant for a
 * literal. Collisions cost little, because a head has few fields. */
static inline size_t http_head_slot(struct bytes name)
{
    size_t sum = name.len;

    if (name.len > 0) {
        sum += name.data[0] | 0x20U;
        sum += (size_t)3 * (name.data[name.len - 1] | 0x20U);
    }
    return sum % HTTP_HEAD_SLOTS;
}

static inline bool http_head_may_have(const struct http_head *h,
                                      struct bytes name)
{
    return (h->present >> http_head_slot(name) & 1) != 0;
}

/* The number of the first field of that name from number `from` on, or
 * `field_count`. */
size_t http_head_search(const struct http_head *h,
                        struct bytes name,
                        size_t from);

/* The value of the next field of that name (any case), from number `*index` on.
 * `*index` moves behind it. False: there is none. */
static inline bool http_head_next(const struct http_head *h,
                                  struct bytes name,
                                  size_t *index,
                                  struct bytes *ret)
{
    size_t found;

    if (!http_head_may_have(h, name)) {
        return false;
    }
    found = http_head_search(h, name, *index);
    if (found == h->field_count) {
        return false;
    }
    *ret = http_head_at(h, found, &name);
    *index = found + 1;
    return true;
}

/* The first field of that name (any case) that has wholly come; data is NULL
 * when there is none. */
struct bytes http_head_value(const struct http_head *h, struct bytes name);

static inline struct bytes http_head_find(const struct http_head *h,
                                          const char *name)
{
    return !http_head_may_have(h, bytes_text(name))
               ? bytes_of(NULL, 0)
               : http_head_value(h, bytes_text(name));
}

/* How many fields have that name, in any case. */
size_t http_head_count(const struct http_head *h, const char *name);

/* Whether one of the comma-separated values of all fields called `name` is
 * `token`, in any case. */
bool http_head_has_token(const struct http_head *h,
                         const char *name,
                         const char *token);

/* Check bytes that frame a message (its head, chunk sizes, trailers) for what
 * two readers could take differently: a CR or LF alone, a line that begins with
 * white space, a control character other than tab. Bytes from 0x80 on pass:
 * where they may not stand, in names and the target, http_rules finds them.
 * `last` is the byte before `part`, 0 at the start, and moves with it. Returns
 * NULL or the reason to refuse. */
const char *http_head_lines(uint8_t *last, struct bytes part);

/* How many bytes at the front are visible ASCII or spaces. */
size_t http_head_plain_len(struct bytes text);

/* The value of a Content-Type without its parameters (RFC 9110, 8.3.1). */
struct bytes http_head_media_type(struct bytes content_type);

/* A parameter's or cookie's value, without the double quotes around it. */
struct bytes http_head_unquote(struct bytes value);

/* Whether the charset is ISO-8859-1 or US-ASCII. HTTP libraries also put these
 * on UTF-8, and real Latin-1 with accents is hardly ever valid UTF-8. */
bool http_head_has_default_charset(struct bytes content_type);

/* Whether the bytes are the same text in UTF-8 and in the type's charset. */
bool http_head_reads_as_utf8(struct bytes content_type, struct bytes text);

/* Whether it may be sent as a field's value, or as "name: value" (5.1, 5.5). */
bool http_head_value_valid(struct bytes value);
bool http_head_field_valid(struct bytes line);

#endif
