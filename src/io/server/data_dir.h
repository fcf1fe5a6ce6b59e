/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the files of a data directory as a set, by their manifests
 * (storage/manifest.h). The node and `weir log` both use it.
 *
 * A restored log has a new node ID, but the old manifest until its first start.
 * A backup omits some files and copies the others one by one, so only its
 * registry is required. Manifests cannot show the loss of a file's last writes
 * before a crash, nor that the whole directory is old. The file `retries` has
 * none, because it is a cache that is never synced. */
#ifndef IO_SERVER_DATA_DIR_H
#define IO_SERVER_DATA_DIR_H

#include "storage/log/log.h"

/* The operator creates this file to start once with an incomplete set. So does
 * data_dir_check() for a member whose directory was emptied while it ran. */
#define DATA_DIR_ACCEPT_NAME "accept-loss"

enum data_dir_use {
    DATA_DIR_CHECK,   /* every fault is an error */
    DATA_DIR_BACKUP,  /* the journal and the resume file may be lost */
    DATA_DIR_INSPECT, /* every loss is a warning */
    DATA_DIR_NODE,
    DATA_DIR_MEMBER, /* of a cluster, whose peers repair most losses */
};

struct data_dir {
    const char *path;
    enum data_dir_use use;
    bool is_backup; /* or a restored one whose log has the old ID */
    void (*warn)(const char *name, const char *fault); /* if it is no error */

    /* Results. */
    struct manifest manifest; /* with the writes that each file has */
    bool log_is_older;        /* than another file */
    bool archive_is_applied;  /* its events are known to be blank */
    struct why refusal;       /* if set, a peer must supply the registry */
};

/* `log` is NULL if there is none. The errors name the file and the remedy:
 * RC_CORRUPT, RC_UNSUPPORTED (a newer format), or those of reading a file. */
int data_dir_check(struct data_dir *d, struct log *log, struct why *why);

/* For a node without cluster settings. RC_MALFORMED: it has peers that nobody
 * has forgotten, so it would acknowledge events that their readers never get.
 */
int data_dir_check_alone(const char *dir, struct why *why);

/* Whether this release can keep the way back for the node's own upgrade.hold,
 * or with `by_peers` for one that another member has announced. A start checks
 * only the former, because that member may be gone. RC_UNSUPPORTED: it cannot.
 * Nothing is written, and data_dir_check() reports a registry that is
 * unreadable. */
[[nodiscard]] int data_dir_check_hold(const char *dir,
                                      bool by_peers,
                                      struct why *why);

bool data_dir_has(const struct data_dir *d, const char *name);

#endif
