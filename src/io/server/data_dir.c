/* SPDX-License-Identifier: Apache-2.0 */
/* A node may reach none of its peers. It must then neither accept a revoked key
 * nor serve an erased event. */
#include "src/io/server/data_dir.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/cluster/cluster_issuers.h"
#include "src/io/cluster/cluster_table.h"
#include "src/io/cluster/registry_file.h"
#include "src/io/server/resume_file.h"
#include "src/node/config/rollout.h"
#include "src/node/erasure/erasure_archive.h"
#include "storage/archive/archive_file.h"

#include <sys/stat.h>

#define JOURNAL MANIFEST_FILES /* which has no manifest */
#define LMDB_HEAD_BYTES 8192   /* LMDB takes a shorter file for new */

#define FOREIGN "belongs to another node than data.mdb"
#define REPLACE "; put the right file back, or move the bad one away"

static const struct {
    const char *name;
    const char *content;
} files[] = {
    [MANIFEST_LOG] = {"data.mdb", "events"},
    [MANIFEST_REGISTRY] = {REGISTRY_FILE_NAME,
                           "revocations, erasures, APIs and sinks"},
    [MANIFEST_ARCHIVE] = {ERASURE_ARCHIVE_NAME, "erasures"},
    [MANIFEST_RESUME] = {RESUME_FILE_NAME, "positions of subscriptions"},
    [JOURNAL] = {"journal", "events"},
};

bool data_dir_has(const struct data_dir *d, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];

    return file_join(d->path, name, path, NULL) == 0 && file_exists(path);
}

static void count_member(void *count, const struct gossip_member *m)
{
    *(size_t *)count += m->state != GOSSIP_FORGOTTEN;
}

/* A peer that has left counts, because it may only be restarting. */
static bool lists_peers(const char *dir)
{
    CLEANUP(buffer_done) struct buffer table = {.cap = CLUSTER_TABLE_BYTES_MAX};
    char path[FILE_PATH_BYTES_MAX];
    size_t count = 0;

    return file_join(dir, CLUSTER_TABLE_FILE, path, NULL) == 0 &&
           cluster_table_read(path, &table, NULL) == 0 &&
           gossip_table_read(buffer_view(&table), count_member, &count) == 0 &&
           count > 1;
}

static bool has_peers(const struct data_dir *d)
{
    return d->use == DATA_DIR_MEMBER && lists_peers(d->path);
}

int data_dir_check_hold(const char *dir, bool by_peers, struct why *why)
{
    struct registry *r = registry_new(0, (struct guard){0});
    struct manifest own = {0};
    struct registry_file file;
    bool is_old =
        registry_file_open(&file, dir, r, NULL) == 0 && !rollout_can_hold(r) &&
        data_dir_has(&(struct data_dir){.path = dir}, files[MANIFEST_LOG].name);

    if (is_old && by_peers) {
        (void)registry_file_read(
            file.path, "", registry_file_take_manifest, &own, NULL);
        is_old = own.node != 0 && rollout_is_held_by_another(r, own.node);
    }
    registry_free(r);
    return !is_old ? 0
                   : why_set(why,
                             RC_UNSUPPORTED,
                             "upgrade.hold%s keeps the formats of a release "
                             "before 0.%d.0, which this release cannot write. "
                             "Stay with the previous release while you need "
                             "the way back; then remove upgrade.hold%s",
                             by_peers ? " on another node" : "",
                             RELEASE_OLDEST,
                             by_peers ? " there, and reload that node" : "");
}

int data_dir_check_alone(const char *dir, struct why *why)
{
    if (!lists_peers(dir)) {
        return 0;
    }
    return why_set(why,
                   RC_MALFORMED,
                   "data_dir belongs to a member of a cluster, but "
                   "cluster.listen is not set; restore the cluster settings "
                   "(in the image, WEIR_JOIN). To run this node alone with the "
                   "events that it has, delete '%s/" CLUSTER_TABLE_FILE "'",
                   dir);
}

static int report(const struct data_dir *d,
                  size_t file,
                  const char *fault,
                  bool repairable,
                  struct why *why)
{
    if ((repairable && has_peers(d)) || d->use == DATA_DIR_INSPECT ||
        (d->use == DATA_DIR_BACKUP && file == JOURNAL) ||
        (d->use != DATA_DIR_CHECK && data_dir_has(d, DATA_DIR_ACCEPT_NAME))) {
        d->warn(files[file].name, fault);
        return 0;
    }
    return why_set(why,
                   RC_CORRUPT,
                   "'%s/%s' %s; put the right file back, restore a backup, or "
                   "give a cluster node an empty directory. To continue "
                   "without the lost %s, create the file '%s' beside it",
                   d->path,
                   files[file].name,
                   fault,
                   files[file].content,
                   DATA_DIR_ACCEPT_NAME);
}

static int read_archive(const struct data_dir *d,
                        struct manifest *ret,
                        struct why *why)
{
    const struct archive_file_options options = {.dir = d->path,
                                                 .name = ERASURE_ARCHIVE_NAME,
                                                 .read_only = true,
                                                 .describe =
                                                     erasure_archive_describe,
                                                 .found = ret};
    struct archive *a = NULL;
    int rc = archive_file_open(&options, &a, why);

    archive_file_close(a);
    return rc;
}

