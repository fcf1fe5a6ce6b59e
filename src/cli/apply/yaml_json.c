/* SPDX-License-Identifier: Apache-2.0 */
/* From libyaml's events: no tree is made. Of what has no quotes, only null,
 * true and false, each in YAML's three spellings, and JSON's numbers are no
 * texts. */
#include "src/cli/apply/yaml_json.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "proto/auth/regex.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/apply/mapping.h"

#include <stdio.h>
#include <yaml.h>

#define DEPTH_MAX 100
#define COPIES_MAX                                            \
    16 /* bytes copied for each byte that the output may have \
        */
#define STANDARD_TAG "tag:yaml.org,2002:"

/* The booleans and numbers of YAML 1.1, which JSON mostly lacks. */
#define AMBIGUOUS                                                      \
    "[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF|[-+]?(0b[01_]+|0[0-7_]+|" \
    "0x[0-9a-fA-F_]+|[1-9][0-9_]*(:[0-5]?[0-9])*|[0-9][0-9_]*\\.[0-9_]*)"

struct yaml_anchor {
    struct map_node node;
    size_t len;
    uint8_t json[];
};

struct yaml_reading {
    yaml_parser_t parser;
    struct bytes text;
    struct map anchors;
    size_t line;      /* of the output, from 0 */
    size_t copied;    /* bytes, for anchors, aliases and merges */
    bool in_settings; /* weir's own, which take yes and no */
    struct regex *ambiguous;
    struct buffer *out;
    struct buffer *warnings;
    struct why *why;
};

static int refuse(const struct yaml_reading *r,
                  const yaml_event_t *event,
                  const char *sentence)
{
    return why_set(
        r->why, RC_MALFORMED, "%zu: %s", event->start_mark.line + 1, sentence);
}

static int refuse_syntax(const struct yaml_reading *r)
{
    const yaml_parser_t *p = &r->parser;
    size_t line = p->problem_mark.line + 1;
    char context[100] = "";

    if (p->error == YAML_READER_ERROR) { /* which has an offset, and no mark */
        for (size_t i = 0; i < p->problem_offset && i < r->text.len; i++) {
            line += r->text.data[i] == '\n';
        }
    } else if (p->error == YAML_SCANNER_ERROR && *p->buffer.pointer == '\t') {
        return why_set(r->why,
                       RC_MALFORMED,
                       "%zu: invalid YAML: a tab; indent with spaces",
                       line);
    } else if (p->context != NULL && p->context_mark.line + 1 != line) {
        (void)snprintf(context,
                       sizeof(context),
                       " %s that starts in line %zu",
                       p->context,
                       p->context_mark.line + 1);
    }
    return why_set(r->why,
                   RC_MALFORMED,
                   "%zu: invalid YAML: %s%s",
                   line,
                   p->problem != NULL ? p->problem : "out of memory",
                   context);
}

