/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key secret`: nothing of it stays in memory. */
#include "src/cli/key/key_secret.h"

#include "base/check.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/io/os/secret_file.h"

#include <sodium.h>
#include <sys/random.h>

static int run(const struct options *o);

static const struct options_entry entries[] = {
    {"from",
     "FILE",
     "Derive the secret from the random string in FILE.",
     false},
};

const struct command key_secret_command = {
    .name = "weir key secret",
    .brief = "Generate a cluster secret.",
    .operands = "",
    .summary = "Print a new cluster secret. Give every node the same secret in "
               "a file. Anyone who has it can join the cluster and read all "
               "traffic between the nodes.",
    .details = "Example:\n"
               "  (umask 077; weir key secret > cluster-secret)\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

int key_secret_get(const char *from,
                   uint8_t ret[CLUSTER_SECRET_BYTES],
                   struct why *why)
{
    if (from == NULL) {
        check(getrandom(ret, CLUSTER_SECRET_BYTES, 0) == CLUSTER_SECRET_BYTES);
        return 0;
    }
    return secret_file_hash(from, cluster_secret_parse, ret, why);
}

static int run(const struct options *o)
{
    char text[CLUSTER_SECRET_TEXT_BYTES];
    uint8_t secret[CLUSTER_SECRET_BYTES];
    struct why why;

    if (key_secret_get(options_value(o, "from"), secret, &why) != 0) {
        return options_fail(o, &why);
    }
    cluster_secret_print(secret, text);
    sodium_memzero(secret, sizeof(secret));
    printf("%s\n", text);
    sodium_memzero(text, sizeof(text));
    return 0;
}
