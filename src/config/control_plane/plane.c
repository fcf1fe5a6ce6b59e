/* SPDX-License-Identifier: Apache-2.0 */
/* One catalog follows the registry, and each request works on a draft of it. */
#include "src/config/control_plane/plane.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "cluster/shared/registry.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/proxy/ip.h"
#include "src/config/catalog/change.h"
#include "src/config/catalog/operation.h"
#include "src/config/compile/compile_sources.h"
#include "src/config/control_plane/plane_catalog.h"
#include "src/config/control_plane/plane_file.h"
#include "src/config/control_plane/plane_floors.h"
#include "src/config/control_plane/plane_keys.h"
#include "src/config/control_plane/plane_report.h"
#include "src/config/control_plane/plane_retention.h"
#include "src/config/load/load_catalog.h"
#include "src/config/load/settings_load.h"
#include "src/config/template/export_template.h"
#include "src/config/template/stack.h"
#include "src/io/backend/worker.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/api/control_api.h"
#include "src/node/auth/token.h"
#include "src/node/config/apis.h"
#include "src/node/config/config_sink.h"
#include "storage/log/log_seek.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

/* In the registry: a byte, and the members that the node's file had last. */
#define FILE_KEY ".file"

/* In the registry, while the file has tentative edits (plane.h): the value that
 * FILE_KEY had before the first of them. */
#define SETTLED_KEY ".file-settled"

/* A node that was cut off has its peers' changes this long after its return. */
#define CATCH_UP_MS 5000

/* One change, and what it is made with. */
struct plane_work {
    struct plane *plane;
    const struct settings *settings;
    struct config_node node;
    struct config_snapshot *validated; /* NULL: nothing was validated */
    struct change change;
    struct change_world world;
    struct worker worker;
    char dns[ADDRESS_URL_BYTES_MAX];
    uint64_t now_ms;
    bool from_file; /* a file that an earlier release accepted must load */
    bool deletes;   /* the request is an explicit deletion */
    bool tentative; /* the peers may have changes that it must not undo */
};

static int try_code(void *context,
                    struct bytes code,
                    bool any_syntax,
                    enum handler_kind ret[HANDLER_OPERATIONS],
                    struct why *why)
{
    struct plane_work *w = context;
    AUTO_FREE char *use =
        handler_code_use("tried", HANDLER_CODE_FILE, code, any_syntax);
    int rc = w->worker.pid != 0
                 ? 0
                 : worker_start(
                       &w->settings->server.backends.workers, &w->worker, why);

    if (rc == RC_NOT_FOUND) {
        return RC_MALFORMED; /* no use asking again */
    }
    return rc != 0 ? rc : worker_try(&w->worker, use, ret, why);
}

/* Decides whether the cluster can serve a changed catalog.
 * Only what the change introduces counts, so an old error blocks nothing. */

/* The resource of `c` that is refused, with the reason; NULL: none is. */
static const struct resource *validate(void *context,
                                       const struct catalog *c,
                                       struct why *why)
{
    struct plane_work *w = context;
    const struct plane *p = w->plane;
    const struct config_error *error;
    const struct resource *r;

    config_snapshot_unref(w->validated);
    w->validated = config_compile(c, &w->node, p->config);
    error = config_compile_new_error(w->validated, p->config, !w->from_file);
    if (error != NULL) {
        *why = error->why;
        return catalog_same(c, error->resource);
    }
    r = compile_sources_find_moved(w->validated, p->config, c, why);
    if (r == NULL && p->log != NULL) {
        struct vector read;

        log_seek_vector(p->log, &read);
        r = compile_sources_find_returned(
            w->validated, p->config, c, &read, why);
    }
    if (r == NULL) {
        r = compile_sources_find_mixed(w->validated, p->config, c, why);
    }
    return r;
}

/* Who listens everywhere is reached by the name that the admin has used.
 * Returns whether clients use TLS there. */
