/* SPDX-License-Identifier: Apache-2.0 */
/* A line names a resource, and never shows its definition. */
#include "src/config/control_plane/plane_report.h"

#include "base/cleanup.h"
#include "src/config/control_plane/plane_file.h"
#include "src/io/os/logger.h"

#include <inttypes.h>

static void report(enum logger_event event,
                   const struct resource *r,
                   const char *reason)
{
    CLEANUP(buffer_done) struct buffer name = {.cap = WHY_BYTES_MAX};

    resource_describe(r, &name);
    logger_line(event,
                "resource=\"%.*s\" reason=\"%s\"",
                (int)name.len,
                (const char *)name.data,
                reason);
}

void plane_report_deleted(const struct catalog *c)
{
    for (size_t i = 0; i < c->former.count; i++) {
        const struct resource *r = c->former.items[i];

        if (plane_file_is_protected(r) && !r->changed &&
            catalog_same(c, r) == NULL) {
            report(LOGGER_CATALOG_DELETED,
                   r,
                   r->implied ? "it was implicit, and the API now has another "
                                "namespace; declare it to keep it"
                              : "a reload, a start or a request at this node");
        }
    }
}

void plane_report_pending(const struct resource *r)
{
    report(LOGGER_CONFIG_DELETION_PENDING,
           r,
           "the file does not declare it; a reload or restart deletes it");
}

void plane_report_held(const struct texts *held, struct texts *warnings)
{
    for (size_t i = 0; i < held->count; i++) {
        struct why why;

        (void)why_set(&why,
                      RC_DENIED,
                      "%s, which deletes stored events for good; the former "
                      "retention applies until you " CONFIG_SNAPSHOT_CONFIRM,
                      held->items[i]);
        if (warnings != NULL) {
            texts_add(warnings, bytes_text(why.text));
        } else {
            logger_line(
                LOGGER_CONFIG_DELETION_PENDING, "reason=\"%s\"", why.text);
        }
    }
}

void plane_report_overruled(struct plane *p)
{
    const struct catalog_list *said = &p->file.declared->all;

    catalog_follow(&p->catalog, p->registry);
    for (size_t i = 0; i < said->count; i++) {
        const struct resource *there =
            catalog_same(&p->catalog, said->items[i]);

        if (there == NULL || !bytes_equal(there->spec, said->items[i]->spec)) {
            report(LOGGER_CONFIG_OVERRULED,
                   said->items[i],
                   there == NULL ? "the resource does not exist in the cluster"
                                 : "the cluster has a different definition");
        }
    }
}

void plane_report_changed(const struct plane *p, const struct catalog *c)
{
    logger_line(LOGGER_CATALOG_CHANGED,
                "apis=%zu resources=%zu sum=%016" PRIx64,
                p->config->api_count,
                c->all.count,
                c->sum);
    for (size_t i = 0; i < p->config->error_count; i++) {
        const struct config_error *e = p->config->errors[i];

        if (!e->tolerated || e->of_engine) {
            report(LOGGER_CATALOG_FAULT, e->resource, e->why.text);
        }
    }
    if (c->unread > 0) {
        logger_line(
            LOGGER_CATALOG_FAULT,
            "resources=%zu reason=\"this release does not support them\"",
            c->unread);
    }
}

void plane_report_without_host(const struct change *c)
{
    const struct resource *api =
        catalog_find(&c->catalog, RESOURCE_API, "", c->created_api);

    if (api != NULL && change_needs_host(c, api)) {
        logger_line(LOGGER_CATALOG_NO_HOST_NAME,
                    "api=%s action=\"set admin.dns to *.DOMAIN\"",
                    api->name);
    }
}
