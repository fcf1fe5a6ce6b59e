/* SPDX-License-Identifier: Apache-2.0 */
/* How to reach an engine, and the body of OPEN (engine_frame.h). Settings reach
 * a program over its socket, so no password is in arguments or environment. */
#ifndef PROTO_ENGINE_ENGINE_SETTINGS_H
#define PROTO_ENGINE_ENGINE_SETTINGS_H

#include "base/buffer.h"
#include "base/texts.h"
#include "proto/engine/engine_outbox.h"

#define ENGINE_SETTINGS_COUNT_MAX 16 /* engines of a node */
#define ENGINE_SETTINGS_NAME_BYTES_MAX 50

enum engine_kind {
    ENGINE_KAFKA,
    ENGINE_NATS,
    ENGINE_POSTGRES,
    ENGINE_KINDS,
};

/* Whether a new outbox gets constraints. A program takes AUTO as TRUE. */
enum engine_constraints {
    ENGINE_CONSTRAINTS_AUTO,
    ENGINE_CONSTRAINTS_TRUE,
    ENGINE_CONSTRAINTS_FALSE,
};

/* A text that is not set is NULL. */
struct engine_settings {
    char name[ENGINE_SETTINGS_NAME_BYTES_MAX + 1];
    enum engine_kind kind;
    struct texts servers; /* HOST:PORT */
    bool tls;
    const char *ca_file;
    const char *user;
    const char *password;
    const char *password_file; /* read into `password`; not copied or sent */
    const char *database;
    struct texts options; /* NAME=VALUE; a value may be secret */
    uint64_t timeout_ms;
    enum engine_constraints constraints;
};

struct engine_open {
    struct engine_settings settings;

    /* For a reader; a writer has no topic. See struct engine_write. */
    const char *topic;
    uint32_t partition_count;
    bool create;
    uint64_t retention_ms;

    /* The cluster has read the topic. If that is missing now, somebody is
     * restoring or replacing it, so the reader must not create it. Nor may a
     * reader once it has found the topic itself. */
    bool was_read;

    struct engine_outbox outbox; /* zeroed, from a node that predates it */
};

/* The program's name, such as "weir-nats". */
const char *engine_settings_program(enum engine_kind kind);

/* A deep copy, and the end of one. */
struct engine_settings engine_settings_copy(const struct engine_settings *s);
void engine_settings_done(struct engine_settings *s);

bool engine_settings_equal(const struct engine_settings *a,
                           const struct engine_settings *b);

void engine_settings_put_open(struct buffer *out,
                              const struct engine_open *open);

/* False: the body is not an OPEN of this version. Either way `ret` owns its
 * texts, which an engine program keeps until it exits. */
bool engine_settings_parse_open(struct bytes body, struct engine_open *ret);

#endif