static bool find_dns(const struct plane *p,
                     struct bytes host,
                     char ret[ADDRESS_URL_BYTES_MAX])
{
    const struct texts *urls = &p->file.settings->cluster_urls;
    const char *said = p->file.settings->dns;
    bool everywhere = strcmp(p->clients.host, "0.0.0.0") == 0 ||
                      strcmp(p->clients.host, "::") == 0;

    for (size_t i = 0; said == NULL && i < urls->count; i++) {
        said = strncmp(urls->items[i], "https://", 8) == 0 ? urls->items[i] + 8
                                                           : NULL;
    }
    host = ip_without_port(host);
    if (said != NULL) {
        (void)snprintf(
            ret, ADDRESS_URL_BYTES_MAX, "%.*s", (int)strcspn(said, "/"), said);
    } else if (p->file.settings->dns_domain != NULL) {
        (void)snprintf(ret,
                       ADDRESS_URL_BYTES_MAX,
                       "*.%s:%u",
                       p->file.settings->dns_domain,
                       p->clients.port);
    } else if (everywhere && host.len > 0) {
        (void)snprintf(ret,
                       ADDRESS_URL_BYTES_MAX,
                       "%.*s:%u",
                       (int)host.len,
                       (const char *)host.data,
                       p->clients.port);
    } else {
        address_print(&p->clients, ret);
    }
    return said != NULL || p->file.settings->tls.listen.host[0] != '\0';
}

/* RC_UNSUPPORTED: this release could misread the catalog, or damage it. */
static int check_format(const struct catalog *c, struct why *why)
{
    if (c->format <= CATALOG_FORMAT) {
        return 0;
    }
    return why_set(why,
                   RC_UNSUPPORTED,
                   "the catalog of APIs has format %" PRIu64 ", and this "
                   "release reads formats up to %d; upgrade this node",
                   c->format,
                   CATALOG_FORMAT);
}

/* Bring the catalog and the snapshot up to date with the registry. */
static void refresh(struct plane *p)
{
    struct config_snapshot *before = p->config;
    uint64_t inputs[3];
    uint64_t hash;

    catalog_follow(&p->catalog, p->registry);
    inputs[0] = p->catalog.sum;
    inputs[1] = p->catalog.added_sinks_revision;
    inputs[2] = p->node.revision;
    hash = hash_checksum(bytes_of(inputs, sizeof(inputs)));
    if (before == NULL ||
        (hash != p->config_inputs && check_format(&p->catalog, NULL) == 0)) {
        p->config =
            config_compile(&p->catalog,
                           &p->node,
                           p->validated != NULL ? p->validated : before);
        p->config_inputs = hash;
        config_snapshot_unref(before);
    }
    config_snapshot_unref(p->validated);
    p->validated = NULL;
}

static void begin_work(struct plane_work *w,
                       struct plane *p,
                       const struct settings *settings)
{
    *w = (struct plane_work){.plane = p,
                             .settings = settings,
                             .node = p->node,
                             .now_ms = clock_now().wall_ms};
    w->world = (struct change_world){w,
                                     randombytes_buf,
                                     p->issuer,
                                     w->dns,
                                     try_code,
                                     validate,
                                     settings->keys_select_api,
                                     settings->keys_select_api /* --dev */,
                                     &w->node.aws,
                                     w->node.auth};
    w->change = (struct change){.world = &w->world, .now_s = w->now_ms / 1000};
    refresh(p);
    catalog_draft(&w->change.catalog, &p->catalog);
}

static void end_work(struct plane_work *w)
{
    worker_end(&w->worker);
    config_snapshot_unref(w->validated);
    catalog_done(&w->change.catalog);
    catalog_done(&w->change.added);
}

static struct plane_floors floors_of(const struct plane_work *w)
{
    return (struct plane_floors){.log = w->plane->log,
                                 .registry = w->plane->registry,
                                 .draft = &w->change.catalog,
                                 .before = w->plane->config,
                                 .after = w->validated,
                                 .deletes = w->deletes};
}

