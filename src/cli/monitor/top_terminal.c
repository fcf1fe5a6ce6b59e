/* SPDX-License-Identifier: Apache-2.0 */
/* Control sequences of ECMA-48, and xterm's private modes 7 (wrap), 25 (cursor)
 * and 1049 (alternate screen). */
#include "src/cli/monitor/top_terminal.h"

#include "base/cleanup.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ENTER "\033[?1049h\033[?25l\033[?7l"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"
#define ERASE_LINE "\033[2K"
#define ERASE_BELOW "\033[J"

bool top_terminal_usable(void)
{
    const char *kind = getenv("TERM");

    return isatty(STDOUT_FILENO) && (kind == NULL || strcmp(kind, "dumb") != 0);
}

/* A terminal that has gone also sends SIGHUP, which ends the command. */
static void send_bytes(struct bytes bytes)
{
    (void)fwrite(bytes.data, 1, bytes.len, stdout);
    (void)fflush(stdout);
}

void top_terminal_enter(struct top_terminal *t)
{
    if (t->entered) {
        return;
    }
    t->entered = true;
    t->has_modes = tcgetattr(STDIN_FILENO, &t->modes) == 0;
    if (t->has_modes) {
        struct termios modes = t->modes;

        modes.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        modes.c_cc[VMIN] = 1;
        modes.c_cc[VTIME] = 0;
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &modes);
    }
    send_bytes(bytes_text(ENTER));
}

void top_terminal_leave(struct top_terminal *t)
{
    if (!t->entered) {
        return;
    }
    t->entered = false;
    send_bytes(bytes_text(LEAVE));
    if (t->has_modes) {
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &t->modes);
    }
}

struct top_view_size top_terminal_size(void)
{
    struct winsize size;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 ||
        size.ws_row == 0) {
        return (struct top_view_size){.columns = 80, .rows = 24};
    }
    return (struct top_view_size){.columns = size.ws_col, .rows = size.ws_row};
}

/* Each line is addressed, so a window that has just shrunk does not scroll. */
void top_terminal_draw(struct bytes lines)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    struct bytes line;
    size_t row = 1;

    for (; lines.len > 0 && bytes_split(&lines, '\n', &line); row++) {
        buffer_printf(&out, "\033[%zu;1H" ERASE_LINE, row);
        buffer_append(&out, line);
    }
    if (row <= top_terminal_size().rows) {
        buffer_printf(&out, "\033[%zu;1H" ERASE_BELOW, row);
    }
    send_bytes(buffer_view(&out));
}
