/* SPDX-License-Identifier: Apache-2.0 */
/* Each thing is made whole before it gets its name, so that an end half-way
 * leaves nothing that the next start would take for good. */
#include "src/cli/command/dev.h"

#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/proxy/ip.h"
#include "src/cli/setup/key_file.h"
#include "src/io/net/localhost.h"
#include "src/io/os/issuer.h"
#include "src/io/tls/certificate.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DAY_S UINT64_C(86400)
#define AUTHORITY_DAYS 3650
#define SERVER_DAYS 397 /* more, and browsers refuse it */
#define SERVER_DAYS_LEFT_MIN 30
#define HOSTS_MAX 6

int dev_home(char ret[FILE_PATH_BYTES_MAX], struct why *why)
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");

    if (cache != NULL && cache[0] == '/') {
        return file_join(cache, "weir/dev", ret, why);
    }
    return home != NULL && home[0] != '\0'
               ? file_join(home, ".cache/weir/dev", ret, why)
               : why_set(why,
                         RC_NOT_FOUND,
                         "neither HOME nor XDG_CACHE_HOME is set: specify a "
                         "directory");
}

int dev_paths(const char *dir, struct dev *ret, struct why *why)
{
    const struct {
        const char *name;
        char *path;
    } names[] = {
        {"data", ret->data_dir},
        {"dev/issuer", ret->issuer},
        {"dev/issuer.pub", ret->issuer_public},
        {"dev/api-key", ret->api_key},
        {"dev/aws-credentials", ret->aws_credentials},
        {"dev/ca.pem", ret->ca},
        {"dev/ca-key.pem", ret->ca_key},
        {"dev/server.pem", ret->certificate},
        {"dev/server-key.pem", ret->certificate_key},
    };
    int rc = 0;

    *ret = (struct dev){.dir = dir};
    for (size_t i = 0; rc == 0 && i < sizeof(names) / sizeof(names[0]); i++) {
        rc = file_join(dir, names[i].name, names[i].path, why);
    }
    return rc;
}

static int make_directories(const char *dir, struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_make_directory(dir, why);

    if (rc == 0) {
        rc = file_join(dir, "dev", path, why);
    }
    return rc == 0 ? file_make_directory(path, why) : rc;
}

static int make_issuer(const struct dev *dev, struct why *why)
{
    bool secret = file_exists(dev->issuer);
    bool public_key = file_exists(dev->issuer_public);

    if (secret && public_key) {
        return 0;
    }
    if (secret) {
        return issuer_complete(dev->issuer, why);
    }
    if (public_key) {
        return why_set(
            why,
            RC_NOT_FOUND,
            "'%s' exists but '%s' is missing: restore the missing file, or "
            "remove the other one and 'api-key' to generate new ones",
            dev->issuer_public,
            dev->issuer);
    }
    return issuer_create(dev->issuer, NULL, why);
}

static int make_api_key(const struct dev *dev, struct why *why)
{
    struct api_key key = {.id = "dev", .admin = true};

    return file_exists(dev->api_key)
               ? 0
               : key_file_make(dev->api_key, dev->issuer, true, &key, why);
}

static int make_access_key(const char *path, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = 256};
    uint8_t secret[30];

    randombytes_buf(secret, sizeof(secret));
    buffer_printf(&text,
                  "[default]\naws_access_key_id = WEIR%08" PRIX32 "%08" PRIX32
                  "\naws_secret_access_key = ",
                  randombytes_random(),
                  randombytes_random());
    buffer_base64(&text, bytes_of(secret, sizeof(secret)));
    buffer_text(&text, "\nweir_admin = true\n");
    sodium_memzero(secret, sizeof(secret));
    return file_write(path, 0600, buffer_view(&text), why);
}

static int write_pair(const char *path,
                      const char *key_path,
                      const struct certificate *c,
                      struct why *why)
{
    int rc = file_write(key_path, 0600, buffer_view(&c->key_pem), why);

    return rc != 0 ? rc : file_write(path, 0644, buffer_view(&c->pem), why);
}

static int read_pair(const char *path,
                     const char *key_path,
                     struct certificate *ret,
                     struct why *why)
{
    int rc;

    buffer_init(&ret->pem, CERTIFICATE_PEM_BYTES_MAX);
    buffer_init(&ret->key_pem, CERTIFICATE_PEM_BYTES_MAX);
    rc = file_read_text(path, &ret->pem, why);
    return rc != 0 ? rc : file_read_text(key_path, &ret->key_pem, why);
}

/* The certificate's file is written last, so it tells whether both are there.
 */
static int make_authority(const struct dev *dev,
                          const struct certificate_request *server,
                          uint64_t now_s,
                          struct certificate *ret,
                          struct why *why)
{
    char name[CERTIFICATE_NAME_BYTES_MAX];
    struct certificate_request request = {
        .name = name,
        .hosts = server->hosts,
        .host_count = server->host_count,
        .from_s = now_s - DAY_S,
        .until_s = now_s + AUTHORITY_DAYS * DAY_S,
    };

    if (file_exists(dev->ca)) {
        return read_pair(dev->ca, dev->ca_key, ret, why);
    }
    /* Browsers tell authorities apart by their names. */
    (void)snprintf(
        name, sizeof(name), DEV_AUTHORITY "%08" PRIx32, randombytes_random());
    certificate_make_authority(&request, ret);
    return write_pair(dev->ca, dev->ca_key, ret, why);
}

static int make_server(const struct dev *dev,
                       const struct certificate_request *request,
                       uint64_t now_s,
                       const struct certificate *authority,
                       struct why *why)
{
    CLEANUP(certificate_done) struct certificate server = {0};
    int rc;