static bool has_tentative_edits(const struct plane *p)
{
    return registry_get(p->registry, SETTLED_KEY, NULL) != 0;
}

static void keep(const struct plane_work *w, bool first)
{
    CLEANUP(buffer_wipe) struct buffer changes = {.cap = SIZE_MAX / 4};
    struct plane_floors floors = floors_of(w);
    struct plane *p = w->plane;

    /* A first configuration replaces only the implied namespace, which has no
     * events here. Its floor would expire those of the cluster. */
    if (!first) {
        plane_floors_put(&floors, &changes);
    }
    catalog_changes(&w->change.catalog, &changes);
    if (w->tentative) {
        buffer_append(&p->unsettled, buffer_view(&changes));
        plane_file_favor_deletions(p->registry, &w->change.catalog);
    }
    /* Without a time, the change is stamped just after what it replaces. It
     * then loses to every change that this node has not yet heard of. */
    registry_put_all(p->registry,
                     w->tentative ? 0 : w->now_ms,
                     buffer_view(&changes),
                     first);
    p->has_written = true;
    plane_report_deleted(&w->change.catalog);
}

/* One reading of the file, with the draft that results from it. */
struct plane_reading {
    struct plane_work work;
    struct plane_file_edit edit;
    struct catalog said;    /* the file, and what is held back from it */
    struct config_log log;  /* the same for the limits of the log */
    struct buffer members;  /* the next value of FILE_KEY */
    struct texts conflicts; /* see plane_file_follow() */
    struct texts held;      /* see plane_retention.h */
    bool first;
};

static void end_reading(struct plane_reading *r)
{
    end_work(&r->work);
    catalog_done(&r->said);
    buffer_done(&r->members);
    texts_done(&r->conflicts);
    texts_done(&r->held);
}

/* Replace the draft with one that has the edits of `r->said`. */
static int follow_file(struct plane *p,
                       const struct settings *settings,
                       struct plane_reading *r,
                       struct why *why)
{
    struct plane_work *w = &r->work;
    struct change *c = &w->change;

    end_work(w);
    begin_work(w, p, settings);
    w->node = settings_load_node(settings);
    w->node.shard_count = p->node.shard_count;
    w->node.revision = p->node.revision + 1;
    w->node.log = r->log;
    w->node.log.is_held = r->held.count > 0;
    w->from_file = true;
    texts_done(&r->conflicts);
    buffer_clear(&r->members);
    buffer_u8(&r->members, 1);
    if (!plane_file_follow(c, &r->edit, &r->members, &r->conflicts) ||
        (!r->first && !change_finish(c))) {
        (void)change_name_culprit(c);
        return why_set(why, RC_MALFORMED, "%s", c->why.text);
    }
    return !r->members.overflowed
               ? 0
               : why_set(why,
                         RC_MALFORMED,
                         "the section names in the configuration are too long");
}

static bool is_out_of_touch(const struct plane *p)
{
    return !p->ready || p->server.is_cut_off(p->server.context);
}

static bool has_all_events(const struct plane *p)
{
    return !p->has_cluster || p->has_caught_up ||
           (p->ready && *p->server.has_all);
}

/* What follow_harmless() has decided holds until this changes. */
static uint64_t hold_grounds(const struct plane *p)
{
    return p->catalog.sum + has_all_events(p);
}

/* As follow_file(), but without the edits that would delete stored events. A
 * window applies to the peers too, whose events this node may lack. */
static int follow_harmless(struct plane *p,
                           const struct settings *settings,
                           struct plane_reading *r,
                           struct why *why)
{
    struct plane_retention stored = {p->log, &p->catalog, p->config, &r->held};
    struct plane_retention shared = stored;
    struct plane_work *w = &r->work;
    int rc;

