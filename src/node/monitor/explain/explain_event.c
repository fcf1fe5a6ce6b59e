/* SPDX-License-Identifier: Apache-2.0 */
/* A question may come from a peer, so nothing in it is taken for granted. */
#include "src/node/monitor/explain/explain_event.h"

#include "base/event/event.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/source_rules.h"
#include "src/node/monitor/explain/explain_words.h"

bool explain_event_read(struct bytes question, struct explain_event *ret)
{
    struct bytes text = explain_words_plain(question, "identifier");

    *ret = (struct explain_event){0};
    if (!text_uuid_parse(text, ret->identifier)) {
        return false;
    }
    ret->named = event_from_uuid(
        ret->identifier, &ret->name.origin, &ret->name.sequence);
    return true;
}

bool explain_event_channel(struct bytes object, struct channel_name *ret)
{
    struct bytes text = explain_words_plain(object, "channel");

    if (text.len < 2 || text.len > CHANNEL_NAME_BYTES_MAX - 2 ||
        text.data[0] != '/' || !text_is_word(text, "/-.") ||
        text.data[text.len - 1] == '/') {
        return false;
    }
    channel_name_of(text, ret);
    return true;
}

bool explain_event_inherited(const struct explain_event *event,
                             const struct shard_options *options)
{
    return options->inherited != NULL &&
           vector_get(options->inherited, event->name.origin) >=
               event->name.sequence;
}

const struct source_rules *explain_event_source(
    const struct explain_event *event,
    const struct config_snapshot *config,
    size_t *ret_partition)
{
    if (!event->named || !event_is_engine(event->name.sequence)) {
        return NULL;
    }
    for (size_t i = 0; i < config->source_count; i++) {
        const struct source_rules *source = config->sources[i]->source;

        for (size_t p = 0; p < source->count; p++) {
            if (source->partitions[p].origin == event->name.origin) {
                *ret_partition = p;
                return source;
            }
        }
    }
    return NULL;
}
