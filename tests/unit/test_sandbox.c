/* SPDX-License-Identifier: Apache-2.0 */
/* What a node that was taken over would try, in a process of its own. */
#include "base/check.h"
#include "base/texts.h"
#include "src/io/os/file.h"
#include "src/io/sandbox/sandbox.h"
#include "tests/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <sched.h>
#include <sys/socket.h>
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

TAP_CASE(landlock_keeps_it_to_its_files_where_the_kernel_has_it)
{
    struct sandbox_options options = {.seccomp = true, .landlock = true};
    int anyway = syscall(SYS_landlock_create_ruleset,
                         NULL,
                         0,
                         LANDLOCK_CREATE_RULESET_VERSION) > 0
                     ? 0
                     : WRITE | READ;

#ifdef COVERAGE
    anyway = WRITE | READ;
#endif
    tap_equal(possible(options), OWN | READ | anyway);
    texts_give(&options.readable);
    tap_equal(possible(options), OWN | anyway);
    texts_done(&options.readable);
}

TAP_MAIN()
