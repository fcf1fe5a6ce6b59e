/* SPDX-License-Identifier: Apache-2.0 */
/* IPv4 is kept as IPv6 with this prefix (RFC 4291, 2.5.5.2). */
#include "src/io/cluster/cluster_address.h"

#include "base/rc.h"
#include "proto/proxy/ip.h"
#include "src/io/os/logger.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

struct gossip_address cluster_address_of(const struct sockaddr *from)
{
    struct gossip_address ret = {.port = 0};

    if (from->sa_family == AF_INET) {
        struct sockaddr_in in;

        memcpy(&in, from, sizeof(in));
        memcpy(ret.ip, mapped, sizeof(mapped));
        memcpy(ret.ip + sizeof(mapped), &in.sin_addr, 4);
        ret.port = ntohs(in.sin_port);
    } else if (from->sa_family == AF_INET6) {
        struct sockaddr_in6 in;

        memcpy(&in, from, sizeof(in));
        memcpy(ret.ip, &in.sin6_addr, 16);
        ret.port = ntohs(in.sin6_port);
    }
    return ret;
}

static bool is_mapped(const struct gossip_address *address)
{
    return memcmp(address->ip, mapped, sizeof(mapped)) == 0;
}

socklen_t cluster_address_to(const struct gossip_address *address,
                             struct sockaddr_storage *ret)
{
    memset(ret, 0, sizeof(*ret));
    if (is_mapped(address)) {
        struct sockaddr_in in = {.sin_family = AF_INET,
                                 .sin_port = htons(address->port)};

        memcpy(&in.sin_addr, address->ip + sizeof(mapped), 4);
        memcpy(ret, &in, sizeof(in));
        return sizeof(in);
    } else {
        struct sockaddr_in6 in = {.sin6_family = AF_INET6,
                                  .sin6_port = htons(address->port)};

        memcpy(&in.sin6_addr, address->ip, 16);
        memcpy(ret, &in, sizeof(in));
        return sizeof(in);
    }
}

void cluster_address_print(const struct gossip_address *address,
                           char ret[CLUSTER_ADDRESS_TEXT_BYTES])
{
    char ip[INET6_ADDRSTRLEN] = "?";
    bool four = is_mapped(address);

    (void)inet_ntop(four ? AF_INET : AF_INET6,
                    four ? address->ip + sizeof(mapped) : address->ip,
                    ip,
                    sizeof(ip));
    (void)snprintf(ret,
                   CLUSTER_ADDRESS_TEXT_BYTES,
                   four ? "%s:%u" : "[%s]:%u",
                   ip,
                   address->port);
}

static bool is_wildcard(const struct gossip_address *address)
{
    static const uint8_t zero[16];

    return memcmp(address->ip, zero, 16) == 0 ||
           (is_mapped(address) &&
            memcmp(address->ip + sizeof(mapped), zero, 4) == 0);
}

static int find(const struct address *listen,
                const struct address *advertise,
                int flags,
                struct gossip_address *ret,
                struct why *why)
{
    const struct addrinfo hints = {
        .ai_flags = flags, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
    bool own = advertise->host[0] == '\0';
    const char *host = own ? listen->host : advertise->host;
    struct addrinfo *found;
    int error = getaddrinfo(host, NULL, &hints, &found);

    if (error != 0) {
        return why_set(why,
                       RC_NOT_FOUND,
                       "cluster address '%s': %s",
                       host,
                       gai_strerror(error));
    }
    *ret = cluster_address_of(found->ai_addr);
    freeaddrinfo(found);
    ret->port = !own && advertise->port != 0 ? advertise->port : listen->port;
    if (is_wildcard(ret)) {
        return why_set(why,
                       RC_MALFORMED,
                       "other nodes cannot reach this node at '%s': listen on "
                       "a specific address, or set cluster.advertise",
                       host);
    }
    return 0;
}

int cluster_address_await(const struct address *listen,
                          const struct address *advertise,
                          struct gossip_address *ret,
                          struct why *why)
{
    static const struct timespec pause = {.tv_sec = 1};
    bool told = false;
    struct why unknown;
    sigset_t ends;
    int rc;

    (void)sigemptyset(&ends);
    (void)sigaddset(&ends, SIGTERM);
    (void)sigaddset(&ends, SIGINT);
    while ((rc = find(listen, advertise, 0, ret, &unknown)) == RC_NOT_FOUND &&
           advertise->host[0] != '\0') {
        if (!told) {
            logger_line(LOGGER_CLUSTER_NAMELESS,
                        "reason=\"%s\" action=\"the node starts when the name "
                        "resolves\"",
                        unknown.text);
            told = true;
        }
        if (sigtimedwait(&ends, NULL, &pause) > 0) {
            return why_set(why, RC_CLOSED, "stopped before startup finished");
        }
    }
    return rc == 0 ? 0 : why_set(why, rc, "%s", unknown.text);
}

int cluster_address_check(const struct address *listen,
                          const struct address *advertise,
                          struct why *why)
{
    struct gossip_address address;
    int rc = find(listen, advertise, AI_NUMERICHOST, &address, why);

    return rc == RC_NOT_FOUND ? 0 : rc;
}

/* Connecting a UDP socket only chooses a route. It fails from an IPv4 address
 * that the socket could bind merely because the kernel allows foreign ones. */
struct cluster_place cluster_address_locate(const char *host, bool look_up)
{
    const struct addrinfo hints = {.ai_flags = look_up ? 0 : AI_NUMERICHOST};
    struct cluster_place ret = {.family = AF_UNSPEC};
    struct sockaddr_storage from = {0};
    socklen_t len = sizeof(from);
    struct addrinfo *at;

    if (host[0] != '\0' && getaddrinfo(host, NULL, &hints, &at) == 0) {
        int fd = socket(at->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        struct gossip_address to = cluster_address_of(at->ai_addr);
        struct ip ip = ip_of(bytes_of(to.ip, sizeof(to.ip)));
        bool bound = bind(fd, at->ai_addr, at->ai_addrlen) == 0;

        if (connect(fd, at->ai_addr, at->ai_addrlen) == 0) {
            (void)getsockname(fd, (struct sockaddr *)&from, &len);
        }
        ret.family = at->ai_family;
        ret.loopback = ip_is_loopback(&ip);
        ret.source = cluster_address_of((struct sockaddr *)&from);
        ret.local = bound && (ret.source.port != 0 || is_wildcard(&to));
        close(fd);
        freeaddrinfo(at);
    }
    return ret;
}
