/* SPDX-License-Identifier: Apache-2.0 */
/* An IPv4 address is looked at as ::ffff:a.b.c.d, however it is written. */
#include "src/io/backend/backend_reach.h"

#include "base/check.h"
#include "proto/proxy/ip.h"

#include <arpa/inet.h>
#include <string.h>

static const char *const denied[] = {
    "0.0.0.0/8",
    "::",
    "169.254.0.0/16",
    "fe80::/10",
    "224.0.0.0/3",
    "ff00::/8",
    "fd00:ec2::/32",   /* AWS */
    "fd20:ce::254",    /* Google */
    "168.63.129.16",   /* Azure */
    "100.100.100.200", /* Alibaba */
    "192.0.0.192",     /* Oracle */
};

static const uint8_t nat64[12] = {0, 0x64, 0xff, 0x9b}; /* RFC 6052 */

bool backend_reach_valid(const char *network)
{
    return ip_network_parse(bytes_text(network), &(struct ip_network){0});
}

static bool is_in(const struct ip *ip,
                  const char *const *networks,
                  size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct ip_network network;

        check(ip_network_parse(bytes_text(networks[i]), &network));
        if (ip_within(ip, &network, 1)) {
            return true;
        }
    }
    return false;
}

static bool is_listed(const struct ip *ip, const struct texts *list)
{
    return is_in(ip, (const char *const *)list->items, list->count);
}

bool backend_reach_allows(const struct backend_reach *reach,
                          const struct sockaddr *address)
{
    const struct sockaddr_in6 *six = (const void *)address;
    const struct sockaddr_in *four = (const void *)address;
    struct ip ip =
        ip_of(address->sa_family == AF_INET6 ? bytes_of(&six->sin6_addr, 16)
                                             : bytes_of(&four->sin_addr, 4));

    if (memcmp(ip.bytes, nat64, sizeof(nat64)) == 0) {
        ip = ip_of(bytes_of(ip.bytes + sizeof(nat64), 4));
    }
    return is_listed(&ip, &reach->allow) ||
           (!is_listed(&ip, &reach->deny) &&
            !is_in(&ip, denied, sizeof(denied) / sizeof(denied[0])));
}
