/* SPDX-License-Identifier: Apache-2.0 */
/* A node has few sources, so a list suffices. */
#include "src/io/engine/engine_topics.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "src/io/os/logger.h"

#include <stdio.h>
#include <stdlib.h>

#define LOG_MS 3600000

struct engine_topic {
    struct list node;
    char *engine;
    char *topic;
    bool read;
    uint64_t failed_ms;
    uint64_t failing_until_ms;
    char failure[CALL_FAILURE_BYTES_MAX];
    uint64_t warning_until_ms;
    uint64_t log_ms; /* the warning is not logged earlier */
    char warning[CALL_FAILURE_BYTES_MAX];
};

void engine_topics_init(struct engine_topics *all)
{
    check(pthread_mutex_init(&all->lock, NULL) == 0);
    list_init(&all->topics);
}

void engine_topics_done(struct engine_topics *all)
{
    list_each_safe(node, &all->topics)
    {
        struct engine_topic *t = list_entry(node, struct engine_topic, node);

        free(t->engine);
        free(t->topic);
        free(t);
    }
    pthread_mutex_destroy(&all->lock);
}

static struct engine_topic *find(const struct engine_topics *all,
                                 struct engine_topics_name name)
{
    list_each(node, &all->topics)
    {
        struct engine_topic *t = list_entry(node, struct engine_topic, node);

        if (strcmp(t->topic, name.topic) == 0 &&
            strcmp(t->engine, name.engine) == 0) {
            return t;
        }
    }
    return NULL;
}

static struct engine_topic *find_or_add(struct engine_topics *all,
                                        struct engine_topics_name name)
{
    struct engine_topic *t = find(all, name);

    if (t == NULL) {
        t = alloc_zero(sizeof(*t));
        t->engine = alloc_text(name.engine);
        t->topic = alloc_text(name.topic);
        list_push_back(&all->topics, &t->node);
    }
    return t;
}

void engine_topics_set_read(struct engine_topics *all,
                            struct engine_topics_name name)
{
    pthread_mutex_lock(&all->lock);
    find_or_add(all, name)->read = true;
    pthread_mutex_unlock(&all->lock);
}

bool engine_topics_is_read(struct engine_topics *all,
                           struct engine_topics_name name)
{
    const struct engine_topic *t;
    bool read;

    pthread_mutex_lock(&all->lock);
    t = find(all, name);
    read = t != NULL && t->read;
    pthread_mutex_unlock(&all->lock);
    return read;
}

void engine_topics_wrote(struct engine_topics *all,
                         struct engine_topics_name name,
                         const char *failure,
                         uint64_t now_ms)
{
    struct engine_topic *t;

    pthread_mutex_lock(&all->lock);
    t = find(all, name);
    if (t != NULL && failure != NULL) {
        (void)snprintf(t->failure, sizeof(t->failure), "%s", failure);
        t->failed_ms = now_ms;
        t->failing_until_ms = now_ms + ENGINE_TOPICS_IDLE_MS;
    } else if (t != NULL) {
        t->failing_until_ms = t->failed_ms + ENGINE_TOPICS_CALM_MS;
    }
    pthread_mutex_unlock(&all->lock);
}

void engine_topics_failure(struct engine_topics *all,
                           struct engine_topics_name name,
                           uint64_t now_ms,
                           char ret[CALL_FAILURE_BYTES_MAX])
{
    const struct engine_topic *t;

    pthread_mutex_lock(&all->lock);
    t = find_or_add(all, name);
    (void)snprintf(ret,
                   CALL_FAILURE_BYTES_MAX,
                   "%s",
                   now_ms < t->failing_until_ms ? t->failure : "");
    pthread_mutex_unlock(&all->lock);
}

void engine_topics_compacted(struct engine_topics *all,
                             struct engine_topics_name name,
                             enum engine_frame_compaction how,
                             uint64_t now_ms,
                             uint64_t for_ms)
{
    struct engine_topic *t;

    pthread_mutex_lock(&all->lock);
    t = find_or_add(all, name);
    t->warning_until_ms = larger(t->warning_until_ms, now_ms + for_ms);
    if (now_ms >= t->log_ms) {
        t->log_ms = now_ms + LOG_MS;
        (void)snprintf(t->warning,
                       sizeof(t->warning),
                       "the topic '%.100s' is compacted, so a reader that is "
                       "behind loses events: %s",
                       name.topic,
                       how == ENGINE_FRAME_BY_KEY
                           ? "set its cleanup.policy to delete"
                           : "remove its max_msgs_per_subject");
        logger_line(LOGGER_ENGINE_WARNING,
                    "engine=%s reason=\"%s\"",
                    name.engine,
                    t->warning);
    }
    pthread_mutex_unlock(&all->lock);
}

void engine_topics_show(struct engine_topics *all,
                        bool json,
                        uint64_t now_ms,
                        struct buffer *out)
{
    const char *warning = NULL;

    pthread_mutex_lock(&all->lock);
    list_each(node, &all->topics)
    {
        struct engine_topic *t = list_entry(node, struct engine_topic, node);

        if (warning == NULL && now_ms < t->warning_until_ms) {
            warning = t->warning;
        }
    }
    if (warning != NULL && !json) {
        buffer_printf(out, "warning: %s\n", warning);
    } else if (warning != NULL &&
               bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        out->len--;
        json_edit_text(out, "topic_warning", warning);
        buffer_u8(out, '}');
    }
    pthread_mutex_unlock(&all->lock);
}
