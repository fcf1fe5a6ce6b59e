/* SPDX-License-Identifier: Apache-2.0 */
/* Whose request a proxy hands on: X-Forwarded-For, or Forwarded (RFC 7239).
 * Each proxy adds its peer at the right, and what stands further left than a
 * trusted one's word is the client's own invention. */
#ifndef PROTO_PROXY_FORWARDED_H
#define PROTO_PROXY_FORWARDED_H

#include "base/bytes.h"
#include "proto/proxy/ip.h"

enum forwarded_field {
    FORWARDED_X,
    FORWARDED_RFC_7239,
    FORWARDED_NONE,
};

/* Walk the value of one field from the right, with `*ret` at each hop; one that
 * is no address is none. Whether all were trusted, so that the field before it
 * counts too. */
bool forwarded_walk(enum forwarded_field field,
                    struct bytes value,
                    const struct ip_network *trusted,
                    size_t trusted_count,
                    struct ip *ret);

/* The Host that the first proxy received, from the value of X-Forwarded-Host or
 * Forwarded; len 0: not given. The client can forge it. */
struct bytes forwarded_host(enum forwarded_field field, struct bytes value);

#endif
