/* SPDX-License-Identifier: Apache-2.0 */
/* Protobuf does the encoding; what it leaves open (lengths, characters, counts)
 * is checked here before a key is handed on. */
#include "proto/key/api_key.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/key/keys.pb-c.h"
#include "proto/peer/pack.h"

#include <string.h>

static bool is_id(struct bytes id)
{
    return id.len <= API_KEY_ID_BYTES_MAX && text_is_word(id, "._-");
}

const struct api_key_grants *api_key_grants(const struct api_key *key,
                                            enum right right)
{
    return &key->grants[rights_of_writer(right) || key->grants[right].own
                            ? right
                            : RIGHT_SUBSCRIBE];
}

void api_key_signed_bytes(const struct api_key *key,
                          struct bytes payload,
                          struct buffer *out)
{
    bool more = key->grants[RIGHT_HISTORY].own ||
                key->grants[RIGHT_PRESENCE].own || key->wildcard_denied ||
                key->events_per_s > 0 || key->bytes_per_s > 0 ||
                key->is_warrant || key->warrant[0] != '\0' ||
                key->api[0] != '\0' || key->listed;

    /* With a NUL: no other text that weir signs begins like this. */
    buffer_text(out, more ? "weir api key 2" : "weir api key 1");
    buffer_u8(out, 0);
    buffer_append(out, payload);
}

static Weir__Patterns fields_of(const struct api_key_grants *grants,
                                ProtobufCBinaryData *fields)
{
    Weir__Patterns list = WEIR__PATTERNS__INIT;

    check(grants->count <= API_KEY_GRANTS_MAX);
    for (size_t i = 0; i < grants->count; i++) {
        fields[i] =
            pack_field(grants->patterns[i].text, grants->patterns[i].len);
    }
    list.n_patterns = grants->count;
    list.patterns = fields;
    return list;
}

void api_key_encode(const struct api_key *key, struct buffer *payload)
{
    ProtobufCBinaryData fields[RIGHTS_OF_CHANNELS][API_KEY_GRANTS_MAX];
    Weir__Patterns lists[RIGHTS_OF_CHANNELS];
    Weir__ApiKey m = WEIR__API_KEY__INIT;

    check(is_id(bytes_text(key->id)));
    for (size_t i = 0; i < RIGHTS_OF_CHANNELS; i++) {
        lists[i] = fields_of(&key->grants[i], fields[i]);
    }
    m.issuer = pack_field(key->issuer, sizeof(key->issuer));
    m.id = pack_field(key->id, strlen(key->id));
    m.n_publish = lists[RIGHT_PUBLISH].n_patterns;
    m.publish = fields[RIGHT_PUBLISH];
    m.n_subscribe = lists[RIGHT_SUBSCRIBE].n_patterns;
    m.subscribe = fields[RIGHT_SUBSCRIBE];
    m.history = key->grants[RIGHT_HISTORY].own ? &lists[RIGHT_HISTORY] : NULL;
    m.presence =
        key->grants[RIGHT_PRESENCE].own ? &lists[RIGHT_PRESENCE] : NULL;
    m.n_erase = lists[RIGHT_ERASE].n_patterns;
    m.erase = fields[RIGHT_ERASE];
    m.n_recheck = lists[RIGHT_RECHECK].n_patterns;
    m.recheck = fields[RIGHT_RECHECK];
    m.admin = key->admin;
    m.monitor = key->monitor;
    m.not_before_s = key->not_before_s;
    m.expires_s = key->expires_s;
    m.issued_s = key->issued_s;
    m.wildcard_denied = key->wildcard_denied;
    m.events_per_s = key->events_per_s;
    m.bytes_per_s = key->bytes_per_s;
    m.delegate =
        pack_field(key->delegate, key->is_warrant ? sizeof(key->delegate) : 0);
    m.warrant = pack_field(key->warrant, strlen(key->warrant));
    m.api = pack_field(key->api, strlen(key->api));
    m.listed = key->listed;
    pack_append(&m.base, payload);
}

static bool read_grants(const ProtobufCBinaryData *fields,
                        size_t count,
                        struct api_key_grants *ret)
{
    ret->count = count;
    if (count > API_KEY_GRANTS_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes text = pack_view(fields[i]);

        if (channel_name_parse_grant(text, &ret->patterns[i]) != RC_OK ||
            !bytes_equal(text, channel_name_view(&ret->patterns[i]))) {
            return false;
        }
    }
    return true;
}

static bool read_own(const Weir__Patterns *list, struct api_key_grants *ret)
{
    ret->own = list != NULL;
    return list == NULL || read_grants(list->patterns, list->n_patterns, ret);
}

/* A delegate has no delegates. */
static bool read_delegation(const Weir__ApiKey *message, struct api_key *key)
{
    struct bytes delegate = pack_view(message->delegate);
    struct bytes warrant = pack_view(message->warrant);

    key->is_warrant = delegate.len == sizeof(key->delegate);
    if (key->is_warrant) {
        memcpy(key->delegate, delegate.data, delegate.len);
        return warrant.len == 0;
    }
    if (warrant.len > 0 && warrant.len < sizeof(key->warrant)) {
        memcpy(key->warrant, warrant.data, warrant.len);
    }
    return delegate.len == 0 && strlen(key->warrant) == warrant.len;
}

