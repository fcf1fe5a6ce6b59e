/* SPDX-License-Identifier: Apache-2.0 */
/* The words of the command line as the member that the server reads. */
#include "src/cli/command/sub_begin.h"

#include "base/input/duration.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "proto/appsync/replay_request.h"
#include "src/cli/args/option_number.h"

#include <inttypes.h>
#include <stdio.h>

#define REPLAY(ret, format, ...)                                             \
    (snprintf(                                                               \
         ret, SUB_BEGIN_BYTES_MAX, "\"replay\":{" format "}", __VA_ARGS__) > \
     0)

/* A duration goes by the node's clock. */
static bool read_since(const struct options *o, const char *text, char *ret)
{
    char time[TIMESTAMP_TEXT_BYTES_MAX];
    uint64_t ms;

    if (timestamp_parse(bytes_text(text), &ms)) {
        timestamp_print_ms(ms, time);
        return REPLAY(ret, "\"since\":\"%s\"", time);
    }
    if (duration_parse(bytes_text(text), &ms)) {
        uint64_t s = smaller(ms / 1000 + (ms % 1000 > 0), REPLAY_SECONDS_MAX);

        return REPLAY(ret, "\"seconds\":%" PRIu64, s);
    }
    (void)options_complain(o->command,
                           "--since: '%.100s' is not a time such as "
                           "2026-01-31T12:00:00Z, or an age such as 15min",
                           text);
    return false;
}

static bool read_option(const struct options *o, const char *name, char *ret)
{
    const char *text = options_value(o, name);
    uint64_t most =
        strcmp(name, "last") == 0 ? REPLAY_LAST_MAX : REPLAY_SECONDS_MAX;
    uint64_t count = 0;
    struct vector v;

    if (text == NULL) {
        return REPLAY(ret, "\"%s\":true", name);
    }
    if (strcmp(name, "since") == 0) {
        return read_since(o, text, ret);
    }
    if (strcmp(name, "after") != 0) {
        return option_number(o, name, 0, most, &count) &&
               REPLAY(ret, "\"%s\":%" PRIu64, name, count);
    }
    if (cursor_parse(bytes_text(text), &v) != 0) {
        (void)options_complain(o->command, "'%.100s' is not a cursor", text);
        return false;
    }
    return REPLAY(ret, "\"after\":\"%s\"", text);
}

bool sub_begin_read(const struct options *o, char ret[SUB_BEGIN_BYTES_MAX])
{
    static const char *const names[] = {
        "after", "last", "seconds", "since", "all", "complete"};
    const char *given = NULL;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (given != NULL && options_has(o, names[i])) {
            (void)options_complain(
                o->command,
                "give only one of --after, --last, --seconds, --since and "
                "--all (or --complete)");
            return false;
        }
        given = options_has(o, names[i]) ? names[i] : given;
    }
    (void)snprintf(ret, SUB_BEGIN_BYTES_MAX, SUB_BEGIN_NOW);
    return given == NULL || read_option(o, given, ret);
}
