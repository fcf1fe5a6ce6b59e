/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key issuer`: the secret stays in its file, the public key is printed.
 */
#include "src/cli/args/commands.h"

#include "proto/peer/cluster_secret.h"
#include "src/cli/args/options.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"
#include "src/io/os/secret_file.h"

#include <sodium.h>

static int run(const struct options *o);

static const struct options_entry entries[] = {
    {"from",
     "FILE",
     "Derive the issuer from the cluster secret in FILE.",
     false},
};

const struct command key_issuer_command = {
    .name = "weir key issuer",
    .brief = "Create an issuer key pair.",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .summary =
        "Create an issuer: write its private key to FILE, which must not "
        "exist, and its public key to FILE.pub. Give the public key to the "
        "nodes, and keep the private key where you issue API keys.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int derive(const char *path, const char *from, struct why *why)
{
    uint8_t keys[2][CLUSTER_SECRET_BYTES]; /* the secret, and the seed */
    int rc = secret_file_hash(from, cluster_secret_parse, keys[0], why);

    if (rc == 0) {
        cluster_secret_derive(keys[0], "weir issuer 1", keys[1]);
        rc = issuer_create(path, keys[1], why);
    }
    sodium_memzero(keys, sizeof(keys));
    return rc;
}

static int run(const struct options *o)
{
    const char *from = options_value(o, "from");
    struct why why;
    char public_path[FILE_PATH_BYTES_MAX];
    char text[ISSUER_PUBLIC_TEXT_BYTES];
    uint8_t public_key[ISSUER_PUBLIC_BYTES];

    if ((from != NULL ? derive(o->operands[0], from, &why)
                      : issuer_create(o->operands[0], NULL, &why)) != 0) {
        return options_fail(o, &why);
    }
    snprintf(public_path, sizeof(public_path), "%s.pub", o->operands[0]);
    if (issuer_read_public(public_path, public_key, &why) != 0) {
        return options_fail(o, &why);
    }
    issuer_print(public_key, text);
    printf("%s\n", text);
    return 0;
}
