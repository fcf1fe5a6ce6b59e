/* SPDX-License-Identifier: Apache-2.0 */
/* The protocol is a datagram, which is no reason to link libsystemd. */
#include "src/io/os/supervisor.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static bool is_temporary(int error)
{
    return error == EAGAIN || error == EINTR || error == ENOBUFS ||
           error == ENOMEM || error == EMFILE || error == ENFILE;
}

bool supervisor_tell(const char *lines)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    size_t len = path != NULL ? strlen(path) : 0;
    bool done;
    int fd;

    if (len == 0 || len >= sizeof(to.sun_path)) {
        return true;
    }
    memcpy(to.sun_path, path, len);
    if (path[0] == '@') {
        to.sun_path[0] = '\0'; /* a name that is in no directory */
    }
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return !is_temporary(errno);
    }
    done = sendto(fd,
                  lines,
                  strlen(lines),
                  MSG_DONTWAIT | MSG_NOSIGNAL,
                  (const struct sockaddr *)&to,
                  (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) >=
               0 ||
           !is_temporary(errno);
    close(fd);
    return done;
}

/* A number that the environment holds, or 0. */
static uint64_t number(const char *name)
{
    const char *text = getenv(name);

    return text != NULL ? strtoull(text, NULL, 10) : 0;
}

uint64_t supervisor_watchdog_ms(void)
{
    uint64_t pid = number("WATCHDOG_PID");

    return pid == 0 || pid == (uint64_t)getpid()
               ? number("WATCHDOG_USEC") / 1000
               : 0;
}
