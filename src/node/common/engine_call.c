/* SPDX-License-Identifier: Apache-2.0 */
/* A program's own sentence may name hosts and users, so only `failure` has it,
 * which operators see. */
#include "src/node/common/engine_call.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"

#include <stdio.h>
#include <stdlib.h>

#define PUBLIC_REASON "the write failed, and the node's log has the cause"

void engine_call_add(struct call *call, const struct engine_record *record)
{
    engine_record_put(&call->body, record);
    check(!call->body.overflowed);
    call->record_count++;
}

static struct engine_write_result *new_results(const struct call *call)
{
    return alloc_array_zero(call->record_count + 1,
                            sizeof(struct engine_write_result));
}

struct engine_write_result *engine_call_results(const struct call *call,
                                                struct bytes *ret_reason)
{
    struct engine_write_result *results = new_results(call);

    check(engine_write_parse_results(
        buffer_view(&call->answer), ret_reason, results, call->record_count));
    return results;
}

void engine_call_put_write(const struct call *call,
                           uint64_t timeout_ms,
                           bool create,
                           struct buffer *out)
{
    const struct backend_options *o = &call->backend->options;

    engine_write_put(out,
                     &(struct engine_write){
                         .topic = bytes_text(o->topic),
                         .partition_count = o->partition_count,
                         .create = create && !o->never_creates,
                         .may_compact = call->of_values,
                         .retention_ms = o->retention_ms,
                         .timeout_ms = timeout_ms,
                         .count = call->record_count,
                         .records = buffer_view(&call->body),
                     });
}

void engine_call_clean(struct bytes text, char ret[CALL_FAILURE_BYTES_MAX])
{
    size_t len = smaller(text.len, CALL_FAILURE_BYTES_MAX - 1);

    for (size_t i = 0; i < len; i++) {
        uint8_t c = text.data[i];

        ret[i] = (char)(c == '"' ? '\'' : c < ' ' || c > '~' ? ' ' : c);
    }
    ret[len] = '\0';
}

static int status_of(const struct engine_write_result *results, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (results[i].outcome >= ENGINE_WRITE_TOO_LARGE) {
            return results[i].outcome == ENGINE_WRITE_TOO_LARGE ? 413 : 503;
        }
    }
    return 200;
}

static void finish(struct call *call,
                   const struct engine_write_result *results,
                   struct bytes reason,
                   const char *public_reason)
{
    char clean[CALL_FAILURE_BYTES_MAX];

    call->status = status_of(results, call->record_count);
    if (call->status != 200) {
        engine_call_clean(
            reason.len > 0 ? reason : bytes_text("the write failed"), clean);
        (void)snprintf(call->failure,
                       sizeof(call->failure),
                       "engine %.50s: %.195s",
                       call->backend->options.engine,
                       clean);
    }
    engine_write_put_results(
        &call->answer, bytes_text(public_reason), results, call->record_count);
    check(!call->answer.overflowed);
}

bool engine_call_written(struct call *call, struct bytes body)
{
    AUTO_FREE struct engine_write_result *results = new_results(call);
    struct bytes reason;

    if (!engine_write_parse_results(
            body, &reason, results, call->record_count)) {
        return false;
    }
    finish(call, results, reason, PUBLIC_REASON);
    return true;
}

void engine_call_fail(struct call *call,
                      enum engine_write_outcome outcome,
                      const char *reason)
{
    AUTO_FREE struct engine_write_result *results = new_results(call);

    for (size_t i = 0; i < call->record_count; i++) {
        results[i].outcome = outcome;
    }
    finish(call, results, bytes_text(reason), reason);
}

bool engine_call_writes_again(const struct call *call,
                              const struct engine_write_result *results)
{
    bool refused = false;

    for (size_t i = 0; i < call->record_count; i++) {
        enum engine_write_outcome outcome = results[i].outcome;

        if (outcome == ENGINE_WRITE_UNKNOWN ||
            (refused && outcome < ENGINE_WRITE_TOO_LARGE)) {
            return false;
        }
        refused |= outcome == ENGINE_WRITE_REFUSED;
    }
    return call->status == 413;
}
