/* SPDX-License-Identifier: Apache-2.0 */
/* The user first, as the others may forbid what that takes. */
#include "src/io/sandbox/sandbox.h"

#include "base/check.h"
#include "base/rc.h"
#include "src/io/os/file.h"
#include "src/io/os/logger.h"
#include "src/io/sandbox/sandbox_calls.h"
#include "src/io/sandbox/sandbox_files.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int failed(struct why *why, const char *what)
{
    return why_set(why,
                   RC_DENIED,
                   "cannot %s: %s; see sandbox.user",
                   what,
                   strerror(errno));
}

static bool is_barred(const char *path)
{
    return faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) != 0 && errno == EACCES;
}

/* As after sudo, in somebody's home. */
static bool is_barred_from_own(const struct sandbox_needs *needs)
{
    char program[FILE_PATH_BYTES_MAX] = "";
    bool barred =
        is_barred(needs->data_dir) ||
        (readlink("/proc/self/exe", program, sizeof(program) - 1) > 0 &&
         is_barred(program));

    for (size_t i = 0; needs->files != NULL && needs->files[i] != NULL; i++) {
        barred |= is_barred(needs->files[i]);
    }
    return barred;
}

/* Two stay where they are needed: a node of a cluster opens its ports late, and
 * root may have no other way to its files. */
static int drop_capabilities(const struct sandbox_needs *needs, struct why *why)
{
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct sets[2] = {{0}};
    uint32_t kept = needs->low_ports ? CAP_TO_MASK(CAP_NET_BIND_SERVICE) : 0;
    uint32_t had;

    if (syscall(SYS_capget, &header, sets) != 0) {
        return failed(why, "read the process capabilities");
    }
    had = sets[0].permitted;
    if ((had & ~kept) == 0 && sets[1].permitted == 0) {
        return 0;
    }
    memset(sets, 0, sizeof(sets));
    sets[0].permitted = had;
    if (syscall(SYS_capset, &header, sets) == 0 && geteuid() == 0 &&
        is_barred_from_own(needs)) {
        kept |= CAP_TO_MASK(CAP_DAC_OVERRIDE);
    }
    sets[0].effective = sets[0].permitted = had & kept;
    return syscall(SYS_capset, &header, sets) == 0
               ? 0
               : failed(why, "drop the process capabilities");
}

/* The system forgets the signal for a parent's death when the user changes. */
static int become(const struct passwd *user, struct why *why)
{
    int signal = 0;

    (void)prctl(PR_GET_PDEATHSIG, &signal, 0, 0, 0);
    if (prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) != 0 ||
        (user->pw_name != NULL ? initgroups(user->pw_name, user->pw_gid)
                               : setgroups(0, NULL)) != 0 ||
        setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0) {
        return failed(why, "switch user");
    }
    (void)prctl(PR_SET_PDEATHSIG, signal, 0, 0, 0);
    return 0;
}

/* Why there can be none, the log says when it is opened. Its parent may not be
 * ours to read, and is synced as far as it is. */
static bool make_directory(const char *path)
{
    char parent[FILE_PATH_BYTES_MAX];
    bool made = mkdir(path, 0700) == 0;

    if (made && file_join(path, "..", parent, NULL) == 0) {
        (void)file_sync_directory(parent, NULL);
    }
    return made;
}

/* The user that the node becomes; NULL if there is none. `room` holds an owner
 * who is not in the user database. */
static const struct passwd *find_user(const char *name,
                                      const char *data_dir,
                                      struct passwd *room)
{
    const struct passwd *user;
    struct stat dir;

    if (name != NULL) {
        return getpwnam(name);
    }
    if (geteuid() != 0 || stat(data_dir, &dir) != 0) {
        return NULL;
    }
    *room = (struct passwd){.pw_uid = dir.st_uid, .pw_gid = dir.st_gid};
    user = getpwuid(dir.st_uid);
    return user != NULL ? user : room;
}

/* A child process tries it, because a change of user cannot be undone. */
int sandbox_check_readable(const struct sandbox_options *options,
                           const char *data_dir,
                           const char *path,
                           struct why *why)
{
    struct passwd owner;
    const struct passwd *user = find_user(options->user, data_dir, &owner);
    int status = 0;
    pid_t child;

    if (geteuid() != 0 || user == NULL || user->pw_uid == 0) {
        return 0;
    }
    child = fork();
    if (child == 0) {
        _exit(become(user, why) != 0 ? 2 : is_barred(path));
    }
    if (child < 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0 ||
        !WIFEXITED(status) || WEXITSTATUS(status) > 1) {
        return why_set(
            why, RC_IO, "cannot test whether the user can read '%s'", path);
    }
    if (WEXITSTATUS(status) == 0) {
        return 0;
    }
    return why_set(why,
                   RC_DENIED,
                   "user %s (uid %u) cannot read '%s', so a node cannot start "
                   "as that user or reload the file; change its permissions",
                   user->pw_name != NULL ? user->pw_name : "without a name",
                   (unsigned)user->pw_uid,
                   path);
}

static int change_user(const char *name,
                       const struct sandbox_needs *needs,
                       struct why *why)
{
    const struct passwd *user = name != NULL ? getpwnam(name) : NULL;
    struct passwd owner;
    bool made;
    int rc = 0;

    if (name != NULL && user == NULL) {
        return why_set(
            why, RC_NOT_FOUND, "sandbox.user: unknown user '%s'", name);
    }
    made = make_directory(needs->data_dir);
    if (user == NULL) {
        user = find_user(NULL, needs->data_dir, &owner);
    }
    if (user != NULL && user->pw_uid != geteuid()) {
        rc = made && lchown(needs->data_dir, user->pw_uid, user->pw_gid) != 0
                 ? failed(why, "change the owner of the data directory")
                 : become(user, why);
    }
    if (rc != 0 || (name != NULL && geteuid() == 0)) {
        return rc; /* who says root means it */
    }
    return drop_capabilities(needs, why);
}

/* A core that goes to a program is made whatever the limit: leave it empty. */
static void forbid_cores(void)
{
    int fd = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

    if (setrlimit(RLIMIT_CORE, &(struct rlimit){0}) != 0 || fd < 0 ||
        write(fd, "0", 1) != 1) {
        (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    }
    if (fd >= 0) {
        close(fd);
    }
}

static const char *state_of(bool wanted, int rc)
{
    return !wanted ? "off" : rc == 0 ? "on" : "unavailable";
}

int sandbox_enter(const struct sandbox_options *options,
                  const struct sandbox_needs *needs,
                  struct why *why)
{
    int files = 0;
    int calls = 0;
    int rc;

    if (!options->core_files) {
        forbid_cores();
    }
    rc = change_user(options->user, needs, why);
    if (rc != 0) {
        return rc;
    }
    check(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
    if (options->landlock) {
        files = sandbox_files(&options->readable, needs, why);
    }
    if (files != 0 && files != RC_UNSUPPORTED) {
        return files;
    }
    if (options->seccomp) {
        calls = sandbox_calls();
    }
    logger_line(LOGGER_NODE_SANDBOX,
                "uid=%u landlock=%s seccomp=%s",
                (unsigned)geteuid(),
                state_of(options->landlock, files),
                state_of(options->seccomp, calls));
    return 0;
}
