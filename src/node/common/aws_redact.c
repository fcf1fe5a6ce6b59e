/* SPDX-License-Identifier: Apache-2.0 */
/* A match is never shorter than its replacement, so the text shrinks in place.
 * A failed match costs a bounded time, so the whole search is linear. */
#include "src/node/common/aws_redact.h"

#include "base/larger.h"
#include "base/text.h"

#define REPLACEMENT "REDACTED"
#define SECRET_BYTES_MIN (sizeof(REPLACEMENT) - 1)
#define PREFIX_BYTES_MIN 16
#define NESTING_MAX 3 /* of an escape in text that is escaped again */
#define REFERENCE_BYTES_MAX 8

static bool skip(struct bytes *rest, const char *prefix)
{
    bool found = bytes_starts_with(*rest, bytes_text(prefix));

    *rest = bytes_from(*rest, found ? strlen(prefix) : 0);
    return found;
}

static void skip_nested(struct bytes *rest, const char *escape)
{
    for (int i = 0; i < NESTING_MAX; i++) {
        (void)skip(rest, escape);
    }
}

static bool take_hex(struct bytes *rest, size_t len, uint64_t *ret)
{
    struct bytes digits;

    return bytes_take(rest, len, &digits) && text_hex_u64(digits, ret);
}

/* The part of &#43; or &#x2B; after the #. */
static bool take_reference(struct bytes *rest, uint64_t *ret)
{
    bool hex = skip(rest, "x");
    struct bytes start =
        bytes_of(rest->data, smaller(rest->len, REFERENCE_BYTES_MAX));
    struct bytes digits;

    return bytes_split(&start, ';', &digits) &&
           bytes_take(rest, digits.len, &digits) && skip(rest, ";") &&
           (hex ? text_hex_u64(digits, ret) : text_decimal(digits, ret));
}

/* One character, which may be escaped. No credential has a \, % or &. */
static bool take_character(struct bytes *rest, uint64_t *ret)
{
    uint8_t first;

    if (!bytes_take_u8(rest, &first)) {
        return false;
    }
    if (first == '\\') {
        skip_nested(rest, "\\");
        *ret = '/';
        return skip(rest, "/") || (skip(rest, "u") && take_hex(rest, 4, ret));
    }
    if (first == '%') {
        skip_nested(rest, "25");
        return take_hex(rest, 2, ret);
    }
    if (first == '&') {
        skip_nested(rest, "amp;");
        return skip(rest, "#") && take_reference(rest, ret);
    }
    *ret = first;
    return true;
}

/* The length of the secret at the start of `text`, or 0. */
static size_t match(struct bytes text, struct bytes secret, bool dump)
{
    struct bytes rest = text;
    size_t count = 0;
    size_t len = 0;
    uint64_t found;

    while (
        count < secret.len &&
        (dump ? take_hex(&rest, 2, &found) : take_character(&rest, &found)) &&
        found == secret.data[count]) {
        count++;
        len = text.len - rest.len;
        if (dump) {
            (void)skip(&rest, " ");
        }
    }
    return count >= smaller(secret.len, PREFIX_BYTES_MIN) ? len : 0;
}

void aws_redact_text(struct buffer *text, struct bytes secret)
{
    struct bytes rest = buffer_view(text);
    size_t kept = 0;

    if (secret.len < SECRET_BYTES_MIN) {
        return;
    }
    while (rest.len > 0) {
        size_t len = match(rest, secret, false);

        len = len > 0 ? len : match(rest, secret, true);
        if (len > 0) {
            memcpy(text->data + kept, REPLACEMENT, SECRET_BYTES_MIN);
            kept += SECRET_BYTES_MIN;
        } else {
            text->data[kept++] = rest.data[0];
        }
        rest = bytes_from(rest, len > 0 ? len : 1);
    }
    text->len = kept;
}

/* The value of a header as backend_aws writes it; `start` has its colon. */
static struct bytes sent(const struct call *call, const char *start)
{
    struct bytes rest = buffer_view(&call->fields);

    for (struct bytes line; bytes_split(&rest, '\n', &line);) {
        if (skip(&line, start)) {
            return line;
        }
    }
    return bytes_text("");
}

struct bytes aws_redact_token(const struct call *call)
{
    return sent(call, "x-amz-security-token:");
}

static void redact(struct call *call, struct bytes secret)
{
    aws_redact_text(&call->answer_fields, secret);
    aws_redact_text(&call->answer, secret);
}

void aws_redact_response(struct call *call)
{
    struct bytes rest = sent(call, "authorization:");
    struct bytes secret;

    redact(call, aws_redact_token(call));
    for (struct bytes word; bytes_split(&rest, ' ', &word);) {
        if ((skip(&word, "Credential=") || skip(&word, "Signature=")) &&
            bytes_split(&word, '/', &secret)) {
            redact(call, secret);
        }
    }
}