    if (read_pair(dev->certificate, dev->certificate_key, &server, why) == 0 &&
        certificate_serves(&server,
                           buffer_view(&authority->pem),
                           request,
                           now_s + SERVER_DAYS_LEFT_MIN * DAY_S)) {
        return 0;
    }
    certificate_done(&server);
    rc = certificate_issue(request, authority, &server, why);
    if (rc != 0) {
        return why_wrap(why, rc, "'%s'", dev->ca);
    }
    return write_pair(dev->certificate, dev->certificate_key, &server, why);
}

static bool is_wildcard(const char *host)
{
    return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static int make_certificates(struct dev *dev,
                             const char *tls_host,
                             uint64_t now_s,
                             struct why *why)
{
    const char *hosts[HOSTS_MAX] = {
        "localhost", "127.0.0.1", "::1", ("*." DEV_DOMAIN)};
    struct certificate_request request = {
        .name = "weir development server",
        .hosts = hosts,
        .host_count = HOSTS_MAX - 2,
        .from_s = now_s - DAY_S,
        .until_s = now_s + SERVER_DAYS * DAY_S,
    };
    CLEANUP(certificate_done) struct certificate authority = {0};
    char lock[FILE_PATH_BYTES_MAX];
    int rc;

    if (!is_wildcard(tls_host)) {
        hosts[request.host_count++] = tls_host;
    }
    if (dev->dns_host[0] != '\0') {
        hosts[request.host_count++] = dev->dns_host;
    }
    rc = make_authority(dev, &request, now_s, &authority, why);
    if (rc != 0) {
        return rc;
    }
    /* Clients of a node that runs in this directory trust the present one. */
    if (file_join(dev->data_dir, "lock", lock, NULL) == 0 &&
        file_is_locked(lock)) {
        return 0;
    }
    dev->ca_replaced =
        certificate_outgrown(buffer_view(&authority.pem), &request);
    if (dev->ca_replaced) {
        certificate_done(&authority);
        rc = unlink(dev->ca) != 0
                 ? file_failed(why, "replace", dev->ca)
                 : make_authority(dev, &request, now_s, &authority, why);
    }
    return rc != 0 ? rc : make_server(dev, &request, now_s, &authority, why);
}

void dev_choose_dns(struct dev *dev, const char *tls_host, const char *dns)
{
    struct bytes host = ip_without_port(bytes_text(dns != NULL ? dns : ""));

    if (bytes_starts_with(host, bytes_text("["))) {
        host = bytes_of(host.data + 1, host.len - 2);
    }
    text_copy(host, dev->dns_host, sizeof(dev->dns_host));
    dev->has_subdomains =
        dns == NULL &&
        (strcmp(tls_host, "127.0.0.1") == 0 || strcmp(tls_host, "::1") == 0 ||
         strcmp(tls_host, "localhost") == 0) &&
        localhost_resolves("default." DEV_DOMAIN);
}

const char *dev_shared_host(const struct dev *dev, const char *tls_host)
{
    const char *host = dev->dns_host[0] != '\0' ? dev->dns_host : tls_host;

    if (dev->has_subdomains || host[0] == '*') {
        return NULL;
    }
    return is_wildcard(host) || strchr(host, ':') != NULL ? "" : host;
}

void dev_print_quoted(const char *text)
{
    printf("'");
    for (; *text != '\0'; text++) {
        printf("%s%c", *text == '\'' ? "'\\'" : "", *text);
    }
    printf("'");
}

void dev_greet(const struct dev *dev,
               const char *url,
               const char *tls_url,
               uint64_t replay_ms)
{
    CLEANUP(buffer_done)
    struct buffer key = {.cap = API_KEY_TEXT_BYTES_MAX + 2};
    struct why why;

    if (file_read_text(dev->api_key, &key, &why) != 0) {
        return; /* somebody has just taken it away */
    }
    buffer_u8(&key, '\0');
    printf("\n  console   %s/console#key=%.*s\n  key       "
           "export WEIR_API_KEY=$(cat ",
           url,
           (int)strcspn((const char *)key.data, "\n"),
           (const char *)key.data);
    dev_print_quoted(dev->api_key);
    printf(")\n  CA        export NODE_EXTRA_CA_CERTS=");
    dev_print_quoted(dev->ca);
    printf("\n  browsers  weir dev trust ");
    dev_print_quoted(dev->dir);
    printf("\n"
           "  amplify   { endpoint: '%s/event', region: 'us-east-1',\n"
           "              defaultAuthMode: 'apiKey', apiKey: '...' }\n",
           tls_url);
    if (replay_ms >= 1000) {
        printf("            Each subscription replays the last %" PRIu64
               " s to cover missed events,\n"
               "            so some events may arrive twice.\n",
               replay_ms / 1000);
    }
    printf(
        "  channels  /default/room, or a channel in any other namespace\n\n");
}

int dev_prepare(struct dev *dev,
                const char *tls_host,
                uint64_t now_s,
                struct why *why)
{
    int rc;

    check(now_s > DAY_S);
    rc = make_directories(dev->dir, why);
    if (rc == 0) {
        rc = make_issuer(dev, why);
    }
    if (rc == 0) {
        rc = make_api_key(dev, why);
    }
    if (rc == 0 && !file_exists(dev->aws_credentials)) {
        rc = make_access_key(dev->aws_credentials, why);
    }
    if (rc == 0) {
        rc = make_certificates(dev, tls_host, now_s, why);
    }
    return rc;
}
