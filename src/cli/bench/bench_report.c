/* SPDX-License-Identifier: Apache-2.0 */
/* Both forms are made from one list of figures. */
#include "src/cli/bench/bench_report.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdio.h>

#define FIGURES_MAX 40
#define NAME_COLUMNS 28
#define NS_PER_US 1e3
#define NS_PER_S 1e9

struct figure {
    const char *name; /* ends in its unit */
    double value;
    bool whole; /* a count, printed without a fraction */
};

struct figures {
    struct figure items[FIGURES_MAX];
    size_t count;
};

static void add(struct figures *f, const char *name, double value)
{
    check(f->count < FIGURES_MAX);
    f->items[f->count++] = (struct figure){name, value, false};
}

static void add_count(struct figures *f, const char *name, uint64_t value)
{
    add(f, name, (double)value);
    f->items[f->count - 1].whole = true;
}

static double ratio(double a, double b)
{
    return b > 0 ? a / b : 0;
}

bool bench_report_faulty(const struct bench_report *r)
{
    const struct bench_report_faults *f = &r->faults;

    return (f->missing | f->gaps | f->repeats | f->foreign | f->refused |
            f->closed) != 0;
}

/* What the server spent, divided by what it did. */
static void add_server(struct figures *f,
                       const struct bench_settings *settings,
                       const struct bench_report *r)
{
    double cpu_ns = (double)(r->last.cpu_ns - r->first.cpu_ns);
    double user = (double)(r->last.user_ticks - r->first.user_ticks);
    double system = (double)(r->last.system_ticks - r->first.system_ticks);
    double grown = (double)r->ready.memory_bytes - (double)r->idle.memory_bytes;
    double connect_ns = (double)(r->ready.cpu_ns - r->idle.cpu_ns);
    double connections = (double)r->connections;

    if (settings->mode == BENCH_SETTINGS_FANOUT ||
        settings->mode == BENCH_SETTINGS_REPLAY) {
        add(f,
            "server_cpu_us_per_delivery",
            ratio(cpu_ns / NS_PER_US, (double)r->deliveries));
    }
    if (bench_settings_measures_publishes(settings)) {
        add(f,
            "server_cpu_us_per_publish",
            ratio(cpu_ns / NS_PER_US, (double)r->publishes));
    }
    if (settings->mode != BENCH_SETTINGS_IDLE) {
        add(f, "server_cpu_user_share", ratio(user, user + system));
    }
    add(f, "server_cpu_busy", ratio(cpu_ns / NS_PER_S, r->seconds));
    if (settings->mode != BENCH_SETTINGS_REPLAY) {
        add(f,
            "server_cpu_us_per_connect",
            ratio(connect_ns / NS_PER_US, connections));
    }
    add(f, "server_bytes_per_connection", ratio(grown, connections));
    add_count(f, "server_memory_bytes", r->last.memory_bytes);
}

static void add_latency(struct figures *f, const struct histogram *h)
{
    add(f, "latency_p50_us", (double)histogram_quantile(h, 0.5) / NS_PER_US);
    add(f, "latency_p99_us", (double)histogram_quantile(h, 0.99) / NS_PER_US);
    add(f, "latency_p999_us", (double)histogram_quantile(h, 0.999) / NS_PER_US);
    add(f, "latency_max_us", (double)h->max / NS_PER_US);
}

static void add_faults(struct figures *f, const struct bench_report_faults *b)
{
    add_count(f, "faults_missing", b->missing);
    add_count(f, "faults_gaps", b->gaps);
    add_count(f, "faults_repeats", b->repeats);
    add_count(f, "faults_foreign", b->foreign);
    add_count(f, "faults_refused", b->refused);
    add_count(f, "faults_closed", b->closed);
}

static void collect(struct figures *f,
                    const struct bench_settings *settings,
                    const struct bench_report *r)
{
    f->count = 0;
    add(f, "seconds", r->seconds);
    add_count(f, "connections", r->connections);
    if (settings->mode == BENCH_SETTINGS_IDLE) {
        add(f,
            "connects_per_s",
            ratio((double)r->connections, r->connect_seconds));
    } else if (bench_settings_measures_publishes(settings)) {
        add(f, "publishes_per_s", ratio((double)r->publishes, r->seconds));
        if (r->delayed == 0 || r->latency_ns.max > 0) {
            add_latency(f, &r->latency_ns);
        }
    }
    if (r->delayed > 0) {
        add_count(f, "publishes_delayed", r->delayed);
    }
    if (r->reads > 0) {
        add(f, "deliveries_per_s", ratio((double)r->deliveries, r->seconds));
        add(f, "frames_per_read", ratio((double)r->frames, (double)r->reads));
    }
    if (r->has_server) {
        add_server(f, settings, r);
    }
    add(f, "generator_cpu_busy", ratio(r->generator_cpu_s, r->seconds));
    add_faults(f, &r->faults);
}

static void value_write(const struct figure *figure, struct buffer *out)
{
    buffer_printf(out, "%.*f", figure->whole ? 0 : 3, figure->value);
}

/* Three digits and the largest unit in which it is at least one. */
static void scaled_write(double value,
                         double step,
                         const char *const units[4],
                         struct buffer *out)
{
    size_t unit = 0;

    while (unit < 3 && value >= step) {
        value /= step;
        unit++;
    }
    buffer_printf(out,
                  value < 10    ? "%.2f%s"
                  : value < 100 ? "%.1f%s"
                                : "%.0f%s",
                  value,
                  units[unit]);
}

/* For people: the unit stands behind the value, not in the name. */
static void line_write(const struct figure *figure, struct buffer *out)
{
    static const char *const times[] = {" us", " ms", " s", " ks"};
    static const char *const sizes[] = {" B", " KB", " MB", " GB"};
    const char *us = strstr(figure->name, "_us");
    bool is_time = us != NULL && (us[3] == '\0' || us[3] == '_');
    int before = is_time ? (int)(us - figure->name) : NAME_COLUMNS;
    char name[NAME_COLUMNS + 1];

    (void)snprintf(name,
                   sizeof(name),
                   "%.*s%s",
                   before,
                   figure->name,
                   is_time ? us + strlen("_us") : "");
    buffer_printf(out, "%-*s ", NAME_COLUMNS, name);
    if (is_time) {
        scaled_write(figure->value, 1000, times, out);
    } else if (strstr(figure->name, "bytes") != NULL) {
        scaled_write(figure->value, 1024, sizes, out);
    } else {
        value_write(figure, out);
    }
    buffer_u8(out, '\n');
}

void bench_report_text(const struct bench_settings *settings,
                       const struct bench_report *r,
                       struct buffer *out)
{
    struct figures f;

    collect(&f, settings, r);
    buffer_printf(out,
                  "%-*s %s\n",
                  NAME_COLUMNS,
                  "mode",
                  bench_settings_mode_name(settings->mode));
    for (size_t i = 0; i < f.count; i++) {
        line_write(&f.items[i], out);
    }
}

void bench_report_json(const struct bench_settings *settings,
                       const struct bench_report *r,
                       struct buffer *out)
{
    struct figures f;

    collect(&f, settings, r);
    buffer_printf(
        out, "{\"mode\":\"%s\"", bench_settings_mode_name(settings->mode));
    for (size_t i = 0; i < f.count; i++) {
        buffer_printf(out, ",\"%s\":", f.items[i].name);
        value_write(&f.items[i], out);
    }
    buffer_text(out, "}\n");
}
