/* SPDX-License-Identifier: Apache-2.0 */
/* Takes an address apart from left to right, each part with its own refusal. */
#include "proto/appsync/url.h"

#include "base/check.h"
#include "base/text.h"

#include <stdio.h>

#define PORT_HTTP 80
#define PORT_HTTPS 443

static bool scheme_take(struct bytes *rest, struct url *ret)
{
    static const struct {
        const char *prefix;
        bool tls;
    } schemes[] = {
        {"http://", false},
        {"https://", true},
        {"ws://", false},
        {"wss://", true},
    };

    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        if (text_take_prefix(rest, schemes[i].prefix)) {
            ret->tls = schemes[i].tls;
            ret->port = schemes[i].tls ? PORT_HTTPS : PORT_HTTP;
            return true;
        }
    }
    return false;
}

static bool host_valid(struct bytes host, bool ipv6)
{
    for (size_t i = 0; ipv6 && i < host.len; i++) {
        if ((host.data[i] | 0x20) > 'f') { /* not a hexadecimal digit */
            return false;
        }
    }
    return text_is_word(host, ipv6 ? ":." : "-._");
}

/* Splits "host", "host:port" or "[address]:port"; `ret_port` has no data when
 * there is no colon. */
static bool authority_split(struct bytes text,
                            struct bytes *ret_host,
                            struct bytes *ret_port)
{
    const uint8_t *end;

    *ret_port = bytes_of(NULL, 0);
    if (text.len > 0 && text.data[0] == '[') {
        end = memchr(text.data, ']', text.len);
        if (end == NULL) {
            return false;
        }
        *ret_host = bytes_of(text.data + 1, (size_t)(end - text.data) - 1);
        text = bytes_from(text, ret_host->len + 2);
        if (text.len > 0 && text.data[0] != ':') {
            return false;
        }
    } else {
        end = memchr(text.data, ':', text.len);
        *ret_host =
            end == NULL ? text : bytes_of(text.data, (size_t)(end - text.data));
        text = bytes_from(text, ret_host->len);
    }
    if (text.len > 0) {
        *ret_port = bytes_from(text, 1);
    }
    return true;
}

static int host_parse(struct bytes host, struct url *ret, struct why *why)
{
    if (host.len == 0) {
        return why_set(why, RC_MALFORMED, "the host is missing");
    }
    if (host.len > URL_HOST_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "the host is longer than %d characters",
                       URL_HOST_BYTES_MAX);
    }
    if (!host_valid(host, ret->host_is_ipv6)) {
        return why_set(why,
                       RC_MALFORMED,
                       "the host '%.*s' contains an invalid character",
                       (int)host.len,
                       (const char *)host.data);
    }
    memcpy(ret->host, host.data, host.len);
    ret->host[host.len] = '\0';
    return 0;
}

static int port_parse(struct bytes port, struct url *ret, struct why *why)
{
    uint64_t number;

    if (port.data == NULL) {
        return 0;
    }
    if (!text_decimal(port, &number) || number == 0 || number > UINT16_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "the port '%.*s' is not a number from 1 to 65535",
                       (int)port.len,
                       (const char *)port.data);
    }
    ret->port = (uint16_t)number;
    return 0;
}

static bool path_known(struct bytes path)
{
    return path.len == 0 || bytes_equal_text(path, "/") ||
           bytes_equal_text(path, "/event") ||
           bytes_equal_text(path, "/event/realtime");
}

static void take_api(struct bytes *path, struct url *ret)
{
    struct bytes rest = *path;
    struct bytes id;

    if (api_id_take_path(&rest, &id) &&
        (api_id_valid(id) || bytes_equal_text(id, API_ID_DEFAULT))) {
        memcpy(ret->api_path, path->data, path->len - rest.len);
        *path = rest;
    }
}

static int parse(struct bytes rest, struct url *ret, struct why *why)
{
    struct bytes authority, host, port;
    const uint8_t *slash;
    int rc;

    if (!scheme_take(&rest, ret)) {
        return why_set(why,
                       RC_MALFORMED,
                       "it must begin with http://, https://, ws:// or wss://");
    }
    if (bytes_contain_text(rest, ",http") || bytes_contain_text(rest, ",ws")) {
        return why_set(why, RC_MALFORMED, "give one URL here, not a list");
    }
    slash = rest.len == 0 ? NULL : memchr(rest.data, '/', rest.len);
    authority =
        slash == NULL ? rest : bytes_of(rest.data, (size_t)(slash - rest.data));
    rest = bytes_from(rest, authority.len);
    take_api(&rest, ret);
    if (!path_known(rest)) {
        return why_set(why,
                       RC_MALFORMED,
                       "the only path allowed after the host and port is "
                       "/event, not '%.*s'",
                       (int)rest.len,
                       (const char *)rest.data);
    }
    ret->host_is_ipv6 = bytes_starts_with(authority, bytes_text("["));
    if (!authority_split(authority, &host, &port)) {
        return why_set(
            why,
            RC_MALFORMED,
            "an IPv6 address is written [ADDRESS] or [ADDRESS]:PORT");
    }
    rc = host_parse(host, ret, why);
    return rc != 0 ? rc : port_parse(port, ret, why);
}

int url_parse(const char *text, struct url *ret, struct why *why)
{
    struct url url = {0};
    int rc = parse(bytes_text(text), &url, why);

    if (rc != 0) {
        return why_wrap(why, rc, "'%s' is not a valid server URL", text);
    }
    *ret = url;
    return 0;
}

void url_authority(const struct url *url, char out[URL_AUTHORITY_BYTES_MAX])
{
    const char *open = url->host_is_ipv6 ? "[" : "";
    const char *close = url->host_is_ipv6 ? "]" : "";
    bool usual = url->port == (url->tls ? PORT_HTTPS : PORT_HTTP);
    char port[sizeof(":65535")];
    int len;

    (void)snprintf(port, sizeof(port), ":%u", (unsigned)url->port);
    len = snprintf(out,
                   URL_AUTHORITY_BYTES_MAX,
                   "%s%s%s%s",
                   open,
                   url->host,
                   close,
                   usual ? "" : port);
    check(len > 0 && len < URL_AUTHORITY_BYTES_MAX);
}
