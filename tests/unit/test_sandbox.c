/* SPDX-License-Identifier: Apache-2.0 */
/* What a node that was taken over would try, in a process of its own. */
#include "base/check.h"
#include "base/texts.h"
#include "src/io/os/file.h"
#include "src/io/sandbox/sandbox.h"
#include "src/io/sandbox/sandbox_files.h"
#include "tests/lib/log_child.h"
#include "tests/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { OWN = 1, WRITE = 2, READ = 4, CALLS = 8 };

static bool is_forbidden(long result)
{
    return result < 0 && errno == ENOSYS;
}

static int try_all(void)
{
    bool own = file_write("data/own", 0600, bytes_text("1"), NULL) == 0;
    bool forbidden = is_forbidden(unshare(CLONE_NEWUSER)) &&
                     is_forbidden(socket(AF_PACKET, SOCK_RAW, 0)) &&
                     is_forbidden(chdir(".")) &&
                     socket(AF_INET, SOCK_STREAM, 0) >= 0;

    return (own ? OWN : 0) | (open("other", O_WRONLY) >= 0 ? WRITE : 0) |
           (open("other", O_RDONLY) >= 0 ? READ : 0) | (forbidden ? 0 : CALLS);
}

static int possible(struct sandbox_options options)
{
    const char *dir = tap_temp_dir();
    int status;

    if (fork() == 0) {
        check(chdir(dir) == 0 &&
              file_write("other", 0600, bytes_text("1"), NULL) == 0);
        check(sandbox_enter(&options,
                            &(struct sandbox_needs){.data_dir = "data"},
                            NULL) == 0);
        _exit(try_all());
    }
    tap_check(wait(&status) > 0 && WIFEXITED(status));
    return WEXITSTATUS(status);
}

TAP_CASE(seccomp_forbids_calls_that_a_node_does_not_need)
{
    tap_equal(possible((struct sandbox_options){0}),
              OWN | WRITE | READ | CALLS);
    tap_equal(possible((struct sandbox_options){.seccomp = true}),
              OWN | WRITE | READ);
}

static bool confines_reads(void)
{
#ifdef COVERAGE
    return false;
#else
    return syscall(SYS_landlock_create_ruleset,
                   NULL,
                   0,
                   LANDLOCK_CREATE_RULESET_VERSION) > 0;
#endif
}

TAP_CASE(landlock_keeps_it_to_its_files_where_the_kernel_has_it)
{
    struct sandbox_options options = {.seccomp = true, .landlock = true};
    int anyway = confines_reads() ? 0 : WRITE | READ;

    tap_equal(possible(options), OWN | READ | anyway);
    texts_give(&options.readable);
    tap_equal(possible(options), OWN | anyway);
    texts_done(&options.readable);
}

/* Make an empty file, and the directories above it. */
static void make_file(const char *path)
{
    char parent[FILE_PATH_BYTES_MAX];

    for (const char *at = strchr(path + 1, '/'); at != NULL;
         at = strchr(at + 1, '/')) {
        snprintf(parent, sizeof(parent), "%.*s", (int)(at - path), path);
        (void)mkdir(parent, 0700);
    }
    require(file_write(path, 0600, bytes_text(""), NULL) == 0);
}

/* An empty /etc in a mount namespace of this process. */
static void cover_etc(const char *dir)
{
    require(chdir(dir) == 0);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", "/etc", "tmpfs", 0, NULL) != 0) {
        _exit(LOG_CHILD_LEFT_OUT);
    }
}

static void confine(const char *program)
{
    char *programs[] = {(char *)(uintptr_t)program, NULL};
    const struct sandbox_needs needs = {
        .data_dir = "data", .programs = {programs, program != NULL}};
    struct texts nothing = {0};

    texts_give(&nothing);
    require(sandbox_files(&nothing, &needs, NULL) == 0 || !confines_reads());
}

#define can_read(path) (open((path), O_RDONLY) >= 0)
#define require_closed(path) require(can_read(path) != confines_reads())

static void in_a_container(const char *dir)
{
    static const char *const files[] = {
        "/etc/hosts",
        "/etc/resolv.conf",
        "/etc/ssl/cert.pem",
        "/etc/ssl/ca-bundle.pem",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ca-certificates/extracted/tls-ca-bundle.pem",
        "home/weir-js",
        NULL,
    };

    cover_etc(dir);
    for (size_t i = 0; files[i] != NULL; i++) {
        make_file(files[i]);
        require(i > 1 || mount(files[i], files[i], NULL, MS_BIND, NULL) == 0);
    }
    make_file("/etc/pki/tls/private/key");
    make_file("/etc/ssl/private/key");
    make_file("home/key");
    confine("home/weir-js");
    for (size_t i = 0; files[i] != NULL; i++) {
        require(can_read(files[i]));
    }
    require_closed("/etc/pki/tls/private/key");
    require_closed("/etc/ssl/private/key");
    require_closed("home/key");
}

TAP_CASE(with_mounted_resolver_files_only_the_trust_stores_in_etc_are_readable)
{
    log_child(in_a_container, tap_temp_dir());
}

static void on_a_host(const char *dir)
{
    char target[FILE_PATH_BYTES_MAX];

    cover_etc(dir);
    require(file_join(dir, "run/resolv.conf", target, NULL) == 0);
    require(symlink(target, "/etc/resolv.conf") == 0);
    make_file("run/next");
    make_file("bin/weir-js");
    make_file("bin/next");
    make_file("other");
    confine("bin/weir-js");
    require(can_read("run/next") && can_read("bin/next"));
    require_closed("other");
    require_closed("run");
    require_closed("/etc");
}

TAP_CASE(files_that_may_replace_resolv_conf_or_the_program_are_readable)
{
    log_child(on_a_host, tap_temp_dir());
}

static void with_named_files(const char *dir)
{
    static const char *const named[] = {"keys/key", "mounts/key", "ssl/certs"};
    struct sandbox_needs needs = {.data_dir = "data"};
    struct texts nothing = {0};

    cover_etc(dir);
    make_file("keys/key");
    make_file("keys/next");
    make_file("mounts/key");
    make_file("mounts/other");
    make_file("ssl/certs/ca");
    make_file("ssl/private/key");
    make_file("other");
    require(mount(named[1], named[1], NULL, MS_BIND, NULL) == 0);
    for (size_t i = 0; i < sizeof(named) / sizeof(named[0]); i++) {
        texts_add(&needs.named_files, bytes_text(named[i]));
    }
    texts_give(&nothing);
    require(sandbox_files(&nothing, &needs, NULL) == 0 || !confines_reads());
    texts_done(&needs.named_files);
    require(can_read("keys/next") && can_read("mounts/key") &&
            can_read("ssl/certs/ca"));
    require_closed("keys");
    require_closed("mounts/other");
    require_closed("ssl/private/key");
    require_closed("other");
}

TAP_CASE(a_named_file_opens_only_the_directory_in_which_it_can_be_replaced)
{
    log_child(with_named_files, tap_temp_dir());
}

TAP_MAIN()