static int next(struct yaml_reading *r, yaml_event_t *ret)
{
    yaml_event_delete(ret);
    return yaml_parser_parse(&r->parser, ret) ? 0 : refuse_syntax(r);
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

static bool is_tag(const char *tag, const char *name)
{
    return tag != NULL && strcmp(tag, name) == 0;
}

static bool is_number(struct bytes text)
{
    return json_value_type(text) == JSON_NUMBER && json_valid(text) &&
           plain_text_trim(text).len == text.len;
}

/* Converting these would rename the resources of existing stacks. A number may
 * be a secret, so the warning does not quote it. */
static void warn_if_ambiguous(struct yaml_reading *r, const yaml_event_t *event)
{
    struct bytes text = text_of(event);
    size_t line = event->start_mark.line + 1;
    bool value;

    if (r->ambiguous == NULL || !regex_matches(r->ambiguous, text)) {
        return;
    }
    if (!plain_text_boolean(text, &value)) {
        buffer_printf(r->warnings,
                      "%zu: weir reads this value as text, and AWS as a "
                      "number; quote it or write a plain decimal number\n",
                      line);
    } else if (!r->in_settings) {
        buffer_printf(r->warnings,
                      "%zu: weir reads '%.*s' as text, and AWS as a boolean; "
                      "quote it or write %s\n",
                      line,
                      (int)text.len,
                      (const char *)text.data,
                      value ? "true" : "false");
    }
}

static void warn_of_tag(struct yaml_reading *r,
                        const yaml_event_t *event,
                        const char *tag)
{
    bool standard = strncmp(tag, STANDARD_TAG, strlen(STANDARD_TAG)) == 0;
    const char *name = standard ? tag + strlen(STANDARD_TAG) : tag;

    if (r->warnings != NULL) {
        buffer_printf(r->warnings,
                      "%zu: weir ignores the tag %s%.100s on this value\n",
                      event->start_mark.line + 1,
                      standard ? "!!" : "",
                      name);
    }
}

static void print_scalar(struct yaml_reading *r, const yaml_event_t *event)
{
    const char *tag = (const char *)event->data.scalar.tag;
    struct bytes text = text_of(event);
    bool bare = is_bare(event);
    bool numeric = is_tag(tag, YAML_INT_TAG) || is_tag(tag, YAML_FLOAT_TAG);
    bool value;

    if (is_tag(tag, YAML_NULL_TAG) ||
        (bare && (text.len == 0 || bytes_equal_text(text, "~")))) {
        buffer_text(r->out, "null");
    } else if (is_tag(tag, YAML_BOOL_TAG) && plain_text_boolean(text, &value)) {
        buffer_text(r->out, value ? "true" : "false");
    } else if ((numeric && is_number(text)) || (bare && json_valid(text))) {
        buffer_append(r->out, text);
    } else {
        if (bare) {
            warn_if_ambiguous(r, event);
        } else if (numeric || is_tag(tag, YAML_BOOL_TAG)) {
            warn_of_tag(r, event, tag);
        }
        json_value_quote(text, r->out);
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
    r->copied += anchor->len;
    json_edit_compact(bytes_of(anchor->json, anchor->len), r->out);
    return 0;
}

static int print_node(struct yaml_reading *r,
                      const yaml_event_t *event,
                      unsigned depth);

/* What has been printed from `offset` on. */
static struct bytes printed(const struct yaml_reading *r, size_t offset)
{
    return bytes_from(buffer_view(r->out), offset);
}

static bool is_merge_key(const yaml_event_t *event)
{
    return event->type == YAML_SCALAR_EVENT &&
           (is_bare(event) ? bytes_equal_text(text_of(event), "<<")
                           : is_tag((const char *)event->data.scalar.tag,
                                    STANDARD_TAG "merge"));
}

/* Move the value of the merge key in `event` from the output to `merge`. */
static int read_merge(struct yaml_reading *r,
                      yaml_event_t *event,
                      unsigned depth,
                      struct mapping_merge *merge)
{
    size_t offset = r->out->len;
    size_t line;
    const char *problem;
    int rc;

    if (merge->sources.len == 0) {
        merge->offset = offset;
        merge->line_breaks = larger(event->start_mark.line, r->line) - r->line;
        r->line += merge->line_breaks;
    } else if (r->warnings != NULL) {
        buffer_printf(r->warnings,
                      "%zu: the merge key is repeated; write <<: [*a, *b]\n",
                      event->start_mark.line + 1);
    }
    line = r->line;
    if ((rc = next(r, event)) != 0 || (rc = print_node(r, event, depth)) != 0) {
        return rc;
    }
    problem = mapping_merge_add(merge, printed(r, offset));
    r->copied += r->out->len - offset + merge->sources.len;
    r->out->len = offset;
    r->line = line;
    return problem != NULL ? refuse(r, event, problem) : 0;
}

/* A key may have an anchor or be an alias. */
static int print_key(struct yaml_reading *r,
                     const yaml_event_t *event,
                     unsigned depth)
{
    size_t offset = r->out->len;
    AUTO_FREE char *name = NULL;
    int rc = print_node(r, event, depth);

    if (rc != 0) {
        return rc;
    }
    name = json_value_type(printed(r, offset)) == JSON_NULL
               ? texts_string(printed(r, offset))
               : json_value_word(printed(r, offset));
    if (name == NULL && event->type == YAML_SCALAR_EVENT &&
        event->data.scalar.tag != NULL &&
        memchr(event->data.scalar.value, 0, text_of(event).len) == NULL) {
        warn_of_tag(r, event, (const char *)event->data.scalar.tag);
        name = texts_string(text_of(event));
    }
    if (name == NULL) {
        return refuse(r, event, "a mapping key must be a string without a NUL");
    }
    r->in_settings = r->in_settings || strcmp(name, "Settings") == 0 ||
                     strcmp(name, "Weir") == 0;
    r->out->len = offset;
    json_value_quote(bytes_text(name), r->out);
    buffer_u8(r->out, ':');
    return 0;
}

/* Print the item, or the key and value, that start with `event`. */
static int print_item(struct yaml_reading *r,
                      yaml_event_t *event,
                      bool has_key,
                      unsigned depth)
{
    bool in_settings = r->in_settings;
    size_t line = event->start_mark.line;
    int rc;

    json_edit_next(r->out);
    if (has_key && ((rc = print_key(r, event, depth)) != 0 ||
                    (rc = next(r, event)) != 0)) {
        return rc;
    }
    for (; r->line < line; r->line++) {
        buffer_u8(r->out, '\n');
    }
    rc = print_node(r, event, depth);
    r->in_settings = in_settings;
    return rc;
}

static int print_items(struct yaml_reading *r, bool mapping, unsigned depth)
{
    CLEANUP(yaml_event_delete) yaml_event_t event = {0};
    CLEANUP(mapping_merge_done)
    struct mapping_merge merge = {.sources.cap = r->out->cap};
    size_t start = r->out->len;
    int rc;

    buffer_u8(r->out, mapping ? '{' : '[');
    while ((rc = next(r, &event)) == 0 &&
           event.type != YAML_MAPPING_END_EVENT &&
           event.type != YAML_SEQUENCE_END_EVENT) {
        rc = mapping && is_merge_key(&event)
                 ? read_merge(r, &event, depth + 1, &merge)
                 : print_item(r, &event, mapping, depth + 1);
        if (rc != 0) {
            return rc;
        }
    }
    buffer_u8(r->out, mapping ? '}' : ']');
    if (rc == 0 && merge.sources.len > 0 && !r->out->overflowed) {
        mapping_merge_print(&merge, start, r->out);
        r->copied += r->out->len - start;
    }
    return rc;
}

/* An anchor keeps a copy, because merging rearranges the output. */
static void remember(struct yaml_reading *r, const char *name, size_t offset)
{
    struct map_node *earlier = map_find(&r->anchors, bytes_text(name));
    struct bytes json = printed(r, offset);
    struct yaml_anchor *anchor;

    if (earlier != NULL) {
        map_delete(&r->anchors, earlier);
    }
    anchor = map_add(&r->anchors, sizeof(*anchor) + json.len, bytes_text(name));
    anchor->len = json.len;
    memcpy(anchor->json, json.data, json.len);
    r->copied += json.len;
}

/* Whether a tag that is not a function has a meaning for this kind of node. */
static bool tag_fits(const char *tag, yaml_event_type_t type)
{
    static const char *const scalars[] = {YAML_STR_TAG,
                                          YAML_NULL_TAG,
                                          YAML_BOOL_TAG,
                                          YAML_INT_TAG,
                                          YAML_FLOAT_TAG,
                                          YAML_TIMESTAMP_TAG};

    for (size_t i = 0; i < sizeof(scalars) / sizeof(scalars[0]); i++) {
        if (is_tag(tag, scalars[i])) {
            return type == YAML_SCALAR_EVENT;
        }
    }
    return is_tag(tag, "!") ||
           (is_tag(tag, YAML_SEQ_TAG) && type == YAML_SEQUENCE_START_EVENT) ||
           (is_tag(tag, YAML_MAP_TAG) && type == YAML_MAPPING_START_EVENT);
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
    if (tag != NULL && !calls && !tag_fits(tag, event->type)) {
        warn_of_tag(r, event, tag);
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
        print_scalar(r, event);
    } else if (event->type == YAML_ALIAS_EVENT) {
        rc = print_alias(r, event);
    } else {
        rc = print_items(
            r, event->type == YAML_MAPPING_START_EVENT, depth + calls);
    }
    buffer_text(r->out, calls ? "}" : "");
    if (rc == 0 &&
        (r->out->overflowed || r->copied / COPIES_MAX > r->out->cap)) {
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
    size_t start = r->out->len;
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
        if (json_too_deep(printed(r, start))) {
            return refuse(r, &event, "the document is nested too deeply");
        }
    }
    return rc != 0 || had ? rc : refuse(r, &event, "the document is empty");
}

int yaml_json(struct bytes yaml,
              struct buffer *out,
              struct buffer *warnings,
              struct why *why)
{
    struct yaml_reading r = {
        .text = yaml, .out = out, .warnings = warnings, .why = why};
    int rc;

    check(warnings == NULL || regex_new(AMBIGUOUS, &r.ambiguous, NULL) == 0);
    check(yaml_parser_initialize(&r.parser));
    yaml_parser_set_input_string(
        &r.parser, yaml.len > 0 ? yaml.data : (const uint8_t *)"", yaml.len);
    map_init(&r.anchors, 0);
    rc = print_document(&r);
    map_delete_all(&r.anchors);
    regex_free(r.ambiguous);
    yaml_parser_delete(&r.parser);
    return rc;
}