    plane_retention_hold_sizes(&stored, &r->log);
    if ((rc = follow_file(p, settings, r, why)) != 0) {
        return rc;
    }
    if (!has_all_events(p)) {
        shared.log = NULL;
    }
    if (plane_retention_hold_sections(
            &shared, &w->change.catalog, w->validated, &r->said)) {
        rc = follow_file(p, settings, r, why);
    }
    if (rc == 0 && plane_retention_hold_age(&stored, w->validated, &r->log)) {
        rc = follow_file(p, settings, r, why);
    }
    return rc == 0 ? 0
                   : why_wrap(why,
                              rc,
                              "only a reload shortens the retention, and the "
                              "former one does not go with this file");
}

/* `before` and `now` are values of FILE_KEY. */
static void keep_file(const struct plane_work *w,
                      bool first,
                      struct bytes before,
                      struct bytes now,
                      const struct catalog *said)
{
    struct plane *p = w->plane;
    struct bytes members = bytes_from(before, !first);

    if (w->settings->server.cell.catalog) {
        plane_file_mark(p->registry, w->now_ms, members);
        plane_file_mark(p->registry, w->now_ms, bytes_from(now, 1));
    }
    plane_file_remember(p->registry, w->now_ms, said);
    if (w->change.catalog.changed.count > 0 || !bytes_equal(before, now)) {
        if (w->tentative && !has_tentative_edits(p)) {
            registry_put(p->registry, w->now_ms, SETTLED_KEY, before);
        }
        keep(w, first);
        registry_put(p->registry, w->now_ms, FILE_KEY, now);
        plane_file_release(p->registry, clock_now().wall_ms, members, said);
    }
    if (!has_tentative_edits(p)) {
        plane_file_forget(p->registry, w->now_ms, bytes_from(now, 1));
    }
}

/* What a node says at its first start is no change, but a first configuration:
 * it gives way to all that the cluster may have, which is not known yet. */
static int take_file(struct plane *p,
                     struct plane_source next,
                     enum server_reload cause,
                     bool tentative,
                     struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer before = {.cap = REGISTRY_VALUE_BYTES_MAX};
    bool first = registry_get(p->registry, FILE_KEY, &before) == 0;
    struct bytes members = bytes_from(buffer_view(&before), !first);
    CLEANUP(end_reading)
    struct plane_reading r = {
        .edit = {members, p->registry, p->file.declared, &r.said},
        .log = settings_load_node(next.settings).log,
        .members.cap = REGISTRY_VALUE_BYTES_MAX,
        .first = first};
    struct plane_work *w = &r.work;
    uint64_t grounds;
    int rc;

    refresh(p);
    grounds = hold_grounds(p);
    if (check_format(&p->catalog, why) != 0) {
        return RC_UNSUPPORTED;
    }
    catalog_draft(&r.said, next.declared);
    if (cause == SERVER_RELOAD_SAVED) {
        plane_file_retain(&p->catalog, members, &r.said, plane_report_pending);
    }
    rc = first || cause == SERVER_RELOAD_ASKED
             ? follow_file(p, next.settings, &r, why)
             : follow_harmless(p, next.settings, &r, why);
    if (rc != 0) {
        return rc;
    }
    if (r.conflicts.count > 0 &&
        (p->warnings != NULL || (p->ready && cause == SERVER_RELOAD_ASKED))) {
        return why_set(why, RC_EXISTS, "%s", r.conflicts.items[0]);
    }
    plane_report_held(&r.held, p->warnings);
    if (p->warnings != NULL) {
        struct plane_floors floors = floors_of(w);

        if (!first) {
            plane_floors_warn(&floors, p->warnings);
        }
        return 0;
    }
    for (size_t i = 0; i < r.conflicts.count; i++) {
        logger_line(
            LOGGER_CONFIG_OVERRULED, "reason=\"%s\"", r.conflicts.items[i]);
    }
    w->tentative = tentative && !first && p->has_cluster;
    keep_file(w, first, buffer_view(&before), buffer_view(&r.members), &r.said);
    plane_retention_remember(p->registry, &r.log);
    p->hold_grounds = grounds;
    p->file = next;
    p->node = w->node;
    p->validated = w->validated;
    w->validated = NULL;
    return 0;
}

