/* SPDX-License-Identifier: Apache-2.0 */
/* From settings to a server's cluster. */
#include "src/cli/command/serve_cluster.h"

#include "base/alloc.h"
#include "base/texts.h"
#include "src/io/cluster/cluster_table.h"
#include "src/io/net/service.h"
#include "src/io/os/secret_file.h"

#include <sodium.h>
#include <stdio.h>

bool serve_cluster_wanted(const struct settings *s)
{
    return s->cluster.listen.host[0] != '\0';
}

static int read_secret(const char *path, uint8_t *ret, struct why *why)
{
    int rc = secret_file_hash(path, cluster_secret_parse, ret, why);

    if (rc == RC_MALFORMED) {
        return why_set(why,
                       rc,
                       "'%s' does not contain a cluster secret; create one "
                       "with 'weir key secret', or use at least 32 random "
                       "ASCII characters without spaces",
                       path);
    }
    /* A group may be the service's own. */
    if (rc == 0 && file_permits(path, 007)) {
        return why_set(
            why,
            RC_DENIED,
            "'%s' is readable or writable by all users; run chmod o= on it",
            path);
    }
    return rc;
}

/* A service's servers have ports of their own. */
static int read_seed(const char *text, struct address *ret, struct why *why)
{
    struct bytes name = bytes_text(text);

    if (!service_is(text)) {
        return address_parse(name, ret, why);
    }
    if (name.len > ADDRESS_HOST_BYTES_MAX ||
        memchr(name.data, ':', name.len) != NULL) {
        return why_set(
            why, RC_MALFORMED, "an SRV service name must not have a port");
    }
    memcpy(ret->host, name.data, name.len + 1);
    return 0;
}

static int read_seeds(const struct texts *join,
                      struct serve_cluster *ret,
                      struct why *why)
{
    for (size_t i = 0; i < join->count; i++) {
        struct address *seed = &ret->seeds[i];
        int rc = read_seed(join->items[i], seed, why);

        if (rc != 0) {
            return why_wrap(why, rc, "cluster.join: '%s'", join->items[i]);
        }
        if (seed->port == 0 && !service_is(seed->host)) {
            return why_set(why,
                           RC_MALFORMED,
                           "cluster.join: '%s': port 0 is not allowed",
                           join->items[i]);
        }
        ret->server.seed_count++;
    }
    return 0;
}

static int read_urls(const struct texts *urls,
                     struct serve_cluster *ret,
                     struct why *why)
{
    size_t len = 0;

    for (size_t i = 0; i < urls->count; i++) {
        size_t more = strlen(urls->items[i]);

        if (len + more + 1 > GOSSIP_URLS_BYTES_MAX) {
            return why_set(why,
                           RC_TOO_LARGE,
                           "cluster.urls: more than %d bytes in total",
                           GOSSIP_URLS_BYTES_MAX);
        }
        if (len > 0) {
            ret->urls[len++] = ' ';
        }
        memcpy(ret->urls + len, urls->items[i], more);
        len += more;
    }
    return 0;
}

int serve_cluster_read(const struct settings *s,
                       struct serve_cluster *ret,
                       struct why *why)
{
    int rc;

    memset(ret, 0, sizeof(*ret));
    ret->server = s->cluster;
    ret->server.seeds = ret->seeds;
    ret->server.secret = ret->secret = alloc_secret(CLUSTER_SECRET_BYTES);
    rc = read_secret(s->cluster_secret_file, ret->secret, why);
    if (rc == 0) {
        rc = read_seeds(&s->cluster_join, ret, why);
    }
    if (rc == 0) {
        rc = read_urls(&s->cluster_urls, ret, why);
    }
    if (rc == 0) {
        rc = file_join(
            s->server.log.dir, CLUSTER_TABLE_FILE, ret->table_file, why);
    }
    ret->server.urls = s->cluster_urls.count > 0 ? ret->urls : NULL;
    ret->server.table_file = ret->table_file;
    return rc;
}

void serve_cluster_done(struct serve_cluster *c)
{
    alloc_secret_free(c->secret);
}
