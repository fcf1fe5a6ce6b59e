/* SPDX-License-Identifier: Apache-2.0 */
/* Adapts each part's own functions to the two signatures of the table. */
#include "src/node/shard/timers.h"

#include "base/larger.h"
#include "src/node/access/access_question.h"
#include "src/node/client/authorize.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/confirm.h"
#include "src/node/fanout/delivery_pause.h"
#include "src/node/mode/modes.h"
#include "src/node/presence/presence.h"
#include "src/node/presence/presence_event.h"
#include "src/node/replay/replay_ended.h"
#include "src/node/replay/replay_queue.h"
#include "src/node/replay/replay_wake.h"
#include "src/node/resume/resume_table.h"
#include "src/node/shard/crowd.h"
#include "src/node/shard/deadline.h"
#include "src/node/shard/drain.h"
#include "src/node/shard/limit_timer.h"
#include "src/node/shard/receive.h"
#include "src/node/shard/rules.h"
#include "src/node/sink/sink_confirm.h"
#include "src/node/sink/sink_table.h"
#include "src/node/stream/stream_end.h"
#include "src/node/survey/survey_keys.h"

static uint64_t due_modes(const struct shard *shard)
{
    return modes_due_ms(&shard->modes);
}

static void tick_modes(struct shard *shard)
{
    modes_tick(&shard->modes);
    authorize_wake(shard);
}

static void tick_access(struct shard *shard)
{
    access_question_tick(shard, rules_end_subscription);
}

static uint64_t due_resume(const struct shard *shard)
{
    return shard->resume_due_ms;
}

void timers_tick_sinks(struct shard *shard)
{
    sink_table_tick(shard);
    presence_event_named(shard, sink_table_names_presence(shard));
}

/* A tick runs every row, in this order. */
static const struct {
    uint64_t (*due_ms)(const struct shard *shard);
    void (*tick)(struct shard *shard);
} timers[] = {
    {drain_next_ms, drain_on},
    {receive_due_ms, receive_tick},
    {due_modes, tick_modes},
    {deadline_next_ms, deadline_expire},
    {crowd_due_ms, crowd_thin},
    {limit_timer_due_ms, limit_timer_tick},
    {access_question_due_ms, tick_access},
    {presence_due_ms, presence_tick},
    {presence_event_due_ms, presence_event_tick},
    {replay_queue_due_ms, replay_queue_tick},
    {replay_ended_due_ms, replay_wake_tick},
    {stream_end_due_ms, stream_end_tick},
    {delivery_pause_due_ms, delivery_pause_tick},
    {confirm_due_ms, confirm_tick},
    {confirm_hand_over_ms, sink_confirm_tick},
    {due_resume, resume_table_tick},
    {sink_table_due_ms, timers_tick_sinks},
    {survey_keys_due_ms, survey_keys_tick},
};

uint64_t timers_due_ms(const struct shard *shard)
{
    uint64_t due_ms = MOMENT_NEVER;

    for (size_t i = 0; i < sizeof(timers) / sizeof(*timers); i++) {
        due_ms = smaller(due_ms, timers[i].due_ms(shard));
    }
    return due_ms;
}

void timers_tick(struct shard *shard)
{
    for (size_t i = 0; i < sizeof(timers) / sizeof(*timers); i++) {
        timers[i].tick(shard);
    }
}
