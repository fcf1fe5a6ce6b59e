/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key`: what its commands have in common. */
#include "src/args/commands.h"

const struct command key_command = {
    .name = "weir key",
    .brief = "Make issuers of API keys, issue, show and revoke keys.",
    .summary = "API keys are signed by an issuer and checked by nodes without "
               "asking anyone.",
    .details = "Examples:\n"
               "  weir key issuer issuer\n"
               "  weir key issue --issuer issuer --publish '/orders/*' "
               "--valid 90d --out api-key\n"
               "  weir key show - < api-key\n"
               "\nNodes believe the issuers in the settings keys.issuers and "
               "keys.issuer_files.\n",
};
