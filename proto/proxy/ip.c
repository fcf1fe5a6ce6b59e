/* SPDX-License-Identifier: Apache-2.0 */
/* The C library reads them, and prints IPv6. It would print IPv4 by sprintf(),
 * which is slow for something that every handler call needs. */
#include "proto/proxy/ip.h"

#include "base/check.h"
#include "base/text.h"

#include <arpa/inet.h>
#include <string.h>

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

static bool is_four(const struct ip *ip)
{
    return memcmp(ip->bytes, mapped, sizeof(mapped)) == 0;
}

struct ip ip_of(struct bytes raw)
{
    struct ip ret = {{0}};

    if (raw.len == 4 || raw.len == 16) {
        memcpy(ret.bytes, mapped, sizeof(mapped));
        memcpy(ret.bytes + 16 - raw.len, raw.data, raw.len);
    }
    return ret;
}

bool ip_parse(struct bytes text, struct ip *ret)
{
    char string[IP_TEXT_BYTES_MAX] = "";
    bool six = bytes_contain_text(text, ":");
    uint8_t raw[16];

    if (text.len == 0 || text.len >= sizeof(string)) {
        return false;
    }
    memcpy(string, text.data, text.len);
    if (strlen(string) != text.len ||
        inet_pton(six ? AF_INET6 : AF_INET, string, raw) != 1) {
        return false;
    }
    *ret = ip_of(bytes_of(raw, six ? 16 : 4));
    return true;
}

void ip_print(const struct ip *ip, char ret[IP_TEXT_BYTES_MAX])
{
    if (!is_four(ip)) {
        check(inet_ntop(AF_INET6, ip->bytes, ret, IP_TEXT_BYTES_MAX) != NULL);
        return;
    }
    for (size_t i = sizeof(mapped); i < sizeof(ip->bytes); i++) {
        uint8_t part = ip->bytes[i];

        if (part >= 100) {
            *ret++ = (char)('0' + part / 100);
        }
        if (part >= 10) {
            *ret++ = (char)('0' + part / 10 % 10);
        }
        *ret++ = (char)('0' + part % 10);
        *ret++ = i + 1 < sizeof(ip->bytes) ? '.' : '\0';
    }
}

bool ip_is_loopback(const struct ip *ip)
{
    static const uint8_t v6[] = {[15] = 1};

    return is_four(ip) ? ip->bytes[sizeof(mapped)] == 127
                       : memcmp(ip->bytes, v6, sizeof(v6)) == 0;
}

struct ip ip_site(const struct ip *ip)
{
    struct ip ret = *ip;

    if (!is_four(ip)) {
        memset(ret.bytes + 8, 0, 8);
    }
    return ret;
}

bool ip_network_parse(struct bytes text, struct ip_network *ret)
{
    uint64_t most = bytes_contain_text(text, ":") ? 128 : 32;
    bool has_bits = bytes_contain_text(text, "/");
    uint64_t bits = most;
    struct bytes host;

    if (!bytes_split(&text, '/', &host) || !ip_parse(host, &ret->first) ||
        (has_bits && !text_decimal(text, &bits)) || bits > most) {
        return false;
    }
    ret->bits = (unsigned)(128 - most + bits);
    return true;
}

bool ip_within(const struct ip *ip,
               const struct ip_network *networks,
               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const uint8_t *first = networks[i].first.bytes;
        unsigned whole = networks[i].bits / 8;
        unsigned rest = networks[i].bits % 8;

        if (memcmp(ip->bytes, first, whole) == 0 &&
            (rest == 0 ||
             (ip->bytes[whole] ^ first[whole]) >> (8 - rest) == 0)) {
            return true;
        }
    }
    return false;
}

struct bytes ip_without_port(struct bytes authority)
{
    for (size_t i = authority.len; i > 0 && authority.data[i - 1] != ']'; i--) {
        if (authority.data[i - 1] == ':') {
            return bytes_of(authority.data, i - 1);
        }
    }
    return authority;
}

bool ip_parse_authority(struct bytes authority, struct ip *ret)
{
    struct bytes host = ip_without_port(authority);

    if (host.len > 2 && host.data[0] == '[' && host.data[host.len - 1] == ']') {
        host = bytes_of(host.data + 1, host.len - 2);
    }
    return ip_parse(authority, ret) || ip_parse(host, ret);
}
