/* SPDX-License-Identifier: Apache-2.0 */
/* Events with members, and readers' filters on them (doc/reference/replay.md).
 *
 * In a run with filters, most events outside the namespaces of values are
 * objects such as {"n":12,"color":"red","size":1.0}. The event's number decides
 * which members it has, and their values. So the checker knows what matches
 * without parsing JSON, and shares no code with the server's filters. */
#ifndef TESTS_SIM_CLUSTER_FILTER_H
#define TESTS_SIM_CLUSTER_FILTER_H

#include "tests/sim/cluster_check.h"

#define SIM_FILTER_MEMBERS 2

/* Zeroed, it stands for a reader without a filter. */
struct sim_filter {
    struct sim_condition {
        uint8_t values; /* those that it lists, a bit each; 0: no condition */
        bool negated;
    } conditions[SIM_FILTER_MEMBERS];
};

/* Before any client connects: let the run have filters. */
void sim_filters_begin(struct check *c, uint64_t seed);

/* A filter for a new reader. Some readers get none, as do all in a run without
 * filters. It uses a random stream of its own. */
struct sim_filter sim_filter_draw(struct check *c);

/* Write the content of the event with that number, and return its length.
 * Without `has_members` it is only the number, and no filter may look at it. */
size_t sim_filter_print_event(bool has_members,
                              uint64_t number,
                              char *ret,
                              size_t size);

/* Append the filter as a member of a subscribe, after `before`, or as a further
 * parameter of a query. Both append nothing for a reader without a filter. */
void sim_filter_print_member(const struct sim_filter *f,
                             const char *before,
                             struct buffer *out);
void sim_filter_print_query(const struct sim_filter *f, struct buffer *out);

/* Whether the content with that number matches the filter. */
bool sim_filter_matches(const struct sim_filter *f, uint64_t number);

/* Whether a published event matches, or ends a stream and so always passes. */
bool sim_filter_passes(const struct check *c,
                       const struct sim_filter *f,
                       uint64_t number);

/* A reader got the event. The run fails unless that passes its filter. */
void sim_filter_given(struct check *c,
                      const struct sim_filter *f,
                      size_t node,
                      uint64_t number);

#endif
