/* SPDX-License-Identifier: Apache-2.0 */
/* From libyaml's events: no tree is made. Of what has no quotes, only null,
 * true and false, each in YAML's three spellings, and JSON's numbers are no
 * texts. */
#include "src/cli/apply/yaml_json.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <yaml.h>

#define DEPTH_MAX 100

struct yaml_anchor {
    struct map_node node;
    size_t offset; /* of its value, in the output */
    size_t len;
};

struct yaml_reading {
    yaml_parser_t parser;
    struct map anchors;
    size_t line; /* of the output, from 0 */
    struct buffer *out;
    struct why *why;
};

static int refuse(const struct yaml_reading *r,
                  const yaml_event_t *event,
                  const char *sentence)
{
    return why_set(
        r->why, RC_MALFORMED, "%zu: %s", event->start_mark.line + 1, sentence);
}

static int next(struct yaml_reading *r, yaml_event_t *ret)
{
    yaml_event_delete(ret);
    return yaml_parser_parse(&r->parser, ret)
               ? 0
               : why_set(r->why,
                         RC_MALFORMED,
                         "%zu: invalid YAML: %s",
                         r->parser.problem_mark.line + 1,
                         r->parser.problem != NULL ? r->parser.problem
                                                   : "out of memory");
}

static bool is_bare(const yaml_event_t *scalar)
{
    return scalar->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           scalar->data.scalar.tag == NULL;
}

static struct bytes text_of(const yaml_event_t *scalar)
{
    static const char *const spellings[][3] = {{"true", "True", "TRUE"},
                                               {"false", "False", "FALSE"},
                                               {"null", "Null", "NULL"}};
    struct bytes text =
        bytes_of(scalar->data.scalar.value, scalar->data.scalar.length);

    for (size_t i = 0; is_bare(scalar) && i < 3; i++) {
        if (bytes_equal_text(text, spellings[i][1]) ||
            bytes_equal_text(text, spellings[i][2])) {
            return bytes_text(spellings[i][0]);
        }
    }
    return text;
}

static void print_scalar(const yaml_event_t *event, struct buffer *out)
{
    struct bytes text = text_of(event);
    bool bare = is_bare(event);

    if (bare && (text.len == 0 || bytes_equal_text(text, "~"))) {
        buffer_text(out, "null");
    } else if (bare && json_valid(text)) {
        buffer_append(out, text);
    } else {
        json_value_quote(text, out);
    }
}

static int print_alias(struct yaml_reading *r, const yaml_event_t *event)
{
    const struct yaml_anchor *anchor = (void *)map_find(
        &r->anchors, bytes_text((const char *)event->data.alias.anchor));

    if (anchor == NULL) {
        return refuse(
            r, event, "an alias must refer to a complete, earlier anchor");
    }
    if (buffer_reserve(r->out, anchor->len) !=
        NULL) { /* so that it does not move */
        json_edit_compact(bytes_of(r->out->data + anchor->offset, anchor->len),
                          r->out);
    }
    return 0;
}

static int print_node(struct yaml_reading *r,
                      const yaml_event_t *event,
                      unsigned depth);

static int print_items(struct yaml_reading *r, bool mapping, unsigned depth)
{
    CLEANUP(yaml_event_delete) yaml_event_t event = {0};
    int rc;

    buffer_u8(r->out, mapping ? '{' : '[');
    while ((rc = next(r, &event)) == 0 &&
           event.type != YAML_MAPPING_END_EVENT &&
           event.type != YAML_SEQUENCE_END_EVENT) {
        if (mapping && event.type != YAML_SCALAR_EVENT) {
            return refuse(r, &event, "a mapping key must be a string");
        }
        if (mapping) {
            json_edit_name(r->out, text_of(&event));
        } else {
            json_edit_next(r->out);
        }
        for (; r->line < event.start_mark.line; r->line++) {
            buffer_u8(r->out, '\n');
        }
        rc = mapping ? next(r, &event) : 0;
        if (rc != 0 || (rc = print_node(r, &event, depth + 1)) != 0) {
            return rc;
        }
    }
    buffer_u8(r->out, mapping ? '}' : ']');
    return rc;
}

