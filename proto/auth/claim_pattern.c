/* SPDX-License-Identifier: Apache-2.0 */
/* From the left, one call deeper for each place. */
#include "proto/auth/claim_pattern.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"
#include "proto/auth/claim.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <string.h>

/* Arrays in several places multiply. */
#define STEPS_MAX 1024

struct claim_place {
    struct bytes name;
    bool mapped;
};

struct claim_filling {
    struct bytes claims;
    enum right right;
    struct buffer *rights;
    struct buffer text;
    unsigned steps;
};

/* Append what stands before the next place, and split that off. False: there is
 * none, and all was appended. */
static bool take_place(struct bytes *rest,
                       struct buffer *out,
                       struct claim_place *ret)
{
    const uint8_t *at = memmem(rest->data, rest->len, "${", 2);
    size_t len = at != NULL ? (size_t)(at - rest->data) : rest->len;

    if (!bytes_contain_text(bytes_from(*rest, len), "}")) {
        buffer_append(out, *rest);
        return false;
    }
    buffer_append(out, bytes_of(rest->data, len));
    *rest = bytes_from(*rest, len + 2);
    check(bytes_split(rest, '}', &ret->name));
    ret->mapped = claim_take_mapping(&ret->name);
    return true;
}

bool claim_pattern_valid(struct bytes pattern)
{
    CLEANUP(buffer_done) struct buffer text;
    struct channel_name parsed;
    struct claim_place place;
    size_t behind = 0;

    buffer_init(&text, pattern.len + CHANNEL_NAME_BYTES_MAX);
    while (pattern.len > 0 && take_place(&pattern, &text, &place)) {
        if (place.name.len == 0 ||
            (behind > 0 && !bytes_contain_text(
                               bytes_from(buffer_view(&text), behind), "/"))) {
            return false;
        }
        buffer_printf(&text, "%0*d", place.mapped ? CLAIM_SEGMENT_LEN : 1, 0);
        behind = text.len;
    }
    return !text.overflowed &&
           channel_name_parse_grant(buffer_view(&text), &parsed) == 0;
}

static void add(struct bytes text, enum right right, struct buffer *rights)
{
    struct channel_name pattern;

    if (channel_name_parse_grant(text, &pattern) == 0) {
        rights_add(rights, right, &pattern);
    }
}

/* An empty string is no identity: providers send it for a missing e-mail
 * address, and all such users would share a channel. */
static bool append_mapped(struct bytes value, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = value.len};
    char segment[CLAIM_SEGMENT_LEN];

    if (json_value_type(value) == JSON_NUMBER) {
        buffer_append(&text, value);
    } else if (!json_value_text(value, &text) || text.len == 0) {
        return false;
    }
    claim_segment(buffer_view(&text), segment);
    buffer_append(out, bytes_of(segment, sizeof(segment)));
    return true;
}

static bool append_plain(struct bytes value, struct buffer *out)
{
    AUTO_FREE char *string = json_value_string(value);
    struct bytes segment = string != NULL ? bytes_text(string) : value;
    struct channel_name alone;
    uint64_t number;

    if ((string == NULL && !text_decimal(value, &number)) ||
        channel_name_parse(segment, &alone) != 0 ||
        alone.namespace_len != segment.len) {
        return false;
    }
    buffer_append(out, segment);
    return true;
}

static void fill(struct claim_filling *f, struct bytes rest);

static void put(struct claim_filling *f,
                struct bytes value,
                bool mapped,
                struct bytes rest)
{
    size_t len = f->text.len;

    if (mapped ? append_mapped(value, &f->text)
               : append_plain(value, &f->text)) {
        fill(f, rest);
        f->text.len = len;
    }
}

static void fill(struct claim_filling *f, struct bytes rest)
{
    struct claim_place place;
    struct bytes value;
    struct json j;

    if (rest.len == 0 || !take_place(&rest, &f->text, &place)) {
        check(!f->text.overflowed);
        add(buffer_view(&f->text), f->right, f->rights);
        return;
    }
    value = claim_find(f->claims, place.name);
    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        put(f, value, place.mapped, rest);
        return;
    }
    while (f->steps++ < STEPS_MAX && json_value_item(&j, &value)) {
        put(f, value, place.mapped, rest);
    }
}

void claim_pattern_fill(struct bytes pattern,
                        struct bytes claims,
                        enum right right,
                        struct buffer *rights)
{
    struct claim_filling f = {
        .claims = claims, .right = right, .rights = rights};

    buffer_init(&f.text, pattern.len + CHANNEL_NAME_BYTES_MAX);
    fill(&f, pattern);
    buffer_done(&f.text);
}

