/* SPDX-License-Identifier: Apache-2.0 */
/* Problems are written as JSON when they are added. */
#include "src/node/monitor/health/health_list.h"

#include "base/larger.h"
#include "proto/json/json_edit.h"

#include <stdarg.h>
#include <stdio.h>

#define MESSAGE_BYTES 640
#define PROBLEMS_BYTES_MAX ((size_t)1 << 20)

void health_list_init(struct health_list *list)
{
    for (size_t i = 0; i < HEALTH_SEVERITIES; i++) {
        buffer_init(&list->problems[i], PROBLEMS_BYTES_MAX);
        list->counts[i] = 0;
    }
}

void health_list_add(struct health_list *list,
                     enum health_severity severity,
                     const char *code,
                     struct health_about about,
                     const char *format,
                     ...)
{
    struct buffer *out = &list->problems[severity];
    char message[MESSAGE_BYTES];
    va_list arguments;

    if (list->counts[severity]++ >= HEALTH_LIST_MAX) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    buffer_text(out, out->len > 0 ? ",{" : "{");
    json_edit_text(out, "code", code);
    json_edit_text(
        out, "severity", severity == HEALTH_ERROR ? "error" : "warning");
    json_edit_value(out, "node", about.node);
    json_edit_value(out, "peer", about.peer);
    json_edit_value(out, "source", about.source);
    json_edit_value(out, "sink", about.sink);
    json_edit_text(out, "resource", about.resource);
    if (about.name != NULL && about.name[0] != '\0') {
        json_edit_text(out, "name", about.name);
    }
    json_edit_text(out, "message", message);
    buffer_u8(out, '}');
}

void health_list_end(struct health_list *list, struct buffer *out)
{
    const char *status =
        list->counts[HEALTH_WARNING] > 0 ? "degraded" : "healthy";
    size_t omitted = 0;

    buffer_u8(out, '{');
    json_edit_text(
        out, "status", list->counts[HEALTH_ERROR] > 0 ? "unhealthy" : status);
    buffer_text(out, ",\"problems\":[");
    for (size_t i = 0; i < HEALTH_SEVERITIES; i++) {
        if (list->counts[i] > 0) {
            json_edit_item(out, buffer_view(&list->problems[i]));
        }
        omitted += list->counts[i] - smaller(list->counts[i], HEALTH_LIST_MAX);
        buffer_done(&list->problems[i]);
    }
    buffer_u8(out, ']');
    if (omitted > 0) {
        json_edit_number(out, "problems_omitted", omitted);
    }
    buffer_u8(out, '}');
}
