/* SPDX-License-Identifier: Apache-2.0 */
/* Built from JSON, so that it is the same for a node of any release. */
#include "src/cli/client/status_short.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"

#include <inttypes.h>
#include <stdio.h>

#define MS_TEXT_BYTES 32

static bool find_number(struct bytes member, const char *name, uint64_t *ret)
{
    return text_decimal(json_value_find(member, name), ret);
}

/* Append "12 ms", or `otherwise` if the member lacks that number. */
static void write_ms(struct bytes member,
                     const char *name,
                     int width,
                     const char *otherwise,
                     struct buffer *out)
{
    char text[MS_TEXT_BYTES];
    uint64_t ms;

    if (find_number(member, name, &ms)) {
        (void)snprintf(text, sizeof(text), "%" PRIu64 " ms", ms);
        otherwise = text;
    }
    buffer_printf(out, " %*s", width, otherwise);
}

static bool write_urls(struct bytes urls, struct buffer *out)
{
    struct json items;
    struct bytes url;
    bool good = json_value_open(&items, urls, JSON_ARRAY_BEGIN);

    for (size_t i = 0; good && json_value_item(&items, &url); i++) {
        buffer_text(out, i == 0 ? "  " : " ");
        good = json_value_text(url, out);
    }
    return good;
}

static bool write_member(struct bytes member, struct buffer *out)
{
    AUTO_FREE char *node = json_value_string(json_value_find(member, "node"));
    AUTO_FREE char *state = json_value_string(json_value_find(member, "state"));
    bool self = bytes_equal_text(json_value_find(member, "self"), "true");
    bool linked = json_value_is(json_value_find(member, "link"), "open");
    const char *link = linked ? "open" : "none";
    uint64_t since_ms;

    if (node == NULL || state == NULL ||
        !find_number(member, "since_ms", &since_ms)) {
        return false;
    }
    buffer_printf(out,
                  "%s  %-9s %7" PRIu64 " s  %-4s",
                  node,
                  state,
                  since_ms / 1000,
                  self ? "self" : link);
    write_ms(linked ? member : bytes_of(NULL, 0), "lag_ms", 9, "-", out);
    buffer_text(out, " ");
    write_ms(member, "behind_ms", 10, self ? "-" : "?", out);
    buffer_text(out, "  ");
    return json_value_text(json_value_find(member, "address"), out) &&
           write_urls(json_value_find(member, "urls"), out);
}

bool status_short_table(struct bytes body, struct buffer *out)
{
    struct json members;
    struct bytes member;
    bool good =
        json_valid(body) && json_value_open(&members,
                                            json_value_find(body, "members"),
                                            JSON_ARRAY_BEGIN);

    buffer_text(out,
                "node              state          for  link       lag  "
                "    behind  address  urls\n");
    while (good && json_value_item(&members, &member)) {
        good = write_member(member, out);
        buffer_text(out, "\n");
    }
    return good && !out->overflowed;
}
