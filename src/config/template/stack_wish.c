/* SPDX-License-Identifier: Apache-2.0 */
/* What is of another service is ignored, as a stack is more than its Event API;
 * what is AppSync's or would hide some of it, and is not known, is refused. */
#include "src/config/template/stack_wish.h"

#include "base/cleanup.h"
#include "base/input/meant.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"
#include "src/config/catalog/member.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/spelling.h"

static bool begins(const char *text, const char *prefix)
{
    size_t len = strlen(prefix);

    return strlen(text) >= len &&
           bytes_equal_nocase(bytes_of(text, len), prefix);
}

static bool pass_over(struct stack *s,
                      const struct template_entry *e,
                      const char *type)
{
    bool wanted = !json_value_has(s->ignored, e->id);
    const char *meant = spelling_of_type(type);
    struct template *t = &s->template;
    const struct member_entry *before = e->previous;

    if (wanted && meant != NULL) {
        return template_fail(t,
                             e->body,
                             "unknown resource type %.100s; did you mean '%s'?",
                             type,
                             meant);
    }
    if (before != NULL && !before->retained) {
        return template_fail(t,
                             e->body,
                             "skipping this resource would delete the %s "
                             "%.100s; to delete that, remove %.100s from the "
                             "template",
                             resource_types[before->resource.kind].word,
                             before->resource.name,
                             e->id);
    }
    if (wanted &&
        (begins(type, "AWS::AppSync::") || begins(type, "Weir::") ||
         meant_is_near(bytes_text(type), "AWS::CloudFormation::Stack"))) {
        return template_fail(
            t,
            e->body,
            "unsupported resource type %.100s; use --ignore %.100s to skip it",
            type,
            e->id);
    }
    template_note(t, e->body, "%.100s is ignored", type);
    return !wanted || spelling_check_resource(t, e->body, false);
}

static bool add_code(struct stack *s,
                     struct bytes at,
                     struct bytes properties,
                     struct buffer *object)
{
    AUTO_FREE char *location =
        json_value_string(json_value_find(properties, "CodeS3Location"));
    struct bytes code;

    if (location == NULL) {
        return template_fail(
            &s->template, at, "CodeS3Location: expected a string");
    }
    code = assets_find(&s->assets, location);
    json_edit_value(object, "CodeHandlers", code);
    return code.len > 0 ||
           template_fail(&s->template,
                         at,
                         "CodeS3Location: '%.200s' is neither a file next to "
                         "the template nor an asset of its cloud assembly",
                         location);
}

/* Its Properties and its Metadata.Weir as one object, without what says which
 * resource it is. */
static bool gather(struct stack *s,
                   const struct template_entry *e,
                   enum resource_kind kind,
                   const struct bytes said[2],
                   struct buffer *object)
{
    static const char *const id[] = {"Id", NULL};
    const char *apart[3] = {0};
    size_t count = 0;

    if (resource_types[kind].place != RESOURCE_ALONE) {
        apart[count++] = "ApiId";
    }
    if (kind == RESOURCE_NAMESPACE || kind == RESOURCE_KEY) {
        apart[count++] = kind == RESOURCE_KEY ? "ApiKeyId" : "CodeS3Location";
    }
    buffer_u8(object, '{');
    json_edit_others(object, said[0], apart);
    json_edit_others(object, said[1], id);
    if (kind == RESOURCE_NAMESPACE &&
        json_value_find(said[0], "CodeS3Location").len > 0 &&
        !add_code(s,
                  json_value_at(e->body, "Properties.CodeS3Location"),
                  said[0],
                  object)) {
        return false;
    }
    buffer_u8(object, '}');
    return !object->overflowed ||
           template_fail(&s->template, e->body, "the result exceeds 4M");
}

/* Where the request or the template knows its function, it has the URL itself.
 */
static void add_function(const struct stack *s,
                         struct resource *wish,
                         struct buffer *room)
{
    static const char *const functions[] = {"functions", NULL};
    AUTO_FREE char *arn = grounds_arn(wish);
    struct bytes url = {0};