void claim_pattern_list(struct bytes value,
                        enum right right,
                        struct buffer *rights)
{
    AUTO_FREE char *all = json_value_string(value);
    struct bytes rest = bytes_text(all != NULL ? all : "");
    struct bytes item;
    struct json j;

    while (bytes_split(&rest, ' ', &item)) {
        add(item, right, rights);
    }
    json_value_items(&j, value);
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *one = json_value_string(item);

        add(bytes_text(one != NULL ? one : ""), right, rights);
    }
}

static bool looks_mapped(struct bytes text)
{
    return text.len == CLAIM_SEGMENT_LEN &&
           text_is_made_of(text, "0123456789abcdef");
}

/* `affixes` is the length of the text around the placeholder in its segment. */
static bool needs_mapping(struct bytes value, size_t affixes)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CHANNEL_NAME_BYTES_MAX};

    return !(append_plain(value, &text) &&
             text.len + affixes <= CHANNEL_NAME_SEGMENT_BYTES_MAX) &&
           append_mapped(value, &text);
}

/* `asked` is what the channel has in the placeholder's position, if known. */
static void explain_place(const struct claim_place *place,
                          struct bytes value,
                          struct bytes asked,
                          size_t affixes,
                          struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer unused = {.cap = CLAIM_SEGMENT_LEN};
    const char *name = (const char *)place->name.data;
    int len = (int)place->name.len;
    struct json j;
    bool array = json_value_open(&j, value, JSON_ARRAY_BEGIN);
    bool unfit = needs_mapping(value, affixes);

    if (!json_value_given(value)) {
        buffer_printf(out, "the token has no claim %.*s", len, name);
        return;
    }
    if (!array && !append_mapped(value, &unused)) {
        buffer_printf(out,
                      "the claim %.*s is empty, or not a string or a number",
                      len,
                      name);
        return;
    }
    while (array && !unfit && json_value_item(&j, &value)) {
        unfit = needs_mapping(value, affixes);
    }
    if (place->mapped && asked.len > 0 && !looks_mapped(asked)) {
        buffer_printf(out,
                      "the channel must contain the claim %.*s as 'weir key "
                      "segment' prints it",
                      len,
                      name);
    } else if (!place->mapped && unfit) {
        buffer_printf(out,
                      "the claim %.*s is not a valid channel segment; map it "
                      "with ${%.*s|segment} in the pattern",
                      len,
                      name,
                      len,
                      name);
    }
}

/* Split off the next segment. A claim's name may contain slashes. */
static struct bytes take_segment(struct bytes *rest)
{
    bool inside = false;
    struct bytes segment = bytes_of(rest->data, 0);

    for (; segment.len < rest->len; segment.len++) {
        uint8_t c = rest->data[segment.len];

        if (c == '/' && !inside) {
            break;
        }
        inside = c == '{' || (inside && c != '}');
    }
    *rest = bytes_from(*rest, segment.len + (segment.len < rest->len));
    return segment;
}

/* Whether some value could make the pattern's `segment` equal `asked`. */
static bool explain_segment(struct bytes segment,
                            struct bytes claims,
                            struct bytes asked,
                            struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer front = {.cap = segment.len};
    struct claim_place place;
    size_t affixes;

    if (!take_place(&segment, &front, &place)) {
        return bytes_equal(segment, asked);
    }
    affixes = front.len + segment.len;
    if (asked.len <= affixes ||
        !bytes_starts_with(asked, buffer_view(&front)) ||
        !bytes_ends_with(asked, segment)) {
        return false;
    }
    if (out->len == 0) {
        explain_place(&place,
                      claim_find(claims, place.name),
                      bytes_of(asked.data + front.len, asked.len - affixes),
                      affixes,
                      out);
    }
    return true;
}

static bool explain_unfilled(struct bytes pattern,
                             struct bytes claims,
                             struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer unused = {.cap = pattern.len};
    struct claim_place place;
    size_t before = out->len;

    while (out->len == before && pattern.len > 0 &&
           take_place(&pattern, &unused, &place)) {
        explain_place(
            &place, claim_find(claims, place.name), bytes_of(NULL, 0), 0, out);
    }
    return out->len > before;
}

bool claim_pattern_explain(struct bytes pattern,
                           struct bytes claims,
                           const struct channel_name *channel,
                           struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer reason = {.cap = 2 * pattern.len + 128};
    struct bytes rest;
    struct bytes asked;

    if (channel == NULL) {
        return explain_unfilled(pattern, claims, out);
    }
    rest = bytes_from(channel_name_view(channel), 1);
    pattern = bytes_from(pattern, pattern.data[0] == '/');
    while (bytes_split(&rest, '/', &asked)) {
        struct bytes segment = take_segment(&pattern);

        if (bytes_equal_text(segment, "*")) {
            break;
        }
        if (segment.len == 0 || bytes_equal_text(asked, "*") ||
            !explain_segment(segment, claims, asked, &reason)) {
            return false;
        }
    }
    if (pattern.len > 0 || reason.len == 0) {
        return false;
    }
    buffer_append(out, buffer_view(&reason));
    return true;
}

