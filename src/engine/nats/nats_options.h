/* SPDX-License-Identifier: Apache-2.0 */
/* An engine's settings as libnats takes them, and its `options`, whose names
 * are in proto/engine/engine_options.c. */
#ifndef ENGINE_NATS_NATS_OPTIONS_H
#define ENGINE_NATS_NATS_OPTIONS_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

#include <nats/nats.h>

/* A text that is not set is NULL. The texts belong to `settings`. */
struct nats_options {
    const struct engine_settings *settings;
    const char *token;
    const char *credentials_file;
    const char *nkey_file;
    const char *cert_file;
    const char *key_file;
    const char *domain;
    uint64_t replicas;  /* 0: up to three, as the cluster allows */
    uint64_t max_bytes; /* of a stream that weir creates; 0: no limit */
    struct why invalid; /* empty if the options are valid */
};

void nats_options_parse(const struct engine_settings *settings,
                        struct nats_options *ret);

/* Sets the credentials and TLS for a server whose certificate names `host`. It
 * reads the files, so each connection uses their current content.
 * RC_MALFORMED. */
int nats_options_apply(const struct nats_options *options,
                       const char *host,
                       natsOptions *to,
                       struct why *why);

/* The library's text for this thread's last error, without its source line. */
const char *nats_options_error(natsStatus status);

#endif
