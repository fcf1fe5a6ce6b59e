/* SPDX-License-Identifier: Apache-2.0 */
/* IP addresses and networks, in one form: IPv4 is ::ffff:a.b.c.d, however it is
 * written. */
#ifndef PROTO_PROXY_IP_H
#define PROTO_PROXY_IP_H

#include "base/bytes.h"

#include <stdbool.h>

/* All zeros: none is known. */
struct ip {
    uint8_t bytes[16];
};

struct ip_network {
    struct ip first;
    unsigned bits;
};

#define IP_TEXT_BYTES_MAX 46 /* with a NUL */

/* Of 4 or 16 bytes, as the network has them; of any other length, none. */
struct ip ip_of(struct bytes raw);

/* Without brackets, port or zone. */
bool ip_parse(struct bytes text, struct ip *ret);
void ip_print(const struct ip *ip, char ret[IP_TEXT_BYTES_MAX]);

/* What is counted as one: an IPv4 address, or the /64 of an IPv6 address, as
 * whoever has one address of that has all. */
struct ip ip_site(const struct ip *ip);

bool ip_is_loopback(const struct ip *ip);

/* "10.0.0.0/8", or an address. */
bool ip_network_parse(struct bytes text, struct ip_network *ret);

/* Whether it is in one of them. */
bool ip_within(const struct ip *ip,
               const struct ip_network *networks,
               size_t count);

/* "host:port" and "[::1]:port" without the port, which need not be there. */
struct bytes ip_without_port(struct bytes authority);

/* ip_parse() of what may have a port and brackets. */
bool ip_parse_authority(struct bytes authority, struct ip *ret);

#endif
