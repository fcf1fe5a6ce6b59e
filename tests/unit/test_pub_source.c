/* SPDX-License-Identifier: Apache-2.0 */
/* src/cli/command/pub_source: events in their order, and an end that says why.
 */
#include "src/cli/command/pub_source.h"

#include "tests/lib/tap.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static uv_loop_t loop;
static struct pub_source source;
static char taken[256]; /* events, each with a ';' */

static void take(void *context)
{
    struct bytes event;

    (void)context;
    while (pub_source_next(&source, &event)) {
        size_t len = strlen(taken);

        snprintf(taken + len,
                 sizeof(taken) - len,
                 "%.*s;",
                 (int)(event.len < 20 ? event.len : 20),
                 (const char *)event.data);
    }
}

/* Have all events of an input. */
static void read_all(int fd)
{
    taken[0] = '\0';
    tap_check(fd >= 0);
    tap_equal(uv_loop_init(&loop), 0);
    pub_source_lines(&source, &loop, fd, take, NULL);
    take(NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    tap_equal(uv_loop_close(&loop), 0);
    close(fd);
    tap_check(source.ended);
}

/* An open file of a text, and behind it so many letters. */
static int file_of(const char *text, size_t letters)
{
    char path[512];
    FILE *file;

    snprintf(path, sizeof(path), "%s/input", tap_temp_dir());
    file = fopen(path, "w");
    tap_check(file != NULL);
    fputs(text, file);
    while (letters-- > 0) {
        fputc('x', file);
    }
    fclose(file);
    return open(path, O_RDONLY);
}

TAP_CASE(pub_source_gives_the_words_in_their_order)
{
    static const char *const words[] = {"1", "", "3"};

    taken[0] = '\0';
    pub_source_words(&source, words, 3);
    tap_check(!source.ended);
    take(NULL);
    tap_equal_text(bytes_text(taken), "1;;3;");
    tap_check(source.ended);
    tap_check(!source.failed);
}

TAP_CASE(pub_source_gives_nothing_once_no_more_is_wanted)
{
    static const char *const words[] = {"1", "2"};
    struct bytes event;

    pub_source_words(&source, words, 2);
    tap_check(pub_source_next(&source, &event));
    pub_source_end(&source);
    tap_check(!pub_source_next(&source, &event));
    tap_check(source.ended);
}

TAP_CASE(pub_source_gives_lines_but_no_blank_ones)
{
    read_all(file_of("1\n\n \t\n2\n3", 0));
    tap_equal_text(bytes_text(taken), "1;2;3;");
    tap_check(!source.failed);
}

TAP_CASE(pub_source_ends_at_a_line_that_is_too_long)
{
    read_all(file_of("1\n\n2\n", PUB_SOURCE_LINE_BYTES_MAX));
    tap_check(!source.failed);

    read_all(file_of("1\n\n2\n", PUB_SOURCE_LINE_BYTES_MAX + 1));
    tap_equal_text(bytes_text(taken), "1;2;");
    tap_check(source.failed);
    tap_equal(source.line, 4);
}

TAP_CASE(pub_source_ends_at_an_input_that_cannot_be_read)
{
    read_all(open("/", O_RDONLY));
    tap_check(source.failed);
}

TAP_CASE(pub_source_reads_lines_as_windows_saves_them)
{
    read_all(file_of("\xef\xbb\xbf[1]\r\n\r\n2 \r\n\r\n", 0));
    tap_equal_text(bytes_text(taken), "[1];2;");
    tap_check(!source.failed);
}

TAP_CASE(pub_source_ends_at_utf16)
{
    static const char text[] = "\xff\xfex\0\n\0";
    int ends[2];

    tap_equal(pipe(ends), 0);
    tap_equal(write(ends[1], text, sizeof(text) - 1), sizeof(text) - 1);
    close(ends[1]);
    read_all(ends[0]);
    tap_equal_text(bytes_text(taken), "");
    tap_check(source.failed);
    tap_equal(source.line, 1);
}

TAP_MAIN()
