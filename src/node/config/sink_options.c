/* SPDX-License-Identifier: Apache-2.0 */
/* A definition says everything: what holds when nobody says is the settings'.
 */
#include "src/node/config/sink_options.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/bridge/signature.h"
#include "proto/engine/engine_settings.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Older releases ignore members that they do not know, and would send events
 * without credentials. Without "url" they leave the sink to a newer node, as
 * they do with a sink that has an engine. */
#define GUARDED_URL "authenticated_url"

/* For the same reason, they would send confirmed events too. A stored sink with
 * unconfirmed_after has this member instead of "channels". */
#define GUARDED_CHANNELS "unconfirmed_channels"

#define TOPIC_BYTES_MAX 249 /* as in Kafka */

#define AT(field) offsetof(struct sink_options, field)

/* The members of a definition that follow "format", in their stored order. */
static const struct sink_member {
    const char *name;
    size_t offset;
    enum { LIST, SECRET_LIST, TEXT, NUMBER, SIZE, DURATION } type;
    uint64_t least;
    uint64_t most;  /* of a list: its items */
    bool http_only; /* the definition of a sink with an engine may lack it */
} members[] = {
    {"channels", AT(channels), LIST, 0, SUBSCRIPTION_PATTERNS_MAX, false},
    {"headers", AT(backend.headers), SECRET_LIST, 0, BACKEND_HEADERS_MAX, true},
    {"secrets",
     AT(backend.secrets),
     SECRET_LIST,
     0,
     SIGNATURE_SECRETS_MAX,
     true},
    {"engine", AT(backend.engine), TEXT, 0, 0, false},
    {"topic", AT(backend.topic), TEXT, 0, 0, false},
    {"api", AT(api), TEXT, 0, 0, false},
    {"since", AT(since), TEXT, 0, 0, false},
    {"timeout_ms",
     AT(backend.timeout_ms),
     DURATION,
     SINK_TIMEOUT_MS_MIN,
     BACKEND_TIMEOUT_MS_MAX,
     true},
    {"concurrency_max",
     AT(backend.concurrency_max),
     NUMBER,
     1,
     BACKEND_CONCURRENCY_MAX,
     false},
#define X(type, setting, field, initial, least, most, help) \
    {#field, AT(field), type, least, most, false},
    SINK_SETTING_MAP(X)
#undef X
        {0},
};

int sink_options_name(struct sink_options *o,
                      struct bytes name,
                      struct why *why)
{
    if (name.len > SINK_NAME_BYTES_MAX || !text_is_word(name, "-_")) {
        return why_set(
            why,
            RC_MALFORMED,
            "a sink name must be 1 to %d letters, digits, '-' and '_'",
            SINK_NAME_BYTES_MAX);
    }
    memcpy(o->name, name.data, name.len);
    o->name[name.len] = '\0';
    return 0;
}

static int read_patterns(const struct sink_options *o,
                         struct channel_name *ret,
                         struct why *why)
{
    if (o->channels.count == 0 ||
        o->channels.count > SUBSCRIPTION_PATTERNS_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "channels: expected 1 to %d items",
                       SUBSCRIPTION_PATTERNS_MAX);
    }
    if (o->api != NULL && !api_id_valid(bytes_text(o->api))) {
        return why_set(
            why, RC_MALFORMED, "api: expected an API ID or an empty value");
    }
    for (size_t i = 0; i < o->channels.count; i++) {
        if (channel_name_parse_pattern(bytes_text(o->channels.items[i]),
                                       &ret[i]) != 0 ||
            !channel_name_scope(&ret[i], o->api != NULL ? o->api : "")) {
            return why_set(why,
                           RC_MALFORMED,
                           "channels: item %zu is not a channel or a pattern "
                           "within a namespace",
                           i + 1);
        }
        for (size_t k = 0; k < i; k++) {
            if (bytes_equal(channel_name_view(&ret[k]),
                            channel_name_view(&ret[i]))) {
                return why_set(why,
                               RC_MALFORMED,
                               "channels: item %zu is a duplicate",
                               i + 1);
            }
        }
    }
    return 0;
}

void sink_options_patterns(const struct sink_options *o,
                           struct channel_name ret[SUBSCRIPTION_PATTERNS_MAX])
{
    check(read_patterns(o, ret, NULL) == 0);
}

bool sink_options_covers(const struct sink_options *o, struct bytes channel)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    sink_options_patterns(o, patterns);
    for (size_t i = 0; i < o->channels.count; i++) {
        if (channel_name_covers(channel_name_view(&patterns[i]), channel)) {
            return true;
        }
    }
    return false;
}

