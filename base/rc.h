/* SPDX-License-Identifier: Apache-2.0 */
/* Result codes.
 *
 * A function that can fail because of the world returns 0 or one of these; a
 * function that can only fail because of a bug in us uses check() instead. What
 * a code means in one place is said where it is returned; a sentence for people
 * goes along in a struct why. */
#ifndef BASE_RC_H
#define BASE_RC_H

enum rc {
    RC_OK = 0,            /* success */
    RC_MALFORMED = -1,    /* malformed input */
    RC_TOO_LARGE = -2,    /* larger than the limit */
    RC_NOT_FOUND = -3,    /* not found */
    RC_EXISTS = -4,       /* already exists */
    RC_DENIED = -5,       /* not permitted */
    RC_EXPIRED = -6,      /* expired or not yet valid */
    RC_IO = -7,           /* input or output failed */
    RC_NO_SPACE = -8,     /* no space left */
    RC_CORRUPT = -9,      /* checksum does not match */
    RC_BUSY = -10,        /* busy, try again later */
    RC_CLOSED = -11,      /* closed */
    RC_UNSUPPORTED = -12, /* not supported */
    RC_AGAIN = -13,       /* needs more input */
};

#endif
