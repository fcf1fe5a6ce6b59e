/* SPDX-License-Identifier: Apache-2.0 */
/* A CloudFormation template, as far as it is a language: parameters,
 * conditions, mappings and intrinsic functions (CloudFormation Template
 * Reference). What its resources come to is its host's to say, who is asked
 * about each once, behind those that it refers to.
 *
 * It is JSON, in which values stand on the lines that they have in the file
 * that people wrote. Work is bounded, whatever it says. All functions that
 * return bool leave a sentence in `why` with false: "FILE:LINE: LogicalId:
 * ...". */
#ifndef CONFIG_TEMPLATE_TEMPLATE_H
#define CONFIG_TEMPLATE_TEMPLATE_H

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/texts.h"
#include "base/why.h"

#define TEMPLATE_BYTES_MAX ((size_t)4 << 20)
#define TEMPLATE_ENTRIES_MAX 4096 /* of one section */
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
    struct bytes body;
    enum template_state state;
    /* Of a resource, and its host's: as the template wants it, for free(), or
     * NULL if it is ignored; and as it was before this change. */
    struct resource *made;
    const struct member_entry *previous;
};

struct template_host {
    void *context;
    struct bytes given; /* an object of texts: values of parameters */
    const char *stack;

    /* Leaves it TEMPLATE_TRUE or TEMPLATE_FALSE. */
    bool (*visit)(void *context, struct template_entry *resource);

    /* Append the value of an attribute, or with "" of a Ref. It is `at`
     * that asks for it. */
    bool (*attribute)(void *context,
                      const struct template_entry *resource,
                      const char *name,
                      struct bytes at,
                      struct buffer *out);

    /* What another stack exports under that name; len 0: none does. */
    struct bytes (*exported)(void *context, const char *name);
};

struct template_list {
    struct template_entry *items; /* in their order */
    size_t count;
    struct map by_id;
};

struct template
{
    struct template_host host;
    struct bytes text;
    const char *file; /* "": nobody has written it, and lines say nothing */
    struct template_list sections[TEMPLATE_SECTIONS];
    const struct template_entry *current; /* being worked out; or NULL */
    struct buffer notes;                  /* JSON items: template_note() */
    struct why why;

    struct buffer line_ends; /* u32 each */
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

/* Have the host visit a resource, unless it has. `at` asks for it. */
bool template_visit(struct template *t,
                    struct template_entry *resource,
                    struct bytes at);

/* Say what is wrong with `at`, a part of the text or else the current entry. */
bool template_fail(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same of what is passed over:
 * {"logicalId":...,"line":...,"message":...} */
void template_note(struct template *t, struct bytes at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* As far into `value` as the way leads that a sentence begins with (shape.h),
 * in either dialect. */
struct bytes template_follow(struct bytes value, const char *sentence);

/* Around what may lead to more of its kind. */
bool template_enter(struct template *t, struct bytes at);
bool template_leave(struct template *t, bool result);

#endif
