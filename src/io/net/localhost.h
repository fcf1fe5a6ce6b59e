/* SPDX-License-Identifier: Apache-2.0 */
/* Names below "localhost", which RFC 6761, 6.3 reserves for loopback. Browsers
 * and curl resolve them on their own. Programs that ask the C library get an
 * address only from systemd-resolved or nss-myhostname. */
#ifndef IO_NET_LOCALHOST_H
#define IO_NET_LOCALHOST_H

#include <stdbool.h>

/* Whether `host` ends in ".localhost", in any letter case. */
bool localhost_subdomain(const char *host);

/* Whether the C library resolves `host`, a name below localhost. Without one of
 * those resolvers it returns false and sends no DNS query, which could take
 * many seconds on a machine that is offline. */
bool localhost_resolves(const char *host);

#endif
