/* SPDX-License-Identifier: Apache-2.0 */
/* The words of the command line as the member that the server reads. */
#include "src/cli/command/sub_begin.h"

#include "base/input/timestamp.h"
#include "proto/appsync/replay_request.h"
#include "src/cli/args/option_number.h"

#include <stdio.h>

/* The options that say where to begin, as a member of the subscribe message. */
bool sub_begin_read(const struct options *o, char ret[SUB_BEGIN_BYTES_MAX])
{
    static const char *const names[] = {
        "after", "last", "seconds", "since", "all", "complete"};
    static const uint64_t most[] = {
        0, REPLAY_LAST_MAX, REPLAY_SECONDS_MAX, 0, 0, 0};
    const char *after = options_value(o, "after");
    const char *since = options_value(o, "since");
    size_t given = 0;

    (void)snprintf(ret, SUB_BEGIN_BYTES_MAX, SUB_BEGIN_NOW);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        uint64_t count = 0;

        if (!options_has(o, names[i])) {
            continue;
        }
        given++;
        if (most[i] > 0) {
            if (!option_number(o, names[i], 0, most[i], &count)) {
                return false;
            }
            (void)snprintf(ret,
                           SUB_BEGIN_BYTES_MAX,
                           "\"replay\":{\"%s\":%llu}",
                           names[i],
                           (unsigned long long)count);
        }
    }
    if (given > 1) {
        (void)options_complain(
            o->command,
            "give only one of --after, --last, --seconds, --since and --all "
            "(or --complete)");
        return false;
    }
    if (options_has(o, "all")) {
        (void)snprintf(ret, SUB_BEGIN_BYTES_MAX, SUB_BEGIN_ALL);
    }
    if (options_has(o, "complete")) {
        (void)snprintf(ret, SUB_BEGIN_BYTES_MAX, SUB_BEGIN_COMPLETE);
    }
    if (since != NULL) {
        char time[TIMESTAMP_TEXT_BYTES_MAX];
        uint64_t seconds;

        if (!timestamp_parse(bytes_text(since), &seconds)) {
            (void)options_complain(o->command,
                                   "'%.100s' is not a time such as 2026-01-31 "
                                   "or 2026-01-31T12:00:00Z",
                                   since);
            return false;
        }
        timestamp_print(seconds, time);
        (void)snprintf(
            ret, SUB_BEGIN_BYTES_MAX, "\"replay\":{\"since\":\"%s\"}", time);
    }
    if (after != NULL) {
        struct vector v;

        if (cursor_parse(bytes_text(after), &v) != 0) {
            (void)options_complain(
                o->command, "'%.100s' is not a cursor", after);
            return false;
        }
        (void)snprintf(
            ret, SUB_BEGIN_BYTES_MAX, "\"replay\":{\"after\":\"%s\"}", after);
    }
    return true;
}
