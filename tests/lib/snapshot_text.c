/* SPDX-License-Identifier: Apache-2.0 */
/* Code may be large, so only its checksum is printed. */
#include "tests/lib/snapshot_text.h"

#include "base/hash.h"
#include "src/node/config/config_sink.h"

#include <inttypes.h>

static const char *url_of(const struct backend *b)
{
    return b != NULL && b->options.url != NULL ? b->options.url : "-";
}

static void print_namespace(const struct namespace_rules *n, struct buffer *out)
{
    const struct handler *h = n->handler;

    buffer_printf(out,
                  "namespace %s durability=%d copies=%u events=%" PRIu64
                  " modes=%x,%x",
                  h->name,
                  (int)n->durability,
                  n->copies,
                  n->window.channel.events_max,
                  n->publish_modes,
                  n->subscribe_modes);
    for (size_t i = 0; i < HANDLER_OPERATIONS; i++) {
        buffer_printf(out,
                      " hook=%d,%s,%u",
                      (int)h->hooks[i].kind,
                      url_of(h->hooks[i].backend),
                      (unsigned)h->hooks[i].bus.len);
    }
    if (h->code != NULL) {
        buffer_printf(out,
                      " code=%" PRIx64,
                      hash_checksum(bytes_text(h->code->options.code)));
    }
    buffer_u8(out, '\n');
}

static void print_api(const struct shard_rules *r, struct buffer *out)
{
    const struct auth_options *auth = &r->auth->options;

    buffer_printf(out,
                  "api %s name=%s modes=%x,%x,%x keepalive=%" PRIu64,
                  api_shown_id(&r->api),
                  r->api.name != NULL ? r->api.name : "",
                  auth->connect_modes,
                  auth->publish_modes,
                  auth->subscribe_modes,
                  r->limits->keepalive_ms);
    for (size_t i = 0; i < r->api.domains.count; i++) {
        buffer_printf(out, " domain=%s", r->api.domains.items[i]);
    }
    for (size_t i = 0; i < r->api.unassociated.count; i++) {
        buffer_printf(out, " unassociated=%s", r->api.unassociated.items[i]);
    }
    for (size_t i = 0; i < r->api.key_count; i++) {
        buffer_printf(out,
                      " key=%" PRIu64 ",%" PRIx64,
                      r->api.keys[i].end_ms,
                      api_number_of(&r->api.keys[i]));
    }
    buffer_u8(out, '\n');
    for (size_t i = 0; i < r->namespaces->count; i++) {
        print_namespace(r->namespaces->items[i], out);
    }
}

void snapshot_text(const struct config_snapshot *s, struct buffer *out)
{
    for (size_t i = 0; i < s->api_count; i++) {
        print_api(&s->apis[i], out);
    }
    for (size_t i = 0; i < s->sink_count; i++) {
        const struct sink_options *o = &s->sinks[i]->options;

        buffer_printf(out, "sink %s ", o->name);
        if (s->sinks[i]->error != NULL) {
            buffer_text(out, s->sinks[i]->error);
        } else {
            sink_options_print(o, false, out);
        }
        buffer_u8(out, '\n');
    }
    for (size_t i = 0; i < s->error_count; i++) {
        const struct config_error *e = s->errors[i];

        buffer_printf(out, "error %s: %s\n", e->resource->name, e->why.text);
    }
    buffer_printf(
        out, "%zu of %zu unusable\n", s->unusable_count, s->resource_count);
}
