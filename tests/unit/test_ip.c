/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses as text. */
#include "proto/proxy/ip.h"
#include "tests/lib/tap.h"

#include <stdio.h>

TAP_CASE(every_byte_of_an_ipv4_address_is_printed_in_decimal)
{
    for (unsigned n = 0; n <= UINT8_MAX; n++) {
        const uint8_t raw[4] = {(uint8_t)n, 0, 255, (uint8_t)n};
        struct ip ip = ip_of(bytes_of(raw, sizeof(raw)));
        char wanted[IP_TEXT_BYTES_MAX];
        char text[IP_TEXT_BYTES_MAX];

        (void)snprintf(wanted, sizeof(wanted), "%u.0.255.%u", n, n);
        ip_print(&ip, text);
        tap_check(strcmp(text, wanted) == 0);
    }
}

TAP_CASE(an_ipv6_address_is_printed_in_its_short_form)
{
    const struct ip ip = {{0x20, 0x01, 0x0d, 0xb8, [15] = 1}};
    char text[IP_TEXT_BYTES_MAX];

    ip_print(&ip, text);
    tap_check(strcmp(text, "2001:db8::1") == 0);
}

TAP_MAIN()
