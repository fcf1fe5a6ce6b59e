/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key secret`: nothing of it stays in memory. */
#include "src/cli/args/commands.h"

#include "base/check.h"
#include "proto/peer/cluster_secret.h"
#include "src/cli/args/options.h"

#include <sodium.h>
#include <sys/random.h>

static int run(const struct options *o);

const struct command key_secret_command = {
    .name = "weir key secret",
    .brief = "Generate a cluster secret.",
    .operands = "",
    .summary = "Print a new cluster secret. Give every node the same secret in "
               "a file. Anyone who has it can join the cluster and read all "
               "traffic between the nodes.",
    .details = "Example:\n"
               "  (umask 077; weir key secret > cluster-secret)\n",
    .run = run,
};

static int run(const struct options *o)
{
    char text[CLUSTER_SECRET_TEXT_BYTES];
    uint8_t secret[CLUSTER_SECRET_BYTES];

    (void)o;
    check(getrandom(secret, sizeof(secret), 0) == sizeof(secret));
    cluster_secret_print(secret, text);
    sodium_memzero(secret, sizeof(secret));
    printf("%s\n", text);
    sodium_memzero(text, sizeof(text));
    return 0;
}
