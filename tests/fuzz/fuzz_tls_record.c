/* SPDX-License-Identifier: Apache-2.0 */
/* Authentic records with any content, read by weir's record layer and by
 * OpenSSL's. Both must deliver the same data and end in the same way.
 *
 * The first byte chooses the cipher suite and the size of reads. Each step is
 * then a byte for `enum step`, a byte for a length, and that much content. */
#include "tests/lib/tls_peer.h"

/* weir and OpenSSL limit runs of records without data differently, and
 * test_tls_record checks weir's limits. */
#define STEPS_MAX 24
#define WARNINGS_MAX 4

enum step {
    STEP_INNER, /* the content has its own type and padding */
    STEP_DATA,
    STEP_ALERT,
    STEP_HANDSHAKE,
    STEP_UPDATE,   /* a valid KeyUpdate, and the client's next key */
    STEP_NEXT_KEY, /* the client's next key alone */
    STEP_LARGE,    /* data near the size limit, padded by the length */
    STEP_REPLY,    /* the server sends the content */
    STEP_RAW,      /* not sealed */
    STEP_COUNT,
};

struct script {
    struct tls_peer peer;
    size_t read_len;
    size_t warnings;
    bool fragments; /* a handshake record was not one whole KeyUpdate */
    bool tolerated; /* OpenSSL may accept what RFC 8446 forbids */
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void forge(struct script *s, struct bytes inner)
{
    size_t len = inner.len;
    uint8_t type;

    while (len > 0 && inner.data[len - 1] == 0) {
        len--;
    }
    type = len > 0 ? inner.data[len - 1] : 0;
    if (len == 3 && type == SSL3_RT_ALERT &&
        inner.data[1] == SSL_AD_USER_CANCELLED &&
        ++s->warnings > WARNINGS_MAX) {
        return;
    }
    /* Padding counts towards the size limit (5.4), and no other record may
     * interrupt a handshake message (5.1). */
    s->tolerated |= (inner.len > TLS_RECORD_BYTES_MAX + 1 &&
                     len <= TLS_RECORD_BYTES_MAX + 1) ||
                    (s->fragments && type == SSL3_RT_ALERT);
    s->fragments |= type == SSL3_RT_HANDSHAKE &&
                    (len != 6 || memcmp(inner.data, "\x18\0\0\1", 4) != 0);
    tls_peer_forge(&s->peer, inner);
}

static void forge_typed(struct script *s,
                        struct bytes content,
                        uint8_t type,
                        size_t padding)
{
    static uint8_t inner[TLS_RECORD_BYTES_MAX + 1024];

    memcpy(inner, content.data, content.len);
    inner[content.len] = type;
    memset(inner + content.len + 1, 0, padding);
    forge(s, bytes_of(inner, content.len + 1 + padding));
}

static void run_step(struct script *s, uint8_t code, struct bytes content)
{
    static const uint8_t large[TLS_RECORD_BYTES_MAX + 32] = {1};
    const uint8_t update[] = {SSL3_MT_KEY_UPDATE, 0, 0, 1, content.len % 2};
    size_t variant = code / STEP_COUNT;

    switch (code % STEP_COUNT) {
    case STEP_INNER:
        forge(s, content);
        break;
    case STEP_DATA:
        forge_typed(s, content, SSL3_RT_APPLICATION_DATA, variant);
        break;
    case STEP_ALERT:
        forge_typed(s, content, SSL3_RT_ALERT, variant);
        break;
    case STEP_HANDSHAKE:
        forge_typed(s, content, SSL3_RT_HANDSHAKE, variant);
        break;
    case STEP_UPDATE:
        forge_typed(s, bytes_of(update, 5), SSL3_RT_HANDSHAKE, variant);
        tls_keys_update(&s->peer.keys, TLS_KEYS_WRITE);
        break;
    case STEP_NEXT_KEY:
        tls_keys_update(&s->peer.keys, TLS_KEYS_WRITE);
        break;
    case STEP_LARGE:
        forge_typed(s,
                    bytes_of(large, TLS_RECORD_BYTES_MAX - 14 + variant),
                    SSL3_RT_APPLICATION_DATA,
                    content.len);
        break;
    case STEP_REPLY:
        (void)tls_peer_carry(&s->peer, s->read_len);
        (void)tls_peer_reply(&s->peer, content);
        break;
    default:
        (void)BIO_write(
            SSL_get_wbio(s->peer.ssl), content.data, (int)content.len);
    }
}

static void run(struct script *s, struct tls_context *server, struct bytes in)
{
    uint8_t first = in.data[0];
    struct bytes head;
    struct bytes content;

    *s = (struct script){.read_len = first < 128 ? SIZE_MAX : first / 3U - 41};
    tls_peer_init(&s->peer, server, first % TLS_PEER_SUITES);
    tls_peer_greet(&s->peer, SIZE_MAX);
    tls_peer_take_key(&s->peer);
    in = bytes_from(in, 1);
    for (size_t i = 0; i < STEPS_MAX && bytes_take(&in, 2, &head); i++) {
        check(bytes_take(&in, smaller(head.data[1], in.len), &content));
        run_step(s, head.data[0], content);
    }
    run_step(s, STEP_DATA, bytes_text("last"));
    run_step(s, STEP_REPLY, bytes_text("last"));
}

static void compare(const struct script *ours, const struct script *reference)
{
    const struct tls_peer *a = &ours->peer;
    const struct tls_peer *b = &reference->peer;

    check(bytes_starts_with(buffer_view(&b->plain), buffer_view(&a->plain)));
    if (a->rc == RC_MALFORMED && ours->tolerated) {
        return;
    }
    check(a->rc == b->rc && a->plain.len == b->plain.len);
    /* weir refuses a bad message at its first wrong byte and OpenSSL later, and
     * OpenSSL cannot send while a message is incomplete. */
    if (!ours->fragments) {
        check(bytes_equal(buffer_view(&a->echoed), buffer_view(&b->echoed)));
        /* The RFC names no alert for a header with a wrong version. */
        check(a->alert == b->alert ||
              (a->alert == SSL_AD_PROTOCOL_VERSION && b->alert != 0));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct tls_context *ours;
    static struct tls_context *reference;
    struct script a;
    struct script b;

    if (len == 0) {
        return 0;
    }
    if (ours == NULL) {
        ours = tls_peer_context(
            (struct tls_context_options){.record_layer = TLS_LAYER_WEIR});
        reference = tls_peer_context(
            (struct tls_context_options){.record_layer = TLS_LAYER_OPENSSL});
    }
    run(&a, ours, bytes_of(data, len));
    run(&b, reference, bytes_of(data, len));
    compare(&a, &b);
    tls_peer_done(&a.peer);
    tls_peer_done(&b.peer);
    return 0;
}
