/* SPDX-License-Identifier: Apache-2.0 */
/* An IPv4 address is looked at as ::ffff:a.b.c.d, however it is written. */
#include "src/io/backend/backend_reach.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"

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

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
static const uint8_t nat64[12] = {0, 0x64, 0xff, 0x9b}; /* RFC 6052 */

static bool parse(const char *network, uint8_t ret[16], uint64_t *ret_bits)
{
    size_t len = strcspn(network, "/");
    AUTO_FREE char *host = texts_string(bytes_of(network, len));
    bool six = inet_pton(AF_INET6, host, ret) == 1;
    uint64_t most = six ? 128 : 32;
    uint64_t bits = most;

    if (!six) {
        memcpy(ret, mapped, sizeof(mapped));
    }
    if ((!six && inet_pton(AF_INET, host, ret + sizeof(mapped)) != 1) ||
        (network[len] == '/' &&
         !text_decimal(bytes_text(network + len + 1), &bits))) {
        return false;
    }
    *ret_bits = 128 - most + bits;
    return bits <= most;
}

bool backend_reach_valid(const char *network)
{
    uint8_t address[16];
    uint64_t bits;

    return parse(network, address, &bits);
}

static bool is_in(const uint8_t address[16],
                  const char *const *networks,
                  size_t count)
{
    for (size_t i = 0; i < count; i++) {
        uint8_t first[16];
        uint64_t bits;

        check(parse(networks[i], first, &bits));
        if (memcmp(address, first, bits / 8) == 0 &&
            (bits % 8 == 0 ||
             (address[bits / 8] ^ first[bits / 8]) >> (8 - bits % 8) == 0)) {
            return true;
        }
    }
    return false;
}

static bool is_listed(const uint8_t address[16], const struct texts *list)
{
    return is_in(address, (const char *const *)list->items, list->count);
}

bool backend_reach_allows(const struct backend_reach *reach,
                          const struct sockaddr *address)
{
    const struct sockaddr_in6 *six = (const void *)address;
    const struct sockaddr_in *four = (const void *)address;
    uint8_t ip[16];

    if (address->sa_family == AF_INET6) {
        memcpy(ip, &six->sin6_addr, sizeof(ip));
    } else {
        memcpy(ip + sizeof(mapped), &four->sin_addr, 4);
    }
    if (address->sa_family != AF_INET6 ||
        memcmp(ip, nat64, sizeof(nat64)) == 0) {
        memcpy(ip, mapped, sizeof(mapped));
    }
    return is_listed(ip, &reach->allow) ||
           (!is_listed(ip, &reach->deny) &&
            !is_in(ip, denied, sizeof(denied) / sizeof(denied[0])));
}
