/* SPDX-License-Identifier: Apache-2.0 */
/* Counters add up over their sets and print as Prometheus reads them. */
#include "src/node/common/metrics.h"
#include "tests/lib/tap.h"

#include <stdlib.h>
#include <string.h>

static struct buffer text;

static const char *print(struct metrics *const *sets, size_t count)
{
    buffer_done(&text);
    buffer_init(&text, 1 << 20);
    metrics_print(sets, count, &text);
    tap_check(!text.overflowed);
    buffer_u8(&text, 0);
    return (const char *)text.data;
}

TAP_CASE(a_counter_prints_with_its_help_and_its_kind)
{
    struct metrics m = {0};
    struct metrics *sets[] = {&m};
    const char *out;

    metrics_add(&m, publishes, 3);
    out = print(sets, 1);

    tap_check(strstr(out,
                     "# HELP weir_publishes_total Publish requests received\n"
                     "# TYPE weir_publishes_total counter\n"
                     "weir_publishes_total 3\n") != NULL);
    tap_check(strstr(out, "# TYPE weir_connections_open gauge\n") != NULL);
}

TAP_CASE(sets_are_summed)
{
    struct metrics a = {0};
    struct metrics b = {0};
    struct metrics *sets[] = {&a, &b};

    metrics_add(&a, deliveries, 40);
    metrics_add(&b, deliveries, 2);

    tap_check(strstr(print(sets, 2), "\nweir_deliveries_total 42\n") != NULL);
    tap_check(strstr(print(sets, 1), "\nweir_deliveries_total 40\n") != NULL);
}

TAP_CASE(a_gauge_may_fall_in_one_set_below_what_it_rose_in_another)
{
    struct metrics a = {0};
    struct metrics b = {0};
    struct metrics *sets[] = {&a, &b};

    metrics_add(&a, connections_open, 5);
    metrics_add(&b, connections_open, (uint64_t)-2);

    tap_check(strstr(print(sets, 2), "\nweir_connections_open 3\n") != NULL);
}

TAP_CASE(a_gauge_can_be_set)
{
    struct metrics m = {0};
    struct metrics *sets[] = {&m};

    metrics_set(&m, log_events, 12);
    metrics_set(&m, log_events, 7);

    tap_check(strstr(print(sets, 1), "\nweir_log_events 7\n") != NULL);
}

TAP_CASE(the_largest_value_prints_whole)
{
    struct metrics m = {0};
    struct metrics *sets[] = {&m};

    metrics_set(&m, log_record_bytes, UINT64_MAX);

    tap_check(strstr(print(sets, 1),
                     "\nweir_log_record_bytes 18446744073709551615\n") != NULL);
}

TAP_CASE(milliseconds_are_told_as_seconds)
{
    struct metrics m = {0};
    struct metrics *sets[] = {&m};
    const char *out;

    metrics_set(&m, cluster_clock_apart_ms, 90045);
    metrics_set(&m, process_cpu_ms, 7);
    out = print(sets, 1);

    tap_check(strstr(out, "\nweir_cluster_clock_apart_seconds 90.045\n"));
    tap_check(strstr(out, "\nprocess_cpu_seconds_total 0.007\n"));
}

TAP_CASE(a_time_that_is_none_is_left_out)
{
    struct metrics m = {0};
    struct metrics *sets[] = {&m};

    tap_check(strstr(print(sets, 1), "certificate_expiry") == NULL);
    metrics_set(&m, certificate_expiry_timestamp_seconds, 1800000000);
    tap_check(
        strstr(print(sets, 1),
               "\nweir_certificate_expiry_timestamp_seconds 1800000000\n"));
}

TAP_CASE(a_histogram_counts_up_to_each_bound_over_all_sets)
{
    struct metrics a = {0};
    struct metrics b = {0};
    struct metrics *sets[] = {&a, &b};
    const char *out;

    metrics_took(&a.publish_ms, 0);
    metrics_took(&a.publish_ms, 1);
    metrics_took(&b.publish_ms, 2);
    metrics_took(&b.publish_ms, 5000);
    metrics_took(&a.publish_ms, 5001);
    out = print(sets, 2);

    tap_check(strstr(out,
                     "# TYPE weir_publish_seconds histogram\n"
                     "weir_publish_seconds_bucket{le=\"0.001\"} 2\n"
                     "weir_publish_seconds_bucket{le=\"0.002\"} 3\n"
                     "weir_publish_seconds_bucket{le=\"0.005\"} 3\n"));
    tap_check(strstr(out,
                     "weir_publish_seconds_bucket{le=\"2\"} 3\n"
                     "weir_publish_seconds_bucket{le=\"5\"} 4\n"
                     "weir_publish_seconds_bucket{le=\"+Inf\"} 5\n"
                     "weir_publish_seconds_sum 10.004\n"
                     "weir_publish_seconds_count 5\n"));
}

TAP_CASE(one_that_is_told_has_a_head_and_samples_with_labels_or_without)
{
    buffer_done(&text);
    buffer_init(&text, 1 << 10);
    metrics_family(&text, METRICS_TOLD_ready);
    metrics_sample(&text, METRICS_TOLD_ready, NULL, NULL, 1);
    metrics_family(&text, METRICS_TOLD_cluster_peer_behind_ms);
    metrics_sample(
        &text, METRICS_TOLD_cluster_peer_behind_ms, "node", "00ab", 1500);
    buffer_u8(&text, 0);

    tap_check(strstr((const char *)text.data,
                     "# TYPE weir_ready gauge\nweir_ready 1\n"));
    tap_check(
        strstr((const char *)text.data,
               "weir_cluster_peer_behind_seconds{node=\"00ab\"} 1.500\n"));
    buffer_done(&text);
}

TAP_MAIN()
