/* SPDX-License-Identifier: Apache-2.0 */
/* Each node runs `weir serve` with the file weir.conf, and gets its signals
 * through a pipe. */
#include "tests/bench/million.h"

#include "base/check.h"
#include "src/cli/args/commands.h"
#include "src/cli/command/serve.h"
#include "src/io/cluster/cluster_loop.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#define DESCRIPTORS_MAX 10000000
#define START_MS_MAX 600000

int million_nodes_signalfd(int fd, const sigset_t *signals, int flags)
    MILLION_REPLACES(signalfd);
int million_nodes_limit(int resource, struct rlimit *ret)
    MILLION_REPLACES(getrlimit);
int million_nodes_limit64(int resource, struct rlimit *ret)
    MILLION_REPLACES(getrlimit64);

/* The linker's --wrap. */
int million_nodes_open(const struct cluster_options *options,
                       struct cluster_loop **ret,
                       struct why *why) __asm__("__wrap_cluster_loop_open");
int real_open(const struct cluster_options *options,
              struct cluster_loop **ret,
              struct why *why) __asm__("__real_cluster_loop_open");

static unsigned seed_port; /* of the node that starts; 0: it is the first */

int million_nodes_signalfd(int fd, const sigset_t *signals, int flags)
{
    int ends[2];

    (void)fd;
    (void)signals;
    check(pipe2(ends, flags) == 0);
    million_threads_current->node->signal_fd = ends[1];
    return ends[0];
}

int million_nodes_limit(int resource, struct rlimit *ret)
{
    if (resource != RLIMIT_NOFILE) {
        return (int)syscall(SYS_prlimit64, 0, resource, NULL, ret);
    }
    *ret = (struct rlimit){DESCRIPTORS_MAX, DESCRIPTORS_MAX};
    return 0;
}

int million_nodes_limit64(int resource, struct rlimit *ret)
{
    return million_nodes_limit(resource, ret);
}

int million_nodes_open(const struct cluster_options *options,
                       struct cluster_loop **ret,
                       struct why *why)
{
    struct million_node *n = million_threads_current->node;

    n->log = options->log;
    n->roster = options->roster;
    n->resumes = options->resumes;
    return real_open(options, ret, why);
}

static void on_ready(void *context,
                     const struct serve_options *o,
                     const struct address at[SERVER_PORTS])
{
    (void)o;
    (void)at;
    ((struct million_node *)context)->ready = true;
}

static void *serve(void *argument)
{
    struct million_node *n = argument;
    char words[][48] = {"serve", "--config=weir.conf", "", "", ""};
    char *argv[] = {words[0], words[1], words[2], words[3], words[4], NULL};
    struct options options;
    int status;

    snprintf(words[2], sizeof(words[2]), "--set=data_dir=data%u", n->index);
    snprintf(words[3],
             sizeof(words[3]),
             "--set=shards=%d",
             n->measured ? MILLION_SHARDS : 1);
    snprintf(words[4],
             sizeof(words[4]),
             "--set=cluster.join=127.0.0.1:%u",
             seed_port);
    if (!options_parse(
            &serve_command, seed_port != 0 ? 5 : 4, argv, &options, &status) ||
        serve_run(&options, on_ready, n) != 0) {
        million_cluster_fail("node %u has failed", n->index);
    }
    n->ended = true;
    return NULL;
}

void million_nodes_start(struct million_node *n,
                         const struct million_node *seed)
{
    uint64_t until_ms = million_threads_now_ms() + START_MS_MAX;

    seed_port = seed != NULL ? seed->cluster_port : 0;
    million_threads_start(n, serve);
    while (!n->ready) {
        if (million_threads_now_ms() > until_ms) {
            million_cluster_fail("node %u does not become ready", n->index);
        }
        million_threads_run(START_MS_MAX);
    }
    if (n->roster == NULL) {
        million_cluster_fail("the linker has ignored --wrap");
    }
}

void million_nodes_signal(const struct million_node *n, int number)
{
    const struct signalfd_siginfo info = {.ssi_signo = (uint32_t)number};

    check(write(n->signal_fd, &info, sizeof(info)) == sizeof(info));
}

void million_nodes_kill(struct million_node *n)
{
    n->ended = true;
    million_sockets_kill(n);
}