bool sink_options_since(const struct sink_options *o, uint64_t *ret_ms)
{
    return o->since != NULL && text_time_parse(bytes_text(o->since), ret_ms);
}

/* The first setting that only a webhook can use, or NULL. */
static const char *webhook_setting(const struct sink_options *o)
{
    const struct backend_options *b = &o->backend;

    if (b->url != NULL) {
        return "url";
    }
    if (b->headers.count > 0) {
        return "headers";
    }
    if (b->secrets.count > 0 || b->secret_files.count > 0) {
        return "secrets";
    }
    if (b->single_signature) {
        return "single_signature";
    }
    if (backend_auth_used(&b->auth)) {
        return "oauth or a client certificate";
    }
    if (b->timeout_ms != SINK_TIMEOUT_MS_DEFAULT) {
        return "timeout";
    }
    return o->format != WEBHOOK_JSON ? "format" : NULL;
}

/* An engine may be stricter about its topics. */
static bool is_name(const char *text, size_t len_max)
{
    return strlen(text) <= len_max && text_is_word(bytes_text(text), "_-.");
}

static int check_target(const struct sink_options *o, struct why *why)
{
    const struct backend_options *b = &o->backend;
    const char *unusable = webhook_setting(o);

    if (b->engine == NULL && b->topic == NULL) {
        return backend_check(b, why);
    }
    if (b->engine == NULL || b->topic == NULL) {
        return why_set(why, RC_MALFORMED, "engine and topic must both be set");
    }
    if (!is_name(b->engine, ENGINE_SETTINGS_NAME_BYTES_MAX) ||
        !is_name(b->topic, TOPIC_BYTES_MAX)) {
        return why_set(why,
                       RC_MALFORMED,
                       "engine and topic must be up to %d and %d letters, "
                       "digits, '_', '-' and '.'",
                       ENGINE_SETTINGS_NAME_BYTES_MAX,
                       TOPIC_BYTES_MAX);
    }
    return unusable == NULL
               ? 0
               : why_set(why,
                         RC_MALFORMED,
                         "a sink with an engine cannot have %s: that is a "
                         "setting of webhooks",
                         unusable);
}

int sink_options_check(const struct sink_options *o, struct why *why)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    int rc = read_patterns(o, patterns, why);
    uint64_t ms;

    if (rc == 0 && o->since != NULL && !sink_options_since(o, &ms)) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "since: expected a time such as 2026-01-31T12:00:00Z");
    }
    if (rc == 0 && o->unconfirmed_after_ms > 0 &&
        o->unconfirmed_after_ms < SINK_UNCONFIRMED_MS_MIN) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "unconfirmed_after: must be at least %ds, because a "
                     "subscriber needs time to get a ping and respond",
                     SINK_UNCONFIRMED_MS_MIN / 1000);
    }
    return rc != 0 ? rc : check_target(o, why);
}

/* len 0: there is none of that number. */
static struct bytes format_name(unsigned format)
{
    struct bytes rest = bytes_text(WEBHOOK_FORMATS);
    struct bytes name;

    while (bytes_split(&rest, ' ', &name)) {
        if (format-- == 0) {
            return name;
        }
    }
    return bytes_of(NULL, 0);
}

static void print_member(const struct sink_member *m,
                         const struct sink_options *o,
                         bool shown,
                         struct buffer *out)
{
    const void *field = (const char *)o + m->offset;
    const struct texts *list = field;
    bool hidden = shown && m->type == SECRET_LIST;
    bool waits = o->unconfirmed_after_ms > 0;
    bool guarded = waits && !shown && field == &o->channels;

    if (!waits && field == &o->unconfirmed_after_ms) {
        return;
    }
    if (m->type >= NUMBER) {
        json_edit_number(out, m->name, *(const uint64_t *)field);
    } else if (m->type != TEXT) {
        json_edit_value(
            out, guarded ? GUARDED_CHANNELS : m->name, bytes_text("["));
        for (size_t i = 0; i < list->count; i++) {
            json_edit_item_string(
                out, bytes_text(hidden ? "(hidden)" : list->items[i]));
        }
        buffer_u8(out, ']');
    } else if (*(const char *const *)field != NULL) {
        char utc[TIMESTAMP_TEXT_BYTES_MAX];
        bool differs = field == &o->since && timestamp_normalize(o->since, utc);

        json_edit_text(
            out, m->name, differs ? utc : *(const char *const *)field);
    }
}

void sink_options_print(const struct sink_options *o,
                        bool shown,
                        struct buffer *out)
{
    bool guarded = !shown && backend_auth_used(&o->backend.auth);
    bool webhook = o->backend.engine == NULL;

