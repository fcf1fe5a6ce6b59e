/* SPDX-License-Identifier: Apache-2.0 */
/* By their names; those that an architecture has not are passed over. */
#include "src/io/sandbox/sandbox_calls.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/texts.h"

#include <errno.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/socket.h>

#define NAMESPACES                                                 \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | \
     CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET)

static const char allowed[] =
    /* descriptors */
    "read readv pread64 preadv write writev pwrite64 pwritev lseek close "
    "close_range dup dup2 dup3 fcntl flock ioctl pipe pipe2 eventfd2 poll "
    "ppoll select pselect6 epoll_create1 epoll_ctl epoll_wait epoll_pwait "
    /* files */
    "open openat access faccessat faccessat2 stat lstat fstat newfstatat "
    "statx statfs fstatfs getdents64 getcwd readlink readlinkat mkdir mkdirat "
    "link linkat unlink unlinkat rename renameat renameat2 fchmod umask "
    "ftruncate fallocate fadvise64 fsync fdatasync sync_file_range "
    /* sockets */
    "socketpair bind listen accept accept4 connect shutdown getsockname "
    "getpeername getsockopt setsockopt sendto sendmsg sendmmsg recvfrom "
    "recvmsg recvmmsg "
    /* memory */
    "brk mmap munmap mremap mprotect madvise mincore msync mlock munlock "
    "membarrier "
    /* threads, and workers */
    "futex set_robust_list set_tid_address rseq arch_prctl prctl sched_yield "
    "sched_getaffinity sched_getparam sched_getscheduler getpriority "
    "setpriority getcpu execve wait4 waitid exit exit_group "
    /* signals and time */
    "kill tgkill rt_sigaction rt_sigprocmask rt_sigreturn rt_sigsuspend "
    "rt_sigtimedwait sigaltstack signalfd4 restart_syscall setitimer "
    "timer_create "
    "timer_settime timer_delete timerfd_create timerfd_settime clock_gettime "
    "clock_getres clock_nanosleep nanosleep gettimeofday time times "
    /* what it is */
    "getpid getppid gettid getuid geteuid getgid getegid getresuid getresgid "
    "getrlimit setrlimit prlimit64 getrusage getrandom sysinfo uname";

/* Only there where a sanitizer stops all threads at the end, to find leaks. */
extern void __lsan_do_leak_check(void) __attribute__((weak));

static void add_rules(scmp_filter_ctx filter)
{
    static const unsigned families[] = {AF_UNIX, AF_INET, AF_INET6, AF_NETLINK};
    struct bytes rest = bytes_text(allowed);
    struct bytes word;

    while (bytes_split(&rest, ' ', &word)) {
        AUTO_FREE char *name = texts_string(word);
        int number = seccomp_syscall_resolve_name(name);

        check(number < 0 ||
              seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0) == 0);
    }
    for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
        check(seccomp_rule_add(filter,
                               SCMP_ACT_ALLOW,
                               SCMP_SYS(socket),
                               1,
                               SCMP_A0(SCMP_CMP_EQ, families[i], 0)) == 0);
    }
    check(seccomp_rule_add(filter,
                           SCMP_ACT_ALLOW,
                           SCMP_SYS(clone),
                           1,
                           SCMP_A0(SCMP_CMP_MASKED_EQ, NAMESPACES, 0)) == 0);
    if (__lsan_do_leak_check != NULL) {
        check(seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(ptrace), 0) ==
              0);
        check(seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(getdents), 0) ==
              0);
    }
}

int sandbox_calls(void)
{
    uint32_t machine = seccomp_arch_native();
    scmp_filter_ctx filter;
    int rc;

    /* Others have calls of their own that the list lacks. */
    if (machine != SCMP_ARCH_X86_64 && machine != SCMP_ARCH_AARCH64) {
        return RC_UNSUPPORTED;
    }
    filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
    if (filter == NULL) {
        return RC_UNSUPPORTED;
    }
    add_rules(filter);
    rc = seccomp_load(filter) == 0 ? 0 : RC_UNSUPPORTED;
    seccomp_release(filter);
    return rc;
}
