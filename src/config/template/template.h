/* SPDX-License-Identifier: Apache-2.0 */
/* A CloudFormation template, as far as it is a language: parameters,
 * conditions, mappings and intrinsic functions (CloudFormation Template
 * Reference). What its resources come to is its host's to say, who is asked
 * about each once, behind those that it refers to.
 *
 * It is JSON, in which values stand on the lines that they have in the file
 * that people wrote. Work is bounded, whatever it says. All functions that
 * return bool leave a sentence in `why` with false: "FILE:LINE: LogicalId:
 * ...".
 *
 * A template should apply without edits, but never create a different API than
 * it describes. So weir ignores other services, with a note that users must
 * read, but rejects unknown AppSync features.
 *
 * Rules that doc/aws/templates.md leaves out:
 *
 * - The sections are Parameters, Mappings, Conditions, Resources, Outputs,
 *   Description, Metadata, AWSTemplateFormatVersion, Transform and Globals. Of
 *   SAM's Globals, only AutoPublishAlias has an effect.
 * - A resource's attributes are Type, Properties, Condition, DependsOn,
 *   Metadata, DeletionPolicy and UpdateReplacePolicy.
 * - References to what SAM generates resolve, such as ServerlessRestApi, or
 *   WorkerRole, WorkerUrl and Worker.Alias for a function Worker.
 * - A parameter without a value or an unknown function is an error only if a
 *   resource that weir creates needs the result. The ARN of a role or a
 *   certificate is never needed.
 * - Where a resource that weir creates uses an API key's ApiKeyId, Ref or Arn
 *   in its properties, weir puts in an ID that is not secret.
 * - The region, account and partition default to those of weir's ARNs.
 *   AWS::StackId is an ARN that derives from the stack's name.
 * - An export that was a placeholder (stack_ignored.h) may change while another
 *   stack imports it.
 * - src/cli/apply/yaml_json.h has the rules for YAML. */
#ifndef CONFIG_TEMPLATE_TEMPLATE_H
#define CONFIG_TEMPLATE_TEMPLATE_H

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/texts.h"
#include "base/why.h"

#define TEMPLATE_BYTES_MAX ((size_t)4 << 20)
#define TEMPLATE_ENTRIES_MAX 4096 /* of one section */
#define TEMPLATE_ID_BYTES_MAX 255
#define TEMPLATE_NESTING_MAX 8 /* levels of nested stacks */
#define TEMPLATE_COUNT_MAX 512 /* in one request */
#define TEMPLATE_TOO_NESTED \
    "stacks can be nested 8 levels deep, with 512 templates in all"
#define TEMPLATE_LOOP "Fn::ForEach::"
#define STACK_NESTED_TYPE "AWS::CloudFormation::Stack"
#define STACK_APPLICATION_TYPE "AWS::Serverless::Application"
#define TEMPLATE_DYNAMIC_REFERENCE "{{resolve:"

/* Declares a buffer for what is worked out on the way. */
#define TEMPLATE_SCRATCH(name) \
    CLEANUP(buffer_wipe) struct buffer name = {.cap = TEMPLATE_BYTES_MAX}

enum template_section {
    TEMPLATE_PARAMETERS,
    TEMPLATE_MAPPINGS,
    TEMPLATE_CONDITIONS,
    TEMPLATE_RESOURCES,
    TEMPLATE_OUTPUTS,
    TEMPLATE_SECTIONS,
};

enum template_state {
    TEMPLATE_FRESH,
    TEMPLATE_BEGUN,
    TEMPLATE_TRUE, /* done, as the next; of a resource: it is there */
    TEMPLATE_FALSE,
};

/* One member of a section. */
struct template_entry {
    struct map_node node;
    char *id;
    char *path;      /* STACK/ID, or STACK/NESTED/ID */
    char *variables; /* of the loops around it, as a JSON object; or NULL */
    struct bytes body;
    enum template_state state;
    /* Of a resource, and its host's: as the template wants it, for free(), or
     * NULL if it is ignored; and as it was before this change. */
    struct resource *made;
    const struct member_entry *previous;
    const struct resource_type *type; /* if weir creates it */
    /* Of a nested stack: its template, and one resource that skipping it would
     * delete. */
    struct stack_scope *nested;
    const struct member_entry *previous_inside;
};

/* Values that pass between templates, as two JSON objects with the same names.
 * A caveat is the path of a placeholder that went into the value, or
 * {"why":TEXT} for a value that is unknown. Starts zeroed. */
struct template_values {
    struct buffer values;
    struct buffer caveats;
};

/* JSON items. */
struct template_notes {
    struct buffer actions;
    struct buffer others;
};

