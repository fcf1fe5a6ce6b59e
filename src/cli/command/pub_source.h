/* SPDX-License-Identifier: Apache-2.0 */
/* The events of `weir pub`: words of its command line, or else the lines of its
 * standard input as they come, without those that are blank. */
#ifndef CLI_COMMAND_PUB_SOURCE_H
#define CLI_COMMAND_PUB_SOURCE_H

#include "base/buffer.h"
#include "src/cli/command/line_input.h"

/* A line may be far over what a server takes: the refusal is its to say. */
#define PUB_SOURCE_LINE_BYTES_MAX (1024 * 1024)

struct pub_source {
    bool ended;  /* no event comes any more */
    bool failed; /* for a reason that was told */
    /* private */
    const char *const *words;
    size_t word_count;
    struct line_input *input; /* NULL: they are words */
    uint64_t line;
    bool marks_end;
    bool holds_back; /* each event waits for the next, or for the end */
    bool complete;   /* all input is read; pub_source_last() is still due */
    bool holding;
    struct buffer held;
    struct buffer released;
    bool timed;      /* the input can pause, so `hold` exists */
    uv_timer_t hold; /* runs while the held line may wait */
    void (*ready)(void *context);
    void *context;
};

/* Begin with words, which are borrowed. */
void pub_source_words(struct pub_source *s,
                      const char *const *words,
                      size_t count);

/* Begin with the lines of `fd`. `ready` is called when one may have come since
 * pub_source_next() had none. */
void pub_source_lines(struct pub_source *s,
                      uv_loop_t *loop,
                      int fd,
                      void (*ready)(void *context),
                      void *context);

/* One event, borrowed until the next call. False: there is none now, or, when
 * `ended`, none any more. */
bool pub_source_next(struct pub_source *s, struct bytes *ret);

/* Call before the first event if complete input is to end the stream. The
 * source then ends with pub_source_last(). With `holds_back`, it keeps the last
 * event for that call, unless the input pauses after it. */
void pub_source_mark_end(struct pub_source *s, bool holds_back);

/* Once the input is complete: the event that carries the mark, which is `null`
 * if none was held back. After a failure, the caller must omit the mark, so
 * there is no `null`. Ends the source. */
bool pub_source_last(struct pub_source *s, struct bytes *ret);

/* No more are wanted. Also when it ended before. */
void pub_source_end(struct pub_source *s);

/* Frees the events that it held back. */
void pub_source_done(struct pub_source *s);

#endif
