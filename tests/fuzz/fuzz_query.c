/* SPDX-License-Identifier: Apache-2.0 */
/* Any query: what is decoded is no longer than what came. Its parameters also
 * serve as a reader's options. */
#include "base/check.h"
#include "proto/appsync/filter.h"
#include "proto/appsync/query.h"
#include "proto/appsync/replay_request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void take_option(struct bytes name, struct bytes value)
{
    struct reader_options options = {0};
    enum problem problem = PROBLEM_NONE;
    struct problem_words words;

    if (bytes_equal_text(name, "intervalMs")) {
        replay_request_take_interval(value, &options);
    } else if (replay_request_take_option(name, value, &options, &problem) &&
               options.filter.len > 0) {
        free(filter_new(options.filter, 0, &words));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes rest = bytes_of(data, len);
    struct buffer out;
    struct bytes name;
    struct bytes value;
    size_t sum = 0;

    buffer_init(&out, len + 1);
    while (query_next(&rest, &out, &name, &value) == 0) {
        sum += name.len + value.len;
        check(out.len == sum && sum <= len);
        take_option(name, value);
    }
    buffer_done(&out);
    return 0;
}