    if (arn != NULL) {
        url = grounds_url(s->functions, arn);
    }
    if (arn != NULL && url.len == 0) {
        url = grounds_url(
            json_value_find(buffer_view(&s->metadata), "Functions"), arn);
    }
    if (url.len > 0) {
        buffer_u8(room, '{');
        json_edit_others(room, wish->spec, functions);
        json_edit_value(room, "functions", bytes_text("{"));
        json_edit_value(room, arn, url);
        buffer_text(room, "}}");
        wish->spec = buffer_view(room);
    }
}

static bool is_id(const char *id)
{
    struct channel_name name;

    return channel_name_parse(bytes_text(id), &name) == 0 &&
           name.namespace_len == strlen(id) &&
           strlen(id) < CHANGE_NAME_BYTES_MAX;
}

/* Name it and keep it. What has no name among its properties keeps the one that
 * it was given first. */
static bool finish(struct stack *s,
                   struct template_entry *e,
                   struct resource wish,
                   struct bytes own)
{
    const char *named = resource_types[wish.kind].named;
    AUTO_FREE char *name =
        json_value_word(named != NULL ? json_value_find(wish.spec, named)
                                      : json_value_find(own, "Id"));
    char drawn[CHANGE_NAME_BYTES_MAX];
    const struct member_entry *before = e->previous;
    TEMPLATE_SCRATCH(room);

    if (named == NULL && name != NULL && !is_id(name)) {
        return template_fail(&s->template,
                             json_value_at(e->body, "Metadata.Weir.Id"),
                             "Id: not a valid ID");
    }
    if (name != NULL) {
        wish.name = name;
    } else if (before != NULL && before->resource.kind == wish.kind &&
               strcmp(before->resource.api, wish.api) == 0) {
        wish.name = before->resource.name;
    } else {
        change_name(s->change, wish.kind, drawn);
        wish.name = drawn;
    }
    add_function(s, &wish, &room);
    e->made = resource_new(&wish);
    return !room.overflowed ||
           template_fail(&s->template, e->body, "the result exceeds 4M");
}

static bool work_out(struct template *t, struct bytes value, struct buffer *out)
{
    return intrinsic_value(t, value, out) &&
           (!json_value_given(buffer_view(out)) ||
            json_value_type(buffer_view(out)) == JSON_OBJECT_BEGIN ||
            template_fail(t, value, "expected an object"));
}

static bool read_as(struct stack *s,
                    struct template_entry *e,
                    enum resource_kind kind)
{
    const struct resource_type *type = &resource_types[kind];
    struct bytes written = json_value_find(e->body, "Properties");
    struct resource wish = {.kind = kind, .api = "", .stack = s->name};
    struct template *t = &s->template;
    AUTO_FREE char *api = NULL;
    struct why why;
    TEMPLATE_SCRATCH(properties);
    TEMPLATE_SCRATCH(own);
    TEMPLATE_SCRATCH(object);
    TEMPLATE_SCRATCH(spec);

    if (!work_out(t, written, &properties) ||
        !work_out(t, json_value_at(e->body, "Metadata.Weir"), &own) ||
        !gather(s,
                e,
                kind,
                (struct bytes[]){buffer_view(&properties), buffer_view(&own)},
                &object)) {
        return false;
    }
    if (shape_read(
            type->shape, buffer_view(&object), SHAPE_TEMPLATE, &spec, &why) !=
        0) {
        return template_fail(
            t, template_follow(written, why.text), "%s", why.text);
    }
    if (type->place != RESOURCE_ALONE) {
        struct bytes id = json_value_find(buffer_view(&properties), "ApiId");

        wish.api = api =
            json_value_string(id.len == 0 && kind == RESOURCE_SINK
                                  ? bytes_text("\"" API_ID_DEFAULT "\"")
                                  : id);
    }
    if (wish.api == NULL) {
        return template_fail(t, written, "ApiId: expected an API ID");
    }
    wish.spec = buffer_view(&spec);
    return finish(s, e, wish, buffer_view(&own));
}