    buffer_printf(out, "{\"name\":\"%s\"", o->name);
    if (webhook) {
        buffer_printf(out, ",\"%s\":", guarded ? GUARDED_URL : "url");
        backend_auth_print_url(o->backend.url, shown, out);
        backend_auth_print(&o->backend.auth, shown, out);
        json_edit_string(out, "format", format_name(o->format));
        if (o->backend.single_signature) {
            buffer_text(out, ",\"single_signature\":true");
        }
    }
    for (const struct sink_member *m = members; m->name != NULL; m++) {
        if (webhook || !m->http_only) {
            print_member(m, o, shown, out);
        }
    }
    buffer_u8(out, '}');
}

static bool parse_list(struct bytes value, size_t count_max, struct texts *ret)
{
    struct bytes item;
    struct json j;

    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        return false;
    }
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *text = json_value_string(item);

        if (text == NULL || ret->count == count_max) {
            return false;
        }
        texts_add(ret, bytes_text(text));
    }
    return true;
}

/* Every release has written the numbers up to parked_max. */
static bool parse_number(const struct sink_member *m,
                         struct bytes value,
                         uint64_t *ret)
{
    return value.len == 0 ? m->offset > AT(parked_max)
                          : text_decimal(value, ret) && *ret >= m->least &&
                                *ret <= m->most;
}

static bool parse_format(struct bytes definition,
                         bool optional,
                         enum webhook_format *ret)
{
    struct bytes value = json_value_find(definition, "format");
    AUTO_FREE char *name = json_value_string(value);

    for (unsigned i = 0; name != NULL && format_name(i).len > 0; i++) {
        if (bytes_equal_text(format_name(i), name)) {
            *ret = i;
            return true;
        }
    }
    return optional && value.len == 0;
}

static int parse_target(struct bytes definition,
                        struct backend_options *ret,
                        struct why *why)
{
    bool guarded;

    if (!backend_auth_parse(definition, &ret->auth)) {
        return why_set(why,
                       RC_MALFORMED,
                       "an oauth or client certificate setting is invalid");
    }
    ret->single_signature =
        json_value_type(json_value_find(definition, "single_signature")) ==
        JSON_TRUE;
    guarded = backend_auth_used(&ret->auth);
    ret->url = json_value_string(
        json_value_find(definition, guarded ? GUARDED_URL : "url"));
    return guarded && json_value_find(definition, "url").len > 0
               ? why_set(why,
                         RC_MALFORMED,
                         "url: with credentials, the member must be "
                         "named " GUARDED_URL)
               : 0;
}

int sink_options_parse(struct bytes definition,
                       struct sink_options *ret,
                       struct why *why)
{
    AUTO_FREE char *name =
        json_value_string(json_value_find(definition, "name"));
    bool engine = json_value_given(json_value_find(definition, "engine"));
    bool listed = true;
    int rc;

    *ret = (struct sink_options){
        .backend = {.status_only = true,
                    .timeout_ms = SINK_TIMEOUT_MS_DEFAULT}};
    for (const struct sink_member *m = members; m->name != NULL; m++) {
        struct bytes value = json_value_find(definition, m->name);
        void *field = (char *)ret + m->offset;

        if (engine && m->http_only && value.len == 0) {
            continue;
        }
        if (field == &ret->channels && value.len == 0) {
            value = json_value_find(definition, GUARDED_CHANNELS);
        }
        if (m->type == TEXT) {
            *(const char **)field = json_value_string(value);
        } else if (m->type < TEXT) {
            listed &= parse_list(value, m->most, field);
        } else if (!parse_number(m, value, field)) {
            return why_set(why,
                           RC_MALFORMED,
                           "%s: expected %" PRIu64 " to %" PRIu64,
                           m->name,
                           m->least,
                           m->most);
        }
    }
    if (!listed || !parse_format(definition, engine, &ret->format)) {
        return why_set(why,
                       RC_MALFORMED,
                       "format, channels, headers or secrets is invalid");
    }
    rc = sink_options_name(ret, bytes_text(name != NULL ? name : ""), why);
    rc = rc != 0 ? rc : parse_target(definition, &ret->backend, why);
    return rc != 0 ? rc : sink_options_check(ret, why);
}

void sink_options_done(struct sink_options *o)
{
    texts_done(&o->channels);
    for (const struct sink_member *m = members; m->name != NULL; m++) {
        if (m->type == TEXT) {
            void **text = (void *)((char *)o + m->offset);

            free(*text);
            *text = NULL;
        }
    }
    backend_options_done(&o->backend);
}
