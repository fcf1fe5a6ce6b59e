/* SPDX-License-Identifier: Apache-2.0 */
/* What a node for development needs, made in its directory and kept when it is
 * there:
 *
 *     DIR/data                     the log
 *     DIR/dev/issuer, issuer.pub   who signs its API keys
 *     DIR/dev/api-key              a key with every right that never expires
 *     DIR/dev/aws-credentials      an access key with the same
 *     DIR/dev/ca.pem, ca-key.pem   its own certificate authority, 10 years, for
 *                                  private networks and the hosts below
 *     DIR/dev/server.pem, server-key.pem
 *                                  for localhost, *.weir.localhost, 127.0.0.1,
 *                                  ::1, and the hosts of tls.listen and
 *                                  admin.dns */
#ifndef CLI_COMMAND_DEV_H
#define CLI_COMMAND_DEV_H

#include "base/address.h"
#include "base/why.h"
#include "src/io/os/file.h"

#define DEV_AUTHORITY "weir-dev-" /* begins the authority's name */

/* APIs are ID.weir.localhost: TLS clients reject the wildcard *.localhost. */
#define DEV_DOMAIN "weir.localhost"

struct dev {
    const char *dir; /* borrowed */
    char data_dir[FILE_PATH_BYTES_MAX];
    char issuer[FILE_PATH_BYTES_MAX];
    char issuer_public[FILE_PATH_BYTES_MAX];
    char api_key[FILE_PATH_BYTES_MAX];
    char aws_credentials[FILE_PATH_BYTES_MAX];
    char ca[FILE_PATH_BYTES_MAX];
    char ca_key[FILE_PATH_BYTES_MAX];
    char certificate[FILE_PATH_BYTES_MAX];
    char certificate_key[FILE_PATH_BYTES_MAX];
    bool ca_replaced; /* set by dev_prepare() */

    /* Set by dev_choose_dns(). */
    char dns_host[ADDRESS_URL_BYTES_MAX]; /* of admin.dns; "": not set */
    bool has_subdomains;                  /* APIs are below DEV_DOMAIN */
};

/* The directory of `weir dev`, in the user's cache (XDG Base Directories). */
int dev_home(char ret[FILE_PATH_BYTES_MAX], struct why *why);

/* Where in `dir` all of that is, or will be. RC_TOO_LARGE, with a sentence. */
int dev_paths(const char *dir, struct dev *ret, struct why *why);

/* Decides how clients address the APIs; call it before dev_prepare(). `dns` is
 * admin.dns or NULL. Without it, APIs get names below DEV_DOMAIN if the node
 * listens on loopback and this machine resolves them. Elsewhere such a name
 * would fail in Node.js and Python, so APIs keep their paths. */
void dev_choose_dns(struct dev *dev, const char *tls_host, const char *dns);

/* The value for shard_options.shared_host; it borrows from the arguments. */
const char *dev_shared_host(const struct dev *dev, const char *tls_host);

/* Make what is missing, and a new server certificate when there is none that
 * lasts for 30 days from `now_s` and holds `tls_host`. A wildcard address such
 * as 0.0.0.0 needs no place in it. An authority that may sign for any
 * host, or not for this one, is replaced. Any error with a sentence. */
int dev_prepare(struct dev *dev,
                const char *tls_host,
                uint64_t now_s,
                struct why *why);

/* Say on standard output what to do next, for somebody who looks at it: the
 * console's link has the key in it. `replay_ms` is what clients without cursors
 * are given first. */
void dev_greet(const struct dev *dev,
               const char *url,
               const char *tls_url,
               uint64_t replay_ms);

/* On standard output, as a word of a shell's command. */
void dev_print_quoted(const char *text);

#endif
