/* SPDX-License-Identifier: Apache-2.0 */
/* What the optional programs need from the sandbox that they inherit. The
 * caller owns the lists. */
#ifndef IO_SANDBOX_SANDBOX_PROGRAMS_H
#define IO_SANDBOX_SANDBOX_PROGRAMS_H

#include "proto/engine/engine_settings.h"

/* The paths of all that are installed, because a reload may need any. */
struct texts sandbox_programs_find(void);

/* The files that the engines' options name, and directories of CAs or CRLs. */
struct texts sandbox_programs_files(const struct engine_settings *engines,
                                    size_t count);

#endif
