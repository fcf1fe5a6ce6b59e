/* SPDX-License-Identifier: Apache-2.0 */
/* landlock(7). The C library has no functions for it. */
#include "src/io/sandbox/sandbox_files.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "src/io/os/file.h"

#include <fcntl.h>
#include <libgen.h>
#include <linux/landlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FS(name) LANDLOCK_ACCESS_FS_##name

/* Of its version 3, which is newer than Debian 12's headers. */
#define TRUNCATE (UINT64_C(1) << 14)

#define READ (FS(READ_FILE) | FS(READ_DIR) | FS(EXECUTE))
#define APPEND (FS(WRITE_FILE) | FS(MAKE_REG))
#define KEEP \
    (APPEND | FS(READ_FILE) | FS(READ_DIR) | FS(REMOVE_FILE) | TRUNCATE)
#define OF_FILES (FS(READ_FILE) | FS(WRITE_FILE) | FS(EXECUTE) | TRUNCATE)
#define ALL ((FS(MAKE_SYM) << 1) - 1)

/* As the kernel's limit for the links in one path. */
#define LINKS_MAX 40

static const char *const system_paths[] = {
    "/usr",
    "/lib",
    "/lib64",
    "/nix/store",
    "/gnu/store",
    "/proc",
    "/sys",
    "/dev/null",
    "/dev/random",
    "/dev/urandom",
    "/etc/ld.so.cache",
    "/etc/localtime",
    /* Name resolution, besides `resolver_files` */
    "/etc/gai.conf",
    "/etc/host.conf",
    "/etc/mdns.allow",
    "/etc/nsswitch.conf",
    "/run/systemd/resolve",
    /* Debian and Alpine; /etc/ssl and /etc/pki also hold private keys */
    "/etc/ssl/certs",
    "/etc/ssl/cert.pem",
    "/etc/ssl/openssl.cnf",
    /* Fedora, RHEL and Amazon Linux */
    "/etc/crypto-policies",
    "/etc/pki/ca-trust",
    "/etc/pki/tls/cert.pem",
    "/etc/pki/tls/certs",
    "/etc/pki/tls/openssl.cnf",
    "/etc/pki/tls/openssl.d",
    /* Arch */
    "/etc/ca-certificates",
    /* SUSE */
    "/etc/ssl/ca-bundle.pem",
    "/var/lib/ca-certificates",
    NULL,
};

/* A rule for a directory does not cover the targets of its links. */
static const char *const bundle_links[] = {
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/ssl/certs/ca-bundle.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    NULL,
};

/* Other programs replace these while the node runs. */
static const char *const resolver_files[] = {
    "/etc/hosts", "/etc/resolv.conf", NULL};

static bool allow(int rules, const char *path, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {access,
                                              open(path, O_PATH | O_CLOEXEC)};
    struct stat file;
    bool done;

    if (rule.parent_fd < 0) {
        return false;
    }
    if (fstat(rule.parent_fd, &file) == 0 && !S_ISDIR(file.st_mode)) {
        rule.allowed_access &= OF_FILES;
    }
    done = syscall(SYS_landlock_add_rule,
                   rules,
                   LANDLOCK_RULE_PATH_BENEATH,
                   &rule,
                   0) == 0;
    close(rule.parent_fd);
    return done;
}

