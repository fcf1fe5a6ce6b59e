/* SPDX-License-Identifier: Apache-2.0 */
/* `weir key segment`: the mapping that a node applies to a claim. */
#include "src/cli/args/commands.h"

#include "base/text.h"
#include "proto/auth/claim.h"
#include "src/cli/args/options.h"

#include <stdio.h>

static int run(const struct options *o);

const struct command key_segment_command = {
    .name = "weir key segment",
    .brief = "Print the channel segment for a claim's value.",
    .operands = "VALUE",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Print the channel segment that ${NAME|segment} in a provider's "
               "permissions stands for when the claim is VALUE: the first 40 "
               "hexadecimal digits of its SHA-256. Put -- before a value that "
               "starts with a hyphen.",
    .details = "Example:\n"
               "  weir sub \"/users/$(weir key segment -- 'auth0|17')/*\"\n",
    .run = run,
};

static int run(const struct options *o)
{
    struct bytes value = bytes_text(o->operands[0]);
    char segment[CLAIM_SEGMENT_LEN];

    if (value.len == 0 || !text_utf8_valid(value)) {
        return options_complain(o->command, "VALUE is empty or not UTF-8");
    }
    claim_segment(value, segment);
    printf("%.*s\n", CLAIM_SEGMENT_LEN, segment);
    return 0;
}
