/* SPDX-License-Identifier: Apache-2.0 */
/* Whoever started the process and asked to hear how it is, as systemd does of a
 * service of Type=notify: by datagrams to a socket that the environment names.
 * Where nobody asked, nothing is sent. */
#ifndef IO_OS_SUPERVISOR_H
#define IO_OS_SUPERVISOR_H

#include <stdbool.h>
#include <stdint.h>

/* Send lines of NAME=VALUE, such as "READY=1". Never waits. False: the socket
 * is full or the system is short of resources, so the caller should retry. */
bool supervisor_tell(const char *lines);

/* Within how many milliseconds, again and again, it wants to hear "WATCHDOG=1"
 * from this process; 0: it does not. */
uint64_t supervisor_watchdog_ms(void);

#endif