static void remember(struct yaml_reading *r, const char *name, size_t offset)
{
    struct yaml_anchor *anchor =
        (void *)map_find(&r->anchors, bytes_text(name));

    if (anchor == NULL) {
        anchor = map_add(&r->anchors, sizeof(*anchor), bytes_text(name));
    }
    anchor->offset = offset;
    anchor->len = r->out->len - offset;
}

static void find_names(const yaml_event_t *event,
                       const char **ret_anchor,
                       const char **ret_tag)
{
    if (event->type == YAML_SCALAR_EVENT) {
        *ret_anchor = (const char *)event->data.scalar.anchor;
        *ret_tag = (const char *)event->data.scalar.tag;
    } else if (event->type == YAML_SEQUENCE_START_EVENT) {
        *ret_anchor = (const char *)event->data.sequence_start.anchor;
        *ret_tag = (const char *)event->data.sequence_start.tag;
    } else if (event->type == YAML_MAPPING_START_EVENT) {
        *ret_anchor = (const char *)event->data.mapping_start.anchor;
        *ret_tag = (const char *)event->data.mapping_start.tag;
    }
}

static int print_node(struct yaml_reading *r,
                      const yaml_event_t *event,
                      unsigned depth)
{
    size_t offset = r->out->len;
    const char *anchor = NULL;
    const char *tag = NULL;
    bool calls;
    int rc = 0;

    find_names(event, &anchor, &tag);
    calls = tag != NULL && tag[0] == '!' && tag[1] != '\0';
    if (depth > DEPTH_MAX) {
        return refuse(r, event, "the document is nested too deeply");
    }
    if (calls) {
        buffer_text(r->out,
                    strcmp(tag, "!Ref") == 0 || strcmp(tag, "!Condition") == 0
                        ? "{\""
                        : "{\"Fn::");
        json_escape(bytes_text(tag + 1), r->out);
        buffer_text(r->out, "\":");
    }
    if (event->type == YAML_SCALAR_EVENT) {
        print_scalar(event, r->out);
    } else if (event->type == YAML_ALIAS_EVENT) {
        rc = print_alias(r, event);
    } else {
        rc = print_items(
            r, event->type == YAML_MAPPING_START_EVENT, depth + calls);
    }
    buffer_text(r->out, calls ? "}" : "");
    if (rc == 0 && r->out->overflowed) {
        (void)refuse(
            r, event, "the template is too large after expanding aliases");
        return RC_TOO_LARGE;
    }
    if (rc == 0 && anchor != NULL) {
        remember(r, anchor, offset);
    }
    return rc;
}

static int print_document(struct yaml_reading *r)
{
    CLEANUP(yaml_event_delete) yaml_event_t event = {0};
    bool had = false;
    int rc;

    while ((rc = next(r, &event)) == 0 && event.type != YAML_STREAM_END_EVENT) {
        if (event.type != YAML_DOCUMENT_START_EVENT) {
            continue;
        }
        if (had) {
            return refuse(r, &event, "a template must be a single document");
        }
        had = true;
        if ((rc = next(r, &event)) != 0 ||
            (rc = print_node(r, &event, 0)) != 0) {
            return rc;
        }
    }
    return rc != 0 || had ? rc : refuse(r, &event, "the document is empty");
}

static void free_anchor(struct map_node *node, void *anchors)
{
    map_remove(anchors, node);
    free(node);
}

int yaml_json(struct bytes yaml, struct buffer *out, struct why *why)
{
    struct yaml_reading r = {.out = out, .why = why};
    int rc;

    check(yaml_parser_initialize(&r.parser));
    yaml_parser_set_input_string(
        &r.parser, yaml.len > 0 ? yaml.data : (const uint8_t *)"", yaml.len);
    map_init(&r.anchors, 0);
    rc = print_document(&r);
    map_each(&r.anchors, free_anchor, &r.anchors);
    map_done(&r.anchors);
    yaml_parser_delete(&r.parser);
    return rc;
}
