/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key issuer`: the secret stays in its file, the public key is printed.
 */
#include "src/cli/args/commands.h"

#include "src/cli/args/options.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"

static int run(const struct options *o);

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
    .run = run,
};

static int run(const struct options *o)
{
    struct why why;
    char public_path[FILE_PATH_BYTES_MAX];
    char text[ISSUER_PUBLIC_TEXT_BYTES];
    uint8_t public_key[ISSUER_PUBLIC_BYTES];

    if (issuer_create(o->operands[0], &why) != 0) {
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
