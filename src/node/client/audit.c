/* SPDX-License-Identifier: Apache-2.0 */
/* A client's lines have the id that handlers and connection events know it by.
 */
#include "src/node/client/audit.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/key/api_key.h"
#include "proto/key/rights.h"
#include "proto/proxy/ip.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/shard_options.h"

#define VALUE_BYTES_MAX 300
#define TARGET_BYTES_MAX 4096 /* of an admin action: 100 event identifiers */
#define LINE_BYTES_MAX (8192 + 6 * TARGET_BYTES_MAX) /* with JSON escapes */

static void print_text(const char *name, const char *value, struct buffer *out)
{
    if (value != NULL) {
        json_edit_string(
            out, name, bytes_of(value, strnlen(value, VALUE_BYTES_MAX)));
    }
}

/* Queries of the audit log know a request for metrics or status as "admin". So
 * "monitor" stands only for a credential that has no more than that role. */
static const char *operation_of(const struct audit_entry *entry)
{
    const struct grant *g = entry->grant;

    if (entry->operation != NULL &&
        strcmp(entry->operation, rights_name(RIGHT_MONITOR)) == 0 &&
        (g == NULL || g->admin || !g->monitor)) {
        return rights_name(RIGHT_ADMIN);
    }
    return entry->operation;
}

void audit(const struct client *client, const struct audit_entry *entry)
{
    static const char *const kinds[] = {
        "granted", "refused", "ended", "revoked", "administered"};
    const struct shard_audit *log = &client->shard->options.audit;
    char address[IP_TEXT_BYTES_MAX];
    char time[TEXT_TIME_LEN];
    CLEANUP(buffer_done) struct buffer out = {.cap = LINE_BYTES_MAX};
    uint8_t id[16];

    if (log->write == NULL) {
        return;
    }
    text_time(client->shard->now.wall_ms, time);
    ip_print(&client->address, address);
    client_uuid(client, id);
    buffer_printf(&out, "{\"time\":\"%.*s\"", TEXT_TIME_LEN, time);
    print_text("event", kinds[entry->kind], &out);
    print_text("operation", operation_of(entry), &out);
    if (entry->grant != NULL) {
        print_text(
            "mode",
            auth_rules_mode_name((enum auth_mode)entry->grant->terms.mode),
            &out);
        print_text("id", entry->grant->id, &out);
    }
    if (entry->channel != NULL) {
        json_edit_string(&out, "channel", channel_name_view(entry->channel));
    }
    print_text(
        "api", client->api != 0 ? shard_api_of(client)->api.id : NULL, &out);
    if (entry->target != NULL) {
        size_t max = entry->kind == AUDIT_ADMINISTERED ? TARGET_BYTES_MAX
                                                       : VALUE_BYTES_MAX;

        json_edit_string(&out,
                         "target",
                         bytes_of(entry->target, strnlen(entry->target, max)));
    }
    print_text("reason", entry->reason, &out);
    print_text("address", address, &out);
    buffer_text(&out, ",\"connection\":\"");
    buffer_uuid(&out, id);
    buffer_text(&out, "\"}\n");
    check(!out.overflowed);
    log->write(log->context,
               buffer_view(&out),
               entry->kind == AUDIT_REFUSED   ? SHARD_AUDIT_STRANGER
               : entry->kind >= AUDIT_REVOKED ? SHARD_AUDIT_ADMIN
                                              : SHARD_AUDIT_CLIENT);
}

char *audit_path(const struct client *client)
{
    struct bytes path = http_request_path(client->request);
    const uint8_t *key = memmem(
        path.data, path.len, API_KEY_TEXT_PREFIX, strlen(API_KEY_TEXT_PREFIX));

    if (key == NULL) {
        static const char aws[] = "/apikeys/" API_KEY_AWS_PREFIX;

        key = memmem(path.data, path.len, aws, strlen(aws));
        key = key != NULL ? key + strlen("/apikeys/") : NULL;
    }
    return texts_string(
        key != NULL ? bytes_of(path.data, (size_t)(key - path.data)) : path);
}
