/* SPDX-License-Identifier: Apache-2.0 */
/* Each table is a list of columns that name members of its rows. */
#include "src/cli/monitor/top_view.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/printable.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/cli/inspect/table.h"

#include <inttypes.h>
#include <stdlib.h>

#define UNBOUNDED (SIZE_MAX / 4)
#define NAME_BYTES_MIN 16

enum cell { NAME, TEXT, COUNT, RATE, SIZE, DURATION, LATENCY };

struct top_column {
    const char *title;
    const char *path;
    enum cell cell;
    unsigned rank; /* the highest is left out first; 0: never */
};

static const struct top_column problem_columns[] = {
    {"", "severity", TEXT, 0},
    {"", "message", TEXT, 0},
    {NULL, NULL, TEXT, 0},
};

static const struct top_column node_columns[] = {
    {"NODE", "node", TEXT, 0},
    {"HOST", "host", TEXT, 8},
    {"STATE", "state", TEXT, 1},
    {">CLIENTS", "clients", COUNT, 4},
    {">SUBS", "subscriptions", COUNT, 10},
    {">EVENTS/S", "per_second.events", RATE, 0},
    {">DELIV/S", "per_second.deliveries", RATE, 3},
    {">REFUSED/S", "per_second.publishes_refused", RATE, 6},
    {">IN/S", "per_second.received_bytes", SIZE, 13},
    {">OUT/S", "per_second.sent_bytes", SIZE, 11},
    {">ACK-P50", "latency.publish.p50_ms", LATENCY, 9},
    {">ACK-P99", "latency.publish.p99_ms", LATENCY, 5},
    {">DELIV-P99", "latency.deliver.p99_ms", LATENCY, 7},
    {">BEHIND", "behind_ms", DURATION, 2},
    {">BACKLOG", "behind_events", COUNT, 12},
    {">LOG", "log_bytes", SIZE, 14},
    {NULL, NULL, TEXT, 0},
};

static const struct top_column channel_columns[] = {
    {"CHANNEL", "channel", NAME, 0},
    {"API", "api", TEXT, 4},
    {">EVENTS/S", "events_per_second", RATE, 0},
    {">BYTES/S", "bytes_per_second", SIZE, 2},
    {">SUBS", "subscribers", COUNT, 1},
    {">WILDCARD-SUBS", "wildcard_subscribers", COUNT, 3},
    {NULL, NULL, TEXT, 0},
};

static const struct top_column sink_columns[] = {
    {"SINK", "name", NAME, 0},
    {"STATE", "state", TEXT, 0},
    {">EVENTS/S", "events_per_second", RATE, 2},
    {">BEHIND", "lag_ms", DURATION, 1},
    {">PARKED", "parked", COUNT, 3},
    {"NODE", "node", TEXT, 4},
    {NULL, NULL, TEXT, 0},
};

static const struct top_column source_columns[] = {
    {"SOURCE", "namespace", NAME, 0},
    {"STATE", "state", TEXT, 0},
    {">RECORDS/S", "records_per_second", RATE, 2},
    {">BEHIND", "lag_ms", DURATION, 1},
    {">BACKLOG", "lag_records", COUNT, 3},
    {"API", "api", TEXT, 4},
    {NULL, NULL, TEXT, 0},
};

static const struct top_kind {
    const char *path;
    const struct top_column *columns;
    const char *well; /* the state of a row without trouble; NULL: unsorted */
} kinds[] = {
    {"nodes", node_columns, "alive"},
    {"health.problems", problem_columns, NULL},
    {"channels", channel_columns, NULL},
    {"sinks", sink_columns, "running"},
    {"sources", source_columns, "up"},
};
#define KINDS (sizeof(kinds) / sizeof(kinds[0]))

struct top_row {
    struct bytes json;
    uint64_t trouble;
    size_t index;
};

struct top_section {
    const struct top_kind *kind;
    struct top_row *rows;
    size_t count;
    size_t lines; /* for its rows */
};

static double real(struct bytes value)
{
    AUTO_FREE char *word = json_value_word(value);
    double ret = word != NULL ? strtod(word, NULL) : 0;

    return ret > 0 && ret < 1e18 ? ret : 0;
}

