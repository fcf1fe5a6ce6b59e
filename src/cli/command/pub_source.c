/* SPDX-License-Identifier: Apache-2.0 */
/* Lines are counted, blank ones too: a complaint names the one that it is
 * about.
 */
#include "src/cli/command/pub_source.h"

#include "base/input/plain_text.h"
#include "src/cli/args/say.h"

#include <errno.h>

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
    *s = (struct pub_source){0};
    s->input =
        line_input_open(loop, fd, PUB_SOURCE_LINE_BYTES_MAX, ready, context);
}

void pub_source_end(struct pub_source *s)
{
    s->ended = true;
    line_input_close(s->input);
    s->input = NULL;
}

static void fail(struct pub_source *s, int rc, const struct bytes *line)
{
    if (rc == RC_TOO_LARGE) {
        say_line("weir",
                 "line %llu is longer than %d bytes",
                 (unsigned long long)s->line,
                 PUB_SOURCE_LINE_BYTES_MAX);
    } else if (rc == RC_UNSUPPORTED) {
        say_line(
            "weir",
            "line %llu is %s, but events must be UTF-8; convert the input, "
            "for example with iconv",
            (unsigned long long)s->line,
            plain_text_encoding(*line));
    } else {
        say_line("weir", "cannot read standard input: %s", strerror(errno));
    }
    s->failed = true;
}

static bool next_line(struct pub_source *s, struct bytes *ret)
{
    int rc;

    do {
        rc = line_input_next(s->input, ret);
        s->line += rc == 0 || rc == RC_TOO_LARGE;
        if (rc == 0 && plain_text_encoding(*ret) != NULL) {
            rc = RC_UNSUPPORTED;
        } else if (rc == 0) {
            *ret = plain_text_trim(*ret);
        }
    } while (rc == 0 && ret->len == 0);
    if (rc == 0 || rc == RC_AGAIN) {
        return rc == 0;
    }
    if (rc != RC_CLOSED) {
        fail(s, rc, ret);
    }
    pub_source_end(s);
    return false;
}

bool pub_source_next(struct pub_source *s, struct bytes *ret)
{
    if (s->ended) {
        return false;
    }
    if (s->input != NULL) {
        return next_line(s, ret);
    }
    if (s->word_count == 0) {
        s->ended = true;
        return false;
    }
    *ret = bytes_text(*s->words++);
    s->word_count--;
    return true;
}
