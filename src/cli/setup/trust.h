/* SPDX-License-Identifier: Apache-2.0 */
/* The authorities that this machine believes: the user's browsers, each in a
 * database of its own that certutil changes (Debian's libnss3-tools), and the
 * system, in a directory that update-ca-certificates reads and root may write.
 *
 * trust_change() waits for these programs. It says on standard output which
 * stores it changed and, on standard error, as `who`, which it could not, and
 * what to do then. */
#ifndef CLI_SETUP_TRUST_H
#define CLI_SETUP_TRUST_H

#include "base/bytes.h"

struct trust {
    const char *who;  /* "weir dev trust" */
    const char *name; /* the authority's, by which it is found again: letters,
                         digits and '-' */
    const char *file; /* PEM */
    bool browsers_only;
    bool removes;
    bool failed; /* the result: a store could not be changed */
};

/* Add or remove the authority. A user who is not root is told that the system's
 * store was left alone, which is a failure only for a removal. */
void trust_change(struct trust *c);

#endif