static const char *amount_text(double n,
                               bool fraction,
                               char room[TABLE_WORD_BYTES])
{
    if (n >= 1e6) {
        (void)snprintf(room, TABLE_WORD_BYTES, "%.1fM", n / 1e6);
    } else if (n >= 1e4) {
        (void)snprintf(room, TABLE_WORD_BYTES, "%.1fk", n / 1e3);
    } else {
        (void)snprintf(
            room, TABLE_WORD_BYTES, "%.*f", fraction && n > 0 && n < 10, n);
    }
    return room;
}

static const char *value_text(enum cell cell,
                              struct bytes value,
                              char room[TABLE_WORD_BYTES])
{
    if (!json_value_given(value)) {
        return cell == LATENCY && value.len > 0 ? ">5s" : "-";
    }
    if (cell == COUNT || cell == RATE) {
        return amount_text(real(value), cell == RATE, room);
    }
    return cell == SIZE ? table_size_text((uint64_t)real(value), room)
                        : table_duration_text((uint64_t)real(value), room);
}

/* The end of a long name says more than its start. */
static void add_name(struct table *t, struct bytes value, size_t bytes_max)
{
    AUTO_FREE char *name = json_value_string(value);
    size_t len = name != NULL ? strlen(name) : 0;

    if (len > bytes_max) {
        table_printf(t, "...%s", name + len - bytes_max + 3);
    } else {
        table_value(t, value);
    }
}

static void add_cell(struct table *t,
                     const struct top_column *c,
                     struct bytes row,
                     size_t width)
{
    struct bytes value = json_value_at(row, c->path);
    char room[TABLE_WORD_BYTES];

    if (c->cell == NAME) {
        add_name(t, value, larger(width / 2, NAME_BYTES_MIN));
    } else if (c->cell == TEXT) {
        table_value(t, value);
    } else {
        table_text(t, bytes_text(value_text(c->cell, value, room)));
    }
}

/* If not all rows fit, the last line counts the rest. */
static size_t rows_shown(const struct top_section *s)
{
    return s->lines - (s->lines < s->count && s->lines > 1);
}

static void render(const struct top_section *s,
                   unsigned rank_max,
                   size_t width,
                   struct buffer *out)
{
    const char *titles[TABLE_COLUMNS_MAX + 1] = {NULL};
    const struct top_column *shown[TABLE_COLUMNS_MAX];
    size_t count = 0;
    struct table *t;

    for (const struct top_column *c = s->kind->columns; c->title != NULL; c++) {
        if (c->rank <= rank_max) {
            titles[count] = c->title;
            shown[count++] = c;
        }
    }
    t = table_new(titles);
    for (size_t i = 0; i < rows_shown(s); i++) {
        for (size_t k = 0; k < count; k++) {
            add_cell(t, shown[k], s->rows[i].json, width);
        }
    }
    buffer_clear(out);
    table_render(t, out);
    table_free(t);
}

static size_t longest_line(struct bytes text)
{
    size_t longest = 0;
    struct bytes line;

    while (bytes_split(&text, '\n', &line)) {
        longest = larger(longest, line.len);
    }
    return longest;
}

static void write_section(const struct top_section *s,
                          size_t width,
                          struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = UNBOUNDED};
    unsigned rank_max = TABLE_COLUMNS_MAX;

    do {
        render(s, rank_max, width, &text);
    } while (longest_line(buffer_view(&text)) > width && rank_max-- > 0);
    buffer_u8(out, '\n');
    buffer_append(out, buffer_view(&text));
    if (rows_shown(s) < s->lines) {
        buffer_printf(out, "and %zu more\n", s->count - rows_shown(s));
    }
}

/* Lag counts in whole seconds, so that rows do not jump without a cause. */
static uint64_t trouble_of(const struct top_kind *kind, struct bytes row)
{
    double lag_ms = real(json_value_find(row, "lag_ms")) +
                    real(json_value_find(row, "behind_ms"));

    if (kind->well == NULL) {
        return 0;
    }
    return json_value_is(json_value_find(row, "state"), kind->well)
               ? (uint64_t)lag_ms / 1000
               : UINT64_MAX;
}

static int compare_rows(const void *left, const void *right)
{
    const struct top_row *a = left;
    const struct top_row *b = right;

    if (a->trouble != b->trouble) {
        return a->trouble > b->trouble ? -1 : 1;
    }
    return (a->index > b->index) - (a->index < b->index);
}

static struct top_section read_section(const struct top_kind *kind,
                                       struct bytes sample)
{
    struct top_section s = {.kind = kind};
    struct bytes row;
    struct json j;

