/* SPDX-License-Identifier: Apache-2.0 */
/* Written as often as it changes, which is seldom. */
#include "src/io/cluster/cluster_table.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "cluster/shared/registry_key.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/os/clock.h"
#include "src/io/os/file.h"
#include "src/io/os/logger.h"

#include <inttypes.h>

#define SAVE_RETRY_MS 5000

#define HEADER_NAME "weir members "

/* Field 15 of a Member, length-delimited. gossip.proto reserves it. */
#define HEADER_TAG 0x7a

static void append_header(struct buffer *out)
{
    const struct bytes text = bytes_text(HEADER_NAME "1");

    buffer_u16(out, (uint16_t)(2 + text.len));
    buffer_u8(out, HEADER_TAG);
    buffer_u8(out, (uint8_t)text.len);
    buffer_append(out, text);
}

/* Removes the header, if there is one. False: it names a newer version. */
static bool take_header(struct bytes *file)
{
    struct bytes rest = *file;
    struct bytes header;
    uint16_t len;

    if (!bytes_take_u16(&rest, &len) || !bytes_take(&rest, len, &header) ||
        len < 2 || header.data[0] != HEADER_TAG) {
        return true;
    }
    *file = rest;
    return !file_names_newer_version(bytes_from(header, 2), HEADER_NAME, 1);
}

/* A member's identity changes when its log is migrated from format 1
 * (storage/log/log_meta.c). Any other identity stays as it is. */
static void append_member(void *table, const struct gossip_member *member)
{
    struct gossip_member migrated = *member;

    migrated.id = event_origin_node(member->id);
    gossip_table_append(&migrated, table);
}

int cluster_table_read(const char *path, struct buffer *ret, struct why *why)
{
    CLEANUP(buffer_done) struct buffer file = {.cap = CLUSTER_TABLE_BYTES_MAX};
    struct bytes records;
    int rc;

    if (!file_exists(path)) {
        return 0;
    }
    rc = file_read(path, &file, why);
    if (rc != 0) {
        return rc;
    }
    records = buffer_view(&file);
    if (!take_header(&records)) {
        return file_too_new(why, path);
    }
    if (records.len == 0 ||
        gossip_table_read(records, append_member, ret) != RC_OK) {
        return why_set(why,
                       RC_CORRUPT,
                       "the cluster member list '%s' is damaged: remove it, "
                       "and name another node with cluster.join or --join",
                       path);
    }
    return 0;
}

/* The hub's does not change when a member that has left is forgotten. */
static uint64_t digest_of(const struct hub *hub)
{
    uint64_t digest = hub_table_digest(hub);
    const struct gossip_member *m;

    for (size_t i = 0; (m = membership_at(hub_membership(hub), i)) != NULL;
         i++) {
        digest += m->state == GOSSIP_LEFT ? m->id : 0;
    }
    return digest;
}

void cluster_table_save(struct cluster_table *t, const struct hub *hub)
{
    CLEANUP(buffer_done) struct buffer table;
    uint64_t digest = digest_of(hub);
    struct why why;

    buffer_init(&table, CLUSTER_TABLE_BYTES_MAX);
    if (digest == t->digest || clock_now().mono_ms < t->save_due_ms) {
        return;
    }
    append_header(&table);
    hub_table(hub, &table);
    metrics_set(t->metrics, file_since_ms, clock_now().mono_ms);
    if (file_write(t->path, 0600, buffer_view(&table), &why) == 0) {
        t->digest = digest;
    } else {
        t->save_due_ms = clock_now().mono_ms + SAVE_RETRY_MS;
        logger_line(LOGGER_CLUSTER_TABLE, "reason=\"%s\"", why.text);
    }
    metrics_set(t->metrics, file_since_ms, 0);
}
