/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes are kept in order, so every node gives the same result. */
#include "src/node/survey/survey_tally.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/json/json_edit.h"

#include <inttypes.h>
#include <stdlib.h>

static const struct {
    const char *reason;
    const char *message;
} absences[] = {
    [PEER_OUTCOME_FAILED] = {"failed",
                             "the node's response is too large or malformed"},
    [PEER_OUTCOME_UNSUPPORTED] = {"unsupported",
                                  "the node runs an older release"},
    [PEER_OUTCOME_BUSY] = {"busy", "the node or its link is overloaded"},
    [PEER_OUTCOME_STOPPING] = {"stopping", "the node is shutting down"},
    [PEER_OUTCOME_DISK_STALLED] = {"disk_stalled",
                                   "the node's disk has stopped responding"},
    [PEER_OUTCOME_AWAITED] = {"timeout", "the node did not respond in time"},
    [PEER_OUTCOME_UNLINKED] = {"unlinked", "there is no link to the node"},
    [PEER_OUTCOME_DEAD] = {"dead", "the node is dead or unreachable"},
    [PEER_OUTCOME_LEFT] = {"left", "the node has shut down"},
};

void survey_tally_done(struct survey_tally *t)
{
    for (size_t i = 0; i < t->count; i++) {
        buffer_done(&t->nodes[i].part);
    }
    free(t->nodes);
    *t = (struct survey_tally){0};
}

void survey_tally_add(struct survey_tally *t,
                      uint64_t node,
                      enum peer_outcome outcome)
{
    size_t at = t->count++;

    t->nodes = alloc_array_resize(t->nodes, t->count, sizeof(*t->nodes));
    for (; at > 0 && t->nodes[at - 1].node > node; at--) {
        t->nodes[at] = t->nodes[at - 1];
    }
    t->nodes[at] = (struct survey_tally_node){.node = node, .outcome = outcome};
    buffer_init(&t->nodes[at].part, SURVEY_PART_BYTES_MAX);
}

void survey_tally_take(struct survey_tally *t,
                       uint64_t node,
                       enum peer_outcome outcome,
                       struct bytes part)
{
    for (size_t i = 0; i < t->count; i++) {
        struct survey_tally_node *n = &t->nodes[i];

        if (n->node != node || n->outcome != PEER_OUTCOME_AWAITED) {
            continue;
        }
        n->outcome = outcome;
        if (outcome == PEER_OUTCOME_RESPONDED) {
            buffer_append(&n->part, part);
            if (n->part.overflowed || !survey_is_object(part)) {
                n->outcome = PEER_OUTCOME_FAILED;
            }
        }
    }
}

bool survey_tally_complete(const struct survey_tally *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (t->nodes[i].outcome == PEER_OUTCOME_AWAITED) {
            return false;
        }
    }
    return true;
}

static void write_nodes(const struct survey_tally *t, struct buffer *out)
{
    json_edit_open(out, "responded", '[');
    for (size_t i = 0; i < t->count; i++) {
        if (t->nodes[i].outcome == PEER_OUTCOME_RESPONDED) {
            json_edit_item_hex(out, t->nodes[i].node);
        }
    }
    buffer_text(out, "],\"missing\":[");
    for (size_t i = 0; i < t->count; i++) {
        const struct survey_tally_node *n = &t->nodes[i];

        if (n->outcome != PEER_OUTCOME_RESPONDED) {
            json_edit_next(out);
            buffer_printf(out, "{\"node\":\"%016" PRIx64 "\"", n->node);
            json_edit_text(out, "reason", absences[n->outcome].reason);
            json_edit_text(out, "message", absences[n->outcome].message);
            buffer_u8(out, '}');
        }
    }
    buffer_u8(out, ']');
}

bool survey_tally_write(struct survey_tally *t,
                        const struct survey_topic *topic,
                        struct bytes question,
                        struct buffer *out)
{
    struct bytes *parts = alloc_array_zero(t->count + 1, sizeof(*parts));
    size_t count = 0;

    for (size_t i = 0; i < t->count; i++) {
        if (t->nodes[i].outcome == PEER_OUTCOME_RESPONDED) {
            parts[count++] = buffer_view(&t->nodes[i].part);
        }
    }
    topic->merge(question, parts, count, out);
    free(parts);
    if (out->overflowed ||
        !bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        return false;
    }
    out->len--;
    write_nodes(t, out);
    buffer_u8(out, '}');
    return !out->overflowed;
}