static bool read_message(const Weir__ApiKey *message, struct api_key *key)
{
    if (message->issuer.len != sizeof(key->issuer) ||
        !is_id(pack_view(message->id))) {
        return false;
    }
    if (api_id_valid(pack_view(message->api))) {
        memcpy(key->api, message->api.data, API_ID_LEN);
    } else if (message->api.len > 0) {
        return false;
    }
    key->listed = message->listed != 0;
    memcpy(key->issuer, message->issuer.data, sizeof(key->issuer));
    memcpy(key->id, message->id.data, message->id.len);
    key->admin = message->admin != 0;
    key->monitor = message->monitor != 0;
    key->not_before_s = message->not_before_s;
    key->expires_s = message->expires_s;
    key->issued_s = message->issued_s;
    key->wildcard_denied = message->wildcard_denied != 0;
    key->events_per_s = message->events_per_s;
    key->bytes_per_s = message->bytes_per_s;
    return read_grants(message->publish,
                       message->n_publish,
                       &key->grants[RIGHT_PUBLISH]) &&
           read_grants(message->subscribe,
                       message->n_subscribe,
                       &key->grants[RIGHT_SUBSCRIBE]) &&
           read_own(message->history, &key->grants[RIGHT_HISTORY]) &&
           read_own(message->presence, &key->grants[RIGHT_PRESENCE]) &&
           read_grants(
               message->erase, message->n_erase, &key->grants[RIGHT_ERASE]) &&
           read_grants(message->recheck,
                       message->n_recheck,
                       &key->grants[RIGHT_RECHECK]) &&
           read_delegation(message, key);
}

int api_key_decode(struct bytes payload, struct api_key *ret)
{
    struct api_key key = {0};
    Weir__ApiKey *message;
    bool good;

    if (payload.len > API_KEY_TEXT_BYTES_MAX) {
        return RC_MALFORMED;
    }
    message = (Weir__ApiKey *)pack_read(&weir__api_key__descriptor, payload);
    if (message == NULL) {
        return RC_MALFORMED;
    }
    good = read_message(message, &key);
    pack_free(&message->base);
    if (!good) {
        return RC_MALFORMED;
    }
    *ret = key;
    ret->name = hash_name(payload);
    return RC_OK;
}

void api_key_print(struct bytes payload,
                   const uint8_t signature[API_KEY_SIGNATURE_BYTES],
                   struct buffer *text)
{
    Weir__SignedKey message = WEIR__SIGNED_KEY__INIT;
    uint8_t packed[API_KEY_TEXT_BYTES_MAX];
    size_t packed_len;
    size_t text_len;

    message.payload = pack_field(payload.data, payload.len);
    message.signature = pack_field(signature, API_KEY_SIGNATURE_BYTES);
    packed_len = weir__signed_key__get_packed_size(&message);
    text_len = text_base64url_len(packed_len);
    if (text_len + strlen(API_KEY_TEXT_PREFIX) > API_KEY_TEXT_BYTES_MAX) {
        text->overflowed = true;
        return;
    }
    check(weir__signed_key__pack(&message, packed) == packed_len);
    buffer_text(text, API_KEY_TEXT_PREFIX);
    buffer_base64url(text, bytes_of(packed, packed_len));
}

int api_key_parse(struct bytes text, struct api_key_signed *ret)
{
    uint8_t packed[API_KEY_TEXT_BYTES_MAX];
    size_t packed_len = 0;
    Weir__SignedKey *message;
    bool good;

    if (text.len > API_KEY_TEXT_BYTES_MAX) {
        return RC_TOO_LARGE;
    }
    if (!text_take_prefix(&text, API_KEY_TEXT_PREFIX)) {
        return RC_MALFORMED;
    }
    check(text_base64url_bytes_max(text.len) <= sizeof(packed));
    if (!text_base64url_strict(text) ||
        !text_base64url_decode(text, packed, &packed_len)) {
        return RC_MALFORMED;
    }
    message = (Weir__SignedKey *)pack_read(&weir__signed_key__descriptor,
                                           bytes_of(packed, packed_len));
    if (message == NULL) {
        return RC_MALFORMED;
    }
    good = message->payload.len > 0 &&
           message->signature.len == API_KEY_SIGNATURE_BYTES;
    if (good) {
        memcpy(ret->signature, message->signature.data, sizeof(ret->signature));
        buffer_init(&ret->payload, API_KEY_TEXT_BYTES_MAX);
        buffer_append(&ret->payload, pack_view(message->payload));
    }
    pack_free(&message->base);
    return good ? RC_OK : RC_MALFORMED;
}

int api_key_read(struct bytes text, struct api_key *ret)
{
    struct api_key_signed parts;
    int rc = api_key_parse(text, &parts);

    if (rc == 0) {
        rc = api_key_decode(buffer_view(&parts.payload), ret);
        buffer_done(&parts.payload);
    }
    return rc;
}
