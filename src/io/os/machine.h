/* SPDX-License-Identifier: Apache-2.0 */
/* What this machine lets a process have. Asked once, at the start. */
#ifndef IO_OS_MACHINE_H
#define IO_OS_MACHINE_H

#include <pthread.h>
#include <stddef.h>

/* Raise this process's limit on descriptors as far as it may: a connection is
 * one. */
void machine_raise_descriptors(void);

/* Cores that this process may run on, which taskset or a container may have
 * made fewer than the machine's. */
unsigned machine_core_count(void);

/* A full node keeps so many further connections for a moment, to respond to
 * their first request. It reserves their descriptors. */
#define MACHINE_SURPLUS_CONNECTIONS 32

/* How many connections fit beside what else the process opens, `shards` shards
 * (0: one for each core) among it, once it has all the descriptors that it may
 * have; `ret_descriptors` is how many those are. Both are SIZE_MAX where there
 * is no limit. */
size_t machine_connections_max(unsigned shards, size_t *ret_descriptors);

/* Start a thread that the node cannot do without. `name` is a literal of at
 * most 15 bytes. If a limit of the system refuses the thread, the process
 * reports that and exits. */
void machine_start_thread(pthread_t *ret,
                          const char *name,
                          void *(*run)(void *),
                          void *argument);

/* The same for a node that is running. It returns 0 or an errno. */
int machine_try_thread(pthread_t *ret,
                       const char *name,
                       void *(*run)(void *),
                       void *argument);

#endif