void stack_wish_match(struct stack *s)
{
    member_index(s->before, &s->before_index);
    for (size_t i = 0; i < s->before_index.count; i++) {
        const struct member_entry *m = (void *)s->before_index.items[i];
        struct template_entry *e =
            template_find(&s->template, TEMPLATE_RESOURCES, m->logical_id);

        if (e != NULL) {
            e->previous = m;
        }
    }
}

bool stack_wish_read(struct stack *s, struct template_entry *e)
{
    AUTO_FREE char *type = json_value_string(json_value_find(e->body, "Type"));

    if (type == NULL) {
        return template_fail(&s->template, e->body, "a resource needs a Type");
    }
    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        if (resource_types[kind].type == NULL ||
            strcmp(type, resource_types[kind].type) != 0 ||
            json_value_has(s->ignored, e->id)) {
            continue;
        }
        return spelling_check_resource(&s->template, e->body, true) &&
               read_as(s, e, kind);
    }
    return pass_over(s, e, type);
}

/* Nothing is made of it, so it is worth what the request says; or else a
 * function its ARN, and all others their names. */
static bool print_ignored(struct stack *s,
                          const struct template_entry *e,
                          const char *name,
                          struct bytes at,
                          struct buffer *text)
{
    struct bytes type = json_value_find(e->body, "Type");
    AUTO_FREE char *function = NULL;
    AUTO_FREE char *key = NULL;

    buffer_printf(text, "%s%s%s", e->id, name[0] != '\0' ? "." : "", name);
    key = texts_string(buffer_view(text));
    if (json_value_find(s->values, key).len > 0) {
        buffer_clear(text);
        return json_value_text(json_value_find(s->values, key), text) ||
               template_fail(&s->template,
                             at,
                             "the value of %.200s is not a string",
                             key);
    }
    if (json_value_is(type, "AWS::Lambda::Function") ||
        json_value_is(type, "AWS::Lambda::Alias")) {
        function = json_value_string(
            json_value_at(e->body, "Properties.FunctionName"));
        buffer_clear(text);
        buffer_printf(text,
                      "%s%s",
                      name[0] != '\0' ||
                              json_value_is(type, "AWS::Lambda::Alias")
                          ? "arn:aws:lambda:" RESOURCE_REGION
                            ":" RESOURCE_ACCOUNT ":function:"
                          : "",
                      function != NULL ? function : e->id);
    } else if (!json_value_is(type, "AWS::IAM::Role")) {
        template_note(&s->template,
                      at,
                      "%.150s has no value, so its name is used: set one with "
                      "--resource %.150s=VALUE",
                      key,
                      key);
    }
    return true;
}

enum stack_wish_part { PART_ARN, PART_NAME, PART_DNS, PART_KEY, PART_NODE };

static const struct {
    enum resource_kind kind;
    enum stack_wish_part part;
    const char *name; /* "": Ref */
} attributes[] = {
    {RESOURCE_API, PART_ARN, ""},
    {RESOURCE_API, PART_ARN, "ApiArn"},
    {RESOURCE_API, PART_NAME, "ApiId"},
    {RESOURCE_API, PART_DNS, "Dns.Http"},
    {RESOURCE_API, PART_DNS, "Dns.Realtime"},
    {RESOURCE_NAMESPACE, PART_ARN, ""},
    {RESOURCE_NAMESPACE, PART_ARN, "ChannelNamespaceArn"},
    {RESOURCE_KEY, PART_ARN, ""},
    {RESOURCE_KEY, PART_ARN, "Arn"},
    {RESOURCE_KEY, PART_KEY, "ApiKey"},
    {RESOURCE_KEY, PART_NAME, "ApiKeyId"},
    {RESOURCE_SOURCE, PART_ARN, ""},
    {RESOURCE_SOURCE, PART_ARN, "DataSourceArn"},
    {RESOURCE_SOURCE, PART_NAME, "Name"},
    {RESOURCE_DOMAIN, PART_NAME, ""},
    {RESOURCE_DOMAIN, PART_NAME, "DomainName"},
    {RESOURCE_DOMAIN, PART_ARN, "DomainNameArn"},
    {RESOURCE_DOMAIN, PART_NODE, "AppSyncDomainName"},
    {RESOURCE_DOMAIN, PART_NAME, "HostedZoneId"},
    {RESOURCE_ASSOCIATION, PART_NAME, ""},
    {RESOURCE_ASSOCIATION, PART_NAME, "ApiAssociationIdentifier"},
    {RESOURCE_SINK, PART_NAME, ""},
    {RESOURCE_FUNCTION, PART_NAME, ""},
};

