/* SPDX-License-Identifier: Apache-2.0 */
/* Options of sockets whose value is an int. */
#ifndef IO_NET_SOCKET_OPTION_H
#define IO_NET_SOCKET_OPTION_H

/* As setsockopt(), but a failure is ignored. */
void socket_option_set(int fd, int level, int name, int value);

#endif