/* In a shape, this stands for any digit of a mapped claim. */
#define HEX '#'

/* The texts that a segment can have. Without a placeholder of unknown length,
 * `text` is all of it, and both `front` and `back` are its length. */
struct claim_shape {
    struct buffer text;
    size_t front; /* bytes before that placeholder */
    size_t back;  /* and after it */
    bool open;    /* it has one */
    bool of_tenant;
};

static void shape_done(struct claim_shape *s)
{
    buffer_done(&s->text);
}

/* `tenant` is the value of ${tenant}, or NULL for any. */
static struct claim_shape shape_of(struct bytes segment, const char *tenant)
{
    struct claim_shape s = {.text.cap = segment.len + CHANNEL_NAME_BYTES_MAX};
    char mapped[CLAIM_SEGMENT_LEN];
    struct claim_place place;

    if (take_place(&segment, &s.text, &place)) {
        s.of_tenant = bytes_equal_text(place.name, "tenant");
        memset(mapped, HEX, sizeof(mapped));
        if (s.of_tenant && tenant != NULL) {
            claim_segment(bytes_text(tenant), mapped);
        }
        if (place.mapped) {
            buffer_append(&s.text, bytes_of(mapped, sizeof(mapped)));
        } else if (s.of_tenant && tenant != NULL) {
            buffer_text(&s.text, tenant);
        } else {
            s.open = true;
        }
        buffer_append(&s.text, segment);
    }
    s.front = s.text.len - (s.open ? segment.len : 0);
    s.back = s.open ? segment.len : s.text.len;
    return s;
}

static bool bytes_agree(uint8_t a, uint8_t b)
{
    return a == b || ((a == HEX || b == HEX) &&
                      strchr("0123456789abcdef", a == HEX ? b : a) != NULL);
}

static bool shapes_agree(const struct claim_shape *a,
                         const struct claim_shape *b)
{
    struct bytes x = buffer_view(&a->text);
    struct bytes y = buffer_view(&b->text);
    bool agree = (a->open || y.len + b->open <= x.len) &&
                 (b->open || x.len + a->open <= y.len);

    for (size_t i = 0; i < a->front && i < b->front; i++) {
        agree &= bytes_agree(x.data[i], y.data[i]);
    }
    for (size_t i = 1; i <= a->back && i <= b->back; i++) {
        agree &= bytes_agree(x.data[x.len - i], y.data[y.len - i]);
    }
    return agree;
}

/* The value of ${tenant} with this index, or NULL for any. */
static const char *tenant_at(const struct texts *tenants, size_t index)
{
    return index < tenants->count && strcmp(tenants->items[index], "*") != 0
               ? tenants->items[index]
               : NULL;
}

static bool segments_overlap(struct bytes a,
                             const struct texts *a_tenants,
                             struct bytes b,
                             const struct texts *b_tenants,
                             bool tenants_differ)
{
    for (size_t i = 0, more_a = 1; more_a; i++) {
        CLEANUP(shape_done)
        struct claim_shape x = shape_of(a, tenant_at(a_tenants, i));

        if (tenants_differ && x.of_tenant && bytes_equal(a, b)) {
            return false;
        }
        for (size_t k = 0, more_b = 1; more_b; k++) {
            CLEANUP(shape_done)
            struct claim_shape y = shape_of(b, tenant_at(b_tenants, k));

            if (shapes_agree(&x, &y)) {
                return true;
            }
            more_b = y.of_tenant && k + 1 < b_tenants->count;
        }
        more_a = x.of_tenant && i + 1 < a_tenants->count;
    }
    return false;
}

bool claim_pattern_overlap(struct bytes a,
                           const struct texts *a_tenants,
                           struct bytes b,
                           const struct texts *b_tenants,
                           bool tenants_differ)
{
    a = bytes_from(a, a.data[0] == '/');
    b = bytes_from(b, b.data[0] == '/');
    while (a.len > 0 && b.len > 0) {
        struct bytes x = take_segment(&a);
        struct bytes y = take_segment(&b);

        if (bytes_equal_text(x, "*") || bytes_equal_text(y, "*")) {
            return true;
        }
        if (!segments_overlap(x, a_tenants, y, b_tenants, tenants_differ)) {
            return false;
        }
    }
    return a.len == b.len;
}