static bool print_own(struct stack *s,
                      const struct template_entry *e,
                      const char *name,
                      struct bytes at,
                      struct buffer *text)
{
    const size_t count = sizeof(attributes) / sizeof(attributes[0]);
    const struct resource *wish = e->made;
    const struct resource *stored = catalog_same(&s->change->catalog, wish);
    size_t i = 0;

    while (i < count && (attributes[i].kind != wish->kind ||
                         strcmp(attributes[i].name, name) != 0)) {
        i++;
    }
    if (i == count) {
        return template_fail(
            &s->template, at, "%.100s has no attribute '%.100s'", e->id, name);
    }
    switch (attributes[i].part) {
    case PART_ARN:
        resource_arn(wish, text);
        break;
    case PART_NAME:
        buffer_text(text, wish->name);
        break;
    case PART_DNS:
        change_dns(s->change, wish->name, text);
        break;
    case PART_KEY:
        if (stored != NULL) {
            (void)json_value_text(json_value_find(stored->made, "key"), text);
        }
        break;
    case PART_NODE:
        change_dns(s->change, API_ID_DEFAULT, text);
        break;
    }
    return true;
}

bool stack_wish_attribute(void *stack,
                          const struct template_entry *e,
                          const char *name,
                          struct bytes at,
                          struct buffer *out)
{
    struct stack *s = stack;
    TEMPLATE_SCRATCH(text);
    bool good = e->made != NULL ? print_own(s, e, name, at, &text)
                                : print_ignored(s, e, name, at, &text);

    s->template.work_bytes += e->body.len + s->values.len;
    json_value_quote(buffer_view(&text), out);
    return good;
}

void stack_wish_remark(struct stack *s, const struct template_entry *e)
{
    const struct resource *wish = e->made;
    struct bytes written = json_value_find(e->body, "Properties");
    AUTO_FREE char *arn = grounds_arn(wish);
    struct change trial = {.world = s->change->world};
    struct template *t = &s->template;

    if (arn != NULL && !grounds_function(&s->change->catalog, wish).known) {
        template_note(t,
                      e->body,
                      "no URL is configured for %.200s, so calls to it fail: "
                      "set one with --lambda %.100s=URL",
                      arn,
                      strrchr(arn, ':') != NULL ? strrchr(arn, ':') + 1 : arn);
    }
    if (wish->kind == RESOURCE_API &&
        member_find(&s->before_index, wish) == NULL &&
        change_needs_host(s->change, wish)) {
        template_note(t,
                      e->body,
                      "Dns.Http ends in /apis/ID, which some clients drop, "
                      "such as AWS's Swift client: set admin.dns to *.DOMAIN "
                      "to give each API a host name");
    }
    /* An earlier release stored it, so change_put() lets it pass. */
    if (!change_check_tags(&trial, wish, NULL)) {
        template_note(t, written, "ignored: %s", trial.why.text);
    }
    if (json_value_at(wish->spec, "eventConfig.logConfig").len > 0) {
        template_note(t,
                      json_value_at(written, "EventConfig.LogConfig"),
                      "LogConfig is ignored: nodes log to standard error");
    }
    if (json_value_find(wish->spec, "certificateArn").len > 0) {
        template_note(
            t,
            json_value_find(written, "CertificateArn"),
            "CertificateArn is ignored: tls.certificate must cover this name");
    }
    if (json_value_find(wish->spec, "eventBridgeConfig").len > 0 &&
        json_value_at(wish->spec, "settings.channel").len == 0) {
        template_note(t,
                      e->body,
                      "PutEvents fails until the channel setting names a "
                      "destination for its events");
    }
}