/* As in a container: no other file can take its name. */
static bool is_mount_point(const char *path)
{
    struct statx file;

    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &file) == 0 &&
           (file.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* The root, or one such as /run or /tmp, which holds the files of everybody. */
static bool is_top_directory(const char *path)
{
    AUTO_FREE char *real = realpath(path, NULL);

    return real == NULL || strrchr(real, '/') == real;
}

static bool has_type(const char *path, mode_t type)
{
    struct stat file;

    return lstat(path, &file) == 0 && (file.st_mode & S_IFMT) == type;
}

/* A rule stays with the file that had the name, so only a rule for the
 * directory covers a replacement. It does not allow listing or executing. A
 * link to a directory on the path may be switched to another one beside it. */
static void allow_replacement(int rules, const char *path)
{
    AUTO_FREE char *copy = alloc_text(path);
    char *directory = dirname(copy);

    (void)allow(rules, path, FS(READ_FILE));
    if (is_mount_point(path) || has_type(path, S_IFDIR)) {
        return;
    }
    if (strcmp(directory, "/etc") == 0 || !is_top_directory(directory)) {
        (void)allow(rules, directory, FS(READ_FILE));
    }
    while (strlen(directory) > 1) {
        bool is_link = has_type(directory, S_IFLNK);

        directory = dirname(directory);
        if (is_link && !is_top_directory(directory)) {
            (void)allow(rules, directory, FS(READ_FILE));
        }
    }
}

/* Replace `path` with the target of that link, which need not exist yet. */
static bool follow_link(char path[FILE_PATH_BYTES_MAX])
{
    AUTO_FREE char *copy = alloc_text(path);
    char target[FILE_PATH_BYTES_MAX] = "";

    if (readlink(path, target, sizeof(target) - 1) <= 0) {
        return false;
    }
    if (target[0] != '/') {
        return file_join(dirname(copy), target, path, NULL) == 0;
    }
    memcpy(path, target, sizeof(target));
    return true;
}

/* Each link on the way may be replaced, and so may the file at the end. */
static void allow_replacements(int rules, const char *first)
{
    char path[FILE_PATH_BYTES_MAX];
    int links = 0;

    (void)snprintf(path, sizeof(path), "%s", first);
    do {
        allow_replacement(rules, path);
    } while (links++ < LINKS_MAX && follow_link(path));
}

/* A directory of programs is allowed whole, so that an upgrade may replace the
 * file. Any other may be somebody's home. */
static void allow_program(int rules, const char *program)
{
    AUTO_FREE char *real = realpath(program, NULL);
    const char *directory = real != NULL ? dirname(real) : "";

    (void)allow(rules, program, READ);
    if (bytes_ends_with(bytes_text(directory), bytes_text("/bin"))) {
        (void)allow(rules, directory, FS(READ_FILE) | FS(EXECUTE));
    }
}

/* No system has all of these paths. */
static void allow_system(int rules)
{
    for (size_t i = 0; system_paths[i] != NULL; i++) {
        (void)allow(rules, system_paths[i], READ);
    }
    for (size_t i = 0; bundle_links[i] != NULL; i++) {
        (void)allow(rules, bundle_links[i], FS(READ_FILE));
    }
    for (size_t i = 0; resolver_files[i] != NULL; i++) {
        allow_replacements(rules, resolver_files[i]);
    }
}

static int allow_reading(int rules,
                         const struct texts *readable,
                         const struct sandbox_needs *needs,
                         struct why *why)
{
    allow_system(rules);
    for (size_t i = 0; i < needs->programs.count; i++) {
        allow_program(rules, needs->programs.items[i]);
    }
    for (size_t i = 0; i < needs->named_files.count; i++) {
        allow_replacements(rules, needs->named_files.items[i]);
    }
    for (size_t i = 0; i < readable->count; i++) {
        if (!allow(rules, readable->items[i], READ)) {
            return why_wrap(why,
                            file_failed(why, "find", readable->items[i]),
                            "sandbox.readable");
        }
    }
    return 0;
}

/* A file is rotated within its directory; /dev/stdout opens no other device. */
static void allow_audit(int rules, const char *audit_file)
{
    AUTO_FREE char *path = alloc_text(audit_file);
    struct stat file;
    bool alone = lstat(path, &file) == 0 && !S_ISREG(file.st_mode);

    (void)allow(rules, alone ? path : dirname(path), APPEND);
}

int sandbox_files(const struct texts *readable,
                  const struct sandbox_needs *needs,
                  struct why *why)
{
    long version = syscall(
        SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
    uint64_t handled = (ALL | (version >= 3 ? TRUNCATE : 0)) &
                       ~(texts_given(readable) ? 0 : READ);
    const struct landlock_ruleset_attr set = {.handled_access_fs = handled};
    int rules = (int)syscall(SYS_landlock_create_ruleset, &set, sizeof(set), 0);
    int rc;

    if (rules < 0) {
        return RC_UNSUPPORTED;
    }
    rc = texts_given(readable) ? allow_reading(rules, readable, needs, why) : 0;
    /* What is wrong with these is said when they are opened. */
    (void)allow(rules, needs->data_dir, KEEP & handled);
    if (needs->audit_file != NULL) {
        allow_audit(rules, needs->audit_file);
    }
#ifdef COVERAGE
    (void)allow(rules, "/", KEEP & handled); /* for the counts, at the end */
#endif
    if (rc == 0 && syscall(SYS_landlock_restrict_self, rules, 0) != 0) {
        rc = RC_UNSUPPORTED;
    }
    close(rules);
    return rc;
}
