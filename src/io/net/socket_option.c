/* SPDX-License-Identifier: Apache-2.0 */
/* Options of sockets whose value is an int. */
#include "src/io/net/socket_option.h"

#include <sys/socket.h>

void socket_option_set(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof(value));
}
