/* SPDX-License-Identifier: Apache-2.0 */
/* Inlining hints for the event path. With --enable-lto they work across files,
 * where the compiler alone inlines only the smallest functions. Keep a hint
 * only if `make budget` shows a gain. */
#ifndef BASE_INLINING_H
#define BASE_INLINING_H

/* Inlines all that a function calls, at any depth. A lookup of a header field,
 * for example, then compares with a constant. */
#define INLINE_CALLS __attribute__((flatten))

/* Keeps a large or rarely called function out of such a caller. */
#define INLINE_NEVER __attribute__((noinline))

#endif
