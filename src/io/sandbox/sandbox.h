/* SPDX-License-Identifier: Apache-2.0 */
/* What a node gives up before it reads a stranger's byte
 * (doc/operate/security.md). None of it can be taken back, and the programs
 * that it starts inherit it.
 *
 * With `readable`, a node reads only those paths, its data directory and these:
 *
 * - /usr, /lib, /lib64, the Nix or Guix store, /proc, /sys, and a few devices
 *   and files such as /etc/localtime.
 * - The trust store and OpenSSL configuration of Debian, Alpine, Fedora, Arch
 *   and SUSE.
 * - weir-js and the engine programs, and their directory if it is named bin.
 * - The files that the settings and AWS's variables name at the start, and the
 *   resolver's /etc/hosts and /etc/resolv.conf. Landlock covers a replaced file
 *   only through its directory, so the node may also open, but not list, the
 *   files below the directories that hold such a file or a link on the way to
 *   it. That does not apply to a top-level directory other than /etc, or to a
 *   file that is a mount point, as the resolver's are in a container. */
#ifndef IO_SANDBOX_SANDBOX_H
#define IO_SANDBOX_SANDBOX_H

#include "base/texts.h"
#include "base/why.h"

struct sandbox_options {
    const char *user; /* NULL: the owner of the data directory */
    bool seccomp;
    bool landlock;
    bool core_files;
    struct texts readable; /* not given: everything is */
};

struct sandbox_needs {
    const char *data_dir;     /* made, if it is not there */
    const char *audit_file;   /* may be NULL */
    const char *const *files; /* to be read again, up to a NULL; may be NULL */
    struct texts programs;    /* that the node starts */
    struct texts named_files; /* that it or they read; need not exist */
    bool low_ports;
};

/* While the process has one thread. What the system has not, is logged and done
 * without; a user that cannot be become is an error, with a sentence. */
int sandbox_enter(const struct sandbox_options *options,
                  const struct sandbox_needs *needs,
                  struct why *why);

/* Test whether the user that a node would become can read `path`. Only root can
 * test that; for anybody else, and if the user is unknown, the result is 0.
 * RC_DENIED: the user cannot. RC_IO: the test failed. */
int sandbox_check_readable(const struct sandbox_options *options,
                           const char *data_dir,
                           const char *path,
                           struct why *why);

#endif
