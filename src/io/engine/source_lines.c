/* SPDX-License-Identifier: Apache-2.0 */
/* Each source has its own limit, so that one flood hides no other source. */
#include "src/io/engine/source_lines.h"

#include "base/larger.h"
#include "src/io/os/logger.h"

#include <inttypes.h>
#include <stdio.h>

#define LINES_PER_MINUTE 100
#define SUMMARY_MS 10000
#define PLACE_BYTES 64

/* The fields that every line begins with, and their arguments. */
#define PLACE "namespace=%s engine=%s topic=%s%s"
#define PLACE_OF(l, at)                                   \
    (l)->source->name_space, (l)->source->options.engine, \
        (l)->source->options.topic, (at)

static void print_place(const struct source_lines *l,
                        const struct source_news *news,
                        char ret[PLACE_BYTES])
{
    char partition[32] = "";
    char offset[32] = "";

    if (news->partition != ENGINE_FRAME_NO_PARTITION) {
        (void)snprintf(
            partition, sizeof(partition), " partition=%u", news->partition);
    }
    if (news->number > 0) {
        (void)snprintf(offset,
                       sizeof(offset),
                       " offset=%" PRIu64,
                       news->number - l->counts_from_zero);
    }
    (void)snprintf(ret, PLACE_BYTES, "%s%s", partition, offset);
}

/* A library's message may have quotes, which would end the field. */
static void print_reason(struct bytes reason, char ret[WHY_BYTES_MAX])
{
    size_t len = smaller(reason.len, WHY_BYTES_MAX - 1);

    for (size_t i = 0; i < len; i++) {
        ret[i] = (char)(reason.data[i] == '"' ? '\'' : reason.data[i]);
    }
    ret[len] = '\0';
}

static void write_line(const struct source_lines *l,
                       const struct source_news *news,
                       const char *end)
{
    char at[PLACE_BYTES];
    char reason[WHY_BYTES_MAX];

    print_place(l, news, at);
    print_reason(news->reason, reason);
    switch (news->kind) {
    case SOURCE_NEWS_FAILED:
        logger_line(LOGGER_SOURCE_FAILED,
                    PLACE " reason=\"%s\"",
                    PLACE_OF(l, at),
                    reason);
        break;
    case SOURCE_NEWS_RECOVERED:
    case SOURCE_NEWS_RESUMED:
        logger_line(LOGGER_SOURCE_RECOVERED, PLACE, PLACE_OF(l, at));
        break;
    case SOURCE_NEWS_BAD:
        logger_line(LOGGER_SOURCE_BAD_RECORD,
                    PLACE " reason=\"%s\"%s",
                    PLACE_OF(l, at),
                    reason,
                    end);
        break;
    case SOURCE_NEWS_GAP:
        logger_line(LOGGER_SOURCE_GAP,
                    PLACE " records=%" PRIu64 "%s",
                    PLACE_OF(l, at),
                    news->count,
                    end);
        break;
    case SOURCE_NEWS_DIVERGED:
        logger_line(LOGGER_SOURCE_DIVERGED,
                    PLACE " records=%" PRIu64 " reason=\"%s\"",
                    PLACE_OF(l, at),
                    news->count,
                    reason);
        break;
    case SOURCE_NEWS_STOPPED:
        logger_line(LOGGER_SOURCE_STOPPED,
                    PLACE
                    " reason=\"%s\" action=\"if the topic was replaced or "
                    "has lost records, raise source.generation\"",
                    PLACE_OF(l, at),
                    reason);
        break;
    }
}

void source_lines_tell(struct source_lines *l,
                       const struct source_news *news,
                       uint64_t now_ms)
{
    struct source_lines_rest *rest =
        news->kind == SOURCE_NEWS_BAD ? &l->bad : &l->gaps;

    if (news->kind == SOURCE_NEWS_FAILED) {
        print_reason(news->reason, l->failed);
    } else if (news->kind == SOURCE_NEWS_RECOVERED) {
        l->failed[0] = '\0';
    } else if (news->kind == SOURCE_NEWS_STOPPED) {
        print_reason(news->reason, l->stopped);
    }
    if (news->kind != SOURCE_NEWS_BAD && news->kind != SOURCE_NEWS_GAP) {
        write_line(l, news, "");
        return;
    }
    if (now_ms - l->minute_ms >= 60000) {
        l->minute_ms = now_ms;
        l->written = 0;
    }
    if (l->written < LINES_PER_MINUTE) {
        l->written++;
        write_line(l, news, "");
    } else {
        rest->records += larger(news->count, 1);
        rest->last = *news;
    }
}

static void summarize(struct source_lines *l,
                      struct source_lines_rest *rest,
                      uint64_t now_ms)
{
    char end[48];

    if (rest->records > 0) {
        (void)snprintf(end, sizeof(end), " summarized=%" PRIu64, rest->records);
        write_line(l, &rest->last, end);
        rest->records = 0;
        l->summary_ms = now_ms;
    }
}

void source_lines_tick(struct source_lines *l, uint64_t now_ms)
{
    if (now_ms - l->summary_ms >= SUMMARY_MS) {
        summarize(l, &l->bad, now_ms);
        summarize(l, &l->gaps, now_ms);
    }
}
