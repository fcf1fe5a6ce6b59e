/* SPDX-License-Identifier: Apache-2.0 */
/* The terminal on standard output while `weir top` has it: the alternate
 * screen, no cursor, and keys without echo. Ctrl-C and Ctrl-Z stay signals. */
#ifndef CLI_MONITOR_TOP_TERMINAL_H
#define CLI_MONITOR_TOP_TERMINAL_H

#include "src/cli/monitor/top_view.h"

#include <termios.h>

/* Zeroed, it is not entered. */
struct top_terminal {
    bool entered;
    bool has_modes;
    struct termios modes; /* to restore */
};

/* Whether standard output is a terminal that can be redrawn. */
bool top_terminal_usable(void);

/* Each does nothing if it has been done. */
void top_terminal_enter(struct top_terminal *t);
void top_terminal_leave(struct top_terminal *t);

struct top_view_size top_terminal_size(void);

/* Replace the screen with these lines, which fit it. */
void top_terminal_draw(struct bytes lines);

#endif