/* Another node may have confirmed the shorter retention, or this one has
 * learned that the namespace is empty. */
static bool may_release_hold(const struct plane *p)
{
    return p->node.log.is_held && p->hold_grounds != hold_grounds(p);
}

/* Merge the tentative and the held edits again, now with the peers' changes.
 * They stay `tentative` while more of those may come. */
static void merge_again(struct plane *p, bool tentative)
{
    CLEANUP(buffer_done)
    struct buffer settled = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct why why;

    if (registry_get(p->registry, SETTLED_KEY, &settled) != 0) {
        registry_put(p->registry, 0, FILE_KEY, buffer_view(&settled));
        registry_put(p->registry, 0, SETTLED_KEY, bytes_of(NULL, 0));
    } else if (tentative || !may_release_hold(p)) {
        return;
    }
    p->hold_grounds = hold_grounds(p);
    if (take_file(p, p->file, SERVER_RELOAD_SAVED, tentative, &why) != 0) {
        logger_line(LOGGER_CONFIG_OVERRULED, "reason=\"%s\"", why.text);
    }
    buffer_wipe(&p->unsettled);
}

/* A node that has heard its peers confirms the edits that it found at its
 * start, and merges those again that have lost. One that serves alone only
 * stamps its edits once more, so that they win over those of a later start. */
static void settle(struct plane *p, bool at_start)
{
    bool heard = at_start && !is_out_of_touch(p);

    plane_file_confirm(p->registry,
                       heard ? clock_now().wall_ms : 0,
                       buffer_view(&p->unsettled));
    if (p->unsettled.len > 0) {
        p->cut_off_ms = clock_now().mono_ms;
    }
    buffer_wipe(&p->unsettled);
    if (heard) {
        p->has_caught_up = true;
        merge_again(p, false);
        p->has_caught_up = false;
    }
    plane_report_overruled(p);
}

static void tick(void *context)
{
    struct plane *p = context;

    if (is_out_of_touch(p)) {
        p->cut_off_ms = clock_now().mono_ms;
    } else if ((has_tentative_edits(p) || may_release_hold(p)) &&
               clock_now().mono_ms >= p->cut_off_ms + CATCH_UP_MS) {
        merge_again(p, false);
        plane_report_overruled(p);
    }
}

int plane_take_file(struct plane *p,
                    struct plane_source next,
                    enum server_reload cause,
                    struct why *why)
{
    int rc = take_file(p, next, cause, is_out_of_touch(p), why);

    if (rc == 0 && p->ready) {
        settle(p, false);
    }
    return rc;
}

void plane_ready(struct plane *p, const struct address at[SERVER_PORTS])
{
    p->clients = at[at[SERVER_TLS].host[0] != '\0' ? SERVER_TLS : SERVER_PLAIN];
    p->ready = true;
    settle(p, true);
}

/* All nodes of a cluster derive the same issuer. */
static int open_plane(void *context,
                      struct log *log,
                      struct registry *registry,
                      const uint8_t *token_secret,
                      struct server_node node,
                      struct why *why)
{
    static const struct bytes purpose = BYTES_LITERAL("weir listed keys 1");
    uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
    uint8_t seed[crypto_sign_SEEDBYTES];
    struct plane *p = context;

