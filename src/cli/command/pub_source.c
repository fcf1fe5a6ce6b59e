/* SPDX-License-Identifier: Apache-2.0 */
/* Lines are counted, blank ones too: a complaint names the one that it is
 * about.
 */
#include "src/cli/command/pub_source.h"

#include "base/check.h"
#include "base/input/plain_text.h"
#include "src/cli/args/say.h"

#include <errno.h>

/* A timer fires late, and no line may wait for more than 25 ms. */
#define HOLD_MS 20

void pub_source_words(struct pub_source *s,
                      const char *const *words,
                      size_t count)
{
    *s = (struct pub_source){.words = words, .word_count = count};
}

void pub_source_lines(struct pub_source *s,
                      uv_loop_t *loop,
                      int fd,
                      void (*ready)(void *context),
                      void *context)
{
    *s = (struct pub_source){
        .timed = uv_guess_handle(fd) != UV_FILE,
        .ready = ready,
        .context = context,
    };
    if (s->timed) {
        check(uv_timer_init(loop, &s->hold) == 0);
        s->hold.data = s;
    }
    s->input =
        line_input_open(loop, fd, PUB_SOURCE_LINE_BYTES_MAX, ready, context);
}

void pub_source_mark_end(struct pub_source *s, bool holds_back)
{
    s->marks_end = true;
    s->holds_back = holds_back;
    buffer_init(&s->held, PUB_SOURCE_LINE_BYTES_MAX);
    buffer_init(&s->released, PUB_SOURCE_LINE_BYTES_MAX);
}

void pub_source_done(struct pub_source *s)
{
    buffer_done(&s->held);
    buffer_done(&s->released);
}

void pub_source_end(struct pub_source *s)
{
    if (s->timed && !s->ended) {
        uv_close((uv_handle_t *)&s->hold, NULL);
    }
    s->ended = true;
    line_input_close(s->input);
    s->input = NULL;
}

static void fail(struct pub_source *s, int rc)
{
    if (rc == RC_TOO_LARGE) {
        say_line("weir",
                 "line %llu is longer than %d bytes",
                 (unsigned long long)s->line,
                 PUB_SOURCE_LINE_BYTES_MAX);
    } else if (rc == RC_UNSUPPORTED) {
        say_line("weir",
                 "line %llu has a NUL byte, as UTF-16 does, but events must be "
                 "UTF-8; convert the input, for example with iconv",
                 (unsigned long long)s->line);
    } else {
        say_line("weir", "cannot read standard input: %s", strerror(errno));
    }
    s->failed = true;
}

static void input_ended(struct pub_source *s, bool complete)
{
    s->complete = complete && s->marks_end;
    if (!s->complete) {
        pub_source_end(s);
    }
}

static bool next_line(struct pub_source *s, struct bytes *ret)
{
    int rc;

    do {
        rc = line_input_next(s->input, ret);
        s->line += rc == 0 || rc == RC_TOO_LARGE;
        if (rc == 0 && plain_text_has_nul(*ret)) {
            rc = RC_UNSUPPORTED;
        } else if (rc == 0) {
            *ret = plain_text_trim(*ret);
        }
    } while (rc == 0 && ret->len == 0);
    if (rc == 0 || rc == RC_AGAIN) {
        return rc == 0;
    }
    if (rc != RC_CLOSED) {
        fail(s, rc);
    }
    input_ended(s, rc == RC_CLOSED);
    return false;
}

static bool next_event(struct pub_source *s, struct bytes *ret)
{
    if (s->input != NULL) {
        return next_line(s, ret);
    }
    if (s->word_count == 0) {
        input_ended(s, true);
        return false;
    }
    *ret = bytes_text(*s->words++);
    s->word_count--;
    return true;
}

static void on_hold_over(uv_timer_t *timer)
{
    struct pub_source *s = timer->data;

    s->ready(s->context);
}

static bool release(struct pub_source *s, struct bytes *ret)
{
    struct buffer spare = s->released;
    bool holding = s->holding;

    s->released = s->held;
    s->held = spare;
    s->holding = false;
    buffer_clear(&s->held);
    *ret = buffer_view(&s->released);
    return holding;
}

static bool next_held(struct pub_source *s, struct bytes *ret)
{
    struct bytes ahead;
    bool paused;

    while (next_event(s, &ahead)) {
        bool released = release(s, ret);

        buffer_append(&s->held, ahead);
        s->holding = true;
        if (s->timed) {
            check(uv_timer_start(&s->hold, on_hold_over, HOLD_MS, 0) == 0);
        }
        if (released) {
            return true;
        }
    }
    paused = s->timed && !uv_is_active((uv_handle_t *)&s->hold);
    return !s->complete && (s->ended || paused) && release(s, ret);
}

bool pub_source_next(struct pub_source *s, struct bytes *ret)
{
    if (s->ended || s->complete) {
        return false;
    }
    return s->holds_back ? next_held(s, ret) : next_event(s, ret);
}

bool pub_source_last(struct pub_source *s, struct bytes *ret)
{
    if (s->ended || !s->complete) {
        return false;
    }
    pub_source_end(s);
    if (release(s, ret)) {
        return true;
    }
    *ret = bytes_text("null");
    return !s->failed;
}
