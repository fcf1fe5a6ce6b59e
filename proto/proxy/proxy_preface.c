/* SPDX-License-Identifier: Apache-2.0 */
/* Version 1 is a line of text (2.1), version 2 binary (2.2). */
#include "proto/proxy/proxy_preface.h"

#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"

#define LINE_BYTES_MAX 107
#define HEAD_BYTES 16

enum { LOCAL = 0x20, PROXY = 0x21 };
enum { TCP4 = 0x11, TCP6 = 0x21 };

static const struct bytes one = BYTES_LITERAL("PROXY ");
static const struct bytes two = BYTES_LITERAL("\r\n\r\n\0\r\nQUIT\n");

static bool take_ip(struct bytes *line, bool six, struct ip *ret)
{
    struct bytes word;

    return bytes_split(line, ' ', &word) &&
           bytes_contain_text(word, ":") == six && ip_parse(word, ret);
}

static bool is_port(struct bytes word)
{
    uint64_t port;

    return text_decimal(word, &port) && port <= UINT16_MAX;
}

static int parse_line(struct bytes in, struct proxy_preface *ret)
{
    const uint8_t *end =
        memmem(in.data, smaller(in.len, LINE_BYTES_MAX), "\r\n", 2);
    struct bytes word = {0};
    struct ip destination;
    struct bytes line;
    bool six;

    if (end == NULL) {
        return in.len < LINE_BYTES_MAX ? RC_AGAIN : RC_MALFORMED;
    }
    ret->len = (size_t)(end - in.data) + 2;
    line = bytes_from(bytes_of(in.data, ret->len - 2), one.len);
    if (bytes_split(&line, ' ', &word) && bytes_equal_text(word, "UNKNOWN")) {
        return 0;
    }
    six = bytes_equal_text(word, "TCP6");
    ret->relayed = (six || bytes_equal_text(word, "TCP4")) &&
                   take_ip(&line, six, &ret->source) &&
                   take_ip(&line, six, &destination) &&
                   bytes_split(&line, ' ', &word) && is_port(word) &&
                   is_port(line);
    return ret->relayed ? 0 : RC_MALFORMED;
}

static int parse_binary(struct bytes in, struct proxy_preface *ret)
{
    uint8_t command = in.data[12];
    uint8_t family = in.data[13];
    size_t ip_bytes = family == TCP4 ? 4 : 16;

    ret->len = HEAD_BYTES + (size_t)(in.data[14] << 8 | in.data[15]);
    ret->relayed = command == PROXY && (family == TCP4 || family == TCP6);
    if ((command != LOCAL && command != PROXY) ||
        ret->len > PROXY_PREFACE_BYTES_MAX ||
        (ret->relayed && ret->len < HEAD_BYTES + 2 * ip_bytes + 4)) {
        return RC_MALFORMED;
    }
    if (in.len < ret->len) {
        return RC_AGAIN;
    }
    ret->source =
        ip_of(bytes_of(in.data + HEAD_BYTES, ret->relayed ? ip_bytes : 0));
    return 0;
}

int proxy_preface_parse(struct bytes in, struct proxy_preface *ret)
{
    *ret = (struct proxy_preface){0};
    if (bytes_starts_with(in, one)) {
        return parse_line(in, ret);
    }
    if (bytes_starts_with(in, two)) {
        return in.len < HEAD_BYTES ? RC_AGAIN : parse_binary(in, ret);
    }
    return bytes_starts_with(one, in) || bytes_starts_with(two, in)
               ? RC_AGAIN
               : RC_MALFORMED;
}
