/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as each of the other things that say who somebody is: a signed
 * request (in lines), a proxy's preface and fields, an authorizer's answer, a
 * file of access keys, a stream's token. */
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/moment.h"
#include "base/rc.h"
#include "proto/auth/sigv4.h"
#include "proto/bridge/authorizer.h"
#include "proto/json/json.h"
#include "proto/proxy/forwarded.h"
#include "proto/proxy/ip.h"
#include "proto/proxy/proxy_preface.h"
#include "src/config/load/access_keys.h"
#include "src/node/auth/token.h"
#include "src/node/config/auth_rules.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void as_signed(struct bytes rest)
{
    static struct sigv4 *s;
    struct sigv4_request r = {.method = "GET"};
    struct bytes authorization;
    char right[2 * SIGV4_BYTES];
    uint8_t key[SIGV4_BYTES];
    struct sigv4_claim claim;

    s = s != NULL ? s : sigv4_new();
    if (!bytes_split(&rest, '\n', &authorization) ||
        !bytes_split(&rest, '?', &r.path) ||
        !bytes_split(&rest, '\n', &r.query)) {
        return;
    }
    while (r.field_count < SIGV4_FIELDS_MAX &&
           bytes_split(&rest, ':', &r.fields[r.field_count].name) &&
           bytes_split(&rest, '\n', &r.fields[r.field_count].value)) {
        r.field_count++;
    }
    if (!sigv4_parse(authorization, sigv4_field(&r, "x-amz-date"), &claim)) {
        return;
    }
    sigv4_derive(s, bytes_text("secret"), claim.scope, key);
    claim.signature = bytes_of(right, sizeof(right));
    if (sigv4_sign(s, &r, &claim, key, right)) {
        check(sigv4_verify(s, &r, &claim, key));
        r.host = bytes_text("another");
        check(!sigv4_verify(s, &r, &claim, key));
    }
}

static void as_preface(struct bytes in)
{
    struct proxy_preface whole;
    struct proxy_preface part;

    if (proxy_preface_parse(in, &whole) != 0) {
        return;
    }
    check(whole.len <= in.len);
    for (in.len = 0; in.len < whole.len; in.len++) {
        check(proxy_preface_parse(in, &part) == RC_AGAIN);
    }
}

/* Whatever a client has said, it is who its proxy says. */
static void as_forwarded(struct bytes in, enum forwarded_field field)
{
    CLEANUP(buffer_done) struct buffer value;
    struct ip_network trusted;
    struct ip ip;

    buffer_init(&value, in.len + 32);
    (void)ip_network_parse(in, &trusted);
    check(ip_network_parse(bytes_text("10.0.0.0/9"), &trusted));
    (void)forwarded_walk(field, in, &trusted, 1, &ip);
    buffer_append(&value, in);
    buffer_text(&value,
                field == FORWARDED_X ? ", 1.2.3.4" : ",for=\"1.2.3.4:5\"");
    check(!forwarded_walk(field, buffer_view(&value), &trusted, 1, &ip));
    check(memcmp(ip.bytes + 12, "\1\2\3\4", 4) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const uint8_t secret[TOKEN_SECRET_BYTES];
    struct auth_rules *rules = auth_rules_new();
    struct bytes in = bytes_of(data, len);
    struct authorizer_verdict verdict;

    as_signed(in);
    as_preface(in);
    as_forwarded(in, FORWARDED_X);
    as_forwarded(in, FORWARDED_RFC_7239);
    if (authorizer_read(in, 0, &verdict)) {
        check(json_valid(verdict.context) &&
              verdict.ttl_ms <= AUTHORIZER_TTL_MS_MAX);
    }
    check(token_open(secret, in, (struct moment){0}, NULL) != 0);
    (void)access_keys_parse(in, NULL, &rules->access_keys, NULL);
    auth_rules_unref(rules);
    return 0;
}
