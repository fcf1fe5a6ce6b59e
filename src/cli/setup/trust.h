/* SPDX-License-Identifier: Apache-2.0 */
/* The authorities that this machine believes: the user's browsers, each in a
 * database of its own that certutil changes (Debian's libnss3-tools), and the
 * system, in a directory that update-ca-certificates reads and root may write.
 *
 * The functions wait for these programs. They say on standard output which
 * stores they changed and, on standard error, as `who`, which they could not,
 * and what to do then; false: there was such a one. */
#ifndef CLI_SETUP_TRUST_H
#define CLI_SETUP_TRUST_H

#include "base/bytes.h"

struct trust {
    const char *who;  /* "weir dev trust" */
    const char *name; /* the authority's, by which it is found again: letters,
                         digits and '-' */
    const char *file; /* PEM */
    bool browsers_only;
};

/* Have it believed. Who is not root is told of the system's store: that it was
 * left alone is no failure. */
bool trust_add(const struct trust *t);

/* Have it believed no more, wherever it is. */
bool trust_remove(const struct trust *t);

#endif
