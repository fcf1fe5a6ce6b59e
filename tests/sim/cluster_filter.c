/* SPDX-License-Identifier: Apache-2.0 */
/* A value is an index into a table, which has two ways to write each. */
#include "tests/sim/cluster_filter.h"

#include "base/cleanup.h"
#include "base/splitmix.h"

#include <inttypes.h>
#include <stdio.h>

#define VALUES 5
#define MISSING VALUES /* in place of a value: the event lacks the member */
#define BARE_ONE_IN 9  /* events are only a number, and so have no members */
#define TEXT_BYTES_MAX 256

/* The two texts of a value must match each other, and no other value. */
static const struct {
    const char *name;
    const char *texts[VALUES][2];
} members[SIM_FILTER_MEMBERS] = {
    {"color",
     {{"\"red\"", "\"r\\u0065d\""},
      {"\"Red\"", "\"\\u0052ed\""},
      {"\"\"", "\"\""},
      {"\"null\"", "\"nul\\u006c\""},
      {"null", "null"}}},
    {"size",
     {{"1", "1.0"},
      {"\"1\"", "\"\\u0031\""},
      {"0", "-0"},
      {"true", "true"},
      {"false", "false"}}},
};

void sim_filters_begin(struct check *c, uint64_t seed)
{
    c->filters = true;
    c->filter_random = seed ^ UINT64_MAX / 7;
}

struct sim_filter sim_filter_draw(struct check *c)
{
    uint64_t *random = &c->filter_random;
    struct sim_filter f = {0};

    for (size_t i = 0; c->filters && i < SIM_FILTER_MEMBERS; i++) {
        if (splitmix_below(random, 2) == 0) {
            f.conditions[i].values =
                (uint8_t)(1 + splitmix_below(random, (1 << VALUES) - 1));
            f.conditions[i].negated = splitmix_below(random, 2) == 0;
        }
    }
    return f;
}

static size_t value_of(uint64_t number, size_t member)
{
    uint64_t random = number * SIM_FILTER_MEMBERS + member;

    return number % BARE_ONE_IN != 0 ? splitmix_below(&random, VALUES + 1)
                                     : MISSING;
}

size_t sim_filter_print_event(bool has_members,
                              uint64_t number,
                              char *ret,
                              size_t size)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};

    if (!has_members || number % BARE_ONE_IN == 0) {
        return (size_t)snprintf(ret, size, "%" PRIu64, number);
    }
    buffer_printf(&text, CHECK_OBJECT "%" PRIu64, number);
    for (size_t i = 0; i < SIM_FILTER_MEMBERS; i++) {
        size_t value = value_of(number, i);

        if (value != MISSING) {
            buffer_printf(&text,
                          ",\"%s\":%s",
                          members[i].name,
                          members[i].texts[value][number % 2]);
        }
    }
    return (size_t)snprintf(
        ret, size, "%.*s}", (int)text.len, (const char *)text.data);
}

static bool is_set(const struct sim_filter *f)
{
    bool set = false;

    for (size_t i = 0; i < SIM_FILTER_MEMBERS; i++) {
        set |= f->conditions[i].values != 0;
    }
    return set;
}

static void print_condition(size_t member,
                            struct sim_condition condition,
                            struct buffer *out)
{
    const char *before = condition.negated ? "{\"not\":[" : "[";

    buffer_printf(out, "\"%s\":", members[member].name);
    for (size_t i = 0; i < VALUES; i++) {
        if ((condition.values >> i & 1) != 0) {
            buffer_text(out, before);
            buffer_text(out, members[member].texts[i][condition.values % 2]);
            before = ",";
        }
    }
    buffer_text(out, condition.negated ? "]}" : "]");
}

static void print_json(const struct sim_filter *f, struct buffer *out)
{
    const char *before = "{";

    for (size_t i = 0; i < SIM_FILTER_MEMBERS; i++) {
        if (f->conditions[i].values != 0) {
            buffer_text(out, before);
            print_condition(i, f->conditions[i], out);
            before = ",";
        }
    }
    buffer_text(out, "}");
}

void sim_filter_print_member(const struct sim_filter *f,
                             const char *before,
                             struct buffer *out)
{
    if (is_set(f)) {
        buffer_printf(out, "%s\"filter\":", before);
        print_json(f, out);
    }
}

void sim_filter_print_query(const struct sim_filter *f, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};

    if (is_set(f)) {
        print_json(f, &text);
        buffer_text(out, "&filter=");
    }
    for (size_t i = 0; i < text.len; i++) {
        buffer_printf(out, "%%%02X", text.data[i]);
    }
}

bool sim_filter_matches(const struct sim_filter *f, uint64_t number)
{
    for (size_t i = 0; i < SIM_FILTER_MEMBERS; i++) {
        struct sim_condition condition = f->conditions[i];

        if (condition.values != 0 && (condition.values >> value_of(number, i) &
                                      1) == condition.negated) {
            return false;
        }
    }
    return true;
}

bool sim_filter_passes(const struct check *c,
                       const struct sim_filter *f,
                       uint64_t number)
{
    return c->facts[number].end || sim_filter_matches(f, number);
}

void sim_filter_given(struct check *c,
                      const struct sim_filter *f,
                      size_t node,
                      uint64_t number)
{
    c->matched += is_set(f);
    if (number <= c->fact_count && !sim_filter_passes(c, f, number)) {
        check_wrong(c,
                    "a reader at node %zu gets event %" PRIu64
                    ", which its filter hides",
                    node,
                    number);
    }
}
