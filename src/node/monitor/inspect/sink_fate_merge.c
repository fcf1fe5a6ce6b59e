/* SPDX-License-Identifier: Apache-2.0 */
/* The statement with the highest rank holds, with the attempts of all. */
#include "src/node/monitor/inspect/sink_fate_merge.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/config/sink_options.h"
#include "src/node/monitor/inspect/sink_fate.h"

/* What all nodes say about one sink. */
struct merged {
    struct bytes name;
    struct bytes best;
    uint64_t rank;
    uint64_t attempt_count;
    struct bytes attempts[SINK_FATE_ATTEMPTS_MAX + 1]; /* the newest first */
    size_t listed;
};

static void merge_attempt(struct merged *m, struct bytes attempt)
{
    struct bytes key = json_value_find(attempt, "key");
    size_t i = m->listed;

    for (; i > 0 &&
           bytes_compare(key, json_value_find(m->attempts[i - 1], "key")) < 0;
         i--) {
        m->attempts[i] = m->attempts[i - 1];
    }
    m->attempts[i] = attempt;
    m->listed += m->listed < SINK_FATE_ATTEMPTS_MAX;
}

static void merge_sink(struct merged *m, struct bytes sink)
{
    uint64_t rank = json_value_number_at(sink, "rank");
    struct bytes attempt;
    struct json j;

    if (m->best.len == 0 || rank > m->rank) {
        m->best = sink;
        m->rank = rank;
    }
    m->attempt_count += json_value_number_at(sink, "attempt_count");
    json_value_items(&j, json_value_find(sink, "attempts"));
    while (json_value_item(&j, &attempt)) {
        merge_attempt(m, attempt);
    }
}

static void print_merged(const struct merged *m, struct buffer *out)
{
    static const char *const own[] = {
        "attempt_count", "attempts", "reason", NULL};

    json_edit_item_object(out);
    json_edit_others(out, m->best, own);
    if (out->len < SINK_FATE_DETAIL_BYTES_MAX) {
        json_edit_value(out, "reason", json_value_find(m->best, "reason"));
    }
    json_edit_number(out, "attempt_count", m->attempt_count);
    buffer_text(out, ",\"attempts\":[");
    for (size_t i = 0; i < m->listed && out->len < SINK_FATE_DETAIL_BYTES_MAX;
         i++) {
        json_edit_item(out, m->attempts[i]);
    }
    buffer_text(out, "]}");
}

/* Nodes may differ in their sinks for a moment, so there is room to spare. */
#define MERGED_MAX ((size_t)2 * SINK_COUNT_MAX)

void sink_fate_merge(const struct bytes *arrays,
                     size_t count,
                     struct buffer *out)
{
    AUTO_FREE struct merged *all = alloc_array_zero(MERGED_MAX, sizeof(*all));
    size_t known = 0;

    for (size_t i = 0; i < count; i++) {
        struct json j;
        struct bytes sink;

        json_value_items(&j, arrays[i]);
        while (json_value_item(&j, &sink)) {
            struct bytes name = json_value_find(sink, "name");
            size_t k = 0;

            while (k < known && !bytes_equal(all[k].name, name)) {
                k++;
            }
            if (name.len > 0 && k < MERGED_MAX) {
                known += k == known;
                all[k].name = name;
                merge_sink(&all[k], sink);
            }
        }
    }
    buffer_u8(out, '[');
    for (size_t k = 0; k < known; k++) {
        print_merged(&all[k], out);
    }
    buffer_u8(out, ']');
}
