/* SPDX-License-Identifier: Apache-2.0 */
/* Files are read here, so that a report never waits for a disk. */
#include "src/io/server/server_expiry.h"

#include "base/cleanup.h"
#include "src/io/sandbox/sandbox_programs.h"
#include "src/io/tls/pem_file.h"
#include "src/node/monitor/health/capacity_table.h"

#include <stdio.h>

/* A file with this many is a public bundle, in which some unused CA is always
 * about to expire. */
#define BUNDLE_COUNT 32

/* A name goes into JSON, metric labels and the log without escapes. */
static void sanitize(char *name)
{
    for (; *name != '\0'; name++) {
        bool letter = (*name | 0x20) >= 'a' && (*name | 0x20) <= 'z';

        if (!letter && strchr("0123456789-./", *name) == NULL) {
            *name = '_';
        }
    }
}

/* `first` certificates are skipped. `path` may be NULL. Returns false if the
 * file has none, as when it was overwritten after the node loaded it. */
static bool add_file(struct buffer *out,
                     const char *owner,
                     const char *path,
                     size_t first)
{
    struct pem_file_certificate all[BUNDLE_COUNT];
    size_t count =
        path != NULL ? pem_file_certificates(path, all, BUNDLE_COUNT) : 0;

    for (size_t i = first; count < BUNDLE_COUNT && i < count; i++) {
        struct capacity_certificate one = {.start_s = all[i].start_s,
                                           .expiry_s = all[i].expiry_s};
        bool renewed = false;

        for (size_t k = first; k < count; k++) {
            renewed |= all[k].subject == all[i].subject &&
                       all[k].expiry_s > one.expiry_s;
        }
        if (!renewed) {
            (void)snprintf(
                one.name, sizeof(one.name), "%.47s/%.47s", owner, all[i].name);
            sanitize(one.name);
            buffer_append(out, bytes_of(&one, sizeof(one)));
        }
    }
    return path == NULL || count > 0;
}

/* `list` gets the previous one. */
static void replace(struct server_common *c,
                    enum server_certificates group,
                    struct buffer *list)
{
    struct buffer previous;

    pthread_mutex_lock(&c->status.lock);
    previous = c->certificates[group];
    c->certificates[group] = *list;
    pthread_mutex_unlock(&c->status.lock);
    *list = previous;
}

void server_expiry_note_tls(struct server_common *c,
                            const struct tls_context *context)
{
    const struct server_tls *tls = c->options->tls;
    CLEANUP(buffer_done) struct buffer list = {.cap = SIZE_MAX / 4};
    struct pem_file_certificate own;

    if (context == NULL) {
        return;
    }
    tls_context_certificate(context, &own);
    metrics_set(c->server_metrics, certificate_start_s, own.start_s);
    metrics_set(
        c->server_metrics, certificate_expiry_timestamp_seconds, own.expiry_s);
    if (add_file(&list, "tls.certificate", tls->context.certificate_file, 1) &&
        add_file(&list, "tls.client_ca", tls->context.client_ca_file, 0)) {
        replace(c, SERVER_CERTIFICATES_TLS, &list);
    }
}

void server_expiry_note_backends(struct server_common *c)
{
    CLEANUP(buffer_done) struct buffer list = {.cap = SIZE_MAX / 4};
    const char *path = c->options->backends.http.ca_file;

    if (add_file(&list, "backends.ca_file", path, 0)) {
        replace(c, SERVER_CERTIFICATES_BACKENDS, &list);
    }
}

void server_expiry_note_engines(struct server_common *c)
{
    CLEANUP(buffer_done) struct buffer list = {.cap = SIZE_MAX / 4};

    for (size_t i = 0; i < c->in_force->engine_count; i++) {
        const struct engine_settings *e = &c->in_force->engines[i];
        CLEANUP(texts_done) struct texts files = sandbox_programs_files(e, 1);
        char owner[CAPACITY_NAME_BYTES];

        (void)snprintf(owner, sizeof(owner), "engine.%s", e->name);
        (void)add_file(&list, owner, e->ca_file, 0);
        for (size_t k = 0; k < files.count; k++) {
            (void)add_file(&list, owner, files.items[k], 0);
        }
    }
    replace(c, SERVER_CERTIFICATES_ENGINES, &list);
}
