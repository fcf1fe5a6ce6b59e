/* SPDX-License-Identifier: Apache-2.0 */
/* How long a failed write counts, and for which topic. */
#include "src/io/engine/engine_topics.h"

#include "base/cleanup.h"
#include "tests/lib/tap.h"

static const struct engine_topics_name chat = {"main", "chat"};
static const struct engine_topics_name other_topic = {"main", "orders"};
static const struct engine_topics_name other_engine = {"second", "chat"};

static struct bytes failure(struct engine_topics *all,
                            struct engine_topics_name name,
                            uint64_t now_ms)
{
    static char text[CALL_FAILURE_BYTES_MAX];

    engine_topics_failure(all, name, now_ms, text);
    return bytes_text(text);
}

TAP_CASE(the_latest_failure_counts_for_a_minute_without_writes)
{
    CLEANUP(engine_topics_done) struct engine_topics all;

    engine_topics_init(&all);
    tap_equal_text(failure(&all, chat, 0), "");
    engine_topics_wrote(&all, chat, "first", 1000);
    engine_topics_wrote(&all, chat, "second", 2000);
    tap_equal_text(failure(&all, other_topic, 2000), "");
    tap_equal_text(failure(&all, other_engine, 2000), "");
    tap_equal_text(failure(&all, chat, 61999), "second");
    tap_equal_text(failure(&all, chat, 62000), "");
}

TAP_CASE(a_success_ends_a_failure_only_after_five_calm_seconds)
{
    CLEANUP(engine_topics_done) struct engine_topics all;

    engine_topics_init(&all);
    tap_equal_text(failure(&all, chat, 0), "");
    engine_topics_wrote(&all, chat, NULL, 500);
    tap_equal_text(failure(&all, chat, 500), "");
    engine_topics_wrote(&all, chat, "one partition", 1000);
    engine_topics_wrote(&all, chat, NULL, 1001);
    tap_equal_text(failure(&all, chat, 5999), "one partition");
    tap_equal_text(failure(&all, chat, 6000), "");
}

TAP_CASE(only_the_topic_that_was_read_counts_as_read)
{
    CLEANUP(engine_topics_done) struct engine_topics all;

    engine_topics_init(&all);
    tap_check(!engine_topics_is_read(&all, chat));
    engine_topics_set_read(&all, chat);
    tap_check(engine_topics_is_read(&all, chat));
    tap_check(!engine_topics_is_read(&all, other_topic));
    tap_check(!engine_topics_is_read(&all, other_engine));
}

TAP_MAIN()

TAP_CASE(a_warning_is_shown_until_the_latest_of_its_times)
{
    CLEANUP(engine_topics_done) struct engine_topics all;
    CLEANUP(buffer_done) struct buffer out = {.cap = 1024};

    engine_topics_init(&all);
    engine_topics_compacted(&all, chat, ENGINE_FRAME_BY_KEY, 1000, 60000);
    engine_topics_compacted(&all, chat, ENGINE_FRAME_BY_KEY, 2000, 5000);
    engine_topics_show(&all, false, 61000, &out);
    tap_equal(out.len, 0);
    engine_topics_show(&all, false, 60999, &out);
    tap_check(bytes_contain_text(buffer_view(&out), "'chat' is compacted"));
}
