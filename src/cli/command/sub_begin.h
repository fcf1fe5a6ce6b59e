/* SPDX-License-Identifier: Apache-2.0 */
/* Where `weir sub` begins: --after, --last, --seconds, --all, of which only one
 * can be meant. */
#ifndef CLI_COMMAND_SUB_BEGIN_H
#define CLI_COMMAND_SUB_BEGIN_H

#include "proto/appsync/cursor.h"
#include "src/cli/args/options.h"

#define SUB_BEGIN_BYTES_MAX (CURSOR_TEXT_MAX + 64)
#define SUB_BEGIN_NOW "\"cursor\":true"
#define SUB_BEGIN_ALL "\"replay\":{\"all\":true}"

/* The member of a subscribe message that says so, in JSON; SUB_BEGIN_NOW when
 * no option does: only what is published from then on, but with cursors. False,
 * having complained, when they make no sense. */
bool sub_begin_read(const struct options *o, char ret[SUB_BEGIN_BYTES_MAX]);

#endif
