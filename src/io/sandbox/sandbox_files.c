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

static const char *const system_paths[] = {"/usr",
                                           "/lib",
                                           "/lib64",
                                           "/proc",
                                           "/sys",
                                           "/dev/null",
                                           "/dev/random",
                                           "/dev/urandom",
                                           "/etc/gai.conf",
                                           "/etc/host.conf",
                                           "/etc/hosts",
                                           "/etc/ld.so.cache",
                                           "/etc/localtime",
                                           "/etc/nsswitch.conf",
                                           "/etc/resolv.conf",
                                           "/etc/ssl/certs",
                                           "/etc/ssl/openssl.cnf",
                                           "/run/systemd/resolve"};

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

static int allow_reading(int rules,
                         const struct texts *readable,
                         struct why *why)
{
    for (size_t i = 0; i < sizeof(system_paths) / sizeof(system_paths[0]);
         i++) {
        (void)allow(rules, system_paths[i], READ); /* where there is one */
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
                  const char *data_dir,
                  const char *audit_file,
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
    rc = texts_given(readable) ? allow_reading(rules, readable, why) : 0;
    /* What is wrong with these is said when they are opened. */
    (void)allow(rules, data_dir, KEEP & handled);
    if (audit_file != NULL) {
        allow_audit(rules, audit_file);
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
