/* SPDX-License-Identifier: Apache-2.0 */
/* What a proxy says before all else on a connection: whose it is (HAProxy, "The
 * PROXY protocol, versions 1 & 2"). */
#ifndef PROTO_PROXY_PROXY_PREFACE_H
#define PROTO_PROXY_PROXY_PREFACE_H

#include "base/bytes.h"
#include "proto/proxy/ip.h"

#define PROXY_PREFACE_BYTES_MAX 4096

struct proxy_preface {
    size_t len;
    bool relayed; /* else it is the proxy's own, such as a health check */
    struct ip source;
};

/* Read it off the front. RC_AGAIN: it has yet to end. RC_MALFORMED. */
int proxy_preface_parse(struct bytes in, struct proxy_preface *ret);

#endif
