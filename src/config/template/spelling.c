/* SPDX-License-Identifier: Apache-2.0 */
/* Each place in a template has a list of the names that are known there. */
#include "src/config/template/spelling.h"

#include "base/input/meant.h"
#include "base/text.h"
#include "proto/json/json_walk.h"
#include "src/config/catalog/resource.h"

#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Refuse a member of `object` that narrowly misses a `known` name or repeats
 * one. With `only`, which lists them, refuse every other name as well. */
static bool check_names(struct template *t,
                        struct bytes object,
                        const char *const *known,
                        const char *only)
{
    uint32_t seen = 0;

    for (JSON_WALK(m, object); json_walk_next(&m);) {
        const char *meant = meant_near_miss(bytes_text(m.name), known);
        unsigned i = 0;

        while (known[i] != NULL && strcmp(known[i], m.name) != 0) {
            i++;
        }
        if (meant != NULL) {
            return template_fail(t,
                                 m.value,
                                 "unknown name '%.100s'; did you mean '%s'?",
                                 m.name,
                                 meant);
        }
        if (known[i] == NULL && only != NULL) {
            return template_fail(t, object, "%s, not '%.100s'", only, m.name);
        }
        if (known[i] != NULL && (seen & 1U << i) != 0) {
            return template_fail(
                t, m.value, "%s is given more than once", m.name);
        }
        seen |= 1U << i;
    }
    return true;
}

/* Besides near misses, people write a tag's "weir:NAME" or the manual's
 * "Weir.Settings" as one key. */
static bool check_metadata(struct template *t, struct bytes metadata)
{
    struct bytes settings = json_value_find(metadata, "Settings");

    for (JSON_WALK(m, metadata); json_walk_next(&m);) {
        struct bytes rest = bytes_text(m.name);

        if (meant_is_near(rest, "Weir.Settings") ||
            text_starts_nocase(rest, "weir.") ||
            text_starts_nocase(rest, "weir:")) {
            return template_fail(
                t,
                m.value,
                "unknown name '%.100s' in Metadata; write "
                "nested objects, such as Weir: {Settings: ...}",
                m.name);
        }
        if (strcmp(m.name, "<<") == 0 &&
            json_value_find(m.value, "Weir").len > 0) {
            return template_fail(
                t,
                m.value,
                "merge keys (<<) work only in YAML, without quotes");
        }
    }
    if (settings.len > 0 && json_value_find(metadata, "Weir").len > 0 &&
        json_value_at(metadata, "Weir.Settings").len == 0) {
        return template_fail(
            t, settings, "Settings belongs inside Weir; check its indentation");
    }
    return check_names(t, metadata, NAMES("Weir"), NULL);
}

static bool check_parameter(struct template *t, struct bytes body)
{
    AUTO_FREE char *type = json_value_string(json_value_find(body, "Type"));
    const char *meant =
        meant_near_miss(bytes_text(type != NULL ? type : ""),
                        NAMES("Number", "List<Number>", "CommaDelimitedList"));

    if (meant != NULL) {
        return template_fail(
            t, body, "unknown Type '%.100s'; did you mean '%s'?", type, meant);
    }
    return check_names(t,
                       body,
                       NAMES("Type",
                             "Default",
                             "AllowedValues",
                             "AllowedPattern",
                             "MinLength",
                             "MaxLength",
                             "MinValue",
                             "MaxValue"),
                       NULL);
}

static bool check_output(struct template *t, struct bytes body)
{
    return check_names(t, body, NAMES("Value", "Condition", "Export"), NULL) &&
           check_names(t, json_value_find(body, "Export"), NAMES("Name"), NULL);
}

static bool check_section(struct template *t,
                          enum template_section section,
                          bool (*check)(struct template *t, struct bytes body))
{
    const struct template_list *list = &t->sections[section];
    bool good = true;

    for (size_t i = 0; good && i < list->count; i++) {
        t->current = &list->items[i];
        good = check(t, t->current->body);
    }
    t->current = NULL;
    return good;
}

bool spelling_check_template(struct template *t)
{
    struct bytes metadata = json_value_find(t->text, "Metadata");

    return check_names(t, t->text, NAMES("Metadata"), NULL) &&
           check_metadata(t, metadata) &&
           check_names(t,
                       json_value_find(metadata, "Weir"),
                       NAMES("Import", "Functions", "Fn::If"),
                       "the template's Metadata.Weir may have only Import and "
                       "Functions") &&
           check_section(t, TEMPLATE_PARAMETERS, check_parameter) &&
           check_section(t, TEMPLATE_OUTPUTS, check_output);
}

const char *spelling_of_type(const char *type)
{
    const char *known[RESOURCE_KINDS + 1] = {0};
    size_t count = 0;

    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        const char *own = resource_types[kind].type;

        if (own == NULL) {
            continue;
        }
        if (strncmp(own, "AWS::", 5) == 0 &&
            bytes_equal_nocase(bytes_text(type), own + 5)) {
            return own;
        }
        known[count++] = own;
    }
    return meant_near_miss(bytes_text(type), known);
}

/* A resource that is indented too far becomes an attribute of the one above. */
static bool check_nesting(struct template *t, struct bytes body)
{
    for (JSON_WALK(m, body); json_walk_next(&m);) {
        struct bytes type = json_value_find(m.value, "Type");

        for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
            const char *own = resource_types[kind].type;

            if (own != NULL && json_value_is(type, own)) {
                return template_fail(t,
                                     m.value,
                                     "a resource of type %s is nested in this "
                                     "one; check its indentation",
                                     own);
            }
        }
    }
    return true;
}

bool spelling_check_resource(struct template *t, struct bytes body, bool is_own)
{
    if (!check_nesting(t, body)) {
        return false;
    }
    if (!is_own) {
        return check_names(t, body, NAMES("Type"), NULL);
    }
    return check_names(t,
                       body,
                       NAMES("Type",
                             "Properties",
                             "DependsOn",
                             "Condition",
                             "Metadata",
                             "DeletionPolicy",
                             "UpdateReplacePolicy"),
                       "a resource may have only Type, Properties, DependsOn, "
                       "Condition, Metadata, DeletionPolicy and "
                       "UpdateReplacePolicy") &&
           check_metadata(t, json_value_find(body, "Metadata"));
}