static int read_manifest(const struct data_dir *d,
                         struct log *log,
                         size_t file,
                         struct manifest *ret,
                         struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(d->path, files[file].name, path, why);
    struct why damaged;
    struct stat found;

    why_set(&damaged,
            RC_CORRUPT,
            "which stores %s, is damaged" REPLACE,
            files[file].content);
    if (file == MANIFEST_LOG) {
        return log != NULL ? log_manifest_read(log, ret, why) : 0;
    }
    if (rc != 0 || !file_exists(path)) {
        return rc;
    }
    if (file != MANIFEST_ARCHIVE) {
        return registry_file_read(
            path, damaged.text, registry_file_take_manifest, ret, why);
    }
    return stat(path, &found) == 0 && found.st_size <= LMDB_HEAD_BYTES
               ? why_set(why, RC_CORRUPT, "'%s', %s", path, damaged.text)
               : read_archive(d, ret, why);
}

/* A running node writes a file again when its content changes, also into a
 * directory that was emptied. These two rarely both change before it stops. A
 * member that knows that it has no peers cannot catch up. */
static bool is_emptied_member(const struct data_dir *d)
{
    return d->use == DATA_DIR_MEMBER &&
           !(data_dir_has(d, CLUSTER_ISSUERS_FILE) &&
             data_dir_has(d, REGISTRY_FILE_NAME)) &&
           (!data_dir_has(d, CLUSTER_TABLE_FILE) || has_peers(d));
}

/* A new log beside the files of an old one would hide the loss. Whoever empties
 * a member accepts it, and that must outlast a start that fails. */
static int check_unused(const struct data_dir *d, struct why *why)
{
    char accept[FILE_PATH_BYTES_MAX];

    for (size_t i = MANIFEST_LOG + 1; i <= JOURNAL; i++) {
        if (data_dir_has(d, files[i].name)) {
            int rc = file_join(d->path, DATA_DIR_ACCEPT_NAME, accept, why);

            if (rc == 0 && is_emptied_member(d)) {
                rc = file_write(accept, 0600, bytes_text(""), why);
            }
            return rc != 0 ? rc
                           : report(d,
                                    MANIFEST_LOG,
                                    "is missing or empty",
                                    false,
                                    why);
        }
    }
    return 0;
}

/* Whether a file with the manifest `own` was written beside that log.
 *
 * A log keeps an earlier node's manifest, or none, until a start has written
 * all other files. If that fails, the node runs on, and its files name the same
 * write to the log. Only that number ties them to the log after a restore. */
static bool belongs(const struct data_dir *d,
                    const struct manifest *own,
                    const struct manifest *log)
{
    return own->node == 0 || own->node == log->node ||
           (own->node == d->manifest.node && !d->is_backup) ||
           (log->node != d->manifest.node &&
            own->writes[MANIFEST_LOG] == log->writes[MANIFEST_LOG]);
}

static int check_file(struct data_dir *d,
                      struct log *log,
                      const struct manifest all[MANIFEST_FILES],
                      size_t file,
                      struct why *why)
{
    uint64_t copied_from = all[MANIFEST_LOG].node;
    struct manifest own = all[file];
    const char *fault = data_dir_has(d, files[file].name)
                            ? "is truncated or older than the other files"
                            : "is missing";
    uint64_t needed = file == MANIFEST_REGISTRY && copied_from != 0;
    int rc = 0;

    if (!belongs(d, &own, &all[MANIFEST_LOG])) {
        /* A new log may inherit the files of a lost one. */
        return copied_from == 0 ? report(d, file, FOREIGN, false, why)
                                : why_set(why,
                                          RC_CORRUPT,
                                          "'%s/%s' " FOREIGN REPLACE,
                                          d->path,
                                          files[file].name);
    }
    for (size_t i = 0; i < MANIFEST_FILES; i++) {
        if (all[i].node == d->manifest.node && !d->is_backup) {
            needed = larger(needed, all[i].writes[file]);
        }
    }
    if (own.writes[file] < needed) { /* a node may have written it meanwhile */
        rc = read_manifest(d, log, file, &own, why);
    }
    if (rc != 0 || own.writes[file] >= needed) {
        return rc;
    }
    d->log_is_older |= file == MANIFEST_LOG;
    if (file == MANIFEST_REGISTRY) {
        /* The other files must still show the loss after a failed start. */
        d->manifest.writes[file] = needed;
        if (report(d, file, fault, false, &d->refusal) == 0) {
            return 0;
        }
    }
    return report(
        d, file, fault, file != MANIFEST_ARCHIVE || !d->log_is_older, why);
}

int data_dir_check(struct data_dir *d, struct log *log, struct why *why)
{
    size_t count = d->use == DATA_DIR_BACKUP ? MANIFEST_RESUME : MANIFEST_FILES;
    struct manifest all[MANIFEST_FILES] = {0};
    struct log_stat stat;
    int rc = d->use == DATA_DIR_NODE ? data_dir_check_alone(d->path, why) : 0;

    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = read_manifest(d, log, i, &all[i], why);
        d->manifest.writes[i] = all[i].writes[i];
    }
    if (rc != 0 || log == NULL) {
        return rc != 0 ? rc : check_unused(d, why);
    }
    log_stat(log, &stat);
    d->manifest.node = stat.origin;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = check_file(d, log, all, i, why);
    }
    d->archive_is_applied = !d->log_is_older &&
                            all[MANIFEST_LOG].node == stat.origin &&
                            all[MANIFEST_ARCHIVE].node == stat.origin;
    return rc != 0 || !stat.journal_lost
               ? rc
               : report(d,
                        JOURNAL,
                        "is damaged, old, another node's, missing, truncated "
                        "or newer than data.mdb",
                        true,
                        why);
}