    json_value_items(&j, json_value_at(sample, kind->path));
    while (json_value_item(&j, &row)) {
        s.rows = alloc_array_resize(s.rows, s.count + 1, sizeof(s.rows[0]));
        s.rows[s.count] = (struct top_row){row, trouble_of(kind, row), s.count};
        s.count++;
    }
    return s;
}

/* One row to each table in turn. Its first also costs a gap and the titles. */
static void share_rows(struct top_section *sections, size_t rows)
{
    for (bool more = true; more;) {
        more = false;
        for (struct top_section *s = sections; s < sections + KINDS; s++) {
            size_t head = s->kind->columns[0].title[0] != '\0' ? 2 : 1;
            size_t cost = 1 + (s->lines == 0 ? head : 0);

            if (s->lines < s->count && cost <= rows) {
                rows -= cost;
                s->lines++;
                more = true;
            }
        }
    }
}

static void write_totals(struct bytes total, struct buffer *out)
{
    static const struct top_column parts[] = {
        {" events/s, ", "per_second.events", RATE, 0},
        {" deliveries/s, ", "per_second.deliveries", RATE, 0},
        {" refused/s, ", "per_second.publishes_refused", RATE, 0},
        {"/s in, ", "per_second.received_bytes", SIZE, 0},
        {"/s out\nLatency: ack p50 ", "per_second.sent_bytes", SIZE, 0},
        {" p99 ", "latency.publish.p50_ms", LATENCY, 0},
        {", copy p99 ", "latency.publish.p99_ms", LATENCY, 0},
        {", delivery p50 ", "latency.copy.p99_ms", LATENCY, 0},
        {" p99 ", "latency.deliver.p50_ms", LATENCY, 0},
        {"\n", "latency.deliver.p99_ms", LATENCY, 0},
    };
    char room[TABLE_WORD_BYTES];

    buffer_text(out, "Total: ");
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        buffer_text(out,
                    value_text(parts[i].cell,
                               json_value_at(total, parts[i].path),
                               room));
        buffer_text(out, parts[i].title);
    }
}

/* Returns the number of its lines. */
static size_t write_head(struct bytes sample,
                         struct bytes notice,
                         struct buffer *out)
{
    AUTO_FREE char *status =
        json_value_string(json_value_at(sample, "health.status"));
    struct bytes total = json_value_find(sample, "total");
    char time[TEXT_TIME_LEN];

    text_time((uint64_t)real(json_value_find(sample, "time_ms")), time);
    buffer_printf(out, "%.19sZ  ", time);
    printable_text(bytes_text(status != NULL ? status : "?"), out);
    buffer_printf(out,
                  "  clients: %.0f  subscriptions: %.0f\n",
                  real(json_value_find(total, "clients")),
                  real(json_value_find(total, "subscriptions")));
    if (notice.len > 0) {
        printable_text(notice, out);
        buffer_u8(out, '\n');
    }
    write_totals(total, out);
    return notice.len > 0 ? 4 : 3;
}

/* No character takes more columns than it has bytes. */
static void clip(struct bytes text,
                 struct top_view_size size,
                 struct buffer *out)
{
    struct bytes line;

    for (size_t i = 0; i < size.rows && bytes_split(&text, '\n', &line); i++) {
        size_t len = smaller(line.len, size.columns);

        while (len > 0 && len < line.len && (line.data[len] & 0xc0) == 0x80) {
            len--;
        }
        buffer_append(out, bytes_of(line.data, len));
        buffer_u8(out, '\n');
    }
}

void top_view_write(struct bytes sample,
                    struct bytes notice,
                    struct top_view_size size,
                    struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = UNBOUNDED};
    size_t head = write_head(sample, notice, &text);
    struct top_section sections[KINDS];

    for (size_t i = 0; i < KINDS; i++) {
        sections[i] = read_section(&kinds[i], sample);
    }
    share_rows(sections, size.rows - smaller(head, size.rows));
    for (struct top_section *s = sections; s < sections + KINDS; s++) {
        if (s->lines < s->count) {
            qsort(s->rows, s->count, sizeof(s->rows[0]), compare_rows);
        }
        if (s->lines > 0) {
            write_section(s, size.columns, &text);
        }
        free(s->rows);
    }
    clip(buffer_view(&text), size, out);
}
