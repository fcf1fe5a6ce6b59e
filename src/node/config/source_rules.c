/* SPDX-License-Identifier: Apache-2.0 */
/* source_history.c derives the origins from the settings. */
#include "src/node/config/source_rules.h"

#include "base/alloc.h"
#include "base/text.h"
#include "proto/engine/engine_record.h"
#include "src/node/config/source_channel.h"
#include "src/node/config/source_history.h"

#include <stdlib.h>

static int take_range(struct source_rules *s, const char *text, struct why *why)
{
    struct bytes to = bytes_text(text);
    struct bytes from = to;
    uint64_t first;
    uint64_t last;

    if (bytes_contain_text(to, "-")) {
        (void)bytes_split(&to, '-', &from);
    }
    if (!text_decimal(from, &first) || !text_decimal(to, &last) ||
        first > last || last >= s->count) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.take has '%s', but needs numbers or ranges "
                       "from 0 to %zu",
                       text,
                       s->count - 1);
    }
    for (uint64_t i = first; i <= last; i++) {
        s->partitions[i].taken = true;
    }
    return 0;
}

static const char *copy_text(const char *text)
{
    return text != NULL ? alloc_text(text) : NULL;
}

int source_rules_new(struct bytes name_space,
                     const struct source_options *options,
                     struct source_rules **ret,
                     struct why *why)
{
    size_t count =
        options->partitions > 0 ? options->partitions : SOURCE_RULES_TAKEN_MAX;
    struct source_rules *s =
        alloc_zero(alloc_size(sizeof(*s), count, sizeof(s->partitions[0])));
    int rc = source_channel_check(options->channel, name_space, why);

    s->options = *options;
    s->options.engine = copy_text(options->engine);
    s->options.topic = copy_text(options->topic);
    s->options.channel = copy_text(options->channel);
    s->options.columns = texts_copy(&options->columns);
    s->options.take = texts_copy(&options->take);
    s->name_space = texts_string(name_space);
    s->count = count;
    for (uint32_t i = 0; i < count; i++) {
        s->partitions[i].origin = source_history_origin(s, i);
        s->partitions[i].taken = options->take.count == 0;
    }
    rc = rc != 0 ? rc : engine_outbox_check(&options->columns, why);
    for (size_t i = 0; rc == 0 && i < options->take.count; i++) {
        rc = take_range(s, options->take.items[i], why);
    }
    if (rc != 0) {
        source_rules_free(s);
        return rc;
    }
    if (options->publish) {
        s->backend =
            backend_new(s->name_space,
                        "source",
                        &(struct backend_options){
                            .engine = options->engine,
                            .topic = options->topic,
                            .partition_count = (uint32_t)count,
                            .retention_ms = options->retention_ms,
                            .never_creates = options->columns.count > 0,
                            .concurrency_max = BACKEND_CONCURRENCY_MAX});
    }
    *ret = s;
    return 0;
}

void source_rules_free(struct source_rules *s)
{
    if (s == NULL) {
        return;
    }
    free((void *)(uintptr_t)s->options.engine);
    free((void *)(uintptr_t)s->options.topic);
    free((void *)(uintptr_t)s->options.channel);
    texts_done(&s->options.columns);
    texts_done(&s->options.take);
    free(s->name_space);
    backend_unref(s->backend);
    free(s);
}

struct engine_outbox source_rules_outbox(const struct source_rules *s)
{
    const struct source_options *o = &s->options;
    struct bytes name = channel_name_without_api(bytes_text(s->name_space));

    return (struct engine_outbox){.name_space = (const char *)name.data,
                                  .channel = o->channel,
                                  .segments =
                                      o->publish ? (uint8_t)o->segments : 0,
                                  .latest = o->latest,
                                  .columns = o->columns};
}

struct bytes source_rules_key(const struct source_rules *s,
                              struct bytes channel)
{
    uint64_t slashes = 0;

    for (size_t i = 0; i < channel.len; i++) {
        if (channel.data[i] == '/' && slashes++ == s->options.segments) {
            return bytes_of(channel.data, i);
        }
    }
    return channel;
}

uint32_t source_rules_partition(const struct source_rules *s,
                                struct bytes channel)
{
    return engine_record_partition(source_rules_key(s, channel),
                                   (uint32_t)s->count);
}