struct template_host {
    void *context;
    struct bytes given; /* an object of texts: values of parameters */
    const struct template_values *passed; /* to a nested template; or NULL */
    const char *stack;
    const char *prefix; /* of paths; may be NULL */
    bool id_is_name;    /* AWS::StackId is not an ARN */
    bool names_file;    /* in notes, since the request has several */
    struct template_notes *notes;

    /* Leaves it TEMPLATE_TRUE or TEMPLATE_FALSE. */
    bool (*visit)(void *context, struct template_entry *resource);

    /* Append the value of an attribute, or with "" of a Ref. It is `at`
     * that asks for it. */
    bool (*attribute)(void *context,
                      const struct template_entry *resource,
                      const char *name,
                      struct bytes at,
                      struct buffer *out);

    /* Append the value of an export. */
    bool (*import)(void *context,
                   const char *name,
                   struct bytes at,
                   struct buffer *out);

    /* Append the output that the evaluated argument of Fn::GetStackOutput
     * names. */
    bool (*output)(void *context,
                   struct bytes which,
                   struct bytes at,
                   struct buffer *out);

    /* Whether another stack exports that name. */
    bool (*exported)(void *context, const char *name);

    /* Whether a property may have any value. May be NULL. */
    bool (*is_unused)(void *context, const char *property);
};

struct template_list {
    struct template_entry *items; /* in their order */
    size_t count;
    struct map by_id;
    struct bytes text;
};

struct template
{
    struct template_host host;
    struct bytes text;
    const char *file; /* "": nobody has written it, and lines say nothing */
    struct template_list sections[TEMPLATE_SECTIONS];
    const struct template_entry *current; /* being worked out; or NULL */
    struct why why;
    bool unknown;              /* the last failure came from template_lack() */
    struct texts placeholders; /* their paths, in what is being evaluated */

    bool uses_sam;
    bool uses_extensions; /* AWS::LanguageExtensions */
    bool uses_stack_id;
    bool expanding; /* loops, so the resources are not all known yet */
    struct bytes globals;

    struct buffer line_ends; /* a uint64_t each */
    uint64_t first_line;
    size_t work_bytes;
    unsigned depth;
};

/* `host`, `text`, which is valid JSON, `file` and `first_line` are set, the
 * rest zeroed. Check its sections; template_done() is to follow
 * either way. */
bool template_open(struct template *t);
void template_done(struct template *t);

struct template_entry *template_find(const struct template *t,
                                     enum template_section section,
                                     const char *id);

/* Add an entry to a section that the template has; NULL on failure. */
struct template_entry *template_add(struct template *t,
                                    enum template_section section,
                                    const char *id,
                                    struct bytes body);

/* An entry that is in no section. */
struct template_entry template_entry_of(const struct template *t,
                                        const char *id,
                                        struct bytes body);
void template_entry_done(struct template_entry *e);

/* Have the host visit a resource, unless it has. `at` asks for it. */
bool template_visit(struct template *t,
                    struct template_entry *resource,
                    struct bytes at);

/* Say what is wrong with `at`, a part of the text or else the current entry. */
bool template_fail(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same for a value that AWS would have and weir does not. A caller that can
 * do without the value checks `unknown` and continues. */
bool template_lack(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same of what is passed over:
 * {"logicalId":...,"line":...,"message":...} */
void template_note(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* A note with "action":true: something will not work until the user acts. */
void template_warn(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

void template_use_placeholder(struct template *t, const char *path);

/* Add the result of an evaluation, with the first of `placeholders`. NULL: it
 * is unknown, for the reason in `why`. */
bool template_values_add(struct template *t,
                         struct template_values *v,
                         const char *name,
                         const char *value);
void template_values_done(struct template_values *v);

/* Take on the caveat, if any, of the value `name`. Fails if that is unknown. */
bool template_inherit(struct template *t,
                      struct bytes caveats,
                      const char *name,
                      struct bytes at);

/* A path without the template's own prefix, if it has that. */
static inline const char *template_short_path(const struct template *t,
                                              const char *path)
{
    size_t len = strlen(t->host.prefix);

    return strncmp(path, t->host.prefix, len) == 0 ? path + len : path;
}

/* The three texts as one, for free(). */
char *template_join(const char *a, const char *b, const char *c);

/* As far into `value` as the way leads that a sentence begins with (shape.h),
 * in either dialect. */
struct bytes template_follow(struct bytes value, const char *sentence);

/* Around what may lead to more of its kind. */
bool template_enter(struct template *t, struct bytes at);
bool template_leave(struct template *t, bool result);

#endif
