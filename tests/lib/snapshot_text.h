/* SPDX-License-Identifier: Apache-2.0 */
/* A snapshot as text, so that tests can compare two of them. It has one line
 * for each API, namespace, sink and error. */
#ifndef TESTS_LIB_SNAPSHOT_TEXT_H
#define TESTS_LIB_SNAPSHOT_TEXT_H

#include "base/buffer.h"
#include "src/config/compile/config_compile.h"

void snapshot_text(const struct config_snapshot *s, struct buffer *out);

#endif
