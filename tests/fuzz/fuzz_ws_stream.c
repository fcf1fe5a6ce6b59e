/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as frames; the first byte picks the role, deflate, the size of the
 * pieces and when to stop. Whole, in pieces and with stops, the same messages
 * come out and the stream ends the same way.
 *
 * The reference is a run that gets one byte at a time. No frame is ever
 * complete there, so wslay reads all of them and ws_whole none. */
#include "proto/ws/ws_stream.h"

#include "base/check.h"
#include "base/text.h"
#include "proto/ws/ws_frame.h"

#define MESSAGE_BYTES_MAX 5000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

struct run {
    struct ws_stream stream;
    struct buffer seen;
    bool stops; /* after each message */
};

static bool on_message(void *context,
                       enum ws_stream_kind kind,
                       struct bytes message)
{
    struct run *run = context;

    check(message.len <= MESSAGE_BYTES_MAX);
    check(kind != WS_STREAM_TEXT || text_utf8_valid(message));
    buffer_u8(&run->seen, (uint8_t)kind);
    buffer_u32(&run->seen, (uint32_t)message.len);
    buffer_append(&run->seen, message);
    return !run->stops;
}

static void run_stream(struct run *run,
                       uint8_t options,
                       struct bytes in,
                       size_t piece)
{
    enum ws_stream_role role =
        (options & 1) != 0 ? WS_STREAM_CLIENT : WS_STREAM_SERVER;
    struct ws_stream_pool *pool =
        ws_stream_pool_new(role, MESSAGE_BYTES_MAX, 1);
    struct buffer out;

    buffer_init(&run->seen, 1 << 26);
    buffer_init(&out, 1 << 24);
    ws_stream_init(&run->stream, (options & 2) != 0);
    while (in.len > 0 && !run->stream.closed) {
        size_t n = in.len < piece ? in.len : piece;
        size_t consumed = ws_stream_receive(
            &run->stream, pool, bytes_of(in.data, n), &out, on_message, run);

        check(consumed > 0);
        check(consumed == n || run->stops || run->stream.closed);
        in = bytes_from(in, consumed);
    }
    check(!run->stream.closed || run->stream.close_sent);
    check(!run->stream.closed || run->stream.busy == NULL);
    check(!run->stream.closed || out.len >= 2);
    ws_stream_done(&run->stream, pool);
    ws_stream_pool_free(pool);
    buffer_done(&out);
}

static void compare(const struct run *a, const struct run *b)
{
    check(bytes_equal(buffer_view(&a->seen), buffer_view(&b->seen)));
    check(a->stream.closed == b->stream.closed);
    check(a->stream.close_code == b->stream.close_code);
}

static void compare_with_wslay(uint8_t options, struct bytes in)
{
    const size_t pieces[] = {SIZE_MAX, 2 + (options >> 2), 64};
    struct run wslay = {.stops = false};

    run_stream(&wslay, options, in, 1);
    for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
        struct run run = {.stops = pieces[i] == 64};

        run_stream(&run, options, in, pieces[i]);
        compare(&wslay, &run);
        buffer_done(&run.seen);
    }
    buffer_done(&wslay.seen);
}

/* Mutation seldom keeps lengths and masks right, so the input is also read as
 * records of a frame's first byte, a length and a payload. */
static void frame_records(struct bytes in, uint64_t *mask, struct buffer *out)
{
    uint8_t first;
    uint8_t len;

    while (bytes_take_u8(&in, &first) && bytes_take_u8(&in, &len)) {
        size_t begin = out->len;
        struct bytes payload;

        check(bytes_take(&in, len < in.len ? len : in.len, &payload));
        ws_frame_append(out, WS_FRAME_TEXT, payload, mask);
        check(!out->overflowed);
        out->data[begin] = first;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes in = bytes_of(data, len);
    uint64_t mask = UINT64_C(0x9e3779b97f4a7c15);
    struct buffer frames;
    uint8_t options = 0;

    if (!bytes_take_u8(&in, &options)) {
        return 0;
    }
    compare_with_wslay(options, in);
    buffer_init(&frames, 4 * len);
    frame_records(in, (options & 1) != 0 ? NULL : &mask, &frames);
    compare_with_wslay(options, buffer_view(&frames));
    buffer_done(&frames);
    return 0;
}
