/* SPDX-License-Identifier: Apache-2.0 */
/* Unmasking also collects the top bits of the bytes, so ASCII text needs no
 * pass of its own to prove that it is UTF-8. */
#include "proto/ws/ws_whole.h"

#include "base/text.h"
#include "proto/ws/ws_frame.h"

#include <endian.h>

#define FINAL_BIT 0x80
#define MASK_BIT 0x80
#define MASK_LEN 4

/* The compiler maps this to SSE2 or NEON, or else to plain words. */
typedef uint32_t block __attribute__((vector_size(16)));

/* The length of the header without its mask; 0: the header is incomplete, or
 * its length is not in the shortest form, as RFC 6455, 5.2 requires. */
static size_t read_length(struct bytes in, uint64_t *ret)
{
    uint64_t len = in.data[1] & 0x7f;
    size_t header = len < 126 ? 2 : len == 126 ? 4 : 10;

    if (in.len < header) {
        return 0;
    }
    if (header == 4) {
        len = (uint64_t)in.data[2] << 8 | in.data[3];
    } else if (header == 10) {
        memcpy(&len, in.data + 2, sizeof(len));
        len = be64toh(len);
    }
    *ret = len;
    return len <= in.len && ws_frame_header_len((size_t)len) == header ? header
                                                                       : 0;
}

static inline block unmask_block(const uint8_t *from, block mask, uint8_t *to)
{
    block bytes;

    memcpy(&bytes, from, sizeof(bytes));
    bytes ^= mask;
    memcpy(to, &bytes, sizeof(bytes));
    return bytes;
}

/* Returns whether the result is ASCII. */
static bool unmask(const uint8_t key[MASK_LEN], struct bytes from, uint8_t *to)
{
    block seen = {0};
    block mask;
    uint32_t word;
    uint32_t bits;
    size_t at = 0;

    memcpy(&word, key, MASK_LEN);
    mask = (block){word, word, word, word};
    for (; at + 2 * sizeof(block) <= from.len; at += 2 * sizeof(block)) {
        size_t second = at + sizeof(block);

        seen |= unmask_block(from.data + at, mask, to + at);
        seen |= unmask_block(from.data + second, mask, to + second);
    }
    bits = seen[0] | seen[1] | seen[2] | seen[3];
    for (; at + MASK_LEN <= from.len; at += MASK_LEN) {
        uint32_t four;

        memcpy(&four, from.data + at, MASK_LEN);
        four ^= word;
        memcpy(to + at, &four, MASK_LEN);
        bits |= four;
    }
    for (; at < from.len; at++) {
        to[at] = from.data[at] ^ key[at % MASK_LEN];
        bits |= to[at];
    }
    return (bits & 0x80808080) == 0;
}

bool ws_whole_take(struct bytes *in,
                   size_t bytes_max,
                   struct buffer *room,
                   struct ws_whole *ret)
{
    size_t mask_len = room != NULL ? MASK_LEN : 0;
    bool ascii = false;
    uint64_t len = 0;
    size_t header;
    size_t end;

    if (in->len < 2 || ((in->data[1] & MASK_BIT) != 0) != (room != NULL)) {
        return false;
    }
    ret->text = in->data[0] == (FINAL_BIT | WS_FRAME_TEXT);
    if (!ret->text && in->data[0] != (FINAL_BIT | WS_FRAME_BINARY)) {
        return false;
    }
    header = read_length(*in, &len);
    end = header + mask_len + (size_t)len;
    if (header == 0 || len > bytes_max || end > in->len) {
        return false;
    }
    ret->message = bytes_of(in->data + header + mask_len, (size_t)len);
    if (room != NULL) {
        uint8_t *to = buffer_reserve(room, ret->message.len);

        if (to == NULL) {
            return false;
        }
        ascii = unmask(in->data + header, ret->message, to);
        ret->message.data = to;
    }
    if (ret->text && !ascii && !text_utf8_valid(ret->message)) {
        return false;
    }
    *in = bytes_of(in->data + end, in->len - end);
    return true;
}
