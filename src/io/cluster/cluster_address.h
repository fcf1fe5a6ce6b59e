/* SPDX-License-Identifier: Apache-2.0 */
/* Between the system's addresses and gossip's. */
#ifndef IO_CLUSTER_CLUSTER_ADDRESS_H
#define IO_CLUSTER_CLUSTER_ADDRESS_H

#include "proto/peer/gossip.h"
#include "src/io/net/listener.h"

#include <netinet/in.h>
#include <sys/socket.h>

#define CLUSTER_ADDRESS_TEXT_BYTES 64

/* Zeroed when it is neither IPv4 nor IPv6. */
struct gossip_address cluster_address_of(const struct sockaddr *from);

/* IPv4 as IPv4, so that it can be sent to from an IPv4 socket. Returns the
 * length. */
socklen_t cluster_address_to(const struct gossip_address *address,
                             struct sockaddr_storage *ret);

/* Where the others reach us: `advertise`, or `listen` when its host is "". The
 * port is always that of `listen`, unless another is advertised. RC_NOT_FOUND,
 * RC_MALFORMED (a wildcard address reaches nobody), with a sentence.
 *
 * An advertised name that is not known is looked
 * up again each second until it is: in Kubernetes, a pod's own name is not yet
 * known when it starts. Blocks a thread that has SIGTERM and SIGINT blocked;
 * with one of them RC_CLOSED. */
int cluster_address_await(const struct address *listen,
                          const struct address *advertise,
                          struct gossip_address *ret,
                          struct why *why);

/* Whether cluster_address_await() may succeed, as far as that can be said
 * without looking up a name: RC_MALFORMED, with a sentence. */
int cluster_address_check(const struct address *listen,
                          const struct address *advertise,
                          struct why *why);

/* How a host's first address relates to this machine. */
struct cluster_place {
    int family; /* AF_UNSPEC: the host is not known */
    bool local; /* this machine has the address, or it is a wildcard */
    bool loopback;
    struct gossip_address source; /* of packets to it; port 0: no route */
};

/* Sends nothing to the host. Without `look_up`, only an IP address is known;
 * with it, the call can block on the resolver. */
struct cluster_place cluster_address_locate(const char *host, bool look_up);

/* "192.0.2.1:7946", "[2001:db8::1]:7946" */
void cluster_address_print(const struct gossip_address *address,
                           char ret[CLUSTER_ADDRESS_TEXT_BYTES]);

#endif
