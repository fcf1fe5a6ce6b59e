/* SPDX-License-Identifier: Apache-2.0 */
/* Put together in memory, so that a line leaves in one write. */
#include "src/cli/args/say.h"

#include "base/cleanup.h"
#include "base/printable.h"
#include "base/texts.h"
#include "proto/json/json.h"

#include <stdarg.h>

#define SAY_LINE_BYTES_MAX 4096

void say_line(const char *who, const char *format, ...)
{
    CLEANUP(buffer_done) struct buffer out;
    char line[SAY_LINE_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    buffer_init(&out, (strlen(who) + sizeof(line)) * PRINTABLE_FACTOR);
    buffer_text(&out, who);
    buffer_text(&out, ": ");
    printable_text(bytes_text(line), &out);
    buffer_u8(&out, '\n');
    (void)fwrite(out.data, 1, out.len, stderr);
}

void say_sentence(const char *who, struct bytes sentence)
{
    AUTO_FREE char *text = texts_string(sentence);

    say_line(who, "%s", text);
}

void say_text(FILE *to, struct bytes text)
{
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, text.len * PRINTABLE_FACTOR + 1);
    printable_lines(text, &out);
    (void)fwrite(out.data, 1, out.len, to);
}

void say_json(FILE *to, struct bytes json)
{
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, json.len * PRINTABLE_FACTOR + 1);
    if (json_valid(json)) {
        printable_json(json, &out);
    } else {
        printable_lines(json, &out);
    }
    (void)fwrite(out.data, 1, out.len, to);
}

void say_json_line(struct bytes json)
{
    say_json(stdout, json);
    (void)putchar('\n');
}

void say_quote(struct bytes text, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer escaped = {.cap = out->cap};

    json_escape(text, &escaped);
    buffer_u8(out, '"');
    printable_json(buffer_view(&escaped), out);
    buffer_u8(out, '"');
}