    p->log = log;
    p->registry = registry;
    p->node.shard_count = node.shard_count;
    p->server = node;
    p->issuer = alloc_secret(crypto_sign_SECRETKEYBYTES);
    crypto_generichash(seed,
                       sizeof(seed),
                       purpose.data,
                       purpose.len,
                       token_secret,
                       TOKEN_SECRET_BYTES);
    crypto_sign_seed_keypair(public_key, p->issuer, seed);
    sodium_memzero(seed, sizeof(seed));
    plane_retention_recall(registry, &p->node.log);
    return take_file(p, p->file, SERVER_RELOAD_START, true, why);
}

static struct config_snapshot *current_config(void *context)
{
    struct plane *p = context;
    struct why why;

    refresh(p);

    /* A peer's change may have undone a tentative edit, such as a new secret,
     * so the edit is merged again before the shards get the change. A request
     * at this node may have undone the edit on purpose. */
    if (p->catalog.sum != p->logged_sum && p->ready && !p->has_written) {
        merge_again(p, true);
        refresh(p);
    }
    p->has_written = false;
    if (p->catalog.sum == p->logged_sum) {
        return p->config;
    }
    p->logged_sum = p->catalog.sum;
    if (check_format(&p->catalog, &why) == 0) {
        plane_report_changed(p, &p->catalog);
        plane_floors_note(p->registry, p->config);
    } else {
        logger_line(
            LOGGER_CATALOG_FAULT,
            "reason=\"%s\" action=\"the previous rules stay in effect\"",
            why.text);
    }
    return p->config;
}

/* Presents the sinks that POST /sinks added as resources, so that an export
 * includes them and a stack can import them. The added definition stays stored,
 * and applies again once the stack no longer has the sink.
 * An added sink becomes the resource that a file's section would. */

static void omit(const char *name, const char *reason, struct buffer *omitted)
{
    buffer_printf(omitted,
                  "%sThe sink %s is omitted: %s.",
                  omitted->len > 0 ? " " : "",
                  name,
                  reason);
}

/* Put the added sinks into `into`, except where it has the name. */
static void read_added(const struct catalog_list *added,
                       struct catalog *into,
                       struct buffer *omitted)
{
    for (size_t i = 0; i < added->count; i++) {
        struct config_sink *sink = config_sink_parse(
            bytes_text(added->items[i]->name), added->items[i]->spec);
        const struct sink_options *o = &sink->options;
        struct why why;

        if (catalog_find(into, RESOURCE_SINK, "", o->name) == NULL &&
            (sink->error != NULL || load_catalog_sink(o, into, &why) != 0)) {
            omit(
                o->name, sink->error != NULL ? sink->error : why.text, omitted);
        }
        config_sink_unref(sink);
    }
}

/* Fill `c->added`, before a template is applied. */
static void plane_sinks_read(struct change *c)
{
    CLEANUP(buffer_done) struct buffer unused = {.cap = WHY_BYTES_MAX};

    read_added(&c->catalog.added_sinks, &c->added, &unused);
}

/* As export_template(), with the added sinks. It omits those that no template
 * could create, and names them in Description. `c` must not be stored. */
static void plane_sinks_export(struct change *c,
                               bool with_secrets,
                               struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer omitted = {.cap = out->cap};
    const struct resource *r;
    struct why why;

    read_added(&c->catalog.added_sinks, &c->catalog, &omitted);
    /* For example, its namespace was deleted after the sink was added. */
    while (c->catalog.changed.count > 0 &&
           (r = c->world->judge(c->world->context, &c->catalog, &why)) !=
               NULL &&
           r->changed) {
        omit(r->name, why.text, &omitted);
        catalog_remove(&c->catalog, r);
    }
    export_template(&c->catalog, c->now_s, with_secrets, out);
    if (omitted.len > 0 && !out->overflowed) {
        out->len--; /* reopen the template's object */
        json_edit_string(out, "Description", buffer_view(&omitted));
        buffer_u8(out, '}');
    }
}

