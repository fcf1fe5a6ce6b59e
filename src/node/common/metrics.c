/* SPDX-License-Identifier: Apache-2.0 */
/* The text of /metrics. */
#include "src/node/common/metrics.h"

#include "base/alloc.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#define NAME_BYTES 80

struct row {
    const char *name;
    const char *kind;
    const char *help;
};

static const struct row told_rows[] = {
#define X(name, kind, help) [METRICS_TOLD_##name] = {#name, kind, help},
    METRICS_TOLD_MAP(X)
#undef X
};

static const unsigned bounds_ms[METRICS_TIMES_COUNT] = {METRICS_TIMES_MS};

static uint64_t load(const atomic_uint_least64_t *value)
{
    return atomic_load_explicit(value, memory_order_relaxed);
}

static bool ends_with(const struct row *row, const char *end)
{
    return bytes_ends_with(bytes_text(row->name), bytes_text(end));
}

static bool is_ms(const struct row *row)
{
    return ends_with(row, "_ms");
}

/* As Prometheus has it; see metrics.h. */
static void make_name(const struct row *row, char ret[NAME_BYTES])
{
    int len = (int)strlen(row->name) - (is_ms(row) ? 3 : 0);

    (void)snprintf(ret,
                   NAME_BYTES,
                   "%s%.*s%s%s",
                   strncmp(row->name, "process_", 8) == 0 ? "" : "weir_",
                   len,
                   row->name,
                   is_ms(row) ? "_seconds" : "",
                   strcmp(row->kind, "counter") == 0 ? "_total" : "");
}

static void print_head(struct buffer *out, const struct row *row)
{
    char name[NAME_BYTES];

    make_name(row, name);
    buffer_printf(out, "# HELP %s %s\n", name, row->help);
    buffer_printf(out, "# TYPE %s %s\n", name, row->kind);
}

static void print_value(struct buffer *out,
                        const struct row *row,
                        uint64_t value)
{
    buffer_text(out, " ");
    if (is_ms(row)) {
        buffer_printf(
            out, "%" PRIu64 ".%03u", value / 1000, (unsigned)(value % 1000));
    } else {
        buffer_decimal(out, value);
    }
    buffer_text(out, "\n");
}

static void print_one(struct buffer *out, const struct row *row, uint64_t value)
{
    char name[NAME_BYTES];

    if (value == 0 && ends_with(row, "_timestamp_seconds")) {
        return;
    }
    make_name(row, name);
    print_head(out, row);
    buffer_text(out, name);
    print_value(out, row, value);
}

static void print_times(struct buffer *out,
                        const struct row *row,
                        const struct metrics_times *times)
{
    char name[NAME_BYTES];
    uint64_t count = 0;

    make_name(row, name);
    print_head(out, row);
    for (size_t i = 0; i < METRICS_TIMES_COUNT; i++) {
        count += load(&times->counts[i]);
        buffer_printf(out,
                      "%s_bucket{le=\"%g\"} %" PRIu64 "\n",
                      name,
                      bounds_ms[i] / 1000.0,
                      count);
    }
    count += load(&times->counts[METRICS_TIMES_COUNT]);
    buffer_printf(out, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n", name, count);
    buffer_printf(out, "%s_sum", name);
    print_value(out, row, load(&times->sum_ms));
    buffer_printf(out, "%s_count %" PRIu64 "\n", name, count);
}

static void add_times(struct metrics_times *sum,
                      const struct metrics_times *more)
{
    metrics_add(sum, sum_ms, load(&more->sum_ms));
    for (size_t i = 0; i <= METRICS_TIMES_COUNT; i++) {
        metrics_add(sum, counts[i], load(&more->counts[i]));
    }
}

void metrics_took(struct metrics_times *times, uint64_t ms)
{
    size_t i = 0;

    while (i < METRICS_TIMES_COUNT && ms > bounds_ms[i]) {
        i++;
    }
    metrics_add(times, counts[i], 1);
    metrics_add(times, sum_ms, ms);
}

uint64_t metrics_sum(struct metrics *const *sets, size_t count, size_t offset)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += load((const void *)((const char *)sets[i] + offset));
    }
    return sum;
}

void metrics_print(struct metrics *const *sets,
                   size_t count,
                   struct buffer *out)
{
#define X(name, kind, help)                     \
    print_one(out,                              \
              &(struct row){#name, kind, help}, \
              METRICS_SUM(sets, count, name));
    METRICS_MAP(X)
#undef X
#define X(name, kind, help)                                         \
    {                                                               \
        struct metrics_times times = {0};                           \
                                                                    \
        for (size_t i = 0; i < count; i++) {                        \
            add_times(&times, &sets[i]->name);                      \
        }                                                           \
        print_times(out, &(struct row){#name, kind, help}, &times); \
    }
    METRICS_TIMES_MAP(X)
#undef X
}

void metrics_family(struct buffer *out, enum metrics_told told)
{
    print_head(out, &told_rows[told]);
}

void metrics_sample(struct buffer *out,
                    enum metrics_told told,
                    const char *label,
                    const char *text,
                    uint64_t value)
{
    char name[NAME_BYTES];

    make_name(&told_rows[told], name);
    buffer_text(out, name);
    if (label != NULL) {
        buffer_printf(out, "{%s=\"%s\"}", label, text);
    }
    print_value(out, &told_rows[told], value);
}

void metrics_labeled(struct buffer *out,
                     enum metrics_told told,
                     const char *labels,
                     uint64_t value)
{
    char name[NAME_BYTES];

    make_name(&told_rows[told], name);
    buffer_printf(out, "%s{%s}", name, labels);
    print_value(out, &told_rows[told], value);
}

struct metrics_api *metrics_api_new(size_t shard_count)
{
    struct metrics_api *m =
        alloc_zero(alloc_size(sizeof(*m), shard_count, sizeof(m->shards[0])));

    atomic_init(&m->refs, 1);
    m->count = shard_count;
    return m;
}

struct metrics_api *metrics_api_ref(struct metrics_api *m)
{
    if (m != NULL) {
        atomic_fetch_add(&m->refs, 1);
    }
    return m;
}

void metrics_api_unref(struct metrics_api *m)
{
    if (m != NULL && atomic_fetch_sub(&m->refs, 1) == 1) {
        free(m);
    }
}

uint64_t metrics_api_sum(const struct metrics_api *m, enum metrics_told told)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < m->count; i++) {
#define X(name, kind, help) \
    sum += told == METRICS_TOLD_##name ? m->shards[i].name : 0;
        METRICS_API_MAP(X)
#undef X
    }
    return sum;
}
