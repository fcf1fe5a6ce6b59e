/* SPDX-License-Identifier: Apache-2.0 */
/* The node sends the child one byte to commit. The child responds with the
 * errno of the renames, and treats the end of the stream as a failed start. */
#include "src/cli/command/dev_rotation.h"

#include "src/io/os/logger.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define STAGED ".new"

static int stage_paths(const struct dev *dev, struct dev *ret, struct why *why)
{
    char *paths[] = {
        ret->ca_key, ret->ca, ret->certificate_key, ret->certificate};

    *ret = *dev;
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        size_t len = strlen(paths[i]);

        if (len + sizeof(STAGED) > FILE_PATH_BYTES_MAX) {
            return why_set(
                why, RC_TOO_LARGE, "the path '%s' is too long", paths[i]);
        }
        memcpy(paths[i] + len, STAGED, sizeof(STAGED));
    }
    return 0;
}

static void discard(const struct dev *staged)
{
    (void)unlink(staged->ca);
    (void)unlink(staged->ca_key);
    (void)unlink(staged->certificate);
    (void)unlink(staged->certificate_key);
}

/* After a crash before the second rename, the next start rotates again; after
 * it, the next start issues a server certificate from the new authority. */
static int install(const struct dev *staged, const struct dev *dev)
{
    if (rename(staged->ca_key, dev->ca_key) != 0 ||
        rename(staged->ca, dev->ca) != 0 ||
        rename(staged->certificate_key, dev->certificate_key) != 0 ||
        rename(staged->certificate, dev->certificate) != 0) {
        return errno;
    }
    return 0;
}

static _Noreturn void run_child(const struct dev_rotation *r, int socket)
{
    char commit;

    if (read(socket, &commit, 1) == 1) {
        int error = install(&r->staged, r->dev);

        (void)send(socket, &error, sizeof(error), MSG_NOSIGNAL);
    } else {
        discard(&r->staged);
    }
    _exit(0);
}

static int start_child(struct dev_rotation *r, struct why *why)
{
    int ends[2];
    pid_t child;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return file_failed(why, "replace", r->dev->ca);
    }
    child = fork();
    if (child < 0) {
        int rc = file_failed(why, "replace", r->dev->ca);

        close(ends[0]);
        close(ends[1]);
        return rc;
    }
    if (child == 0) {
        close(ends[0]);
        run_child(r, ends[1]);
    }
    close(ends[1]);
    r->child = child;
    r->socket = ends[0];
    return 0;
}

/* Leaves a certificate alone that the user has named with --set. */
static void switch_files(struct tls_context_options *tls,
                         const struct dev *from,
                         const struct dev *to)
{
    if (strcmp(tls->certificate_file, from->certificate) == 0) {
        tls->certificate_file = to->certificate;
        tls->key_file = to->certificate_key;
    }
}

int dev_rotation_begin(struct dev_rotation *r,
                       const struct dev *dev,
                       struct server_options *options,
                       struct why *why)
{
    int rc;

    if (!dev->ca_outgrown || options->tls == NULL) {
        return 0;
    }
    r->dev = dev;
    rc = stage_paths(dev, &r->staged, why);
    if (rc != 0) {
        return rc;
    }
    discard(&r->staged); /* left by a start that was interrupted */
    rc = dev_prepare(
        &r->staged, options->tls->listen.host, (uint64_t)time(NULL), why);
    if (rc == 0) {
        rc = start_child(r, why);
    }
    if (rc != 0) {
        discard(&r->staged);
        return rc;
    }
    r->tls = *options->tls;
    switch_files(&r->tls.context, dev, &r->staged);
    options->tls = &r->tls;
    return 0;
}

void dev_rotation_commit(struct dev_rotation *r)
{
    int error = EPIPE;

    if (r->child == 0) {
        return;
    }
    if (send(r->socket, "c", 1, MSG_NOSIGNAL) == 1) {
        (void)recv(r->socket, &error, sizeof(error), MSG_WAITALL);
    }
    dev_rotation_end(r);
    if (error != 0) {
        logger_line(LOGGER_DEV_CA_NOT_REPLACED,
                    "file=\"%s\" reason=\"%s\" action=\"clients must trust "
                    "'%s' until the next start\"",
                    r->dev->ca,
                    strerror(error),
                    r->staged.ca);
        return;
    }
    switch_files(&r->tls.context, &r->staged, r->dev);
    logger_line(LOGGER_DEV_CA_REPLACED,
                "file=\"%s\" reason=\"the previous CA could sign for any "
                "host, or could not sign for this one\" action=\"remove the "
                "previous CA from your trust stores, run 'weir dev trust %s', "
                "and restart browsers and programs that read this file\"",
                r->dev->ca,
                r->dev->dir);
}

void dev_rotation_end(struct dev_rotation *r)
{
    if (r->child != 0) {
        close(r->socket);
        (void)waitpid(r->child, NULL, 0);
        r->child = 0;
    }
}