/* `weir apply` and `weir diff`. */
static bool apply(struct plane_work *w, struct call *call, bool *ret_keep)
{
    CLEANUP(texts_done) struct texts warnings = {0};
    struct bytes body = buffer_view(&call->body);
    struct buffer *out = &call->answer;
    struct plane_floors floors;

    plane_sinks_read(&w->change);
    if (!stack_run(&w->change, body, ret_keep, out)) {
        return false;
    }
    w->deletes = json_value_true(json_value_find(body, "delete"));
    floors = floors_of(w);
    if (!w->deletes && !plane_floors_spare(&floors, &w->change)) {
        return false;
    }
    plane_floors_warn(&floors, &warnings);
    if (warnings.count > 0 && !out->overflowed) {
        out->len--;
        json_edit_list(out, "warnings", &warnings);
        buffer_u8(out, '}');
    }
    return true;
}

static bool run(struct plane_work *w,
                struct call *call,
                struct bytes query,
                bool *ret_keep)
{
    const struct operation_request request = {
        call->method, bytes_text(call->path), query, buffer_view(&call->body)};
    struct registry *registry = w->plane->registry;
    struct change *c = &w->change;
    bool post = strcmp(call->method, "POST") == 0;
    bool get = strcmp(call->method, "GET") == 0;

    *ret_keep = !get;
    w->deletes = strcmp(call->method, "DELETE") == 0;
    if (check_format(&c->catalog, &c->why) != 0) {
        c->error = CHANGE_INTERNAL;
        return false;
    }
    if (get && strcmp(call->path, "/control/export") == 0) {
        bool secrets = bytes_equal_nocase(query, "secrets=true") ||
                       bytes_equal_text(query, "secrets=1");

        plane_keys_omit_revoked(c, registry);
        plane_sinks_export(c, secrets, &call->answer);
        return true;
    }
    if (post && strcmp(call->path, "/control/apply") == 0) {
        return apply(w, call, ret_keep);
    }
    if (post && strcmp(call->path, "/control/keys") == 0) {
        return plane_keys_import(c, registry, request.body, &call->answer);
    }
    return operation_run(c, &request, &call->answer);
}

static void answer(void *context, struct call *call)
{
    struct bytes host = buffer_view(&call->fields);
    CLEANUP(end_work) struct plane_work w;
    struct plane *p = context;
    struct bytes query = {0};
    const char *type;
    bool kept;
    bool tls;

    begin_work(&w, p, p->file.settings);
    (void)bytes_split(&host, '\n', &query);
    tls = find_dns(p, host, w.dns);
    if (strcmp(call->path, CONTROL_API_CATALOG) == 0) {
        plane_catalog_answer(
            &(struct plane_catalog){&w.change, p->config, &p->node, tls},
            query,
            call);
        return;
    }
    if (run(&w, call, query, &kept) &&
        ((!call->answer.overflowed && !call->fields.overflowed) ||
         change_refuse(&w.change,
                       CHANGE_BAD,
                       "the query or the response is too large"))) {
        call->status = 200;
        call->read_only = !kept;
        if (kept) {
            keep(&w, false);
            plane_report_without_host(&w.change);
            p->validated = w.validated;
            w.validated = NULL;
        }
        return;
    }
    buffer_clear(&call->answer);
    call->status = change_tell(&w.change, &type, &call->answer);
    (void)snprintf(call->failure, sizeof(call->failure), "%s", type);
}

void plane_init(struct plane *p, struct plane_source file)
{
    *p = (struct plane){.file = file,
                        .node = settings_load_node(file.settings),
                        .unsettled.cap = SIZE_MAX / 4};
}

void plane_done(struct plane *p)
{
    config_snapshot_unref(p->config);
    config_snapshot_unref(p->validated);
    catalog_done(&p->catalog);
    buffer_wipe(&p->unsettled);
    alloc_secret_free(p->issuer);
}

struct server_plane plane_view(struct plane *p)
{
    return (struct server_plane){.context = p,
                                 .open = open_plane,
                                 .config = current_config,
                                 .tick = tick,
                                 .answer = answer};
}
